/* Retired copies: their list, the orders to delete them, drained nodes and donors (R146-R148). */
#include "config_master/core/state/retired_table.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/coding/holders.h"

enum { DRAINED = 2, DAMAGE = WIRE_REPORT_CORRUPT | WIRE_REPORT_LOST };

static const struct cm_state *state(void)
{
    return cm_core_state(world.core);
}

static const struct cm_node *known(void)
{
    return cm_state_node(state(), DRAINED);
}

static uint32_t listed(void)
{
    const struct cm_retired_disk *disk = cm_retired_disk(state(), known());
    return disk == NULL ? 0 : disk->count;
}

static uint32_t ordered(void)
{
    const struct cm_retired_disk *disk = cm_retired_disk(state(), known());
    uint32_t count = 0;
    for (uint32_t i = 0; i < listed(); i++)
        count += cm_retired_is_ordered(state(), known(), &disk->copies[i].name);
    return count;
}

/* Returns a chain of which the drained node has a stale replica. */
static uint32_t drain(void)
{
    uint32_t chain = 0;
    while (!cm_row_has_node(world_row(&world, chain), DRAINED))
        chain++;
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, DRAINED, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(20);
    ck_assert_uint_eq(cm_state_memberships(state(), DRAINED, NULL), 0);
    return chain;
}

static struct world_node *head(uint32_t chain)
{
    return world_node(&world, world_row(&world, chain)->members[0].node);
}

static bool may_delete(uint32_t chain)
{
    struct world_node *node = world_node(&world, DRAINED);
    node->old_chain = chain;
    node->old_epoch = world_row(&world, chain)->epoch;
    world_run(&world, 500000);
    return node->may_delete;
}

static enum err remove_node(void)
{
    return admin(WIRE_ADMIN_NODE_REMOVE, DRAINED, 0, "");
}

static void mute_all(bool is_mute)
{
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].is_mute = is_mute;
}

/* ---- the list and the orders ---- */

START_TEST(a_replica_is_listed_while_it_has_no_role_and_is_on_the_disk)
{
    start(4);
    uint32_t replicas = cm_state_memberships(state(), DRAINED, NULL);
    uint32_t chain = drain();
    ck_assert_uint_eq(listed(), replicas);
    ck_assert_uint_eq(ordered(), 0);
    struct world_node *node = world_node(&world, DRAINED);
    node->stale_replicas = replicas;
    run_s(1);
    node->epochs[chain] = 0;
    node->stale_replicas--;
    run_s(6);
    ck_assert_uint_eq(listed(), replicas - 1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, DRAINED, WIRE_DRAIN_END, ""), ERR_OK);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(20);
    ck_assert_uint_eq(listed(), 0);
    world_release(&world);
}
END_TEST

START_TEST(replicas_that_the_list_lacks_are_adopted_from_the_reports)
{
    start(4);
    (void)drain();
    uint32_t replicas = listed();
    struct buf *bytes = cm_state_snapshot(state());
    struct cm_state *restored = NULL;
    ck_assert_int_eq(cm_state_restore(buf_slice(bytes), &state()->cluster, world.index, &restored),
                     ERR_OK);
    struct buf *again = cm_state_snapshot(restored);
    ck_assert(restored->retired_copies.count == 1 &&
              slice_equal(buf_slice(bytes), buf_slice(again)));
    cm_state_clear_retired_copies(restored);
    struct buf *without = cm_state_snapshot(restored);
    world_lose_leader(&world);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RESTORE, .index = world.index, .data = without});
    ck_assert_uint_eq(listed(), 0);
    world_become_leader(&world);
    run_s(1);
    ck_assert_uint_eq(listed(), replicas);
    buf_unref(bytes);
    buf_unref(again);
    buf_unref(without);
    cm_state_free(restored);
    world_release(&world);
}
END_TEST

START_TEST(orders_are_committed_together_before_any_is_given)
{
    start(4);
    uint32_t chain = drain();
    set("delete-after", 1);
    world.holds_log = true;
    ck_assert(!may_delete(chain));
    ck_assert_uint_eq(world.queue_count, 1);
    world_commit_one(&world);
    ck_assert_uint_eq(ordered(), listed());
    ck_assert(may_delete(chain));
    world_release(&world);
}
END_TEST

