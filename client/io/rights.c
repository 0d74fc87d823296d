/* What this program's own certificate grants. The servers decide (D42); asked here first, nothing
 * is sent in vain. */
#include "client/io/rights.h"

#include "base/snapshot_name.h"
#include "base/tls/tls.h"
#include "client/io/client.h"
#include "client/io/status.h"
#include "client/io/target.h"
#include "wire/transport/forks.h"

enum catena_status check_granted(struct catena_client *client, const char *bucket,
                                 enum grant_right needed)
{
    if (client_is_inherited(client))
        return check_not_inherited(client);
    if (client == NULL || tls_use_of(client->tls) == TLS_ACCEPT || bucket == NULL)
        return CATENA_OK;
    forks_block();
    struct buf *grants = tls_grants(client->tls);
    forks_unblock();
    enum grant_right right =
        grants == NULL ? GRANT_OWNER : grants_right(buf_slice(grants), slice_of_text(bucket));
    buf_unref(grants);
    if (right >= needed)
        return CATENA_OK;
    return fail_text(CATENA_INVALID,
                     "%s: this program's certificate does not grant this: it needs %s:%s (catena "
                     "cert issue --grant)",
                     bucket, bucket, grant_right_name(needed));
}

enum catena_status target_begin_put(struct catena_client *client, const char *bucket,
                                    const void *key, size_t key_length,
                                    const struct catena_op_options *options, bool may_block,
                                    struct target *ret_target)
{
    /* The core would refuse it too, but only after a stream has been written. */
    if (bucket != NULL && strchr(bucket, '@') != NULL)
        return fail_text(CATENA_INVALID, "put %s: " SNAPSHOT_READ_ONLY, bucket);
    enum catena_status status = check_granted(client, bucket, GRANT_WRITE);
    return status != CATENA_OK
               ? status
               : target_begin(client, bucket, key, key_length, options, may_block, ret_target);
}
