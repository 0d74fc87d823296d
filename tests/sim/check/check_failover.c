#include "tests/sim/check/check_failover.h"

#include "base/buf.h"
#include "base/hash.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/server/server.h"
#include "placement/placement.h"
#include "tests/sim/fault/faults.h"
#include "tests/sim/ledger.h"
#include "tests/sim/wait.h"

enum {
    FAILOVER_US = 2000000,
    PAUSE_US = 100000,
    /* A request that begins later meets no more of the failover: every lease has run out. */
    WATCH_US = 1500000,
    DEADLINE_US = 20000000,
};

static const char bucket_name[] = "failover";

/* The requests to one chain, one at a time. */
struct probe {
    char key[16];
    bool is_running;
    uint32_t answers;
    uint64_t called_us;
};

static struct {
    struct world *world;
    struct buf *value;
    bool has_bucket;
    struct probe probes[SIM_CHAINS_MAX];
    uint64_t end_us; /* no request begins after this */
    uint64_t longest_us;
} failover;

/* The first client may be cut off from the masters (R52). */
static void submit(struct cl_submit request, sim_done *done, void *context)
{
    struct world *world = failover.world;
    request.bucket = slice_of_text(bucket_name);
    request.deadline_us = DEADLINE_US;
    request.wall_ms = 1;
    sim_client_submit(process_find(world, SIM_CLIENT, world->options.clients), &request, done,
                      context);
}

static void ask(struct world *world, void *subject, uint64_t number);

static void answered(void *context, const struct cl_effect *done)
{
    struct world *world = failover.world;
    struct probe *probe = context;
    uint64_t took_us = world->now_us - probe->called_us;
    if (done->result.err != ERR_OK)
        world_fail(world, "a request fails around a single failover: %s", done->result.text);
    if (took_us > failover.longest_us)
        failover.longest_us = took_us;
    probe->answers++;
    probe->is_running = world->now_us < failover.end_us;
    if (probe->is_running)
        world_plan(world, probe->answers % 2 == 0 ? PAUSE_US : 1, ask, probe, 0);
}

static void ask(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    struct probe *probe = subject;
    struct cl_submit request = {.kind = CL_OP_GET, .key = slice_of_text(probe->key)};
    if (probe->answers % 2 == 0) {
        request.kind = CL_OP_PUT;
        request.payload = failover.value;
        request.size = failover.value->length;
        request.checksum = checksum_bytes(buf_slice(failover.value));
    }
    probe->is_running = true;
    probe->called_us = world->now_us;
    submit(request, answered, probe);
}

static void created(void *context, const struct cl_effect *done)
{
    failover.has_bucket = true;
    if (done->result.err != ERR_OK)
        world_fail(context, "a healed cluster creates no bucket: %s", done->result.text);
}

static bool has_bucket(struct world *world)
{
    return failover.has_bucket && verify_leader_state(world) != NULL;
}

static bool have_ended(struct world *world)
{
    (void)world;
    for (uint32_t i = 0; i < SIM_CHAINS_MAX; i++)
        if (failover.probes[i].is_running)
            return false;
    return true;
}

/* R11: if a chain has forgotten the client's session, the outcome of a write that loses its first
 * answer is unknown. Small tables of sessions make that a second fault, which a first write ends.
 */
static bool have_sessions(struct world *world)
{
    for (uint32_t i = 0; i < SIM_CHAINS_MAX && world->options.sessions_max != 0; i++)
        if (failover.probes[i].is_running && failover.probes[i].answers == 0)
            return false;
    return true;
}

static void name_keys(const struct cm_state *state)
{
    uint64_t bucket = cm_state_bucket(state, slice_of_text(bucket_name))->id;
    for (uint32_t chain = 0, number = 0; chain < state->chain_count; number++) {
        char *key = failover.probes[chain].key;
        text_format(key, sizeof failover.probes[chain].key, "k%u", number);
        chain += pl_chain(bucket, slice_of_text(key), state->chains_founded, state->chain_count) ==
                 chain;
    }
}

static void ask_all(struct world *world, uint64_t for_us)
{
    failover.end_us = world->now_us + for_us;
    for (uint32_t i = 0; i < SIM_CHAINS_MAX && failover.probes[i].key[0] != '\0'; i++)
        ask(world, &failover.probes[i], 0);
}

/* The leader, if the other masters are a majority without it; otherwise NULL. */
static struct sim_process *dispensable_leader(struct world *world)
{
    for (uint32_t id = 1; id <= world->options.masters; id++) {
        struct sim_process *master = process_find(world, SIM_MASTER, id);
        if (ledger_role_of(master, 0) == LEDGER_LEADER &&
            raft_configuration(server_raft(sim_master_server(master)))->count >= 3)
            return master;
    }
    return NULL;
}

static void kill_one(struct world *world)
{
    struct sim_process *victim = world_once_in(world, 3) ? dispensable_leader(world) : NULL;
    const struct cm_state *state = verify_leader_state(world);
    if (victim == NULL && state != NULL) {
        const struct plan_row *row =
            &state->chains[world_draw(world, 0, state->chain_count - 1)].active;
        uint32_t node = row->members[world_draw(world, 0, row->members_count - 1)].node;
        victim = process_find(world, SIM_NODE, node);
    }
    if (victim == NULL) {
        world_fail(world, "the masters have lost their leader without a fault");
        return;
    }
    world_trace(world, "fault: %s is killed, and nothing else", victim->name);
    faults_bury(victim, false);
}

uint64_t verify_failover(struct world *world)
{
    memset(&failover, 0, sizeof failover);
    failover.world = world;
    failover.value = buf_copy(slice_of_text("still here"));
    submit((struct cl_submit){.kind = CL_OP_BUCKET_CREATE}, created, world);
    if (wait_until(world, has_bucket, DEADLINE_US)) {
        name_keys(verify_leader_state(world));
        ask_all(world, WATCH_US + PAUSE_US);
        world_run_until(world, world->now_us + world_draw(world, 1, PAUSE_US));
        if (wait_until(world, have_sessions, DEADLINE_US))
            kill_one(world);
        else
            world_fail(world, "a healed cluster answers no put");
    }
    if (!failover.has_bucket || !wait_until(world, have_ended, DEADLINE_US))
        world_fail(world, "a request never ends around a single failover");
    if (failover.longest_us >= FAILOVER_US)
        world_cost(world, "a single failover has delayed a request by %llu ms",
                   (unsigned long long)(failover.longest_us / 1000));
    buf_unref(failover.value);
    return failover.longest_us;
}
