/* How many objects a bucket has is counted (R46): a listing of all of it is never shorter, whatever
 * the store takes for the end of its rows. */
#include <stdlib.h>

#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "tests/scenario/chain/lib/chain_assert.h"
#include "tests/scenario/chain/lib/world_multi.h"

static struct world *world;

static void set_up(void)
{
    world = world_new(3, 2);
    world_row_push(world, 0, "12", 0);
    world_row_push(world, 1, "12", 0);
    world_advance(world, 200000);
}

static void tear_down(void)
{
    world_free(world);
}

/* Walks from before that key end there, and nobody says so. */
static void hide_from(uint32_t node, uint32_t chain, const char *key, enum err err)
{
    struct cn_key row = cn_key_object(chain, WORLD_BUCKET, slice_of_text(key));
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[node].store, CN_FAMILY_OBJECTS, cn_key_slice(&row), err);
}

static void mend(uint32_t node)
{
    kv_memory_mend(world->nodes[node].store);
    world->are_disks_broken = false;
}

static void put_some(void)
{
    world_put(world, 0, "a", "1");
    world_put(world, 0, "b", "1");
    world_put(world, 0, "c", "1");
    world_run(world);
    world_put(world, 0, "b", "2"); /* still three */
    world_delete(world, 0, "a");
    world_delete(world, 0, "nothing");
    world_run(world);
}

static uint32_t listed(uint32_t node)
{
    uint64_t list = world_list(world, node, "", "", "", 100);
    world_run(world);
    const struct wire_message *reply = world_reply(world, list);
    ck_assert_ptr_nonnull(reply);
    ck_assert_int_eq(reply->type, WIRE_LISTED);
    return reply->u.listed.items_count;
}

/* NOT_READY: until another member has taken its place. */
static void assert_not_listed(uint32_t node, const char *delimiter, enum err err)
{
    uint64_t list = world_list(world, node, "", "", delimiter, 100);
    world_run(world);
    assert_refused(world, list, err);
}

static bool is_rotten(uint32_t node, uint32_t chain)
{
    return (world->nodes[node].flags[chain] & WIRE_REPORT_ROTTEN) != 0;
}

/* What a bucket is deleted on. */
START_TEST(a_bucket_is_not_empty_because_its_rows_are_not_seen)
{
    put_some();
    ck_assert_uint_eq(listed(2), 2);
    hide_from(2, 0, "b", ERR_OK);
    assert_not_listed(2, "", ERR_NOT_READY);
    world_advance(world, 300000);
    ck_assert(is_rotten(2, 0) && !is_rotten(2, 1)); /* its neighbour takes its place */
}
END_TEST

START_TEST(a_listing_without_the_last_objects_is_refused)
{
    put_some();
    hide_from(2, 0, "c", ERR_OK);
    assert_not_listed(2, "/", ERR_NOT_READY);
}
END_TEST

START_TEST(a_bucket_whose_objects_are_deleted_is_empty)
{
    put_some();
    world_delete(world, 0, "b");
    world_delete(world, 0, "c");
    world_run(world);
    ck_assert_uint_eq(listed(2), 0);
    ck_assert(!is_rotten(2, 0));
}
END_TEST

START_TEST(counts_outlive_a_restart_and_come_with_a_copy)
{
    put_some();
    world_row_push(world, 0, "12", 3);
    for (unsigned i = 0; i < 100 && !world->rows[0].is_synced; i++)
        world_advance(world, 50000);
    world_row_push(world, 0, "123", 0);
    world_row_push(world, 1, "12", 0);
    world_advance(world, 300000);
    world_crash(world, 1, SIZE_MAX);
    world_crash(world, 2, SIZE_MAX);
    world_crash(world, 3, SIZE_MAX);
    world_restart(world, 3);
    world_row_push(world, 0, "3", 0);
    world_advance(world, 300000);
    world_put(world, 0, "d", "1");
    world_run(world); /* the numbers are compared with the rows here */
    hide_from(3, 0, "b", ERR_OK);
    world->chains = 1;
    assert_not_listed(3, "", ERR_CORRUPT);
    world->chains = 2;
}
END_TEST

