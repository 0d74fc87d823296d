/* Listings and buckets. */
#include <stdlib.h>
#include <string.h>

#include "base/contract.h"
#include "base/snapshot_name.h"
#include "client/io/buckets/bucket.h"
#include "client/io/buckets/fold.h"
#include "client/io/call.h"
#include "client/io/client.h"
#include "client/io/engine.h"
#include "client/io/status.h"
#include "client/io/target.h"

struct collected {
    struct catena_list_item *items;
    size_t count;
    size_t capacity;
    uint32_t limit;
    bool truncated;
    struct fold fold;
    bool is_partial;
    struct catena_key_range *lost; /* owned: as the first page has told them */
    size_t lost_count;
};

static void add_item(struct collected *all, const struct wire_list_item *from)
{
    if (all->count == all->capacity) {
        all->capacity = all->capacity == 0 ? 64 : all->capacity * 2;
        all->items = mem_realloc(all->items, all->capacity * sizeof *all->items);
    }
    struct catena_list_item *item = &all->items[all->count++];
    *item = (struct catena_list_item){
        .key = mem_alloc(from->key.length + 1),
        .key_length = from->key.length,
        .size = from->size,
        .version = {.epoch = from->version.epoch, .lsn = from->version.lsn},
        .mtime_ms = from->mtime_ms,
        .checksum = from->checksum,
        .is_prefix = origin_is_none(from->version),
        .part_count = from->part_count,
    };
    memcpy(item->key, from->key.data, from->key.length);
    item->key[from->key.length] = '\0';
    if (from->meta.length > 0) {
        item->meta = bytes_copy(from->meta.data, from->meta.length);
        item->meta_length = from->meta.length;
    }
}

static bool ends_with_group(const struct collected *all, struct slice group)
{
    const struct catena_list_item *last = all->count == 0 ? NULL : &all->items[all->count - 1];
    return last != NULL && last->is_prefix &&
           slice_equal(slice_of(last->key, last->key_length), group);
}

static int compare_ranges(const void *left, const void *right)
{
    const struct wire_lost_range *a = left;
    const struct wire_lost_range *b = right;
    return slice_compare(a->from, b->from);
}

static size_t copy_bound(char *out, struct slice bound)
{
    if (bound.length > 0)
        memcpy(out, bound.data, bound.length);
    return bound.length;
}

/* Ranges of different chains may overlap. */
static void take_lost(struct collected *all, const struct cl_result *result)
{
    struct wire_lost_range *ranges = bytes_copy(result->lost, result->lost_count * sizeof *ranges);
    qsort(ranges, result->lost_count, sizeof *ranges, compare_ranges);
    all->lost = mem_calloc(result->lost_count, sizeof *all->lost);
    for (uint32_t i = 0; i < result->lost_count;) {
        struct wire_lost_range range = ranges[i++];
        for (; i < result->lost_count &&
               (range.to.length == 0 || slice_compare(ranges[i].from, range.to) <= 0);
             i++)
            if (range.to.length > 0 &&
                (ranges[i].to.length == 0 || slice_compare(ranges[i].to, range.to) > 0))
                range.to = ranges[i].to;
        struct catena_key_range *out = &all->lost[all->lost_count++];
        out->from_length = copy_bound(out->from, range.from);
        out->to_length = copy_bound(out->to, range.to);
    }
    free(ranges);
}

static void take_items(struct wait *wait, const struct call_end *end)
{
    struct collected *all = wait->context;
    all->truncated = end->result->truncated;
    if (end->result->lost_count > 0 && all->lost == NULL)
        take_lost(all, end->result);
    for (uint32_t i = 0; i < end->result->items_count; i++) {
        struct wire_list_item item = end->result->items[i];
        size_t group = fold_group(&all->fold, item.key);
        if (group > 0)
            item = (struct wire_list_item){.key = slice_of(item.key.data, group)};
        if (group > 0 && ends_with_group(all, item.key))
            continue;
        if (all->count == all->limit) { /* asked for to know whether more follows */
            all->truncated = true;
            return;
        }
        add_item(all, &item);
    }
}

