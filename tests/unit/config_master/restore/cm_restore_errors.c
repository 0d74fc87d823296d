/* A restore of the masters that meets a bad backup, missing nodes, broken maps, or a cluster that
 * has changed much since the backup. cm_restore.c has the usual cases. */
#include "base/contract.h"
#include "base/features.h"
#include "config_master/core/restore/restore.h"
#include "config_master/core/state/rollback.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/restore/old_cluster.h"

enum { BEAT_US = 100000, ENOUGH_US = 9000000, MADE_MS = 777, PAGES = 2 };

static struct old_cluster old;
static struct cm_restore *restore;
static struct text waits_for;
static uint64_t now_us = 1000000;

/* How each node behaves towards the restore, by id. */
static struct {
    bool is_gone;
    uint32_t features; /* of its release; 0: of this one */
    uint64_t founding;
    const struct wire_message *pages[PAGES]; /* what it sends as its map; none: old.map */
} nodes[WORLD_NODES + 1];

static void set_up(void)
{
    memset(nodes, 0, sizeof nodes);
    restore = NULL;
    text_init(&waits_for);
    old_cluster_init(&old);
}

static void tear_down(void)
{
    cm_restore_free(restore);
    text_release(&waits_for);
    old_cluster_release(&old);
}

static void begin_without(const uint32_t *without, uint32_t count)
{
    ck_assert_int_eq(cm_restore_new(&old.world.options.cluster, buf_slice(old.backup), without,
                                    count, 1, &restore),
                     ERR_OK);
    for (uint32_t id = 1; id <= old.world.node_count; id++)
        if (!nodes[id].is_gone)
            cm_restore_connected(restore, id, now_us);
}

static void begin(void)
{
    begin_without(NULL, 0);
}

static void beat(uint32_t id)
{
    struct wire_heartbeat heartbeat = old_cluster_heartbeat(&old, id, nodes[id].founding);
    struct wire_beat_reply reply;
    if (nodes[id].features != 0)
        heartbeat.features = nodes[id].features;
    cm_restore_beat(restore, &heartbeat, now_us, &reply);
    nodes[id].founding = reply.founding;
    if (reply.want_map && nodes[id].pages[0] == NULL)
        cm_restore_page(restore, id, &old.map);
    for (unsigned i = 0; reply.want_map && i < PAGES && nodes[id].pages[i] != NULL; i++)
        cm_restore_page(restore, id, nodes[id].pages[i]);
}

static enum cm_restore_phase run(uint64_t us)
{
    enum cm_restore_phase phase = CM_RESTORE_GATHERING;
    for (uint64_t end_us = now_us + us; now_us < end_us && phase < CM_RESTORE_READY;
         now_us += BEAT_US) {
        for (uint32_t id = 1; id <= old.world.node_count; id++)
            if (!nodes[id].is_gone)
                beat(id);
        text_clear(&waits_for);
        phase = cm_restore_step(restore, now_us, &waits_for);
    }
    return phase;
}

static void assert_waits(uint64_t us, const char *words)
{
    ck_assert_int_eq(run(us), CM_RESTORE_GATHERING);
    ck_assert_msg(strstr(text_cstr(&waits_for), words) != NULL, "%s", text_cstr(&waits_for));
}

static const struct cm_state *finish(void)
{
    uint64_t index = 0;
    ck_assert_int_eq(run(ENOUGH_US), CM_RESTORE_READY);
    struct buf *snapshot = cm_restore_state(restore, MADE_MS, &index);
    ck_assert_ptr_nonnull(snapshot);
    buf_unref(snapshot);
    return cm_restore_result(restore);
}

/* The stored map with a higher version. It shares its arrays with old.map, and is not released. */
static struct wire_message newer_map(void)
{
    struct wire_message map = {.type = WIRE_CONFIG, .u.config = old.map.u.config};
    map.u.config.version++;
    return map;
}

START_TEST(a_state_that_is_cut_off_or_of_another_cluster_is_refused)
{
    set_up();
    const struct uuid other = world_uuid(98);
    struct slice state = buf_slice(old.backup);
    ck_assert_int_eq(cm_restore_new(&other, state, NULL, 0, 1, &restore), ERR_WRONG_CLUSTER);
    for (state.length--; state.length > 0; state.length /= 2)
        ck_assert_int_eq(cm_restore_new(&old.world.options.cluster, state, NULL, 0, 1, &restore),
                         ERR_CORRUPT);
    ck_assert_ptr_null(restore);
    tear_down();
}
END_TEST

