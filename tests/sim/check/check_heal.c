/* Liveness: what has to be true once everything is healed (L1): full chains, nothing pending. */
#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/features.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/rows_version.h"
#include "config_master/core/leader/quotas.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/server/server.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/event/events.h"
#include "tests/sim/sim.h"

static const struct server *find_leader(struct world *world)
{
    const struct server *leader = NULL;
    uint64_t term = 0;
    for (uint32_t id = 1; id <= world->options.masters && !rollback_has_all_masters(); id++) {
        struct sim_process *process = process_find(world, SIM_MASTER, id);
        if (sim_master_server(process) == NULL)
            continue;
        const struct server *server = sim_master_server(process);
        const struct raft *raft = server_raft(server);
        if (raft_role(raft) == RAFT_LEADER && raft_term(raft) > term) {
            leader = server;
            term = raft_term(raft);
        }
    }
    return leader;
}

struct cm_core *verify_leader_core(struct world *world)
{
    const struct server *leader = find_leader(world);
    return leader == NULL ? NULL : (struct cm_core *)(uintptr_t)server_core(leader);
}

const struct cm_state *verify_leader_state(struct world *world)
{
    const struct server *leader = find_leader(world);
    return leader == NULL ? NULL : cm_core_state(server_core(leader));
}

static bool member_is_quiet(struct world *world, const struct plan_row *row, uint32_t at,
                            struct text *missing)
{
    const struct wire_member *member = &row->members[at];
    struct sim_process *process = process_find(world, SIM_NODE, member->node);
    struct cn_chain_view view;
    if (process == NULL || !process->is_up || sim_node_core(process) == NULL) {
        text_append(missing, "node %u is down", member->node);
        return false;
    }
    if (!cn_core_view(sim_node_core(process), row->chain, &view)) {
        text_append(missing, "node %u does not know chain %u", member->node, row->chain);
        return false;
    }
    if (view.is_halted || view.epoch != row->epoch || view.pending_count > 0 ||
        view.committed != view.applied.lsn) {
        text_append(missing,
                    "chain %u epoch %llu: node %u is in epoch %llu, pending %u, applied %llu, "
                    "committed %llu%s",
                    row->chain, (unsigned long long)row->epoch, member->node,
                    (unsigned long long)view.epoch, view.pending_count,
                    (unsigned long long)view.applied.lsn, (unsigned long long)view.committed,
                    view.is_halted ? ", halted" : "");
        return false;
    }
    if (view.is_damaged) { /* until it has read its rows again */
        text_append(missing, "chain %u: node %u has damaged rows", row->chain, member->node);
        return false;
    }
    return true;
}

static bool chain_is_quiet(struct world *world, const struct cm_chain *chain, struct text *missing)
{
    const struct plan_row *row = &chain->active;
    if (chain->has_decided || row->members_count != world->options.replicas ||
        row->joiner.node != 0 || row->frozen) {
        text_append(missing, "chain %u epoch %llu: %u members, joiner %u%s%s", row->chain,
                    (unsigned long long)row->epoch, row->members_count, row->joiner.node,
                    chain->has_decided ? ", a decided row" : "", row->frozen ? ", frozen" : "");
        return false;
    }
    for (uint32_t i = 0; i < row->members_count; i++) {
        if (!member_is_quiet(world, row, i, missing))
            return false;
    }
    return true;
}

/* As the store of the chain's head has them. */
static uint64_t count_objects(struct world *world, const struct plan_row *row, uint64_t bucket)
{
    uint8_t from[12];
    uint8_t to[12];
    bytes_put_u32(from, row->chain);
    bytes_put_u64(from + 4, bucket);
    bytes_put_u32(to, row->chain);
    bytes_put_u64(to + 4, bucket + 1);
    struct sim_process *head = process_find(world, SIM_NODE, row->members[0].node);
    struct kv store = kv_memory_interface(disk_store(sim_node_disk(head)));
    struct kv_scan rows =
        kv_scan_heads(&store, CN_FAMILY_OBJECTS, slice_of(from, 12), slice_of(to, 12));
    uint64_t count = 0;
    while (kv_scan_next(&rows))
        count++;
    (void)kv_scan_end(&rows);
    return count;
}

/* The bytes of a bucket's objects, versions, kept records and parts on the disk of a chain's head.
 */
