/* Where things are: path.c, inode.c, journal.c, and the command line that says it. */
#include <errno.h>
#include <sys/stat.h>

#include "tests/unit/base/suite.h"
#include "tools/mount/options.h"
#include "tools/mount/rules/journal.h"
#include "tools/mount/rules/scan.h"
#include "tools/mount/state/inode.h"

static struct path path_of(const char *text)
{
    struct path path = {0};
    ck_assert(path_append(&path, slice_of_text(text)));
    return path;
}

static bool is(const struct path *path, const char *text)
{
    return slice_equal(path_slice(path), slice_of_text(text));
}

START_TEST(only_names_that_make_keys_are_taken)
{
    struct path path = {0};
    struct path marker;
    ck_assert_int_eq(path_descend(&path, slice_of_text(PATH_OWN)), EPERM);
    ck_assert_int_eq(path_descend(&path, slice_of_text("..")), EINVAL);
    ck_assert_int_eq(path_descend(&path, slice_of("a\0b", 3)), EINVAL);
    ck_assert_int_eq(path_descend(&path, slice_of_text("\xc3")), EILSEQ);
    ck_assert_int_eq(path_descend(&path, slice_of_text("a")), 0);
    ck_assert_int_eq(path_descend(&path, slice_of_text(PATH_OWN)), 0);
    ck_assert(is(&path, "a/" PATH_OWN));
    path.length = BOUND_KEY_BYTES - 2;
    ck_assert_int_eq(path_descend(&path, slice_of_text("f")), 0);
    ck_assert(!path_marker(&path, &marker));
    ck_assert_int_eq(path_descend(&path, slice_of_text("f")), ENAMETOOLONG);
}
END_TEST

START_TEST(paths_follow_the_directories_above)
{
    static struct inodes inodes;
    struct path path = path_of("top");
    inodes_init(&inodes, &path);
    struct inode *directory = inode_new(&inodes, inodes.root, slice_of_text("d"));
    struct inode *file = inode_new(&inodes, directory, slice_of_text("f"));
    inode_rename(&inodes, directory, inodes.root, slice_of_text("e"));
    ck_assert_ptr_null(inode_child(&inodes, inodes.root, slice_of_text("d")));
    ck_assert(inode_path(&inodes, file, &path) && is(&path, "top/e/f"));
    inode_unlink(&inodes, directory, INODE_STALE);
    ck_assert(!inode_path(&inodes, file, &path) && is(&path, "top/e/f"));
}
END_TEST

START_TEST(open_file_follows_changes_and_no_replacement)
{
    struct inode inode = {.stored = {.exists = true, .version = {1, 1}, .size = 3, .checksum = 1},
                          .file = {.mode = S_IFREG, .identity = 1},
                          .opens = 1};
    struct object object = inode.stored;
    struct file_meta file = inode.file;
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_SAME);
    object.version.lsn++;
    file.identity++; /* as after new tags */
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_CHANGED);
    object.checksum++;
    ck_assert_int_eq(inode_judge(&inode, &object, &inode.file), INODE_CHANGED);
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_GONE);
    inode.opens = 0;
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_REPLACED);
    file.mode = S_IFLNK;
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_GONE);
}
END_TEST

START_TEST(appended_object_is_the_same_file_as_long_as_its_append_id_lasts)
{
    struct inode inode = {.stored = {.exists = true, .version = {1, 1}, .size = 3, .checksum = 1},
                          .file = {.mode = S_IFREG, .identity = 1},
                          .opens = 1};
    struct object object = {.exists = true, .version = {1, 2}, .size = 4, .append_id = 2};
    struct file_meta file = {.mode = S_IFREG, .identity = 2};
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_UNCLEAR); /* the first append */
    object.size = 2;
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_GONE);
    object.size = 4;
    inode.stored.append_id = 2;
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_CHANGED);
    object.append_id = 3;
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_GONE);
    object.append_id = 0;
    object.lacks_append_id = true;
    ck_assert_int_eq(inode_judge(&inode, &object, &file), INODE_UNCLEAR);
}
END_TEST

static bool is_read(const char *from, const char *to, size_t cut, struct journal *ret_journal)
{
    uint8_t bytes[JOURNAL_BYTES_MAX];
    struct journal journal = {
        .state = JOURNAL_COMMITTED, .from = path_of(from), .to = path_of(to), .replaced = {3, 4}};
    return journal_decode(slice_of(bytes, journal_encode(&journal, bytes) - cut), ret_journal);
}

