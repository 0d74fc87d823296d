/* The fate of an attempt whose record a scan misses without an error (R100). */
#include "tests/scenario/coding/coded.h"

/* The child of a split gets the CODED record of a released upload, but not its stubs. */
START_TEST(a_hidden_coded_record_without_stubs_does_not_make_its_attempt_dead)
{
    put_object("a", 1, 2);
    come_to_rest();
    struct wire_stripe stripe = first_stripe_at(4);
    expect(world_delete(world, 0, "a"), ERR_OK);
    ck_assert(world_split_now(world));
    ck_assert_uint_eq(count_records(1, 1, CN_CODING_CODED), 1);
    ck_assert_int_eq(ask_fate(stripe, false), WIRE_FATE_LIVE);
    struct cn_key key =
        cn_key_attempt(1, CN_CODING_CODED, &(struct cn_attempt){.upload.low = 1, .end = 2});
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_OK);
    ck_assert_int_eq(ask_fate(stripe, false), WIRE_FATE_PENDING);
    kv_memory_mend(world->nodes[1].store);
    world_advance(world, 5000000);
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 0);
    ck_assert_int_eq(ask_fate(stripe, false), WIRE_FATE_DEAD);
}
END_TEST

START_TEST(a_hidden_begun_record_does_not_make_its_attempt_dead)
{
    world->nodes[6].are_stores_held = true;
    put_object("a", 1, 2);
    world_advance(world, 500000);
    struct wire_stripe stripe = first_stripe_at(4);
    struct cn_key key =
        cn_key_attempt(0, CN_CODING_BEGUN, &(struct cn_attempt){.upload.low = 1, .end = 2});
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[2].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_OK);
    reconfigure("23");
    world_advance(world, 100000);
    ck_assert_int_eq(ask_fate(stripe, false), WIRE_FATE_PENDING);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_hidden_coded_record_without_stubs_does_not_make_its_attempt_dead,
        a_hidden_begun_record_does_not_make_its_attempt_dead,
    };
    return fixture_run("chain_coding_fates", tests, ARRAY_COUNT(tests), coding_set_up);
}
