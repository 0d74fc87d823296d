/* What the masters remember of chain-restart-from (R62). */
#include "base/contract.h"
#include "base/features.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/state/restarts.h"
#include "config_master/core/status/alarms.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

static struct world world;

/* All three disks have gone back, so the chain waits for an operator. Node 3's is at 203. */
static void lose_the_chain(void)
{
    const struct wire_master_info master = {
        .master = 1, .reachable = true, .features = FEATURES_KNOWN};
    world_init(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_start(&world, 3, 1);
    for (uint32_t i = 0; i < world.node_count; i++) {
        world.nodes[i].syncs = true;
        world.nodes[i].applied[0] = world.nodes[i].committed[0] = 500;
    }
    world_run(&world, 2500000);
    ck_assert_uint_ge(cm_core_state(world.core)->features, FEATURES_RESCUE);
    for (uint32_t id = 1; id <= 3; id++) {
        world_kill(&world, id);
        world_obituary(&world, id);
        world_node(&world, id)->applied[0] = world_node(&world, id)->committed[0] = 200 + id;
    }
    for (uint32_t id = 1; id <= 3; id++)
        world_restart(&world, id);
    world_run(&world, 3000000);
}

static void restart_from_3(void)
{
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_CHAIN_FORGET, 0, 3, "", 9);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    for (int i = 0; i < 1000 && (world_row(&world, 0)->restarts_count == 0 ||
                                 world_row(&world, 0)->members_count < 3);
         i++)
        world_run(&world, 10000);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 3);
    ck_assert_uint_eq(world_row(&world, 0)->restarts_count, 1);
}

static void report_lost_fragments(const struct world_node *node, struct wire_heartbeat *beat)
{
    static const struct wire_lost_fragments lost[] = {{.bytes = 1000}, {.chain = 7, .bytes = 1}};
    static const struct wire_coding_report report = {.lost_fragments = lost,
                                                     .lost_fragments_count = 2};
    (void)node;
    beat->coding = &report;
    beat->coding_count = 1;
}

static enum err discard_history(uint64_t conn, uint64_t chain, uint64_t epoch)
{
    world_admin(&world, conn, WIRE_ADMIN_HISTORY_DISCARD, chain, epoch, "", 0);
    return world_reply_err(&world);
}

static struct wire_lost_fragments listed_fragments(uint64_t conn)
{
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.lost_fragments_count, 1);
    return world.last_reply.u.admin_reply.lost_fragments[0];
}

START_TEST(a_lost_history_is_discarded_by_a_record_that_names_its_restart)
{
    lose_the_chain();
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    ck_assert_int_eq(discard_history(conn, 0, 0), ERR_NOT_FOUND);
    restart_from_3();
    world.on_beat = report_lost_fragments;
    world_run(&world, 200000);
    struct wire_lost_fragments lost = listed_fragments(conn);
    ck_assert(lost.bytes == 3000 && !lost.is_discarded);
    /* A restore records restarts too, so the notice must not name only the command. */
    struct slice notices = world.last_reply.u.admin_reply.notices;
    ck_assert_ptr_nonnull(memmem(notices.data, notices.length, "a restore or", 12));
    ck_assert_int_eq(discard_history(conn, UINT64_C(1) << 32, lost.epoch), ERR_NOT_FOUND);
    ck_assert_int_eq(discard_history(conn, 0, lost.epoch - 1), ERR_CONDITION);
    ck_assert_uint_eq(cm_core_state(world.core)->deletions.count, 0);
    ck_assert_int_eq(discard_history(conn, 0, lost.epoch), ERR_OK);
    ck_assert_int_eq(discard_history(conn, 0, lost.epoch), ERR_OK);
    ck_assert_uint_eq(cm_core_state(world.core)->deletions.count, 1);
    ck_assert(listed_fragments(conn).is_discarded);
    world_release(&world);
}
END_TEST

static uint32_t node_with_leftovers;

static void report_rescued(const struct world_node *node, struct wire_heartbeat *beat)
{
    static struct wire_coding_report report;
    report = (struct wire_coding_report){.map_version = beat->map_version,
                                         .is_rescued = beat->node != node_with_leftovers};
    (void)node;
    beat->coding = &report;
    beat->coding_count = 1;
}

