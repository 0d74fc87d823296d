/* Do the disks of a stopped cluster hold the same?
 *
 * Opens the nodes' stores themselves: the members of a chain have to agree, row by row, on its
 * objects, their chunks or stubs, sessions, uploads, tokens, and the records of transactions,
 * snapshots and coding. A chunk that waits for its purge may be gone already at one of them. */
#ifndef CATENA_TOOLS_CHAOS_REPLICAS_REPLICAS_H
#define CATENA_TOOLS_CHAOS_REPLICAS_REPLICAS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text.h"

struct replicas;

/* The directories of stopped nodes. NULL: *why says which store cannot be opened. */
struct replicas *replicas_open(const char *const *directories, size_t count, struct text *why);
void replicas_close(struct replicas *replicas);
/* Of two nodes (indices). False: *why says where they differ. *rows grows by what was compared. */
bool replicas_compare(const struct replicas *replicas, uint32_t chain, size_t one, size_t other,
                      uint64_t *rows, struct text *why);

enum replicas_records {
    REPLICAS_OF_TRANSACTIONS, /* intents and commit records */
    REPLICAS_OF_SNAPSHOTS,    /* lists of cuts, and kept records */
};
/* Whether the node (an index) has no such record in the chain. False: *why names one. */
bool replicas_have_none(const struct replicas *replicas, uint32_t chain, size_t node,
                        enum replicas_records kind, struct text *why);

struct replicas_holders {
    /* The node (an index) that holds this slot of a coding group. False if none does. */
    bool (*find)(void *context, uint64_t group, unsigned slot, size_t *ret_node);
    void *context;
};
/* Whether every stub in the node's replica of the chain has all its fragments, intact and on their
 * holders. False: *why names one that has not. *stripes grows by what was checked. */
bool replicas_check_stripes(const struct replicas *replicas, uint32_t chain, size_t node,
                            const struct replicas_holders *holders, uint64_t *stripes,
                            struct text *why);
/* Whether no node stores any fragment. False: *why names one. */
bool replicas_have_no_fragments(const struct replicas *replicas, struct text *why);

#endif
