/* The progress of one listing: which chains were asked of which node, and which have answered
 * (R18). A part is one request to one node. ops/op_list.h sends the parts and merges their answers.
 */
#ifndef CATENA_CLIENT_CORE_STATE_SCAN_H
#define CATENA_CLIENT_CORE_STATE_SCAN_H

#include "client/core/state/op.h"

enum { CHAIN_OPEN, CHAIN_ASKED, CHAIN_ANSWERED };

struct list_part {
    struct peer *peer;
    struct wire_chain_at *chains;
    uint32_t chains_count;
    bool is_answered;
    bool is_dropped;
    struct wire_message reply; /* copy, when answered */
    uint32_t cursor;
};

struct list_scan {
    struct list_part *parts;
    uint32_t parts_count;
    uint8_t *covered; /* per chain: 0 open, 1 asked, 2 answered */
    uint32_t chain_count;
    uint32_t answered;            /* parts */
    struct wire_list_item *items; /* merged; they point into the replies */
    uint32_t items_count;
};

/* Sets op->scan, with every chain of the map open. */
void scan_start(const struct cl_core *core, struct op *op);
/* Frees op->scan, if there is one. */
void scan_release(struct op *op);
/* A part has failed: its chains are open again. */
void scan_reopen(struct op *op, uint32_t number);
void scan_reopen_all(struct op *op);
/* The chain has neither answered nor a request in flight. */
bool scan_is_open(const struct op *op, uint32_t chain);
bool scan_has_open(const struct op *op);

#endif
