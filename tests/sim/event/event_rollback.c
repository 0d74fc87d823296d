/* Masters start from an older copy of their disks (R152, R153).
 *
 * If all of them do, they have to say so, and an operator then restores them: from a backup, or
 * from their own state. If one of several does, the leader has to bring it up to date, unless
 * its copy has no log: that is a lost disk (D11). No acknowledged update of an object may be lost
 * either way. */
#include <string.h>

#include "base/buf.h"
#include "chainnode/core/cn_core.h"
#include "config_master/core/state/rollback.h"
#include "config_master/server/server.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"
#include "tests/sim/workload/workload.h"

enum { POLL_US = 50000, COPY_US = 1000000, DISTURBED_US = 3000000 };

enum stage {
    STAGE_IDLE,
    STAGE_ALL,       /* all masters run on their copies */
    STAGE_ONE_DOWN,  /* the victim is stopped */
    STAGE_ONE_BEHIND /* it runs on its copy */
};

static struct {
    enum stage stage;
    uint64_t since_us;
    struct cm_state *copied; /* the leader's state when the disks were copied; NULL: no copies */
    struct sim_process *victim;
    uint64_t goal; /* the index that the others, and then the victim, have to reach */
    bool is_blank; /* the victim's copy is from before it first got a log */
} rollback;

static struct sim_process *master_of(struct world *world, uint32_t id)
{
    return process_find(world, SIM_MASTER, id);
}

static const struct raft *raft_of(const struct sim_process *master)
{
    const struct server *server = sim_master_server(master);
    return server == NULL ? NULL : server_raft(server);
}

static const struct raft *raft_of_leader(struct world *world)
{
    for (uint32_t id = 1; id <= world->options.masters; id++) {
        struct sim_process *master = master_of(world, id);
        if (raft_of(master) != NULL && raft_lease_until_us(raft_of(master)) > process_clock(master))
            return raft_of(master);
    }
    return NULL;
}

/* ---- the copies ---- */

static void drop_copies(void)
{
    cm_state_free(rollback.copied);
    rollback.copied = NULL;
}

/* A master's copy goes with its disk. */
static bool has_copies(struct world *world)
{
    for (uint32_t id = 1; id <= world->options.masters; id++)
        if (!disk_has_image(sim_master_disk(master_of(world, id))))
            return false;
    return rollback.copied != NULL;
}

static bool is_calm(void)
{
    return rollback.stage == STAGE_IDLE && !event_restore.is_busy() &&
           faults.masters.stage == CHORE_IDLE;
}

static void copy(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    const struct cm_state *state = verify_leader_state(world);
    const struct raft *leader = raft_of_leader(world);
    if (is_calm() && state != NULL && state->chain_count > 0 && leader != NULL &&
        raft_last_index(leader) == raft_applied_index(leader) &&
        (!has_copies(world) || events_once_in(10))) {
        world_trace(world, "event: the masters' disks are copied at index %llu",
                    (unsigned long long)state->applied);
        for (uint32_t id = 1; id <= world->options.masters; id++)
            disk_take_image(sim_master_disk(master_of(world, id)));
        drop_copies();
        struct buf *bytes = cm_state_snapshot(state);
        (void)cm_state_restore(buf_slice(bytes), &world->cluster, UINT64_MAX, &rollback.copied);
        buf_unref(bytes);
    }
    world_plan(world, events_draw(1, COPY_US), copy, NULL, 0);
}

static void init(struct world *world)
{
    if (!events_include(COVERAGE_RESTORE))
        event_restore.init(world);
    world_plan(world, POLL_US, copy, NULL, 0);
}

/* ---- all masters ---- */

static void note_map(void *context, const struct wire_message *page)
{
    *(struct wire_config *)context =
        (struct wire_config){.version = page->u.config.version, .term_id = page->u.config.term_id};
}

/* The limit of R153: a replica in the copy's chains that has seen no later map could serve the
 * rolled-back masters before they hear another node. Other nodes may well be unable to tell. */
static bool can_replicas_tell(struct world *world)
{
    uint32_t witnesses = 0;
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        struct sim_process *node = process_find(world, SIM_NODE, id);
        struct kv store = kv_memory_interface(disk_store(sim_node_disk(node)));
        struct wire_config map = {0};
        if (cn_core_tell_map(&store, &world->cluster, note_map, &map) != ERR_OK)
            return false;
        bool can_tell = map.term_id != 0 && map.version > rollback.copied->version;
        if (!can_tell && cm_state_memberships(rollback.copied, id, NULL) > 0)
            return false;
        witnesses += can_tell && !node->is_retired;
    }
    return witnesses >= 2;
}

static void restore(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    rollback.stage = STAGE_IDLE;
    keys_note_rollback_end();
    restore_begin(world);
}