START_TEST(a_node_is_missing_as_soon_as_its_connection_ends)
{
    set_up();
    begin();
    ck_assert_int_eq(run(4000000), CM_RESTORE_GATHERING);
    nodes[2].is_gone = true;
    cm_restore_disconnected(restore, 2);
    assert_waits(BEAT_US, "node 2 ");
    /* Were it still taken for connected, its silence would count as obeying other masters. */
    assert_waits(ENOUGH_US, "node 2 ");
    nodes[2].is_gone = false;
    cm_restore_connected(restore, 2, now_us);
    ck_assert_int_eq(cm_state_node(finish(), 2)->state, WIRE_NODE_ALIVE);
    tear_down();
}
END_TEST

START_TEST(a_node_whose_release_cannot_take_part_is_waited_for)
{
    set_up();
    nodes[3].features = FEATURES_RESTORE - 1;
    begin();
    assert_waits(ENOUGH_US, "node 3 runs an older release");
    nodes[3].features = 0;
    (void)finish();
    tear_down();
}
END_TEST

START_TEST(only_eight_missing_nodes_are_named)
{
    enum { MISSING = 11 };
    struct wire_node_info infos[OLD_NODES + MISSING];
    set_up();
    struct wire_message map = newer_map();
    for (uint32_t i = 0; i < ARRAY_COUNT(infos); i++)
        infos[i] = (struct wire_node_info){.node = i + 1, .incarnation = 1};
    map.u.config.nodes = infos;
    map.u.config.nodes_count = ARRAY_COUNT(infos);
    nodes[1].pages[0] = &map;
    begin();
    assert_waits(ENOUGH_US, "3 more");
    ck_assert_ptr_nonnull(strstr(text_cstr(&waits_for), "node 11 "));
    ck_assert_ptr_null(strstr(text_cstr(&waits_for), "node 12 "));

    /* With longer reasons fewer are named, so that a remedy still fits into an error. */
    for (uint32_t id = OLD_NODES + 1; id <= ARRAY_COUNT(infos); id++) {
        struct wire_heartbeat heartbeat = old_cluster_heartbeat(&old, 1, 0);
        struct wire_beat_reply reply;
        heartbeat.node = id;
        heartbeat.stored_map = 0;
        cm_restore_connected(restore, id, now_us);
        cm_restore_beat(restore, &heartbeat, now_us, &reply);
    }
    assert_waits(BEAT_US, "node 4 has no map");
    ck_assert_uint_lt(waits_for.length, 600);
    tear_down();
}
END_TEST

START_TEST(nothing_is_restored_if_all_nodes_are_given_up)
{
    static const uint32_t all[OLD_NODES] = {1, 2, 3};
    set_up();
    nodes[1].is_gone = nodes[2].is_gone = nodes[3].is_gone = true;
    begin_without(all, OLD_NODES);
    assert_waits(ENOUGH_US, "no node ");
    tear_down();
}
END_TEST

START_TEST(the_map_of_another_cluster_does_not_count)
{
    set_up();
    struct wire_message map = newer_map();
    map.u.config.cluster = world_uuid(98);
    nodes[2].pages[0] = &map;
    begin();
    assert_waits(ENOUGH_US, "node 2 ");
    nodes[2].pages[0] = NULL;
    (void)finish();
    tear_down();
}
END_TEST

START_TEST(a_map_counts_only_with_all_its_pages_in_order_and_of_one_version)
{
    set_up();
    struct wire_message first = newer_map();
    struct wire_message second = newer_map();
    const struct wire_bucket_info bucket = {.bucket = 77, .name = slice_of_text("on-page-two")};
    first.u.config.more = true;
    second.u.config = (struct wire_config){.version = first.u.config.version,
                                           .cluster = first.u.config.cluster,
                                           .page = 1,
                                           .buckets = &bucket,
                                           .buckets_count = 1};
    struct wire_message third = second;
    struct wire_message of_other_version = second;
    third.u.config.page = 2;
    of_other_version.u.config.version++;
    const struct wire_message *const broken[][PAGES] = {
        {&second}, {&first}, {&first, &third}, {&first, &of_other_version}};
    begin();
    for (size_t i = 0; i < ARRAY_COUNT(broken); i++) {
        memcpy(nodes[1].pages, broken[i], sizeof nodes[1].pages);
        assert_waits(ENOUGH_US, "node 1 ");
    }
    nodes[1].pages[1] = &second;
    const struct cm_state *state = finish();
    ck_assert_ptr_nonnull(cm_state_bucket(state, slice_of_text("kept")));
    ck_assert_uint_eq(cm_state_bucket(state, bucket.name)->id, bucket.bucket);
    tear_down();
}
END_TEST

