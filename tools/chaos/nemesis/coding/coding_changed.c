#include "base/contract.h"
#include "tools/chaos/nemesis/coding/coded_set.h"
#include "tools/chaos/nemesis/nemesis.h"
#include "tools/chaos/workload/load.h"

enum { CHANGES = 3, BETWEEN_US = 1500000 };

/* Each has at least the usual parity, which the other fault of a pair may need. */
static const struct catena_shape shapes[] = {{0, 0}, {2, 2}, {3, 2}, {3, 3}};

static struct coded_set set = {.bucket = "chaos-coding-changed"};

static bool prepare(struct rig *rig)
{
    return coded_set_convert(rig, &set, RIG_SHAPE);
}

static void run(struct rig *rig)
{
    struct text names;
    size_t at = prng_below(&rig->prng, ARRAY_COUNT(shapes));
    text_init(&names);
    for (size_t i = 0; i < CHANGES; i++) {
        at = (at + prng_between(&rig->prng, 1, ARRAY_COUNT(shapes) - 1)) % ARRAY_COUNT(shapes);
        if (!rig_try_coding(rig, set.bucket, shapes[at], 0) ||
            !rig_try_coding(rig, load_bucket, shapes[at], 0))
            break; /* the other fault of a pair may have taken the masters or the nodes away */
        if (shapes[at].k == 0)
            text_append(&names, "off, ");
        else
            text_append(&names, "%u+%u, ", shapes[at].k, shapes[at].m);
        (void)rig_wait(rig, prng_below(&rig->prng, BETWEEN_US));
    }
    (void)rig_expect(rig, PROMISE_ORDERS, rig->is_pair || names.length > 0,
                     "the shape cannot be changed: %s", catena_error_text());
    rig_say(rig, "%s%d+%d", text_cstr(&names), RIG_CODING_K, RIG_CODING_M);
    text_release(&names);
}

static void check(struct rig *rig)
{
    if (rig_set_coding(rig, load_bucket, RIG_SHAPE, 0))
        (void)coded_set_expect_healed(rig, &set);
}

const struct nemesis nemesis_coding_changed = {
    .name = "coding-changed",
    .harm = "the workloads' bucket gets other shapes, or none, in quick succession, and then 4+2",
    .survival = "clients do not notice, and all objects reach the last shape",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 15000,
    .lasts_ms = 8000,
    .needs = NEEDS_CODING,
    .prepare = prepare,
    .run = run,
    .check = check,
};
