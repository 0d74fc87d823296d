/* Masters that were rolled back find out and stop; others never do (R152, R153). */
#include "base/contract.h"
#include "config_master/core/leader/publish.h"
#include "config_master/core/restore/restore.h"
#include "config_master/core/state/rollback.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/health.h"
#include "wire/generation.h"

enum { NODES = 4, AWAY = 4 };

/* The map on each node's disk, by node id. */
static struct {
    uint64_t version;
    uint64_t term_id;
} maps[NODES + 1];

static void store_map(const struct world_node *node, const struct wire_config *config)
{
    maps[node->id].version = config->version;
    maps[node->id].term_id = config->term_id;
}

static void present_map(const struct world_node *node, struct wire_heartbeat *beat)
{
    beat->newest_map = maps[node->id].version;
    beat->term_id = maps[node->id].term_id;
}

static const struct cm_state *state(void)
{
    return cm_core_state(world.core);
}

static void change_map(void)
{
    static unsigned count;
    char name[16];
    ck_assert_int_eq(
        admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, text_format(name, sizeof name, "bucket-%u", ++count)),
        ERR_OK);
}

static void begin(void)
{
    memset(maps, 0, sizeof maps);
    start(NODES);
    world.on_config = store_map;
    world.on_beat = present_map;
    change_map();
    ck_assert_uint_ne(maps[1].term_id, 0);
}

static void cut_nodes(bool is_cut)
{
    for (uint32_t id = 1; id < AWAY; id++)
        world_node(&world, id)->is_cut = is_cut;
}

static void roll_back(uint64_t index)
{
    for (; world.index > index; world.index--) {
        buf_unref(world.log[world.index]);
        world.log[world.index] = NULL;
    }
    world_take_over(&world);
    world.now_us += 1000;
    world_become_leader(&world);
}

static void assert_stopped(void)
{
    uint64_t index = world.index;
    uint32_t configs = world.configs;
    run_s(10);
    ck_assert_uint_eq(world.index, index);
    ck_assert_uint_eq(world.configs, configs);
    for (uint32_t id = 1; id <= NODES; id++)
        ck_assert_uint_lt(world_node(&world, id)->lease_until_us, world.now_us);
    ck_assert(strncmp(alarms(), "The masters were ROLLED BACK", 28) == 0);
    const char *rest = alarms();
    static const char *const ways[] = {"current directories", "master.backup",
                                       "catena-master --rebuild", "rolled-back off"};
    for (size_t i = 0; i < ARRAY_COUNT(ways); i++) {
        expect(rest, ways[i]);
        rest = strstr(rest, ways[i]);
    }
    static const enum wire_admin_op ops[] = {WIRE_ADMIN_BUCKET_CREATE, WIRE_ADMIN_SESSION_OPEN,
                                             WIRE_ADMIN_KEY_LIST, WIRE_ADMIN_BACKUP,
                                             WIRE_ADMIN_SETTING_SET};
    for (size_t i = 0; i < ARRAY_COUNT(ops); i++) {
        ck_assert_int_eq(admin(ops[i], 1, 0, "rebalance"), ERR_NOT_READY);
        expect(text_of(world.last_reply.u.admin_reply.text), "rolled back");
    }
}

static void assert_serving(void)
{
    run_s(3);
    ck_assert_uint_eq(cm_rollback_witness(state()), 0);
    ck_assert(world_node(&world, 1)->last_lease);
    change_map();
    ck_assert_uint_eq(maps[1].version, state()->version);
}

START_TEST(masters_stop_also_for_nodes_that_cannot_tell_and_stay_stopped)
{
    begin();
    world_node(&world, AWAY)->is_cut = true;
    uint64_t copy = world.index;
    change_map();
    roll_back(copy);
    world_beat(&world, world_node(&world, 1));
    ck_assert_uint_eq(cm_rollback_witness(state()), 1);
    cut_nodes(true);
    world_node(&world, AWAY)->is_cut = false;
    assert_stopped();
    expect(world_node(&world, AWAY)->last_text, "rolled back");
    take_over_from_a_snapshot();
    assert_stopped();
    world_release(&world);
}
END_TEST

