#include "tools/gateway/state/file_watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/unit/base/suite.h"

static void grow(const char *path)
{
    FILE *file = fopen(path, "a");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs("x", file), 0);
    ck_assert_int_eq(fclose(file), 0);
}

START_TEST(files_are_due_once_when_they_have_stopped_changing)
{
    char first[] = "/tmp/catena-watch-XXXXXX";
    char second[] = "/tmp/catena-watch-XXXXXX";
    struct gw_file_watch watch = {.paths = {first, second}};
    ck_assert_int_eq(close(mkstemp(first)), 0);
    ck_assert_int_eq(close(mkstemp(second)), 0);
    gw_file_watch_reset(&watch);
    ck_assert(!gw_file_watch_poll(&watch) && !gw_file_watch_poll(&watch));
    grow(first);
    ck_assert(!gw_file_watch_poll(&watch));
    grow(second);
    ck_assert(!gw_file_watch_poll(&watch));
    ck_assert(gw_file_watch_poll(&watch));
    ck_assert(!gw_file_watch_poll(&watch));
    ck_assert_int_eq(unlink(first), 0);
    ck_assert_int_eq(unlink(second), 0);
    ck_assert(!gw_file_watch_poll(&watch) && gw_file_watch_poll(&watch));
}
END_TEST

START_TEST(a_failed_read_is_tried_again_without_a_change)
{
    struct gw_file_watch watch = {.paths = {"", ""}};
    gw_file_watch_reset(&watch);
    gw_file_watch_retry(&watch);
    for (unsigned i = 1; i < GW_WATCH_RETRY_POLLS; i++)
        ck_assert(!gw_file_watch_poll(&watch));
    ck_assert(gw_file_watch_poll(&watch));
}
END_TEST

SUITE_MAIN("gw_file_watch", files_are_due_once_when_they_have_stopped_changing,
           a_failed_read_is_tried_again_without_a_change)
