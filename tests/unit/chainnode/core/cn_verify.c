/* What the rows of a chain prove: sums of ranges, the count of chunks, damage that is named. */
#include <check.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/types/cn_internal.h"
#include "chainnode/core/types/cn_rows.h"
#include "tests/scenario/chain/lib/chain_assert.h"
#include "tests/scenario/chain/lib/world_multi.h"

enum { OBJECTS = 2500 };

static const struct uuid cluster = {.bytes = {1, 2, 3}};
static struct world *world;

static void set_up(void)
{
    world = world_new(1, 2);
    world_row_push(world, 0, "1", 0);
    world_row_push(world, 1, "1", 0);
    world_run(world);
    world_put(world, 0, "inline", "value");
    world_stage(world, 0, "big", 7, 0, "01234567");
    world_stage(world, 0, "big", 7, 1, "89");
    world_run(world);
    world_publish(world, 0, "big", 7, 2, 8, 10);
    world_open(world, 0, "parts", 5);
    world_run(world);
    world_part(world, 0, "parts", 5, 1, 8, "first");
    world_part(world, 0, "parts", 5, 2, 9, "second");
    world_stage(world, 0, "open", 10, 0, "abc");
    world_put(world, 1, "other", "chain");
    world_run(world);
}

static void tear_down(void)
{
    world_free(world);
}

static struct cn_verifier *verify(uint32_t chain, bool with_values)
{
    const struct kv *kv = &world->nodes[1].kv;
    struct cn_verifier *verifier =
        cn_verifier_new(kv, &cluster, chain, with_values ? CN_DEPTH_ALL : CN_DEPTH_OBJECTS);
    bool is_done = false;
    while (!is_done)
        ck_assert_int_eq(cn_verifier_step(verifier, 3, &is_done), ERR_OK);
    return verifier;
}

static void delete_row(unsigned family, const struct cn_key *key)
{
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete(batch, family, cn_key_slice(key));
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
}

START_TEST(a_whole_chain_is_whole)
{
    struct cn_verifier *verifier = verify(0, true);
    const struct cn_verified *verified = cn_verifier_result(verifier);
    ck_assert(cn_verified_is_whole(verified) && verified->has_chain && !verified->is_syncing);
    ck_assert_uint_eq(verified->position.lsn, world_view(world, 1, 0).committed);
    ck_assert_uint_eq(verified->computed.rows, 2 + 3);
    ck_assert_uint_eq(verified->chunks, 5);
    ck_assert_uint_eq(verified->chunks_unnamed, 0);
    cn_verifier_free(verifier);
}
END_TEST

START_TEST(ranges_cover_everything_and_add_up)
{
    for (unsigned i = 0; i < OBJECTS; i++) {
        char key[16];
        text_format(key, sizeof key, "key %05u", i);
        world_put(world, 0, key, "x");
        if (i % 100 == 0)
            world_run(world);
    }
    world_run(world);
    struct cn_verifier *verifier = verify(0, false);
    const struct cn_verified *verified = cn_verifier_result(verifier);
    struct content_sum sum = {0};
    for (uint32_t i = 0; i < verified->ranges_count; i++) {
        content_sum_add(&sum, &verified->ranges[i].sum);
        ck_assert_uint_le(verified->ranges[i].sum.rows, CN_RANGE_ROWS);
    }
    ck_assert_uint_eq(verified->ranges_count, 3 + 1);
    ck_assert(content_sum_equal(&sum, &verified->computed));
    ck_assert_uint_eq(sum.rows, OBJECTS + 2 + 3);
    cn_verifier_free(verifier);
}
END_TEST

START_TEST(a_missing_row_changes_the_sum)
{
    struct cn_verifier *before = verify(0, false);
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("inline"));
    delete_row(CN_FAMILY_OBJECTS, &key);
    struct cn_verifier *after = verify(0, false);
    ck_assert(!content_sum_equal(&cn_verifier_result(before)->computed,
                                 &cn_verifier_result(after)->computed));
    cn_verifier_free(before);
    cn_verifier_free(after);
}
END_TEST

START_TEST(a_missing_chunk_is_named)
{
    struct cn_key key = cn_key_chunk(0, (struct id128){0, 7}, 1);
    delete_row(CN_FAMILY_CHUNKS, &key);
    struct cn_verifier *verifier = verify(0, true);
    const struct cn_verified *verified = cn_verifier_result(verifier);
    ck_assert(!cn_verified_is_whole(verified));
    ck_assert_uint_eq(verified->chunks_missing, 1);
    ck_assert_uint_eq(verified->missing.low, 7);
    ck_assert_uint_eq(verified->chunks_unnamed, 0);
    cn_verifier_free(verifier);
}
END_TEST

/* At a joiner, whose rows may be ahead of what it has applied (R25). */
START_TEST(an_upload_that_is_open_and_named_counts_once)
{
    struct cn_entry first_chunk = {.update = {.kind = WIRE_ENTRY_STAGE, .stage.upload.low = 7}};
    struct kv_batch *batch = kv_batch_new();
    cn_upload_row_put(batch, &first_chunk);
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    struct cn_verifier *verifier = verify(0, true);
    ck_assert(cn_verified_is_whole(cn_verifier_result(verifier)));
    ck_assert_uint_eq(cn_verifier_result(verifier)->chunks_unnamed, 0);
    cn_verifier_free(verifier);
    struct cn_key key = cn_key_chunk(0, (struct id128){0, 7}, 1);
    delete_row(CN_FAMILY_CHUNKS, &key);
    verifier = verify(0, true);
    ck_assert_uint_eq(cn_verifier_result(verifier)->chunks_missing, 1);
    cn_verifier_free(verifier);
}
END_TEST

