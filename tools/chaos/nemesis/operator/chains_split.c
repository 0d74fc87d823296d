#include "tools/chaos/nemesis/nemesis.h"

enum { CHAINS_MOST = 4 * RIG_CHAINS, LIMIT_US = 60000000, PAIR_US = 10000000 };

/* How many there are; 0: nobody says. */
static size_t count_chains(struct rig *rig)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    return cluster == NULL ? 0 : cluster->chain_count;
}

static bool order(struct rig *rig, void *ret_wanted)
{
    return catena_admin_split_chains(rig->client, ret_wanted) == CATENA_OK;
}

static bool are_there(struct rig *rig, void *wanted)
{
    return count_chains(rig) >= *(uint32_t *)wanted;
}

/* The other event may hold a split up, but only while it lasts. */
static void check(struct rig *rig)
{
    if (rig->is_pair_of_events)
        (void)rig_expect(rig, PROMISE_ORDERS, rig_until(rig, 2 * LIMIT_US, rig_is_split_done, NULL),
                         "a split was not finished two minutes after the faults had ended");
}

/* There is no way back to fewer: later rounds find what there can be, and do nothing. */
static void run(struct rig *rig)
{
    uint32_t wanted = 0;
    uint32_t some = 1;
    rig_defer_beside(rig, true);
    (void)rig_until(rig, LIMIT_US, are_there,
                    &some); /* the first fault may have stopped the masters */
    rig_defer_beside(rig, false);
    size_t before = count_chains(rig);
    if (before >= CHAINS_MOST) {
        rig_decline(rig, "not again: there are %zu", before);
        return;
    }
    rig_defer_beside(rig, true);
    bool is_ordered = rig_until(rig, LIMIT_US, order, &wanted);
    rig_defer_beside(rig, false);
    if (is_ordered)
        (void)rig_until(rig, rig->is_pair_of_events ? PAIR_US : LIMIT_US, are_there, &wanted);
    (void)rig_expect(rig, PROMISE_ORDERS, rig->is_pair || count_chains(rig) > before,
                     "no chain was split within a minute");
    rig_say(rig, "%zu to %zu", before, count_chains(rig));
}

const struct nemesis nemesis_chains_split = {
    .name = "chains-split",
    .harm = "every chain is divided into two, one after the other",
    .survival = "each object is in one chain at any time, and clients find it",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 30000,
    .lasts_ms = 8000,
    .needs = NEEDS_PEACE,
    .run = run,
    .check = check,
};
