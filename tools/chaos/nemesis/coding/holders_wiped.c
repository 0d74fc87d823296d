#include "tools/chaos/nemesis/coding/coded_set.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { REBUILD_US = 3000000 };

static struct coded_set set = {.bucket = "chaos-holders-wiped"};
static struct host *holders[RIG_CODING_M];

static bool prepare(struct rig *rig)
{
    return coded_set_expect_healed(rig, &set) && coded_set_draw_holders(rig, holders);
}

static void run(struct rig *rig)
{
    for (size_t i = 0; i < RIG_CODING_M; i++)
        rig_kill(rig, holders[i]);
    for (size_t i = 0; i < RIG_CODING_M; i++) {
        rig_wipe_disk(rig, holders[i]);
        rig_start(rig, holders[i]);
    }
    rig->is_beside_deferred = true; /* a second fault is to meet the rebuild, not precede it */
    (void)rig_wait(rig, prng_below(&rig->prng, REBUILD_US));
    rig->is_beside_deferred = false;
}

static void check(struct rig *rig)
{
    (void)coded_set_expect_healed(rig, &set);
}

const struct nemesis nemesis_holders_wiped = {
    .name = "holders-wiped",
    .harm = "two holders of a 4+2 coding group are killed, and return with empty disks",
    .survival = "their fragments are rebuilt from the other four",
    .read_ms = 7000,
    .write_ms = 7000,
    .whole_ms = 30000,
    .lasts_ms = 10000,
    .needs = NEEDS_CODING | NEEDS_LEAD | NEEDS_MARGIN,
    .prepare = prepare,
    .run = run,
    .check = check,
};
