#include "tools/catena/mirror/mirror_versions.h"

#include <stdlib.h>

#include "tools/catena/common/versions.h"
#include "tools/catena/mirror/mirror_amend.h"

enum { FIRST_LIMIT = 8, LIMIT_GROWTH = 8 };

struct side {
    struct catena_versions listed;
    struct history history;
};

struct sync {
    const struct mirror_sites *sites;
    struct history_rules rules;
    struct mirror_source *source;
    const struct mirror_destination *to;
    struct side here;
    struct side there;
    bool has_changed;
    bool has_copied;
    bool holds_marker;  /* it waits for the barrier, and so do those above it */
    bool holds_removal; /* the same; those above it are found again when it is released */
};

/* ---- listing ---- */

static void side_release(struct side *side)
{
    catena_versions_release(&side->listed);
    free(side->history.versions);
}

static enum catena_status list_side(struct side *side, struct catena_client *client,
                                    const char *bucket, struct slice key, uint32_t limit)
{
    struct history *history = &side->history;
    side_release(side);
    enum catena_status status =
        catena_key_versions(client, bucket, key.data, key.length, limit, false, &side->listed);
    history->count = side->listed.count;
    history->versions = cli_alloc(history->count * sizeof *history->versions);
    for (size_t i = 0; i < history->count; i++) {
        const struct catena_version_item *item = &side->listed.items[i];
        mirror_version_init(&history->versions[i], item, catena_version_source_id(item),
                            history->site);
    }
    return status;
}

/* Only as far back as the changes reach. The target comes first, so a copy that the source's
 * listing lacks was removed there, and is not merely newer than that listing. */
static struct mirror_result list_both(struct sync *sync)
{
    const struct mirror_source *source = sync->source;
    const struct mirror_destination *to = sync->to;
    for (uint32_t limit = FIRST_LIMIT; limit != 0; limit *= LIMIT_GROWTH) {
        enum catena_status status = list_side(&sync->there, to->client, to->bucket, to->key, limit);
        if (status != CATENA_OK)
            return mirror_result_of(status, "target");
        status = list_side(&sync->here, source->client, source->bucket, source->key, limit);
        if (status != CATENA_OK)
            return mirror_result_of(status, "source");
        (void)history_match(&sync->here.history, &sync->there.history);
        if (history_trim(&sync->here.history, &sync->there.history, source->changed) ||
            (!sync->here.listed.truncated && !sync->there.listed.truncated))
            return mirror_plainly(MIRROR_DONE);
    }
    return mirror_refusal("it has too many versions");
}

/* ---- steps ---- */

static void report(const struct sync *sync, struct mirror_event event)
{
    sync->source->report(sync->source, event);
}

static struct mirror_result in_version(struct mirror_result result, struct catena_version id)
{
    char text[CATENA_ID_TEXT_SIZE];
    char *why = result.why;
    if (why != NULL)
        result.why = cli_format("version %s: %s", catena_id_format(id, text), why);
    free(why);
    return result;
}

/* The copy of a null version gets an id too, so that it never replaces anything. */
static struct mirror_result write_copy(const struct sync *sync,
                                       const struct history_version *version,
                                       struct catena_version after, struct catena_info *ret_info)
{
    char source_id[MIRROR_SOURCE_ID_SIZE];
    const struct mirror_destination *to = sync->to;
    const struct catena_version_item *item = version->item;
    struct mirror_source *source = sync->source;
    struct catena_import import = CATENA_IMPORT_INIT;
    struct catena_op_options op = to->op;
    import.mtime_ms = item->mtime_ms != 0 ? item->mtime_ms : 1;
    import.source_id = mirror_source_id(version, sync->here.history.site, source_id);
    import.after = after;
    op.imported = &import;
    op.bypass_governance = false;
    if (item->is_marker)
        return mirror_result_of(
            catena_delete(to->client, to->bucket, to->key.data, to->key.length, &op, ret_info),
            "target");
    source->id = item->id;
    struct mirror_result result = mirror_source_open_stored(source, 0);
    if (result.outcome != MIRROR_DONE)
        return result;
    if (!mirror_is_listed(&source->info, item))
        return mirror_plainly(MIRROR_RACED);
    struct catena_protection protection = catena_info_protection(&source->info);
    if (protection.legal_hold || protection.mode != CATENA_RETENTION_NONE)
        op.protection = &protection;
    struct catena_put_stream *stream = NULL;
    result = mirror_source_stage(source,
                                 &(struct mirror_destination){to->client, to->bucket, to->key, op},
                                 false, NULL, &stream);
    return result.outcome == MIRROR_DONE
               ? mirror_result_of(catena_put_stream_commit(stream, ret_info), "target")
               : result;
}