START_TEST(status_does_not_say_how_to_end_a_stop_that_is_in_the_copy)
{
    begin();
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 1, 0, "stop"), ERR_OK);
    run_s(2);
    expect(text_of(status()->stop_text), "catena admin start");
    uint64_t copy = world.index;
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 0, 0, "stop"), ERR_OK);
    run_s(2);
    change_map();
    roll_back(copy);
    expect(text_of(status()->stop_text), "No node has reported");
    ck_assert_ptr_null(strstr(text_of(status()->stop_text), "admin start"));
    world_beat(&world, world_node(&world, 1));
    expect(text_of(status()->stop_text), "rolled back");
    ck_assert_ptr_null(strstr(text_of(status()->stop_text), "admin start"));
    world_release(&world);
}
END_TEST

START_TEST(masters_that_have_passed_the_nodes_version_are_found_out)
{
    begin();
    world_node(&world, AWAY)->is_cut = true;
    uint64_t copy = world.index;
    change_map();
    uint64_t version = maps[1].version;
    cut_nodes(true);
    roll_back(copy);
    world_node(&world, AWAY)->is_cut = false;
    run_s(3);
    change_map();
    ck_assert_uint_gt(maps[AWAY].version, version);
    cut_nodes(false);
    run_s(1);
    ck_assert_uint_eq(maps[1].version, version);
    assert_stopped();
    world_release(&world);
}
END_TEST

/* The nodes would take a request for the new bucket for one of the bucket that has its id. */
START_TEST(masters_give_no_bucket_id_before_they_have_heard_a_replica)
{
    begin();
    uint64_t copy = world.index;
    change_map();
    cut_nodes(true);
    world_node(&world, AWAY)->is_cut = true;
    roll_back(copy);
    uint64_t last_bucket = state()->last_bucket;
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "same-id"), ERR_NOT_READY);
    run_s(10);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "same-id"), ERR_NOT_READY);
    ck_assert_uint_eq(state()->last_bucket, last_bucket);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, state()->buckets[0]->name),
                     ERR_BUCKET_EXISTS);
    world_release(&world);
}
END_TEST

START_TEST(a_map_without_an_id_is_judged_by_its_version)
{
    world_init(&world);
    world_start(&world, NODES, CHAINS);
    ck_assert_uint_eq(state()->features, 0);
    uint64_t copy = world.index;
    change_map();
    ck_assert_uint_eq(state()->terms.count, 0);
    roll_back(copy);
    run_s(1);
    assert_stopped();
    world_release(&world);
}
END_TEST

/* Else a master whose memory was rolled back would give two histories one id. */
START_TEST(a_leader_that_hears_no_node_takes_a_new_id)
{
    begin();
    uint32_t terms = state()->terms.count;
    run_s(3);
    change_map();
    ck_assert_uint_eq(state()->terms.count, terms);
    cut_nodes(true);
    world_node(&world, AWAY)->is_cut = true;
    uint64_t index = world.index;
    run_s(10);
    ck_assert_uint_eq(state()->terms.count, terms + 1);
    ck_assert_uint_eq(state()->terms.items[terms].after, index);
    world_release(&world);
}
END_TEST

/* The first node that rolled-back masters hear may be one that cannot tell. */
START_TEST(a_silence_without_a_command_ends_the_id_too)
{
    begin();
    uint64_t id = maps[1].term_id;
    uint64_t index = world.index;
    world.now_us += world.options.silence_us * 3 / 4;
    world_beat(&world, world_node(&world, 1));
    ck_assert_uint_eq(world.index, index);
    change_map();
    ck_assert_uint_ne(maps[1].term_id, id);
    world_release(&world);
}
END_TEST

START_TEST(a_deposed_leader_and_a_follower_raise_no_alarm)
{
    begin();
    uint64_t version = maps[1].version;
    maps[1].version += 5; /* from the next leader */
    world.holds_log = true;
    world_beat(&world, world_node(&world, 1));
    ck_assert(!world_node(&world, 1)->last_lease);
    ck_assert_str_eq(alarms(), "");
    world_lose_leader(&world);
    world_beat(&world, world_node(&world, 1));
    ck_assert_str_eq(alarms(), "");
    ck_assert_uint_eq(world.queue_count, 1);
    world_take_over(&world); /* its proposal is lost */
    world.holds_log = false;
    maps[1].version = version;
    world_become_leader(&world);
    assert_serving();
    world_release(&world);
}
END_TEST

