#include "client/io/rescue/rescue_bucket.h"

#include <stdlib.h>

#include "base/hash.h"
#include "client/io/status.h"
#include "wire/version_id.h"

/* The bucket's id stands in for a name that is gone, and keeps shortened names apart. */
void rescue_bucket_choose(struct rescue_bucket *bucket, const struct wire_lost_object *object,
                          const char *suffix)
{
    struct slice name = object->bucket_name;
    char id[24] = "";
    *bucket = (struct rescue_bucket){0};
    if (name.length == 0 || name.length + strlen(suffix) > BOUND_BUCKET_NAME_MAX)
        (void)text_format(id, sizeof id, "-%llu", (unsigned long long)object->bucket);
    if (name.length == 0)
        name = slice_of_text("deleted");
    size_t room = BOUND_BUCKET_NAME_MAX - strlen(id) - strlen(suffix);
    size_t length = name.length < room ? name.length : room;
    while (length > 1 && name.data[length - 1] == '.')
        length--;
    (void)text_format(bucket->name, sizeof bucket->name, "%.*s%s%s", (int)length,
                      (const char *)name.data, id, suffix);
}

/* Lost objects must not go to somebody else's bucket, nor between the objects of an unrelated one.
 * An empty bucket without versioning may be one that an interrupted recovery has created. */
static enum catena_status check_is_ours(struct catena_client *client, const char *name,
                                        enum catena_versioning *ret_versioning)
{
    void *config = NULL;
    size_t config_length = 0;
    uint64_t version;
    struct catena_list list = {0};
    enum catena_status status =
        catena_bucket_config_get(client, name, &config, &config_length, &version);
    free(config);
    if (status == CATENA_OK)
        status = catena_bucket_versioning_get(client, name, ret_versioning);
    if (status == CATENA_OK && *ret_versioning != CATENA_VERSIONING_ON)
        status = catena_list(client, name, NULL, 0, NULL, 0, NULL, 1, &list);
    bool is_used = config_length > 0 || list.count > 0;
    catena_list_release(&list);
    if (status == CATENA_OK && is_used)
        return fail_text(CATENA_BUCKET_EXISTS,
                         "bucket %s is in other use: it has an owner, a configuration, or objects "
                         "without versions. Recover with another suffix",
                         name);
    return status;
}

enum catena_status rescue_bucket_check(struct catena_client *client, const char *name)
{
    enum catena_versioning unused;
    enum catena_status status = check_is_ours(client, name, &unused);
    return status == CATENA_NO_BUCKET ? CATENA_OK : status;
}

enum catena_status rescue_bucket_prepare(struct catena_client *client, struct rescue_bucket *bucket,
                                         bool needs_object_lock)
{
    enum catena_status status = CATENA_OK;
    if (!bucket->is_prepared) {
        enum catena_versioning versioning = CATENA_VERSIONING_OFF;
        status = catena_bucket_create(client, bucket->name);
        if (status == CATENA_BUCKET_EXISTS)
            status = check_is_ours(client, bucket->name, &versioning);
        if (status == CATENA_OK && versioning != CATENA_VERSIONING_ON) /* it waits for all heads */
            status = catena_bucket_versioning_set(client, bucket->name, CATENA_VERSIONING_ON);
        bucket->is_prepared = status == CATENA_OK;
    }
    if (status != CATENA_OK || !needs_object_lock || bucket->has_object_lock)
        return status;
    struct catena_object_lock lock = {0};
    status = catena_bucket_object_lock_get(client, bucket->name, &lock);
    if (status == CATENA_OK && !lock.is_on)
        status = catena_bucket_object_lock_set(client, bucket->name,
                                               &(struct catena_object_lock){.is_on = true});
    bucket->has_object_lock = status == CATENA_OK;
    return status;
}

/* False: the page goes on with another key. */
static bool add_page(struct rescue_key *key, size_t key_length, const struct catena_versions *page)
{
    key->versions =
        mem_realloc(key->versions, (key->count + page->count + 1) * sizeof *key->versions);
    for (size_t i = 0; i < page->count; i++) {
        const struct catena_version_item *item = &page->items[i];
        if (item->key_length != key_length)
            return false;
        key->newest = key->count == 0 ? item->place : key->newest;
        key->versions[key->count++] = (struct rescue_version){
            .id = item->id,
            .size = item->size,
            .checksum = item->checksum,
            .meta_checksum = checksum_bytes(slice_of(item->meta, item->meta_length)),
            .part_count = item->part_count,
            .is_marker = item->is_marker,
        };
    }
    return true;
}

/* The key comes first among those that have it as their prefix. Most have at most one version, so
 * the first page asks only the key's chain. */
static enum catena_status load_key(struct rescue_key *key, const struct rescue_value *value)
{
    struct catena_client *client = value->link->client;
    struct slice name = value->object->key;
    struct catena_versions_options options = CATENA_VERSIONS_OPTIONS_INIT;
    options.prefix = options.after_key = name.data;
    options.prefix_length = options.after_key_length = name.length;
    options.want_meta = true;
    key->count = 0;
    for (bool has_more = true; has_more;) {
        struct catena_versions page;
        enum catena_status status =
            key->count == 0
                ? catena_key_versions(client, value->bucket, name.data, name.length, 4, true, &page)
                : catena_versions_list(client, value->bucket, &options, &page);
        if (status == CATENA_NO_BUCKET)
            break;
        if (status != CATENA_OK)
            return status;
        has_more = add_page(key, name.length, &page) && page.truncated && page.count > 0;
        if (has_more)
            options.after_place = page.items[page.count - 1].place;
        catena_versions_release(&page);
    }
    key->is_loaded = true;
    return CATENA_OK;
}

enum catena_status rescue_bucket_find(struct rescue_key *key, const struct rescue_value *value,
                                      struct catena_version *ret_id)
{
    const struct wire_lost_object *object = value->object;
    bool is_marker = (object->version_kind & WIRE_VERSION_MARKER) != 0;
    uint64_t meta_checksum = checksum_bytes(object->meta);
    enum catena_status status = key->is_loaded ? CATENA_OK : load_key(key, value);
    *ret_id = (struct catena_version){0};
    while (key->count > 0 && key->versions[key->count - 1].is_taken)
        key->count--;
    for (size_t i = key->count; i-- > 0 && status == CATENA_OK;) {
        struct rescue_version *version = &key->versions[i];
        if (version->is_taken || version->is_marker != is_marker)
            continue;
        version->is_taken = is_marker;
        if (!is_marker && version->size == object->size && version->meta_checksum == meta_checksum)
            status = rescue_value_equals(value, version->id, version->checksum, version->part_count,
                                         &version->is_taken);
        if (version->is_taken) {
            *ret_id = version->id;
            break;
        }
    }
    return status;
}
