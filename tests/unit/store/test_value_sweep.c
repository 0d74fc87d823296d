/* A walk after a sweep finds the same damage as one that reads every value (D83). */
#include "base/store/value_log/value_sweep.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/system/file.h"
#include "base/text.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/values_store.h"

enum { VALUES = 100, PER_SEGMENT = SEGMENT_BYTES / VALUE_BYTES, SWEEP_BYTES = 30000 };

struct found {
    unsigned read;
    unsigned damaged;
};

static struct kv_store *store;
static char segment[256]; /* the file of the first values */
static off_t record_bytes;
static bool is_accepted;
static uint64_t mismatch; /* the checksum of a value that its record does not expect */

static bool check(unsigned family, struct slice value)
{
    return is_accepted && family == CHUNKS && value.length > 0;
}

static bool matches(unsigned family, struct slice head, uint64_t checksum)
{
    (void)family;
    (void)head;
    return checksum != mismatch;
}

static struct value_place place_of(unsigned number)
{
    char key[32];
    struct value_place place;
    ck_assert(kv_store_place(store, CHUNKS, key_of(number, key), &place));
    return place;
}

static void fill(unsigned version)
{
    new_directory();
    store = must_open();
    put_many(store, 0, VALUES, version);
    struct value_place first = place_of(0);
    text_format(segment, sizeof segment, "%s", first.file);
    record_bytes = (off_t)(place_of(1).offset - first.offset);
    is_accepted = true;
    mismatch = 0;
}

static void finish(void)
{
    kv_store_close(store);
    remove_directory();
}

/* Resumes from the state alone after each segment, as after a restart. */
static struct value_sweep *swept(struct value_sweep_state state)
{
    for (;;) {
        struct value_sweep *sweep = value_sweep_new(kv_store_value_log(store), &state, check);
        if (value_sweep_is_done(sweep))
            return sweep;
        while (value_sweep_state(sweep)->next == state.next)
            (void)value_sweep_step(sweep, SWEEP_BYTES);
        state = *value_sweep_state(sweep);
        value_sweep_free(sweep);
    }
}

static struct found walk_and_keep(struct value_sweep *sweep)
{
    struct found found = {0};
    struct kv_store_view *view = kv_store_view_open(store, true);
    struct kv kv = kv_store_view_interface(view);
    kv_store_view_skip(view, sweep, matches);
    struct kv_scan scan = kv_scan_begin(&kv, CHUNKS, slice_of(NULL, 0), slice_of(NULL, 0));
    for (unsigned i = 0; i < VALUES; i++) {
        if (kv_scan_next(&scan)) {
            found.read += kv_iterator_rest(&kv, scan.iterator).bytes == 0;
        } else {
            ck_assert(kv_iterator_pass_damaged(&kv, scan.iterator, &scan.key));
            found.damaged++;
        }
    }
    ck_assert_int_eq(kv_scan_end(&scan), ERR_OK);
    kv_store_view_close(view);
    return found;
}

/* Frees the sweep, which may be NULL. */
static struct found walk(struct value_sweep *sweep)
{
    struct found found = walk_and_keep(sweep);
    value_sweep_free(sweep);
    return found;
}

static void expect_damaged(unsigned count)
{
    struct found found = walk(swept((struct value_sweep_state){0}));
    ck_assert_uint_eq(found.damaged, count);
    ck_assert_uint_le(found.read, PER_SEGMENT);
    ck_assert_uint_eq(walk(NULL).damaged, count);
}

