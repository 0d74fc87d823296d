/* Case 51. A master has no scrub, so one that starts may meet the damage at any later time: it is
 * replaced either way, as an operator does who knows of a bad disk. */
#include "tools/chaos/nemesis/nemesis.h"

enum { BYTES_MOST = 40 }; /* most of a young master's disk is text that nobody reads again */

static void run(struct rig *rig)
{
    char name[HOST_PATH_BYTES];
    /* With this master gone, a second harm could take the majority. */
    if (!rig_strike_beside_first(rig))
        return;
    struct host *master = rig_leader(rig);
    rig_say(rig, "%s", master->name);
    rig_kill(rig, master);
    for (uint64_t left = prng_between(&rig->prng, 1, BYTES_MOST); left > 0; left--)
        (void)rig_rot_disk(rig, master, name);
    if (!rig_start_spoilt(rig, master))
        rig_say(rig, "%s, which refused its disk", master->name);
    rig_replace_master(rig, master);
}

const struct nemesis nemesis_master_rots = {
    .name = "master-rots",
    .harm = "up to 40 bytes of the leading master's disk are others when it comes back; then it is "
            "replaced",
    .survival = "it says that it cannot start, or does no harm; the others go on",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 20000,
    .lasts_ms = 4000,
    .needs = NEEDS_PEACE,
    .run = run,
};
