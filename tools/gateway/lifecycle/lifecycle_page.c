#include "tools/gateway/lifecycle/lifecycle_page.h"

#include <stdlib.h>

#include "base/contract.h"
#include "base/list.h"
#include "tools/gateway/batch/batch.h"
#include "tools/gateway/s3/meta.h"
#include "tools/gateway/text/encode.h"

struct page {
    struct lifecycle_context *context;
    const char *bucket;
    const struct gw_lifecycle *rules;
    struct lifecycle_progress *progress;
    struct batch *batch;
    struct slice prefix;
    struct slice after; /* no data: from the first key of the prefix */
    bool is_last;       /* set when the listing of the prefix has ended */
};

/* A deletion in flight. It outlives the listing that it comes from. */
struct doomed {
    struct batch_item item;
    const char *rule;
    char key[];
};

static bool is_ending(const struct page *page)
{
    return atomic_load(&page->context->is_ending);
}

static void keep_until(struct page *page, uint64_t due_ms)
{
    page->progress->kept++;
    if (due_ms < page->progress->due_ms)
        page->progress->due_ms = due_ms;
}

static void note_deletion(struct page *page, const struct doomed *doomed)
{
    const struct batch_item *item = &doomed->item;
    const struct lifecycle_deletion deletion = {.action = page->progress->action,
                                                .bucket = page->bucket,
                                                .key = slice_of(item->key, item->key_length),
                                                .id = item->options.id,
                                                .rule = doomed->rule,
                                                .status = item->status};
    if (item->status == CATENA_NO_KEY || item->status == CATENA_NO_UPLOAD)
        return;
    if (item->status != CATENA_OK)
        keep_until(page, 0);
    if (item->status != CATENA_CONDITION_FAILED)
        page->context->report(page->context, &deletion);
}

static void end_deletion(void *page, struct batch_item *item)
{
    struct doomed *doomed = CONTAINER_OF(item, struct doomed, item);
    note_deletion(page, doomed);
    free(doomed);
}

/* No deletion of a page depends on another, so their order does not matter: a delete marker goes
 * only if the listing showed no version below it. */
static void start_deletion(struct page *page, struct slice key, struct batch_item item,
                           const char *rule)
{
    struct doomed *doomed = gw_zalloc(sizeof *doomed + key.length);
    memcpy(doomed->key, key.data, key.length);
    doomed->item = item;
    doomed->item.key = doomed->key;
    doomed->item.key_length = key.length;
    doomed->rule = rule;
    batch_add(page->batch, &doomed->item);
}

/* options: the version that was listed, and what else names it. */
static void delete_unchanged(struct page *page, struct slice key, struct catena_op_options options,
                             const struct gw_lifecycle_rule *rule)
{
    options.struct_size = sizeof options;
    options.condition = CATENA_IF_VERSION;
    options.cause = CATENA_CAUSE_LIFECYCLE;
    start_deletion(page, key, (struct batch_item){.options = options}, rule->id);
}

/* ---- objects ---- */

static void expire_object(struct page *page, const struct catena_list_item *item)
{
    const struct gw_lifecycle_rule *rule = NULL;
    struct slice key = slice_of(item->key, item->key_length);
    struct gw_meta meta;
    gw_meta_decode(slice_of(item->meta, item->meta_length), item->checksum, item->version.epoch,
                   item->version.lsn, &meta);
    const struct gw_lifecycle_object object = {
        .key = item->key,
        .key_length = item->key_length,
        .size = meta.sealed != NULL ? meta.sealed->size : item->size,
        .mtime_ms = item->mtime_ms,
        .tags = &meta.tags,
    };
    uint64_t due_ms = gw_lifecycle_expiry(page->rules, &object, page->context->day_ms, &rule);
    gw_meta_release(&meta);
    if (due_ms > page->context->wall_ms)
        keep_until(page, due_ms);
    else
        delete_unchanged(page, key, (struct catena_op_options){.version = item->version}, rule);
    lifecycle_progress_pass_key(page->progress, key);
}

static enum catena_status expire_objects(struct page *page)
{
    struct catena_list list = {0};
    enum catena_status status =
        (gw_lifecycle_needs_tags(page->rules) ? catena_list_with_meta : catena_list)(
            page->context->client, page->bucket, page->prefix.data, page->prefix.length,
            page->after.data, page->after.length, NULL, LIFECYCLE_PAGE_ENTRIES, &list);
    atomic_fetch_add(&page->context->listed, list.count);
    for (size_t i = 0; i < list.count && !is_ending(page); i++)
        expire_object(page, &list.items[i]);
    page->is_last = !list.truncated || list.count == 0;
    catena_list_release(&list);
    return status;
}

