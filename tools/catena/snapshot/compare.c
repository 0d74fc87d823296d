#include "tools/catena/snapshot/compare.h"

#include <stdlib.h>

#include "base/sealed_wraps.h"
#include "tools/catena/common/versions.h"
#include "tools/catena/copy/content.h"
#include "tools/shared/mount_keys.h"

enum { PAGE_ITEMS = 1000 };

/* ---- what two list items show ---- */

/* `admin rekey` changes the wraps of an object, but not the object. A restore must not undo it. */
static struct slice meta_without_wraps(const struct catena_list_item *item,
                                       uint8_t out[CATENA_META_MAX])
{
    static const uint8_t blank[SEALED_WRAP_BYTES];
    struct slice meta = slice_of(item->meta, item->meta_length);
    struct slice wrap;
    return sealed_wraps_primary(meta, &wrap)
               ? sealed_wraps_replace(meta, slice_of(blank, sizeof blank), out)
               : meta;
}

static enum compare_result compare_items(const struct catena_list_item *a,
                                         const struct catena_list_item *b)
{
    uint8_t metas[2][CATENA_META_MAX];
    if (a->size != b->size ||
        !slice_equal(meta_without_wraps(a, metas[0]), meta_without_wraps(b, metas[1])))
        return COMPARE_CHANGED;
    if (a->part_count == 0 && b->part_count == 0)
        return a->checksum == b->checksum ? COMPARE_SAME : COMPARE_CHANGED;
    return versions_equal(a->version, b->version) ? COMPARE_SAME : COMPARE_UNDECIDED;
}

/* ---- lost keys ---- */

static bool meets(const struct catena_key_range *range, struct slice first, struct slice last)
{
    return slice_compare(slice_of(range->from, range->from_length), last) <= 0 &&
           (range->to_length == 0 ||
            slice_compare(first, slice_of(range->to, range->to_length)) < 0);
}

/* The path is asked for as a prefix, which also selects "a.txt" for "a". */
static bool selects(const char *path, const struct catena_key_range *range)
{
    size_t length = strlen(path);
    if (length == 0 || path[length - 1] == '/')
        return true;
    char *first = cli_format("%s/", path);
    char *last = cli_format("%s/\xff", path); /* no key has this byte */
    bool is_selected = meets(range, slice_of_text(path), slice_of_text(path)) ||
                       meets(range, slice_of_text(first), slice_of_text(last));
    free(first);
    free(last);
    return is_selected;
}

static enum catena_status list_intact(const struct comparison *comparison, const char *bucket,
                                      struct slice prefix, struct slice after, uint32_t limit,
                                      struct catena_list *ret_page)
{
    struct catena_key_range *lost = NULL;
    size_t count = 0;
    enum catena_status status =
        catena_snapshot_list_intact(comparison->client, bucket, prefix.data, prefix.length,
                                    after.data, after.length, limit, ret_page, &lost, &count);
    for (size_t i = 0; i < count; i++)
        if (selects(comparison->path, &lost[i]))
            comparison->on_lost(comparison->lost_context, &lost[i]);
    free(lost);
    return status;
}

enum catena_status compare_find_lost(const struct comparison *comparison)
{
    struct catena_list page = {0};
    enum catena_status status =
        list_intact(comparison, comparison->old_bucket, slice_of_text(comparison->path),
                    slice_of("", 0), 1, &page);
    catena_list_release(&page);
    return status;
}

/* ---- merging two listings ---- */

struct cursor {
    const struct comparison *comparison;
    const char *bucket;
    struct slice prefix;
    bool is_exact; /* only the key that equals the prefix */
    struct catena_list page;
    size_t at;
};

static struct slice key_of(const struct catena_list_item *item)
{
    return slice_of(item->key, item->key_length);
}

/* *ret_item is NULL at the end. */
static enum catena_status peek(struct cursor *cursor, const struct catena_list_item **ret_item)
{
    const struct comparison *comparison = cursor->comparison;
    struct catena_list *page = &cursor->page;
    if (cursor->at == page->count && page->truncated) {
        struct catena_list next = {0};
        struct slice after =
            page->count > 0 ? key_of(&page->items[page->count - 1]) : slice_of("", 0);
        struct slice prefix = cursor->prefix;
        uint32_t limit = cursor->is_exact ? 1 : PAGE_ITEMS;
        enum catena_status status =
            comparison->is_partial && strchr(cursor->bucket, '@') != NULL
                ? list_intact(comparison, cursor->bucket, prefix, after, limit, &next)
                : catena_list_with_meta(comparison->client, cursor->bucket, prefix.data,
                                        prefix.length, after.data, after.length, NULL, limit,
                                        &next);
        if (status != CATENA_OK)
            return status;
        catena_list_release(page);
        *page = next;
        cursor->at = 0;
    }
    bool has_item =
        cursor->at < page->count &&
        (!cursor->is_exact || page->items[cursor->at].key_length == cursor->prefix.length);
    *ret_item = has_item ? &page->items[cursor->at] : NULL;
    return CATENA_OK;
}

