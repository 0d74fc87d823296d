#include "tools/catena/common/cli.h"

#include <stdlib.h>

#include "tests/unit/base/suite.h"

static void expect_line(const char *what, const char *text, const char *expected)
{
    char *line = cli_failure_line(what, text);
    ck_assert_str_eq(line, expected);
    free(line);
}

START_TEST(the_name_appears_once)
{
    expect_line("cannot fetch a/b", "get a/b: no such key", "cannot fetch a/b: no such key");
    expect_line("cannot create bucket abc", "create bucket abc: it exists",
                "cannot create bucket abc: it exists");
    expect_line("cannot list abc/", "list abc: no such bucket", "cannot list abc/: no such bucket");
    expect_line("admin scrub", "scrub: no such node", "admin scrub: no such node");
}
END_TEST

START_TEST(a_key_may_contain_spaces_and_colons)
{
    expect_line("cannot fetch a/to do: b ", "get a/to do: b : no such key",
                "cannot fetch a/to do: b : no such key");
}
END_TEST

START_TEST(another_name_is_kept)
{
    expect_line("cannot remove bucket abc", "delete abc/key: it is locked",
                "cannot remove bucket abc: delete abc/key: it is locked");
    expect_line("cannot fetch a/b", "get aa/b: no such key",
                "cannot fetch a/b: get aa/b: no such key");
}
END_TEST

START_TEST(a_reason_that_mentions_the_name_is_kept)
{
    expect_line("cannot store a/b", "timed out; node 2 refused a/b: full",
                "cannot store a/b: timed out; node 2 refused a/b: full");
}
END_TEST

SUITE_MAIN("cli_failure", the_name_appears_once, a_key_may_contain_spaces_and_colons,
           another_name_is_kept, a_reason_that_mentions_the_name_is_kept)
