/* libcatena: snapshots of buckets. Part of catena.h. Needs feature level 9 (CATENA_UNSUPPORTED).
 *
 * A snapshot is the state of a whole bucket at one instant. To read it, pass "BUCKET@NAME" as the
 * bucket of any call that gets, stats or lists objects or versions. A snapshot that does not exist
 * is CATENA_NO_BUCKET. Calls that write, and those for uploads, locks and watches, refuse such a
 * name with CATENA_INVALID.
 *
 * One call never mixes two snapshots. Between calls a name can be deleted and used again, so a
 * program that makes several calls, such as for the pages of a listing, passes
 * catena_snapshot.pinned instead.
 *
 * With grants, reading and listing need the right `read` on the bucket, and changes `owner`. */
#ifndef CATENA_CATENA_SNAPSHOT_H
#define CATENA_CATENA_SNAPSHOT_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Names of snapshots and schedules consist of a-z, 0-9 and single hyphens between them. */
enum {
    CATENA_SNAPSHOT_NAME_MAX = 40,
    CATENA_SCHEDULE_NAME_MAX = 24,
    CATENA_SNAPSHOT_PINNED_SIZE = 128, /* holds any bucket argument and its NUL */
};

struct catena_snapshot {
    char name[CATENA_SNAPSHOT_NAME_MAX + 1];
    /* "BUCKET@NAME~ID": a bucket argument that means this snapshot and never a later one. */
    char pinned[CATENA_SNAPSHOT_PINNED_SIZE];
    uint64_t id;              /* never reused in the cluster; later snapshots have higher ones */
    uint64_t created_ms;      /* since 1970, informative only */
    uint64_t locked_until_ms; /* since 1970, by catena_cluster.time_ms; 0: it was never locked */
    bool is_locked;           /* that date has not passed */
    bool is_scheduled;        /* a schedule created it, and will delete it */
    bool is_damaged;          /* it has lost objects or data; see catena_snapshot_list_intact */
};

/* Takes a snapshot at an instant between call and return. The bucket's writes wait meanwhile.
 * locked_until_ms: as for catena_snapshot_lock, or 0. ret_snapshot may be NULL.
 * CATENA_EXISTS: the name is in use. CATENA_TOO_LARGE: there are too many snapshots.
 * CATENA_TIMEOUT: it was called off, because a chain did not answer; writes have resumed. */
CATENA_API enum catena_status catena_snapshot_create(struct catena_client *client,
                                                     const char *bucket, const char *name,
                                                     uint64_t locked_until_ms,
                                                     struct catena_snapshot *ret_snapshot);
/* *ret_snapshots: oldest first, freed with free(). Empty below feature level 9. */
CATENA_API enum catena_status catena_snapshot_list(struct catena_client *client, const char *bucket,
                                                   struct catena_snapshot **ret_snapshots,
                                                   size_t *ret_count);

/* In the next three calls, `name` is "NAME" or "NAME~ID". */
CATENA_API enum catena_status catena_snapshot_get(struct catena_client *client, const char *bucket,
                                                  const char *name,
                                                  struct catena_snapshot *ret_snapshot);
/* The space returns in the background. CATENA_PROTECTED: the snapshot is locked. */
CATENA_API enum catena_status catena_snapshot_delete(struct catena_client *client,
                                                     const char *bucket, const char *name);
/* NOBODY CAN DELETE THE SNAPSHOT OR ITS BUCKET BEFORE THAT DATE. CATENA_PROTECTED: it is locked
 * until a later one. CATENA_INVALID: the date has passed, or is more than 100 years away. */
CATENA_API enum catena_status catena_snapshot_lock(struct catena_client *client, const char *bucket,
                                                   const char *name, uint64_t until_ms);

/* Copies a bucket argument to ret_pinned; "BUCKET@NAME" becomes catena_snapshot.pinned. A plain
 * or pinned name costs no request. */
CATENA_API enum catena_status catena_snapshot_pin(struct catena_client *client, const char *bucket,
                                                  char ret_pinned[CATENA_SNAPSHOT_PINNED_SIZE]);

