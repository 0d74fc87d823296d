/* Masters that are rebuilt without a backup: from the nodes alone, or with the state of a master
 * that was rolled back (R154, R155). */
#include "base/features.h"
#include "base/paused.h"
#include "base/sections.h"
#include "config_master/core/leader/publish.h"
#include "config_master/core/restore/restore.h"
#include "config_master/core/state/restore_pause.h"
#include "config_master/core/state/summary.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/restore/old_cluster.h"

#define NOW_MS UINT64_C(4000000000000) /* the new master's clock is decades ahead */
#define POLICY_AND_RULE slice_of("\1\4\0\0\0\1r\13\0\0\0\2{}", 14)

enum { BEAT_US = 100000, ENOUGH_US = 20000000, SECTION_POLICY = 11, CLOCK_MS = 1000000 };

static struct old_cluster old;
static struct cm_restore *restore;
static struct wire_message summary;
static struct text text;
static uint64_t now_us = 1000000;
static uint64_t foundings[WORLD_NODES + 1];
static unsigned gone; /* a bit for each node that does not connect */

static void set_up_at(uint32_t level)
{
    const struct wire_master_info master = {.master = 1, .reachable = true, .features = level};
    old_cluster_init(&old);
    world_step(&old.world, &(struct cm_event){
                               .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_run(&old.world, 1000000);
    old_cluster_store_map(&old);
}

static void set_up(void)
{
    set_up_at(FEATURES_KNOWN);
}

static void tear_down(void)
{
    cm_restore_free(restore);
    wire_message_release(&summary);
    text_release(&text);
    old_cluster_release(&old);
}

static const struct cm_state *before(void)
{
    return cm_core_state(old.world.core);
}

static void store_map_and_summary(void)
{
    old_cluster_store_map(&old);
    summary = (struct wire_message){.type = WIRE_BEAT_REPLY};
    cm_summary_tell(before(), &summary);
    old.map.u.config.features = before()->features;
    old.map.u.config.summary = summary.u.beat_reply.summary;
    old.map.u.config.summary_index = summary.u.beat_reply.summary_index;
    old.map.u.config.summary_incarnation = UINT64_MAX;
}

static void send(enum wire_admin_op op, const char *name, struct buf *payload)
{
    world_admin_payload(&old.world, old.admin, op, 0, 0, name, 0, payload);
    ck_assert_int_eq(world_reply_err(&old.world), ERR_OK);
    buf_unref(payload);
}

static void create_key(const char *id)
{
    const struct wire_access_key key = {.secret = slice_of_text("long-enough")};
    struct buf *record = buf_new(wire_access_key_size(&key));
    (void)wire_access_key_put(&key, record->data);
    send(WIRE_ADMIN_KEY_CREATE, id, record);
}

static void begin(const struct buf *former, uint32_t without)
{
    cm_restore_free(restore);
    ck_assert_int_eq(cm_rebuild_new(&old.world.options.cluster, buf_slice(former), &without,
                                    without != 0, 1, &restore),
                     ERR_OK);
    for (uint32_t id = 1; id <= OLD_NODES; id++)
        if ((gone >> id & 1) == 0)
            cm_restore_connected(restore, id, now_us);
}

static void beat(uint32_t id)
{
    static bool is_report_wanted[OLD_NODES + 1];
    const struct wire_chain_report report = {.chain = 0, .applied = {1, 100 - id}};
    struct wire_heartbeat heartbeat = old_cluster_heartbeat(&old, id, foundings[id]);
    struct wire_beat_reply reply;
    heartbeat.full_report = is_report_wanted[id];
    heartbeat.chains = &report;
    heartbeat.chains_count = is_report_wanted[id];
    cm_restore_beat(restore, &heartbeat, now_us, &reply);
    is_report_wanted[id] = reply.want_full_report;
    foundings[id] = reply.founding;
    if (reply.want_map)
        cm_restore_page(restore, id, &old.map);
}

static enum cm_restore_phase run(void)
{
    enum cm_restore_phase phase = CM_RESTORE_GATHERING;
    for (uint64_t end_us = now_us + ENOUGH_US; now_us < end_us && phase < CM_RESTORE_READY;
         now_us += BEAT_US) {
        for (uint32_t id = 1; id <= OLD_NODES; id++)
            if ((gone >> id & 1) == 0)
                beat(id);
        text_clear(&text);
        phase = cm_restore_step(restore, now_us, &text);
    }
    return phase;
}

/* No node has been told to leave its former masters. */
static void assert_no_claim(enum cm_restore_phase phase, const char *words)
{
    ck_assert_int_eq(run(), phase);
    ck_assert_msg(strstr(text_cstr(&text), words) != NULL, "%s", text_cstr(&text));
    for (uint32_t id = 1; id <= OLD_NODES; id++)
        ck_assert_uint_eq(foundings[id], 0);
}

static const struct cm_state *finish(void)
{
    uint64_t index = 0;
    struct cm_state *read = NULL;
    ck_assert_int_eq(run(), CM_RESTORE_READY);
    struct buf *bytes = cm_restore_state(restore, NOW_MS, &index);
    ck_assert_ptr_nonnull(bytes);
    ck_assert_int_eq(cm_state_restore(buf_slice(bytes), &old.world.options.cluster, index, &read),
                     ERR_OK);
    cm_state_free(read);
    buf_unref(bytes);
    return cm_restore_result(restore);
}

static const struct cm_bucket *bucket_of(const struct cm_state *state, const char *name)
{
    const struct cm_bucket *bucket = cm_state_bucket(state, slice_of_text(name));
    ck_assert_ptr_nonnull(bucket);
    return bucket;
}

static void lock_bucket(void)
{
    old.world.clocks = (struct cm_clocks){.low_ms = CLOCK_MS, .high_ms = CLOCK_MS};
    old.world.admin_text = "days";
    old_cluster_admin(&old, WIRE_ADMIN_BUCKET_VERSIONING, WIRE_VERSIONING_ON, 0, "kept");
    old_cluster_admin(&old, WIRE_ADMIN_BUCKET_OBJECT_LOCK, WIRE_PROTECT_COMPLIANCE, 30, "kept");
    old.world.admin_text = NULL;
    world_run(&old.world, 2000000);
}

START_TEST(the_nodes_give_chains_buckets_settings_locks_and_revocations)
{
    set_up();
    lock_bucket();
    old_cluster_admin(&old, WIRE_ADMIN_SETTING_SET, 4321, 0, "delete-after");
    old_cluster_admin(&old, WIRE_ADMIN_CERTIFICATE_REVOKE, 0, 0, "one-certificate.");
    store_map_and_summary();
    begin(NULL, 0);
    const struct cm_state *state = finish();
    ck_assert_uint_eq(state->node_count, OLD_NODES);
    ck_assert_uint_eq(state->chain_count, OLD_CHAINS);
    ck_assert_uint_eq(state->features, before()->features);
    ck_assert_uint_eq(bucket_of(state, "kept")->id, bucket_of(before(), "kept")->id);
    ck_assert(bucket_of(state, "kept")->has_object_lock);
    ck_assert_uint_eq(bucket_of(state, "kept")->retention.days, 30);
    ck_assert_uint_le(state->time_ms, before()->time_ms);
    ck_assert_uint_gt(state->time_ms + CM_SUMMARY_TIME_MS, before()->time_ms);
    ck_assert_uint_eq(cm_state_setting(state, "delete-after", 0), 4321);
    ck_assert_uint_eq(state->trust.revocation_count, 1);
    tear_down();
}
END_TEST

START_TEST(the_new_masters_clock_ends_no_retention)
{
    set_up();
    lock_bucket();
    old_cluster_store_map(&old);
    ((struct wire_bucket_info *)old.map.u.config.buckets)->created_ms = CLOCK_MS;
    begin(NULL, 0);
    ck_assert_uint_eq(finish()->time_ms, CLOCK_MS);
    tear_down();
}
END_TEST

START_TEST(s3_is_closed_and_status_says_so)
{
    set_up();
    begin(NULL, 0);
    const struct cm_state *state = finish();
    const struct cm_bucket *bucket = bucket_of(state, "kept");
    struct slice policy = cm_bucket_section(bucket, SECTION_POLICY);
    ck_assert_uint_eq(cm_bucket_paused(bucket), 1u << PAUSED_S3);
    ck_assert_ptr_nonnull(memmem(policy.data, policy.length, "Deny", 4));
    ck_assert_ptr_nonnull(cm_state_key(state, slice_of_text(PAUSED_S3_ID)));
    ck_assert(!cm_keys_are_paused(state)); /* new keys have to work, to set the policies */
    cm_pause_print(state, &text);
    ck_assert_ptr_nonnull(strstr(text_cstr(&text), "S3 is closed"));
    tear_down();
}
END_TEST

START_TEST(an_old_state_gives_keys_quotas_and_configuration_and_all_is_paused)
{
    set_up();
    create_key("REVOKED");
    old_cluster_admin(&old, WIRE_ADMIN_BUCKET_CREATE, 0, 0, "again");
    send(WIRE_ADMIN_BUCKET_CONFIG_PUT, "kept", buf_copy(POLICY_AND_RULE));
    send(WIRE_ADMIN_BUCKET_CONFIG_PUT, "again", buf_copy(POLICY_AND_RULE));
    struct cm_state *former = NULL;
    old_cluster_back_up(&old);
    ck_assert_int_eq(
        cm_state_restore(buf_slice(old.backup), &old.world.options.cluster, UINT64_MAX, &former),
        ERR_OK);
    cm_state_bucket(former, slice_of_text("again"))->created_ms++; /* of another history */
    cm_state_bucket(former, slice_of_text("kept"))->quota.bytes = 77;
    cm_state_key_quota(former, slice_of_text("REVOKED"))->objects = 88;
    former->quotas_version = former->applied;
    struct buf *bytes = cm_state_snapshot(former);
    old_cluster_admin(&old, WIRE_ADMIN_KEY_REVOKE, 0, 0, "REVOKED");
    store_map_and_summary();
    begin(bytes, 0);
    const struct cm_state *state = finish();
    ck_assert_uint_eq(cm_state_key(state, slice_of_text("REVOKED"))->quota.objects, 88);
    ck_assert(cm_keys_are_paused(state));
    ck_assert_uint_eq(bucket_of(state, "kept")->quota.bytes, 77);
    ck_assert_uint_eq(cm_bucket_paused(bucket_of(state, "kept")),
                      1u << PAUSED_S3 | 1u << PAUSED_POLICY | 1u << PAUSED_LIFECYCLE);
    ck_assert_uint_eq(cm_bucket_paused(bucket_of(state, "again")), 1u << PAUSED_S3);
    buf_unref(bytes);
    cm_state_free(former);
    tear_down();
}
END_TEST

/* The rolled-back master has gone on by itself, past the index of the nodes' map. */
START_TEST(the_nodes_outrank_an_old_state_with_a_higher_index)
{
    set_up();
    for (char name[] = "phantom-a"; name[8] <= 'c'; name[8]++)
        old_cluster_admin(&old, WIRE_ADMIN_BUCKET_CREATE, 0, 0, name);
    old_cluster_back_up(&old);
    ck_assert_uint_gt(before()->version, old.map.u.config.version);
    begin(old.backup, 0);
    const struct cm_state *state = finish();
    ck_assert_uint_eq(state->bucket_count, 1);
    ck_assert_uint_gt(state->last_bucket, before()->applied);
    tear_down();
}
END_TEST

START_TEST(a_missing_node_is_named_and_given_up_only_on_an_order)
{
    set_up();
    gone = 1u << 2;
    begin(NULL, 0);
    assert_no_claim(CM_RESTORE_GATHERING, "node 2 is not connected. Start every node");
    begin(NULL, 2);
    const struct cm_state *state = finish();
    ck_assert_int_eq(cm_state_node(state, 2)->state, WIRE_NODE_DOWN);
    ck_assert_uint_eq(cm_state_memberships(state, 2, NULL),
                      cm_state_memberships(before(), 2, NULL));
    tear_down();
}
END_TEST

/* R164. The nodes report chain 0 only, and node 2 is further behind than node 1. */
START_TEST(a_chain_that_names_a_given_up_node_is_restarted_where_the_others_are)
{
    set_up();
    store_map_and_summary();
    gone = 1u << 3;
    begin(NULL, 3);
    const struct cm_state *state = finish();
    for (uint32_t i = 0; i < OLD_CHAINS; i++) {
        const struct plan_row *row = &state->chains[i].active;
        ck_assert_uint_eq(row->restarts_count, 1);
        ck_assert_uint_eq(row->restarts[0].epoch, state->founding + 1);
        ck_assert_uint_eq(row->restarts[0].position.epoch,
                          i == 0 ? 1 : before()->chains[i].active.epoch);
        ck_assert_uint_eq(row->restarts[0].position.lsn, i == 0 ? 98 : INT64_MAX);
    }
    tear_down();
}
END_TEST

/* R158 */
START_TEST(such_a_restart_ends_the_feeds_if_cursors_cannot_show_it)
{
    for (uint32_t level = FEATURES_CURSOR_EPOCHS - 1; level <= FEATURES_CURSOR_EPOCHS; level++) {
        set_up_at(level);
        world_admin(&old.world, old.admin, WIRE_ADMIN_BUCKET_HISTORY, 1, 0, "kept", 0);
        uint64_t history = before()->buckets[0]->history;
        ck_assert_uint_ne(history, 0);
        store_map_and_summary();
        memset(foundings, 0, sizeof foundings);
        gone = 1u << 3;
        begin(NULL, 3);
        const struct cm_state *state = finish();
        ck_assert_uint_eq(state->buckets[0]->history,
                          level < FEATURES_CURSOR_EPOCHS ? state->founding : history);
        tear_down();
        restore = NULL;
    }
}
END_TEST

START_TEST(a_chain_whose_replicas_are_all_there_is_not_restarted)
{
    set_up();
    store_map_and_summary();
    begin(NULL, OLD_NODES + 1);
    const struct cm_state *state = finish();
    for (uint32_t i = 0; i < OLD_CHAINS; i++)
        ck_assert_uint_eq(state->chains[i].active.restarts_count, 0);
    tear_down();
}
END_TEST

START_TEST(no_node_and_nodes_of_another_cluster_found_nothing)
{
    set_up();
    gone = ~0u;
    begin(old.backup, 0);
    assert_no_claim(CM_RESTORE_GATHERING, "no node of cluster");
    gone = 0;
    old.map.u.config.cluster.bytes[0] ^= 1;
    begin(NULL, 0);
    assert_no_claim(CM_RESTORE_GATHERING, "no node of cluster");
    tear_down();
}
END_TEST

START_TEST(masters_that_work_are_not_replaced)
{
    set_up();
    begin(NULL, 0);
    gone = ~0u; /* connected, but they send their heartbeats to their leader */
    assert_no_claim(CM_RESTORE_REFUSED, "follows other masters");
    tear_down();
}
END_TEST

SUITE_MAIN("cm_rebuild", the_nodes_give_chains_buckets_settings_locks_and_revocations,
           the_new_masters_clock_ends_no_retention, s3_is_closed_and_status_says_so,
           an_old_state_gives_keys_quotas_and_configuration_and_all_is_paused,
           the_nodes_outrank_an_old_state_with_a_higher_index,
           a_missing_node_is_named_and_given_up_only_on_an_order,
           a_chain_that_names_a_given_up_node_is_restarted_where_the_others_are,
           such_a_restart_ends_the_feeds_if_cursors_cannot_show_it,
           a_chain_whose_replicas_are_all_there_is_not_restarted,
           no_node_and_nodes_of_another_cluster_found_nothing, masters_that_work_are_not_replaced)
