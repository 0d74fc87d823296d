/* Masters from a backup: who has to be there, what they may still change, what comes out. */
#include <check.h>
#include <stdlib.h>

#include "base/features.h"
#include "base/paused.h"
#include "config_master/core/leader/publish.h"
#include "config_master/core/restore/restore.h"
#include "config_master/core/state/bucket_snapshots.h"
#include "config_master/core/state/restore_pause.h"
#include "config_master/core/state/schedules.h"
#include "config_master/core/state/summary.h"
#include "tests/unit/config_master/core/world.h"

#define ABOVE ((uint64_t)1 << 32)

enum { NODES = 3, CHAINS = 4, BEAT_US = 100000, MADE_MS = 777 };

/* A node as the masters that are being restored see it. */
struct node {
    uint32_t id;
    uint64_t incarnation;
    uint64_t founding;
    uint64_t stored_map;
    uint32_t build; /* the level that it knows; 0: the newest */
    bool is_away;
    bool wants_map; /* it was asked */
    bool is_slow;   /* tells no map */
};

static struct world world;
static uint64_t conn;
static struct buf *saved; /* the backup */
static struct cm_restore *restore;
static struct node nodes[NODES + 2]; /* by id */
static struct wire_message map;      /* on their disks */
static struct wire_message told_summary;
static struct text text;
static uint64_t now_us;

/* The whole map, as a node stores it. */
static void keep_map(void)
{
    struct wire_message message = {.type = WIRE_WATCH};
    message.u.watch.request = 5;
    uint64_t as_node = world_connect(&world, WIRE_ROLE_NODE, 0, 0);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RECEIVE, .conn = as_node, .message = &message});
    wire_message_release(&map);
    wire_message_copy(&world.last_config, &map);
    ck_assert_uint_eq(map.u.config.from_version, 0);
    for (uint32_t id = 1; id <= NODES + 1; id++)
        nodes[id].stored_map = map.u.config.version;
}

/* The same with what nodes store from level 6 on. */
static void keep_map_and_summary(void)
{
    const struct cm_state *state = cm_core_state(world.core);
    keep_map();
    told_summary = (struct wire_message){.type = WIRE_BEAT_REPLY};
    cm_summary_tell(state, &told_summary);
    map.u.config.features = state->features;
    map.u.config.summary = told_summary.u.beat_reply.summary;
    map.u.config.summary_index = told_summary.u.beat_reply.summary_index;
    map.u.config.summary_incarnation = UINT64_MAX;
}

static void set(const char *name, uint64_t value)
{
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, value, 0, name, 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    world_run(&world, 3000000);
}

static void bucket(enum wire_admin_op op, const char *name)
{
    world_admin(&world, conn, op, 0, 0, name, 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
}

static void configure(const char *name, struct slice document)
{
    struct buf *payload = buf_copy(document);
    world_admin_payload(&world, conn, WIRE_ADMIN_BUCKET_CONFIG_PUT, 0, 0, name, 0, payload);
    buf_unref(payload);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
}

static void begin_restore(void)
{
    cm_restore_free(restore);
    ck_assert_int_eq(cm_restore_new(&world.options.cluster, buf_slice(saved), NULL, 0, 1, &restore),
                     ERR_OK);
}

static void back_up(void)
{
    buf_unref(saved);
    saved = cm_state_snapshot(cm_core_state(world.core));
    begin_restore();
}

static void raise_level(void)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = FEATURES_KNOWN},
    };
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 1});
    world_run(&world, 1000000);
}

/* Three nodes, four chains, the buckets "one" and "two" in the backup; then "three". */
static void setup(void)
{
    world_init(&world);
    world_start(&world, NODES, CHAINS);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    bucket(WIRE_ADMIN_BUCKET_CREATE, "one");
    bucket(WIRE_ADMIN_BUCKET_CREATE, "two");
    back_up();
    bucket(WIRE_ADMIN_BUCKET_CREATE, "three");
    for (uint32_t id = 1; id <= NODES; id++)
        nodes[id] = (struct node){.id = id, .incarnation = world_node(&world, id)->incarnation};
    keep_map();
    text_init(&text);
    now_us = 1000000;
}

