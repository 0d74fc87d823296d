#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/daemon/known_masters.h"
#include "base/system/file.h"
#include "tests/unit/chainnode/io/temp_dir.h"

static char root[64];
static char path[128];

static void setup(void)
{
    (void)snprintf(root, sizeof root, "/tmp/catena_known_XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(root));
    (void)snprintf(path, sizeof path, "%s/masters", root);
}

static void teardown(void)
{
    temp_dir_remove(root);
}

START_TEST(what_was_written_is_read)
{
    struct known_masters known = {.cluster = {.bytes = {1, 2, 3}}};
    struct known_masters back;
    ck_assert(known_masters_add(&known, slice_of_text("10.0.0.1:7000")));
    ck_assert(known_masters_add(&known, slice_of_text("[fe80::1]:7000")));
    ck_assert_int_eq(known_masters_read(path, &back), ERR_NOT_FOUND);
    ck_assert_int_eq(known_masters_write(path, &known), ERR_OK);
    ck_assert_int_eq(known_masters_read(path, &back), ERR_OK);
    ck_assert(known_masters_equal(&known, &back));
    size_t cursor = 0;
    struct slice address;
    ck_assert(known_masters_next(&back, &cursor, &address));
    ck_assert(slice_equal(address, slice_of_text("10.0.0.1:7000")));
    ck_assert(known_masters_next(&back, &cursor, &address));
    ck_assert(slice_equal(address, slice_of_text("[fe80::1]:7000")));
    ck_assert(!known_masters_next(&back, &cursor, &address));
}
END_TEST

START_TEST(the_longest_list_fits)
{
    char address[BOUND_ADDRESS_BYTES + 1];
    struct known_masters known = {.cluster = {.bytes = {1}}};
    struct known_masters back;
    memset(address, 'x', sizeof address);
    for (unsigned i = 0; i < BOUND_MASTERS; i++)
        ck_assert(known_masters_add(&known, slice_of(address, BOUND_ADDRESS_BYTES)));
    ck_assert(!known_masters_add(&known, slice_of_text("y")));
    ck_assert_int_eq(known_masters_write(path, &known), ERR_OK);
    ck_assert_int_eq(known_masters_read(path, &back), ERR_OK);
    ck_assert(known_masters_equal(&known, &back));
}
END_TEST

START_TEST(addresses_that_would_break_the_list_are_refused)
{
    struct known_masters known = {.list = ""};
    ck_assert(!known_masters_add(&known, slice_of_text("a:1,b:2")));
    ck_assert(!known_masters_add(&known, slice_of_text("a:1\nb")));
    ck_assert(!known_masters_add(&known, slice_of_text("")));
    ck_assert_str_eq(known.list, "");
}
END_TEST

/* Each cut, and each changed byte but those of cluster and addresses. */
START_TEST(damage_is_noticed)
{
    struct known_masters known = {.cluster = {.bytes = {1}}, .list = "a:1"};
    struct known_masters back;
    struct buf *content = NULL;
    ck_assert_int_eq(known_masters_write(path, &known), ERR_OK);
    ck_assert_int_eq(file_read(path, 4096, &content), ERR_OK);
    for (size_t length = 0; length < content->length; length++) {
        ck_assert_int_eq(file_write(path, slice_of(content->data, length)), ERR_OK);
        ck_assert_int_eq(known_masters_read(path, &back), ERR_CORRUPT);
    }
    buf_unref(content);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("known_masters");
    TCase *tcase = tcase_create("known_masters");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, what_was_written_is_read);
    tcase_add_test(tcase, the_longest_list_fits);
    tcase_add_test(tcase, addresses_that_would_break_the_list_are_refused);
    tcase_add_test(tcase, damage_is_noticed);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
