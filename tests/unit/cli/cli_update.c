#include "tests/unit/base/suite.h"
#include "tools/catena/common/fence.h"
#include "tools/catena/common/protection.h"

static const uint64_t new_year_2028_s = 1830297600;

/* 0: refused. */
static uint64_t lasts_s(const char *text)
{
    struct catena_protection protection = {0};
    if (protection_parse(text, new_year_2028_s * 1000, &protection) != NULL)
        return 0;
    return protection.until_ms / 1000 - new_year_2028_s;
}

START_TEST(retention_is_a_period_or_a_time)
{
    ck_assert_uint_eq(lasts_s("governance:90m"), 5400);
    ck_assert_uint_eq(lasts_s("COMPLIANCE:1y"), 366 * 86400);
    ck_assert_uint_eq(lasts_s("compliance:2028-02-29"), 59 * 86400);
    ck_assert_uint_eq(lasts_s("compliance:2028-01-01T01:00:01Z"), 3601);
    ck_assert_uint_eq(lasts_s("compliance:2028-01-01 01:00:01Z"), 3601);
}
END_TEST

START_TEST(doubtful_retention_is_refused)
{
    static const char *const texts[] = {"",
                                        "30d",
                                        "compliance",
                                        "compliance:",
                                        "compliance:30",
                                        "compliance:-1d",
                                        "compliance:1dd",
                                        "compliance:101y",
                                        "compliance:999999999y",
                                        "compliance:2027-12-31",
                                        "compliance:2029-02-29",
                                        "compliance:2029-01-01T00:00:00",
                                        "none:1d"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        ck_assert_msg(lasts_s(texts[i]) == 0, "%s", texts[i]);
}
END_TEST

START_TEST(innermost_token_that_guards_the_key_is_shown)
{
    struct fences fences;
    ck_assert(fences_parse("one/a@1.1,one/b@1.2,two/a@1.3,one/c%2Cd@1.4:key", &fences));
    ck_assert_uint_eq(fences_find(&fences, "one", slice_of_text("c,d"))->token.lsn, 4);
    ck_assert_uint_eq(fences_find(&fences, "one", slice_of_text("c"))->token.lsn, 2);
    ck_assert_ptr_null(fences_find(&fences, "three", slice_of_text("a")));
    fences_release(&fences);
}
END_TEST

START_TEST(damaged_token_is_refused)
{
    static const char *const texts[] = {"",          "1.1",       "one/a",       "one/@1.1",
                                        "/a@1.1",    "one/a@0.0", "one/a%4@1.1", "one/a@1.1:k",
                                        "one/a@1.1,"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct fences fences;
        ck_assert_msg(!fences_parse(texts[i], &fences), "%s", texts[i]);
        fences_release(&fences);
    }
}
END_TEST

SUITE_MAIN("cli_update", retention_is_a_period_or_a_time, doubtful_retention_is_refused,
           innermost_token_that_guards_the_key_is_shown, damaged_token_is_refused)