START_TEST(impossible_nodes_and_buckets_of_a_map_are_left_out)
{
    enum { UNREGISTERED = 7 };
    struct wire_node_info infos[OLD_NODES + 2] = {[OLD_NODES] = {.node = 0, .incarnation = 1},
                                                  {.node = UNREGISTERED, .incarnation = 0}};
    set_up();
    struct wire_message map = newer_map();
    const struct wire_bucket_info buckets[] = {
        map.u.config.buckets[0],
        {.bucket = 71},
        {.bucket = 72, .name = slice_of_text("kept")},
        {.bucket = 73, .name = slice_of_text("state"), .state = UINT8_MAX},
        {.bucket = 74, .name = slice_of_text("versioning"), .versioning = UINT8_MAX},
    };
    memcpy(infos, map.u.config.nodes, OLD_NODES * sizeof *infos);
    map.u.config.nodes = infos;
    map.u.config.nodes_count = ARRAY_COUNT(infos);
    map.u.config.buckets = buckets;
    map.u.config.buckets_count = ARRAY_COUNT(buckets);
    nodes[1].pages[0] = &map;
    begin_without((uint32_t[]){UNREGISTERED}, 1);
    const struct cm_state *state = finish();
    ck_assert_uint_eq(state->node_count, OLD_NODES);
    ck_assert_uint_eq(state->bucket_count, 1);
    ck_assert_uint_eq(state->buckets[0]->id, buckets[0].bucket);
    tear_down();
}
END_TEST

START_TEST(a_bucket_that_was_deleted_and_created_again_does_not_get_its_old_configuration)
{
    set_up();
    struct buf *document = buf_copy(slice_of_text("a document"));
    world_admin_payload(&old.world, old.admin, WIRE_ADMIN_BUCKET_CONFIG_PUT, 0, 0, "kept", 0,
                        document);
    buf_unref(document);
    ck_assert_int_eq(world_reply_err(&old.world), ERR_OK);
    old_cluster_back_up(&old);
    old_cluster_store_map(&old);
    struct wire_message map = newer_map();
    struct wire_bucket_info again = map.u.config.buckets[0];
    again.bucket++;
    again.versioning = WIRE_VERSIONING_SUSPENDED;
    map.u.config.buckets = &again;
    nodes[1].pages[0] = &map;
    begin();
    const struct cm_state *state = finish();
    ck_assert_uint_eq(state->bucket_count, 1);
    ck_assert_uint_eq(state->buckets[0]->id, again.bucket);
    ck_assert_uint_eq(state->buckets[0]->config_length, 0);
    ck_assert_int_eq(state->buckets[0]->versioning, WIRE_VERSIONING_SUSPENDED);
    tear_down();
}
END_TEST

START_TEST(a_node_that_was_removed_since_the_backup_stays_removed)
{
    set_up();
    struct wire_message map = newer_map(); /* from before node 4 came, and so without it */
    (void)world_add_node(&old.world, 4);
    world_run(&old.world, 200000);
    old_cluster_back_up(&old);
    const struct cm_state *before = cm_core_state(old.world.core);
    ck_assert_uint_eq(before->node_count, OLD_NODES + 1);
    map.u.config.version = before->version + 1;
    nodes[1].pages[0] = &map;
    nodes[4].is_gone = true;
    begin();
    ck_assert_ptr_null(cm_state_node(finish(), 4));
    tear_down();
}
END_TEST