START_TEST(a_committed_order_is_not_given_while_the_copy_is_needed)
{
    start(4);
    uint32_t chain = drain();
    set("delete-after", 0);
    ck_assert(may_delete(chain));
    head(chain)->losses[chain] = DAMAGE;
    ck_assert(!may_delete(chain));
    head(chain)->losses[chain] = 0;
    ck_assert(may_delete(chain));
    world_lose_leader(&world);
    head(chain)->is_mute = true;
    world_become_leader(&world);
    ck_assert(!may_delete(chain));
    world_release(&world);
}
END_TEST

START_TEST(a_chain_that_lacks_a_replica_needs_its_stale_ones)
{
    start(4);
    uint32_t chain = drain();
    lose(head(chain)->id);
    set("delete-after", 0);
    run_s(2);
    ck_assert_uint_eq(world_row(&world, chain)->joiner.node, 0);
    ck_assert(!may_delete(chain));
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    expect(reply_text(), "lacks a replica");
    world_release(&world);
}
END_TEST

START_TEST(below_the_level_the_same_predicate_decides_without_a_record)
{
    const struct wire_master_info master = {
        .master = 1, .reachable = true, .features = FEATURES_RETIRED - 1};
    world_init(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_start(&world, 4, CHAINS);
    set_syncs(true);
    world.on_config = install_groups;
    world.on_beat = report_groups;
    run_s(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "data"), ERR_OK);
    ck_assert_int_eq(set_coding("data", "2+1"), ERR_OK);
    run_s(1);
    fill(GIB);
    uint32_t chain = drain();
    head(chain)->losses[chain] = DAMAGE;
    holders[1].lacking = holders[3].lacking = 1;
    run_s(2);
    set("delete-after", 0);
    run_s(2);
    ck_assert(!may_delete(chain));
    for (uint32_t i = 0; i < groups()->count; i++)
        ck_assert(!groups()->items[i].is_whole);
    head(chain)->losses[chain] = 0;
    holders[1].lacking = holders[3].lacking = 0;
    run_s(3);
    ck_assert(may_delete(chain));
    for (uint32_t i = 0; i < groups()->count; i++)
        ck_assert(groups()->items[i].is_whole);
    ck_assert_int_eq(remove_node(), ERR_OK);
    ck_assert(state()->features < FEATURES_RETIRED && state()->retired_copies.count == 0);
    world_kill(&world, DRAINED);
    world_restart(&world, DRAINED);
    expect(world_node(&world, DRAINED)->last_text, "from feature level 10 on");
    world_release(&world);
}
END_TEST

START_TEST(an_order_lapses_with_its_epoch)
{
    start(4);
    uint32_t chain = drain();
    set("delete-after", 0);
    ck_assert(may_delete(chain));
    world_node(&world, DRAINED)->old_epoch = 0;
    uint32_t member = head(chain)->id;
    lose(member);
    world_restart(&world, member);
    run_s(20);
    const struct wire_retired now = {WIRE_RETIRED_REPLICA, chain, 0,
                                     world_row(&world, chain)->epoch};
    ck_assert(!cm_retired_is_ordered(state(), known(), &now));
    ck_assert(may_delete(chain) && cm_retired_is_ordered(state(), known(), &now));
    world_release(&world);
}
END_TEST

START_TEST(a_nearly_full_disk_shortens_the_grace_period)
{
    start(4);
    uint32_t chain = drain();
    struct world_node *node = world_node(&world, DRAINED);
    node->profile = (struct wire_node_profile){.capacity = 100 * GIB, .free = GIB};
    node->data_bytes = 99 * GIB;
    run_s(30);
    ck_assert(!may_delete(chain));
    run_s(30);
    ck_assert(may_delete(chain));
    world_release(&world);
}
END_TEST

START_TEST(a_disk_that_refuses_puts_ends_the_grace_period_and_nothing_else)
{
    start(4);
    uint32_t chain = drain();
    ck_assert(!may_delete(chain));
    world_node(&world, DRAINED)->has_no_space = true;
    ck_assert(may_delete(chain));
    head(chain)->losses[chain] = DAMAGE;
    run_s(70);
    ck_assert(!may_delete(chain));
    head(chain)->losses[chain] = 0;
    run_s(1);
    ck_assert(may_delete(chain));
    lose(head(chain)->id);
    run_s(70);
    ck_assert(!may_delete(chain));
    world_release(&world);
}
END_TEST