static void teardown(void)
{
    cm_restore_free(restore);
    buf_unref(saved);
    text_release(&text);
    wire_message_release(&map);
    wire_message_release(&told_summary);
    world_release(&world);
}

static void beat(struct node *node)
{
    struct wire_beat_reply reply;
    const struct world_node *known = world_node(&world, node->id <= NODES ? node->id : 1);
    const struct wire_heartbeat message = {
        .node = node->id,
        .incarnation = node->incarnation,
        .disk = known->disk,
        .boot = known->boot,
        .pid = known->pid,
        .address = slice_of_text("10.0.0.9:7100"),
        .features = node->build != 0 ? node->build : FEATURES_KNOWN,
        .founding = node->founding,
        .stored_map = node->stored_map,
    };
    cm_restore_beat(restore, &message, now_us, &reply);
    ck_assert_uint_eq(reply.err, ERR_OK);
    ck_assert(!reply.lease);
    ck_assert_uint_ge(reply.founding, node->founding);
    node->founding = reply.founding;
    node->wants_map = reply.want_map;
    if (reply.want_map && !node->is_slow)
        cm_restore_page(restore, node->id, &map);
}

/* All that are there send heartbeats for so long. */
static enum cm_restore_phase run(uint64_t us)
{
    enum cm_restore_phase phase = CM_RESTORE_GATHERING;
    for (uint64_t end_us = now_us + us; now_us < end_us && phase < CM_RESTORE_READY;
         now_us += BEAT_US) {
        for (uint32_t id = 1; id <= NODES + 1; id++)
            if (nodes[id].id != 0 && !nodes[id].is_away)
                beat(&nodes[id]);
        text_clear(&text);
        phase = cm_restore_step(restore, now_us, &text);
    }
    return phase;
}

static void connect_all(void)
{
    for (uint32_t id = 1; id <= NODES + 1; id++)
        if (nodes[id].id != 0 && !nodes[id].is_away)
            cm_restore_connected(restore, id, now_us);
}

static bool says(const char *words)
{
    return strstr(text_cstr(&text), words) != NULL;
}

static const struct cm_state *found(void)
{
    uint64_t index = 0;
    struct buf *state = cm_restore_state(restore, MADE_MS, &index);
    ck_assert_ptr_nonnull(state);
    struct cm_state *read = NULL;
    ck_assert_int_eq(cm_state_restore(buf_slice(state), &world.options.cluster, index, &read),
                     ERR_OK);
    ck_assert_uint_eq(read->founding, index);
    cm_state_free(read);
    buf_unref(state);
    return cm_restore_result(restore);
}

START_TEST(begins_with_the_newest_rows_and_buckets_far_above_the_old_numbers)
{
    const struct cm_state *before = cm_core_state(world.core);
    connect_all();
    ck_assert_int_eq(run(3000000), CM_RESTORE_GATHERING); /* an election may be under way */
    ck_assert_int_eq(run(9000000), CM_RESTORE_READY);
    const struct cm_state *state = found();
    ck_assert_uint_ge(state->version, before->version + ABOVE);
    ck_assert_uint_gt(state->last_session, before->last_session + ABOVE - 1);
    ck_assert_uint_ge(state->features, FEATURES_RESTORE);
    ck_assert_ptr_nonnull(cm_state_bucket(state, slice_of_text("one")));
    ck_assert_uint_eq(cm_state_bucket(state, slice_of_text("three"))->id,
                      cm_state_bucket(before, slice_of_text("three"))->id);
    for (uint32_t i = 0; i < CHAINS; i++) {
        const struct plan_row *row = &state->chains[i].active;
        ck_assert_uint_ge(row->epoch, before->chains[i].active.epoch + ABOVE);
        ck_assert_uint_eq(row->members_count, before->chains[i].active.members_count);
        ck_assert(cm_member_equal(row->members[0], before->chains[i].active.members[0]));
    }
    ck_assert_int_eq(state->nodes[0]->state, WIRE_NODE_ALIVE);
}
END_TEST

static const struct cm_state *restore_all(void)
{
    connect_all();
    ck_assert_int_eq(run(9000000), CM_RESTORE_READY);
    return found();
}

