#include "tools/catena/import/import_recheck.h"

#include "base/system/clock.h"
#include "tools/catena/common/protection.h"
#include "tools/catena/import/import_attributes.h"
#include "tools/catena/import/import_source.h"
#include "tools/catena/import/import_transfer.h"
#include "tools/shared/object.h"

struct recheck {
    struct import_worker *worker;
    const struct catena_version_item *copy;
    struct import_line *line;
    struct import_attributes source;
    struct catena_info target;
    struct catena_op_options options; /* for an update of the copy */
};

/* Notes that the copy differs. Returns whether to change it. */
static bool begin_update(struct recheck *recheck)
{
    recheck->line->event = IMPORT_UPDATED;
    return !recheck->worker->bucket->import->is_dry_run;
}

static enum import_result update_protection(struct recheck *recheck)
{
    struct import_worker *worker = recheck->worker;
    struct catena_protection source = recheck->source.protection;
    struct catena_protection target = catena_info_protection(&recheck->target);
    enum catena_status status = CATENA_OK;
    uint64_t now_ms = clock_wall_ms();
    struct catena_protection next = protection_follow(source, target, false, now_ms);
    bool retains_more =
        next.until_ms > now_ms && (next.until_ms != source.until_ms || next.mode != source.mode);
    if (source.legal_hold && !target.legal_hold && begin_update(recheck))
        status =
            catena_legal_hold_set(import_client(worker), worker->bucket->name, worker->key.data,
                                  worker->key.length, true, &recheck->options, NULL);
    if (status == CATENA_OK && (next.until_ms != target.until_ms || next.mode != target.mode) &&
        begin_update(recheck)) {
        struct catena_op_options options = recheck->options;
        options.bypass_governance = target.mode == CATENA_RETENTION_GOVERNANCE &&
                                    source.mode == CATENA_RETENTION_COMPLIANCE;
        status =
            catena_retention_set(import_client(worker), worker->bucket->name, worker->key.data,
                                 worker->key.length, source.mode, source.until_ms, &options, NULL);
    }
    if (status == CATENA_OK && (retains_more || (target.legal_hold && !source.legal_hold)))
        return import_fail(worker, IMPORT_REFUSED,
                           "the target has a legal hold or retention beyond the source's, which an "
                           "import never weakens; see catena hold and catena retention");
    return import_status(worker, status);
}

static enum import_result update_tags(struct recheck *recheck)
{
    struct import_worker *worker = recheck->worker;
    const struct gw_tags *tags = &recheck->source.meta.tags;
    struct catena_pair pairs[GW_TAGS_OBJECT_MAX] = {0};
    struct catena_op_options options = recheck->options;
    for (size_t i = 0; i < tags->count; i++)
        pairs[i] = (struct catena_pair){tags->items[i].key, tags->items[i].value};
    options.condition = CATENA_IF_VERSION;
    options.version = recheck->copy->version;
    return import_status(worker, catena_tags_set(import_client(worker), worker->bucket->name,
                                                 worker->key.data, worker->key.length, pairs,
                                                 tags->count, &options, NULL));
}

/* Whether the source's metadata, given these tags, equals the copy's. */
static bool is_equal_with(const struct recheck *recheck, struct gw_tags tags)
{
    struct gw_meta meta = recheck->source.meta;
    uint8_t blob[GW_META_BYTES_MAX];
    char digest[IMPORT_DIGEST_SIZE];
    char found[IMPORT_DIGEST_SIZE];
    size_t length = 0;
    meta.tags = tags;
    if (!gw_meta_encode(&meta, blob, &length))
        return false;
    import_attributes_digest(slice_of(blob, length), digest);
    import_attributes_digest(slice_of(recheck->copy->meta, recheck->copy->meta_length), found);
    return strcmp(digest, found) == 0;
}

static enum import_result update_metadata(struct recheck *recheck,
                                          const struct import_version *version,
                                          struct catena_version *place)
{
    const struct catena_version_item *copy = recheck->copy;
    struct catena_protection protection = catena_info_protection(&recheck->target);
    struct gw_meta stored;
    if (is_equal_with(recheck, recheck->source.meta.tags))
        return IMPORT_OK;
    if (import_attributes_are_edited(copy))
        return import_fail(recheck->worker, IMPORT_REFUSED,
                           "its metadata or tags differ from the source's, and are kept because "
                           "they were changed in the target, perhaps by an earlier --recheck");
    /* A new copy has a new digest, so that later runs can still replace it. */
    if (import_copy_is_null(copy) && version_equal(copy->place, *place) &&
        !gw_protection_is_set(&protection))
        return begin_update(recheck)
                   ? import_transfer(recheck->worker, version, place, recheck->line)
                   : IMPORT_OK;
    gw_meta_decode(slice_of(recheck->target.meta, recheck->target.meta_length), 0, 0, 0, &stored);
    bool only_tags_differ = is_equal_with(recheck, stored.tags);
    gw_meta_release(&stored);
    if (!only_tags_differ)
        return import_fail(recheck->worker, IMPORT_REFUSED,
                           "its metadata or storage class changed at the source, but only the tags "
                           "of an imported version can be updated");
    return begin_update(recheck) ? update_tags(recheck) : IMPORT_OK;
}

enum import_result import_recheck(struct import_worker *worker,
                                  const struct import_version *version,
                                  const struct catena_version_item *copy,
                                  struct catena_version *place, struct import_line *line)
{
    const struct import_bucket *bucket = worker->bucket;
    struct catena_op_options by_id = CATENA_OP_OPTIONS_INIT;
    by_id.id = copy->id;
    struct recheck recheck = {
        .worker = worker, .copy = copy, .line = line, .options = import_options(worker, copy->id)};
    enum import_result result = import_source_head(worker, version);
    if (result == IMPORT_OK)
        result = import_attributes_read(worker, version, &recheck.source);
    if (result == IMPORT_OK) /* not every server counts the tags in the answer to a HEAD */
        result = import_attributes_fetch_tags(worker, version, &recheck.source);
    if (result == IMPORT_OK)
        result =
            import_status(worker, catena_stat(import_client(worker), bucket->name, worker->key.data,
                                              worker->key.length, &by_id, &recheck.target));
    if (result == IMPORT_OK) {
        result = update_metadata(&recheck, version, place);
        if (result == IMPORT_REFUSED) /* that must not keep a lock from arriving */
            import_remark(worker, IMPORT_PROBLEM, version->id, "%s", text_cstr(&worker->why));
        if (result == IMPORT_OK || result == IMPORT_REFUSED)
            result = update_protection(&recheck);
    }
    catena_info_release(&recheck.target);
    gw_meta_release(&recheck.source.meta);
    return result;
}