/* R100: a resync can bring a node leftovers after it has reported that it has nothing. */
START_TEST(a_node_can_withdraw_its_report_that_it_has_nothing_to_recover)
{
    lose_the_chain();
    restart_from_3();
    world.on_beat = report_rescued;
    node_with_leftovers = 0;
    world_run(&world, 200000);
    ck_assert_uint_gt(cm_rescued_version(world.core), 0);
    node_with_leftovers = 2;
    world_run(&world, 200000);
    ck_assert_uint_eq(cm_rescued_version(world.core), 0);
    world_release(&world);
}
END_TEST

START_TEST(later_rows_a_snapshot_and_a_new_leader_keep_the_position_of_the_restart)
{
    lose_the_chain();
    restart_from_3();
    struct wire_restart restart = world_row(&world, 0)->restarts[0];
    ck_assert_uint_eq(restart.position.lsn, 203);
    ck_assert_uint_lt(restart.epoch, world_row(&world, 0)->epoch);
    const struct cm_state *state = cm_core_state(world.core);
    struct buf *snapshot = cm_state_snapshot(state);
    struct cm_state *read = NULL;
    ck_assert_int_eq(cm_state_restore(buf_slice(snapshot), &state->cluster, UINT64_MAX, &read),
                     ERR_OK);
    ck_assert_mem_eq(&read->chains[0].active.restarts[0], &restart, sizeof restart);
    cm_state_free(read);
    buf_unref(snapshot);
    world_take_over(&world);
    ck_assert_mem_eq(&world_row(&world, 0)->restarts[0], &restart, sizeof restart);
    world_release(&world);
}
END_TEST

START_TEST(a_restart_waits_until_the_node_has_reported_its_position)
{
    lose_the_chain();
    world_take_over(&world);
    world_become_leader(&world);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_CHAIN_FORGET, 0, 3, "", 8);
    ck_assert_int_eq(world_reply_err(&world), ERR_BUSY);
    world_run(&world, 300000);
    restart_from_3();
    ck_assert_uint_eq(world_row(&world, 0)->restarts[0].position.lsn, 203);
    world_release(&world);
}
END_TEST

/* The order is given while the node is silent, so it has the position of the last report. */
static void order_restart_from_silent(uint32_t node)
{
    world_node(&world, node)->is_mute = true;
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_CHAIN_FORGET, 0, node, "", 9);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    world_node(&world, node)->is_mute = false;
}

static void expect_restart_without_position(void)
{
    world_run(&world, 3000000);
    const struct plan_row *row = world_row(&world, 0);
    ck_assert_uint_gt(row->restarts_count, 0);
    ck_assert(origin_is_none(row->restarts[row->restarts_count - 1].position));
    ck_assert_uint_le(row->restarts_count, 2);
}

START_TEST(a_copy_that_became_incomplete_after_its_report_vouches_for_no_position)
{
    lose_the_chain();
    world_node(&world, 3)->is_complete[0] = false;
    order_restart_from_silent(3);
    expect_restart_without_position();
    world_release(&world);
}
END_TEST

START_TEST(a_restart_waits_until_the_node_knows_that_the_replicas_are_gone)
{
    lose_the_chain();
    uint32_t member = world_row(&world, 0)->members[0].node;
    uint32_t chosen = member == 3 ? 2 : 3;
    world_node(&world, chosen)->deaf = true;
    world_kill(&world, member);
    world_obituary(&world, member);
    world_run(&world, 300000);
    order_restart_from_silent(chosen);
    world_run(&world, 3000000);
    ck_assert_uint_eq(world_row(&world, 0)->restarts_count, 0);
    world_node(&world, chosen)->is_complete[0] = false;
    world_node(&world, chosen)->deaf = false;
    expect_restart_without_position();
    world_release(&world);
}
END_TEST

START_TEST(a_corrupt_copy_vouches_for_no_position)
{
    lose_the_chain();
    world_node(&world, 3)->is_rotten[0] = true;
    world_run(&world, 300000);
    world_node(&world, 3)->is_rotten[0] = false;
    restart_from_3();
    ck_assert(origin_is_none(world_row(&world, 0)->restarts[0].position));
    world_release(&world);
}
END_TEST

START_TEST(a_copy_on_a_node_that_has_lost_values_keeps_its_position)
{
    lose_the_chain();
    world_node(&world, 3)->is_rotten[0] = true;
    world_node(&world, 3)->losses[0] = WIRE_REPORT_UNCHECKED;
    world_run(&world, 300000);
    world_node(&world, 3)->is_rotten[0] = false;
    restart_from_3();
    ck_assert_uint_eq(world_row(&world, 0)->restarts[0].position.lsn, 203);
    world_release(&world);
}
END_TEST