START_TEST(a_disk_that_came_back_after_the_backup_no_longer_counts_as_removed)
{
    raise_level();
    back_up();
    keep_map();
    const struct uuid gone = world_uuid(77);
    struct cm_state *old = NULL;
    ck_assert_int_eq(cm_state_restore(buf_slice(saved), &world.options.cluster, UINT64_MAX, &old),
                     ERR_OK);
    cm_state_retire(old, &gone);
    cm_state_retire(old, &world_node(&world, 1)->disk);
    buf_unref(saved);
    saved = cm_state_snapshot(old);
    cm_state_free(old);
    begin_restore();
    const struct cm_state *state = restore_all();
    ck_assert(!cm_state_is_retired(state, &world_node(&world, 1)->disk));
    ck_assert(cm_state_is_retired(state, &gone));
}
END_TEST

enum { NUMBERS = 7 };

static void list_numbers(const struct cm_state *state, uint64_t ret_numbers[NUMBERS])
{
    const uint64_t numbers[NUMBERS] = {
        state->last_session,
        state->last_bucket,
        state->version,
        state->keys_version,
        state->chains[0].active.epoch,
        cm_state_bucket(state, slice_of_text("one"))->config_version,
        cm_restore_term(state->founding),
    };
    memcpy(ret_numbers, numbers, sizeof numbers);
}

/* The nodes remember the founding number of the first restore, and nothing else of it. The second
 * restore uses the same backup (0), or an older one (1). */
START_TEST(a_second_restore_issues_no_number_of_the_first)
{
    enum { ISSUED = 1000000 }; /* of each kind, by the first restored masters */
    uint64_t first[NUMBERS];
    uint64_t second[NUMBERS];
    configure("one", slice_of_text("a document"));
    back_up();
    struct buf *older = buf_ref(saved);
    for (int i = 0; i < 5 * _i; i++)
        world_admin(&world, conn, WIRE_ADMIN_SESSION_OPEN, 0, 0, "", 0);
    back_up();
    list_numbers(restore_all(), first);
    buf_unref(saved);
    saved = older;
    begin_restore();
    list_numbers(restore_all(), second);
    for (int i = 0; i < NUMBERS; i++)
        ck_assert_msg(second[i] > first[i] + ISSUED, "number %d is issued again", i);
}
END_TEST

/* The release before added 2^32 to the backup's counters, and to the founding number. */
START_TEST(numbers_exceed_those_of_restores_by_the_release_before)
{
    const struct cm_state *before = cm_core_state(world.core);
    uint64_t restores = (uint64_t)_i;
    for (uint32_t id = 1; id <= NODES; id++)
        nodes[id].founding = before->applied + restores * ABOVE;
    const struct cm_state *state = restore_all();
    ck_assert_uint_gt(state->last_session, before->last_session + (restores + 1) * ABOVE);
    ck_assert_uint_gt(state->last_bucket, before->last_bucket + (restores + 1) * ABOVE);
    ck_assert_uint_gt(cm_restore_term(state->founding), 1000000);
}
END_TEST

START_TEST(waits_for_a_node_that_only_another_node_names)
{
    world_add_node(&world, 4);
    world_run(&world, 1000000);
    keep_map();
    connect_all();
    ck_assert_int_eq(run(20000000), CM_RESTORE_GATHERING);
    ck_assert(says("node 4 is not connected"));
    nodes[4] = (struct node){.id = 4,
                             .incarnation = world_node(&world, 4)->incarnation,
                             .stored_map = map.u.config.version};
    cm_restore_connected(restore, 4, now_us);
    ck_assert_int_eq(run(9000000), CM_RESTORE_READY);
    ck_assert_ptr_nonnull(cm_state_node(found(), 4));
}
END_TEST

START_TEST(a_node_that_is_given_up_keeps_its_places)
{
    struct buf *backup = cm_state_snapshot(cm_core_state(world.core));
    const uint32_t without = 2;
    cm_restore_free(restore);
    ck_assert_int_eq(
        cm_restore_new(&world.options.cluster, buf_slice(backup), &without, 1, 1, &restore),
        ERR_OK);
    buf_unref(backup);
    nodes[2].is_away = true;
    connect_all();
    ck_assert_int_eq(run(9000000), CM_RESTORE_READY);
    const struct cm_state *state = found();
    ck_assert_int_eq(cm_state_node(state, 2)->state, WIRE_NODE_DOWN);
    ck_assert_uint_gt(cm_state_memberships(state, 2, NULL), 0);
}
END_TEST

