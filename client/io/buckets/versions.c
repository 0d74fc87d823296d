/* All versions of objects, listed by key and then the newest first; and their ids as text. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/contract.h"
#include "client/io/buckets/bucket.h"
#include "client/io/buckets/fold.h"
#include "client/io/call.h"
#include "client/io/client.h"
#include "client/io/engine.h"
#include "client/io/status.h"
#include "client/io/target.h"
#include "wire/version_id.h"

/* ---- ids ---- */

char *catena_id_format(struct catena_version id, char *text)
{
    if (wire_id_is_null((struct origin){id.epoch, id.lsn}))
        (void)snprintf(text, CATENA_ID_TEXT_SIZE, "null");
    else
        (void)snprintf(text, CATENA_ID_TEXT_SIZE, "%016llx%016llx", (unsigned long long)id.epoch,
                       (unsigned long long)id.lsn);
    return text;
}

static bool parse_half(const char *digits, uint64_t *ret_half)
{
    static const char all[] = "0123456789abcdef";
    *ret_half = 0;
    for (unsigned i = 0; i < 16; i++) {
        const char *at = strchr(all, digits[i]); /* never a NUL: the length was checked */
        if (at == NULL)
            return false;
        *ret_half = *ret_half << 4 | (uint64_t)(at - all);
    }
    return true;
}

bool catena_id_parse(const char *text, struct catena_version *ret_id)
{
    struct catena_version id;
    if (text == NULL)
        return false;
    if (strcmp(text, "null") == 0) {
        *ret_id = CATENA_ID_NULL;
        return true;
    }
    if (strlen(text) != CATENA_ID_TEXT_SIZE - 1 || !parse_half(text, &id.epoch) ||
        !parse_half(text + 16, &id.lsn) || id.epoch == 0 || id.lsn == 0 ||
        (id.lsn & WIRE_ID_MARKER_BIT) != 0)
        return false;
    *ret_id = id;
    return true;
}

/* ---- listings ---- */

struct pages {
    struct catena_versions *all;
    uint32_t limit;
    struct fold fold;
    size_t key_length; /* not 0: only the key that equals the prefix, which comes first */
    bool is_unknown;   /* a node has told of objects instead */
};

/* The layout of an item is fixed, so its source id follows the NUL of its key. */
static char *copy_key_and_source_id(const struct wire_list_item *item)
{
    char *both = mem_calloc(1, item->key.length + item->source_id.length + 2);
    if (item->key.length > 0)
        memcpy(both, item->key.data, item->key.length);
    if (item->source_id.length > 0)
        memcpy(both + item->key.length + 1, item->source_id.data, item->source_id.length);
    return both;
}

const char *catena_version_source_id(const struct catena_version_item *item)
{
    const char *source_id = item->key + item->key_length + 1;
    return source_id[0] == '\0' ? NULL : source_id;
}

static void add_item(struct catena_versions *all, const struct wire_list_item *from)
{
    if ((all->count & (all->count - 1)) == 0) /* grow at powers of two */
        all->items =
            mem_realloc(all->items, (all->count == 0 ? 1 : all->count * 2) * sizeof *all->items);
    struct catena_version_item *item = &all->items[all->count++];
    *item = (struct catena_version_item){
        .key = copy_key_and_source_id(from),
        .key_length = from->key.length,
        .size = from->size,
        .version = version_of(from->version),
        .mtime_ms = from->mtime_ms,
        .checksum = from->checksum,
        .part_count = from->part_count,
        .is_prefix = id128_is_none(from->multi),
        .is_marker = (from->version_kind & WIRE_VERSION_MARKER) != 0,
        .is_newest = (from->version_kind & WIRE_VERSION_NEWEST) != 0,
    };
    if (!item->is_prefix) {
        item->place = version_of(wire_id_turned_back(from->multi));
        item->id = (from->version_kind & WIRE_VERSION_NULL) != 0 ? CATENA_ID_NULL : item->place;
    }
    if (from->meta.length > 0) {
        item->meta = bytes_copy(from->meta.data, from->meta.length);
        item->meta_length = from->meta.length;
    }
}

static bool ends_with_group(const struct catena_versions *all, struct slice group)
{
    const struct catena_version_item *last = all->count == 0 ? NULL : &all->items[all->count - 1];
    return last != NULL && last->is_prefix &&
           slice_equal(slice_of(last->key, last->key_length), group);
}

/* As for objects (list.c). */
static void take_items(struct wait *wait, const struct call_end *end)
{
    struct pages *pages = wait->context;
    pages->all->truncated = end->result->truncated;
    for (uint32_t i = 0; i < end->result->items_count; i++) {
        struct wire_list_item item = end->result->items[i];
        pages->is_unknown =
            pages->is_unknown || (!origin_is_none(item.version) && item.version_kind == 0);
        if (pages->key_length != 0 && item.key.length != pages->key_length) {
            pages->all->truncated = false;
            return;
        }
        size_t group = fold_group(&pages->fold, item.key);
        if (group > 0)
            item = (struct wire_list_item){.key = slice_of(item.key.data, group)};
        if (group > 0 && ends_with_group(pages->all, item.key))
            continue;
        if (pages->all->count == pages->limit) {
            pages->all->truncated = true;
            return;
        }
        add_item(pages->all, &item);
    }
}

