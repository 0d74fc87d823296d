/* A set-aside copy counts as recovered only until the next loss in any chain (R62, R144). */
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/losses/losses.h"

enum { SETTLE_US = 1000000 };

static uint64_t order(enum wire_rescue_step step)
{
    return aside_ask(aside_order(aside_listed(), step));
}

static void recover(void)
{
    (void)expect_reply(order(WIRE_RESCUE_RECOVERED), WIRE_RESCUED);
    world_advance(world, SETTLE_US);
}

static void set_up(void)
{
    aside_lose_objects();
    (void)aside_return();
    recover();
}

/* The same before and after a crash of the node. */
static void assert_state(enum wire_copy_state state)
{
    ck_assert_int_eq(aside_listed().state, state);
    stop_node(1);
    return_node(1);
    ck_assert_int_eq(aside_listed().state, state);
}

/* Node 2 has the only replica. The masters have not recorded the loss yet. */
static void lose_a_record(void)
{
    expect(world_put(world, 0, key_of(0), "recovered"), ERR_OK);
    world_advance(world, SETTLE_US);
    world->are_disks_broken = true;
    lose_block(2, record_key(0), record_key(1));
    reconfigure("2");
    settle();
    assert_get_fails(0, ERR_CORRUPT);
}

START_TEST(a_give_up_counts_although_the_node_was_down)
{
    stop_node(1);
    lose_a_record();
    ck_assert_int_eq(give_up(), ERR_OK);
    return_node(1);
    assert_state(WIRE_COPY_SET_ASIDE);
    recover();
    assert_state(WIRE_COPY_RECOVERED);
}
END_TEST

START_TEST(an_open_loss_counts_and_ends_a_recovery_that_began_before)
{
    (void)expect_reply(order(WIRE_RESCUE_NEXT), WIRE_RESCUED);
    lose_a_record();
    record_loss();
    world_advance(world, SETTLE_US);
    assert_refused(world, order(WIRE_RESCUE_RECOVERED), ERR_BUSY);
    assert_state(WIRE_COPY_SET_ASIDE);
}
END_TEST

START_TEST(a_loss_is_given_up_only_after_the_masters_have_recorded_it)
{
    lose_a_record();
    world_client(world, 2, 1,
                 &(struct wire_message){.type = WIRE_RESCUE, .u.rescue.step = WIRE_RESCUE_GIVE_UP});
    settle();
    assert_get_fails(0, ERR_CORRUPT);
    record_loss();
    settle();
    assert_get_fails(0, ERR_NO_KEY);
}
END_TEST

START_TEST(a_deletion_record_that_the_node_has_never_seen_may_be_that_of_a_loss)
{
    world->first_ids = (struct wire_first_ids){1, 1};
    world->deletions_floor = world->version;
    push_map();
    assert_state(WIRE_COPY_RECOVERED);
    stop_node(1);
    push_map();
    world->deletions_floor = world->version;
    return_node(1);
    assert_state(WIRE_COPY_SET_ASIDE);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_give_up_counts_although_the_node_was_down,
        an_open_loss_counts_and_ends_a_recovery_that_began_before,
        a_loss_is_given_up_only_after_the_masters_have_recorded_it,
        a_deletion_record_that_the_node_has_never_seen_may_be_that_of_a_loss,
    };
    return fixture_run("chain_lost_recovered", tests, ARRAY_COUNT(tests), set_up);
}