START_TEST(masters_that_work_are_not_replaced)
{
    nodes[3].is_away = true; /* connected, and silent here: it speaks with them */
    connect_all();
    cm_restore_connected(restore, 3, now_us);
    ck_assert_int_eq(run(9000000), CM_RESTORE_REFUSED);
    ck_assert(says("node 3 is connected, but follows other masters"));
    ck_assert_uint_eq(nodes[1].founding, 0); /* nothing was changed */
}
END_TEST

START_TEST(of_two_that_are_restored_at_once_one_gives_up)
{
    connect_all();
    while (nodes[1].founding == 0)
        ck_assert_int_lt(run(BEAT_US), CM_RESTORE_READY);
    nodes[1].founding++;
    ck_assert_int_eq(run(9000000), CM_RESTORE_REFUSED);
    ck_assert(says("restored elsewhere"));
}
END_TEST

START_TEST(a_map_counts_only_from_a_node_that_remembers_the_claim)
{
    connect_all();
    while (nodes[2].founding == 0)
        ck_assert_int_lt(run(BEAT_US), CM_RESTORE_READY);
    nodes[2].is_slow = true;
    ck_assert_int_eq(run(9000000), CM_RESTORE_CLAIMING);
    ck_assert(says("node 2 has not reported"));
    nodes[2].is_slow = false;
    /* What the old masters did until it heard of the claim. */
    bucket(WIRE_ADMIN_BUCKET_CREATE, "last");
    keep_map();
    ck_assert_int_eq(run(9000000), CM_RESTORE_READY);
    ck_assert_ptr_nonnull(cm_state_bucket(found(), slice_of_text("last")));
}
END_TEST

START_TEST(a_backup_alone_founds_nothing)
{
    for (uint32_t id = 1; id <= NODES; id++)
        nodes[id].stored_map = 0;
    connect_all();
    ck_assert_int_eq(run(9000000), CM_RESTORE_GATHERING);
    ck_assert(says("has no map on its disk"));
}
END_TEST

/* R50: chains were split after the backup. In the second life nobody has heard of the last one, but
 * somebody of the row that its parent has since then. */
START_TEST(chains_that_were_split_since_are_there)
{
    raise_level();
    world_admin(&world, conn, WIRE_ADMIN_CHAINS_SPLIT, 0, 0, "", 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    world_run(&world, 2000000);
    const struct cm_state *before = cm_core_state(world.core);
    ck_assert_uint_eq(before->chain_count, 2 * CHAINS);
    keep_map();
    if (_i == 1) {
        map.u.config.chain_count--;
        map.u.config.rows_count--;
        map.u.config.chains_wanted = 2 * CHAINS;
    }
    connect_all();
    ck_assert_int_eq(run(9000000), CM_RESTORE_READY);
    const struct cm_state *state = found();
    ck_assert_uint_eq(state->chain_count, 2 * CHAINS);
    ck_assert_uint_eq(state->chains_founded, CHAINS);
    ck_assert_uint_eq(state->chains_wanted, 0);
    for (uint32_t i = 0; i < 2 * CHAINS; i++) {
        const struct plan_row *row = &state->chains[i].active;
        ck_assert_uint_eq(row->chain, i);
        ck_assert_uint_ge(row->epoch, before->chains[i].active.epoch + ABOVE);
        ck_assert(cm_member_equal(row->members[0], before->chains[i].active.members[0]));
    }
}
END_TEST

static void lock_and_watch(const char *name)
{
    world.clocks = (struct cm_clocks){.low_ms = 1000000, .high_ms = 1000000};
    world.admin_text = "days";
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_VERSIONING, WIRE_VERSIONING_ON, 0, name, 0);
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_OBJECT_LOCK, WIRE_PROTECT_COMPLIANCE, 30, name, 0);
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_HISTORY, 1, 0, name, 0);
    world_run(&world, 2000000);
}