START_TEST(a_node_that_was_away_for_more_terms_than_are_remembered_passes)
{
    begin();
    uint64_t version = maps[AWAY].version;
    world_node(&world, AWAY)->is_cut = true;
    for (unsigned i = 0; i < CM_TERMS + 1; i++) {
        world_become_leader(&world);
        ck_assert_int_eq(admin(WIRE_ADMIN_SESSION_OPEN, 0, 0, ""), ERR_OK);
    }
    take_over_from_a_snapshot();
    ck_assert(state()->terms.count == CM_TERMS && state()->terms.floor >= version);
    world_beat(&world, world_node(&world, 1));
    change_map();
    world_node(&world, AWAY)->is_cut = false;
    assert_serving();
    ck_assert_uint_eq(maps[AWAY].version, state()->version);
    world_release(&world);
}
END_TEST

START_TEST(an_operator_overrules_a_node_that_is_wrong)
{
    begin();
    maps[AWAY].term_id ^= 2;
    run_s(1);
    expect(alarms(), "stop that node, then run `catena admin set rolled-back off`");
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 1, 0, CM_ROLLBACK_SETTING), ERR_INVALID);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 0, 0, CM_ROLLBACK_SETTING), ERR_OK);
    run_s(1);
    assert_stopped(); /* it still runs */
    world_kill(&world, AWAY);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 0, 0, CM_ROLLBACK_SETTING), ERR_OK);
    assert_serving();
    world_release(&world);
}
END_TEST

START_TEST(a_map_of_a_later_generation_stops_only_its_node)
{
    begin();
    lose(AWAY);
    maps[AWAY].version = UINT64_MAX;
    world_restart(&world, AWAY);
    run_s(3);
    ck_assert(!world_node(&world, AWAY)->last_lease);
    expect(alarms(), "node 4 was started 0 s ago and refused: its cluster map is of a later");
    world_kill(&world, AWAY);
    assert_serving();
    world_release(&world);
}
END_TEST

START_TEST(a_restore_ends_the_record_and_older_generations_pass)
{
    struct cm_state *restored = cm_state_new(&(struct uuid){{1}});
    restored->version = 50;
    cm_terms_begin(&restored->terms, 7, 0);
    ck_assert(cm_state_set_setting(restored, slice_of_text(CM_ROLLBACK_SETTING),
                                   cm_rollback_value(restored, 3)));
    ck_assert_uint_eq(cm_rollback_witness(restored), 3);
    ck_assert_int_eq(cm_map_origin(restored, 40, 9), CM_MAP_FORKED);
    restored->version = restored->founding = 60 + WIRE_GENERATION_STEP;
    ck_assert_uint_eq(cm_rollback_witness(restored), 0);
    ck_assert_int_eq(cm_map_origin(restored, 40, 9), CM_MAP_PASSES);
    cm_state_free(restored);
}
END_TEST

/* ---- the restore ---- */

static void fetch_whole_map(struct wire_message *ret_map)
{
    struct wire_message watch = {.type = WIRE_WATCH, .u.watch.request = 5};
    uint64_t conn = world_connect(&world, WIRE_ROLE_NODE, 0, 0);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RECEIVE, .conn = conn, .message = &watch});
    wire_message_copy(&world.last_config, ret_map);
}