static enum catena_status list_page(struct catena_client *client, const char *bucket,
                                    struct slice prefix, struct slice after, struct slice delimiter,
                                    uint32_t limit, bool want_meta, struct collected *all)
{
    struct wait wait;
    wait_init(&wait, client);
    wait.take = take_items;
    wait.context = all;
    wait.call.submit = (struct cl_submit){
        .kind = CL_OP_LIST,
        .bucket = slice_of_text(bucket),
        .key = prefix,
        .start_after = after,
        .delimiter = delimiter,
        .limit = limit,
        .want_meta = want_meta,
        .is_partial = all->is_partial,
        .deadline_us = deadline_after(client, 0),
    };
    return wait_finish(&wait);
}

static void release_items(struct collected *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->items[i].key);
        free(all->items[i].meta);
    }
    free(all->items);
    free(all->lost);
    *all = (struct collected){0};
}

/* A limit over one reply's maximum takes several pages. Whether more follows a group that was
 * folded here only the page behind it tells. */
static enum catena_status list_pages(struct catena_client *client, const char *bucket,
                                     struct slice prefix, struct slice after, const char *delimiter,
                                     bool want_meta, struct collected *all)
{
    struct slice for_servers;
    all->fold = fold_new(delimiter, prefix, &for_servers);
    for (;;) {
        uint32_t rest = all->limit - (uint32_t)all->count;
        uint32_t page = rest == 0 ? 1 : rest < BOUND_LIST_ITEMS ? rest : BOUND_LIST_ITEMS;
        size_t before = all->count;
        enum catena_status status =
            list_page(client, bucket, prefix, fold_behind(&all->fold, after), for_servers, page,
                      want_meta, all);
        if (status != CATENA_OK)
            return status;
        if (!all->truncated || rest == 0)
            return CATENA_OK;
        if (all->count == before)
            return fail_text(CATENA_INTERNAL, "list %s: a node returned an empty page", bucket);
        const struct catena_list_item *last = &all->items[all->count - 1];
        after = slice_of(last->key, last->key_length);
        if (all->count >= all->limit && fold_group(&all->fold, after) == 0)
            return CATENA_OK;
    }
}

static enum catena_status run_list(struct catena_client *client, const char *bucket,
                                   struct slice prefix, struct slice after, const char *delimiter,
                                   uint32_t limit, bool want_meta, struct collected *all,
                                   struct catena_list *ret_list)
{
    if (client == NULL || bucket == NULL || ret_list == NULL)
        return fail_text(CATENA_INVALID, "client, bucket and ret_list must not be NULL");
    *ret_list = (struct catena_list){0};
    char pinned[CATENA_SNAPSHOT_PINNED_SIZE];
    enum catena_status status = check_may_block(client);
    if (status == CATENA_OK)
        status = bucket_pin(client, &bucket, pinned);
    if (status != CATENA_OK)
        return status;
    if (!slot_take(client, true, deadline_after(client, 0)))
        return fail_text(CATENA_BUSY, "list %s: %u operations are in flight already", bucket,
                         client->requests_max);
    all->limit = limit == 0 ? BOUND_LIST_ITEMS : limit;
    status = list_pages(client, bucket, prefix, after, delimiter, want_meta, all);
    slot_give(client);
    if (status != CATENA_OK) {
        release_items(all);
        return status;
    }
    ret_list->items = all->items;
    ret_list->count = all->count;
    ret_list->truncated = all->truncated;
    return succeed();
}

enum catena_status catena_list(struct catena_client *client, const char *bucket, const void *prefix,
                               size_t prefix_length, const void *start_after,
                               size_t start_after_length, const char *delimiter, uint32_t limit,
                               struct catena_list *ret_list)
{
    return run_list(client, bucket, slice_of(prefix, prefix_length),
                    slice_of(start_after, start_after_length), delimiter, limit, false,
                    &(struct collected){0}, ret_list);
}