/* R54, R55. In the first life the backup knows of no object lock at all. */
START_TEST(object_lock_is_that_of_the_nodes_and_time_that_of_the_backup)
{
    const struct cm_state *before = cm_core_state(world.core);
    uint64_t time_ms = MADE_MS;
    raise_level();
    lock_and_watch("one");
    if (_i == 1) {
        back_up();
        time_ms = before->time_ms;
    }
    lock_and_watch("two");
    lock_and_watch("three");
    keep_map();
    connect_all();
    ck_assert_int_eq(run(9000000), CM_RESTORE_READY);
    const struct cm_state *state = found();
    ck_assert_uint_eq(state->time_ms, time_ms);
    ck_assert_uint_ge(state->features, FEATURES_OBJECT_LOCK);
    for (uint32_t i = 0; i < 3; i++) {
        ck_assert(state->buckets[i]->has_object_lock && state->buckets[i]->retention.days == 30);
        ck_assert_uint_eq(state->buckets[i]->history, before->buckets[i]->history);
    }
}
END_TEST

/* 0: by the map alone, as with nodes of level 5. 1: by the summary. */
START_TEST(settings_that_were_raised_since_the_backup_stay_raised)
{
    raise_level();
    set("replicas", 1);
    set("delete-after", 0);
    back_up();
    for (uint32_t id = 1; id <= NODES; id++)
        world_node(&world, id)->syncs = true;
    set("delete-after", 7200);
    set("replicas", 3);
    set("write-floor", 2);
    if (_i == 0)
        keep_map();
    else
        keep_map_and_summary();
    const struct cm_state *state = restore_all();
    ck_assert_uint_eq(state->replicas, 3);
    ck_assert_uint_eq(cm_state_setting(state, "replicas", 0), 3);
    ck_assert_uint_eq(cm_state_setting(state, "write-floor", 0), 2);
    ck_assert_uint_eq(cm_state_setting(state, "delete-after", 0), _i == 0 ? 600 : 7200);
    ck_assert(cm_restore_is_unchecked(restore) == (_i == 0));
}
END_TEST

START_TEST(a_backup_that_is_newer_than_the_summary_wins)
{
    raise_level();
    keep_map_and_summary();
    set("delete-after", 7200);
    back_up();
    ck_assert_uint_eq(cm_state_setting(restore_all(), "delete-after", 0), 7200);
}
END_TEST

/* The backup is of level 0. */
START_TEST(the_level_is_not_below_what_nodes_may_hold)
{
    static const struct {
        uint32_t builds[NODES];
        uint32_t stored;
        uint32_t level;
    } cases[] = {{{5, 5, 5}, 0, 5}, {{6, 4, 5}, 0, 4}, {{6, 6, 6}, 5, 5}, {{6, 6, 6}, 6, 6}};
    for (uint32_t id = 1; id <= NODES; id++)
        nodes[id].build = cases[_i].builds[id - 1];
    map.u.config.features = cases[_i].stored;
    ck_assert_uint_eq(restore_all()->features, cases[_i].level);
}
END_TEST

START_TEST(nodes_of_a_higher_level_are_not_restored)
{
    map.u.config.features = FEATURES_KNOWN + 1;
    connect_all();
    ck_assert_int_eq(run(9000000), CM_RESTORE_REFUSED);
    ck_assert(says("holds data of a feature level above"));
    ck_assert_uint_eq(nodes[1].founding, 0);
}
END_TEST

static void create_key(const char *id)
{
    const struct wire_access_key key = {.secret = slice_of_text("long-enough")};
    struct buf *record = buf_new(wire_access_key_size(&key));
    record->length = (size_t)(wire_access_key_put(&key, record->data) - record->data);
    world_admin_payload(&world, conn, WIRE_ADMIN_KEY_CREATE, 0, 0, id, 0, record);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    buf_unref(record);
}

enum { KEYS_UNCHANGED, KEYS_REVOKED, KEYS_NO_SUMMARY, KEYS_OLD_SUMMARY, KEYS_CASES };

START_TEST(keys_are_paused_unless_the_nodes_show_that_none_changed)
{
    raise_level();
    create_key("KEY1");
    back_up();
    if (_i == KEYS_REVOKED)
        bucket(WIRE_ADMIN_KEY_REVOKE, "KEY1");
    bucket(WIRE_ADMIN_BUCKET_CREATE, "four");
    keep_map_and_summary();
    if (_i == KEYS_NO_SUMMARY)
        map.u.config.summary = slice_of(NULL, 0);
    if (_i == KEYS_OLD_SUMMARY)
        map.u.config.summary_incarnation = 0;
    const struct cm_state *state = restore_all();
    ck_assert_ptr_nonnull(cm_state_key(state, slice_of_text("KEY1")));
    ck_assert(cm_keys_are_paused(state) == (_i != KEYS_UNCHANGED));
    text_clear(&text);
    cm_pause_print(state, &text);
    ck_assert(says("access keys") == (_i != KEYS_UNCHANGED));
}
END_TEST

