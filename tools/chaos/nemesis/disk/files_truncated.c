#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    /* A journal without its end looks like an older disk: if all others died now, nobody could know
     * that (D16). */
    if (rig_strike_beside_first(rig))
        rig_spoil_node(rig, rig_truncate_file, 1 + (uint32_t)prng_below(&rig->prng, 2));
}

const struct nemesis nemesis_files_truncated = {
    .name = "files-truncated",
    .harm = "one or two files of a node, whichever, have lost their ends when it comes back",
    .survival = "what is missing is not taken for deleted: the node gets it again, or says that it "
                "cannot start",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 40000,
    .lasts_ms = 5000,
    .needs = NEEDS_PEACE,
    .run = run,
};
