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

/* position: NULL for every change that a listing begun after this call may miss; or what
 * catena_watch_position() said, in any process. CATENA_INVALID: it is none, or of another cluster
 * or bucket. CATENA_HISTORY_GONE, here or from catena_watch_next: it is too old, or the bucket or
 * its history was dropped since. */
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
/* Behind all that was told: one word of printable ASCII, freed with free(). Who stores it after
 * acting on the changes misses none, and sees some again after a crash. */
CATENA_API char *catena_watch_position(const struct catena_watch *watch);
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
