#include "tools/chaos/nemesis/coding/coded_set.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { AWAY_US = 3000000, STATUS_LIMIT_US = 15000000 };

static struct coded_set set = {.bucket = "chaos-holders-killed"};
static struct host *holders[RIG_CODING_M];

static bool prepare(struct rig *rig)
{
    return coded_set_convert(rig, &set, RIG_SHAPE) && coded_set_draw_holders(rig, holders);
}

static bool shows_degraded_group(struct rig *rig, void *unused)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    (void)unused;
    return cluster != NULL && cluster->coding != NULL && cluster->coding->groups_degraded > 0 &&
           cluster->coding->margin < RIG_CODING_M;
}

static void run(struct rig *rig)
{
    for (size_t i = 0; i < RIG_CODING_M; i++) {
        holders[i]->is_taken_away = true;
        rig_crash(rig, holders[i]);
    }
    rig->is_beside_deferred = true; /* a second fault may take a third holder away */
    (void)coded_set_read(rig, &set, "without two holders");
    (void)rig_expect(rig, PROMISE_STATUS,
                     rig_until(rig, STATUS_LIMIT_US, shows_degraded_group, NULL),
                     "catena status showed the full margin while two holders were away");
    rig->is_beside_deferred = false;
    for (size_t i = 0; i < RIG_CODING_M; i++)
        holders[i]->is_taken_away = false;
    (void)rig_wait(rig, AWAY_US);
    for (size_t i = 0; i < RIG_CODING_M; i++)
        rig_start(rig, holders[i]);
}

const struct nemesis nemesis_holders_killed = {
    .name = "holders-killed",
    .harm = "two holders of a 4+2 coding group vanish for some seconds",
    .survival = "coded objects are read through their parity, and status shows the smaller margin",
    .read_ms = 7000,
    .write_ms = 7000,
    .whole_ms = 30000,
    .lasts_ms = 7000,
    .needs = NEEDS_CODING | NEEDS_LEAD | NEEDS_MARGIN,
    .prepare = prepare,
    .run = run,
};
