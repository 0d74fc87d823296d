/* libcatena: object lock, versions that nobody can remove. Part of catena.h. Needs feature level 5
 * (CATENA_UNSUPPORTED). */
#ifndef CATENA_CATENA_RETENTION_H
#define CATENA_CATENA_RETENTION_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

enum catena_retention {
    CATENA_RETENTION_NONE,
    CATENA_RETENTION_GOVERNANCE, /* binds all but those who may bypass it, and say so */
    CATENA_RETENTION_COMPLIANCE, /* binds everybody; it can only be extended */
};

/* While a version is retained or held, removing it is CATENA_PROTECTED, and so is a change of its
 * metadata other than S3's tags and ACL. Newer versions and delete markers go above it as ever. */
struct catena_protection {
    enum catena_retention mode;
    uint64_t until_ms; /* with a mode; since 1970, by catena_cluster.time_ms */
    bool legal_hold;   /* until somebody takes it away */
};

struct catena_object_lock {
    bool is_on;
    enum catena_retention mode; /* of new versions that name none */
    uint32_t days;              /* with a mode: one of these two */
    uint32_t years;
};
/* Switches object lock on, for good, and sets the default retention. CATENA_CONDITION_FAILED unless
 * versioning is on; it cannot be suspended afterwards (CATENA_CONDITION_FAILED). */
CATENA_API enum catena_status catena_bucket_object_lock_set(struct catena_client *client,
                                                            const char *bucket,
                                                            const struct catena_object_lock *lock);
CATENA_API enum catena_status catena_bucket_object_lock_get(struct catena_client *client,
                                                            const char *bucket,
                                                            struct catena_object_lock *ret_lock);

/* Of the newest version, or options->id. CATENA_PROTECTED: it would be shortened, taken away or
 * given another mode. CATENA_INVALID: the date has passed, or the bucket has no object lock.
 * CATENA_NO_KEY also for a delete marker. */
CATENA_API enum catena_status catena_retention_set(struct catena_client *client, const char *bucket,
                                                   const void *key, size_t key_length,
                                                   enum catena_retention mode, uint64_t until_ms,
                                                   const struct catena_op_options *options,
                                                   struct catena_info *ret_info);
CATENA_API enum catena_status catena_legal_hold_set(struct catena_client *client,
                                                    const char *bucket, const void *key,
                                                    size_t key_length, bool is_on,
                                                    const struct catena_op_options *options,
                                                    struct catena_info *ret_info);
/* Of the version that a get or stat has read; a retention that has ended is told too. */
CATENA_API struct catena_protection catena_info_protection(const struct catena_info *info);

#ifdef __cplusplus
}
#endif

#endif