void catena_versions_release(struct catena_versions *versions)
{
    if (versions == NULL)
        return;
    for (size_t i = 0; i < versions->count; i++) {
        free(versions->items[i].key);
        free(versions->items[i].meta);
    }
    free(versions->items);
    *versions = (struct catena_versions){0};
}

static struct id128 place_of(struct catena_version place)
{
    if (place.epoch == 0 && place.lsn == 0)
        return (struct id128){0};
    return wire_id_turned((struct origin){.epoch = place.epoch, .lsn = place.lsn});
}

/* A limit over one reply's maximum takes several pages. `submit` says what the first one asks. */
static enum catena_status list_pages(struct catena_client *client, struct cl_submit submit,
                                     struct pages *pages)
{
    struct catena_versions *all = pages->all;
    for (;;) {
        size_t before = all->count;
        size_t rest = pages->limit - before;
        struct slice after = submit.start_after;
        struct wait wait;
        wait_init(&wait, client);
        wait.take = take_items;
        wait.context = pages;
        submit.limit = rest == 0 ? 1 : rest < BOUND_LIST_ITEMS ? (uint32_t)rest : BOUND_LIST_ITEMS;
        submit.deadline_us = deadline_after(client, 0);
        submit.start_after = fold_behind(&pages->fold, after);
        wait.call.submit = submit;
        enum catena_status status = wait_finish(&wait);
        if (status == CATENA_OK && pages->is_unknown)
            return fail_text(CATENA_UNSUPPORTED,
                             "a node runs older software, which does not know versions");
        if (status != CATENA_OK || !all->truncated || rest == 0)
            return status;
        if (all->count == before)
            return fail_text(CATENA_INTERNAL, "list versions: a node returned an empty page");
        const struct catena_version_item *last = &all->items[all->count - 1];
        submit.start_after = slice_of(last->key, last->key_length);
        submit.after_multi = place_of(last->place);
        if (all->count >= pages->limit && fold_group(&pages->fold, submit.start_after) == 0)
            return CATENA_OK;
    }
}

static enum catena_status list_versions(struct catena_client *client, const char *bucket,
                                        const struct catena_versions_options *options,
                                        bool is_one_key, struct catena_versions *ret_versions)
{
    static const struct catena_versions_options defaults = CATENA_VERSIONS_OPTIONS_INIT;
    if (client == NULL || bucket == NULL || ret_versions == NULL)
        return fail_text(CATENA_INVALID, "client, bucket and ret_versions must not be NULL");
    if (options == NULL)
        options = &defaults;
    if (options->struct_size != sizeof *options)
        return fail_text(CATENA_INVALID, "begin options with CATENA_VERSIONS_OPTIONS_INIT");
    *ret_versions = (struct catena_versions){0};
    char pinned[CATENA_SNAPSHOT_PINNED_SIZE];
    enum catena_status status = check_may_block(client);
    if (status == CATENA_OK)
        status = bucket_pin(client, &bucket, pinned);
    if (status != CATENA_OK)
        return status;
    if (!slot_take(client, true, deadline_after(client, 0)))
        return fail_text(CATENA_BUSY, "list versions in %s: %u operations are in flight already",
                         bucket, client->requests_max);
    struct slice for_servers;
    struct slice prefix = slice_of(options->prefix, options->prefix_length);
    struct pages pages = {
        .all = ret_versions,
        .limit = options->limit == 0 ? BOUND_LIST_ITEMS : options->limit,
        .fold = fold_new(options->delimiter, prefix, &for_servers),
        .key_length = is_one_key ? prefix.length : 0,
    };
    struct cl_submit submit = {
        .kind = CL_OP_LIST,
        .versions = true,
        .is_one_chain = is_one_key,
        .want_meta = options->want_meta,
        .bucket = slice_of_text(bucket),
        .key = prefix,
        .start_after = slice_of(options->after_key, options->after_key_length),
        .after_multi = place_of(options->after_place),
        .delimiter = for_servers,
    };
    status = list_pages(client, submit, &pages);
    slot_give(client);
    if (status != CATENA_OK)
        catena_versions_release(ret_versions);
    return status;
}

enum catena_status catena_versions_list(struct catena_client *client, const char *bucket,
                                        const struct catena_versions_options *options,
                                        struct catena_versions *ret_versions)
{
    return list_versions(client, bucket, options, false, ret_versions);
}

enum catena_status catena_key_versions(struct catena_client *client, const char *bucket,
                                       const void *key, size_t key_length, uint32_t limit,
                                       bool want_meta, struct catena_versions *ret_versions)
{
    struct catena_versions_options options = CATENA_VERSIONS_OPTIONS_INIT;
    if (key == NULL || key_length == 0)
        return fail_text(CATENA_INVALID, "list the versions of a key: the key must not be empty");
    options.prefix = key;
    options.prefix_length = key_length;
    options.limit = limit;
    options.want_meta = want_meta;
    return list_versions(client, bucket, &options, true, ret_versions);
}
