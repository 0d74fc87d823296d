#include "chainnode/core/write/recv_version.h"

#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/quota.h"
#include "chainnode/core/write/recv_multipart.h"
#include "wire/version_id.h"

static const struct origin above_all = {UINT64_MAX, UINT64_MAX};

bool cn_step_keeps_value(unsigned step)
{
    return step == WIRE_PUT_RESTAMP || step == WIRE_PUT_AMEND || step == WIRE_PUT_PROTECT ||
           step == WIRE_PUT_REWRAP;
}

uint8_t cn_version_kind(const struct cn_core *core, uint64_t bucket)
{
    switch ((enum wire_versioning)cn_bucket_versioning(core, bucket)) {
    case WIRE_VERSIONING_OFF:
        return 0;
    case WIRE_VERSIONING_ON:
        return WIRE_VERSION_THERE;
    case WIRE_VERSIONING_SUSPENDED:
        return WIRE_VERSION_THERE | WIRE_VERSION_NULL;
    }
    return WIRE_VERSION_THERE; /* a later release's: what keeps most */
}

uint8_t cn_new_version_kind(const struct cn_core *core, const struct cn_admission *admission)
{
    uint8_t kind = cn_version_kind(core, admission->update.bucket);
    if (kind == 0 || !admission->is_import)
        return kind;
    return admission->imports_null ? WIRE_VERSION_THERE | WIRE_VERSION_NULL : WIRE_VERSION_THERE;
}

/* The update carries the value of this version. `ret_value` is in its body. */
static void take_value(struct cn_admission *admission, const struct cn_object_state *version,
                       struct cn_value *ret_value)
{
    *ret_value = cn_value_of(version, version->meta);
    ret_value->made = version->kind != 0 ? version->made : version->version;
    admission->payload = version->payload;
    admission->has_corrupt_value |= cn_object_state_is_corrupt(version);
    admission->mtime_ms = version->mtime_ms;
    admission->update.source_id = version->source_id;
}

/* The bytes that a new value frees: in a bucket with versions those of the null version that it may
 * replace. */
static enum err look_up_replaced(struct cn_core *core, const struct cn_chain *chain,
                                 const struct cn_admission *admission,
                                 const struct cn_object_state *newest,
                                 struct cn_object_state *replaced)
{
    const struct cn_update *update = &admission->update;
    uint8_t kind = cn_new_version_kind(core, admission);
    bool replaces_null = (kind & WIRE_VERSION_NULL) != 0;
    bool is_plain = newest->exists && newest->kind == 0;
    replaced->version = cn_needed_from(newest, true);
    replaced->size = kind == 0 || (replaces_null && is_plain) ? newest->size : 0;
    if (!replaces_null || is_plain)
        return ERR_OK;
    struct cn_object_state null;
    enum err err =
        cn_version_state(core, chain, update->bucket, update->key, WIRE_ID_NULL, UINT64_MAX, &null);
    if (err == ERR_OK && null.exists) {
        replaced->version = cn_needed_from(&null, true);
        replaced->size = null.size;
    }
    cn_object_state_release(&null);
    return err;
}

bool cn_version_has_room(struct cn_core *core, const struct cn_chain *chain,
                         struct cn_admission *admission, const struct cn_object_state *newest)
{
    struct cn_object_state replaced = {.exists = newest->exists};
    enum err err = look_up_replaced(core, chain, admission, newest, &replaced);
    return cn_check_read(core, err) && cn_quota_admits(core, chain, admission, &replaced);
}

void cn_keep_null_version(struct cn_core *core, struct cn_chain *chain,
                          struct cn_admission *admission, const struct cn_object_state *newest)
{
    const struct cn_update *update = &admission->update;
    if (!newest->exists || newest->kind != 0 || PLANTED(D47_NULL_VERSION_LOST))
        return;
    if (!PLANTED(R185_QUEUED_BETWEEN))
        cn_admit_queued_of(core, chain, admission);
    struct cn_admission keep = {
        .update = {.kind = WIRE_ENTRY_PUT,
                   .bucket = update->bucket,
                   .key = update->key,
                   .version_id = WIRE_ID_NULL},
    };
    struct cn_object_state loaded = *newest;
    loaded.payload = buf_ref(newest->payload);
    cn_state_load_value(core, chain, update->bucket, update->key, &loaded);
    take_value(&keep, &loaded, &keep.update.put.value);
    if (keep.has_corrupt_value)
        admission->has_corrupt_value = true;
    else
        cn_admit(core, chain, &keep);
    buf_unref(loaded.payload);
}