/* Puts the object that the snapshot `snapshot_id` has under this key back into its bucket, with
 * its metadata and parts, without copying its data. It is a put in every other respect, and takes
 * the options of one, except metadata and imports. It needs no room in a quota of bytes. The data
 * is not read, so it is not verified.
 * CATENA_UNSUPPORTED: nothing was changed, and the object has to be copied: the bucket still has
 * its data, it was appended to since, it is damaged, or the feature level is below 10.
 * CATENA_NO_KEY: the snapshot has no such object, or an ephemeral one whose lock has ended. */
CATENA_API enum catena_status catena_snapshot_restore(struct catena_client *client,
                                                      const char *bucket, const void *key,
                                                      size_t key_length, uint64_t snapshot_id,
                                                      const struct catena_op_options *options,
                                                      struct catena_info *ret_info);

enum { CATENA_KEY_RANGE_BYTES = 1024 }; /* the longest key */

/* The keys from `from` on and below `to`, in byte order. A bound of length 0 is no bound. */
struct catena_key_range {
    char from[CATENA_KEY_RANGE_BYTES];
    size_t from_length;
    char to[CATENA_KEY_RANGE_BYTES];
    size_t to_length;
};
/* One page of a snapshot's objects, as by catena_list_with_meta, which fails with CATENA_CORRUPT
 * where records are lost. This call leaves those objects out: A KEY THAT IT DOES NOT LIST MAY HAVE
 * BEEN IN THE SNAPSHOT, unless catena_stat says CATENA_NO_KEY. What it lists is right, but the data
 * may be lost too. `bucket` is catena_snapshot.pinned.
 * *ret_lost: the ranges in which this page or a later one may lack keys, in order, freed with
 * free(). ret_lost and ret_lost_count may both be NULL. */
CATENA_API enum catena_status
catena_snapshot_list_intact(struct catena_client *client, const char *bucket, const void *prefix,
                            size_t prefix_length, const void *start_after,
                            size_t start_after_length, uint32_t limit, struct catena_list *ret_list,
                            struct catena_key_range **ret_lost, size_t *ret_lost_count);

/* The replaced and deleted objects that the bucket keeps only for its snapshots, all together.
 * catena_bucket_usage does not include them. Their bytes count towards quotas. */
CATENA_API enum catena_status catena_snapshot_usage(struct catena_client *client,
                                                    const char *bucket, uint64_t *ret_objects,
                                                    uint64_t *ret_bytes);

/* The masters take one snapshot in each period of `every_s`, counted from 1970, and name it
 * "NAME-YYYYMMDD-HHMMSS" after the period's start in UTC. The first is taken at once. */
struct catena_schedule {
    char name[CATENA_SCHEDULE_NAME_MAX + 1];
    uint32_t every_s;
    uint32_t keep;   /* the newest ones stay, at least 1; others are deleted once not locked */
    uint32_t lock_s; /* each is locked for this long; 0: not locked */
    /* Only catena_schedule_list sets the rest. */
    bool is_paused;   /* since a restore of the masters, until `catena admin restore-confirm` */
    uint64_t last_ms; /* when its newest snapshot was created; 0: it has none */
    uint64_t next_ms; /* when the next one is due; 0 while paused */
    char error[160];  /* why the snapshot that is due could not be taken; otherwise "" */
};
/* Adds the schedule, or replaces the one of that name. CATENA_TOO_LARGE: there are too many.
 * CATENA_CONDITION_FAILED: the bucket's schedules are paused. */
CATENA_API enum catena_status catena_schedule_set(struct catena_client *client, const char *bucket,
                                                  const struct catena_schedule *schedule);
/* Its snapshots stay. CATENA_NO_KEY: the bucket has no such schedule. */
CATENA_API enum catena_status catena_schedule_delete(struct catena_client *client,
                                                     const char *bucket, const char *name);
/* *ret_schedules: freed with free(). Empty below feature level 9. */
CATENA_API enum catena_status catena_schedule_list(struct catena_client *client, const char *bucket,
                                                   struct catena_schedule **ret_schedules,
                                                   size_t *ret_count);

#ifdef __cplusplus
}
#endif

#endif