START_TEST(journal_of_an_impossible_rename_is_refused)
{
    struct journal journal;
    struct path target;
    ck_assert(is_read("a/", "b/c/", 0, &journal) && journal.replaced.lsn == 4);
    ck_assert(journal_target(&journal, slice_of_text("a/x/y"), &target) && is(&target, "b/c/x/y"));
    ck_assert(!is_read("a/", "a/b/", 0, &journal));
    ck_assert(!is_read("a/", "b", 0, &journal));
    ck_assert(!is_read("a", "a", 0, &journal));
    ck_assert(!is_read("", "a", 0, &journal));
    for (size_t cut = 1; cut <= JOURNAL_HEAD_BYTES + 2; cut++)
        ck_assert(!is_read("a", "b", cut, &journal));
}
END_TEST

START_TEST(only_a_directory_has_an_uncommitted_journal)
{
    uint8_t bytes[JOURNAL_BYTES_MAX];
    struct journal found;
    struct path source;
    struct journal journal = {
        .state = JOURNAL_COPYING, .from = path_of("a/"), .to = path_of("b/c/")};
    struct slice encoded = slice_of(bytes, journal_encode(&journal, bytes));
    ck_assert(journal_decode(encoded, &found) && found.state == JOURNAL_COPYING);
    ck_assert(journal_source(&found, slice_of_text("b/c/x"), &source) && is(&source, "a/x"));
    bytes[0] = JOURNAL_ROLLING_BACK + 1;
    ck_assert(!journal_decode(encoded, &found));
    journal = (struct journal){.state = JOURNAL_COPYING, .from = path_of("a"), .to = path_of("b")};
    ck_assert(!journal_decode(slice_of(bytes, journal_encode(&journal, bytes)), &found));
}
END_TEST

START_TEST(scan_lasts_until_its_thread_pauses)
{
    const uint64_t began = 5000000;
    struct scans scans = {0};
    uint64_t now = began + 3 * SCAN_PAUSE_US; /* a slow answer is no pause */
    ck_assert_uint_eq(scans_note_step(&scans, 7, began, now), began);
    for (; now <= began + SCAN_AGE_US_MAX; now += SCAN_PAUSE_US - 1) {
        ck_assert_uint_eq(scans_note_step(&scans, 7, now, now), began);
        for (int32_t i = 0; i < SCANS_MAX / 4; i++) { /* short-lived threads come and go */
            int32_t thread = (int32_t)now + i;
            ck_assert_uint_eq(scans_note_step(&scans, thread, now, now), now);
        }
    }
    ck_assert_uint_eq(scans_note_step(&scans, 7, now, now), now - SCAN_AGE_US_MAX);
    now += SCAN_PAUSE_US;
    ck_assert_uint_eq(scans_note_step(&scans, 7, now, now), now);
}
END_TEST

static enum args_outcome parse(char *source, char *list, struct mount_options *options)
{
    struct text text = {0};
    mount_options_release(options);
    enum args_outcome outcome = mount_options_parse(
        5, (char *[]){"catena-mount", source, "/mnt", "-o", list}, options, &text);
    text_release(&text);
    return outcome;
}

START_TEST(options_are_read_as_fstab_has_them)
{
    struct mount_options options = {0};
    ck_assert_int_eq(parse("photos/a/b/",
                           "ro,masters=a:1,[::1]:2,cache_dir=/c_d:e,allow_other,x-y=z,suid",
                           &options),
                     ARGS_RUN);
    ck_assert_str_eq(options.masters, "a:1,[::1]:2");
    ck_assert_str_eq(options.cache_directory, "/c_d:e");
    ck_assert(options.is_read_only && options.allows_others && is(&options.top, "a/b"));
    ck_assert_int_eq(parse("photos", "sync", &options), ARGS_BAD);
    ck_assert_int_eq(parse("photos", "umask=8", &options), ARGS_BAD);
    ck_assert_int_eq(parse("photos/../a", "rw", &options), ARGS_BAD);
    ck_assert_int_eq(parse("/mnt", "rw", &options), ARGS_BAD);
    mount_options_release(&options);
}
END_TEST

START_TEST(bucket_is_written_as_for_catena)
{
    char *sources[] = {"s3://photos/a", "catena:photos/a", "catena://photos/a", "//photos/a"};
    struct mount_options options = {0};
    for (size_t i = 0; i < sizeof sources / sizeof *sources; i++) {
        ck_assert_int_eq(parse(sources[i], "rw", &options), ARGS_RUN);
        ck_assert_str_eq(options.bucket, "photos");
        ck_assert(is(&options.top, "a"));
    }
    ck_assert_int_eq(parse("s3://", "rw", &options), ARGS_BAD);
    mount_options_release(&options);
}
END_TEST

SUITE_MAIN("mount_names", only_names_that_make_keys_are_taken, paths_follow_the_directories_above,
           open_file_follows_changes_and_no_replacement,
           appended_object_is_the_same_file_as_long_as_its_append_id_lasts,
           journal_of_an_impossible_rename_is_refused, only_a_directory_has_an_uncommitted_journal,
           scan_lasts_until_its_thread_pauses, options_are_read_as_fstab_has_them,
           bucket_is_written_as_for_catena)
