/* Each occurrence takes the next step in the life of a coded object. Slow disks stretch the step,
 * and a random delay varies the moment of the cut within it. */
#include "base/system/clock.h"
#include "tools/chaos/nemesis/coding/coded_set.h"
#include "tools/chaos/nemesis/corruption.h"
#include "tools/chaos/nemesis/nemesis.h"

enum step { STEP_BEGIN, STEP_SEND, STEP_RELEASE, STEP_REBUILD, STEP_DECODE, STEP_DELETE, STEPS };

enum {
    SLOWEST_US = 60000,
    JITTER_US = 200000,
    PURGE_GRACE_US = 5000000,
    DELETE_JITTER_US = 2000000,
    WRITE_LIMIT_US = 10000000,
    POLL_US = 60000,
};

static const char *const moments[STEPS] = {
    [STEP_BEGIN] = "as coding begins",
    [STEP_SEND] = "while fragments are written",
    [STEP_RELEASE] = "after replicas are released",
    [STEP_REBUILD] = "during a rebuild",
    [STEP_DECODE] = "while objects return to replicas",
    [STEP_DELETE] = "while fragments are deleted",
};

static struct coded_set set = {.bucket = "chaos-power-cut-coding"};
static struct host *holders[RIG_CODING_M];
static enum step step = STEPS - 1;

static bool prepare(struct rig *rig)
{
    step = (step + 1) % STEPS;
    if (step <= STEP_RELEASE)
        return coded_set_convert(rig, &set, RIG_SHAPE_OFF);
    return coded_set_expect_healed(rig, &set) && coded_set_draw_holders(rig, holders);
}

/* How often the first bytes of the largest object are on the disks. */
static uint32_t count_copies(struct rig *rig)
{
    const struct piece piece = {.object = &set.objects[CODED_SET_OBJECTS - 1], .kind = PIECE_CHUNK};
    return piece_search_nodes(rig, &piece, false);
}

static void convert_until_written(struct rig *rig, struct catena_shape shape)
{
    uint32_t before = count_copies(rig);
    uint64_t until_us = clock_monotonic_us() + WRITE_LIMIT_US;
    bool goes_on = rig_set_coding(rig, set.bucket, shape, 0);
    while (goes_on && count_copies(rig) <= before && clock_monotonic_us() < until_us)
        goes_on = rig_wait(rig, POLL_US);
}

static bool is_rebuilding(struct rig *rig, void *unused)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    (void)unused;
    return cluster != NULL && cluster->coding != NULL && cluster->coding->slots_rebuilding > 0;
}

static void enter_step(struct rig *rig)
{
    if (step == STEP_REBUILD) { /* first, because a node starts slowly on a slow disk */
        rig_kill(rig, holders[0]);
        rig_wipe_disk(rig, holders[0]);
        (void)rig_until(rig, PROBE_LIMIT_US, is_rebuilding, NULL);
    }
    rig_slow_disks(rig, SLOWEST_US);
    if (step == STEP_BEGIN)
        (void)rig_set_coding(rig, set.bucket, RIG_SHAPE, 0);
    else if (step == STEP_SEND || step == STEP_DECODE)
        convert_until_written(rig, step == STEP_SEND ? RIG_SHAPE : RIG_SHAPE_OFF);
    else if (step == STEP_RELEASE)
        (void)coded_set_convert(rig, &set, RIG_SHAPE);
    else if (step == STEP_DELETE && coded_set_write(rig, &set))
        (void)rig_wait(rig, PURGE_GRACE_US + prng_below(&rig->prng, DELETE_JITTER_US));
    (void)rig_wait(rig, prng_below(&rig->prng, JITTER_US));
}

static void run(struct rig *rig)
{
    rig_say(rig, "all servers, %s", moments[step]);
    rig->is_beside_deferred = true;
    enter_step(rig);
    rig->is_beside_deferred = false;
    rig_cycle_power(rig, prng_once_in(&rig->prng, 2));
}

static void check(struct rig *rig)
{
    (void)coded_set_expect_healed(rig, &set);
}

const struct nemesis nemesis_power_cut_coding = {
    .name = "power-cut-coding",
    .harm = "all servers lose power, each time at the next of six steps of erasure coding",
    .survival = "every object has its replicas or its fragments, and the work resumes",
    .read_ms = 8000,
    .write_ms = 8000,
    .whole_ms = 30000,
    .lasts_ms = 8000,
    .needs = NEEDS_CODING | NEEDS_LAYER | NEEDS_LEAD | NEEDS_MARGIN,
    .prepare = prepare,
    .run = run,
    .check = check,
};