START_TEST(a_chain_with_living_replicas_is_restarted_only_if_all_of_them_lack_records)
{
    lose_the_chain();
    restart_from_3();
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_CHAIN_FORGET, 0, 2, "", 10);
    ck_assert_int_eq(world_reply_err(&world), ERR_BUSY);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->is_rotten[0] = true;
    world_run(&world, 300000);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 3);
    world_admin(&world, conn, WIRE_ADMIN_CHAIN_FORGET, 0, 2, "", 20);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    world_run(&world, 3000000);
    const struct plan_row *row = world_row(&world, 0);
    ck_assert(row->members_count == 1 && row->members[0].node == 2);
    ck_assert(row->restarts_count == 2 && origin_is_none(row->restarts[1].position));
    world_release(&world);
}
END_TEST

START_TEST(the_oldest_restarts_are_merged_so_that_more_is_set_aside)
{
    struct plan_row row = {0};
    for (row.epoch = 1; row.epoch <= BOUND_RESTARTS + 1; row.epoch++)
        cm_restarts_add(&row, (struct origin){1, 10 * row.epoch});
    ck_assert_uint_eq(row.restarts_count, BOUND_RESTARTS);
    ck_assert_uint_eq(row.restarts[0].epoch, 2);
    ck_assert_uint_eq(row.restarts[0].position.lsn, 10);
    ck_assert_uint_eq(row.restarts[BOUND_RESTARTS - 1].epoch, BOUND_RESTARTS + 1);
}
END_TEST

START_TEST(a_node_that_cannot_set_its_copy_aside_makes_way_for_another_joiner)
{
    world_init(&world);
    world_start(&world, 5, 1);
    world.is_copying[0] = true;
    world_kill(&world, world_row(&world, 0)->members[0].node);
    world_run(&world, 5000000);
    uint32_t first = world_row(&world, 0)->joiner.node;
    ck_assert_uint_ne(first, 0);
    world_node(&world, first)->is_blocked[0] = true;
    world_run(&world, 3000000);
    uint32_t second = world_row(&world, 0)->joiner.node;
    ck_assert(second != 0 && second != first);
    world_node(&world, second)->is_blocked[0] = true;
    world_run(&world, 3000000);
    ck_assert_uint_eq(world_row(&world, 0)->joiner.node, 0);
    world_node(&world, first)->is_blocked[0] = false;
    world_run(&world, 3000000);
    ck_assert_uint_eq(world_row(&world, 0)->joiner.node, first);
    world_release(&world);
}
END_TEST

START_TEST(status_says_that_a_copy_waits_for_a_child_chain)
{
    struct text text;
    text_init(&text);
    world_init(&world);
    world_start(&world, 5, 1);
    world_node(&world, 4)->is_blocked[0] = world_node(&world, 4)->awaits_child = true;
    world_run(&world, 3000000);
    cm_rescue_print(world.core, &text);
    ck_assert_ptr_nonnull(
        strstr(text_cstr(&text), "node 4: a copy is set aside for a chain that has no live"));
    ck_assert_ptr_null(strstr(text_cstr(&text), "admin recover"));
    text_release(&text);
    world_release(&world);
}
END_TEST

static void report_an_unreadable_copy(const struct world_node *node, struct wire_heartbeat *beat)
{
    (void)node;
    beat->set_aside.flags = WIRE_COPY_UNREADABLE;
}

START_TEST(status_says_what_to_do_with_an_unreadable_copy)
{
    struct text text;
    text_init(&text);
    world_init(&world);
    world_start(&world, 3, 1);
    world.on_beat = report_an_unreadable_copy;
    world_run(&world, 1000000);
    cm_rescue_print(world.core, &text);
    ck_assert_ptr_nonnull(strstr(text_cstr(&text), "then catena admin discard --force"));
    text_release(&text);
    world_release(&world);
}
END_TEST

static void report_a_recovered_copy(const struct world_node *node, struct wire_heartbeat *beat)
{
    beat->set_aside.pinned_bytes = node->id == 2 ? 4096 : 0;
}

