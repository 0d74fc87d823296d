/* The scrub's walk over the fragments of all slots (R109). Each step may use another view of the
 * store, so a long walk does not keep deleted data on the disk. */
#ifndef CATENA_CHAINNODE_IO_CODING_SCRUB_FRAGMENTS_H
#define CATENA_CHAINNODE_IO_CODING_SCRUB_FRAGMENTS_H

#include "chainnode/core/format/fragment_record.h"

struct fragment_findings {
    void (*corrupt)(void *context, const struct cn_fragment_name *name, enum err err);
    /* ERR_CORRUPT: the walk has ended early, at an SST file that cannot be read. */
    void (*ended)(void *context, enum err err);
    void *context;
    /* Whether the findings of all walks that have ended are durable. */
    bool (*are_saved)(void *context);
};

/* All zero at the beginning. */
struct fragment_walk {
    struct cn_fragment_name last;
    bool is_done;
};

/* Verifies some more fragments, and adds what that has cost, in bytes, to *cost. Values that the
 * view leaves out were verified by the sweep. After an error the step may be tried again. */
enum err scrub_fragments_step(struct fragment_walk *walk, const struct kv *kv,
                              const struct fragment_findings *findings, uint64_t *cost);

#endif