/* Its former incarnations are members of chains, and their data went with the old disk. */
START_TEST(a_disk_that_was_replaced_since_the_backup_is_not_taken_for_the_old_one)
{
    struct wire_node_info infos[OLD_NODES];
    set_up();
    struct wire_message map = newer_map();
    struct world_node *node = world_node(&old.world, 2);
    uint64_t old_incarnation = node->incarnation;
    memcpy(infos, map.u.config.nodes, sizeof infos);
    for (unsigned i = 0; i < OLD_NODES; i++) {
        if (infos[i].node != 2)
            continue;
        infos[i].disk = node->disk = world_uuid(60);
        infos[i].incarnation = node->incarnation = old_incarnation + 5;
    }
    map.u.config.nodes = infos;
    nodes[1].pages[0] = &map;
    begin();
    const struct cm_node *restored = cm_state_node(finish(), 2);
    ck_assert(uuid_equal(&restored->disk, &node->disk));
    ck_assert_uint_eq(restored->disk_since, old_incarnation + 1);
    ck_assert_int_eq(restored->state, WIRE_NODE_ALIVE);
    tear_down();
}
END_TEST

START_TEST(a_backup_from_before_there_were_chains_is_enough)
{
    set_up();
    buf_unref(old.backup);
    old.backup = buf_ref(old.first_state);
    begin();
    const struct cm_state *before = cm_core_state(old.world.core);
    const struct cm_state *state = finish();
    ck_assert_uint_eq(state->chain_count, OLD_CHAINS);
    ck_assert_uint_eq(state->node_count, OLD_NODES);
    ck_assert_uint_eq(state->replicas, before->replicas);
    for (uint32_t i = 0; i < OLD_CHAINS; i++) {
        const struct plan_row *row = &state->chains[i].active;
        ck_assert_uint_eq(row->members_count, before->chains[i].active.members_count);
        for (uint32_t k = 0; k < row->members_count; k++)
            ck_assert(cm_member_equal(row->members[k], before->chains[i].active.members[k]));
    }
    tear_down();
}
END_TEST

static struct id128 serial_of(uint32_t number)
{
    return (struct id128){1, number};
}

static bool is_revoked(const struct cm_state *state, uint32_t number)
{
    for (uint32_t i = 0; i < state->trust.revocation_count; i++)
        if (id128_equal(state->trust.revocations[i].serial, serial_of(number)))
            return true;
    return false;
}

/* The backup's list is full. Since then certificate 1 has expired, and made room for another. */
START_TEST(a_full_list_of_revocations_loses_only_what_the_nodes_no_longer_have)
{
    static struct wire_serial told[BOUND_REVOCATIONS];
    struct cm_state *full = NULL;
    set_up();
    ck_assert_int_eq(
        cm_state_restore(buf_slice(old.backup), &old.world.options.cluster, UINT64_MAX, &full),
        ERR_OK);
    full->trust.version = full->version;
    full->trust.revocation_count = BOUND_REVOCATIONS;
    for (uint32_t i = 0; i < BOUND_REVOCATIONS; i++) {
        full->trust.revocations[i] = (struct cm_revocation){.serial = serial_of(i)};
        told[i].serial = serial_of(i == 1 ? BOUND_REVOCATIONS : i);
    }
    buf_unref(old.backup);
    old.backup = cm_state_snapshot(full);
    cm_state_free(full);
    struct wire_message map = newer_map();
    map.u.config.trust_version = map.u.config.version;
    map.u.config.revoked = told;
    map.u.config.revoked_count = BOUND_REVOCATIONS;
    nodes[1].pages[0] = &map;
    begin();
    const struct cm_state *state = finish();
    for (uint32_t i = 0; i <= BOUND_REVOCATIONS; i++)
        ck_assert_int_eq(is_revoked(state, i), i != 1);
    tear_down();
}
END_TEST

enum { MARK = 7, BACKUP_EPOCH = 5 };

/* What became of chain 0 after the backup. The other chains have not changed. */
static const struct since_backup {
    uint64_t epoch;
    uint64_t restart_epoch; /* 0: the row lists no restart */
    bool has_other_member;
    bool is_level_low;   /* rows list no restarts */
    bool is_rolled_back; /* the masters, when the backup was made */
    bool is_split;
    bool keeps_mark;
} SINCE_BACKUP[] = {
    {.epoch = BACKUP_EPOCH + 2, .keeps_mark = true},
    {.epoch = BACKUP_EPOCH + 2, .restart_epoch = BACKUP_EPOCH, .keeps_mark = true},
    {.epoch = BACKUP_EPOCH + 2,
     .restart_epoch = BACKUP_EPOCH,
     .is_split = true,
     .keeps_mark = true},
    {.epoch = BACKUP_EPOCH + 2, .restart_epoch = BACKUP_EPOCH + 1},
    {.epoch = BACKUP_EPOCH + 2, .restart_epoch = BACKUP_EPOCH + 1, .is_split = true},
    {.epoch = BACKUP_EPOCH + 1, .is_level_low = true},
    {.epoch = BACKUP_EPOCH + 1, .is_rolled_back = true},
    {.epoch = BACKUP_EPOCH, .has_other_member = true, .is_rolled_back = true},
};

