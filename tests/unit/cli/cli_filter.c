#include "tools/catena/common/filter.h"

#include <string.h>

#include "base/prng.h"
#include "tests/unit/base/suite.h"
#include "tools/catena/common/cli.h"

/* Both are lists with blanks, whose items begin with '+' (included, selected) or '-'. */
static void expect(const char *rules, const char *paths)
{
    struct filter filter = {0};
    char *rule_text = cli_format("%s", rules);
    char *path_text = cli_format("%s", paths);
    for (char *rest = rule_text; rest != NULL;) {
        const char *rule = strsep(&rest, " ");
        ck_assert_ptr_null(filter_add(&filter, rule[0] == '+', rule + 1));
    }
    for (char *rest = path_text; rest != NULL;) {
        const char *path = strsep(&rest, " ");
        ck_assert_msg(filter_selects(&filter, path + 1) == (path[0] == '+'), "%s: %s", rules, path);
    }
    filter_release(&filter);
    free(path_text);
    free(rule_text);
}

START_TEST(pattern_matches_whole_parts_at_any_depth)
{
    expect("-*.tmp", "-a.tmp -.tmp -d/e/a.tmp -a.tmp/inner +a.tmpl +d/ +");
    expect("-cache/", "-cache/ -d/cache/x +cache +d/cache +caches/x");
    expect("-/top", "-top -top/x +d/top");
    expect("-./top", "-top +d/top");
    expect("-logs/*.gz", "-logs/a.gz -d/logs/a.gz +logs/old/a.gz +a.gz");
    expect("-/logs/**/*.gz", "-logs/a.gz -logs/x/y/a.gz +d/logs/a.gz +logs/a");
    expect("-d/**", "-d/a -d/e/f +d");
    expect("-[ab]?,c", "-a1,c +c1,c");
}
END_TEST

static void expect_override(const char *include, const char *exclude, const char *path, bool is_due)
{
    struct filter filter = {0};
    struct filter_override found;
    ck_assert_ptr_null(filter_add(&filter, true, include));
    ck_assert_ptr_null(filter_add(&filter, false, exclude));
    ck_assert_msg(filter_overrides(&filter, path, &found) == is_due, "%s %s", include, path);
    if (is_due)
        ck_assert_str_eq(found.exclude, exclude);
    filter_release(&filter);
}

START_TEST(only_an_unintended_override_is_told)
{
    expect_override("*.jpg", "private/", "private/a.jpg", true);
    expect_override("*.jpg", "private", "d/private/e/a.jpg", true);
    expect_override("*.jpg", "private/", "private/a.txt", false);
    expect_override("*.jpg", "private/", "public/a.jpg", false);
    expect_override("*.jpg", "a*", "d/a.jpg", true);
    expect_override("*.jpg", "secret*", "secret.jpg", true);
    expect_override("*.jpg", "secret*", "a.jpg", false);
    expect_override("*.jpg", "*.jpg", "a.jpg", true);
    expect_override("keep/", "*.tmp", "keep/a.tmp", true);
    expect_override("keep.log", "*.log", "keep.log", false);
    expect_override("*.jpg", "*", "d/a.jpg", false);
    expect_override("*/", "*", "d/", false);
    expect_override("private/a.jpg", "private/", "private/a.jpg", false);
}
END_TEST

START_TEST(rules_of_rsync_mean_the_same)
{
    expect("+*/ +*.jpg -*", "+a.jpg +d/ +d/a.jpg -d/a.txt -a.txt");
    expect("-private/ +*.jpg -*", "+a.jpg -private/a.jpg -a.txt");
    expect("+keep.log -*.log", "+keep.log -other.log +a.txt");
    expect("+[!a]* -*", "+b -a");
}
END_TEST

START_TEST(rules_of_aws_mean_the_same)
{
    expect("-* +*.jpg +*.png", "+a.jpg +d/a.png -a.txt -d/");
    expect("-* +*.jpg -private/*", "+a.jpg -private/a.jpg -private/d/a.jpg");
    expect("-*.log +keep.log", "+keep.log -other.log +a.txt");
    expect("+* -*.log", "-a.log +a.txt");
}
END_TEST

START_TEST(includes_alone_exclude_the_rest_as_in_rclone)
{
    expect("+*.jpg +docs/**", "+a.jpg +docs/d/a.txt -a.txt");
}
END_TEST

