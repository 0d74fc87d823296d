#include "chainnode/core/objects/retention.h"

#include "base/meta_records.h"
#include "base/planted.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/replica/halt.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"
#include "wire/version_id.h"

enum { DAY_MS = 86400000 };
/* The running time advances once a second. A head waits for it if it lags by no more than this,
 * and if the masters have answered lately. */
enum { LAG_MS_MAX = 2000, HEARD_WITHIN_US = 1000000 };

static bool is_new_value(const struct wire_put *put)
{
    return put->step == WIRE_PUT_VALUE || put->step == WIRE_PUT_COMPLETE ||
           put->step == WIRE_PUT_RESTORE;
}

/* An imported version gets exactly the protection that it had at its source (R73). */
static bool is_import(const struct wire_put *put)
{
    return put->source_id.length > 0;
}

/* NULL: there is nothing wrong with the protection that it asks for. */
static const char *problem_of(const struct cn_core *core, const struct wire_put *put)
{
    unsigned mode = put->protection & WIRE_PROTECT_MODES;
    if (!is_new_value(put) && put->step != WIRE_PUT_PROTECT)
        return "only a put or a completion names the protection of its version";
    if (mode == WIRE_PROTECT_MODES || (mode == 0) != (put->retain_ms == 0))
        return "a retention has one mode and a date";
    if (mode != 0 && put->retain_ms <= core->running_ms && !is_import(put))
        return "the date of the retention has passed, by the cluster's time (catena status)";
    return NULL;
}

bool cn_retention_admits(struct cn_core *core, struct cn_admission *admission, bool bypass,
                         const struct wire_put *put)
{
    const struct cn_bucket *bucket = cn_bucket(core, admission->update.bucket);
    bool asks = put != NULL && (put->protection != 0 || put->step == WIRE_PUT_PROTECT);
    if (!bucket->has_object_lock && !asks)
        return true;
    if (bucket->has_object_lock ? core->time_ms == 0 : admission->map_version > core->map_version) {
        core->is_beat_wanted = true;
        cn_refuse(core, admission->conn, admission->request, ERR_NOT_READY, NULL, NULL);
        return false;
    }
    const char *problem = asks ? problem_of(core, put) : NULL;
    if (!bucket->has_object_lock)
        problem = "the bucket has no object lock";
    if (problem != NULL) {
        cn_refuse(core, admission->conn, admission->request, ERR_INVALID, NULL, problem);
        return false;
    }
    admission->update.cluster_time_ms = PLANTED(R55_OWN_CLOCK) ? core->wall_ms : core->time_ms;
    if (PLANTED(R128_RUNNING_TIME_COUNTS))
        admission->update.cluster_time_ms = core->running_ms;
    admission->update.bypasses_governance = bypass;
    return true;
}

/* After a long stop the committed time lags and then hurries: a period that began by it would be
 * over too early. */
static uint64_t default_begins_ms(const struct cn_core *core)
{
    uint64_t heard_ms = core->clock_ms > core->running_ms ? core->clock_ms : core->running_ms;
    return heard_ms + (core->now_us - core->clock_us) / 1000;
}

void cn_retention_assign(const struct cn_core *core, struct cn_update *update,
                         const struct wire_put *put)
{
    bool is_amend = update->kind == WIRE_ENTRY_AMEND;
    if (update->cluster_time_ms == 0 || (update->kind != WIRE_ENTRY_PUT && !is_amend))
        return;
    struct cn_value *value = is_amend ? &update->amend.value : &update->put.value;
    unsigned replaced = 0;
    if (is_new_value(put) || (put->protection & WIRE_PROTECT_SET_RETENTION) != 0) {
        replaced |= WIRE_PROTECT_MODES;
        value->retain_ms = (put->protection & WIRE_PROTECT_MODES) != 0 ? put->retain_ms : 0;
    }
    if (is_new_value(put) || (put->protection & WIRE_PROTECT_SET_HOLD) != 0)
        replaced |= WIRE_PROTECT_HOLD;
    value->protection = (uint8_t)((value->protection & ~replaced) | (put->protection & replaced));
    const struct cn_bucket *bucket = cn_bucket(core, update->bucket);
    if (is_new_value(put) && value->retain_ms == 0 && bucket->retention != 0 && !is_import(put)) {
        value->protection |= bucket->retention;
        value->retain_ms = default_begins_ms(core) + (uint64_t)bucket->retention_days * DAY_MS;
    }
}

static bool keeps_content(const struct cn_value *value, const struct cn_object_state *version)
{
    return origin_compare(value->made, version->made) == 0 &&
           value->checksum == version->checksum && id128_equal(value->upload, version->upload) &&
           meta_keeps_content(version->meta, value->meta);
}