/* ---- versions ---- */

/* The versions of one key, which are listed newest first. */
struct key_walk {
    char key[GW_KEY_BYTES_MAX];
    size_t key_length;
    uint64_t count;                   /* of the versions seen */
    uint64_t replaced_ms;             /* when the next version in the listing became noncurrent */
    struct catena_version_item first; /* its pointers are not used */
};

static void remove_version(struct page *page, const struct gw_lifecycle_version *version,
                           const struct catena_version_item *item)
{
    const struct gw_lifecycle_rule *rule = NULL;
    /* Since the listing, an older version may have become the newest again. */
    const struct catena_op_options options = {
        .id = item->id, .version = item->version, .if_older = !version->is_newest};
    uint64_t due_ms = gw_lifecycle_removal(page->rules, version, page->context->day_ms, &rule);
    if (due_ms > page->context->wall_ms)
        keep_until(page, due_ms);
    else
        delete_unchanged(page, slice_of(version->object.key, version->object.key_length), options,
                         rule);
}

static void take_version(struct page *page, struct key_walk *walk,
                         const struct catena_version_item *item)
{
    if (walk->count == 0) {
        PRE(item->key_length <= sizeof walk->key);
        memcpy(walk->key, item->key, item->key_length);
        walk->key_length = item->key_length;
        walk->first = *item;
    } else if (item->is_newest) { /* those before it were removed between two listings */
        walk->count = 0;
        walk->first = *item;
    } else {
        struct gw_meta meta;
        gw_meta_decode(slice_of(item->meta, item->meta_length), item->checksum, item->version.epoch,
                       item->version.lsn, &meta);
        const struct gw_lifecycle_version version = {
            .object = {.key = item->key,
                       .key_length = item->key_length,
                       .size = meta.sealed != NULL ? meta.sealed->size : item->size,
                       .mtime_ms = item->mtime_ms,
                       .tags = &meta.tags},
            .is_marker = item->is_marker,
            .replaced_ms = walk->replaced_ms,
            .newer = walk->count - 1,
        };
        remove_version(page, &version, item);
        gw_meta_release(&meta);
    }
    walk->count++;
    walk->replaced_ms = item->mtime_ms;
}

/* Call it only when the listing has shown that the key has no more versions: removing a delete
 * marker above one would bring a deleted object back. */
static void finish_key(struct page *page, struct key_walk *walk)
{
    const struct gw_lifecycle_version newest = {
        .object = {.key = walk->key,
                   .key_length = walk->key_length,
                   .mtime_ms = walk->first.mtime_ms},
        .is_marker = walk->first.is_marker,
        .is_newest = true,
        .is_alone = walk->first.is_newest && walk->count == 1,
    };
    remove_version(page, &newest, &walk->first);
    lifecycle_progress_pass_key(page->progress, slice_of(walk->key, walk->key_length));
    walk->count = 0;
}

static struct slice key_of(const struct catena_version_item *item)
{
    return slice_of(item->key, item->key_length);
}

/* Returns true if the key of `walk` may continue in the next listing. Any later key that might is
 * left to the next page, because a count of newer versions must not outlive a pause. */
static bool take_versions(struct page *page, struct key_walk *walk,
                          const struct catena_versions *list)
{
    for (size_t i = 0; i < list->count; i++) {
        struct slice key = key_of(&list->items[i]);
        if (is_ending(page))
            return false;
        if (walk->count > 0 && !slice_equal(key, slice_of(walk->key, walk->key_length))) {
            finish_key(page, walk);
            if (list->truncated && slice_equal(key, key_of(&list->items[list->count - 1])))
                return false;
        }
        take_version(page, walk, &list->items[i]);
    }
    page->is_last = !list->truncated || list->count == 0;
    if (!list->truncated && walk->count > 0)
        finish_key(page, walk);
    return !page->is_last;
}