START_TEST(a_slot_is_listed_and_ordered_and_then_forgotten)
{
    start_coded("abcdefg", "4+2");
    uint32_t slots = slots_of(DRAINED);
    uint32_t replicas = cm_state_memberships(state(), DRAINED, NULL);
    (void)drain();
    ck_assert_uint_eq(listed(), slots + replicas);
    holders[1].lacking = 1;
    run_s(2);
    set("delete-after", 0);
    run_s(3);
    ck_assert_uint_gt(listed(), replicas);
    ck_assert_uint_eq(ordered(), 0);
    holders[1].lacking = 0;
    run_s(3);
    ck_assert_uint_eq(listed(), replicas);
    for (uint32_t i = 0; i < groups()->count; i++)
        ck_assert(!groups()->items[i].is_whole);
    world_release(&world);
}
END_TEST

/* The chains are healthy, but have only stubs of the chunks that the stale replicas have. */
START_TEST(stale_replicas_stay_while_coded_data_may_be_unreadable)
{
    start_on("abcdefg");
    uint32_t chain = drain();
    ck_assert_int_eq(set_coding("data", "4+2"), ERR_OK);
    run_s(1);
    fill(GIB);
    world_node(&world, DRAINED)->stale_replicas = listed();
    holders[1].lacking = holders[3].lacking = holders[4].lacking = 1;
    run_s(2);
    set("delete-after", 0);
    ck_assert(!may_delete(chain));
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    expect(reply_text(), "coding group");

    holders[4].lacking = 0;
    holders[4].is_stalled = true;
    run_s(2);
    ck_assert(!may_delete(chain));
    holders[4].is_stalled = false;
    holders[1].lost = 1;
    run_s(2);
    ck_assert(!may_delete(chain));

    /* The other two may be waiting for the space. */
    holders[1].lost = 0;
    run_s(2);
    ck_assert(may_delete(chain));
    ck_assert_int_eq(remove_node(), ERR_OK);
    world_release(&world);
}
END_TEST

static const struct wire_retired set_aside = {WIRE_RETIRED_SET_ASIDE, 1, 7, 9};

static void gives_up(const struct world_node *node, struct wire_heartbeat *beat)
{
    beat->given_up = &set_aside;
    beat->given_up_count = node->id == DRAINED;
}

START_TEST(what_an_operator_gives_up_is_ordered_at_once)
{
    start(3);
    world.on_beat = gives_up;
    run_s(1);
    ck_assert(cm_retired_is_ordered(state(), known(), &set_aside));
    ck_assert_uint_eq(world_node(&world, DRAINED)->order_count, 1);
    world.on_beat = NULL;
    run_s(1);
    ck_assert_uint_eq(listed() + world_node(&world, DRAINED)->order_count, 0);
    world_release(&world);
}
END_TEST

/* ---- drains ---- */

