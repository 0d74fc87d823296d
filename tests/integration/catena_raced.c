/* Linked into a copy of `catena`: right after each listing of versions, somebody puts its first
 * key. */
#include "client/include/catena.h"

/* The names are those of the linker's --wrap. */
__typeof__(catena_versions_list) __real_catena_versions_list, __wrap_catena_versions_list;

enum catena_status __wrap_catena_versions_list(struct catena_client *client, const char *bucket,
                                               const struct catena_versions_options *options,
                                               struct catena_versions *ret_versions)
{
    static const char value[] = "meanwhile";
    enum catena_status status = __real_catena_versions_list(client, bucket, options, ret_versions);
    if (status != CATENA_OK || ret_versions->count == 0)
        return status;
    const struct catena_version_item *first = &ret_versions->items[0];
    return catena_put(client, bucket, first->key, first->key_length, value, sizeof value - 1, NULL,
                      NULL);
}
