/* A bucket that has exactly as many objects as its quota allows (R51), in half of the worlds with
 * events. A client keeps trying to add one. Once that has been refused for a while, it stays
 * refused through every event.
 *
 * The exceptions are those of docs/reference/limits.md: a node that has just started may not know
 * the usage of a chain that is down. A restore may also go back to before the quota was set. */
#include <string.h>

#include "base/buf.h"
#include "base/hash.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/event/events.h"
#include "tests/sim/workload/workload.h"
#include "wire/admin.h"

enum { QUOTA_OBJECTS = 12, PAUSE_MAX_US = 60000, STEADY_US = 400000 };

enum step { STEP_CREATE, STEP_FILL, STEP_SET_QUOTA, STEP_ADD, STEP_REMOVE };

static struct {
    struct world *world;
    bool is_running;
    bool is_busy;
    enum step step;
    uint32_t keys; /* used so far */
    char key[16];
    struct buf *value;
    uint64_t refused_us; /* since when every put was refused while all chains served; 0: not so */
    uint64_t starts;     /* of all nodes, then */
} full;

static uint64_t count_starts(void)
{
    uint64_t starts = 0;
    for (uint32_t id = 1; id <= full.world->options.nodes; id++)
        starts += process_find(full.world, SIM_NODE, id)->generation;
    return starts;
}

static bool has_quota(void)
{
    const struct cm_state *state = verify_leader_state(full.world);
    const struct cm_bucket *bucket =
        state == NULL ? NULL : cm_state_bucket(state, slice_of_text("full"));
    return bucket != NULL && bucket->quota.objects != 0;
}

/* Then there is room, and a refusal only shows that the count lags behind a deletion. */
static bool may_have_lost_objects(void)
{
    char key[sizeof full.key];
    for (uint32_t i = 0; i < QUOTA_OBJECTS; i++)
        if (restarted_since(
                place_of("full", slice_of_text(text_format(key, sizeof key, "f-%u", i))), 0))
            return true;
    return false;
}

static void judge_put(enum err err)
{
    struct world *world = full.world;
    if (err == ERR_OK && full.refused_us != 0 && full.starts != count_starts())
        excuse_use(EXCUSE_QUOTA_AFTER_START);
    if (full.starts != count_starts() || (err == ERR_OK && !has_quota()))
        full.refused_us = 0;
    if (err == ERR_QUOTA && full.refused_us == 0 && verify_is_serving(world)) {
        full.refused_us = world->now_us;
        full.starts = count_starts();
    }
    if (err == ERR_OK && full.refused_us != 0 && world->now_us > full.refused_us + STEADY_US &&
        !any_restarted_since(full.refused_us) && !may_have_lost_objects())
        world_fail(world, "a bucket that is at its quota has taken %s", full.key);
    if (err == ERR_OK || err == ERR_OUTCOME_UNKNOWN) {
        full.refused_us = 0;
        full.step = STEP_REMOVE;
    }
}

static void take_step(struct world *world, void *subject, uint64_t number);

static void answered(void *context, const struct cl_effect *done)
{
    (void)context;
    enum err err = done->result.err;
    world_trace(full.world, "full bucket: step %d, %s: %s", (int)full.step, full.key,
                err_name(err));
    if (full.step == STEP_ADD)
        judge_put(err);
    else if (err == ERR_OK && full.step == STEP_FILL)
        full.step = ++full.keys < QUOTA_OBJECTS ? STEP_FILL : STEP_SET_QUOTA;
    else if (err == ERR_OK || err == ERR_BUCKET_EXISTS || err == ERR_NO_KEY)
        full.step = full.step == STEP_CREATE ? STEP_FILL : has_quota() ? STEP_ADD : STEP_SET_QUOTA;
    bool is_hurried = err == ERR_OK && full.step <= STEP_SET_QUOTA;
    world_plan(full.world, is_hurried ? 1 : events_draw(1, PAUSE_MAX_US), take_step, NULL, 0);
}

static void take_step(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)subject;
    (void)number;
    full.is_busy = full.is_running;
    if (!full.is_running)
        return;
    if (full.step != STEP_REMOVE)
        text_format(full.key, sizeof full.key, "f-%u",
                    full.step == STEP_ADD ? full.keys++ : full.keys);
    struct cl_submit submit = {.bucket = slice_of_text("full"), .wall_ms = 1};
    if (full.step == STEP_CREATE) {
        submit.kind = CL_OP_BUCKET_CREATE;
    } else if (full.step == STEP_SET_QUOTA) {
        submit.kind = CL_OP_ADMIN;
        submit.admin_op = WIRE_ADMIN_QUOTA_SET;
        submit.text = slice_of_text("bucket");
        submit.a = INT64_MAX;
        submit.b = QUOTA_OBJECTS;
    } else if (full.step == STEP_REMOVE) {
        submit.kind = CL_OP_DELETE;
        submit.key = slice_of_text(full.key);
    } else {
        submit.kind = CL_OP_PUT;
        submit.key = slice_of_text(full.key);
        submit.payload = full.value;
        submit.size = full.value->length;
        submit.checksum = checksum_bytes(buf_slice(full.value));
    }
    events_submit(submit, answered, NULL);
}

void full_bucket_begin(struct world *world)
{
    if (world->options.events == 0 || events_once_in(2))
        return;
    full.world = world;
    full.is_running = true;
    full.value = buf_copy(slice_of_text("one of too many"));
    take_step(world, NULL, 0);
}

void full_bucket_end(void)
{
    full.is_running = false;
}

bool full_bucket_is_idle(void)
{
    return !full.is_busy;
}

void full_bucket_release(void)
{
    buf_unref(full.value);
    memset(&full, 0, sizeof full);
}