void cn_version_of_put(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                       unsigned step, const struct cn_object_state *newest)
{
    struct cn_update *update = &admission->update;
    uint8_t kind = cn_new_version_kind(core, admission);
    bool is_restamp = cn_step_keeps_value(step);
    if (update->kind != WIRE_ENTRY_PUT || (kind == 0 && !(is_restamp && newest->kind != 0)))
        return;
    cn_keep_null_version(core, chain, admission, newest);
    if (!is_restamp) {
        admission->new_version = kind;
        return;
    }
    update->version_id = cn_version_id(newest);
    update->put.value.made = newest->kind != 0 ? newest->made : newest->version;
}

static bool is_that(const struct cn_object_state *version, struct origin id)
{
    return version->exists && origin_compare(cn_version_id(version), id) == 0;
}

/* Of the newest version a client has read the `version` in its own row, or in the one that shows
 * it: they differ since that version became the newest again. */
static enum err accept_own_row(struct cn_core *core, const struct cn_chain *chain,
                               struct cn_admission *admission, struct origin id,
                               const struct cn_object_state *newest)
{
    struct cn_object_state own;
    if (admission->condition != WIRE_CONDITION_MATCH || newest->kind == 0)
        return ERR_OK;
    enum err err = cn_version_state(core, chain, admission->update.bucket, admission->update.key,
                                    id, UINT64_MAX, &own);
    if (err == ERR_OK && own.exists && origin_compare(own.version, admission->match) == 0)
        admission->match = newest->version;
    cn_object_state_release(&own);
    (void)cn_check_read(core, err);
    return err;
}

enum err cn_decide_amend(struct cn_core *core, const struct cn_chain *chain,
                         struct cn_admission *admission, struct origin id, bool keep_mtime,
                         const struct cn_object_state *newest, struct cn_object_state *ret_older)
{
    struct cn_update *update = &admission->update;
    enum err err = ERR_OK;
    if (is_that(newest, id)) {
        err = accept_own_row(core, chain, admission, id, newest);
        return err == ERR_OK ? cn_decide_restamp(admission, newest, keep_mtime) : err;
    }
    err = cn_version_state(core, chain, update->bucket, update->key, id, UINT64_MAX, ret_older);
    if (!cn_check_read(core, err))
        return err;
    if (!ret_older->exists || (ret_older->kind & CN_VERSION_MARKER) != 0)
        return ERR_NO_KEY;
    cn_state_load_value(core, chain, update->bucket, update->key, ret_older);
    err = cn_decide_restamp(admission, ret_older, keep_mtime);
    if (err != ERR_OK)
        return err;
    struct cn_value value = update->put.value;
    value.made = ret_older->made;
    update->kind = WIRE_ENTRY_AMEND;
    update->amend.value = value;
    update->version_id = id;
    return ERR_OK;
}

/* The newest version goes: the next one is shown from now on, if it is no delete marker. */
static void uncover(struct cn_admission *admission, const struct cn_object_state *next)
{
    struct cn_update *update = &admission->update;
    update->kind = WIRE_ENTRY_UNCOVER;
    update->uncover = (struct cn_uncover_body){0};
    if (!next->exists || PLANTED(D47_NEXT_NOT_SHOWN))
        return;
    bool is_marker = (next->kind & CN_VERSION_MARKER) != 0;
    update->uncover.next = (uint8_t)(WIRE_VERSION_THERE | (is_marker ? WIRE_VERSION_MARKER : 0) |
                                     ((next->kind & CN_VERSION_NULL) != 0 ? WIRE_VERSION_NULL : 0));
    take_value(admission, next, &update->uncover.value);
}

