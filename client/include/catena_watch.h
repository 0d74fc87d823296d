/* libcatena: the changes of a bucket. Part of catena.h. Needs feature level 5 (CATENA_UNSUPPORTED).
 */
#ifndef CATENA_CATENA_WATCH_H
#define CATENA_CATENA_WATCH_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

/* A watch tells every committed change, those of one key in their order. A bucket's history is kept
 * from its first watch on, for a day or up to 1 GiB in each chain. A watch belongs to one thread at
 * a time. */
struct catena_watch;

enum catena_change_kind {
    CATENA_CHANGE_PUT = 1,
    CATENA_CHANGE_COMPLETED, /* a multipart upload */
    CATENA_CHANGE_APPENDED,
    CATENA_CHANGE_RESTAMPED, /* other metadata */
    CATENA_CHANGE_PROTECTED, /* another retention or legal hold */
    CATENA_CHANGE_DELETED,
    CATENA_CHANGE_MARKED,  /* a delete marker was put */
    CATENA_CHANGE_REMOVED, /* a version or a delete marker went for good */
};

struct catena_change {
    enum catena_change_kind kind;
    const char *key; /* key_length bytes, then a NUL */
    size_t key_length;
    struct catena_version version; /* grows with each change of the key: a repeat has the same */
    struct catena_version id;      /* in a bucket with versions: the one that it concerns */
    uint64_t size;                 /* of the value afterwards; 0 for deletions */
    uint64_t time_ms;              /* since 1970, informative only */
};

/* Why a change was made, as its writer said in catena_op_options. Later releases may add values. */
enum catena_cause {
    CATENA_CAUSE_NONE,
    CATENA_CAUSE_COPY,
    CATENA_CAUSE_FORM,      /* an upload from an HTML form */
    CATENA_CAUSE_LIFECYCLE, /* a lifecycle rule */
    /* A put or deletion of a short-lived helper object, such as the empty file that a mount stores
     * before its contents. Gateways send no notification for it. */
    CATENA_CAUSE_TEMPORARY,
};

/* Describes the version that a change made, even if it has been replaced since. Deletions have only
 * a cause. Later releases may append fields. */
struct catena_change_details {
    enum catena_cause cause;
    uint64_t checksum;   /* as in struct catena_info */
    uint64_t plain_size; /* the size before an S3 gateway encrypted the value */
    const char *etag;    /* as an S3 gateway stored it, without quotes; "" if there is none */
};

/* position: NULL for every change that a listing begun after this call may miss; or what
 * catena_watch_position() said, in any process. CATENA_INVALID: it is none, or of another cluster
 * or bucket. CATENA_HISTORY_GONE, here or from catena_watch_next: it is too old, the bucket or
 * its history was dropped since, or an operator has restarted a chain from a replica that may lack
 * what the watcher has seen. */
CATENA_API enum catena_status catena_watch_open(struct catena_client *client, const char *bucket,
                                                const void *prefix, size_t prefix_length,
                                                const char *position,
                                                struct catena_watch **ret_watch);
/* Waits up to wait_ms (or CATENA_WAIT_FOREVER) for changes; none is no failure. With wait_ms 0 none
 * means that all were told which had been acknowledged before the call. *ret_changes: the watch's,
 * valid until its next call. After a failure the position is as before, and the call may be
 * repeated. */
CATENA_API enum catena_status catena_watch_next(struct catena_watch *watch, uint32_t wait_ms,
                                                const struct catena_change **ret_changes,
                                                size_t *ret_count);
/* The details of the change at `index` of the last catena_watch_next(), valid as long as that
 * change. NULL: there is no such change, or it was made below feature level 6. */
CATENA_API const struct catena_change_details *
catena_watch_details(const struct catena_watch *watch, size_t index);
/* Behind all that was told: one word of printable ASCII, freed with free(). Who stores it after
 * acting on the changes misses none, and sees some again after a crash. */
CATENA_API char *catena_watch_position(const struct catena_watch *watch);
/* For a reader that must catch up although the writers never pause. After catena_watch_mark(), call
 * catena_watch_next() with wait_ms 0 until catena_watch_is_past_mark(). By then it has told all
 * changes that were acknowledged before the mark, and all writes of the transactions that had taken
 * effect. Neither asks a server. */
CATENA_API void catena_watch_mark(struct catena_watch *watch);
CATENA_API bool catena_watch_is_past_mark(const struct catena_watch *watch);
/* Before catena_close(), and not in a callback. NULL is allowed. */
CATENA_API void catena_watch_close(struct catena_watch *watch);

/* Keeps the history of a bucket before anybody watches, or drops it. */
CATENA_API enum catena_status catena_bucket_history_set(struct catena_client *client,
                                                        const char *bucket, bool is_on);
CATENA_API enum catena_status catena_bucket_history_get(struct catena_client *client,
                                                        const char *bucket, bool *ret_on);

#ifdef __cplusplus
}
#endif

#endif