START_TEST(certificates_stay_revoked_and_plain_connections_refused)
{
    raise_level();
    bucket(WIRE_ADMIN_CERTIFICATE_REVOKE, "one-certificate.");
    back_up();
    bucket(WIRE_ADMIN_CERTIFICATE_REVOKE, "two-certificate.");
    keep_map();
    map.u.config.tls_only = true;
    const struct cm_state *state = restore_all();
    const struct cm_trust *before = &cm_core_state(world.core)->trust;
    ck_assert_uint_eq(state->trust.revocation_count, 2);
    ck_assert_str_eq(state->trust.revocations[0].holder, before->revocations[0].holder);
    ck_assert(id128_equal(state->trust.revocations[1].serial, before->revocations[1].serial));
    ck_assert_uint_eq(state->trust.version, state->founding);
    ck_assert_uint_eq(cm_state_setting(state, CM_TLS_ONLY_SETTING, 0), 1);
}
END_TEST

START_TEST(the_committed_time_goes_on_from_that_of_the_nodes)
{
    raise_level();
    lock_and_watch("one");
    back_up();
    world_run(&world, 90000000);
    keep_map_and_summary();
    uint64_t time_ms = cm_core_state(world.core)->time_ms;
    ck_assert_uint_eq(restore_all()->time_ms, time_ms - time_ms % CM_SUMMARY_TIME_MS);
}
END_TEST