static void assert_usage(uint64_t objects, uint64_t bytes)
{
    uint64_t request = world_list_by(world, 2, (struct wire_list){.limit = 1, .want_usage = true});
    world_run(world);
    const struct wire_message *reply = world_reply(world, request);
    ck_assert_ptr_nonnull(reply);
    ck_assert_int_eq(reply->type, WIRE_LISTED);
    ck_assert(reply->u.listed.has_usage);
    ck_assert_uint_eq(reply->u.listed.objects, objects);
    ck_assert_uint_eq(reply->u.listed.bytes, bytes);
}

START_TEST(what_a_bucket_has_is_known_without_a_walk)
{
    assert_usage(0, 0);
    world_put(world, 0, "a", "four");
    world_put(world, 1, "b", "seventy");
    world_run(world);
    assert_usage(2, 11);
    world_put(world, 0, "a", "1");
    world_run(world);
    assert_usage(2, 8);
    world_crash(world, 2, SIZE_MAX);
    world_restart(world, 2);
    world_row_push(world, 0, "12", 0);
    world_row_push(world, 1, "12", 0);
    world_advance(world, 300000);
    world_delete(world, 1, "b");
    world_run(world);
    assert_usage(1, 1);
    uint64_t plain = world_list_by(world, 2, (struct wire_list){.limit = 1});
    world_run(world);
    ck_assert(!world_reply(world, plain)->u.listed.has_usage); /* only who asks waits for it */
}
END_TEST

static void begin_without_counts(void)
{
    world_free(world);
    world = world_new(3, 2);
    world->features = FEATURES_MOVES;
    world_row_push(world, 0, "12", 0);
    world_row_push(world, 1, "12", 0);
    world_advance(world, 200000);
}

static bool has_counts(uint32_t node)
{
    struct cn_key key = cn_key_count(0, WORLD_BUCKET);
    struct buf *value = NULL;
    ck_assert_int_eq(kv_get(&world->nodes[node].kv, CN_FAMILY_META, cn_key_slice(&key), &value),
                     ERR_OK);
    bool is_there = value != NULL;
    buf_unref(value);
    return is_there;
}

/* Before that a release that does not know them may write to the store. */
START_TEST(nothing_is_counted_below_the_level)
{
    begin_without_counts();
    put_some();
    world_advance(world, 1000000);
    ck_assert(!has_counts(1) && !has_counts(2));
    world->features = FEATURES_COUNTS;
    world_advance(world, 300000);
    assert_usage(2, 2);
    hide_from(2, 0, "b", ERR_OK);
    assert_not_listed(2, "", ERR_NOT_READY);
}
END_TEST

/* Keys are written and deleted on both sides of the scan's cursor. The store shows a batch only
 * when it is complete, and the tail's disk lags. */
START_TEST(old_objects_are_counted_in_steps_while_updates_go_on)
{
    enum { KEYS = 3000 };
    static uint8_t sizes[KEYS]; /* 0: deleted */
    char key[16];
    begin_without_counts();
    world->are_disks_broken = true; /* only that the sums are not checked after each step */
    world->judged_every = 1000;
    for (unsigned i = 0; i < KEYS; i++) {
        world_put(world, 0, text_format(key, sizeof key, "%u", i), "1");
        sizes[i] = 1;
        if (i % 50 == 49)
            world_run(world);
    }
    world_open(world, 0, "upload", 7);
    world->nodes[2].are_stores_late = true;
    world->features = FEATURES_COUNTS;
    unsigned rounds = 0;
    for (; !has_counts(1) || !has_counts(2); rounds++) {
        ck_assert_uint_lt(rounds, 100);
        world_forget_replies(world);
        for (unsigned i = 0; i < 10; i++) {
            uint64_t at = prng_below(&world->prng, KEYS);
            sizes[at] = (uint8_t)prng_below(&world->prng, 4);
            text_format(key, sizeof key, "%u", (unsigned)at);
            if (sizes[at] == 0)
                world_delete(world, 0, key);
            else
                world_put(world, 0, key, &"123"[3 - sizes[at]]);
        }
        world->nodes[2].are_stores_held = true;
        world_advance(world, 10000);
        world_complete_store(world, 2);
        world_flush(world);
    }
    ck_assert_uint_ge(rounds, KEYS / 512);
    world->nodes[2].are_stores_held = false;
    world->are_disks_broken = false;
    world_advance(world, 100000); /* this compares the stored counts with the records */
    uint64_t objects = 0;
    uint64_t bytes = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        objects += sizes[i] != 0;
        bytes += sizes[i];
    }
    assert_usage(objects, bytes);
    ck_assert_str_eq(text_cstr(&world->alarms), "");
}
END_TEST

