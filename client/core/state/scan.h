/* The progress of one listing: which chains were asked of which node, and which have answered
 * (R18). A part is one request to one node. ops/op_list.h sends the parts, and ops/list_page.h
 * merges their answers. */
#ifndef CATENA_CLIENT_CORE_STATE_SCAN_H
#define CATENA_CLIENT_CORE_STATE_SCAN_H

#include "client/core/state/op.h"

/* The state of a chain, and of the part that it is in. */
enum scan_state {
    SCAN_OPEN,     /* the chain is in no part; a part in this state has been given up */
    SCAN_WAITING,  /* the request is sent as soon as the node is connected */
    SCAN_ASKED,    /* the request is in flight */
    SCAN_ANSWERED, /* the reply has come */
};
enum { SCAN_STATES = SCAN_ANSWERED + 1 };

struct list_part {
    struct peer *peer;
    struct wire_chain_at *chains;
    uint32_t chains_count;
    enum scan_state state;
    bool is_overdue;           /* SCAN_ASKED: it is sent again, and either answer will do */
    uint32_t limit;            /* entries that the request asks for; 0 until that is decided */
    struct wire_message reply; /* a copy, while the part is SCAN_ANSWERED */
    uint32_t cursor;           /* the merge's next entry in the reply */
    uint32_t refill_limit;     /* not 0: the merge wants this many entries of the part */
};

struct list_scan {
    struct list_part *parts;
    uint32_t parts_count;
    uint8_t *covered; /* per chain: enum scan_state */
    uint32_t chain_count;
    uint32_t chains_in[SCAN_STATES]; /* how many chains are in each state */
    uint32_t refills;                /* how often nodes were asked for more than their shares */
    struct wire_list_item *items;    /* merged; they point into the replies */
    uint32_t items_count;
    struct wire_lost_range *lost; /* of all replies, into which they point */
};

/* Sets op->scan, with every chain of the map open. */
void scan_start(const struct cl_core *core, struct op *op);
/* Frees op->scan, if there is one. */
void scan_release(struct op *op);
/* Adds a waiting part without chains, and returns its number. Pointers to parts become invalid. */
uint32_t scan_add_part(struct list_scan *scan, struct peer *peer);
/* Puts an open chain into a waiting part. */
void scan_add_chain(struct list_scan *scan, struct list_part *part, struct wire_chain_at chain);
/* Changes the state of a part and its chains. Leaving SCAN_ANSWERED releases the reply. */
void scan_move(struct list_scan *scan, struct list_part *part, enum scan_state state);
/* A part has failed: its chains are open again, unless it has its answer. */
void scan_reopen(struct op *op, uint32_t number);
/* The chain has neither answered nor a request in flight. */
bool scan_is_open(const struct op *op, uint32_t chain);
bool scan_has_open(const struct op *op);

#endif
