/* Random walks: nodes die with and without obituary, restart, fall silent, are cut off, lose their
 * disks, come up elsewhere while the old process is paused; rows rot; masters change; in some lives
 * chains are split meanwhile (R50). After each
 * step nobody whom the active row does not name may believe that it answers reads and hold a lease
 * (S9, R28, R29, R31), and after the faults stop every chain comes back to full length (L1).
 * CM_WALK_SEED runs one seed and tells its story. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/features.h"
#include "base/prng.h"
#include "placement/placement.h"
#include "tests/unit/config_master/core/world.h"

enum { NODES = 5, CHAINS = 8, GHOSTS = 4, CHAINS_MAX = 2 * CHAINS };
/* Memory errors need no rare lives: with a sanitizer, which makes each longer, fewer. */
#ifdef CATENA_SANITIZED
enum { SEEDS = 50 };
#else
enum { SEEDS = 150 };
#endif

static struct world world;
static struct prng prng;
static uint64_t seed;
static uint64_t updates[CHAINS_MAX];
static uint32_t chains;
static struct world_node ghosts[GHOSTS]; /* paused processes whose id and disk went on elsewhere */
static uint32_t ghosts_count;
static uint32_t moves;
static uint32_t strikes[CM_BAD_LINKS];
static uint64_t struck_us[CM_BAD_LINKS];
static uint64_t epochs[CHAINS_MAX];
static uint32_t joiners[CHAINS_MAX];

static void violated(const char *what, uint32_t node, uint32_t chain)
{
    if (getenv("CM_WALK_SEED") != NULL) {
        fprintf(stderr, "%s%s (node %u, chain %u)\n", text_cstr(&world.story), what, node, chain);
    }
    ck_abort_msg("seed %llu: %s (node %u, chain %u)", (unsigned long long)seed, what, node, chain);
}

/* S9 with what the node itself believes. */
static void check_reader(const struct world_node *node)
{
    const struct cm_state *state = cm_core_state(world.core);
    bool has_lease =
        world.now_us < node->lease_until_us && node->last_lease_map_version <= node->map_version;
    for (uint32_t c = 0; has_lease && c < state->chain_count; c++) {
        const struct plan_row *row = &state->chains[c].active;
        struct wire_member member = {.node = node->id, .incarnation = node->incarnation};
        if (node->is_reader[c] && node->epochs[c] < row->epoch &&
            cm_member_find(row->members, row->members_count, member) == row->members_count)
            violated("a removed member can still answer reads", node->id, c);
    }
}

/* R33, R34: a disk that is not the one that served, or went back in time, starts nothing. */
static void check_disk(const struct world_node *node)
{
    const struct cm_state *state = cm_core_state(world.core);
    struct wire_member member = {.node = node->id, .incarnation = node->incarnation};
    for (uint32_t c = 0; c < state->chain_count; c++) {
        const struct plan_row *row = &state->chains[c].active;
        if (node->is_unfit[c] &&
            cm_member_find(row->members, row->members_count, member) < row->members_count)
            violated("a disk that does not hold the chain is a member", node->id, c);
    }
}

/* R35: two that cannot talk are not made neighbours again and again. */
static void check_links(void)
{
    const struct cm_state *state = cm_core_state(world.core);
    for (uint32_t i = 0; i < CM_BAD_LINKS; i++) {
        if (state->bad_links[i].strikes != strikes[i])
            struck_us[i] = world.now_us;
        strikes[i] = state->bad_links[i].strikes;
    }
    for (uint32_t c = 0; c < state->chain_count; c++) {
        const struct plan_row *row = &state->chains[c].active;
        uint32_t joiner = row->joiner.node;
        uint32_t tail = row->members[row->members_count - 1].node;
        bool is_new = joiner != 0 && joiner != joiners[c];
        joiners[c] = joiner;
        const struct cm_bad_link *link = is_new ? cm_state_bad_link(state, tail, joiner) : NULL;
        if (link != NULL && world.now_us < struck_us[link - state->bad_links] +
                                               world.options.readmit_min_us - 20000)
            violated("joins behind a tail that it could not reach a moment ago", joiner, c);
    }
}

