/* A client core and up to BOUND_NODES node cores over memory stores, for counting what listings
 * cost. Nothing fails, time stands still, and every message goes through the codec.
 *
 * Each chain has one replica, on node `chain % nodes + 1`: only tails take part in a listing. There
 * is one bucket. */
#ifndef CATENA_TESTS_SCENARIO_LISTING_CLUSTER_H
#define CATENA_TESTS_SCENARIO_LISTING_CLUSTER_H

#include "client/core/cl_core.h"

enum { CLUSTER_KEY_BYTES = 32 };

struct cluster;

struct cluster_cost {
    uint64_t requests;
    uint64_t entries_asked; /* the sum of the requests' limits */
    uint64_t entries_sent;
    uint64_t bytes;   /* of the requests and the replies */
    uint64_t scans;   /* iterators opened on the nodes' stores */
    uint64_t seeks;   /* of those iterators */
    uint64_t lookups; /* point lookups in them */
};

struct cluster_page {
    struct cluster_cost cost;
    uint32_t count;
    bool is_truncated;
    char keys[BOUND_LIST_ITEMS][CLUSTER_KEY_BYTES];
    struct id128 ids[BOUND_LIST_ITEMS]; /* of versions or uploads */
};

struct cluster *cluster_new(uint32_t nodes, uint32_t chains, enum wire_versioning versioning);
void cluster_free(struct cluster *cluster);
/* Stores an empty object, or opens a multipart upload, directly at the key's node. */
void cluster_put(struct cluster *cluster, const char *key);
void cluster_open_upload(struct cluster *cluster, const char *key);
/* Runs one listing, which has to succeed. Kind, number, bucket and deadline are filled in. The page
 * is valid until the next call. */
const struct cluster_page *cluster_list(struct cluster *cluster, struct cl_submit list);

#endif
