/* What a file keeps in the metadata of its object: file_meta.c and xattr.c. */
#include <errno.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "tests/unit/base/suite.h"
#include "tools/mount/rules/content_guess.h"
#include "tools/mount/rules/xattr.h"
#include "tools/shared/file_meta.h"

#define KEY slice_of_text("key")
static const struct file_defaults defaults = {.uid = 7, .gid = 8, .umask = 027};
static const struct file_meta largest = {
    .mode = S_IFSOCK | ALLPERMS,
    .uid = UINT32_MAX - 1,
    .gid = UINT32_MAX - 1,
    .atime = {-INT64_MAX, 1},
    .mtime = {-INT64_MAX, 999999999},
    .ctime = {INT64_MAX, 0},
    .identity = 5,
    .origin = 6,
};

static struct buf *meta_with(const char *name, const char *value)
{
    uint8_t out[GW_META_BYTES_MAX];
    struct gw_record_writer writer;
    gw_records_begin(&writer, out);
    gw_records_put(&writer, GW_RECORD_CHECKSUM, slice_of_text("sum"), (struct slice){0});
    gw_records_put(&writer, GW_RECORD_USER, slice_of(name, strlen(name) + 1), slice_of_text(value));
    return buf_copy(slice_of(out, writer.length));
}

/* Takes the metadata. */
static struct file_meta read_at(struct slice key, struct buf *meta)
{
    struct object object = {.exists = true, .mtime_ms = 9500, .meta = meta};
    struct file_meta file = file_meta_read(key, &object, false, &defaults);
    buf_unref(meta);
    return file;
}

static size_t bytes_of(const struct buf *meta, unsigned wanted)
{
    size_t sum = 0;
    unsigned kind = 0;
    struct slice bytes;
    for (size_t offset = 0; gw_records_next(buf_slice(meta), &offset, &kind, &bytes);)
        sum += kind == wanted ? bytes.length : 0;
    return sum;
}

START_TEST(what_other_programs_write_is_read_and_nonsense_is_not)
{
    ck_assert_uint_eq(read_at(KEY, meta_with("mode", "33261")).mode, S_IFREG | 0755);
    ck_assert_uint_eq(read_at(KEY, meta_with("mode", "100755")).mode, S_IFREG | 0755);
    ck_assert_uint_eq(read_at(KEY, meta_with("mode", "060600")).mode, S_IFREG | 0600);
    ck_assert_uint_eq(read_at(KEY, meta_with("mode", "dark")).mode, S_IFREG | 0640);
    ck_assert_uint_eq(read_at(KEY, meta_with("uid", "4294967296")).uid, 7);
    ck_assert_int_eq(read_at(KEY, meta_with("mtime", "12.25")).mtime.tv_nsec, 250000000);
    ck_assert_int_eq(read_at(KEY, meta_with("mtime", "2025-01-01")).mtime.tv_sec, 9);
    ck_assert_int_eq(read_at(KEY, meta_with("mtime", "-.")).mtime.tv_sec, 9);
    ck_assert_uint_eq(read_at(KEY, NULL).gid, 8);
}
END_TEST

START_TEST(largest_values_fit_and_a_copy_is_another_file)
{
    struct buf *meta = file_meta_write(KEY, &largest, (struct slice){0}, "etag");
    ck_assert_uint_le(bytes_of(meta, GW_RECORD_USER), FILE_META_USER_BYTES);
    struct file_meta file = read_at(KEY, buf_ref(meta));
    ck_assert(file.mode == largest.mode && file.uid == largest.uid && file.identity == 5 &&
              file.origin == 6);
    ck_assert_mem_eq(&file.mtime, &largest.mtime, sizeof file.mtime);
    file = read_at(slice_of_text("copy"), meta);
    ck_assert(file.identity != 5 && file.origin == 0);
}
END_TEST

START_TEST(checksums_go_with_the_bytes)
{
    struct buf *old = meta_with("colour", "red");
    struct buf *restamped = file_meta_write(KEY, &largest, buf_slice(old), NULL);
    struct buf *written = file_meta_write(KEY, &largest, buf_slice(restamped), "etag");
    ck_assert_uint_eq(bytes_of(restamped, GW_RECORD_CHECKSUM), 3);
    ck_assert_uint_eq(bytes_of(written, GW_RECORD_CHECKSUM), 0);
    ck_assert_uint_eq(bytes_of(written, GW_RECORD_USER), bytes_of(restamped, GW_RECORD_USER));
    buf_unref(old);
    buf_unref(restamped);
    buf_unref(written);
}
END_TEST

/* Takes the metadata. */
static bool has_text(struct buf *meta, const char *text)
{
    bool is_found = memmem(meta->data, meta->length, text, strlen(text)) != NULL;
    buf_unref(meta);
    return is_found;
}

