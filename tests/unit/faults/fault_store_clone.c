/* Rebuilding a store while system calls fail: the store is the old one or the new one,
 * and never lost. The new one lacks the first two records. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/faults/failing_calls.h"
#include "tests/unit/faults/small_store.h"

enum { ERASED = 2, RECORDS = 10 };

static void make_store(void)
{
    store_setup(true);
    ck_assert_int_eq(put_records(VALUES, 0, RECORDS), ERR_OK);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    store_close();
}

static bool exists(const char *suffix)
{
    char path[PATH_BYTES];
    return access(store_path(suffix, path), F_OK) == 0;
}

static enum err make_new_store(void)
{
    char end[16];
    struct kv_rebuild *rebuild = NULL;
    enum err err = kv_rebuild_begin(&options, &rebuild, text, sizeof text);
    if (err != ERR_OK)
        return err;
    err = kv_rebuild_erase(rebuild, VALUES, slice_of(NULL, 0), key_of(ERASED, end), text,
                           sizeof text);
    if (err == ERR_OK)
        return kv_rebuild_finish(rebuild, text, sizeof text);
    kv_rebuild_abandon(rebuild);
    return err;
}

START_TEST(a_rebuild_that_fails_leaves_only_the_old_store)
{
    static const char *const calls[][2] = {
        {"link", ".sst"},         {"link", ".journal"},      {"open", ".new/MANIFEST"},
        {"open", ".new/CURRENT"}, {"pread", ".new/journal"}, {"rename", ".new/journal"},
        {"rename", ".whole"},
    };
    make_store();
    for (size_t i = 0; i < ARRAY_COUNT(calls); i++) {
        fail_call(calls[i][0], calls[i][1], ENOSPC);
        enum err err = make_new_store();
        ck_assert(stop_failing() && err != ERR_OK);
        expect_message(err);
        ck_assert(!kv_rebuild_is_whole(options.directory) && !exists(".new"));
    }
    store_reopen();
    expect_records(VALUES, 0, RECORDS);
    store_teardown();
}
END_TEST

/* Each attempt goes on where the one before has failed, as the starts of a node do. */
START_TEST(a_swap_that_fails_at_each_step_is_finished_later)
{
    static const char *const calls[][2] = {
        {"rename", ".new/values"}, {"sync", ".new"},     {"rename", ".old"},
        {"rename", "/db"},         {"unlink", ".whole"},
    };
    make_store();
    ck_assert_int_eq(make_new_store(), ERR_OK);
    for (size_t i = 0; i < ARRAY_COUNT(calls); i++) {
        if (strcmp(calls[i][1], "/db") == 0) { /* that rename comes behind the one to ".old" */
            char old[PATH_BYTES];
            ck_assert_int_eq(rename(options.directory, store_path(".old", old)), 0);
        }
        fail_call(calls[i][0], calls[i][1], EIO);
        ck_assert_int_eq(kv_rebuild_swap(options.directory, text, sizeof text), ERR_IO);
        ck_assert(stop_failing() && kv_rebuild_is_whole(options.directory));
        expect_message(ERR_IO);
    }
    ck_assert_int_eq(kv_rebuild_swap(options.directory, text, sizeof text), ERR_OK);
    ck_assert(!exists(".whole") && !exists(".new") && !exists(".old"));
    store_reopen();
    expect_records(VALUES, ERASED, RECORDS);
    store_teardown();
}
END_TEST

SUITE_MAIN("fault_store_clone", a_rebuild_that_fails_leaves_only_the_old_store,
           a_swap_that_fails_at_each_step_is_finished_later)