START_TEST(a_chunk_that_nobody_names_is_told_and_harmless)
{
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("big"));
    delete_row(CN_FAMILY_OBJECTS, &key);
    struct cn_verifier *verifier = verify(0, true);
    const struct cn_verified *verified = cn_verifier_result(verifier);
    ck_assert_uint_eq(verified->chunks_missing, 0);
    ck_assert_uint_eq(verified->chunks_unnamed, 2);
    ck_assert_uint_eq(verified->unnamed.low, 7);
    cn_verifier_free(verifier);
}
END_TEST

static void put_unnamed_chunk(uint64_t upload, uint32_t index)
{
    struct cn_key key = cn_key_chunk(0, (struct id128){0, upload}, index);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_CHUNKS, cn_key_slice(&key), slice_of_text("left behind"), NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
}

/* A restart from a half-resynced replica leaves both kinds. */
START_TEST(unnamed_chunks_do_not_hide_a_missing_one)
{
    enum { UNNAMED = 500 };
    for (uint64_t i = 0; i < UNNAMED; i++)
        put_unnamed_chunk(100 + i, 0);
    if (_i == 1) /* then even the number of the upload's chunks is right */
        put_unnamed_chunk(7, 2);
    struct cn_verifier *intact = verify(0, false);
    struct cn_key key = cn_key_chunk(0, (struct id128){0, 7}, 1);
    delete_row(CN_FAMILY_CHUNKS, &key);
    struct cn_verifier *verifier = verify(0, false);
    const struct cn_verified *verified = cn_verifier_result(verifier);
    ck_assert_uint_eq(verified->chunks_missing, 1);
    ck_assert_uint_eq(verified->bad_chunks_count, 1);
    ck_assert_uint_eq(verified->bad_chunks[0].upload.low, 7);
    ck_assert(cn_verified_is_whole(cn_verifier_result(intact)));
    ck_assert_uint_eq(cn_verifier_result(intact)->chunks_unnamed, UNNAMED + (unsigned)_i);
    cn_verifier_free(intact);
    cn_verifier_free(verifier);
}
END_TEST

START_TEST(chunks_behind_a_corrupt_block_are_not_missing)
{
    struct cn_key key = cn_key_chunk(0, (struct id128){0, 7}, 0);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&key), ERR_CORRUPT);
    struct cn_verifier *verifier = verify(0, false);
    const struct cn_verified *verified = cn_verifier_result(verifier);
    ck_assert(!cn_verified_is_whole(verified));
    ck_assert_uint_eq(verified->bad_chunks_count, 1);
    ck_assert_uint_eq(verified->bad_chunks[0].index, 0);
    cn_verifier_free(verifier);
}
END_TEST

START_TEST(another_value_than_the_checksum_is_damage)
{
    struct cn_key key = cn_key_chunk(0, (struct id128){0, 9}, 0);
    ck_assert(kv_memory_corrupt(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&key), 70));
    struct cn_verifier *verifier = verify(0, true);
    const struct cn_verified *verified = cn_verifier_result(verifier);
    ck_assert(!cn_verified_is_whole(verified));
    ck_assert_uint_eq(verified->damaged, 1);
    ck_assert_uint_eq(verified->damaged_family, CN_FAMILY_CHUNKS);
    ck_assert(slice_equal(slice_of(verified->damaged_key, verified->damaged_key_length),
                          cn_key_slice(&key)));
    cn_verifier_free(verifier);
}
END_TEST

START_TEST(behind_a_row_that_cannot_be_read_it_goes_on)
{
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("big"));
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    struct cn_verifier *verifier = verify(0, false);
    const struct cn_verified *verified = cn_verifier_result(verifier);
    ck_assert_uint_eq(verified->damaged, 1);
    ck_assert_uint_eq(verified->damaged_family, CN_FAMILY_OBJECTS);
    ck_assert_uint_eq(verified->computed.rows, 1 + 3);
    cn_verifier_free(verifier);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cn_verify");
    TCase *tests = tcase_create("verify");
    tcase_add_checked_fixture(tests, set_up, tear_down);
    tcase_set_timeout(tests, 180);
    tcase_add_test(tests, a_whole_chain_is_whole);
    tcase_add_test(tests, ranges_cover_everything_and_add_up);
    tcase_add_test(tests, a_missing_row_changes_the_sum);
    tcase_add_test(tests, a_missing_chunk_is_named);
    tcase_add_test(tests, chunks_behind_a_corrupt_block_are_not_missing);
    tcase_add_test(tests, an_upload_that_is_open_and_named_counts_once);
    tcase_add_test(tests, a_chunk_that_nobody_names_is_told_and_harmless);
    tcase_add_loop_test(tests, unnamed_chunks_do_not_hide_a_missing_one, 0, 2);
    tcase_add_test(tests, another_value_than_the_checksum_is_damage);
    tcase_add_test(tests, behind_a_row_that_cannot_be_read_it_goes_on);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
