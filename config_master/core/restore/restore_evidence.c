#include "config_master/core/restore/restore_evidence.h"

#include "base/contract.h"
#include "base/features.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/summary.h"
#include "config_master/core/state/trust.h"
#include "config_master/core/state/write_floor.h"

/* The highest level that a release has whose nodes do not store the level. */
#define LEVEL_NOT_STORED 5u

/* ---- gathering ---- */

static bool is_revoked(const struct cm_trust *trust, struct id128 serial)
{
    for (uint32_t i = 0; i < trust->revocation_count; i++)
        if (id128_equal(trust->revocations[i].serial, serial))
            return true;
    return false;
}

static void add_trust(struct cm_evidence *evidence, const struct wire_config *config)
{
    struct cm_trust *trust = &evidence->trust;
    if (config->trust_version <= trust->version || config->revoked_count > BOUND_REVOCATIONS)
        return;
    evidence->is_tls_only = config->tls_only;
    trust->version = config->trust_version;
    trust->revocation_count = config->revoked_count;
    for (uint32_t i = 0; i < config->revoked_count; i++)
        trust->revocations[i] = (struct cm_revocation){.serial = config->revoked[i].serial};
}

/* A later process of that node has stored maps and no summary: it was of an older release. */
static bool is_summary_outdated(uint32_t node, const struct wire_message *pages, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct wire_config *config = &pages[i].u.config;
        for (uint32_t k = 0; k < config->nodes_count; k++)
            if (config->nodes[k].node == node)
                return config->nodes[k].incarnation > pages[0].u.config.summary_incarnation;
    }
    return false;
}

void cm_evidence_add(struct cm_evidence *evidence, uint32_t node, uint32_t build,
                     const struct wire_message *pages, uint32_t count)
{
    const struct wire_config *config = &pages[0].u.config;
    struct cm_summary summary;
    if (config->features > evidence->level)
        evidence->level = config->features;
    if (evidence->oldest_build == 0 || build < evidence->oldest_build)
        evidence->oldest_build = build;
    add_trust(evidence, config);
    bool has_summary = cm_summary_read(config->summary, &summary);
    if (!has_summary || is_summary_outdated(node, pages, count))
        evidence->has_gap = true;
    if (has_summary && config->summary_index > evidence->summary_index) {
        evidence->summary_index = config->summary_index;
        evidence->summary = summary;
    }
}

bool cm_evidence_doubts_keys(const struct cm_evidence *evidence, const struct cm_state *backup)
{
    return evidence->has_gap || evidence->summary.keys_version > backup->keys_version;
}

/* ---- the state ---- */

static bool is_same_row(const struct plan_row *a, const struct plan_row *b)
{
    bool is_same = a->epoch == b->epoch && a->members_count == b->members_count;
    for (uint32_t i = 0; is_same && i < a->members_count; i++)
        is_same = cm_member_equal(a->members[i], b->members[i]);
    return is_same;
}

void cm_evidence_check_mark(const struct plan_row *row, bool is_rolled_back,
                            struct cm_state *backup)
{
    struct cm_chain *chain = &backup->chains[row->chain];
    /* Rolled-back masters may have restarted the chain from a stale replica. Below FEATURES_RESCUE
     * a restart leaves no trace in the row. */
    bool is_unknown = is_rolled_back || backup->features < FEATURES_RESCUE;
    bool is_restarted = row->restarts_count > 0 &&
                        row->restarts[row->restarts_count - 1].epoch > chain->active.epoch;
    if (is_restarted || (is_unknown && !is_same_row(row, &chain->active))) {
        chain->mark = 0;
        chain->mark_digest = 0;
    }
}

static void set(struct cm_state *state, const char *name, uint64_t value)
{
    (void)cm_state_set_setting(state, slice_of_text(name), value);
}

/* Up to LEVEL_NOT_STORED, nodes may hold data of any level that all their builds know. */
static void apply_level(const struct cm_evidence *evidence, struct cm_state *state)
{
    /* With a lower level, a release that ignores object lock would be let in. */
    bool is_keeping = false;
    for (uint32_t i = 0; i < state->bucket_count; i++)
        is_keeping |= state->buckets[i]->has_object_lock || state->buckets[i]->history != 0;
    const uint32_t levels[] = {
        is_keeping ? FEATURES_OBJECT_LOCK : FEATURES_RESTORE,
        evidence->level,
        evidence->oldest_build < LEVEL_NOT_STORED ? evidence->oldest_build : LEVEL_NOT_STORED,
    };
    for (size_t i = 0; i < ARRAY_COUNT(levels); i++)
        if (levels[i] > state->features)
            state->features = levels[i];
}