START_TEST(a_master_that_starts_before_the_nodes_removes_no_drained_node)
{
    start(4);
    uint32_t chain = drain();
    ck_assert_uint_eq(status()->drains->chains, 0);
    world_kill(&world, DRAINED);
    head(chain)->losses[chain] = DAMAGE;
    run_s(2);
    world_lose_leader(&world);
    mute_all(true);
    world_become_leader(&world);
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    ck_assert_uint_gt(status()->drains->chains, 0);
    expect(notices(), "The drain of node 2 waits while chain 0 has a replica that has not");
    mute_all(false);
    run_s(1);
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    ck_assert_uint_eq(status()->drains->chains, 1);
    expect(alarms(), "has missing or corrupt data: keep its disk, and start it");
    head(chain)->losses[chain] = 0;
    run_s(1);
    ck_assert_int_eq(remove_node(), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(damage_in_a_chain_that_a_node_never_had_does_not_keep_it)
{
    start(4);
    uint32_t other = 0;
    while (cm_row_has_node(world_row(&world, other), DRAINED))
        other++;
    (void)drain();
    head(other)->losses[other] = DAMAGE;
    run_s(1);
    ck_assert_int_eq(remove_node(), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(a_drain_ends_only_when_the_running_node_has_handed_back_its_slots)
{
    start_coded("abcdefg", "4+2");
    holders[DRAINED].is_stalled = true;
    (void)drain();
    ck_assert_uint_eq(slots_of(DRAINED), 0);
    ck_assert_uint_gt(status()->drains->slots, 0);
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    holders[DRAINED].is_stalled = false;
    run_s(1);
    ck_assert_int_eq(remove_node(), ERR_OK);
    world_release(&world);
}
END_TEST

static void has_set_aside(const struct world_node *node, struct wire_heartbeat *beat)
{
    beat->set_aside.undecided = node->id == DRAINED;
}

START_TEST(a_set_aside_copy_keeps_a_drain_open_also_when_the_node_is_stopped)
{
    start(4);
    world.on_beat = has_set_aside;
    (void)drain();
    ck_assert_uint_gt(status()->drains->chains, 0);
    ck_assert_int_eq(remove_node(), ERR_INVALID);
    lose(DRAINED);
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    expect(reply_text(), "it has objects that a restore or chain restart lost");
    world.on_beat = NULL;
    world_restart(&world, DRAINED);
    run_s(2);
    ck_assert_uint_eq(status()->drains->chains, 0);
    ck_assert_int_eq(remove_node(), ERR_OK);
    world_release(&world);
}
END_TEST

/* All replicas of a chain stop, the drained node among them. Only the others return, after the
 * chain has been restarted from the node that had none. */
static void restart_a_chain_without_the_node(void)
{
    uint32_t chain = 0;
    while (!cm_row_has_node(world_row(&world, chain), DRAINED))
        chain++;
    uint32_t spare = 1;
    while (cm_row_has_node(world_row(&world, chain), spare))
        spare++;
    for (uint32_t id = 1; id <= world.node_count; id++)
        if (id != spare)
            world_kill(&world, id);
    run_s(5);
    ck_assert_int_eq(admin(WIRE_ADMIN_CHAIN_FORGET, chain, spare, ""), ERR_OK);
    run_s(5);
    for (uint32_t id = 1; id <= world.node_count; id++)
        if (id != spare && id != DRAINED)
            world_restart(&world, id);
    run_s(20);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, DRAINED, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(20);
    ck_assert_uint_eq(cm_state_memberships(state(), DRAINED, NULL), 0);
}

static void has_no_map(const struct world_node *node, struct wire_heartbeat *beat)
{
    if (node->id == DRAINED)
        beat->map_version = 0;
}

START_TEST(a_drain_ends_only_when_the_node_has_seen_every_chain_restart)
{
    start(4);
    restart_a_chain_without_the_node();
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    ck_assert_uint_gt(status()->drains->chains, 0);
    expect(notices(), "objects that a restore or chain restart lost: keep its disk, and start it");
    world.on_beat = has_no_map;
    world_restart(&world, DRAINED);
    run_s(2);
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    world.on_beat = NULL;
    run_s(2);
    lose(DRAINED);
    ck_assert_uint_eq(status()->drains->chains, 0);
    ck_assert_int_eq(remove_node(), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(a_new_leader_does_not_take_a_stopped_node_to_have_no_set_aside_copy)
{
    start(4);
    restart_a_chain_without_the_node();
    world.on_beat = has_set_aside;
    world_restart(&world, DRAINED);
    run_s(2);
    lose(DRAINED);
    struct buf *bytes = cm_state_snapshot(state());
    world_lose_leader(&world);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RESTORE, .index = world.index, .data = bytes});
    world_become_leader(&world);
    run_s(5);
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    expect(reply_text(), "objects that a restore or chain restart lost: start it and any other");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, DRAINED, WIRE_DRAIN_END, ""), ERR_OK);
    ck_assert_int_eq(remove_node(), ERR_OK);
    buf_unref(bytes);
    world_release(&world);
}
END_TEST

static uint64_t old_map; /* the drained node has no newer one; 0: it has the newest */

/* Another node reports a loss. */
static void misses_a_loss(const struct world_node *node, struct wire_heartbeat *beat)
{
    beat->unrecorded_loss = node->id == DRAINED ? 0 : 77;
    beat->given_up = &set_aside;
    beat->given_up_count = node->id == DRAINED;
    if (node->id == DRAINED && old_map != 0)
        beat->map_version = old_map;
    beat->newest_map = beat->map_version;
}

START_TEST(a_node_that_has_not_seen_a_loss_neither_discards_nor_ends_its_drain)
{
    start(4);
    restart_a_chain_without_the_node();
    world_restart(&world, DRAINED);
    run_s(2);
    ck_assert_uint_eq(status()->drains->chains, 0);
    old_map = state()->version;
    world.on_beat = misses_a_loss;
    run_s(2);
    ck_assert_uint_eq(state()->deletions.count, 1);
    ck_assert_uint_eq(world_node(&world, DRAINED)->order_count, 0);
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    old_map = 0;
    run_s(2);
    ck_assert_uint_eq(world_node(&world, DRAINED)->order_count, 1);
    ck_assert_int_eq(remove_node(), ERR_OK);
    world_release(&world);
}
END_TEST

/* ---- donors ---- */

/* The node is drained, removed and started again. Returns a chain of which it has a replica. */
static uint32_t start_removed(void)
{
    start(4);
    uint32_t chain = drain();
    ck_assert_int_eq(remove_node(), ERR_OK);
    run_s(1);
    world_kill(&world, DRAINED);
    world_restart(&world, DRAINED);
    run_s(10);
    ck_assert_ptr_null(known());
    expect(world_node(&world, DRAINED)->last_text, "no repair needs its data now");
    return chain;
}

START_TEST(a_removed_disk_returns_as_a_donor_when_a_repair_needs_it)
{
    uint32_t chain = start_removed();
    set("delete-after", 0);
    head(chain)->losses[chain] = DAMAGE;
    run_s(1);
    expect(notices(), "If you still have the disk of the removed node 2, start that node");
    run_s(10);
    ck_assert(known() != NULL && cm_node_is_donor(state(), known()));
    expect(alarms(), "Node 2 was removed, and is back as a donor");
    ck_assert_int_eq(remove_node(), ERR_BUSY);
    head(chain)->losses[chain] = 0;
    run_s(10);
    expect(notices(), "It can be removed again");
    ck_assert(!may_delete(chain));
    ck_assert_uint_eq(cm_state_memberships(state(), DRAINED, NULL), 0);
    ck_assert_int_eq(remove_node(), ERR_OK);
    run_s(10);
    ck_assert(known() == NULL && state()->retired_count == 1);
    world_release(&world);
}
END_TEST

START_TEST(a_removed_disk_is_not_turned_away_while_reports_are_missing)
{
    (void)start_removed();
    world_lose_leader(&world);
    mute_all(true);
    world_become_leader(&world);
    world_beat(&world, world_node(&world, DRAINED));
    ck_assert_int_eq(world_node(&world, DRAINED)->last_err, ERR_NOT_READY);
    world_release(&world);
}
END_TEST

START_TEST(a_removed_disk_with_a_set_aside_copy_is_admitted)
{
    (void)start_removed();
    world.on_beat = has_set_aside;
    run_s(1);
    ck_assert(known() != NULL && cm_node_is_donor(state(), known()));
    world_release(&world);
}
END_TEST

/* Like a real node, it names its replicas only in a full report. */
static void hides_replicas(const struct world_node *node, struct wire_heartbeat *beat)
{
    if (node->id == DRAINED && !beat->full_report)
        beat->chains_count = 0;
}

/* Its first heartbeat, which is a full report, is lost. */
static void start_with_replica_at(uint32_t chain, uint64_t position)
{
    struct world_node *node = world_node(&world, DRAINED);
    node->applied[chain] = node->committed[chain] = position;
    node->is_complete[chain] = true;
    node->is_cut = true;
    world_restart(&world, DRAINED);
    node->is_cut = node->is_full = false;
    run_s(2);
}

/* The removed disk is turned away with its replica at 1.`spare`, unless that is 0, and admitted at
 * 1.`needed`. */
static void judge_by_restarts(const struct wire_restart *restarts, uint32_t count, uint64_t spare,
                              uint64_t needed)
{
    uint32_t chain = start_removed();
    world_kill(&world, DRAINED);
    struct cm_state *copy = NULL;
    struct buf *bytes = cm_state_snapshot(state());
    ck_assert_int_eq(cm_state_restore(buf_slice(bytes), &state()->cluster, world.index, &copy),
                     ERR_OK);
    buf_unref(bytes);
    struct plan_row *row = &copy->chains[chain].active;
    ck_assert_uint_ge(row->epoch, restarts[count - 1].epoch);
    memcpy(row->restarts, restarts, count * sizeof *restarts);
    row->restarts_count = count;
    bytes = cm_state_snapshot(copy);
    world_lose_leader(&world);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RESTORE, .index = world.index, .data = bytes});
    world_become_leader(&world);
    world.on_beat = hides_replicas;
    run_s(2);
    if (spare != 0) {
        start_with_replica_at(chain, spare);
        expect(world_node(&world, DRAINED)->last_text, "no repair needs its data now");
        world_kill(&world, DRAINED);
    }
    start_with_replica_at(chain, needed);
    ck_assert(known() != NULL && cm_node_is_donor(state(), known()));
    buf_unref(bytes);
    cm_state_free(copy);
    world_release(&world);
}