/* The nodes tell their maps until the state is ready. `without` is 1 to give up node 1, else 0. */
static struct cm_restore *restore_from(struct buf *backup, const struct wire_message *common,
                                       const struct wire_message *of_away, uint32_t without)
{
    struct cm_restore *restore = NULL;
    ck_assert_int_eq(cm_restore_new(&world.options.cluster, buf_slice(backup), &without,
                                    without != 0, 1, &restore),
                     ERR_OK);
    struct text waits = {0};
    uint64_t foundings[NODES + 1] = {0};
    for (uint64_t now_us = 1; cm_restore_step(restore, now_us, &waits) != CM_RESTORE_READY;
         now_us += 500000) {
        ck_assert_msg(now_us < 20000000, "%s", text_cstr(&waits));
        text_clear(&waits);
        for (uint32_t id = NODES; id > without; id--) {
            const struct world_node *node = world_node(&world, id);
            const struct wire_heartbeat beat = {.node = id,
                                                .incarnation = node->incarnation,
                                                .disk = node->disk,
                                                .address = slice_of_text("host:7000"),
                                                .features = FEATURES_KNOWN,
                                                .founding = foundings[id],
                                                .stored_map = 1};
            struct wire_beat_reply reply;
            if (now_us == 1)
                cm_restore_connected(restore, id, now_us);
            cm_restore_beat(restore, &beat, now_us, &reply);
            foundings[id] = reply.founding;
            if (reply.want_map)
                cm_restore_page(restore, id, id == AWAY ? of_away : common);
        }
    }
    uint64_t index = 0;
    struct buf *founding = cm_restore_state(restore, 1, &index);
    ck_assert_ptr_nonnull(founding);
    buf_unref(founding);
    text_release(&waits);
    return restore;
}

static bool has_bucket(const struct cm_restore *restore, const char *name)
{
    return cm_state_bucket(cm_restore_result(restore), slice_of_text(name)) != NULL;
}

/* The masters lose a bucket, give its id to another one, evict replicas, and give one node a higher
 * version than the others have. */
START_TEST(a_restore_undoes_what_rolled_back_masters_did)
{
    struct wire_message common;
    struct wire_message forked;
    struct wire_message reply = {.type = WIRE_BEAT_REPLY};
    begin();
    world_node(&world, AWAY)->is_cut = true;
    uint64_t copy = world.index;
    struct buf *backups[2] = {cm_state_snapshot(state())};
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "kept"), ERR_OK);
    fetch_whole_map(&common);
    cut_nodes(true);
    roll_back(copy);
    world_node(&world, AWAY)->is_cut = false;
    world_beat(&world, world_node(&world, AWAY));
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "same-id"), ERR_OK);
    run_s(10);
    ck_assert_uint_gt(short_chains(), 0);
    world_beat(&world, world_node(&world, 1));
    backups[1] = cm_state_snapshot(state());
    fetch_whole_map(&forked);
    cm_summary_tell(state(), &reply);
    forked.u.config.summary = reply.u.beat_reply.summary;
    ck_assert_uint_gt(forked.u.config.version, common.u.config.version);

    for (size_t i = 0; i < ARRAY_COUNT(backups); i++) {
        struct cm_restore *restore = restore_from(backups[i], &common, &forked, 0);
        ck_assert(has_bucket(restore, "kept") && !has_bucket(restore, "same-id"));
        ck_assert_uint_eq(cm_rollback_witness(cm_restore_result(restore)), 0);
        for (uint32_t chain = 0; chain < CHAINS; chain++)
            ck_assert_uint_eq(cm_restore_result(restore)->chains[chain].active.members_count, 3);
        cm_restore_free(restore);
    }
    /* If the node that has shown the rollback is given up, the map of the other side counts. */
    struct cm_restore *restore = restore_from(backups[0], &forked, &forked, 1);
    ck_assert(has_bucket(restore, "same-id"));
    cm_restore_free(restore);
    buf_unref(backups[0]);
    buf_unref(backups[1]);
    wire_message_release(&common);
    wire_message_release(&forked);
    wire_message_release(&reply);
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_timeline", a_restore_undoes_what_rolled_back_masters_did,
           masters_stop_also_for_nodes_that_cannot_tell_and_stay_stopped,
           status_does_not_say_how_to_end_a_stop_that_is_in_the_copy,
           masters_that_have_passed_the_nodes_version_are_found_out,
           masters_give_no_bucket_id_before_they_have_heard_a_replica,
           a_map_without_an_id_is_judged_by_its_version, a_leader_that_hears_no_node_takes_a_new_id,
           a_silence_without_a_command_ends_the_id_too,
           a_deposed_leader_and_a_follower_raise_no_alarm,
           a_node_that_was_away_for_more_terms_than_are_remembered_passes,
           an_operator_overrules_a_node_that_is_wrong,
           a_map_of_a_later_generation_stops_only_its_node,
           a_restore_ends_the_record_and_older_generations_pass)
