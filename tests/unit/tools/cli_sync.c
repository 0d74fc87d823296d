#include "tools/catena/sync.h"

#include <string.h>

#include "tests/unit/base/suite.h"

static void add(struct sync *sync, const char *key, size_t length)
{
    const struct catena_list_item item = {.key = (char *)(uintptr_t)key, .key_length = length};
    ck_assert(sync_add(sync, &item));
}

START_TEST(what_is_no_file_keeps_its_object_and_those_below)
{
    static const struct {
        const char *key;
        bool stays;
    } objects[] = {
        {"a", false},     {"link", true},   {"link!", false}, {"link/", true},
        {"link/x", true}, {"link/y", true}, {"link0", false}, {"links", false},
    };
    struct sync sync = {0};
    for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++)
        add(&sync, objects[i].key, strlen(objects[i].key));
    sync_keep(&sync, "link");
    sync_keep(&sync, "none");
    for (size_t i = 0; i < sync.count; i++)
        ck_assert_msg(sync.objects[i].is_wanted == objects[i].stays, "%s", objects[i].key);
    sync_release(&sync);
}
END_TEST

START_TEST(key_with_a_zero_byte_is_nobodys)
{
    struct sync sync = {0};
    add(&sync, "a", 1);
    add(&sync, "a\0b", 3);
    ck_assert(sync_has_directory(&sync, "a"));
    for (size_t i = 0; i < sync.count; i++)
        ck_assert(sync.objects[i].is_wanted);
    sync_release(&sync);
}
END_TEST

START_TEST(objects_that_cannot_be_files_are_not_removed)
{
    static const char *const keys[] = {
        "top/", "top//a", "top/a//b", "top/./a", "top/a/..", "top/../../a", "top/a/.catena-object"};
    char long_name[300] = "top/";
    struct sync sync = {.prefix_length = strlen("top/")};
    memset(long_name + 4, 'n', 256);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
        add(&sync, keys[i], strlen(keys[i]));
    add(&sync, long_name, strlen(long_name));
    ck_assert_uint_eq(sync.count, 0);
    long_name[4 + 255] = '\0';
    add(&sync, long_name, strlen(long_name));
    add(&sync, "top/a/", 6);
    ck_assert_uint_eq(sync.count, 2);
    sync_release(&sync);
}
END_TEST

SUITE_MAIN("cli_sync", what_is_no_file_keeps_its_object_and_those_below,
           key_with_a_zero_byte_is_nobodys, objects_that_cannot_be_files_are_not_removed)
