/* Reads for a thread that must not wait for the disk (D140).
 *
 * `kv` answers from memory. A read that needs the disk is a *miss*: it sets `has_missed`, and from
 * then on nothing that `kv` says means anything. The caller discards all that it has concluded,
 * has another thread run the miss as a *load*, and begins again with the loads so far. A load never
 * answers a read by itself: each try reads the current record.
 *
 * RocksDB cannot tell whether the page cache has a block that its own cache lacks, and some file
 * systems cannot tell that of a value. Such reads are misses until many of them in a row were
 * quick. Then they are made directly, until one waits: at most one in a second does.
 *
 * Only for short reads: of a range, just the way to its first record is checked. One thread at a
 * time, except for kv_load_run. */
#ifndef CATENA_BASE_STORE_KV_CACHED_H
#define CATENA_BASE_STORE_KV_CACHED_H

#include "base/kv.h"

struct kv_load;
struct kv_store;

enum {
    KV_QUICK_READS = 64,   /* in a row, before the page cache is trusted */
    KV_QUIET_US = 1000000, /* and this long after the last wait */
};

/* What recent reads say about whether the page cache has the next one. */
struct kv_trust {
    bool is_trusted;
    bool was_slow;        /* the last read was */
    uint32_t quick_count; /* loads since the last wait */
    uint64_t waited_us;   /* when a read last waited for the disk */
};

struct kv_cached {
    struct kv kv;
    bool has_missed;

    /* The rest is private. */
    struct kv_ops ops;
    struct kv_store *store;
    struct kv_trust records;
    struct kv_trust values;
    const struct kv_load *loads; /* of this try */
    struct kv_load *miss;
    bool is_disk_busy;
};

/* The store has a value log. `cached` must not move, and needs no release. */
void kv_cached_init(struct kv_cached *cached, struct kv_store *store);

/* Begins a try. `loads` have run, or are NULL. Asking the kernel for a value may start to read it;
 * with `is_disk_busy` that is avoided, for three more system calls. */
static inline void kv_cached_begin(struct kv_cached *cached, const struct kv_load *loads,
                                   bool is_disk_busy)
{
    cached->has_missed = false;
    cached->loads = loads;
    cached->is_disk_busy = is_disk_busy;
}

/* Once after each try that has missed. Takes that try's loads, and returns them with the miss. */
struct kv_load *kv_cached_take_miss(struct kv_cached *cached, struct kv_load *loads);
/* Reads the newest miss of `loads`, and waits for the disk. Any thread. */
void kv_load_run(struct kv_store *store, struct kv_load *loads);
/* Once after each kv_load_run: learns from how long it took. */
void kv_cached_note_load(struct kv_cached *cached, const struct kv_load *loads);
void kv_loads_free(struct kv_load *loads); /* NULL is allowed */

#endif