/* The flags of the version that forbid the entry; 0: none does. */
static unsigned forbidding(const struct cn_update *update, const struct cn_object_state *version)
{
    unsigned mode =
        version->retain_ms > update->cluster_time_ms ? version->protection & WIRE_PROTECT_MODES : 0;
    if (mode == WIRE_PROTECT_GOVERNANCE && update->bypasses_governance)
        mode = 0;
    const struct cn_value *value = cn_update_refs_of(update).value;
    if (value == NULL || cn_update_has(update, CN_REMOVES_VERSION) ||
        !keeps_content(value, version))
        return mode | (version->protection & WIRE_PROTECT_HOLD);
    bool is_shorter = value->retain_ms < version->retain_ms && !PLANTED(R54_SHORTENED);
    return is_shorter || (value->protection & WIRE_PROTECT_MODES) != mode ? mode : 0;
}

/* ERR_PROTECTED and what clients are told with it, ERR_OK, or an error of the store. */
static enum err check(struct cn_core *core, const struct cn_chain *chain,
                      const struct cn_update *update, struct cn_protection *ret_why)
{
    if (!cn_update_has_version(update) ||
        origin_compare(wire_id_of(update->version_id), update->origin) == 0)
        return ERR_OK; /* it touches no version that is there */
    struct cn_object_state version;
    enum err err = cn_version_state(core, chain, update->bucket, update->key,
                                    wire_id_of(update->version_id), UINT64_MAX, &version);
    unsigned flags = version.protection == 0 ? 0 : forbidding(update, &version);
    *ret_why = (struct cn_protection){.flags = (uint8_t)flags, .retain_ms = version.retain_ms};
    cn_object_state_release(&version);
    return flags != 0 ? ERR_PROTECTED : err;
}

/* The date has passed by the running time, or by the masters' clocks and the running time is about
 * to reach it. Only a commit of the time is missing (R128). */
static bool is_about_to_end(const struct cn_core *core, uint64_t retain_ms)
{
    uint64_t silent_us = core->now_us - core->clock_us;
    if (retain_ms <= core->time_ms || silent_us > HEARD_WITHIN_US)
        return false;
    return retain_ms <= core->running_ms ||
           (core->clock_ms >= core->running_ms && retain_ms <= core->clock_ms + silent_us / 1000 &&
            retain_ms <= core->running_ms + LAG_MS_MAX);
}

/* A request that is allowed waits too once the running time has passed the date: a re-wrap would
 * keep the old wrap of a version that `catena status` shows as unlocked (R74). */
static bool waits_for_time(const struct cn_core *core, enum err err, struct cn_protection why)
{
    bool depends = err == ERR_OK ? why.retain_ms <= core->running_ms
                                 : err == ERR_PROTECTED && (why.flags & WIRE_PROTECT_HOLD) == 0;
    return depends && is_about_to_end(core, why.retain_ms);
}

bool cn_retention_judge(struct cn_core *core, const struct cn_chain *chain,
                        struct cn_admission *admission)
{
    struct cn_update *update = &admission->update;
    struct cn_protection why = {0};
    /* Only an import can replace a null version in a bucket with object lock (R73). */
    if ((admission->new_version & WIRE_VERSION_NULL) != 0 && admission->is_import &&
        update->outcome == ERR_OK && !PLANTED(R73_LOCKED_NULL_REPLACED))
        update->version_id = WIRE_ID_NULL;
    enum err err = PLANTED(R54_REMOVED_THOUGH_KEPT) ? ERR_OK : check(core, chain, update, &why);
    if (admission->conn != 0 && waits_for_time(core, err, why) &&
        !PLANTED(R128_RUNNING_TIME_COUNTS)) {
        if (why.retain_ms > core->awaited_ms) {
            core->awaited_ms = why.retain_ms;
            core->is_beat_wanted = true;
        }
        cn_refuse(core, admission->conn, admission->request, ERR_NOT_READY, NULL,
                  "the retention ends as soon as the masters have committed the current time");
        return false;
    }
    if (err == ERR_PROTECTED) {
        update->outcome = err;
        update->version_id = (struct origin){0};
        update->answer = (struct cn_answer){.kind = CN_ANSWER_PROTECTION, .protection = why};
    } else if (err != ERR_OK) {
        cn_disk_failed(core, err);
    }
    return true;
}

/* A joiner's rows are of other moments (R25). What a split has given to the other half is protected
 * there, and goes here (R50). */
bool cn_retention_confirms(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_update *update)
{
    if (!cn_update_has_version(update) || chain->role == CN_ROLE_JOINER ||
        !cn_has_key(core, chain, update->bucket, update->key) || PLANTED(R54_MEMBER_BELIEVES))
        return true;
    struct cn_protection why;
    enum err err = check(core, chain, update, &why);
    if (err == ERR_PROTECTED)
        cn_chain_halt(core, chain, "the head would destroy a version that object lock protects");
    else if (err != ERR_OK)
        cn_disk_failed(core, err);
    return err == ERR_OK;
}