static void back_up_with_marks(const struct since_backup *since)
{
    struct cm_state *state = NULL;
    ck_assert_int_eq(
        cm_state_restore(buf_slice(old.backup), &old.world.options.cluster, UINT64_MAX, &state),
        ERR_OK);
    state->features = since->is_level_low ? FEATURES_RESCUE - 1 : FEATURES_RESCUE;
    struct cm_chain *chain = &state->chains[0];
    chain->active.epoch = chain->reader_epochs[chain->active.members_count - 1] = BACKUP_EPOCH;
    for (uint32_t i = 0; i < OLD_CHAINS; i++)
        state->chains[i].mark = MARK;
    if (since->is_rolled_back)
        (void)cm_state_set_setting(state, slice_of_text(CM_ROLLBACK_SETTING),
                                   cm_rollback_value(state, 1));
    buf_unref(old.backup);
    old.backup = cm_state_snapshot(state);
    cm_state_free(state);
}

static void assert_marks_after(const struct since_backup *since)
{
    struct wire_row rows[OLD_CHAINS];
    const struct wire_restart restart = {.epoch = since->restart_epoch};
    set_up();
    back_up_with_marks(since);
    struct wire_message map = newer_map();
    memcpy(rows, map.u.config.rows, sizeof rows);
    ck_assert_uint_eq(rows[0].chain, 0);
    rows[0].epoch = since->epoch;
    rows[0].restarts = &restart;
    rows[0].restarts_count = restart.epoch == 0 ? 0 : 1;
    rows[0].members_count -= since->has_other_member ? 1 : 0;
    rows[0].splits = since->is_split ? 1 : 0;
    map.u.config.rows = rows;
    map.u.config.chains_founded = OLD_CHAINS;
    for (uint32_t id = 1; id <= OLD_NODES; id++)
        nodes[id].pages[0] = &map;
    begin();
    const struct cm_state *state = finish();
    ck_assert_uint_eq(state->chain_count, OLD_CHAINS + rows[0].splits);
    for (uint32_t i = 0; i < state->chain_count; i++)
        ck_assert_msg(state->chains[i].mark ==
                          (since->keeps_mark || i % OLD_CHAINS != 0 ? MARK : 0),
                      "case %td, chain %u", since - SINCE_BACKUP, i);
    tear_down();
}

/* R34: with the watermark of another history, every disk would count as rolled back. */
START_TEST(a_watermark_stays_only_if_the_chain_continues_the_history_of_the_backup)
{
    for (size_t i = 0; i < ARRAY_COUNT(SINCE_BACKUP); i++)
        assert_marks_after(&SINCE_BACKUP[i]);
}
END_TEST

SUITE_MAIN("cm_restore_errors", a_state_that_is_cut_off_or_of_another_cluster_is_refused,
           a_node_is_missing_as_soon_as_its_connection_ends,
           a_node_whose_release_cannot_take_part_is_waited_for, only_eight_missing_nodes_are_named,
           nothing_is_restored_if_all_nodes_are_given_up, the_map_of_another_cluster_does_not_count,
           a_map_counts_only_with_all_its_pages_in_order_and_of_one_version,
           impossible_nodes_and_buckets_of_a_map_are_left_out,
           a_bucket_that_was_deleted_and_created_again_does_not_get_its_old_configuration,
           a_node_that_was_removed_since_the_backup_stays_removed,
           a_disk_that_was_replaced_since_the_backup_is_not_taken_for_the_old_one,
           a_backup_from_before_there_were_chains_is_enough,
           a_full_list_of_revocations_loses_only_what_the_nodes_no_longer_have,
           a_watermark_stays_only_if_the_chain_continues_the_history_of_the_backup)