static void await_alarm(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    for (uint32_t id = 1; id <= world->options.masters; id++) {
        const struct server *server = sim_master_server(master_of(world, id));
        const struct cm_state *state = server == NULL ? NULL : cm_core_state(server_core(server));
        if (state == NULL || cm_rollback_witness(state) == 0)
            continue;
        bool is_own = events_once_in(2);
        world_trace(world, "event: the rollback is noticed; the restore will use %s",
                    is_own ? "the masters' own state" : "a backup");
        if (is_own)
            restore_replace_backup(world, state);
        world_plan(world, events_draw(1, 3000000), restore, NULL, 0);
        return;
    }
    world_plan(world, POLL_US, await_alarm, NULL, 0);
}

static bool roll_back_all(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    if (state == NULL || state->founding != rollback.copied->founding || !restore_has_backup() ||
        !can_replicas_tell(world))
        return false;
    world_trace(world, "event: all masters are rolled back to index %llu",
                (unsigned long long)rollback.copied->applied);
    for (uint32_t id = 1; id <= world->options.masters; id++) {
        struct sim_process *master = master_of(world, id);
        process_kill(master, events_once_in(2));
        disk_restore_image(sim_master_disk(master));
        network_forget(master);
        fault_start_later(master, 500000);
    }
    keys_note_restore();
    rollback.stage = STAGE_ALL;
    world_plan(world, POLL_US, await_alarm, NULL, 0);
    return true;
}

/* ---- one of several ---- */

static bool is_member(const struct raft *leader, uint32_t id)
{
    const struct raft_configuration *masters = raft_configuration(leader);
    for (uint32_t i = 0; i < masters->count; i++)
        if (masters->servers[i].id == id)
            return true;
    return false;
}

/* What the victim has acknowledged must not be lost with it. */
static bool have_others_all(struct world *world, const struct raft *leader)
{
    for (uint32_t id = 1; id <= world->options.masters; id++)
        if (id != rollback.victim->id && is_member(leader, id) &&
            raft_match_index(leader, id) < raft_last_index(leader))
            return false;
    return true;
}

/* Such a store has only the row with the term and the vote: no entry, and no snapshot. */
static bool is_blank(struct kv_memory *store)
{
    return kv_memory_count(store, RAFT_FAMILY_LOG) == 0 &&
           kv_memory_count(store, RAFT_FAMILY_META) <= 1;
}

static void follow_victim(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    struct sim_process *victim = rollback.victim;
    const struct raft *leader = raft_of_leader(world);
    struct sim_disk *disk = sim_master_disk(victim);
    if (leader != NULL && rollback.stage == STAGE_ONE_DOWN && have_others_all(world, leader)) {
        world_trace(world, "event: %s is rolled back", victim->name);
        disk_restore_image(disk);
        rollback.is_blank = is_blank(disk_store(disk));
        rollback.goal = raft_last_index(leader);
        rollback.stage = STAGE_ONE_BEHIND;
        fault_release(victim);
    } else if (leader != NULL && rollback.stage == STAGE_ONE_BEHIND &&
               (!is_member(leader, victim->id) ||
                (raft_of(victim) != NULL &&
                 raft_applied_index(raft_of(victim)) >= rollback.goal))) {
        rollback.stage = STAGE_IDLE;
        return;
    } else if (leader != NULL && rollback.stage == STAGE_ONE_BEHIND && rollback.is_blank &&
               raft_lost_disk(leader, victim->id) && faults.masters.stage == CHORE_IDLE) {
        excuse_use(EXCUSE_BLANK_MASTER);
        world_trace(world, "operator: %s has no log, and is removed and added again", victim->name);
        rollback.is_blank = false;
        fault_add_master_again(victim);
    }
    world_plan(world, POLL_US, follow_victim, NULL, 0);
}

static bool roll_back_one(struct world *world)
{
    const struct raft *leader = raft_of_leader(world);
    rollback.victim = master_of(world, (uint32_t)events_draw(1, world->options.masters));
    if (leader == NULL || !fault_can_spare_master(leader) ||
        !is_member(leader, rollback.victim->id))
        return false;
    rollback.victim->is_held = true;
    process_kill(rollback.victim, events_once_in(2));
    rollback.stage = STAGE_ONE_DOWN;
    world_plan(world, POLL_US, follow_victim, NULL, 0);
    return true;
}

/* ---- the event ---- */

static bool begin(struct world *world)
{
    if (!is_calm() || !has_copies(world) ||
        !(events_once_in(40) ? roll_back_one(world) : roll_back_all(world)))
        return false;
    rollback.since_us = world->now_us;
    events_note(COVERAGE_ROLLBACK);
    return true;
}

bool rollback_is_staged(void)
{
    return rollback.stage != STAGE_IDLE;
}

bool rollback_has_all_masters(void)
{
    return rollback.stage == STAGE_ALL;
}

bool rollback_needs_quiet(const struct world *world)
{
    return rollback_is_staged() && world->now_us > rollback.since_us + DISTURBED_US;
}

static bool is_busy(void)
{
    return rollback_is_staged() || event_restore.is_busy();
}

static bool is_over(struct world *world)
{
    return !is_busy() && verify_is_serving(world);
}

static void release(void)
{
    drop_copies();
    memset(&rollback, 0, sizeof rollback);
}

const struct event_kind event_rollback = {
    .begin = begin, .is_over = is_over, .init = init, .is_busy = is_busy, .release = release};
