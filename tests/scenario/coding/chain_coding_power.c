/* A power cut before each message of coding, of decoding and of deleting (R98, R99, R102). */
#include "tests/scenario/coding/coded.h"

enum { CHUNKS = 2 };
enum story { CODE, RESHAPE, DELETE };

static unsigned steps_left;

/* Once the steps are used up, no message arrives and no disk syncs. */
static bool counts_steps(struct world *of, const struct world_message *message, void *context)
{
    (void)context;
    bool is_position = message->message.type == WIRE_MARK || message->message.type == WIRE_ACK;
    struct cn_chain_view head = world_view(of, 1, 0);
    if (steps_left > 0 && (!is_position || head.committed < head.applied.lsn))
        steps_left--;
    for (uint32_t node = 1; node <= WORLD_NODES; node++)
        of->nodes[node].are_stores_held = steps_left == 0;
    return steps_left > 0;
}

/* False: the story has fewer steps. */
static bool run_until(enum story story, unsigned step)
{
    coding_set_up();
    put_object("a", 1, CHUNKS);
    if (story != CODE)
        come_to_rest();
    if (story == RESHAPE)
        set_shape(4, 2);
    if (story == DELETE) {
        expect(world_delete(world, 0, "a"), ERR_OK);
        world_advance(world, 1900000); /* most of the grace period */
    }
    steps_left = step;
    world->filter = counts_steps;
    for (unsigned i = 0; i < 80 && steps_left > 0; i++)
        world_advance(world, 10000);
    world->filter = NULL;
    return steps_left == 0;
}

/* The replica that restarts the chain keeps `unsynced` of its batches. */
static void cut_power(uint32_t starter, size_t unsynced)
{
    static const char *const others[] = {"23", "31", "12"};
    world_lose_messages(world);
    for (uint32_t node = 1; node <= WORLD_NODES; node++) {
        world_crash(world, node, node == starter ? unsynced : 0);
        world->nodes[node].are_stores_held = false;
        world_start(world, node);
    }
    world_row(world, 0, &starter, 1, 0);
    push_map();
    join(others[starter - 1]);
}

static void cut_at_each_step(enum story story, unsigned steps_min)
{
    static const unsigned fragments[] = {[CODE] = 3 * CHUNKS, [RESHAPE] = 6 * CHUNKS, [DELETE] = 0};
    /* The head has the most entries, and its successors have been cut off in between them. */
    for (uint32_t starter = 1; starter <= 3; starter++) {
        unsigned step = 1;
        for (; run_until(story, step); step++) {
            cut_power(starter, starter == 3 ? 0 : SIZE_MAX);
            come_to_rest();
            if (story != DELETE)
                assert_object("a", 1, CHUNKS, story == CODE ? 2 : 4);
            ck_assert_msg(count_fragments() == fragments[story],
                          "step %u, restarted from node %u: %zu fragments", step, starter,
                          count_fragments());
            ck_assert_uint_eq(count_records(1, 0, CN_CODING_CODED), story != DELETE);
            assert_whole();
        }
        ck_assert_uint_ge(step, steps_min);
    }
}

START_TEST(coding_survives_a_power_cut_at_each_step)
{
    cut_at_each_step(CODE, 30);
}
END_TEST

START_TEST(a_change_of_shape_survives_a_power_cut_at_each_step)
{
    cut_at_each_step(RESHAPE, 80);
}
END_TEST

START_TEST(a_deletion_survives_a_power_cut_at_each_step)
{
    cut_at_each_step(DELETE, 20);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        coding_survives_a_power_cut_at_each_step,
        a_change_of_shape_survives_a_power_cut_at_each_step,
        a_deletion_survives_a_power_cut_at_each_step,
    };
    return fixture_run("chain_coding_power", tests, ARRAY_COUNT(tests), coding_set_up);
}
