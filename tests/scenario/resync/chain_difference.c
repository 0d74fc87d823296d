/* A returning node gets what differs, and only that (R45): bytes of SYNC_ITEMS are counted. */
#include <stdlib.h>

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/types/cn_internal.h"
#include "chainnode/core/types/cn_rows.h"
#include "tests/scenario/chain/lib/chain_assert.h"
#include "wire/sync_form.h"

enum { ROWS = 600, VALUE_BYTES = 2000 };

static struct world *world;
static size_t copied; /* bytes of payload that went to the joiner */
static bool is_joiner_old;
static uint64_t ranges_max; /* later ones get lost */
static unsigned offers;

/* A joiner of a release that knows no offers says nothing of them. */
static bool count(struct world *in, const struct world_message *message, void *context)
{
    (void)in;
    (void)context;
    struct wire_message *sent = (struct wire_message *)(uintptr_t)&message->message;
    if (sent->type == WIRE_SYNC_ITEMS && sent->payload != NULL)
        copied += sent->payload->length;
    if (sent->type == WIRE_SYNC_ITEMS && sent->u.sync_items.form == WIRE_SYNC_OFFER)
        offers++;
    if (sent->type == WIRE_SYNC_ACK && is_joiner_old)
        sent->u.sync_ack.compares = sent->u.sync_ack.echoes = sent->u.sync_ack.has_inventory =
            false;
    return sent->type != WIRE_SYNC_ITEMS || sent->u.sync_items.number <= ranges_max;
}

static const char *name(unsigned number)
{
    static char key[32];
    return text_format(key, sizeof key, "key%05u", number);
}

static void put_many(unsigned from, unsigned to, unsigned step, char letter)
{
    char value[VALUE_BYTES + 1];
    memset(value, letter, VALUE_BYTES);
    value[VALUE_BYTES] = '\0';
    for (unsigned i = from; i < to; i += step) {
        (void)world_put(world, 0, name(i), value);
        if (i % 50 == 0)
            world_run(world);
    }
    world_run(world);
}

static void join_as(uint32_t node)
{
    copied = 0;
    world_row_push(world, 0, "12", node);
    for (unsigned i = 0; i < 100 && !world->rows[0].is_synced; i++)
        world_advance(world, 50000);
    ck_assert(world->rows[0].is_synced);
}

static void join(void)
{
    join_as(3);
}

static void leave(void)
{
    world_row_push(world, 0, "123", 0);
    world_advance(world, 300000);
    world_crash(world, 3, SIZE_MAX);
    world_row_push(world, 0, "12", 0);
    world_advance(world, 300000);
}

/* Node 3 has been a member and is away. */
static void set_up(void)
{
    is_joiner_old = false;
    ranges_max = UINT64_MAX;
    offers = 0;
    world = world_new(4, 1);
    world->are_resyncs_full = true;
    world->filter = count;
    world_row_push(world, 0, "12", 0);
    world_advance(world, 200000);
    put_many(0, ROWS, 1, 'v');
    join();
    ck_assert_uint_ge(copied, ROWS * VALUE_BYTES); /* it had nothing, so it is asked nothing */
    ck_assert_uint_eq(offers, 0);
    leave();
}

static void tear_down(void)
{
    world_free(world);
}

static void assert_equal(void)
{
    world_advance(world, 300000);
    ck_assert(world_same_rows(world, 0, 2, 3));
}

/* From the first range on nothing of the joiner gets through, as if all were still on its way. */
static bool hears_nothing(struct world *in, const struct world_message *message, void *context)
{
    return count(in, message, context) && (message->from != 4 || copied == 0);
}

START_TEST(a_joiner_behind_a_slow_link_is_sent_each_range_once)
{
    copied = 0;
    world->filter = hears_nothing;
    world_row_push(world, 0, "12", 4);
    world_advance(world, 2000000);
    ck_assert(!world->rows[0].is_synced);
    world->filter = count;
    world_advance(world, 1000000);
    ck_assert(world->rows[0].is_synced);
    ck_assert_uint_lt(copied, ROWS * VALUE_BYTES * 5 / 4);
}
END_TEST

START_TEST(a_joiner_with_a_slow_disk_is_sent_each_range_once)
{
    copied = 0;
    ranges_max = 0;
    world_row_push(world, 0, "12", 4);
    world_advance(world, 300000);
    world->nodes[4].are_stores_held = true;
    ranges_max = UINT64_MAX;
    world_advance(world, 500000);
    size_t window_bytes = copied;
    world_advance(world, 2000000);
    ck_assert_uint_eq(copied, window_bytes);
    world->nodes[4].are_stores_held = false;
    world_advance(world, 1000000);
    ck_assert(world->rows[0].is_synced);
}
END_TEST

START_TEST(a_lost_range_comes_again)
{
    is_joiner_old = _i == 1;
    ranges_max = 1;
    world_row_push(world, 0, "12", 4);
    world_advance(world, 1000000);
    ck_assert(!world->rows[0].is_synced);
    ranges_max = UINT64_MAX;
    world_advance(world, 500000);
    ck_assert(world->rows[0].is_synced);
    ck_assert(world_same_rows(world, 0, 2, 4));
}
END_TEST