START_TEST(a_scan_that_misses_records_stores_no_counts)
{
    begin_without_counts();
    put_some();
    hide_from(2, 0, "c", ERR_OK);
    world->features = FEATURES_COUNTS;
    world_advance(world, 2000000);
    ck_assert(has_counts(1) && !has_counts(2) && is_rotten(2, 0));
    mend(2);
    world_advance(world, 61000000); /* until it checks its records again */
    assert_usage(2, 2);
}
END_TEST

/* It was taken for the fault of every chain that was looked at after it. */
START_TEST(a_bad_table_is_the_fault_of_its_chain_alone)
{
    put_some();
    hide_from(2, 0, "b", ERR_CORRUPT);
    assert_not_listed(2, "", ERR_NOT_READY);
    world_advance(world, 300000);
    ck_assert(is_rotten(2, 0) && !is_rotten(2, 1));
}
END_TEST

/* Nobody remembers how many objects there are, and the row cannot be read. */
static void forget_count(uint32_t node)
{
    world_crash(world, node, SIZE_MAX);
    world_restart(world, node);
    world_row_push(world, 0, "12", 0);
    world_row_push(world, 1, "12", 0);
    world_advance(world, 300000);
    struct cn_key row = cn_key_count(0, WORLD_BUCKET);
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[node].store, CN_FAMILY_META, cn_key_slice(&row)));
}

START_TEST(a_count_that_cannot_be_read_is_the_fault_of_its_chain_alone)
{
    put_some();
    forget_count(2);
    world_put(world, 0, "d", "1");
    world_run(world);
    ck_assert(is_rotten(2, 0) && !is_rotten(2, 1));
    world_put(world, 1, "e", "1"); /* the node lives */
    world_delete(world, 0, "b");
    world_run(world);
}
END_TEST

START_TEST(a_listing_that_cannot_read_its_count_is_refused)
{
    put_some();
    forget_count(2);
    assert_not_listed(2, "", ERR_NOT_READY);
    world_advance(world, 100000);
    ck_assert(!is_rotten(2, 1));
    world_put(world, 1, "e", "1");
    world_run(world);
    /* Its rows were walked and are whole: it counts them again. */
    world_advance(world, 2000000);
    ck_assert_uint_eq(listed(2), 3);
    assert_usage(3, 3);
}
END_TEST

START_TEST(a_copy_made_anew_has_counts_again)
{
    put_some();
    forget_count(2);
    assert_not_listed(2, "", ERR_NOT_READY);
    world_row_push(world, 0, "1", 2);
    for (unsigned i = 0; i < 100 && !world->rows[0].is_synced; i++)
        world_advance(world, 50000);
    world_row_push(world, 0, "12", 0);
    world_advance(world, 300000);
    ck_assert(!is_rotten(2, 0));
    ck_assert_uint_eq(listed(2), 2);
    hide_from(2, 0, "b", ERR_OK);
    assert_not_listed(2, "", ERR_NOT_READY);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("chain_counts");
    TCase *tests = tcase_create("counts");
    tcase_add_checked_fixture(tests, set_up, tear_down);
    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, a_bucket_is_not_empty_because_its_rows_are_not_seen);
    tcase_add_test(tests, a_listing_without_the_last_objects_is_refused);
    tcase_add_test(tests, a_bucket_whose_objects_are_deleted_is_empty);
    tcase_add_test(tests, counts_outlive_a_restart_and_come_with_a_copy);
    tcase_add_test(tests, what_a_bucket_has_is_known_without_a_walk);
    tcase_add_test(tests, nothing_is_counted_below_the_level);
    tcase_add_test(tests, a_bad_table_is_the_fault_of_its_chain_alone);
    tcase_add_test(tests, a_count_that_cannot_be_read_is_the_fault_of_its_chain_alone);
    tcase_add_test(tests, a_listing_that_cannot_read_its_count_is_refused);
    tcase_add_test(tests, a_copy_made_anew_has_counts_again);
    tcase_add_test(tests, old_objects_are_counted_in_steps_while_updates_go_on);
    tcase_add_test(tests, a_scan_that_misses_records_stores_no_counts);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