/* S4, S8: a new chain begins as its parent stands. */
static void check_split(void)
{
    const struct cm_state *state = cm_core_state(world.core);
    for (; chains < state->chain_count; chains++) {
        uint32_t parent = pl_split_parent(CHAINS, chains);
        const struct plan_row *row = &state->chains[chains].active;
        if (row->epoch < epochs[parent] || state->chains[chains].mark > updates[parent])
            violated("a chain that was split off goes back", 0, chains);
        updates[chains] = updates[parent];
    }
    for (uint32_t c = 0; c < state->chain_count; c++)
        epochs[c] = state->chains[c].active.epoch;
}

static void check_all(void)
{
    check_split();
    for (uint32_t i = 0; i < world.node_count; i++) {
        check_reader(&world.nodes[i]);
        check_disk(&world.nodes[i]);
    }
    for (uint32_t i = 0; i < ghosts_count; i++)
        check_reader(&ghosts[i]);
    check_links();
}

/* What a chain whose members are all there commits while nobody looks. */
static void commit_updates(void)
{
    const struct cm_state *state = cm_core_state(world.core);
    for (uint32_t c = 0; c < state->chain_count; c++) {
        const struct plan_row *row = &state->chains[c].active;
        bool are_there = true;
        for (uint32_t i = 0; i < row->members_count; i++) {
            const struct world_node *node = world_node(&world, row->members[i].node);
            are_there = are_there && node->conn != 0 && !node->is_cut && node->in_chain[c] &&
                        node->incarnation == row->members[i].incarnation &&
                        node->epochs[c] == row->epoch;
        }
        if (!are_there)
            continue;
        updates[c]++;
        for (uint32_t i = 0; i < row->members_count; i++) {
            struct world_node *node = world_node(&world, row->members[i].node);
            node->applied[c] = node->committed[c] = updates[c];
            node->digests[c] = updates[c] * 1000 + 7;
        }
    }
}

static bool some_disks_are_safe(uint32_t wiped)
{
    /* At least one member of each serving set keeps its disk. */
    const struct cm_state *state = cm_core_state(world.core);
    for (uint32_t c = 0; c < state->chain_count; c++) {
        const struct cm_chain *chain = &state->chains[c];
        uint32_t others = 0;
        for (uint32_t i = 0; i < chain->active.serving_count; i++) {
            uint32_t other = chain->active.serving[i].node;
            others += other != wiped && !world_node(&world, other)->is_unfit[c] ? 1 : 0;
        }
        if (others == 0 || chain->has_decided)
            return false;
        const struct cm_node *node = NULL;
        for (uint32_t i = 0; i < chain->active.serving_count; i++) {
            node = cm_state_node(state, chain->active.serving[i].node);
            if (node == NULL || node->disk_since > chain->active.serving[i].incarnation)
                return false;
        }
    }
    return true;
}

/* Empty, another one that holds something, or the same as it was long ago. */
static void lose_disk(struct world_node *node)
{
    const struct cm_state *state = cm_core_state(world.core);
    uint64_t how = prng_below(&prng, 3);
    world_say(&world, "* node %u loses its disk, way %u", node->id, (unsigned)how);
    if (how < 2)
        node->disk = world_uuid((uint8_t)prng_between(&prng, 100, 250));
    if (how == 0) {
        memset(node->epochs, 0, sizeof node->epochs);
        memset(node->is_complete, 0, sizeof node->is_complete);
    }
    for (uint32_t c = 0; c < state->chain_count; c++) {
        if (how == 2) {
            node->applied[c] = node->committed[c] = node->applied[c] / 2;
            node->digests[c] = node->applied[c] * 1000 + 7;
        }
        node->is_unfit[c] =
            node->is_unfit[c] || how < 2 || node->applied[c] < state->chains[c].mark;
    }
}

/* Its process is paused, and the disk comes up on another host (R4): the pause may end. */
static void move(struct world_node *node)
{
    ghosts[ghosts_count++ % GHOSTS] = *node;
    if (ghosts_count > GHOSTS)
        ghosts_count = GHOSTS;
    world_say(&world, "* node %u is paused, its disk goes on elsewhere", node->id);
    world_disconnect(&world, node->conn);
    node->boot = world_uuid((uint8_t)(60 + moves++ % 40)); /* no host that it was on before */
    node->is_mute = node->is_cut = node->deaf = false;
    world_restart(&world, node->id);
}

static void cut_power(void)
{
    world_say(&world, "* power cut");
    for (uint32_t i = 0; i < world.node_count; i++) {
        if (world.nodes[i].conn != 0)
            world_kill(&world, world.nodes[i].id);
    }
}

