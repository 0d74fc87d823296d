/* An operator who codes the workloads' buckets, and keeps changing their policies. */
#include "base/contract.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"
#include "tests/sim/hosts.h"
#include "tests/sim/workload/work_restores.h"
#include "wire/admin.h"

enum { AGAIN_US = 200000, PAUSE_MAX_US = 9000000, MIN_BYTES_MAX = 1500, RATE_STEP = 1 << 20 };

static const char *const buckets[] = {"sim",   "archive", "versions",
                                      "topic", "again",   RESTORED_BUCKET};
static const char *const shapes[] = {"2+1", "2+2", "3+1", "3+2", "2+3", "4+1", "4+2", "3+3"};

static void trace_answer(void *context, const struct cl_effect *done)
{
    (void)context;
    world_trace(faults.world, "operator: %s %s", err_name(done->result.err), done->result.text);
}

static void set_policy(const char *bucket, const char *shape)
{
    uint64_t after_s = events_once_in(4) ? events_draw(1, 2) : 0;
    uint64_t min_bytes = events_once_in(5) ? events_draw(1, MIN_BYTES_MAX) : 1;
    world_trace(faults.world, "operator: bucket-coding %s %s --after %u --min-size %u", bucket,
                shape, (unsigned)after_s, (unsigned)min_bytes);
    events_submit((struct cl_submit){.kind = CL_OP_ADMIN,
                                     .admin_op = WIRE_ADMIN_BUCKET_CODING_SET,
                                     .bucket = slice_of_text(bucket),
                                     .text = slice_of_text(shape),
                                     .a = after_s,
                                     .b = min_bytes},
                  trace_answer, NULL);
}

/* NULL if it does not exist, or the masters have no leader. */
static const struct cm_bucket *find_bucket(struct world *world, const char *name)
{
    const struct cm_state *state = verify_leader_state(world);
    return state == NULL ? NULL : cm_state_bucket(state, slice_of_text(name));
}

/* ---- during the faults ---- */

static const char *draw_shape(const struct world *world)
{
    if (world->options.shape != NULL && !events_once_in(4))
        return world->options.shape;
    for (;;) {
        const char *shape = shapes[events_draw(0, ARRAY_COUNT(shapes) - 1)];
        if ((uint32_t)(shape[0] - '0' + shape[2] - '0') <= world->options.coding_width)
            return shape;
    }
}

static void change_policy(struct world *world, void *subject, uint64_t index)
{
    (void)subject;
    if (faults.is_over)
        return;
    const struct cm_bucket *bucket = find_bucket(world, buckets[index]);
    bool is_coded = bucket != NULL && bucket->coding.k > 0;
    /* A first policy comes at once, and is tried again while it is refused. */
    bool is_new = bucket != NULL && bucket->coding.version == 0;
    if (is_new || (bucket != NULL && events_once_in(is_coded ? 30 : 10)))
        set_policy(buckets[index], is_coded && events_once_in(3) ? "off" : draw_shape(world));
    world_plan(world, events_draw(1, 2 * AGAIN_US), change_policy, NULL, index);
}

static void throttle_or_maintain(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.is_over)
        return;
    struct cl_submit submit = {.kind = CL_OP_ADMIN};
    if (events_once_in(2)) {
        submit.admin_op = WIRE_ADMIN_SETTING_SET;
        submit.bucket = slice_of_text("coding-rate");
        submit.a = events_draw(0, 2) * RATE_STEP;
        world_trace(world, "operator: coding-rate %u", (unsigned)submit.a);
    } else {
        submit.admin_op = WIRE_ADMIN_NODE_MAINTENANCE;
        submit.a = events_pick_node()->id;
        submit.b = events_draw(1, 4);
        world_trace(world, "operator: maintenance of node %u", (unsigned)submit.a);
    }
    events_submit(submit, trace_answer, NULL);
    world_plan(world, events_draw(1, PAUSE_MAX_US), throttle_or_maintain, NULL, 0);
}

void coding_operator_begin(struct world *world)
{
    if (world->options.coding_width == 0)
        return;
    for (size_t i = 0; i < ARRAY_COUNT(buckets); i++)
        if (strcmp(buckets[i], RESTORED_BUCKET) != 0 || restores_are_on(world))
            change_policy(world, NULL, i);
    world_plan(world, events_draw(1, PAUSE_MAX_US), throttle_or_maintain, NULL, 0);
}

/* ---- afterwards ---- */

static void grace_answered(void *context, const struct cl_effect *done)
{
    if (done->result.err != ERR_OK)
        coding_end_grace(context);
}

void coding_end_grace(struct world *world)
{
    if (world->options.coding_width > 0)
        events_submit((struct cl_submit){.kind = CL_OP_ADMIN,
                                         .admin_op = WIRE_ADMIN_SETTING_SET,
                                         .bucket = slice_of_text("delete-after")},
                      grace_answered, world);
}

void coding_drop_unfit_policies(struct world *world)
{
    for (size_t i = 0; i < ARRAY_COUNT(buckets); i++) {
        const struct cm_bucket *bucket = find_bucket(world, buckets[i]);
        if (bucket != NULL && cm_shape_width(cm_policy_shape(&bucket->coding)) >
                                  hosts_stripe_width_max(world, bucket->coding.m)) {
            excuse_use(EXCUSE_UNFIT_SHAPE);
            set_policy(buckets[i], "off");
        }
    }
}

void coding_remove_donors(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    for (uint32_t id = 1; state != NULL && id <= world->options.nodes; id++) {
        const struct sim_process *node = process_find(world, SIM_NODE, id);
        bool was_removed =
            node->is_retired && (faults.nodes.node != id || faults.nodes.stage == CHORE_IDLE);
        if (!was_removed || cm_state_node(state, id) == NULL)
            continue;
        if (!node->was_donor)
            world_fail(world, "node %u is listed after its removal", id);
        world_trace(world, "operator: node %u is removed again", id);
        events_submit(
            (struct cl_submit){.kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_NODE_REMOVE, .a = id},
            trace_answer, NULL);
    }
}

static bool is_on(struct world *world, const char *name)
{
    const struct cm_bucket *bucket = find_bucket(world, name);
    return bucket != NULL && bucket->coding.k > 0;
}

bool coding_is_off(struct world *world)
{
    for (size_t i = 0; i < ARRAY_COUNT(buckets); i++)
        if (is_on(world, buckets[i]))
            return false;
    return verify_leader_state(world) != NULL;
}

static void switch_off(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    for (size_t i = 0; i < ARRAY_COUNT(buckets); i++)
        if (is_on(world, buckets[i]))
            set_policy(buckets[i], "off");
    if (!coding_is_off(world))
        world_plan(world, AGAIN_US, switch_off, NULL, 0);
}

void coding_switch_off(struct world *world)
{
    switch_off(world, NULL, 0);
}
