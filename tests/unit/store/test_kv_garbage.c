/* base/store/reclaim/kv_garbage.c */
#include <check.h>

#include "base/store/reclaim/kv_garbage.h"
#include "base/text.h"

static void add(struct kv_garbage *garbage, unsigned number, uint64_t bytes)
{
    char key[16];
    kv_garbage_add(garbage, slice_of_text(text_format(key, sizeof key, "%06u", number)), bytes);
}

static uint64_t within(struct kv_garbage *garbage, const char *first, const char *last)
{
    return kv_garbage_within(garbage, slice_of_text(first), slice_of_text(last));
}

START_TEST(a_range_includes_both_ends_and_can_be_corrected)
{
    struct kv_garbage garbage = {0};
    for (unsigned i = 5; i > 0; i--)
        add(&garbage, i, i * 10000ull);
    ck_assert_uint_eq(within(&garbage, "000002", "000004"), 90000);
    kv_garbage_correct(&garbage, slice_of_text("000002"), slice_of_text("000003"), 0);
    kv_garbage_correct(&garbage, slice_of_text("000004"), slice_of_text("000005"), 600);
    struct kv_garbage moved = {0};
    kv_garbage_move(&moved, &garbage);
    ck_assert_uint_eq(moved.count, 3);
    ck_assert_uint_eq(within(&moved, "0", "1"), 10600);
    ck_assert_uint_eq(within(&garbage, "0", "1"), 0);
    kv_garbage_release(&garbage);
    kv_garbage_release(&moved);
}
END_TEST

START_TEST(small_records_add_up)
{
    struct kv_garbage garbage = {0};
    for (unsigned i = 0; i < 1024; i++)
        add(&garbage, i, 64);
    ck_assert_uint_eq(garbage.count, 1024 * 64 / KV_GARBAGE_GRAIN_BYTES);
    ck_assert_uint_eq(within(&garbage, "0", "1"), 1024 * 64);
    kv_garbage_release(&garbage);
}
END_TEST

START_TEST(many_deletions_take_bounded_memory_and_keep_their_places)
{
    enum { COUNT = 100000, BYTES = 5000 };
    struct kv_garbage garbage = {0};
    for (unsigned i = 0; i < COUNT; i++)
        add(&garbage, i * 7919 % COUNT, BYTES);
    ck_assert_uint_le(garbage.capacity, KV_GARBAGE_SAMPLES_MAX);
    ck_assert_uint_eq(within(&garbage, "0", "1"), (uint64_t)COUNT * BYTES);
    uint64_t hundredth = within(&garbage, "042000", "042999");
    ck_assert_uint_gt(hundredth, 900 * BYTES);
    ck_assert_uint_lt(hundredth, 1100 * BYTES);
    kv_garbage_release(&garbage);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_garbage");
    TCase *tcase = tcase_create("kv_garbage");
    tcase_add_test(tcase, a_range_includes_both_ends_and_can_be_corrected);
    tcase_add_test(tcase, small_records_add_up);
    tcase_add_test(tcase, many_deletions_take_bounded_memory_and_keep_their_places);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
