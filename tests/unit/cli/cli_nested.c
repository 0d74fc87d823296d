#include "tools/catena/copy/nested.h"

#include <string.h>

#include "tests/unit/base/suite.h"

START_TEST(object_is_found_to_be_a_directory_once)
{
    static const struct {
        const char *path;
        size_t found;
    } listing[] = {
        {"a", 0},     {"a!", 0},    {"a-long", 0},  {"a-long/x", 6}, {"a/", 1},   {"a/b", 0},
        {"a/b.c", 0}, {"a/b/c", 3}, {"a/b/c/d", 5}, {"a/b/d", 0},    {"a/c", 0},  {"ab", 0},
        {"b/c/d", 0}, {"b/c/e", 0}, {"c", 0},       {"ca", 0},       {"ca/b", 2}, {"d/e", 0},
    };
    static struct nested nested;
    for (size_t i = 0; i < sizeof listing / sizeof listing[0]; i++)
        ck_assert_msg(nested_next(&nested, listing[i].path, strlen(listing[i].path)) ==
                          listing[i].found,
                      "%s", listing[i].path);
}
END_TEST

START_TEST(longest_chain_of_keys_fits)
{
    static struct nested nested;
    char path[NAME_KEY_BYTES_MAX + 2];
    memset(path, 'a', sizeof path);
    for (size_t length = 1; length <= NAME_KEY_BYTES_MAX; length++) {
        path[length] = '\0';
        ck_assert_uint_eq(nested_next(&nested, path, length), 0);
        path[length] = 'a';
    }
    ck_assert_uint_eq(nested.open_count, NAME_KEY_BYTES_MAX);
}
END_TEST

START_TEST(only_the_last_part_names_the_file)
{
    ck_assert(nested_is_file(NESTED_FILE));
    ck_assert(nested_is_file("a/" NESTED_FILE));
    ck_assert(!nested_is_file(NESTED_FILE "/a"));
    ck_assert(!nested_is_file("a" NESTED_FILE));
}
END_TEST

SUITE_MAIN("cli_nested", object_is_found_to_be_a_directory_once, longest_chain_of_keys_fits,
           only_the_last_part_names_the_file)