/* Rows of one chain rot, but never the last whole copy that serves (R39). */
static void rot(struct world_node *node)
{
    uint32_t chain = (uint32_t)prng_below(&prng, chains);
    const struct cm_chain *state = &cm_core_state(world.core)->chains[chain];
    const struct plan_row *row = state->has_decided ? &state->decided : &state->active;
    uint32_t whole = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct world_node *other = world_node(&world, row->members[i].node);
        bool is_whole = other->is_complete[chain] && !other->is_unfit[chain];
        whole += other != node && other->conn != 0 && is_whole && !other->is_rotten[chain] ? 1 : 0;
    }
    if (whole == 0)
        return;
    world_say(&world, "* chain %u rots at node %u", chain, node->id);
    node->is_rotten[chain] = true;
}

static void fault(void)
{
    struct world_node *node = &world.nodes[prng_below(&prng, world.node_count)];
    switch (prng_below(&prng, 12)) {
    case 0:
    case 1:
        if (node->conn != 0) {
            world_kill(&world, node->id);
            if (prng_once_in(&prng, 2))
                world_obituary(&world, node->id);
            else if (prng_once_in(&prng, 2))
                world_refuse(&world, node->id);
        }
        break;
    case 2:
    case 3:
    case 4:
        if (node->conn == 0) {
            if (prng_once_in(&prng, 4))
                node->boot = world_uuid((uint8_t)prng_below(&prng, 60));
            if (prng_once_in(&prng, 6) && some_disks_are_safe(node->id))
                lose_disk(node);
            node->is_mute = node->is_cut = false;
            world_restart(&world, node->id);
        }
        break;
    case 5:
        node->is_mute = !node->is_mute;
        world_say(&world, "* node %u mute=%d", node->id, node->is_mute);
        break;
    case 6:
        node->is_cut = !node->is_cut;
        world_say(&world, "* node %u cut=%d", node->id, node->is_cut);
        break;
    case 7:
        node->deaf = !node->deaf;
        break;
    case 8:
        node->accuses = (uint32_t)prng_below(&prng, NODES + 1);
        break;
    case 9:
        if (prng_once_in(&prng, 4))
            cut_power();
        else if (node->conn != 0 && prng_once_in(&prng, 2))
            move(node);
        break;
    case 10:
        rot(node);
        break;
    default:
        if (prng_once_in(&prng, 3)) {
            world_say(&world, "* another master leads");
            world_take_over(&world);
            world_run(&world, prng_between(&prng, 1, 60) * 10000);
            world_become_leader(&world);
        }
        break;
    }
}

/* Without an intact copy among those that serve or are about to, the masters cannot repair a chain:
 * the nodes do that (R60), or an operator. */
static bool is_lost(uint32_t chain)
{
    const struct cm_chain *state = &cm_core_state(world.core)->chains[chain];
    const struct wire_member *kept =
        state->has_decided ? state->decided.members : state->active.serving;
    uint32_t count =
        state->has_decided ? state->decided.members_count : state->active.serving_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct world_node *node = world_node(&world, kept[i].node);
        if (!node->is_rotten[chain] && !node->is_unfit[chain])
            return false;
    }
    return true;
}

/* Members that kept running carry a chain on even if they are corrupt, and repair themselves from
 * the copies of those that restarted or were declared down (R60). */
static bool are_survivors_corrupt(uint32_t chain)
{
    const struct plan_row *row = world_row(&world, chain);
    uint32_t survivors = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct world_node *node = world_node(&world, row->members[i].node);
        if (node->incarnation != row->members[i].incarnation)
            continue;
        bool is_down = cm_state_node(cm_core_state(world.core), node->id)->state == WIRE_NODE_DOWN;
        if (is_down && !node->is_rotten[chain])
            continue;
        if (!node->is_rotten[chain])
            return false;
        survivors++;
    }
    return survivors > 0;
}

static void heal(void)
{
    world_say(&world, "* heal");
    for (uint32_t i = 0; i < world.node_count; i++) {
        struct world_node *node = &world.nodes[i];
        node->is_mute = node->is_cut = node->deaf = false;
        node->accuses = 0;
        if (node->conn == 0)
            world_restart(&world, node->id);
    }
    for (uint32_t c = 0; c < chains; c++)
        for (uint32_t i = 0; i < world.node_count && (is_lost(c) || are_survivors_corrupt(c)); i++)
            world.nodes[i].is_rotten[c] = false;
}

