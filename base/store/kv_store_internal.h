/* The layers of an open store. Only for base/store and its tests. */
#ifndef CATENA_BASE_STORE_KV_STORE_INTERNAL_H
#define CATENA_BASE_STORE_KV_STORE_INTERNAL_H

#include "base/store/kv_store.h"

/* From the bottom up: each uses only those before it. */
struct kv_store {
    struct kv_rocksdb *db;
    struct kv_headroom *headroom;
    struct kv_journal *journal;
    struct kv_reclaim *reclaim;
    struct kv_values *values; /* NULL: no family has external values, or they are not read */
    unsigned family_count;
};

#endif