static void apply_summary(const struct cm_summary *summary, struct cm_state *state)
{
    if (summary->replicas != 0)
        state->replicas = summary->replicas;
    state->setting_count = summary->setting_count;
    memcpy(state->settings, summary->settings, sizeof state->settings);
    /* The backup may be of the same minute, and then it is more exact. */
    if (summary->time_ms != 0 &&
        summary->time_ms / CM_SUMMARY_TIME_MS != state->time_ms / CM_SUMMARY_TIME_MS)
        state->time_ms = summary->time_ms;
}

/* Without summaries only the map shows settings. Its rows take a new write floor one by one, so the
 * highest counts. */
static void apply_map(const struct wire_config *map, struct cm_state *state)
{
    if (map->replicas != 0 && map->replicas < BOUND_CHAIN_MEMBERS) {
        state->replicas = map->replicas;
        set(state, "replicas", map->replicas);
    }
    uint32_t known = cm_write_floor(state, state->replicas);
    uint32_t floor = known;
    for (uint32_t i = 0; i < state->chain_count; i++)
        if (state->chains[i].active.write_floor > floor)
            floor = state->chains[i].active.write_floor;
    floor = floor < state->replicas ? floor : state->replicas;
    if (floor != known) /* a default stays a default */
        set(state, "write-floor", floor);
}

/* A revocation is never taken back, so those of the nodes are added to the backup's. If both
 * together exceed the limit, the oldest go: the masters had dropped them as expired. */
static void apply_trust(const struct cm_evidence *evidence, uint64_t made_ms,
                        struct cm_state *state)
{
    struct cm_trust *trust = &state->trust;
    if (evidence->trust.version <= trust->version)
        return;
    trust->version = evidence->trust.version;
    set(state, CM_TLS_ONLY_SETTING, evidence->is_tls_only ? 1 : 0);
    for (uint32_t i = 0; i < evidence->trust.revocation_count; i++) {
        struct id128 serial = evidence->trust.revocations[i].serial;
        if (is_revoked(trust, serial))
            continue;
        if (trust->revocation_count == BOUND_REVOCATIONS) {
            uint32_t gone = 0;
            while (is_revoked(&evidence->trust, trust->revocations[gone].serial) &&
                   gone + 1 < BOUND_REVOCATIONS)
                gone++;
            trust->revocation_count--;
            memmove(&trust->revocations[gone], &trust->revocations[gone + 1],
                    (trust->revocation_count - gone) * sizeof trust->revocations[0]);
        }
        trust->revocations[trust->revocation_count++] =
            (struct cm_revocation){.serial = serial, .revoked_ms = made_ms};
    }
}

void cm_evidence_apply(const struct cm_evidence *evidence, const struct wire_config *map,
                       uint64_t made_ms, struct cm_state *state)
{
    apply_level(evidence, state);
    uint64_t known_index = state->applied;
    if (evidence->summary_index > known_index) {
        known_index = evidence->summary_index;
        apply_summary(&evidence->summary, state);
    }
    if (evidence->has_gap && map->version > known_index && state->chain_count > 0)
        apply_map(map, state);
    /* The map does not show this one, and a low value deletes stale replicas early. */
    if (evidence->has_gap &&
        cm_state_setting(state, "delete-after", CM_DELETE_AFTER_SECONDS) < CM_DELETE_AFTER_SECONDS)
        set(state, "delete-after", CM_DELETE_AFTER_SECONDS);
    apply_trust(evidence, made_ms, state);
    if (state->trust.version == 0 && cm_state_setting(state, CM_TLS_ONLY_SETTING, 0) != 0)
        state->trust.version = known_index; /* the summary arrived, and the map did not */
    /* A planned stop does not outlive its masters: the restored rows are not frozen. */
    if (cm_state_setting(state, CM_STOP_SETTING, WIRE_STOP_NONE) != WIRE_STOP_NONE)
        set(state, CM_STOP_SETTING, WIRE_STOP_NONE);
    if (!cm_state_needs_time(state))
        state->time_ms = 0;
    else if (state->time_ms == 0)
        state->time_ms = made_ms;
}