START_TEST(a_removed_disk_is_admitted_if_its_replica_is_ahead_of_a_restart)
{
    judge_by_restarts(&(struct wire_restart){2, {1, 200}}, 1, 200, 201);
}
END_TEST

/* The first restart committed its log. Epoch 2 of the other history may have dropped the end. */
START_TEST(a_removed_disk_is_admitted_if_the_chain_went_back_to_another_history)
{
    judge_by_restarts((struct wire_restart[]){{3, {1, 200}}, {4, {2, 200}}}, 2, 0, 199);
}
END_TEST

START_TEST(an_operator_can_take_a_removed_disk_back)
{
    (void)start_removed();
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, DRAINED, WIRE_DRAIN_END, ""), ERR_BUSY);
    run_s(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, DRAINED, WIRE_DRAIN_END, ""), ERR_OK);
    ck_assert(!known()->is_draining && state()->retired_count == 0);
    world_release(&world);
}
END_TEST

/* Under `catena server` the node exits when it is refused, and is started again after 10 s. */
START_TEST(an_operator_can_take_a_removed_disk_back_between_its_attempts)
{
    (void)start_removed();
    world_kill(&world, DRAINED);
    run_s(31);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, DRAINED, WIRE_DRAIN_END, ""), ERR_NOT_FOUND);
    world_restart(&world, DRAINED);
    run_s(2);
    ck_assert_ptr_null(known());
    world_kill(&world, DRAINED);
    for (unsigned i = 0; i < 3; i++) {
        run_s(4);
        ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, DRAINED, WIRE_DRAIN_END, ""), ERR_BUSY);
    }
    world_restart(&world, DRAINED);
    run_s(2);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, DRAINED, WIRE_DRAIN_END, ""), ERR_OK);
    ck_assert(!known()->is_draining);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 9, WIRE_DRAIN_END, ""), ERR_NOT_FOUND);
    expect(reply_text(), "add its directory to its server");
    world_release(&world);
}
END_TEST

