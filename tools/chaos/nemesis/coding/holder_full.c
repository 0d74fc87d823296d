#include "tools/chaos/nemesis/coding/coded_set.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { DUE_AFTER_S = 2 }; /* while the disk is full */

static struct coded_set set = {.bucket = "chaos-holder-full"};

static bool prepare(struct rig *rig)
{
    return coded_set_convert(rig, &set, RIG_SHAPE) &&
           rig_set_coding(rig, set.bucket, RIG_SHAPE, DUE_AFTER_S) && coded_set_write(rig, &set);
}

static void run(struct rig *rig)
{
    nemesis_find("disk-full")->run(rig);
}

static void check(struct rig *rig)
{
    (void)coded_set_expect_healed(rig, &set);
}

const struct nemesis nemesis_holder_full = {
    .name = "holder-full",
    .harm = "a holder's disk is full for five seconds, in which objects are due to be coded",
    .survival = "they keep their replicas until every fragment is stored, and are coded in the end",
    .read_ms = 1500,
    .write_ms = 8000,
    .whole_ms = 40000,
    .lasts_ms = 8000,
    .needs = NEEDS_CODING | NEEDS_SMALL_DISK,
    .prepare = prepare,
    .run = run,
    .check = check,
};
