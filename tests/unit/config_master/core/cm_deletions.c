/* How the masters write, send and forget deletion records (R149, R150). */
#include "base/features.h"
#include "config_master/core/state/deletions.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

#define SECOND_US UINT64_C(1000000)

enum { NODES = 3, MANY = (2 * WIRE_DELETIONS_PER_PAGE) + 1 };

static struct world world;
static uint64_t conn;
static uint64_t obeyed[NODES + 1]; /* what each node reports */
static uint32_t told[NODES + 1];   /* records in the maps that it has received */

static const struct cm_state *state(void)
{
    return cm_core_state(world.core);
}

static void on_beat(const struct world_node *node, struct wire_heartbeat *beat)
{
    beat->obeyed_version = obeyed[node->id];
}

static void on_config(const struct world_node *node, const struct wire_config *config)
{
    told[node->id] += config->deletions_count;
}

static void raise_level(uint32_t level)
{
    const struct wire_master_info master = {.master = 1, .reachable = true, .features = level};
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_run(&world, 3 * SECOND_US);
    if (state()->features < level)
        world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, level, 0, "features", 0);
    ck_assert_uint_eq(state()->features, level);
}

static void begin(uint32_t level)
{
    memset(obeyed, 0, sizeof obeyed);
    memset(told, 0, sizeof told);
    world_init(&world);
    world_start(&world, NODES, 1);
    world.on_beat = on_beat;
    world.on_config = on_config;
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    raise_level(level);
}

/* Returns the answer's value. */
static uint64_t order(enum wire_admin_op op, const char *name, uint64_t a, uint64_t b)
{
    world_admin(&world, conn, op, a, b, name, 0);
    world_run(&world, SECOND_US / 2);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    return world.last_reply.u.admin_reply.value;
}

static uint64_t create_and_delete_snapshot(void)
{
    uint64_t id = order(WIRE_ADMIN_SNAPSHOT_CREATE, "data@daily", 0, 0);
    order(WIRE_ADMIN_SNAPSHOT_DELETE, "data@daily", 0, 0);
    return id;
}

static struct cm_state *copy_of(const struct cm_state *original)
{
    struct cm_state *copy = NULL;
    struct buf *bytes = cm_state_snapshot(original);
    ck_assert_int_eq(cm_state_restore(buf_slice(bytes), &original->cluster, UINT64_MAX, &copy),
                     ERR_OK);
    buf_unref(bytes);
    return copy;
}

/* Each gets a version of its own. */
static void add_records(struct cm_state *to, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        to->applied++;
        cm_deletion_add(to, (struct wire_deletion){.id = to->applied, .version = to->applied});
    }
}

START_TEST(records_are_written_from_the_feature_level_on)
{
    begin(FEATURES_DELETION_RECORDS - 1);
    uint64_t bucket = order(WIRE_ADMIN_BUCKET_CREATE, "data", 0, 0);
    uint64_t old = create_and_delete_snapshot();
    ck_assert(state()->deletions.count == 0 && state()->deletions.first_ids.index == 0);
    raise_level(FEATURES_DELETION_RECORDS);
    uint64_t id = create_and_delete_snapshot();
    order(WIRE_ADMIN_BUCKET_DELETE, "data", 0, 0);
    order(WIRE_ADMIN_BUCKET_DELETE, "data", 1, 0);
    struct cm_state *copy = copy_of(state());
    struct wire_first_ids first = copy->deletions.first_ids;
    ck_assert(old < first.index && first.index <= id && first.bucket == bucket + 1);
    ck_assert_ptr_nonnull(cm_deletion_find(copy, WIRE_DELETED_SNAPSHOT, id));
    ck_assert_ptr_nonnull(cm_deletion_find(copy, WIRE_DELETED_BUCKET, bucket));
    ck_assert_uint_eq(told[1], 2);
    cm_state_free(copy);
    world_release(&world);
}
END_TEST

START_TEST(records_stay_until_every_node_has_obeyed)
{
    begin(FEATURES_DELETION_RECORDS);
    order(WIRE_ADMIN_BUCKET_CREATE, "data", 0, 0);
    uint64_t first = state()->version;
    order(WIRE_ADMIN_BUCKET_CREATE, "more", 0, 0);
    uint64_t second = state()->version;
    struct cm_state *copy = copy_of(state());
    for (uint64_t id = 0; id < MANY; id++)
        cm_deletion_add(
            copy, (struct wire_deletion){.id = id + 9,
                                         .version = id < WIRE_DELETIONS_PER_PAGE ? first : second});
    struct buf *bytes = cm_state_snapshot(copy);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RESTORE, .index = world.index, .data = bytes});
    buf_unref(bytes);
    cm_state_free(copy);

    world_kill(&world, 1);
    world_restart(&world, 1);
    world_node(&world, 1)->map_version = 0;
    obeyed[1] = obeyed[2] = first;
    world_run(&world, 3 * SECOND_US);
    ck_assert_uint_eq(told[1], MANY); /* in the pages of a complete map */
    obeyed[3] = first - 1;
    world_run(&world, SECOND_US);
    ck_assert_uint_eq(state()->deletions.count, MANY);
    obeyed[3] = second;
    world_run(&world, SECOND_US);
    ck_assert_uint_eq(state()->deletions.count, MANY - WIRE_DELETIONS_PER_PAGE);
    ck_assert_uint_eq(state()->deletions.floor, first);
    world_release(&world);
}
END_TEST

START_TEST(at_the_limit_the_oldest_records_go)
{
    begin(FEATURES_DELETION_RECORDS);
    struct cm_state *full = copy_of(state());
    uint64_t oldest = full->applied + 1;
    add_records(full, WIRE_DELETIONS_MAX);
    struct cm_state *copy = copy_of(full);
    ck_assert_ptr_nonnull(cm_deletion_find(copy, WIRE_DELETED_BUCKET, oldest));
    add_records(copy, 1);
    ck_assert_ptr_null(cm_deletion_find(copy, WIRE_DELETED_BUCKET, oldest));
    ck_assert_uint_eq(copy->deletions.count, WIRE_DELETIONS_MAX - WIRE_DELETIONS_KEPT + 1);
    cm_state_free(copy);
    cm_state_free(full);
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_deletions", records_are_written_from_the_feature_level_on,
           records_stay_until_every_node_has_obeyed, at_the_limit_the_oldest_records_go)