static bool status_says(const char *words)
{
    struct text text = {0};
    world_run(&world, 2000000);
    cm_rescue_print(world.core, &text);
    cm_alarms_print(world.core, &text);
    bool is_said = strstr(text_cstr(&text), words) != NULL;
    text_release(&text);
    return is_said;
}

START_TEST(status_names_a_way_out_before_a_copy_has_filled_its_disk)
{
    world_init(&world);
    world_start(&world, 3, 1);
    world.on_beat = report_a_recovered_copy;
    for (uint32_t id = 1; id <= 2; id++) {
        world_node(&world, id)->profile = (struct wire_node_profile){.capacity = 1000, .free = 300};
        world_node(&world, id)->data_bytes = 700;
    }
    ck_assert(!status_says("salvage"));
    world_node(&world, 1)->profile.free = world_node(&world, 2)->profile.free = 150;
    ck_assert(status_says("node 2: the disk is filling up") && status_says("salvage"));
    world_node(&world, 2)->has_no_space = true;
    ck_assert(status_says("refuses puts") && !status_says("delete objects"));
    world_node(&world, 1)->has_no_space = true;
    ck_assert(status_says("delete objects"));
    world_release(&world);
}
END_TEST

enum { OPEN_LOSS = WIRE_REPORT_CORRUPT | WIRE_REPORT_LOST | WIRE_REPORT_SEEKS };

/* The head of a chain of three nodes lacks records, and the tail has come back. Returns the tail.
 */
static uint32_t return_to_a_loss(void)
{
    const struct wire_master_info master = {
        .master = 1, .reachable = true, .features = FEATURES_KNOWN};
    world_init(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_start(&world, 3, 1);
    world_run(&world, 2500000);
    ck_assert_uint_ge(cm_core_state(world.core)->features, FEATURES_LOSSES);
    uint32_t tail = world_row(&world, 0)->members[2].node;
    world_node(&world, world_row(&world, 0)->members[0].node)->losses[0] = OPEN_LOSS;
    world.is_copying[0] = true;
    world_kill(&world, tail);
    world_run(&world, 3000000);
    world_restart(&world, tail);
    world_run(&world, 10000000);
    return tail;
}

static void call_spare(uint32_t node)
{
    world_node(&world, node)->losses[0] = WIRE_REPORT_SPARE;
    world_node(&world, node)->epochs[0] = world_row(&world, 0)->epoch;
}

START_TEST(a_stale_replica_joins_a_chain_with_lost_records_only_when_the_head_does_not_need_it)
{
    uint32_t stale = return_to_a_loss();
    ck_assert(world_row(&world, 0)->members_count == 2 && world_row(&world, 0)->joiner.node == 0);
    call_spare(stale);
    world_run(&world, 1000000);
    ck_assert_uint_eq(world_row(&world, 0)->joiner.node, stale);
    world_release(&world);
}
END_TEST

START_TEST(a_joiner_makes_way_for_the_declaration_of_a_loss)
{
    call_spare(return_to_a_loss());
    world_run(&world, 1000000);
    ck_assert_uint_ne(world_row(&world, 0)->joiner.node, 0);
    for (uint32_t i = 0; i < 2; i++)
        world_node(&world, world_row(&world, 0)->members[i].node)->is_rotten[0] = true;
    world_run(&world, 1000000);
    ck_assert_uint_eq(world_row(&world, 0)->joiner.node, 0);
    world_release(&world);
}
END_TEST

START_TEST(a_stale_replica_waits_until_a_restarted_head_has_said_what_it_lacks)
{
    uint32_t stale = return_to_a_loss();
    uint32_t head = world_row(&world, 0)->members[0].node;
    world_kill(&world, world_row(&world, 0)->members[1].node);
    world_run(&world, 5000000);
    world_kill(&world, head);
    world_obituary(&world, head);
    world_restart(&world, head);
    for (unsigned i = 0; i < 500; i++) {
        world_run(&world, 10000);
        ck_assert_uint_ne(world_row(&world, 0)->joiner.node, stale);
    }
    ck_assert(world_node(&world, head)->in_chain[0]);
    world_release(&world);
}
END_TEST

static void enable_level(uint32_t level)
{
    const struct wire_master_info master = {.master = 1, .reachable = true, .features = level};
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
}

static uint64_t feed_of(const char *bucket)
{
    return cm_state_bucket(cm_core_state(world.core), slice_of_text(bucket))->history;
}

/* Three watched buckets, of which "marked" is being deleted; then node 4 is ordered to restart the
 * chain. The level rises to `later_level` while the masters wait for that node. Returns how many
 * of the feeds have ended by the time that the restart is active. */
static unsigned feeds_ended_by_a_restart(uint32_t level, uint32_t later_level)
{
    static const char *const names[] = {"first", "marked", "last"};
    uint64_t before[ARRAY_COUNT(names)];
    world_init(&world);
    enable_level(level);
    world_start(&world, 3, 1);
    world_run(&world, 2500000);
    ck_assert_uint_eq(cm_core_state(world.core)->features, level);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_CREATE, 0, 0, "unwatched", 0);
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        world_admin(&world, conn, WIRE_ADMIN_BUCKET_CREATE, 0, 0, names[i], 0);
        world_admin(&world, conn, WIRE_ADMIN_BUCKET_HISTORY, 1, 0, names[i], 0);
        world_run(&world, 300000);
        before[i] = feed_of(names[i]);
        ck_assert_uint_ne(before[i], 0);
    }
    for (uint32_t id = 1; id <= 3; id++)
        world_kill(&world, id);
    world_add_node(&world, 4);
    world_run(&world, 3000000);
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_DELETE, 0, 0, "marked", 0);
    world_node(&world, 4)->is_mute = true;
    world_admin(&world, conn, WIRE_ADMIN_CHAIN_FORGET, 0, 4, "", 9);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    enable_level(later_level);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, later_level, 0, "features", 0);
    ck_assert_uint_eq(cm_core_state(world.core)->features, later_level);
    ck_assert(cm_core_state(world.core)->chains[0].has_decided);
    world_node(&world, 4)->is_mute = false;
    world_run(&world, 3000000);
    ck_assert_uint_eq(world_row(&world, 0)->members[0].node, 4);
    ck_assert_uint_eq(feed_of("unwatched"), 0);
    unsigned ended = 0;
    for (size_t i = 0; i < ARRAY_COUNT(names); i++)
        ended += feed_of(names[i]) > before[i] && feed_of(names[i]) < world_row(&world, 0)->version;
    world_release(&world);
    return ended;
}