static enum catena_status merge(struct cursor *old, struct cursor *new, compare_visit visit,
                                void *context)
{
    while (!interrupt_seen()) {
        const struct catena_list_item *a = NULL;
        const struct catena_list_item *b = NULL;
        enum catena_status status = peek(old, &a);
        if (status == CATENA_OK)
            status = peek(new, &b);
        if (status != CATENA_OK || (a == NULL && b == NULL))
            return status;
        int order = b == NULL ? -1 : a == NULL ? 1 : slice_compare(key_of(a), key_of(b));
        const struct catena_list_item *item = order < 0 ? a : b;
        enum compare_result result = order < 0   ? COMPARE_REMOVED
                                     : order > 0 ? COMPARE_ADDED
                                                 : compare_items(a, b);
        if (!mount_is_journal(key_of(item)) && !visit(context, result, item, order <= 0 ? a : NULL))
            break;
        old->at += order <= 0;
        new->at += order >= 0;
    }
    return CATENA_CANCELLED;
}

static enum catena_status walk_prefix(const struct comparison *comparison, const char *prefix,
                                      bool is_exact, compare_visit visit, void *context)
{
    struct cursor old = {.comparison = comparison,
                         .bucket = comparison->old_bucket,
                         .prefix = slice_of_text(prefix),
                         .is_exact = is_exact,
                         .page.truncated = true};
    struct cursor new = old;
    new.bucket = comparison->new_bucket;
    enum catena_status status = merge(&old, &new, visit, context);
    catena_list_release(&old.page);
    catena_list_release(&new.page);
    return status;
}

enum catena_status compare_walk(const struct comparison *comparison, compare_visit visit,
                                void *context)
{
    const char *path = comparison->path;
    size_t length = strlen(path);
    bool is_directory = length == 0 || path[length - 1] == '/';
    enum catena_status status = walk_prefix(comparison, path, !is_directory, visit, context);
    if (status != CATENA_OK || is_directory || length == NAME_KEY_BYTES_MAX)
        return status;
    char *below = cli_format("%s/", path);
    status = walk_prefix(comparison, below, false, visit, context);
    free(below);
    return status;
}

static bool note_first(void *context, enum compare_result result,
                       const struct catena_list_item *item, const struct catena_list_item *old)
{
    (void)result;
    (void)old;
    (void)item;
    *(bool *)context = true;
    return false;
}

enum catena_status compare_has_old(const struct comparison *comparison, bool *ret_has_old)
{
    struct comparison with_itself = *comparison;
    with_itself.new_bucket = comparison->old_bucket;
    *ret_has_old = false;
    enum catena_status status = compare_walk(&with_itself, note_first, ret_has_old);
    return *ret_has_old ? CATENA_OK : status;
}

/* ---- values in parts ---- */

struct value {
    const char *bucket;
    struct catena_info info;
    struct catena_parts parts;
    uint64_t checksum; /* of all its bytes */
};

/* The parts of an appended object have no checksums. */
static bool is_multipart(const struct value *value)
{
    return value->info.part_count > 0 && !catena_info_is_appended(&value->info);
}

static bool are_same_parts(const struct catena_parts *a, const struct catena_parts *b)
{
    bool is_same = a->count == b->count;
    for (size_t i = 0; i < a->count && is_same; i++)
        is_same =
            a->items[i].size == b->items[i].size && a->items[i].checksum == b->items[i].checksum;
    return is_same;
}

static enum catena_status find_checksum(struct catena_client *client, struct slice key,
                                        struct value *value)
{
    value->checksum = value->info.checksum;
    if (value->info.part_count == 0)
        return CATENA_OK;
    return content_read_object(client, value->bucket, key, NULL, &value->checksum);
}

enum catena_status compare_values(const struct comparison *comparison, struct slice key,
                                  bool *ret_is_same)
{
    struct value values[] = {{.bucket = comparison->old_bucket},
                             {.bucket = comparison->new_bucket}};
    enum catena_status status = CATENA_OK;
    for (size_t i = 0; i < 2 && status == CATENA_OK; i++)
        status = catena_object_parts(comparison->client, values[i].bucket, key.data, key.length,
                                     &values[i].parts, &values[i].info);
    bool has_parts = is_multipart(&values[0]) && is_multipart(&values[1]);
    for (size_t i = 0; i < 2 && status == CATENA_OK && !has_parts; i++)
        status = find_checksum(comparison->client, key, &values[i]);
    *ret_is_same =
        status == CATENA_OK && (has_parts ? are_same_parts(&values[0].parts, &values[1].parts)
                                          : values[0].checksum == values[1].checksum);
    for (size_t i = 0; i < 2; i++) {
        catena_parts_release(&values[i].parts);
        catena_info_release(&values[i].info);
    }
    return status == CATENA_NO_KEY ? CATENA_OK : status; /* changed since it was listed */
}