START_TEST(braces_list_alternatives)
{
    expect("-*.{jpg,gz}", "-a.jpg -d/a.gz +a.txt");
    expect("+{/top,d/{a,b}}.{c,h,}", "+top.c -d/top.c +d/a.h +d/b. -d/c.c");
    expect("-* +*.{jpg,png} -private/*", "+a.png -private/a.png -a.txt");
    expect("-*.{log,tmp} +keep.log", "+keep.log -a.log -a.tmp");
    expect("-{a} -{b,c -\\{d,e} -[{]f,g}", "-{a} +a -{b,c +b -{d,e} +d -{f,g} +g");
    expect("-{[,}]a,b}", "-,a -}a -b +a");
}
END_TEST

START_TEST(two_stars_within_a_part_match_slashes)
{
    expect("+/d/**.jpg", "+d/a.jpg +d/e/a.jpg +d/e/f/a.jpg -a.jpg -d/e/a.txt");
    expect("-/a**z", "-az -abz -a/z -ab/c/d/yz +b/az +a/y");
    expect("-**.log +keep.log", "+keep.log +d/keep.log -d/a.log");
    expect("-* +/d/**.jpg", "+d/e/a.jpg -d/a.txt");
    expect("-/a\\**z", "-a*z -a*bz +a*/z");
}
END_TEST

START_TEST(alternatives_are_bounded)
{
    struct filter filter = {0};
    ck_assert_ptr_null(filter_add(&filter, true, "{a,b,c,d}{a,b,c,d}{a,b,c,d}{a,b,c,d}"));
    ck_assert(filter_selects(&filter, "dcba"));
    ck_assert_ptr_nonnull(filter_add(&filter, true, "{a,b,c,d}{a,b,c,d}{a,b,c,d}{a,b,c,d,e}"));
    filter_release(&filter);
    ck_assert_ptr_nonnull(filter_add(&filter, true, "*.{{jpe?g}}"));
    filter_release(&filter);
}
END_TEST

START_TEST(bad_patterns_are_refused)
{
    struct filter filter = {0};
    char deep[2 * FILTER_PARTS_MAX + 2] = "";
    for (size_t i = 0; i < sizeof deep - 1; i++)
        deep[i] = i % 2 == 0 ? '*' : '/';
    ck_assert_ptr_nonnull(filter_add(&filter, true, ""));
    ck_assert_ptr_nonnull(filter_add(&filter, true, "/"));
    ck_assert_ptr_nonnull(filter_add(&filter, true, deep));
    ck_assert_ptr_null(filter_add(&filter, true, deep + 2));
    ck_assert(filter_selects(&filter, deep + 2));
    ck_assert(!filter_selects(&filter, deep + 4));
    filter_release(&filter);
}
END_TEST

/* Otherwise --delete would remove what the walk has not seen. */
START_TEST(nothing_below_a_pruned_directory_is_selected)
{
    static const char *const patterns[] = {"*", "*/",  "a",   "a/",   "/a",
                                           "b", "a/b", "a/*", "**/b", "?"};
    static const char *const below[] = {"a/", "a/a", "a/b", "a/cc", "a/b/", "a/b/a", "a/cc/b"};
    struct prng prng;
    unsigned pruned = 0;
    prng_init(&prng, 1);
    for (unsigned round = 0; round < 3000; round++) {
        struct filter filter = {0};
        for (uint64_t count = prng_between(&prng, 1, 4); count > 0; count--)
            (void)filter_add(&filter, prng_once_in(&prng, 2),
                             patterns[prng_below(&prng, sizeof patterns / sizeof patterns[0])]);
        bool is_pruned = filter_prunes(&filter, "a/");
        pruned += is_pruned;
        for (size_t i = 0; i < sizeof below / sizeof below[0] && is_pruned; i++)
            ck_assert_msg(!filter_selects(&filter, below[i]), "round %u: %s", round, below[i]);
        filter_release(&filter);
    }
    ck_assert_uint_gt(pruned, 300);
}
END_TEST

SUITE_MAIN("cli_filter", only_an_unintended_override_is_told,
           pattern_matches_whole_parts_at_any_depth, rules_of_rsync_mean_the_same,
           rules_of_aws_mean_the_same, includes_alone_exclude_the_rest_as_in_rclone,
           braces_list_alternatives, two_stars_within_a_part_match_slashes,
           alternatives_are_bounded, bad_patterns_are_refused,
           nothing_below_a_pruned_directory_is_selected)