START_TEST(digests_of_other_tools_last_as_long_as_the_bytes)
{
    static const char *const names[] = {"md5chksum", "s3cmd-attrs", "catena-source"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct buf *old = meta_with(names[i], "digest");
        ck_assert(has_text(file_meta_write(KEY, &largest, buf_slice(old), NULL), "digest"));
        ck_assert(has_text(file_meta_move(KEY, &largest, buf_slice(old), "etag"), "digest"));
        ck_assert(!has_text(file_meta_write(KEY, &largest, buf_slice(old), "etag"), "digest"));
        ck_assert(!has_text(file_meta_write(KEY, &largest, buf_slice(old), ""), "digest"));
        buf_unref(old);
    }
}
END_TEST

START_TEST(guess_replaces_only_an_earlier_guess)
{
    struct buf *untyped = meta_with("colour", "red");
    struct buf *typed = content_guess_apply(untyped, "a/first", NULL);
    struct buf *foreign = buf_copy(slice_of_text("a program's own"));
    ck_assert(has_text(buf_ref(typed), "a/first") && has_text(buf_ref(typed), "red"));
    ck_assert(has_text(content_guess_apply(typed, "a/second", "a/first"), "a/second"));
    ck_assert(!has_text(content_guess_apply(typed, "a/second", "a/first"), "a/first"));
    ck_assert(has_text(content_guess_apply(typed, "a/second", NULL), "a/first"));
    ck_assert(has_text(content_guess_apply(typed, "a/second", "a/third"), "a/first"));
    ck_assert(has_text(content_guess_apply(typed, NULL, "a/first"), "a/first"));
    ck_assert(!has_text(content_guess_apply(untyped, "a/first", "a/first"), "a/first"));
    ck_assert(!has_text(content_guess_apply(foreign, "a/first", NULL), "a/first"));
    buf_unref(untyped);
    buf_unref(typed);
    buf_unref(foreign);
}
END_TEST

START_TEST(rename_leaves_defaults_and_foreign_metadata)
{
    struct slice foreign = slice_of_text("a program's own");
    struct buf *meta = file_meta_move(KEY, &largest, foreign, "etag");
    ck_assert(slice_equal(buf_slice(meta), foreign));
    buf_unref(meta);
    ck_assert_uint_eq(read_at(KEY, file_meta_move(KEY, &largest, (struct slice){0}, "etag")).uid,
                      7);
}
END_TEST

static int change(struct buf **meta, const char *name, const char *value, int flags)
{
    struct buf *old = *meta;
    struct slice bytes = slice_of_text(value != NULL ? value : "");
    int error = xattr_change(buf_slice(old), name, value != NULL ? &bytes : NULL, flags, meta);
    if (error == 0)
        buf_unref(old);
    return error;
}

START_TEST(extended_attributes_follow_setxattr)
{
    struct attributes shown;
    struct buf *meta = meta_with("mode", "33188");
    ck_assert_int_eq(change(&meta, "user.A:b", "1", XATTR_REPLACE), ENODATA);
    ck_assert_int_eq(change(&meta, "user.A:b", " %41\r\n", XATTR_CREATE), 0);
    ck_assert_int_eq(change(&meta, "user.A:b", "1", XATTR_CREATE), EEXIST);
    ck_assert_int_eq(change(&meta, "user.a:b", "", XATTR_CREATE), 0);
    ck_assert_int_eq(change(&meta, "user.a:b", NULL, 0), 0);
    ck_assert_int_eq(change(&meta, "user.a:b", NULL, 0), ENODATA);
    ck_assert_int_eq(change(&meta, "user.catena.content-type", "a\r\nb", 0), EINVAL);
    ck_assert_int_eq(change(&meta, "user.catena.", "", 0), EINVAL);
    ck_assert_int_eq(change(&meta, "security.capability", "1", 0), ENOTSUP);
    ck_assert_int_eq(change(&meta, "user.catena.meta.UID", "0", 0), 0);
    xattr_list(buf_slice(meta), &shown);
    ck_assert_uint_eq(shown.count, 1);
    ck_assert_str_eq(shown.items[0].name, "user.A:b");
    ck_assert_str_eq(shown.items[0].value, " %41\r\n");
    ck_assert_uint_eq(bytes_of(meta, GW_RECORD_CHECKSUM), 3);
    ck_assert_uint_eq(read_at(KEY, meta).uid, 7);
    attributes_release(&shown);
}
END_TEST

SUITE_MAIN("mount_meta", what_other_programs_write_is_read_and_nonsense_is_not,
           largest_values_fit_and_a_copy_is_another_file, checksums_go_with_the_bytes,
           digests_of_other_tools_last_as_long_as_the_bytes, guess_replaces_only_an_earlier_guess,
           rename_leaves_defaults_and_foreign_metadata, extended_attributes_follow_setxattr)