static void overwrite(off_t offset)
{
    int fd = open(segment, O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(pwrite(fd, "\xff\xfe\xfd", 3, offset), 3);
    close(fd);
}

START_TEST(intact_values_are_not_read_again)
{
    fill(1);
    ck_assert_uint_eq(walk(swept((struct value_sweep_state){0})).read, 0);
    mismatch = place_of(50).checksum;
    ck_assert_uint_eq(walk(swept((struct value_sweep_state){0})).read, 1);
    is_accepted = false;
    ck_assert_uint_eq(walk(swept((struct value_sweep_state){0})).read, VALUES);
    finish();
}
END_TEST

START_TEST(corrupt_values_are_found_also_behind_a_corrupt_header)
{
    fill(1);
    overwrite(7 * record_bytes + 1000);
    expect_damaged(1);
    for (off_t at = 45; at >= 0; at -= 3) {
        overwrite(2 * record_bytes + at);
        expect_damaged(1);
    }
    put(store, 7, 2, VALUE_BYTES);
    expect_damaged(0); /* corrupt garbage is no damage */
    finish();
}
END_TEST

START_TEST(a_corrupt_header_of_a_live_value_is_rewritten)
{
    fill(1);
    overwrite(2 * record_bytes + 20);
    ck_assert_uint_eq(walk(swept((struct value_sweep_state){0})).read, PER_SEGMENT - 2);
    ck_assert_uint_eq(walk(swept((struct value_sweep_state){0})).read, 0);
    finish();
}
END_TEST

START_TEST(a_truncated_segment_is_found)
{
    fill(1);
    ck_assert_int_eq(truncate(segment, 5 * record_bytes + 100), 0);
    expect_damaged(PER_SEGMENT - 5);
    ck_assert_int_eq(truncate(segment, 4 * record_bytes), 0);
    expect_damaged(PER_SEGMENT - 4);
    finish();
}
END_TEST

START_TEST(a_missing_segment_and_one_of_another_store_are_found)
{
    struct buf *other = NULL;
    fill(2);
    ck_assert_int_eq(file_read(segment, SEGMENT_BYTES, &other), ERR_OK);
    finish();
    fill(1);
    ck_assert_int_eq(unlink(segment), 0);
    expect_damaged(PER_SEGMENT);
    ck_assert_int_eq(file_write(segment, buf_slice(other)), ERR_OK);
    expect_damaged(PER_SEGMENT);
    buf_unref(other);
    finish();
}
END_TEST

START_TEST(after_too_many_suspects_the_walk_reads_the_rest)
{
    fill(1);
    overwrite(1000);
    struct found found =
        walk(swept((struct value_sweep_state){.suspect_count = VALUE_SWEEP_SUSPECTS - 1}));
    ck_assert_uint_eq(found.damaged, 1);
    ck_assert_uint_eq(found.read, VALUES - 1);
    finish();
}
END_TEST

START_TEST(segments_may_go_during_a_sweep)
{
    fill(1);
    struct value_sweep *sweep =
        value_sweep_new(kv_store_value_log(store), &(struct value_sweep_state){0}, check);
    (void)value_sweep_step(sweep, SWEEP_BYTES);
    put_many(store, 0, VALUES, 2);
    collect_all(store);
    ck_assert_int_ne(access(segment, F_OK), 0);
    while (!value_sweep_is_done(sweep))
        (void)value_sweep_step(sweep, SWEEP_BYTES);
    struct found found = walk(sweep);
    ck_assert_uint_eq(found.damaged + found.read, 0);
    finish();
}
END_TEST

/* One sweep serves the walks of all chains. The collector's segment grows between them. */
START_TEST(values_that_are_moved_between_walks_are_not_read)
{
    fill(1);
    struct value_sweep *sweep = swept((struct value_sweep_state){0});
    /* Twice, to leave the segment that the sweep has found unfinished. */
    put_many(store, 0, VALUES, 2);
    put_many(store, 0, VALUES, 3);
    struct value_place moved = {0};
    for (unsigned survivor = PER_SEGMENT; survivor < VALUES / 2; survivor += 2 * PER_SEGMENT) {
        for (unsigned i = survivor - PER_SEGMENT + 1; i < survivor + PER_SEGMENT; i++)
            if (i != survivor)
                put(store, i, 4, VALUE_BYTES);
        collect_all(store);
        struct value_place place = place_of(survivor);
        if (survivor > PER_SEGMENT)
            ck_assert_str_eq(place.file, moved.file);
        moved = place;
        struct found found = walk_and_keep(sweep);
        ck_assert_uint_eq(found.damaged + found.read, 0);
    }
    value_sweep_free(sweep);
    finish();
}
END_TEST

START_TEST(a_segment_that_grows_after_a_truncation_is_still_read_behind_the_cut)
{
    fill(1);
    ck_assert_int_eq(truncate(segment, 5 * record_bytes + 100), 0);
    struct value_sweep *sweep = swept((struct value_sweep_state){0});
    ck_assert_uint_eq(walk_and_keep(sweep).damaged, PER_SEGMENT - 5);
    ck_assert_int_eq(truncate(segment, SEGMENT_BYTES), 0);
    ck_assert_uint_eq(walk(sweep).damaged, PER_SEGMENT - 5);
    finish();
}
END_TEST

/* The writer goes on behind the cut, which leaves a hole. */
START_TEST(a_segment_that_was_too_short_is_not_trusted_when_it_grows)
{
    struct buf *whole = NULL;
    fill(1);
    ck_assert_int_eq(file_read(segment, SEGMENT_BYTES, &whole), ERR_OK);
    struct value_sweep *sweep = swept((struct value_sweep_state){0});
    ck_assert_int_eq(truncate(segment, 5 * record_bytes), 0);
    ck_assert_uint_eq(walk_and_keep(sweep).damaged, PER_SEGMENT - 5);
    memset(whole->data + 7 * record_bytes, 0, (size_t)record_bytes);
    int fd = open(segment, O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(pwrite(fd, whole->data, whole->length, 0), (ssize_t)whole->length);
    close(fd);
    ck_assert_uint_eq(walk(sweep).damaged, 1);
    buf_unref(whole);
    finish();
}
END_TEST

SUITE_MAIN("value_sweep", a_corrupt_header_of_a_live_value_is_rewritten,
           intact_values_are_not_read_again, corrupt_values_are_found_also_behind_a_corrupt_header,
           a_truncated_segment_is_found, a_missing_segment_and_one_of_another_store_are_found,
           after_too_many_suspects_the_walk_reads_the_rest, segments_may_go_during_a_sweep,
           values_that_are_moved_between_walks_are_not_read,
           a_segment_that_grows_after_a_truncation_is_still_read_behind_the_cut,
           a_segment_that_was_too_short_is_not_trusted_when_it_grows)