/* Is it the newest of its key? The key shows it then, or it is a delete marker above all others. */
static enum err is_newest(struct cn_core *core, const struct cn_chain *chain,
                          const struct cn_update *update, const struct cn_object_state *shown,
                          const struct cn_object_state *version, bool *ret_newest)
{
    *ret_newest = shown->exists && origin_compare(shown->made, version->made) == 0;
    if (shown->exists)
        return ERR_OK;
    struct cn_object_state newest;
    enum err err =
        cn_version_before(core, chain, update->bucket, update->key, above_all, UINT64_MAX, &newest);
    *ret_newest = err == ERR_OK && origin_compare(newest.made, version->made) == 0;
    cn_object_state_release(&newest);
    return err;
}

/* Is it what the client has seen? `shown`: the key's own row. */
static enum err judge(struct cn_admission *admission, const struct cn_object_state *shown,
                      const struct cn_object_state *version, bool is_top)
{
    struct origin seen = admission->seen;
    bool is_same = origin_is_none(seen) || origin_compare(version->version, seen) == 0 ||
                   (is_top && shown->exists && origin_compare(shown->version, seen) == 0);
    if (is_same && !(is_top && admission->if_older))
        return ERR_OK;
    admission->update.answer.version = version->version;
    return ERR_CONDITION;
}

static enum err decide_version(struct cn_core *core, const struct cn_chain *chain,
                               struct cn_admission *admission, const struct cn_object_state *shown,
                               struct cn_object_state *ret_next)
{
    struct cn_update *update = &admission->update;
    struct cn_object_state version;
    enum err err = cn_version_state(core, chain, update->bucket, update->key, admission->match,
                                    UINT64_MAX, &version);
    if (err == ERR_OK && !version.exists)
        return ERR_NO_KEY;
    bool is_marker = (version.kind & CN_VERSION_MARKER) != 0;
    bool is_top = false;
    if (err == ERR_OK)
        err = is_newest(core, chain, update, shown, &version, &is_top);
    if (err == ERR_OK)
        err = judge(admission, shown, &version, is_top);
    if (err == ERR_OK && is_top)
        err = cn_version_before(core, chain, update->bucket, update->key, version.made, UINT64_MAX,
                                ret_next);
    cn_object_state_release(&version);
    if (err != ERR_OK)
        return err;
    update->version_id = is_marker ? wire_id_with_marker(admission->match) : admission->match;
    update->kind = WIRE_ENTRY_REMOVE;
    if (is_top) {
        cn_state_load_value(core, chain, update->bucket, update->key, ret_next);
        uncover(admission, ret_next);
    }
    return ERR_OK;
}

void cn_removal_begin(struct cn_admission *admission, struct origin match, struct id128 multi)
{
    admission->match = wire_id_of(match);
    admission->seen = (struct origin){.epoch = multi.high, .lsn = multi.low & ~WIRE_IF_OLDER_BIT};
    admission->if_older = (multi.low & WIRE_IF_OLDER_BIT) != 0;
}

enum err cn_decide_removal(struct cn_core *core, struct cn_chain *chain,
                           struct cn_admission *admission, struct cn_object_state *ret_next)
{
    struct cn_update *update = &admission->update;
    struct cn_object_state shown;
    enum err err = cn_object_state(core, chain, update->bucket, update->key, UINT64_MAX, &shown);
    bool is_plain = err == ERR_OK && shown.exists && shown.kind == 0;
    if (is_plain && !wire_id_is_null(admission->match)) {
        err = ERR_NO_KEY;
    } else if (is_plain) {
        err = judge(admission, &shown, &shown, true);
    }
    if (err == ERR_OK && is_plain && !admission->is_trial &&
        cn_version_kind(core, update->bucket) != 0) {
        cn_keep_null_version(core, chain, admission, &shown);
        admission->seen = (struct origin){0}; /* it has another one now */
        cn_object_state_release(&shown);
        err = cn_object_state(core, chain, update->bucket, update->key, UINT64_MAX, &shown);
        is_plain = admission->has_corrupt_value;
    }
    /* Without versioning an object is the only version of its key. */
    if (err == ERR_OK && !is_plain)
        err = decide_version(core, chain, admission, &shown, ret_next);
    cn_object_state_release(&shown);
    if (err != ERR_OK && err != ERR_NO_KEY && err != ERR_BUSY && err != ERR_CONDITION)
        cn_admit_read_failed(core, admission, err);
    return err;
}
