/* Do the disks of a stopped cluster hold the same?
 *
 * Opens the nodes' stores themselves: the members of a chain have to agree, row by row, on its
 * objects, their chunks, sessions, uploads, tokens, and the records of transactions and snapshots.
 * A chunk that waits for its purge may be gone already at one of them. */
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

#endif
