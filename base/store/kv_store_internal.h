/* The layers of an open store. Only for base/store and its tests. */
#ifndef CATENA_BASE_STORE_KV_STORE_INTERNAL_H
#define CATENA_BASE_STORE_KV_STORE_INTERNAL_H

#include <pthread.h>

#include "base/store/kv_store.h"

/* The context of a struct kv: what its reads see. */
struct kv_store_reads {
    struct kv_store *store;
    const struct kv_journal_view *view; /* NULL: the newest records */
    bool has_values;                    /* as given to kv_store_view_open */
    struct value_sweep *sweep;          /* as given to kv_store_view_skip, like `matches` */
    kv_store_matches_fn *matches;
};

/* From the bottom up: each uses only those before it. */
struct kv_store {
    struct kv_rocksdb *db;
    struct kv_headroom *headroom;
    struct kv_journal *journal;
    struct kv_reclaim *reclaim;
    struct kv_values *values; /* NULL: no family has external values, or they are not read */
    unsigned family_count;
    struct kv_store_reads newest; /* for kv_store_interface */
    /* The thread that holds it is the writing thread of the layers: the owner's, or for a moment
     * that of the self-check. Taken before any mutex of a layer. */
    pthread_mutex_t writing;
};

/* Replaces a stored record, or NULL, by the head of its value. ERR_CORRUPT: then by NULL. */
enum err kv_store_cut_to_head(const struct kv_store *store, unsigned family, struct buf **record,
                              struct kv_rest *ret_rest);

#endif
