/* What workers judge by themselves: appended records, and changes that a watch tells. */
#include <check.h>
#include <string.h>

#include "tools/chaos/workload/appended.h"
#include "tools/chaos/workload/untold.h"
#include "tools/chaos/workload/value.h"

enum { BYTES = 20 };

/* Of an object with the records 1 and `second`, without its last `cut` bytes. "": all is well. */
static void expect_records(uint32_t second, size_t cut, struct appended told, const char *words)
{
    uint8_t object[2 * BYTES];
    struct text why;
    text_init(&why);
    value_fill(1, object, BYTES);
    value_fill(second, object + BYTES, BYTES);
    ck_assert(appended_check(slice_of(object, sizeof object - cut), &told, 1, &why) ==
              (*words == '\0'));
    ck_assert_msg(strstr(text_cstr(&why), words) != NULL, "%s", text_cstr(&why));
    text_release(&why);
}

START_TEST(a_record_is_where_its_writer_was_told)
{
    expect_records(2, 0, (struct appended){2, true, BYTES}, "");
    expect_records(2, 0, (struct appended){3, false, 0}, "");
    expect_records(2, 0, (struct appended){2, true, 0}, "instead of 0");
    expect_records(2, BYTES, (struct appended){2, true, BYTES}, "missing");
    expect_records(2, 0, (struct appended){2, false, 0}, "failed");
}

START_TEST(records_of_others_are_whole_and_there_once)
{
    expect_records(1, 0, (struct appended){3, false, 0}, "twice");
    for (size_t cut = 1; cut < BYTES; cut++)
        expect_records(2, cut, (struct appended){1, true, 0}, "no whole record");
}

static struct untold_change change(uint64_t lsn)
{
    return (struct untold_change){{1, lsn}, 5};
}

START_TEST(changes_are_told_once_in_their_order)
{
    struct untold untold = {.changes = {change(2), change(4), change(6)}, .count = 3};
    ck_assert_ptr_null(untold_tell(&untold, change(2)));
    ck_assert_uint_eq(untold.count, 2);
    ck_assert_ptr_nonnull(strstr(untold_tell(&untold, change(2)), "twice"));
    ck_assert_ptr_nonnull(strstr(untold_tell(&untold, change(6)), "passed over"));
}

START_TEST(an_update_without_an_answer_excuses_one_change)
{
    struct untold untold = {.changes = {change(4)}, .count = 1, .unknown = 1};
    ck_assert_ptr_null(untold_tell(&untold, change(2)));
    ck_assert_ptr_nonnull(strstr(untold_tell(&untold, change(3)), "nobody made"));
    ck_assert_ptr_nonnull(strstr(untold_tell(&untold, (struct untold_change){{1, 4}, 0}), "size"));
}

int main(void)
{
    Suite *suite = suite_create("chaos_models");
    TCase *tcase = tcase_create("all");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_record_is_where_its_writer_was_told);
    tcase_add_test(tcase, records_of_others_are_whole_and_there_once);
    tcase_add_test(tcase, changes_are_told_once_in_their_order);
    tcase_add_test(tcase, an_update_without_an_answer_excuses_one_change);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