/* R158 */
START_TEST(a_restart_that_cursors_cannot_show_ends_all_feeds_before_it_is_active)
{
    const uint32_t dated = FEATURES_CURSOR_EPOCHS;
    ck_assert_uint_eq(feeds_ended_by_a_restart(FEATURES_HISTORY, FEATURES_HISTORY), 3);
    ck_assert_uint_eq(feeds_ended_by_a_restart(FEATURES_HISTORY, dated), 3);
    ck_assert_uint_eq(feeds_ended_by_a_restart(dated - 1, dated - 1), 3);
    ck_assert_uint_eq(feeds_ended_by_a_restart(dated - 1, dated), 3);
    ck_assert_uint_eq(feeds_ended_by_a_restart(dated, dated), 0);
}
END_TEST

SUITE_MAIN("cm_rescue", a_restart_that_cursors_cannot_show_ends_all_feeds_before_it_is_active,
           a_stale_replica_joins_a_chain_with_lost_records_only_when_the_head_does_not_need_it,
           a_joiner_makes_way_for_the_declaration_of_a_loss,
           a_stale_replica_waits_until_a_restarted_head_has_said_what_it_lacks,
           a_node_that_cannot_set_its_copy_aside_makes_way_for_another_joiner,
           status_says_that_a_copy_waits_for_a_child_chain,
           status_says_what_to_do_with_an_unreadable_copy,
           status_names_a_way_out_before_a_copy_has_filled_its_disk,
           later_rows_a_snapshot_and_a_new_leader_keep_the_position_of_the_restart,
           a_lost_history_is_discarded_by_a_record_that_names_its_restart,
           a_node_can_withdraw_its_report_that_it_has_nothing_to_recover,
           a_restart_waits_until_the_node_has_reported_its_position,
           a_copy_that_became_incomplete_after_its_report_vouches_for_no_position,
           a_restart_waits_until_the_node_knows_that_the_replicas_are_gone,
           a_corrupt_copy_vouches_for_no_position,
           a_copy_on_a_node_that_has_lost_values_keeps_its_position,
           a_chain_with_living_replicas_is_restarted_only_if_all_of_them_lack_records,
           the_oldest_restarts_are_merged_so_that_more_is_set_aside)