enum catena_status catena_list_with_meta(struct catena_client *client, const char *bucket,
                                         const void *prefix, size_t prefix_length,
                                         const void *start_after, size_t start_after_length,
                                         const char *delimiter, uint32_t limit,
                                         struct catena_list *ret_list)
{
    return run_list(client, bucket, slice_of(prefix, prefix_length),
                    slice_of(start_after, start_after_length), delimiter, limit, true,
                    &(struct collected){0}, ret_list);
}

enum catena_status catena_snapshot_list_intact(struct catena_client *client, const char *bucket,
                                               const void *prefix, size_t prefix_length,
                                               const void *start_after, size_t start_after_length,
                                               uint32_t limit, struct catena_list *ret_list,
                                               struct catena_key_range **ret_lost,
                                               size_t *ret_lost_count)
{
    if (bucket == NULL || strchr(bucket, '@') == NULL ||
        (ret_lost == NULL) != (ret_lost_count == NULL))
        return fail_text(CATENA_INVALID,
                         "bucket must name a snapshot, and ret_lost needs ret_lost_count");
    struct collected all = {.is_partial = true};
    enum catena_status status =
        run_list(client, bucket, slice_of(prefix, prefix_length),
                 slice_of(start_after, start_after_length), NULL, limit, true, &all, ret_list);
    if (ret_lost == NULL) {
        free(all.lost);
        return status;
    }
    *ret_lost = all.lost;
    *ret_lost_count = all.lost_count;
    return status;
}

static void take_usage(struct wait *wait, const struct call_end *end)
{
    struct cl_result *usage = wait->context;
    *usage = *end->result;
}

/* A listing of one object, which every chain answers with what it has counted. */
static enum catena_status ask_usage(struct catena_client *client, const char *bucket,
                                    const char *advice, struct cl_result *ret_usage)
{
    struct wait wait;
    wait_init(&wait, client);
    wait.take = take_usage;
    wait.context = ret_usage;
    wait.call.submit = (struct cl_submit){
        .kind = CL_OP_LIST,
        .bucket = snapshot_ref_bucket(slice_of_text(bucket)),
        .limit = 1,
        .want_usage = true,
        .deadline_us = deadline_after(client, 0),
    };
    enum catena_status status = wait_finish(&wait);
    if (status == CATENA_OK && !ret_usage->has_usage)
        return fail_text(CATENA_UNSUPPORTED, "%s: some node has not counted its objects: %s",
                         bucket, advice);
    return status;
}

enum catena_status catena_bucket_usage(struct catena_client *client, const char *bucket,
                                       uint64_t *ret_objects, uint64_t *ret_bytes)
{
    if (client == NULL || bucket == NULL || ret_objects == NULL || ret_bytes == NULL)
        return fail_text(CATENA_INVALID,
                         "client, bucket, ret_objects and ret_bytes must not be NULL");
    if (strchr(bucket, '@') != NULL)
        return fail_text(CATENA_UNSUPPORTED,
                         "%s: nodes do not count the objects of a snapshot: list them instead",
                         bucket);
    struct cl_result usage = {0};
    enum catena_status status = ask_usage(client, bucket, "list them instead", &usage);
    if (status == CATENA_OK) {
        *ret_objects = usage.objects;
        *ret_bytes = usage.size;
    }
    return status;
}

enum catena_status catena_snapshot_usage(struct catena_client *client, const char *bucket,
                                         uint64_t *ret_objects, uint64_t *ret_bytes)
{
    if (client == NULL || bucket == NULL || ret_objects == NULL || ret_bytes == NULL)
        return fail_text(CATENA_INVALID,
                         "client, bucket, ret_objects and ret_bytes must not be NULL");
    struct cl_result usage = {0};
    enum catena_status status = ask_usage(client, bucket, "try again later", &usage);
    if (status == CATENA_OK) {
        *ret_objects = usage.kept_objects;
        *ret_bytes = usage.kept_bytes;
    }
    return status;
}

void catena_list_release(struct catena_list *list)
{
    if (list == NULL)
        return;
    struct collected all = {.items = list->items, .count = list->count};
    release_items(&all);
    *list = (struct catena_list){0};
}