static bool all_full(void)
{
    const struct cm_state *state = cm_core_state(world.core);
    if (state->chains_wanted != 0)
        return false;
    for (uint32_t c = 0; c < state->chain_count; c++) {
        for (uint32_t i = 0; i < state->chains[c].active.members_count; i++)
            if (world_node(&world, state->chains[c].active.members[i].node)->is_rotten[c])
                return false;
        if (state->chains[c].has_decided || state->chains[c].active.members_count != 3 ||
            state->chains[c].active.joiner.node != 0)
            return false;
    }
    return true;
}

static void begin_split(void)
{
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_say(&world, "* chains are to be split");
    world_admin(&world, conn, WIRE_ADMIN_CHAINS_SPLIT, 0, 0, "", 5);
}

/* R17: now every member reads, now only the tails. */
static void change_readers(int step)
{
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, step % 80 < 40, 0, "any-replica",
                100 + (uint64_t)step);
}

static void walk(uint64_t number)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = FEATURES_KNOWN},
    };
    seed = number;
    prng_init(&prng, seed);
    memset(updates, 0, sizeof updates);
    memset(strikes, 0, sizeof strikes);
    memset(joiners, 0, sizeof joiners);
    memset(epochs, 0, sizeof epochs);
    ghosts_count = moves = 0;
    chains = CHAINS;
    bool has_splits = seed % 4 < 2;
    world_init(&world);
    world.options.readmit_max_us = 4000000;
    world.options.settle_us = seed % 2 * 300000; /* swaps among the faults (R36) */
    cm_core_free(world.core);
    world.core = cm_core_new(&world.options, seed, world.now_us);
    if (has_splits)
        world_step(&world, &(struct cm_event){
                               .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 1});
    world_start(&world, NODES, CHAINS);
    for (uint32_t i = 0; i < NODES; i++)
        world.nodes[i].syncs = world.nodes[i].proves = true;
    for (int step = 0; step < 120; step++) {
        if (has_splits && step % 20 == 10)
            begin_split();
        if (seed % 4 == 1 && step % 40 == 2)
            change_readers(step);
        fault();
        check_all();
        commit_updates();
        for (uint64_t pause = prng_below(&prng, 40); pause > 0; pause--) {
            world_run(&world, 10000);
            check_all();
        }
    }
    heal();
    for (int i = 0; i < 4000 && !all_full(); i++) {
        world_run(&world, 10000);
        check_all();
    }
    if (cm_core_state(world.core)->chains_wanted != 0)
        violated("chains are not split 40 s after the last fault", 0, chains);
    for (uint32_t c = 0; c < chains && !all_full(); c++) {
        if (world_row(&world, c)->members_count != 3)
            violated("not at full length 40 s after the last fault", 0, c);
        for (uint32_t i = 0; i < 3; i++)
            if (world_node(&world, world_row(&world, c)->members[i].node)->is_rotten[c])
                violated("damaged 40 s after the last fault", world_row(&world, c)->members[i].node,
                         c);
    }
    world_release(&world);
}

START_TEST(no_removed_tail_reads_and_all_chains_recover)
{
    walk((uint64_t)_i + 1);
}
END_TEST

int main(void)
{
    const char *one = getenv("CM_WALK_SEED");
    int from = one == NULL ? 0 : (int)strtol(one, NULL, 10) - 1;
    int to = one == NULL ? SEEDS : from + 1;
    Suite *suite = suite_create("cm_walk");
    TCase *tcase = tcase_create("walk");
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, no_removed_tail_reads_and_all_chains_recover, from, to);
    /* A link that breaks just after a move was ordered: the joiner came and went without end. */
    if (one == NULL)
        tcase_add_loop_test(tcase, no_removed_tail_reads_and_all_chains_recover, 172, 173);
    /* Two replicas lose their disks after the third has become corrupt. */
    if (one == NULL)
        tcase_add_loop_test(tcase, no_removed_tail_reads_and_all_chains_recover, 515478272,
                            515478273);
    /* Both members are down, and the corrupt one is heard first. */
    if (one == NULL)
        tcase_add_loop_test(tcase, no_removed_tail_reads_and_all_chains_recover, 339, 340);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
