#include "tools/gateway/lifecycle/lifecycle_versions.h"

#include "base/system/clock.h"

enum { PAGE = 1000 };

/* The versions of a key come one after the other, the newest first. */
struct walk {
    const struct lifecycle_removals *removals;
    char key[GW_KEY_BYTES_MAX + 1];
    size_t key_length;
    uint64_t replaced_ms;         /* when the one before took the place of the next */
    uint64_t noncurrent;          /* passed of this key */
    struct catena_version marker; /* the newest, and nothing came after it so far; {0, 0}: no */
    struct catena_version marker_version;
    uint64_t marker_ms;
};

/* What has changed since it was listed is left to the next pass: another value may be the null
 * version now, and an older version the newest again. */
static void judge(const struct walk *walk, const struct gw_lifecycle_version *version,
                  struct catena_version id, struct catena_version seen)
{
    const struct lifecycle_removals *removals = walk->removals;
    const struct gw_lifecycle_rule *rule = NULL;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    if (gw_lifecycle_removal(removals->lifecycle, version, removals->day_ms, &rule) >
        clock_wall_ms())
        return;
    options.cause = CATENA_CAUSE_LIFECYCLE;
    options.id = id;
    options.condition = CATENA_IF_VERSION;
    options.version = seen;
    options.if_older = !version->is_newest;
    enum catena_status status = catena_delete(removals->client, removals->bucket, walk->key,
                                              walk->key_length, &options, NULL);
    if (status != CATENA_NO_KEY && status != CATENA_CONDITION_FAILED)
        removals->done(removals->context, status, slice_of(walk->key, walk->key_length), id,
                       rule->id);
}

/* The key has no other version. Should it get one now, the marker was not needed either. */
static void judge_marker(struct walk *walk)
{
    const struct gw_lifecycle_version version = {
        .object = {.key = walk->key, .key_length = walk->key_length, .mtime_ms = walk->marker_ms},
        .is_marker = true,
        .is_newest = true,
        .is_alone = true,
    };
    struct catena_version id = walk->marker;
    walk->marker = (struct catena_version){0};
    if ((id.epoch | id.lsn) != 0)
        judge(walk, &version, id, walk->marker_version);
}

static void begin_key(struct walk *walk, const struct catena_version_item *item)
{
    judge_marker(walk);
    memcpy(walk->key, item->key, item->key_length);
    walk->key_length = item->key_length;
    walk->noncurrent = 0;
    if (item->is_marker && item->is_newest) {
        walk->marker = item->id;
        walk->marker_version = item->version;
        walk->marker_ms = item->mtime_ms;
    }
}

static void take(struct walk *walk, const struct catena_version_item *item)
{
    bool is_same =
        slice_equal(slice_of(walk->key, walk->key_length), slice_of(item->key, item->key_length));
    if (!is_same)
        begin_key(walk, item);
    else
        walk->marker = (struct catena_version){0};
    if (!item->is_newest && is_same) { /* else the newest was not seen: the next pass does it */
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
            .newer = walk->noncurrent,
        };
        judge(walk, &version, item->id, item->version);
        gw_meta_release(&meta);
        walk->noncurrent++;
    }
    walk->replaced_ms = item->mtime_ms;
}

enum catena_status lifecycle_remove_versions(const struct lifecycle_removals *removals)
{
    struct catena_versions_options options = CATENA_VERSIONS_OPTIONS_INIT;
    bool is_more = true;
    enum catena_versioning versioning = CATENA_VERSIONING_OFF;
    struct walk walk = {.removals = removals};
    enum catena_status status =
        catena_bucket_versioning_get(removals->client, removals->bucket, &versioning);
    if (status != CATENA_OK || versioning == CATENA_VERSIONING_OFF)
        return status;
    options.prefix = removals->prefix.data;
    options.prefix_length = removals->prefix.length;
    options.limit = PAGE;
    options.want_meta = gw_lifecycle_needs_tags(removals->lifecycle);
    while (status == CATENA_OK && is_more && !removals->is_ending(removals->context)) {
        struct catena_versions page = {0};
        status = catena_versions_list(removals->client, removals->bucket, &options, &page);
        for (size_t i = 0; i < page.count && !removals->is_ending(removals->context); i++) {
            take(&walk, &page.items[i]);
            options.after_place = page.items[i].place;
        }
        options.after_key = walk.key;
        options.after_key_length = walk.key_length;
        is_more = page.truncated && page.count > 0;
        catena_versions_release(&page);
    }
    if (status == CATENA_OK && !is_more)
        judge_marker(&walk);
    return status;
}
