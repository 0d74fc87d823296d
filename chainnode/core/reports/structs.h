/* The state of reports/. */
#ifndef CATENA_CHAINNODE_CORE_REPORTS_STRUCTS_H
#define CATENA_CHAINNODE_CORE_REPORTS_STRUCTS_H

#include "chainnode/core/split/structs.h"

enum {
    CN_STORES_MAX = 16,     /* batches in flight to a slow disk */
    CN_FAST_STORES_MAX = 2, /* batches in flight to a fast disk: more only makes groups smaller */
};

struct cn_store_chain {
    struct cn_chain *chain;
    uint64_t generation;
    uint64_t written;
    uint64_t apply_emitted;
    uint64_t sync_number; /* range in this batch, 0 = none */
};

struct cn_store {
    uint64_t token;
    uint64_t since_us; /* handed to the driver */
    bool is_sync;
    bool has_map;
    uint64_t map_version; /* of the stored map, once this batch is stored */
    uint64_t founding;    /* remembered when it is stored */
    struct cn_store_chain *chains;
    uint32_t count;
    uint32_t capacity;
};

/* The batches that the driver is storing, and how long that takes. */
struct cn_batches {
    struct cn_store *stores; /* CN_STORES_MAX of them, oldest first */
    uint32_t stores_count;
    uint64_t disk_done_us;  /* the last synced batch was stored then, 0: none yet */
    uint64_t disk_batch_us; /* what such a batch takes */
};

struct cn_core_reports {
    struct cn_core_split below;
    struct cn_batches batches;
};
#define CN_BATCHES(core) (&CN_CORE_FLOOR(reports, core)->batches)

/* A second batch keeps a fast disk busy while the first is reported. On a slow disk it would make
 * what arrives after it wait for a third commit. There, a further batch leaves only if it can still
 * share a commit with others: the driver keeps one open while chunks arrive (D226). */
static inline bool cn_has_batch_slot(const struct cn_core *core)
{
    uint32_t count = CN_BATCHES(core)->stores_count;
    if (core->disk_wait_us <= CN_SLOW_DISK_US)
        return count < CN_FAST_STORES_MAX;
    return count == 0 || (core->may_join_commit && count < CN_STORES_MAX);
}

#endif
