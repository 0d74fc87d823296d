#include "tools/catena/mirror/mirror_amend.h"

#include "base/object_meta.h"
#include "base/sealed.h"
#include "base/system/clock.h"
#include "tools/catena/common/protection.h"

struct changes {
    struct catena_protection protection;
    struct slice meta;
    bool sets_meta;
    bool sets_retention;
    bool sets_hold;
};

static void add_records(struct gw_record_writer *writer, struct slice meta, bool wants_keys)
{
    struct slice bytes;
    unsigned kind;
    for (size_t offset = 0; gw_records_next(meta, &offset, &kind, &bytes);)
        if ((kind == META_RECORD_SEALED || kind == META_RECORD_WRAP) == wants_keys)
            gw_records_put(writer, kind, bytes, (struct slice){0});
}

/* `meta` with the wrapped keys of `keys`. Empty: that is too large. */
static struct slice with_keys_of(struct slice meta, struct slice keys,
                                 uint8_t out[GW_META_BYTES_MAX])
{
    struct gw_record_writer writer;
    gw_records_begin(&writer, out);
    gw_records_seal(&writer);
    add_records(&writer, keys, true);
    add_records(&writer, meta, false);
    return slice_of(out, writer.is_full ? 0 : writer.length);
}

enum step { STEP_META, STEP_RETENTION, STEP_HOLD };

/* Each update has the condition that the copy is at *version, which it advances. So one that is
 * delayed in the network cannot undo a later one. */
static enum catena_status update(const struct mirror_destination *to, const struct changes *changes,
                                 enum step step, struct catena_version *version)
{
    const struct catena_protection *protection = &changes->protection;
    struct catena_info info = {0};
    struct catena_op_options op = to->op;
    enum catena_status status = CATENA_OK;
    op.condition = CATENA_IF_VERSION;
    op.version = *version;
    op.bypass_governance = step == STEP_RETENTION; /* protection_follow() has decided */
    switch (step) {
    case STEP_META:
        op.meta = changes->meta.data;
        op.meta_length = changes->meta.length;
        status =
            catena_restamp(to->client, to->bucket, to->key.data, to->key.length, true, &op, &info);
        break;
    case STEP_RETENTION:
        status = catena_retention_set(to->client, to->bucket, to->key.data, to->key.length,
                                      protection->mode, protection->until_ms, &op, &info);
        break;
    case STEP_HOLD:
        status = catena_legal_hold_set(to->client, to->bucket, to->key.data, to->key.length,
                                       protection->legal_hold, &op, &info);
        break;
    }
    if (status == CATENA_OK)
        *version = info.version;
    catena_info_release(&info);
    return status;
}

/* A lock freezes most metadata, so that is set before a new lock, or else after an old one ends. */
static enum catena_status apply(const struct mirror_destination *to, const struct changes *changes,
                                struct catena_version version)
{
    enum catena_status status =
        changes->sets_meta ? update(to, changes, STEP_META, &version) : CATENA_OK;
    bool was_locked = status == CATENA_PROTECTED;
    if (was_locked)
        status = CATENA_OK;
    if (status == CATENA_OK && changes->sets_retention)
        status = update(to, changes, STEP_RETENTION, &version);
    if (status == CATENA_OK && changes->sets_hold)
        status = update(to, changes, STEP_HOLD, &version);
    if (status == CATENA_OK && was_locked)
        status = update(to, changes, STEP_META, &version);
    return status;
}

static struct mirror_result amend(const struct catena_info *here, const struct catena_info *there,
                                  const struct mirror_destination *to,
                                  struct mirror_amend_options options)
{
    uint8_t wanted_bytes[GW_META_BYTES_MAX];
    uint8_t found_bytes[GW_META_BYTES_MAX];
    struct slice found = slice_of(there->meta, there->meta_length);
    struct catena_protection held = catena_info_protection(there);
    struct changes changes = {
        .meta = slice_of(here->meta, here->meta_length),
        .protection =
            protection_follow(catena_info_protection(here), held,
                              to->op.bypass_governance && !options.keeps_locks, clock_wall_ms()),
    };
    if (meta_is_sealed(found)) {
        changes.meta = with_keys_of(changes.meta, found, wanted_bytes);
        found = with_keys_of(found, found, found_bytes);
        if (changes.meta.length == 0)
            return mirror_refusal("its metadata is too large for the target's wrapped keys");
    }
    changes.sets_meta = !slice_equal(changes.meta, found);
    changes.sets_retention =
        changes.protection.mode != held.mode || changes.protection.until_ms != held.until_ms;
    changes.sets_hold = changes.protection.legal_hold != held.legal_hold &&
                        !(held.legal_hold && options.keeps_locks);
    if (!changes.sets_meta && !changes.sets_retention && !changes.sets_hold)
        return mirror_plainly(MIRROR_SAME);
    return options.is_dry_run ? mirror_plainly(MIRROR_DONE)
                              : mirror_result_of(apply(to, &changes, there->version), "target");
}

static struct mirror_result stat_version(struct catena_client *client, const char *bucket,
                                         const struct catena_version_item *item, const char *side,
                                         struct catena_info *ret_info)
{
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    op.id = item->id;
    enum catena_status status =
        catena_stat(client, bucket, item->key, item->key_length, &op, ret_info);
    return status == CATENA_OK && !mirror_is_listed(ret_info, item)
               ? mirror_plainly(MIRROR_RACED)
               : mirror_result_of(status, side);
}

struct mirror_result mirror_amend(const struct mirror_source *source, struct mirror_destination to,
                                  const struct history_version *copy,
                                  struct mirror_amend_options options)
{
    struct catena_info here = {0};
    struct catena_info there = {0};
    to.op.id = copy->item->id;
    struct mirror_result result = stat_version(to.client, to.bucket, copy->item, "target", &there);
    if (result.outcome == MIRROR_DONE)
        result = stat_version(source->client, source->bucket, copy->match->item, "source", &here);
    if (result.outcome == MIRROR_DONE)
        result = amend(&here, &there, &to, options);
    catena_info_release(&here);
    catena_info_release(&there);
    return result;
}