START_TEST(a_removed_disk_does_not_take_its_id_from_another_one)
{
    (void)start_removed();
    struct world_node *node = world_node(&world, DRAINED);
    const struct uuid removed = node->disk;
    const struct uuid other = world_uuid(77);
    for (unsigned i = 0; i < 2; i++) {
        lose(DRAINED);
        node->disk = i == 0 ? other : removed;
        world_restart(&world, DRAINED);
        run_s(2);
    }
    expect(node->last_text, "another disk has its id now");
    ck_assert(uuid_equal(&known()->disk, &other));
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_retired", a_replica_is_listed_while_it_has_no_role_and_is_on_the_disk,
           replicas_that_the_list_lacks_are_adopted_from_the_reports,
           orders_are_committed_together_before_any_is_given,
           a_committed_order_is_not_given_while_the_copy_is_needed, an_order_lapses_with_its_epoch,
           a_nearly_full_disk_shortens_the_grace_period,
           a_disk_that_refuses_puts_ends_the_grace_period_and_nothing_else,
           a_chain_that_lacks_a_replica_needs_its_stale_ones,
           below_the_level_the_same_predicate_decides_without_a_record,
           a_slot_is_listed_and_ordered_and_then_forgotten,
           stale_replicas_stay_while_coded_data_may_be_unreadable,
           what_an_operator_gives_up_is_ordered_at_once,
           a_master_that_starts_before_the_nodes_removes_no_drained_node,
           damage_in_a_chain_that_a_node_never_had_does_not_keep_it,
           a_drain_ends_only_when_the_running_node_has_handed_back_its_slots,
           a_removed_disk_returns_as_a_donor_when_a_repair_needs_it,
           a_removed_disk_is_not_turned_away_while_reports_are_missing,
           a_set_aside_copy_keeps_a_drain_open_also_when_the_node_is_stopped,
           a_drain_ends_only_when_the_node_has_seen_every_chain_restart,
           a_new_leader_does_not_take_a_stopped_node_to_have_no_set_aside_copy,
           a_node_that_has_not_seen_a_loss_neither_discards_nor_ends_its_drain,
           a_removed_disk_with_a_set_aside_copy_is_admitted,
           a_removed_disk_is_admitted_if_its_replica_is_ahead_of_a_restart,
           a_removed_disk_is_admitted_if_the_chain_went_back_to_another_history,
           an_operator_can_take_a_removed_disk_back,
           an_operator_can_take_a_removed_disk_back_between_its_attempts,
           a_removed_disk_does_not_take_its_id_from_another_one)
