#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/daemon/small_file.h"
#include "base/system/file.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/chainnode/io/temp_dir.h"

enum { BYTES_MAX = 256 };

static const char BODY[] = "number=1234567890\nanother=1234567890\n";
static char root[] = "/tmp/catena_small_file_XXXXXX";
static char directory[PATH_MAX];
static char path[PATH_MAX];
static char copy[PATH_MAX];
static struct text stored;

static void begin(void)
{
    ck_assert_ptr_nonnull(mkdtemp(root));
    ck_assert_int_eq(directory_make(text_format(directory, PATH_MAX, "%s/d", root)), ERR_OK);
    text_format(path, PATH_MAX, "%s/file", directory);
    text_format(copy, PATH_MAX, "%s.copy", path);
    text_append(&stored, "%s", BODY);
    small_file_add_checksum(&stored);
    ck_assert_int_eq(small_file_store(path, slice_of_text(stored.data), SMALL_FILE_TWICE), ERR_OK);
}

static void end(void)
{
    small_files_forget();
    text_release(&stored);
    temp_dir_remove(root);
}

static bool take(void *ret_text, struct slice contents)
{
    text_format(ret_text, BYTES_MAX, "%.*s", (int)contents.length, (const char *)contents.data);
    return true;
}

static void assert_loads(const char *expected, enum small_file_source expected_source)
{
    char text[BYTES_MAX];
    enum small_file_source source = SMALL_FILE_CHECKED;
    ck_assert_int_eq(small_file_load(path, BYTES_MAX - 1, take, text, &source), ERR_OK);
    ck_assert_str_eq(text, expected);
    ck_assert_int_eq(source, expected_source);
}

static void assert_verified(uint32_t rewritten, uint32_t damaged)
{
    struct small_files_result result = small_files_verify();
    ck_assert_uint_eq(result.rewritten, rewritten);
    ck_assert_uint_eq(result.damaged, damaged);
}

START_TEST(the_copy_stands_in_for_a_changed_cut_zeroed_or_missing_file)
{
    static const uint8_t zeros[64];
    char text[BYTES_MAX];
    begin();
    assert_loads(BODY, SMALL_FILE_CHECKED);
    stored.data[8] ^= 1;
    const struct slice damaged[] = {slice_of_text(stored.data), slice_of(BODY, 10),
                                    slice_of(BODY, 0), slice_of(zeros, sizeof zeros)};
    for (size_t i = 0; i < sizeof damaged / sizeof damaged[0]; i++) {
        ck_assert_int_eq(file_write(path, damaged[i]), ERR_OK);
        assert_loads(BODY, SMALL_FILE_COPY);
    }
    ck_assert_int_eq(unlink(path), 0);
    assert_loads(BODY, SMALL_FILE_COPY);
    ck_assert_int_eq(file_write(copy, damaged[0]), ERR_OK);
    ck_assert_int_eq(small_file_load(path, BYTES_MAX - 1, take, text, NULL), ERR_CORRUPT);
    small_file_remove(path);
    assert_verified(0, 0);
    ck_assert_int_eq(small_file_load(path, BYTES_MAX - 1, take, text, NULL), ERR_NOT_FOUND);
    end();
}
END_TEST

START_TEST(what_an_older_release_wrote_wins_over_the_copy)
{
    begin();
    ck_assert_int_eq(file_write(path, slice_of_text("number=2\n")), ERR_OK);
    assert_loads("number=2\n", SMALL_FILE_UNCHECKED);
    end();
}
END_TEST

START_TEST(verifying_rewrites_both_copies_from_memory)
{
    begin();
    assert_verified(0, 0);
    ck_assert_int_eq(file_write(path, slice_of_text("garbage")), ERR_OK);
    ck_assert_int_eq(unlink(copy), 0);
    assert_verified(2, 0);
    assert_verified(0, 0);
    assert_loads(BODY, SMALL_FILE_CHECKED);
    end();
}
END_TEST

START_TEST(a_copy_that_cannot_be_written_is_not_left_outdated)
{
    char obstacle[PATH_MAX];
    begin();
    ck_assert_int_eq(directory_make(text_format(obstacle, PATH_MAX, "%s.new", copy)), ERR_OK);
    ck_assert_int_eq(small_file_store(path, slice_of_text("new\n"), SMALL_FILE_TWICE), ERR_OK);
    ck_assert_int_ne(access(copy, F_OK), 0);
    assert_verified(0, 1);
    ck_assert_int_eq(rmdir(obstacle), 0);
    assert_verified(1, 0);
    end();
}
END_TEST

START_TEST(nothing_is_written_into_another_directory_of_the_same_name)
{
    char elsewhere[PATH_MAX];
    begin();
    ck_assert_int_eq(rename(directory, text_format(elsewhere, PATH_MAX, "%s/e", root)), 0);
    ck_assert_int_eq(directory_make(directory), ERR_OK);
    assert_verified(0, 2);
    ck_assert_int_eq(rmdir(directory), 0);
    end();
}
END_TEST

SUITE_MAIN("small_file", the_copy_stands_in_for_a_changed_cut_zeroed_or_missing_file,
           what_an_older_release_wrote_wins_over_the_copy,
           verifying_rewrites_both_copies_from_memory,
           a_copy_that_cannot_be_written_is_not_left_outdated,
           nothing_is_written_into_another_directory_of_the_same_name)