static uint64_t count_bytes(struct world *world, const struct plan_row *row, uint64_t bucket)
{
    const struct {
        unsigned family;
        uint64_t bucket;
    } ranges[] = {{CN_FAMILY_OBJECTS, bucket},
                  {CN_FAMILY_OBJECTS, bucket | CN_SHADOW_BIT},
                  {CN_FAMILY_OBJECTS, cn_kept_bucket(bucket)},
                  {CN_FAMILY_MULTI, bucket}};
    struct sim_process *head = process_find(world, SIM_NODE, row->members[0].node);
    struct kv store = kv_memory_interface(disk_store(sim_node_disk(head)));
    uint64_t bytes = 0;
    for (size_t i = 0; i < ARRAY_COUNT(ranges); i++) {
        uint8_t from[12];
        uint8_t to[12];
        bytes_put_u32(from, row->chain);
        bytes_put_u64(from + 4, ranges[i].bucket);
        bytes_put_u32(to, row->chain);
        bytes_put_u64(to + 4, ranges[i].bucket + 1);
        struct kv_scan rows =
            kv_scan_heads(&store, ranges[i].family, slice_of(from, 12), slice_of(to, 12));
        struct cn_row_facts facts;
        struct content_sum sum;
        while (kv_scan_next(&rows))
            if (cn_row_sum(0, ranges[i].family, rows.key, rows.value, &facts, &sum))
                bytes += facts.bytes;
        (void)kv_scan_end(&rows);
    }
    return bytes;
}

/* R51: the leading master knows what a bucket with a quota has. */
static bool is_quota_right(struct world *world, struct text *missing)
{
    const struct cm_state *state = verify_leader_state(world);
    struct wire_quota quota;
    struct cm_core *core = verify_leader_core(world);
    if (state->quotas_version == 0 ||
        cm_quotas_list(core, false, slice_of(NULL, 0), 0, &quota, 1) == 0 || quota.uncounted > 0)
        return true;
    if (world->options.corrupt_records &&
        excused(EXCUSE_CORRUPT_QUOTA, corruption_is_present(world)))
        return true; /* counting would end at an unreadable record; a scrub comes first */
    const struct cm_bucket *bucket = cm_state_bucket(state, quota.name);
    uint64_t count = 0;
    uint64_t bytes = 0;
    for (uint32_t c = 0; c < state->chain_count; c++) {
        count += count_objects(world, &state->chains[c].active, bucket->id);
        bytes += count_bytes(world, &state->chains[c].active, bucket->id);
    }
    if (!quota.is_known || quota.used_objects != count)
        text_append(missing, "the leading master knows of %llu objects in a bucket that has %llu%s",
                    (unsigned long long)quota.used_objects, (unsigned long long)count,
                    quota.is_known ? "" : ", and not of all");
    else if (quota.used_bytes != bytes)
        text_append(missing, "the leading master knows of %llu bytes in a bucket that has %llu",
                    (unsigned long long)quota.used_bytes, (unsigned long long)bytes);
    return missing->length == 0;
}

bool verify_is_quiet(struct world *world, struct text *ret_missing)
{
    text_clear(ret_missing);
    const struct cm_state *state = verify_leader_state(world);
    if (state == NULL) {
        text_append(ret_missing, "the masters have no leader");
        return false;
    }
    if (state->chain_count < world->options.chains || state->chains_wanted != 0) {
        text_append(ret_missing, "there are %u chains, %u are wanted", state->chain_count,
                    state->chains_wanted);
        return false;
    }
    if (state->features < FEATURES_KNOWN) {
        text_append(ret_missing, "the feature level stays at %u", state->features);
        return false;
    }
    for (uint32_t c = 0; c < state->chain_count; c++) {
        if (!chain_is_quiet(world, &state->chains[c], ret_missing))
            return false;
    }
    return is_quota_right(world, ret_missing);
}

bool verify_is_serving(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    if (state == NULL || state->chain_count < world->options.chains)
        return false;
    for (uint32_t c = 0; c < state->chain_count; c++) {
        const struct plan_row *row = &state->chains[c].active;
        if (state->chains[c].has_decided || row->members_count != world->options.replicas)
            return false;
        for (uint32_t i = 0; i < row->members_count; i++) {
            struct sim_process *process = process_find(world, SIM_NODE, row->members[i].node);
            struct cn_chain_view view;
            if (!process->is_up || sim_node_core(process) == NULL ||
                disk_has_failed(sim_node_disk(process)) ||
                !cn_core_view(sim_node_core(process), row->chain, &view) || view.is_halted ||
                view.is_syncing || view.epoch != row->epoch || view.role == CN_ROLE_NONE ||
                view.role == CN_ROLE_JOINER) /* started again since: it holds what it holds */
                return false;
        }
    }
    return true;
}

bool verify_is_whole(struct world *world)
{
    return verify_is_serving(world) && !corruption_is_present(world) && coding_has_margin(world);
}
