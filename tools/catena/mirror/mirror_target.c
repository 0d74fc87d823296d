#include "tools/catena/mirror/mirror_target.h"

#include <stdlib.h>

#include "base/snapshot_name.h"

enum { PAGE_ITEMS = 1000 };

struct mirror_result mirror_find_bucket(struct catena_client *client, const char *bucket,
                                        const char *side, uint64_t *ret_created_ms)
{
    struct catena_bucket *buckets = NULL;
    size_t count = 0;
    size_t at = 0;
    struct slice name = snapshot_ref_bucket(slice_of_text(bucket));
    enum catena_status status = catena_bucket_list(client, &buckets, &count);
    while (at < count && !slice_equal(slice_of_text(buckets[at].name), name))
        at++;
    if (at < count)
        *ret_created_ms = buckets[at].created_ms;
    free(buckets);
    if (status == CATENA_OK && at == count)
        return (struct mirror_result){MIRROR_REFUSED, CLI_NOT_FOUND, cli_format("no such bucket")};
    return mirror_result_of(status, side);
}

size_t mirror_slot_of(struct slice key)
{
    return checksum_bytes(key) % MIRROR_SLOTS;
}

void mirror_page_add(struct mirror_page *page, struct slice key)
{
    if (page->count % PAGE_ITEMS == 0)
        page->keys = cli_realloc(page->keys, (page->count + PAGE_ITEMS) * sizeof *page->keys);
    page->entries++;
    text_init(&page->keys[page->count]);
    text_append_bytes(&page->keys[page->count++], key);
}

void mirror_page_clear(struct mirror_page *page)
{
    while (page->count > 0)
        text_release(&page->keys[--page->count]);
}

void mirror_page_release(struct mirror_page *page)
{
    mirror_page_clear(page);
    free(page->keys);
    text_release(&page->next);
    s3_listing_release(&page->listing);
}

void mirror_page_start(const struct mirror_page *page, const struct name *name, struct text *out)
{
    size_t room = NAME_KEY_BYTES_MAX - name->key_length;
    text_append_bytes(out, slice_of(name->key, name->key_length));
    if (name->key_length < NAME_KEY_BYTES_MAX && page->after.length <= room)
        text_append_bytes(out, page->after);
}

static void add_listed(struct mirror_page *page, const struct name *name, struct slice key,
                       struct catena_version version)
{
    struct slice rest = slice_of(key.data + name->key_length, key.length - name->key_length);
    if (slice_equal(key, slice_of(page->next.data, page->next.length))) {
        page->entries++;
        return;
    }
    mirror_page_add(page, rest);
    if (page->sums != NULL)
        page->sums[mirror_slot_of(rest)] += hash_bytes(key, version.epoch << 40 ^ version.lsn);
    text_clear(&page->next);
    text_append_bytes(&page->next, key);
}

static enum catena_status list_with_deleted(struct mirror_page *page, struct catena_client *client,
                                            const struct name *name)
{
    struct catena_versions list = {0};
    struct catena_versions_options options = CATENA_VERSIONS_OPTIONS_INIT;
    options.prefix = name->key;
    options.prefix_length = name->key_length;
    options.after_key = page->next.data;
    options.after_key_length = page->next.length;
    enum catena_status status = catena_versions_list(client, name->bucket, &options, &list);
    if (status != CATENA_OK)
        return status;
    for (size_t i = 0; i < list.count; i++)
        add_listed(page, name, slice_of(list.items[i].key, list.items[i].key_length),
                   list.items[i].version);
    page->is_last = !list.truncated;
    catena_versions_release(&list);
    return CATENA_OK;
}

enum catena_status mirror_page_list(struct mirror_page *page, struct catena_client *client,
                                    const struct name *name)
{
    struct catena_list list = {0};
    if (page->next.length == 0 && page->after.length > 0)
        mirror_page_start(page, name, &page->next);
    if (page->with_deleted)
        return list_with_deleted(page, client, name);
    enum catena_status status =
        catena_list(client, name->bucket, name->key, name->key_length, page->next.data,
                    page->next.length, NULL, PAGE_ITEMS, &list);
    if (status != CATENA_OK)
        return status;
    for (size_t i = 0; i < list.count; i++)
        add_listed(page, name, slice_of(list.items[i].key, list.items[i].key_length),
                   list.items[i].version);
    page->is_last = !list.truncated;
    catena_list_release(&list);
    return CATENA_OK;
}