static bool may_delete(struct sync *sync, struct catena_version id, bool is_marker)
{
    bool *holds = is_marker ? &sync->holds_marker : &sync->holds_removal;
    *holds = !sync->source->may_delete(sync->source, id, is_marker) || *holds;
    return !*holds;
}

static struct mirror_result copy_versions(struct sync *sync)
{
    const struct catena_versions *there = &sync->there.listed;
    struct catena_version newest =
        there->count > 0 ? there->items[0].place : (struct catena_version){0};
    /* The markers on top would hide a value that the target has shown so far. */
    size_t markers = 0;
    while (markers < sync->here.history.count && sync->here.listed.items[markers].is_marker)
        markers++;
    bool shows_value = there->count > 0 && !there->items[0].is_marker;
    sync->source->is_absent = markers > 0 || sync->here.history.count == 0;
    for (size_t i = sync->here.history.count; i-- > 0;) {
        const struct history_version *version = &sync->here.history.versions[i];
        struct mirror_event event = {.kind = MIRROR_EVENT_COPIED,
                                     .id = version->item->id,
                                     .bytes = version->item->size,
                                     .is_marker = version->item->is_marker};
        if (version->action != HISTORY_COPY ||
            (i < markers && shows_value && !may_delete(sync, event.id, true)))
            continue;
        if (!pool_goes_on(sync->source->pool))
            return mirror_plainly(MIRROR_RACED);
        if (!sync->sites->is_dry_run) {
            struct catena_info info = {0};
            struct mirror_result result = write_copy(sync, version, newest, &info);
            newest = info.version;
            event.target_id = catena_info_id(&info, NULL);
            catena_info_release(&info);
            if (result.outcome != MIRROR_DONE)
                return in_version(result, event.id);
        }
        sync->has_changed = sync->has_copied = true;
        report(sync, event);
    }
    return mirror_plainly(MIRROR_DONE);
}

static bool was_amended(const struct catena_version_item *item)
{
    return !item->is_marker && !versions_equal(item->version, item->place);
}

/* In a failback, a change that only the target has made is one that it never sent, and stays. */
static bool may_differ(const struct sync *sync, const struct history_version *copy)
{
    return copy->match != NULL &&
           !versions_before(copy->match->item->place, sync->source->changed) &&
           (was_amended(copy->match->item) ||
            (was_amended(copy->item) && !sync->rules.is_failback));
}

/* The newest first: if one is refused, those matter most. */
static struct mirror_result amend_versions(struct sync *sync)
{
    const struct mirror_amend_options options = {sync->sites->is_dry_run, sync->rules.is_failback};
    for (size_t i = 0; i < sync->there.history.count; i++) {
        const struct history_version *copy = &sync->there.history.versions[i];
        if (!may_differ(sync, copy))
            continue;
        if (!pool_goes_on(sync->source->pool))
            return mirror_plainly(MIRROR_RACED);
        struct mirror_result result = mirror_amend(sync->source, *sync->to, copy, options);
        if (result.outcome == MIRROR_SAME)
            continue;
        if (result.outcome != MIRROR_DONE)
            return in_version(result, copy->item->id);
        sync->has_changed = true;
        report(sync, (struct mirror_event){.kind = MIRROR_EVENT_UPDATED,
                                           .id = copy->match->item->id,
                                           .target_id = copy->item->id});
    }
    return mirror_plainly(MIRROR_DONE);
}