static enum catena_status remove_versions(struct page *page)
{
    struct key_walk walk = {0};
    struct catena_versions_options options = CATENA_VERSIONS_OPTIONS_INIT;
    options.prefix = page->prefix.data;
    options.prefix_length = page->prefix.length;
    options.after_key = page->after.data;
    options.after_key_length = page->after.length;
    options.limit = LIFECYCLE_PAGE_ENTRIES;
    options.want_meta = gw_lifecycle_needs_tags(page->rules);
    for (bool has_more = true; has_more;) {
        struct catena_versions list = {0};
        enum catena_status status =
            catena_versions_list(page->context->client, page->bucket, &options, &list);
        if (status != CATENA_OK)
            return status;
        atomic_fetch_add(&page->context->listed, list.count);
        has_more = take_versions(page, &walk, &list);
        options.after_key = walk.key;
        options.after_key_length = walk.key_length;
        if (has_more)
            options.after_place = list.items[list.count - 1].place;
        catena_versions_release(&list);
    }
    return CATENA_OK;
}

/* ---- multipart uploads ---- */

static void abort_upload(struct page *page, const struct catena_upload_item *item)
{
    struct slice key = slice_of(item->key, item->key_length);
    uint64_t due_ms = gw_lifecycle_abortion(page->rules, item->key, item->key_length,
                                            item->created_ms, page->context->day_ms, NULL);
    if (due_ms > page->context->wall_ms)
        keep_until(page, due_ms);
    else
        start_deletion(page, key, (struct batch_item){.upload = item->upload}, "");
    lifecycle_progress_pass_key(page->progress, key);
    page->progress->upload = item->upload;
}

static enum catena_status abort_uploads(struct page *page)
{
    struct catena_upload_list list = {0};
    enum catena_status status = catena_multipart_list(
        page->context->client, page->bucket, page->prefix.data, page->prefix.length,
        page->after.data, page->after.length,
        page->after.data != NULL ? page->progress->upload : (struct catena_upload_id){0}, NULL,
        LIFECYCLE_PAGE_ENTRIES, &list);
    atomic_fetch_add(&page->context->listed, list.count);
    for (size_t i = 0; i < list.count && !is_ending(page); i++)
        abort_upload(page, &list.items[i]);
    page->is_last = !list.truncated || list.count == 0;
    catena_upload_list_release(&list);
    return status;
}

/* ---- the next page ---- */

/* Skips the removal of versions in a bucket that has none. In one that has, a client can make an
 * old version current, or its marker the only one, at any time, so no due time is certain. */
static enum catena_status check_versioning(struct page *page)
{
    enum catena_versioning versioning = CATENA_VERSIONING_OFF;
    enum catena_status status =
        catena_bucket_versioning_get(page->context->client, page->bucket, &versioning);
    if (status == CATENA_OK && versioning == CATENA_VERSIONING_OFF)
        lifecycle_progress_next_action(page->progress);
    else if (status == CATENA_OK)
        page->progress->due_ms = 0;
    return status;
}

static enum catena_status run_page(struct page *page)
{
    static enum catena_status (*const actions[GW_LIFECYCLE_ACTIONS])(struct page *) = {
        [GW_LIFECYCLE_EXPIRE] = expire_objects,
        [GW_LIFECYCLE_REMOVE] = remove_versions,
        [GW_LIFECYCLE_ABORT] = abort_uploads,
    };
    page->batch = batch_new(page->context->client, page->bucket, end_deletion, page);
    enum catena_status status = actions[page->progress->action](page);
    batch_finish(page->batch); /* before the position, which has passed them, can be stored */
    if (status == CATENA_OK && page->is_last && !is_ending(page)) {
        lifecycle_progress_pass_key(page->progress, page->prefix);
        page->progress->is_prefix = true;
    }
    return status;
}

enum catena_status lifecycle_page(struct lifecycle_context *context, const char *bucket,
                                  const struct gw_lifecycle *rules,
                                  struct lifecycle_progress *progress)
{
    struct page page = {.context = context, .bucket = bucket, .rules = rules, .progress = progress};
    while (progress->action < GW_LIFECYCLE_ACTIONS) {
        struct slice key = slice_of(progress->key, progress->key_length);
        if (!gw_lifecycle_next_prefix(rules, progress->action, key, progress->is_prefix,
                                      &page.prefix)) {
            lifecycle_progress_next_action(progress);
            continue;
        }
        if (progress->action == GW_LIFECYCLE_REMOVE && key.length == 0) {
            enum catena_status status = check_versioning(&page);
            if (status != CATENA_OK)
                return status;
            if (progress->action != GW_LIFECYCLE_REMOVE)
                continue;
        }
        if (key.length > 0 && slice_starts_with(key, page.prefix))
            page.after = key;
        return run_page(&page);
    }
    return CATENA_OK;
}
