/* base/store/rocksdb/kv_tables.c */
#include <check.h>

#include "base/store/rocksdb/kv_tables.h"

static struct kv_table table(int level, const char *first, const char *last, uint64_t bytes)
{
    return (struct kv_table){
        .level = level, .first = slice_of_text(first), .last = slice_of_text(last), .bytes = bytes};
}

START_TEST(a_compaction_takes_a_file_and_what_it_overlaps_one_level_down)
{
    struct kv_table items[] = {
        table(0, "a", "z", 1),    table(0, "b", "y", 2),    table(4, "a", "z", 4),
        table(5, "a", "b", 10),   table(5, "d", "g", 20),   table(6, "a", "a", 1000),
        table(6, "c", "d", 2000), table(6, "e", "f", 4000), table(6, "g", "h", 8000),
        table(6, "i", "z", 9000),
    };
    const struct kv_tables tables = {.items = items, .count = sizeof items / sizeof *items};
    struct kv_compactions found = kv_tables_compactions(&tables, 4);
    ck_assert_uint_eq(found.level0_bytes, 7);
    ck_assert_uint_eq(found.deeper_bytes, 14020);
}
END_TEST

START_TEST(an_empty_base_level_shields_the_levels_below)
{
    struct kv_table items[] = {table(0, "a", "z", 1), table(6, "a", "m", 100),
                               table(6, "n", "z", 200)};
    const struct kv_tables tables = {.items = items, .count = 3};
    ck_assert_uint_eq(kv_tables_compactions(&tables, 5).level0_bytes, 1);
    ck_assert_uint_eq(kv_tables_compactions(&tables, 6).level0_bytes, 301);
    ck_assert_uint_eq(kv_tables_compactions(&tables, 5).deeper_bytes, 200);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_tables");
    TCase *tcase = tcase_create("kv_tables");
    tcase_add_test(tcase, a_compaction_takes_a_file_and_what_it_overlaps_one_level_down);
    tcase_add_test(tcase, an_empty_base_level_shields_the_levels_below);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