/* The oldest first, and none after a failure, so that no removed version is uncovered. */
static struct mirror_result remove_versions(struct sync *sync)
{
    const struct mirror_destination *to = sync->to;
    for (size_t i = sync->there.history.count; i-- > 0;) {
        const struct catena_version_item *item = sync->there.history.versions[i].item;
        struct catena_op_options op = to->op;
        enum catena_status status = CATENA_OK;
        if (sync->there.history.versions[i].action != HISTORY_REMOVE ||
            !may_delete(sync, item->id, false))
            continue;
        if (!pool_goes_on(sync->source->pool))
            return mirror_plainly(MIRROR_RACED);
        op.id = item->id;
        op.condition = CATENA_IF_VERSION;
        op.version = item->version;
        if (!sync->sites->is_dry_run)
            status = catena_delete(to->client, to->bucket, to->key.data, to->key.length, &op, NULL);
        if (status != CATENA_OK)
            return in_version(mirror_result_of(status, "target"), item->id);
        sync->has_changed = true;
        report(sync, (struct mirror_event){.kind = MIRROR_EVENT_REMOVED,
                                           .target_id = item->id,
                                           .is_marker = item->is_marker});
    }
    return mirror_plainly(MIRROR_DONE);
}

static void report_differences(const struct sync *sync)
{
    bool is_current = !sync->has_copied;
    for (size_t i = 0; i < sync->there.history.count; i++) {
        const struct history_version *version = &sync->there.history.versions[i];
        /* An earlier failback copied it, and the source has removed it since. */
        bool is_left_over =
            sync->rules.is_failback && version->match == NULL && version->action == HISTORY_NONE;
        if (version->action == HISTORY_KEEP || is_left_over)
            report(sync, (struct mirror_event){.kind = is_current ? MIRROR_EVENT_UNSENT
                                                                  : MIRROR_EVENT_HIDDEN,
                                               .target_id = version->item->id,
                                               .mtime_ms = version->item->mtime_ms,
                                               .bytes = version->item->size,
                                               .is_marker = version->item->is_marker});
        else if (version->action == HISTORY_NONE)
            is_current = false;
    }
    for (size_t i = 0; i < sync->here.history.count; i++) {
        const struct history_version *version = &sync->here.history.versions[i];
        if (version->action == HISTORY_SKIP &&
            !versions_before(version->item->place, sync->source->changed))
            report(sync, (struct mirror_event){.kind = MIRROR_EVENT_SKIPPED,
                                               .id = version->item->id,
                                               .bytes = version->item->size,
                                               .is_marker = version->item->is_marker});
    }
}

/* ---- a key ---- */

static struct mirror_result plan_and_copy(struct sync *sync)
{
    struct mirror_result result = list_both(sync);
    if (result.outcome != MIRROR_DONE)
        return result;
    const struct history_version *unsent =
        history_plan(&sync->here.history, &sync->there.history, &sync->rules);
    if (unsent == NULL)
        return copy_versions(sync);
    return in_version(
        mirror_refusal("it was written at the target or came from another bucket, and the "
                       "source lacks it, so the key is left alone. See --failback and "
                       "--adopt-before in docs/guides/second-site.md"),
        unsent->item->id);
}

/* A locked version cannot be removed, but it must not remain the target's current one. */
static struct mirror_result cover_locked_version(struct sync *sync, struct mirror_result refusal)
{
    sync->rules.deletes = false;
    struct mirror_result result = plan_and_copy(sync);
    if (result.outcome == MIRROR_DONE)
        return refusal;
    free(refusal.why);
    return result;
}

static struct mirror_result run(struct sync *sync)
{
    struct mirror_result result = plan_and_copy(sync);
    sync->source->is_copied = result.outcome == MIRROR_DONE;
    if (result.outcome == MIRROR_DONE)
        result = amend_versions(sync);
    if (result.outcome != MIRROR_DONE)
        return result;
    result = remove_versions(sync);
    if (result.outcome == MIRROR_REFUSED)
        return cover_locked_version(sync, result);
    if (result.outcome != MIRROR_DONE)
        return result;
    if (sync->holds_marker || sync->holds_removal)
        return mirror_plainly(MIRROR_HELD);
    report_differences(sync);
    return mirror_plainly(sync->has_changed ? MIRROR_DONE : MIRROR_SAME);
}

struct mirror_result mirror_versions_sync(const struct mirror_sites *sites,
                                          struct mirror_source *source,
                                          const struct mirror_destination *to)
{
    struct sync sync = {.sites = sites, .rules = sites->rules, .source = source, .to = to};
    sync.here.history.site =
        mirror_site(sites->source, source->bucket, sites->source_created_ms, source->key);
    sync.there.history.site =
        mirror_site(sites->target, to->bucket, sites->target_created_ms, to->key);
    struct mirror_result result = run(&sync);
    side_release(&sync.here);
    side_release(&sync.there);
    return result;
}
