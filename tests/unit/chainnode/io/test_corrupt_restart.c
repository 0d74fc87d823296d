/* How often a node restarts by itself at a corrupt record. */
#include "base/system/file.h"
#include "base/text.h"
#include "chainnode/io/corrupt_restart.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { FIRST_MS = 5000000, LAST_MS = FIRST_MS + CORRUPT_RESTARTS_WITHIN_MS - 1, NO_CHAIN = 999 };

static char directory[256];

static uint32_t recent_chain(uint64_t wall_ms)
{
    uint32_t chain = 0;
    return corrupt_restart_is_recent(directory, wall_ms, &chain) ? chain : NO_CHAIN;
}

START_TEST(a_node_that_stops_again_and_again_stays_down_for_the_rest_of_the_period)
{
    temp_directory_make(directory, sizeof directory);
    ck_assert_uint_eq(recent_chain(FIRST_MS), NO_CHAIN);
    for (uint32_t i = 0; i < CORRUPT_RESTARTS_MAX; i++) {
        ck_assert(corrupt_restart_note(directory, i, FIRST_MS + i));
        ck_assert_uint_eq(recent_chain(FIRST_MS + i), i);
    }
    ck_assert(!corrupt_restart_note(directory, 77, LAST_MS));
    ck_assert_uint_eq(recent_chain(LAST_MS), CORRUPT_RESTARTS_MAX - 1);
    ck_assert_uint_eq(recent_chain(LAST_MS + 1), NO_CHAIN);
    ck_assert(corrupt_restart_note(directory, 77, LAST_MS + 1));
    ck_assert_uint_eq(recent_chain(LAST_MS + 1), 77);
    temp_directory_remove(directory);
}
END_TEST

START_TEST(a_file_of_the_wrong_length_counts_as_no_restart)
{
    static const char *const contents[] = {"", "short", "longer than sixteen bytes"};
    char path[300];
    temp_directory_make(directory, sizeof directory);
    text_format(path, sizeof path, "%s/corrupt", directory);
    for (size_t i = 0; i < sizeof contents / sizeof *contents; i++) {
        ck_assert_int_eq(file_write(path, slice_of_text(contents[i])), ERR_OK);
        ck_assert_uint_eq(recent_chain(FIRST_MS), NO_CHAIN);
        ck_assert(corrupt_restart_note(directory, 3, FIRST_MS));
        ck_assert_uint_eq(recent_chain(FIRST_MS), 3);
    }
    temp_directory_remove(directory);
}
END_TEST

/* Restarts that cannot be counted would never end. */
START_TEST(a_node_that_cannot_write_the_file_does_not_restart)
{
    temp_directory_make(directory, sizeof directory);
    temp_directory_remove(directory);
    ck_assert(!corrupt_restart_note(directory, 3, FIRST_MS));
}
END_TEST

SUITE_MAIN("corrupt_restart",
           a_node_that_stops_again_and_again_stays_down_for_the_rest_of_the_period,
           a_file_of_the_wrong_length_counts_as_no_restart,
           a_node_that_cannot_write_the_file_does_not_restart)