START_TEST(a_node_that_missed_nothing_gets_nothing)
{
    world_restart(world, 3);
    join();
    ck_assert_uint_lt(copied, 1000);
    assert_equal();
}
END_TEST

START_TEST(what_was_changed_or_deleted_meanwhile_is_all_that_travels)
{
    put_many(7, ROWS, 100, 'w');
    for (unsigned i = 8; i < ROWS; i += 100)
        (void)world_delete(world, 0, name(i));
    put_many(ROWS, ROWS + 4, 1, 'n');
    world_restart(world, 3);
    join();
    ck_assert_uint_ge(copied, 10 * VALUE_BYTES);
    ck_assert_uint_lt(copied, 11 * VALUE_BYTES + 2000); /* and sessions */
    assert_equal();
}
END_TEST

START_TEST(chunks_that_are_there_stay_there)
{
    world_restart(world, 3);
    join();
    char bytes[VALUE_BYTES + 1];
    memset(bytes, 'c', VALUE_BYTES);
    bytes[VALUE_BYTES] = '\0';
    for (unsigned i = 0; i < 10; i++)
        world_stage(world, 0, "large", 5, i, bytes);
    world_run(world);
    leave();
    world_stage(world, 0, "large", 5, 10, bytes);
    world_run(world);
    world_publish(world, 0, "large", 5, 11, VALUE_BYTES, 11 * VALUE_BYTES);
    world_run(world);
    world_restart(world, 3);
    join();
    ck_assert_uint_lt(copied, 2 * VALUE_BYTES);
    assert_equal();
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_CHUNKS, 0), 11);
}
END_TEST

/* What cannot be read at the joiner is not taken for the source's. */
START_TEST(a_row_that_rots_while_the_node_is_away_is_replaced)
{
    struct cn_key rotten = cn_key_object(0, WORLD_BUCKET, slice_of_text(name(300)));
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[3].store, CN_FAMILY_OBJECTS, cn_key_slice(&rotten)));
    world_restart(world, 3);
    join();
    ck_assert_uint_ge(copied, VALUE_BYTES);
    world->are_disks_broken = false;
    assert_equal();
}
END_TEST

START_TEST(a_copy_that_broke_off_goes_on_where_it_was)
{
    ranges_max = 3;
    world_row_push(world, 0, "12", 4);
    world_advance(world, 300000);
    size_t kept = world_rows(world, 4, CN_FAMILY_OBJECTS, 0);
    ck_assert(kept >= ROWS / 2 && kept < ROWS);
    world_crash(world, 4, SIZE_MAX);
    world_row_push(world, 0, "12", 0);
    world_advance(world, 300000);
    world_restart(world, 4);
    ranges_max = UINT64_MAX;
    join_as(4);
    ck_assert_uint_lt(copied, (ROWS - kept) * (VALUE_BYTES + 200));
    world_advance(world, 300000);
    ck_assert(world_same_rows(world, 0, 2, 4));
}
END_TEST

START_TEST(a_joiner_of_an_older_release_gets_every_row)
{
    is_joiner_old = true;
    world_restart(world, 3);
    join();
    ck_assert_uint_ge(copied, ROWS * VALUE_BYTES);
    assert_equal();
}
END_TEST

START_TEST(offers_lists_and_differences_may_be_lost_or_come_twice)
{
    put_many(3, ROWS, 10, 'w');
    world_restart(world, 3);
    world->is_shuffled = true;
    world->loss_in = 4;
    world_row_push(world, 0, "12", 3);
    for (unsigned i = 0; i < 60; i++) {
        (void)world_put(world, 0, name(i * 11 % ROWS), "live");
        (void)world_delete(world, 0, name(i * 17 % ROWS));
        world_advance(world, 20000);
    }
    world->is_shuffled = false;
    world->loss_in = 0;
    for (unsigned i = 0; i < 100 && !world->rows[0].is_synced; i++)
        world_advance(world, 50000);
    ck_assert(world->rows[0].is_synced);
    assert_equal();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("chain_difference");
    TCase *tests = tcase_create("chain_difference");
    tcase_set_timeout(tests, 60);
    tcase_add_checked_fixture(tests, set_up, tear_down);
    tcase_add_test(tests, a_joiner_behind_a_slow_link_is_sent_each_range_once);
    tcase_add_test(tests, a_joiner_with_a_slow_disk_is_sent_each_range_once);
    tcase_add_loop_test(tests, a_lost_range_comes_again, 0, 2);
    tcase_add_test(tests, a_node_that_missed_nothing_gets_nothing);
    tcase_add_test(tests, what_was_changed_or_deleted_meanwhile_is_all_that_travels);
    tcase_add_test(tests, chunks_that_are_there_stay_there);
    tcase_add_test(tests, a_row_that_rots_while_the_node_is_away_is_replaced);
    tcase_add_test(tests, a_copy_that_broke_off_goes_on_where_it_was);
    tcase_add_test(tests, a_joiner_of_an_older_release_gets_every_row);
    tcase_add_test(tests, offers_lists_and_differences_may_be_lost_or_come_twice);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
