/* A salvage of a chain that has declared a loss (R144). Node 2 has left before it. */
#include "tests/scenario/losses/losses.h"
#include "tests/scenario/salvage/salvaged.h"

static void set_up(void)
{
    losses_set_up();
    stop_node(2);
    stop_node(3);
    reconfigure("1");
}

static void assert_has(const char *nodes, const char *words, bool is_wanted)
{
    const char *found = salvaged(nodes);
    ck_assert_msg((strstr(found, words) != NULL) == is_wanted, "\"%s\" in: %s", words, found);
}

/* Node 4 has an intact copy of what is left, so only the loss record tells of the range. */
START_TEST(a_stale_replica_fills_a_lost_range_also_after_it_was_given_up)
{
    expect(world_delete(world, 0, key_of(5)), ERR_OK);
    lose_objects(10, 12);
    join(4, "14");
    for (unsigned round = 0; round < 2; round++) {
        assert_has("4", "key-09=first key-12=first", true);
        assert_has("4", "~0[key-10,key-12]", true);
        assert_has("42", "key-09=first key-10=first? key-11=first? key-12=first", true);
        assert_has("42", "key-05", false);
        if (round == 0)
            ck_assert_int_eq(give_up(), ERR_OK);
        settle();
    }
}
END_TEST

START_TEST(what_the_key_log_names_is_missing_by_name)
{
    expect(world_put(world, 0, "key-10a", "new"), ERR_OK);
    lose_objects(10, 12);
    return_node(2);
    settle();
    assert_has("12", "key-10=first key-10a! key-11=first", true);
    assert_has("12", "~", false);
}
END_TEST

static bool loses_acks(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_ACK;
}

START_TEST(records_that_an_entry_in_the_log_restores_are_there)
{
    lose_objects(10, 12);
    join(4, "14");
    world->filter = loses_acks;
    return_node(2);
    for (unsigned i = 0; i < 100 && world_rows(world, 1, CN_FAMILY_PENDING, 0) == 0; i++)
        world_advance(world, 50000);
    ck_assert_uint_gt(world_rows(world, 1, CN_FAMILY_PENDING, 0), 0);
    assert_has("1", "key-10=first key-11=first key-12=first", true);
    assert_has("1", "~", false);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_stale_replica_fills_a_lost_range_also_after_it_was_given_up,
        what_the_key_log_names_is_missing_by_name,
        records_that_an_entry_in_the_log_restores_are_there,
    };
    return fixture_run("salvage_losses", tests, ARRAY_COUNT(tests), set_up);
}
