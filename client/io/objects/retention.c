/* Object lock (R54): of buckets, and of single versions. Whether a date has passed, or a change
 * weakens a retention, is for the chain to judge: this host's clock counts for nothing. */
#include "client/io/buckets/bucket.h"
#include "client/io/call.h"
#include "client/io/client.h"
#include "client/io/protection.h"
#include "client/io/rights.h"
#include "client/io/status.h"
#include "client/io/target.h"

enum catena_status catena_bucket_object_lock_set(struct catena_client *client, const char *bucket,
                                                 const struct catena_object_lock *lock)
{
    if (bucket == NULL || lock == NULL)
        return fail_text(CATENA_INVALID, "bucket and lock must not be NULL");
    if (!lock->is_on)
        return fail_text(CATENA_INVALID,
                         "%s: object lock is enabled and cannot be turned off again", bucket);
    int periods = (lock->days != 0) + (lock->years != 0);
    if ((unsigned)lock->mode > CATENA_RETENTION_COMPLIANCE ||
        periods != (lock->mode == CATENA_RETENTION_NONE ? 0 : 1))
        return fail_text(CATENA_INVALID,
                         "%s: a default retention has a mode, and either days or years", bucket);
    struct cl_submit submit = {
        .admin_op = WIRE_ADMIN_BUCKET_OBJECT_LOCK,
        .a = protection_flag_of_mode(lock->mode),
        .b = lock->years != 0 ? lock->years : lock->days,
        .text = slice_of_text(lock->years != 0 ? "years" : "days"),
    };
    return bucket_ask(client, bucket, submit, NULL);
}

enum catena_status catena_bucket_object_lock_get(struct catena_client *client, const char *bucket,
                                                 struct catena_object_lock *ret_lock)
{
    if (ret_lock == NULL)
        return fail_text(CATENA_INVALID, "ret_lock must not be NULL");
    struct wire_bucket_info info;
    struct cl_submit submit = {.admin_op = WIRE_ADMIN_BUCKET_GET};
    enum catena_status status = bucket_ask(client, bucket, submit, &info);
    if (status == CATENA_OK)
        *ret_lock = (struct catena_object_lock){
            .is_on = info.object_lock,
            .mode = protection_mode_of_flags(info.retention),
            .days = info.retention_days,
            .years = info.retention_years,
        };
    return status;
}

/* `what`: WIRE_PROTECT_SET_*, the half of `protection` that counts. */
static enum catena_status protect(struct catena_client *client, const char *bucket,
                                  struct slice key, uint8_t what,
                                  const struct catena_protection *protection,
                                  const struct catena_op_options *options,
                                  struct catena_info *ret_info)
{
    struct target target;
    struct wait wait;
    if (ret_info != NULL)
        *ret_info = (struct catena_info){0};
    enum catena_status status = protection_check(bucket == NULL ? "" : bucket, protection);
    if (status == CATENA_OK)
        status = target_begin_put(client, bucket, key.data, key.length, options, true, &target);
    if (status != CATENA_OK)
        return status;
    target.protection = *protection;
    wait_init(&wait, client);
    target_prepare(&wait, &target, CL_OP_PUT);
    wait.call.submit.step = WIRE_PUT_PROTECT;
    wait.call.submit.protection |= what;
    wait.call.submit.meta = (struct slice){0};
    return target_run(client, &target, &wait, ret_info);
}

enum catena_status catena_retention_set(struct catena_client *client, const char *bucket,
                                        const void *key, size_t key_length,
                                        enum catena_retention mode, uint64_t until_ms,
                                        const struct catena_op_options *options,
                                        struct catena_info *ret_info)
{
    struct catena_protection protection = {.mode = mode, .until_ms = until_ms};
    return protect(client, bucket, slice_of(key, key_length), WIRE_PROTECT_SET_RETENTION,
                   &protection, options, ret_info);
}

enum catena_status catena_legal_hold_set(struct catena_client *client, const char *bucket,
                                         const void *key, size_t key_length, bool is_on,
                                         const struct catena_op_options *options,
                                         struct catena_info *ret_info)
{
    struct catena_protection protection = {.legal_hold = is_on};
    return protect(client, bucket, slice_of(key, key_length), WIRE_PROTECT_SET_HOLD, &protection,
                   options, ret_info);
}
