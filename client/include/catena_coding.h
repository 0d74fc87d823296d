/* libcatena: erasure coding of buckets (docs/guides/erasure-coding.md). Part of catena.h.
 *
 * Coded objects are read and written with the ordinary calls. Those here administer coding. They
 * need feature level 9 (CATENA_UNSUPPORTED) and, with TLS, an operator's certificate. */
#ifndef CATENA_CATENA_CODING_H
#define CATENA_CATENA_CODING_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

enum { CATENA_SHAPE_K_MIN = 2, CATENA_SHAPE_K_MAX = 16, CATENA_SHAPE_M_MAX = 4 };

/* Each chunk becomes k data and m parity fragments, any k of which restore it. {0, 0} is "off". */
struct catena_shape {
    uint32_t k;
    uint32_t m;
};

/* For after_s and min_bytes: the bucket's present value, or the default if it has none. */
#define CATENA_CODING_KEEP UINT64_MAX

struct catena_coding_policy {
    struct catena_shape shape;
    uint64_t after_s;   /* younger objects stay replicated; at most 3650 days */
    uint64_t min_bytes; /* smaller objects stay replicated */
};

/* As the nodes last reported it, a few seconds ago. */
struct catena_coding_usage {
    uint64_t coded_bytes;    /* object data that is stored as fragments */
    uint64_t fragment_bytes; /* the size of those fragments, parity included */
    uint64_t backlog_bytes;  /* object data that is due to be coded, or to return to replicas */
};

/* A healthy cluster keeps every object if it loses any `disks` disks, or any `hosts` hosts. */
struct catena_tolerance {
    uint32_t disks;
    uint32_t hosts;
};

struct catena_bucket_coding {
    char bucket[64];
    struct catena_coding_policy policy;
    struct catena_coding_usage usage;
    struct catena_tolerance tolerance;        /* once `policy` has been carried out */
    struct catena_tolerance tolerance_before; /* with the policy that the call found */
    char warning[256]; /* a weakness that `tolerance` does not show, or ""; not set in a list */
};

/* Sets the bucket's policy, and returns before any data is converted. Existing objects follow in
 * the background. CATENA_CONDITION_FAILED: the cluster lacks the hosts, disks or free space, and
 * the error text says what would fit. ret_coding may be NULL. */
CATENA_API enum catena_status catena_bucket_coding_set(struct catena_client *client,
                                                       const char *bucket,
                                                       const struct catena_coding_policy *policy,
                                                       struct catena_bucket_coding *ret_coding);
/* Has the same checks and result, but changes nothing. */
CATENA_API enum catena_status catena_bucket_coding_plan(struct catena_client *client,
                                                        const char *bucket,
                                                        const struct catena_coding_policy *policy,
                                                        struct catena_bucket_coding *ret_coding);
CATENA_API enum catena_status catena_bucket_coding_get(struct catena_client *client,
                                                       const char *bucket,
                                                       struct catena_bucket_coding *ret_coding);
/* Makes catena_coding.is_known false until the bucket's usage covers every write that was
 * acknowledged before this call. Masters of release 0.5.0 ignore it. */
CATENA_API enum catena_status catena_bucket_coding_recount(struct catena_client *client,
                                                           const char *bucket);
/* The buckets in which coding is or was on, sorted by name. Free *ret_codings with free(). */
CATENA_API enum catena_status catena_bucket_coding_list(struct catena_client *client,
                                                        struct catena_bucket_coding **ret_codings,
                                                        size_t *ret_count);

/* ---- one object ---- */

enum { CATENA_CODING_CHUNKS_EXAMINED_MAX = 256 };

struct catena_object_group {
    uint64_t id;
    struct catena_shape shape;
    uint32_t chunks;                                         /* of those that were examined */
    uint32_t nodes[CATENA_SHAPE_K_MAX + CATENA_SHAPE_M_MAX]; /* the k + m holders; 0: none */
};

struct catena_object_coding {
    uint64_t chunks;                    /* 0 for an inline value */
    uint32_t chunks_examined;           /* all, or an evenly spaced sample if there are too many */
    uint32_t chunks_coded;              /* of those; the others are replicated */
    struct catena_object_group *groups; /* free it with free() */
    size_t group_count;
};

/* Which coding groups hold an object. It needs only the right to read, and asks no holder, so it
 * also works while the object is unreadable. `options` are those of catena_stat, or NULL. */
CATENA_API enum catena_status catena_object_coding_get(struct catena_client *client,
                                                       const char *bucket, const void *key,
                                                       size_t key_length,
                                                       const struct catena_op_options *options,
                                                       struct catena_object_coding *ret_coding);

/* ---- the state of the cluster: catena_cluster.coding ---- */

struct catena_coding_slot {
    uint32_t node;     /* its holder; 0: none */
    uint32_t outgoing; /* the former holder, while the slot moves or is rebuilt; otherwise 0 */
    bool is_complete;  /* false while the holder is rebuilding or copying the slot */
    bool is_available; /* a running node has all its fragments */
};

struct catena_coding_group {
    uint64_t id;
    struct catena_shape shape;
    bool is_open;   /* it takes newly coded data */
    int32_t margin; /* further holders that may be lost; below 0, some data is unreadable */
    uint64_t bytes; /* of its fragments */
    struct catena_coding_slot *slots;
    size_t slot_count;
};

/* What scrubs and reads have found among the fragments of one node. */
struct catena_fragment_scrub {
    uint64_t corrupt; /* since the node started */
    uint64_t lacking; /* missing or corrupt, and not rebuilt yet */
    bool is_auditing; /* it compares its slots with other holders, as at the end of each scrub */
};

struct catena_coding {
    struct catena_coding_usage usage;
    uint64_t saved_bytes; /* disk space, compared with replicas */
    bool is_known;        /* false: not all chains have reported, so these sizes may be too low */
    uint32_t groups_total;
    uint32_t groups_degraded;           /* have data and a margin below m */
    uint32_t groups_unreadable;         /* those of them with unreadable objects */
    int32_t margin;                     /* the smallest; meaningless if groups_total is 0 */
    uint32_t slots_rebuilding;          /* moves included */
    uint64_t rebuild_bytes;             /* left to rebuild or to move, estimated */
    struct catena_coding_group *groups; /* up to 256, smallest margin first */
    size_t group_count;
};

#ifdef __cplusplus
}
#endif

#endif
