#include "tools/chaos/host/disk.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { JUMPS = 20, EACH_US = 250000 };
static const uint64_t day_us = 86400000000;

static void set_ahead(struct rig *rig, uint32_t from, uint32_t to, uint64_t us)
{
    for (uint32_t h = from; h < to; h++)
        atomic_store(&rig->hosts[h].disk->clock.wall_ahead_us, (long long)us);
}

/* Clocks that stay wrong: of jumping ones nobody can say what status has to show. Ahead, so that
 * certificates are valid. */
static void judge_status(struct rig *rig)
{
    const struct host *servers[] = {rig_any_node(rig), rig_leader(rig)};
    for (size_t i = 0; i < sizeof servers / sizeof *servers; i++) {
        set_ahead(rig, servers[i]->index, servers[i]->index + 1, day_us);
        rig_expect_clock_told(rig, servers[i]);
        set_ahead(rig, 0, rig->servers, 0);
    }
    set_ahead(rig, 0, RIG_MASTERS, day_us);
    rig_expect_time_told(rig);
    set_ahead(rig, 0, RIG_MASTERS, 0);
}

static void run(struct rig *rig)
{
    for (uint32_t i = 0; i < JUMPS; i++) {
        for (uint32_t h = 0; h < rig->servers; h++) {
            long long ahead_us = (long long)prng_below(&rig->prng, 2 * day_us) - (long long)day_us;
            if (!rig->hosts[h].is_new)
                atomic_store(&rig->hosts[h].disk->clock.wall_ahead_us, ahead_us);
        }
        if (!rig_wait(rig, EACH_US))
            break;
    }
    set_ahead(rig, 0, rig->servers, 0);
    if (!rig->is_pair)
        judge_status(rig);
    rig_say(rig, "all servers");
}

const struct nemesis nemesis_clocks_jump = {
    .name = "clocks-jump",
    .harm = "the time of day of every server jumps by up to a day, to and fro, for five seconds",
    .survival = "nothing that is promised depends on the time of day",
    .read_ms = 500,
    .write_ms = 500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_LAYER,
    .run = run,
};