START_TEST(a_planned_stop_and_maintenance_end_with_their_masters)
{
    raise_level();
    world_admin(&world, conn, WIRE_ADMIN_NODE_MAINTENANCE, 2, 3600, "", 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    set("stop", 1);
    back_up();
    keep_map();
    const struct cm_state *state = restore_all();
    ck_assert_uint_eq(cm_state_setting(state, "stop", 0), WIRE_STOP_NONE);
    ck_assert_uint_eq(cm_state_node(state, 2)->maintenance_s, 0);
}
END_TEST

/* In the second run the document is so long that the policy's stand-in does not fit. */
START_TEST(lifecycle_rules_are_paused_in_a_document_of_any_length)
{
    static const char head[] = "\1\4\0\0\0\1r\13\0\0\0\2{}\16";
    static uint8_t document[BOUND_BUCKET_CONFIG_BYTES];
    size_t rest = _i == 0 ? 0 : sizeof document - (sizeof head - 1) - 4;
    memcpy(document, head, sizeof head - 1);
    bytes_put_u32(document + sizeof head - 1, (uint32_t)rest);
    raise_level();
    configure("one", slice_of(document, sizeof head - 1 + 4 + rest));
    back_up();
    const struct cm_state *state = restore_all();
    ck_assert_uint_eq(cm_bucket_paused(cm_state_bucket(state, slice_of_text("one"))),
                      1u << PAUSED_LIFECYCLE | (_i == 0 ? 1u << PAUSED_POLICY : 0));
}
END_TEST

/* ---- snapshots of buckets (R96) ---- */

#define CLOCK_MS UINT64_C(1700000000000)
#define LOCK_MS (CLOCK_MS + 86400000)

static enum err change_snapshot(enum wire_admin_op op, const char *name, uint64_t until_ms)
{
    world.clocks = (struct cm_clocks){.low_ms = CLOCK_MS, .high_ms = CLOCK_MS};
    world_admin(&world, conn, op, until_ms, 0, name, 0);
    world_run(&world, 300000);
    return world_reply_err(&world);
}

static const struct cm_snapshot *snapshot_in(const struct cm_state *state, const char *bucket_name,
                                             const char *name)
{
    return cm_snapshot_by_name(cm_state_bucket(state, slice_of_text(bucket_name)),
                               slice_of_text(name), 0);
}

/* In the second run the backup is newer than the nodes' maps. */
START_TEST(snapshots_and_locks_are_the_newest_known_and_holds_are_called_off)
{
    raise_level();
    ck_assert_int_eq(change_snapshot(WIRE_ADMIN_SNAPSHOT_CREATE, "one@deleted", 0), ERR_OK);
    ck_assert_int_eq(change_snapshot(WIRE_ADMIN_SNAPSHOT_CREATE, "one@locked", 0), ERR_OK);
    world.admin_text = "daily every=86400s keep=1 lock=0s\n";
    bucket(WIRE_ADMIN_SCHEDULE_SET, "two");
    world_run(&world, 1000000);
    back_up();
    ck_assert_int_eq(change_snapshot(WIRE_ADMIN_SNAPSHOT_DELETE, "one@deleted", 0), ERR_OK);
    ck_assert_int_eq(change_snapshot(WIRE_ADMIN_SNAPSHOT_LOCK, "one@locked", LOCK_MS), ERR_OK);
    bucket(WIRE_ADMIN_BUCKET_CREATE, "four");
    ck_assert_int_eq(change_snapshot(WIRE_ADMIN_SNAPSHOT_CREATE, "four@newer", 0), ERR_OK);
    world_node(&world, 1)->never_cuts = true;
    world_admin(&world, conn, WIRE_ADMIN_SNAPSHOT_CREATE, 0, 0, "one@held", 0);
    ck_assert_uint_eq(cm_core_state(world.core)->snapshots.hold_count, 1);
    if (_i == 0)
        keep_map_and_summary();
    else
        back_up();

    const struct cm_state *state = restore_all();
    ck_assert_ptr_null(snapshot_in(state, "one", "deleted"));
    ck_assert_ptr_nonnull(snapshot_in(state, "four", "newer"));
    ck_assert_uint_eq(snapshot_in(state, "one", "locked")->locked_until_ms, LOCK_MS);
    ck_assert(cm_snapshot_is_locked(state, snapshot_in(state, "one", "locked")));
    ck_assert_uint_eq(state->snapshots.live_count, 3);
    ck_assert_uint_eq(state->snapshots.hold_count, 0);
    ck_assert_uint_eq(state->deletions.count, 2); /* "deleted" and "held" */
    ck_assert_uint_eq(state->deletions.first_ids.index,
                      cm_core_state(world.core)->deletions.first_ids.index);
    uint64_t known = cm_core_state(world.core)->version;
    ck_assert(!cm_snapshot_is_in_gap(state, known) && cm_snapshot_is_in_gap(state, known + 1));
    struct cm_schedules schedules;
    cm_schedules_of(cm_state_bucket(state, slice_of_text("two")), &schedules);
    ck_assert(schedules.is_paused && schedules.count == 1);
}
END_TEST

START_TEST(the_gaps_of_earlier_restores_and_their_tombstones_stay)
{
    struct wire_snapshot_gap gaps[WIRE_SNAPSHOT_GAPS_MAX];
    for (uint64_t i = 0; i < WIRE_SNAPSHOT_GAPS_MAX; i++)
        gaps[i] = (struct wire_snapshot_gap){10 * i, 10 * i + 2};
    const struct wire_map_snapshot gone = {
        .id = 1, .state = WIRE_SNAPSHOT_GONE, .name = slice_of_text("x")};
    map.u.config.snapshot_gaps = gaps;
    map.u.config.snapshot_gaps_count = WIRE_SNAPSHOT_GAPS_MAX;
    map.u.config.snapshots = &gone;
    map.u.config.snapshots_count = 1;
    const struct cm_state *state = restore_all();
    ck_assert_uint_eq(state->snapshots.gap_count, WIRE_SNAPSHOT_GAPS_MAX);
    ck_assert(state->snapshots.gaps[0].after == 0 && state->snapshots.gaps[0].before == 12);
    ck_assert_ptr_nonnull(cm_snapshot_by_id(state, 1));
    ck_assert_uint_eq(state->snapshots.tombstone_count, 0);
}
END_TEST

/* R114. In the second run the backup is newer than the nodes' maps. */
START_TEST(coding_groups_and_policies_are_the_newest_known)
{
    raise_level();
    back_up();
    world.admin_text = "2+1";
    bucket(WIRE_ADMIN_BUCKET_CODING_SET, "one");
    world_run(&world, 1000000);
    if (_i == 0)
        keep_map_and_summary();
    else
        back_up();
    const struct cm_groups *old = &cm_core_state(world.core)->groups;
    const struct cm_state *state = restore_all();
    ck_assert_uint_eq(cm_state_bucket(state, slice_of_text("one"))->coding.k, 2);
    ck_assert_uint_eq(state->groups.live_count, 16);
    for (uint32_t i = 0; i < old->count; i++) {
        const struct cm_group *group = &state->groups.items[i];
        ck_assert(group->id == old->items[i].id && group->epoch > ABOVE && !group->is_whole);
        for (uint32_t j = 0; j < 3; j++)
            ck_assert(uuid_equal(&group->slots[j].disk, &old->items[i].slots[j].disk));
    }
}
END_TEST

START_TEST(what_a_restore_below_level_9_missed_stays_unknown_after_the_next_one)
{
    uint64_t missed = map.u.config.version + 1;
    const struct cm_state *state = restore_all();
    uint64_t later = state->founding + 1;
    ck_assert(state->features < FEATURES_CODING && state->snapshots.gap_count == 0);
    ck_assert(cm_snapshot_is_in_gap(state, missed) && !cm_snapshot_is_in_gap(state, later));
    raise_level();
    back_up();
    map.u.config.version = later;
    state = restore_all();
    ck_assert(cm_snapshot_is_in_gap(state, missed) && !cm_snapshot_is_in_gap(state, later));
    ck_assert(cm_snapshot_is_in_gap(state, later + 1));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_restore");
    TCase *tcase = tcase_create("restore");
    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, begins_with_the_newest_rows_and_buckets_far_above_the_old_numbers);
    tcase_add_loop_test(tcase, a_second_restore_issues_no_number_of_the_first, 0, 2);
    tcase_add_loop_test(tcase, numbers_exceed_those_of_restores_by_the_release_before, 1, 3);
    tcase_add_test(tcase, waits_for_a_node_that_only_another_node_names);
    tcase_add_test(tcase, a_node_that_is_given_up_keeps_its_places);
    tcase_add_test(tcase, masters_that_work_are_not_replaced);
    tcase_add_test(tcase, of_two_that_are_restored_at_once_one_gives_up);
    tcase_add_test(tcase, a_map_counts_only_from_a_node_that_remembers_the_claim);
    tcase_add_test(tcase, a_backup_alone_founds_nothing);
    tcase_add_test(tcase, a_disk_that_came_back_after_the_backup_no_longer_counts_as_removed);
    tcase_add_loop_test(tcase, chains_that_were_split_since_are_there, 0, 2);
    tcase_add_loop_test(tcase, object_lock_is_that_of_the_nodes_and_time_that_of_the_backup, 0, 2);
    tcase_add_loop_test(tcase, settings_that_were_raised_since_the_backup_stay_raised, 0, 2);
    tcase_add_test(tcase, a_backup_that_is_newer_than_the_summary_wins);
    tcase_add_loop_test(tcase, the_level_is_not_below_what_nodes_may_hold, 0, 4);
    tcase_add_test(tcase, nodes_of_a_higher_level_are_not_restored);
    tcase_add_loop_test(tcase, keys_are_paused_unless_the_nodes_show_that_none_changed, 0,
                        KEYS_CASES);
    tcase_add_test(tcase, certificates_stay_revoked_and_plain_connections_refused);
    tcase_add_test(tcase, the_committed_time_goes_on_from_that_of_the_nodes);
    tcase_add_test(tcase, a_planned_stop_and_maintenance_end_with_their_masters);
    tcase_add_loop_test(tcase, lifecycle_rules_are_paused_in_a_document_of_any_length, 0, 2);
    tcase_add_loop_test(tcase, snapshots_and_locks_are_the_newest_known_and_holds_are_called_off, 0,
                        2);
    tcase_add_test(tcase, the_gaps_of_earlier_restores_and_their_tombstones_stay);
    tcase_add_loop_test(tcase, coding_groups_and_policies_are_the_newest_known, 0, 2);
    tcase_add_test(tcase, what_a_restore_below_level_9_missed_stays_unknown_after_the_next_one);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
