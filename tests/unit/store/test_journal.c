/* The journal's files, whole, torn and damaged: records come back in order up to where a crash tore
 * them, and what was on stable storage is there or refused. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/prng.h"
#include "base/store/journal/journal.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { SEGMENT_BYTES = 1 << 16, RECORDS = 20, FLIPS = 300, BODY_BYTES_MAX = 200 };

static char root[128];
static char text[600];

static struct slice body_of(uint64_t number, uint8_t *bytes)
{
    memset(bytes, (int)number, BODY_BYTES_MAX);
    memcpy(bytes, &number, sizeof number);
    return slice_of(bytes, 30 + number * 37 % (BODY_BYTES_MAX - 30));
}

static void append(struct journal *journal, uint64_t number, bool sync)
{
    uint8_t bytes[BODY_BYTES_MAX];
    uint64_t place = 0;
    ck_assert_int_eq(journal_append(journal, body_of(number, bytes), &place), ERR_OK);
    if (sync)
        ck_assert_int_eq(journal_sync(journal), ERR_OK);
}

static struct journal *begin(const struct journal_end *end)
{
    uint8_t bytes[BODY_BYTES_MAX];
    uint64_t place = 0;
    struct journal *journal = journal_new(root, SEGMENT_BYTES, end, NULL);
    ck_assert_int_eq(journal_begin(journal, 0, body_of(end->sequence + 1, bytes), &place), ERR_OK);
    return journal;
}

/* Records are numbered like their bodies; the first one of each segment too. */
static enum err count(void *context, const struct journal_record *record)
{
    uint8_t bytes[BODY_BYTES_MAX];
    uint64_t *last = context;
    ck_assert(*last == 0 || record->sequence == *last + 1);
    ck_assert(slice_equal(record->body, body_of(record->sequence, bytes)));
    *last = record->sequence;
    return ERR_OK;
}

static enum err read_all(uint64_t *ret_last, struct journal_end *ret_end)
{
    *ret_last = 0;
    text[0] = '\0';
    enum err err = journal_read(root, count, ret_last, ret_end, text, sizeof text);
    ck_assert_msg(err == ERR_OK || (err == ERR_CORRUPT && text[0] != '\0'), "%s: %s", err_name(err),
                  text);
    return err;
}

static const char *path_of(unsigned segment)
{
    static char path[300];
    return text_format(path, sizeof path, "%s/%016u.journal", root, segment);
}

static void write_at(unsigned segment, off_t offset, const void *bytes, size_t length)
{
    int fd = open(path_of(segment), O_WRONLY | O_CLOEXEC);
    ck_assert(pwrite(fd, bytes, length, offset) == (ssize_t)length);
    close(fd);
}

static uint8_t byte_at(unsigned segment, off_t offset)
{
    uint8_t byte = 0;
    int fd = open(path_of(segment), O_RDONLY | O_CLOEXEC);
    ck_assert_int_eq(pread(fd, &byte, 1, offset), 1);
    close(fd);
    return byte;
}

/* Segment 1 with records 1 to RECORDS, each synced. Returns its bytes. */
static off_t fill(void)
{
    const struct journal_end nothing = {0};
    struct journal *journal = begin(&nothing);
    for (uint64_t i = 2; i <= RECORDS; i++)
        append(journal, i, true);
    off_t bytes = (off_t)journal_written_bytes(journal);
    journal_free(journal);
    return bytes;
}

/* Reserved blocks that were never written count as a hole. */
START_TEST(small_records_of_a_new_file_go_to_blocks_that_were_written_before)
{
    enum { LARGE_SEGMENT_BYTES = 2 << 20, MANY = 4000 };
    uint8_t bytes[BODY_BYTES_MAX];
    uint64_t place = 0;
    uint64_t last = 0;
    struct journal_end end = {0};
    temp_directory_make(root, sizeof root);
    struct journal *journal = journal_new(root, LARGE_SEGMENT_BYTES, &end, NULL);
    ck_assert_int_eq(journal_begin(journal, 0, body_of(1, bytes), &place), ERR_OK);
    int fd = open(path_of(1), O_RDONLY | O_CLOEXEC);
    bool is_reserved = lseek(fd, 0, SEEK_END) == LARGE_SEGMENT_BYTES;
    unsigned at_a_hole = 0;
    for (uint64_t i = 2; i <= MANY; i++) {
        append(journal, i, i == MANY);
        at_a_hole += lseek(fd, 0, SEEK_HOLE) < (off_t)journal_next_place(journal) + BODY_BYTES_MAX;
    }
    ck_assert(!is_reserved || at_a_hole < 10); /* without the zeros, once for each page */
    close(fd);
    journal_free(journal);
    ck_assert_int_eq(read_all(&last, &end), ERR_OK);
    ck_assert_uint_eq(last, MANY);
    temp_directory_remove(root);
}
END_TEST

START_TEST(records_come_back_in_order)
{
    uint64_t last = 0;
    struct journal_end end;
    temp_directory_make(root, sizeof root);
    fill();
    ck_assert_int_eq(read_all(&last, &end), ERR_OK);
    ck_assert_uint_eq(last, RECORDS);
    ck_assert_uint_eq(end.segment, 1);
    ck_assert_uint_eq(end.sequence, RECORDS);
    temp_directory_remove(root);
}
END_TEST

/* The file of a segment that is not needed any more is used again. */
START_TEST(records_of_an_older_life_of_a_file_are_none)
{
    uint64_t last = 0;
    struct journal_end end;
    temp_directory_make(root, sizeof root);
    fill();
    for (unsigned life = 0; life < 5; life++) {
        ck_assert_int_eq(read_all(&last, &end), ERR_OK);
        ck_assert_uint_eq(last, RECORDS + 3 * life);
        struct journal *journal = begin(&end);
        append(journal, end.sequence + 2, true);
        append(journal, end.sequence + 3, false);
        ck_assert_int_ne(access(path_of(life + 1), F_OK), 0);
        journal_free(journal);
    }
    temp_directory_remove(root);
}
END_TEST

START_TEST(a_flipped_bit_is_told_unless_it_is_in_the_last_record)
{
    struct prng prng;
    unsigned refused = 0;
    temp_directory_make(root, sizeof root);
    off_t bytes = fill();
    prng_init(&prng, 5);
    for (unsigned i = 0; i < FLIPS; i++) {
        uint64_t last = 0;
        struct journal_end end;
        off_t at = (off_t)prng_below(&prng, (uint64_t)bytes);
        uint8_t was = byte_at(1, at);
        uint8_t is = was ^ (uint8_t)(1u << prng_below(&prng, 8));
        write_at(1, at, &is, 1);
        if (read_all(&last, &end) == ERR_OK)
            ck_assert_uint_ge(last, RECORDS - 1); /* padding, or as if a crash had torn it */
        else
            refused++;
        write_at(1, at, &was, 1);
    }
    ck_assert_uint_gt(refused, FLIPS * 8 / 10);
    temp_directory_remove(root);
}
END_TEST

START_TEST(after_a_mark_damage_to_the_last_record_is_told_too)
{
    uint64_t last = 0;
    struct journal_end end;
    temp_directory_make(root, sizeof root);
    fill();
    ck_assert_int_eq(read_all(&last, &end), ERR_OK);
    struct journal *journal = begin(&end);
    append(journal, end.sequence + 2, true);
    off_t bytes = (off_t)journal_written_bytes(journal);
    ck_assert_int_eq(journal_mark(journal), ERR_OK);
    uint64_t marked = journal_written_bytes(journal);
    ck_assert_int_eq(journal_mark(journal), ERR_OK);
    ck_assert_uint_eq(journal_written_bytes(journal), marked); /* once */
    journal_free(journal);
    uint8_t byte = byte_at(2, bytes - 10) ^ 1;
    write_at(2, bytes - 10, &byte, 1);
    ck_assert_int_eq(read_all(&last, &end), ERR_CORRUPT);
    temp_directory_remove(root);
}
END_TEST

START_TEST(an_idle_journal_vouches_for_its_synced_records_although_others_follow)
{
    const struct journal_end nothing = {0};
    uint64_t last = 0;
    struct journal_end end;
    temp_directory_make(root, sizeof root);
    bool has_attributes = setxattr(root, "user.probe", "", 0, 0) == 0;
    struct journal *journal = begin(&nothing);
    off_t first = (off_t)journal_next_place(journal);
    append(journal, 2, true);
    off_t synced = (off_t)journal_next_place(journal);
    append(journal, 3, false);
    ck_assert_int_eq(journal_mark(journal), ERR_OK);
    journal_free(journal);
    ck_assert_int_eq(truncate(path_of(1), synced), 0);
    ck_assert_int_eq(read_all(&last, &end), ERR_OK);
    ck_assert_int_eq(truncate(path_of(1), first), 0);
    ck_assert_int_eq(read_all(&last, &end), has_attributes ? ERR_CORRUPT : ERR_OK);
    temp_directory_remove(root);
}
END_TEST

/* The disk writes what was not synced in any order. */
START_TEST(what_was_never_synced_may_be_torn_anywhere)
{
    const struct journal_end nothing = {0};
    uint64_t last = 0;
    struct journal_end end;
    static const uint8_t zeros[40];
    temp_directory_make(root, sizeof root);
    struct journal *journal = begin(&nothing);
    append(journal, 2, true);
    off_t synced = (off_t)journal_written_bytes(journal);
    for (uint64_t i = 3; i < 9; i++)
        append(journal, i, false);
    journal_free(journal);
    write_at(1, synced + 90, zeros, sizeof zeros); /* in record 3 */
    ck_assert_int_eq(read_all(&last, &end), ERR_OK);
    ck_assert_uint_eq(last, 2);
    /* Those behind it never come back. */
    journal = begin(&end);
    append(journal, 4, true);
    journal_free(journal);
    ck_assert_int_eq(read_all(&last, &end), ERR_OK);
    ck_assert_uint_eq(last, 4);
    temp_directory_remove(root);
}
END_TEST

START_TEST(a_segment_that_is_missing_or_short_is_told)
{
    const struct journal_end nothing = {0};
    uint8_t bytes[BODY_BYTES_MAX];
    uint64_t last = 0;
    uint64_t place = 0;
    struct journal_end end;
    temp_directory_make(root, sizeof root);
    struct journal *journal = begin(&nothing);
    for (uint64_t i = 2; i < 30; i++) {
        append(journal, i, true);
        if (i % 10 == 9) {
            i++;
            ck_assert_int_eq(journal_begin(journal, 1, body_of(i, bytes), &place), ERR_OK);
        }
    }
    journal_free(journal);
    ck_assert_int_eq(read_all(&last, &end), ERR_OK);
    ck_assert_uint_eq(end.segment, 4);
    ck_assert_uint_eq(last, 30);
    if (_i < 3)
        ck_assert_int_eq(unlink(path_of((unsigned)_i + 1)), 0);
    else
        ck_assert_int_eq(truncate(path_of((unsigned)_i - 2), _i == 3 ? 700 : 0), 0);
    ck_assert_int_eq(read_all(&last, &end), ERR_CORRUPT);
    temp_directory_remove(root);
}
END_TEST

/* What is left is a whole journal, of an earlier time. Nothing of it may be applied: the tables may
 * be ahead of it. */
START_TEST(newest_segments_that_are_missing_are_told)
{
    const struct journal_end nothing = {0};
    uint8_t bytes[BODY_BYTES_MAX];
    uint64_t last = 0;
    uint64_t place = 0;
    struct journal_end end;
    temp_directory_make(root, sizeof root);
    struct journal *journal = begin(&nothing);
    for (uint64_t i = 2; i < 6; i += 2) {
        ck_assert_int_eq(journal_begin(journal, 1, body_of(i, bytes), &place), ERR_OK);
        append(journal, i + 1, true);
    }
    journal_free(journal);
    for (unsigned segment = 3; segment > 1; segment--) {
        char words[40];
        ck_assert_int_eq(unlink(path_of(segment)), 0);
        ck_assert_int_eq(read_all(&last, &end), ERR_CORRUPT);
        text_format(words, sizeof words, "segment %u is missing", segment);
        ck_assert_ptr_nonnull(strstr(text, words));
        ck_assert_uint_eq(last, 0);
    }
    temp_directory_remove(root);
}
END_TEST

/* Whether a power cut may leave segment 1 in the directory. */
static bool is_first_name_durable;

/* In place of the C library's; the journal calls it for its directory alone. */
int fsync(int fd)
{
    is_first_name_durable = access(path_of(1), F_OK) == 0;
    return fdatasync(fd);
}

START_TEST(the_unsealed_segment_that_a_start_finds_is_dropped_for_good)
{
    temp_directory_make(root, sizeof root);
    fill();
    ck_assert(is_first_name_durable);
    journal_free(begin(&(struct journal_end){.segment = 1, .sequence = RECORDS}));
    ck_assert(!is_first_name_durable);
    temp_directory_remove(root);
}
END_TEST

static int seal_errno = ENOSPC;

static ssize_t refuse_seals(int fd, const struct iovec *pieces, int piece_count, off_t offset)
{
    errno = seal_errno;
    return offset == 0 ? pwritev(fd, pieces, piece_count, offset) : -1;
}

START_TEST(a_segment_that_a_full_disk_left_unsealed_is_dropped_for_good)
{
    const struct journal_system full = {.pwritev = refuse_seals, .fdatasync = fdatasync};
    uint64_t place = 0;
    temp_directory_make(root, sizeof root);
    struct journal *journal = journal_new(root, SEGMENT_BYTES, &(struct journal_end){0}, &full);
    ck_assert_int_eq(journal_begin(journal, 0, slice_of_text("rows"), &place), ERR_OK);
    ck_assert(is_first_name_durable);
    ck_assert_int_eq(journal_begin(journal, 0, slice_of_text("rows"), &place), ERR_OK);
    ck_assert(!is_first_name_durable);
    journal_free(journal);
    temp_directory_remove(root);
}
END_TEST

START_TEST(a_bad_sector_under_the_seal_matters_only_in_a_segment_that_is_still_needed)
{
    const struct journal_system bad = {.pwritev = refuse_seals, .fdatasync = fdatasync};
    uint64_t place = 0;
    seal_errno = EIO;
    temp_directory_make(root, sizeof root);
    struct journal *journal = journal_new(root, SEGMENT_BYTES, &(struct journal_end){0}, &bad);
    ck_assert_int_eq(journal_begin(journal, 0, slice_of_text("rows"), &place), ERR_OK);
    ck_assert_int_eq(journal_begin(journal, 0, slice_of_text("rows"), &place), ERR_OK);
    ck_assert(!is_first_name_durable);
    ck_assert_int_eq(journal_begin(journal, 2, slice_of_text("rows"), &place), ERR_DISK_LOST);
    journal_free(journal);
    seal_errno = ENOSPC;
    temp_directory_remove(root);
}
END_TEST

START_TEST(a_directory_without_segments_is_no_empty_journal)
{
    uint64_t last = 0;
    struct journal_end end;
    temp_directory_make(root, sizeof root);
    ck_assert_int_eq(read_all(&last, &end), ERR_CORRUPT);
    temp_directory_remove(root);
    ck_assert_int_eq(read_all(&last, &end), ERR_CORRUPT);
}
END_TEST

static off_t reach; /* of all writes so far */

/* The kernel would have to read a page first that a write enters and does not fill. */
static ssize_t whole_pwritev(int fd, const struct iovec *pieces, int count, off_t offset)
{
    ssize_t written = pwritev(fd, pieces, count, offset);
    reach = offset + written > reach ? offset + written : reach;
    ck_assert_int_eq(reach % 4096, 0);
    return written;
}

START_TEST(a_page_is_written_whole_before_a_part_of_it_is)
{
    const struct journal_system system = {.pwritev = whole_pwritev, .fdatasync = fdatasync};
    uint8_t bytes[BODY_BYTES_MAX];
    uint64_t place = 0;
    uint64_t last = 0;
    struct journal_end end = {0};
    temp_directory_make(root, sizeof root);
    struct journal *journal = journal_new(root, SEGMENT_BYTES, &end, &system);
    ck_assert_int_eq(journal_begin(journal, 0, body_of(1, bytes), &place), ERR_OK);
    for (uint64_t i = 2; i <= 5000; i++)
        append(journal, i, false);
    journal_free(journal);
    ck_assert_int_eq(read_all(&last, &end), ERR_OK);
    ck_assert_uint_eq(last, 5000);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("journal");
    TCase *tcase = tcase_create("journal");
    tcase_add_test(tcase, records_come_back_in_order);
    tcase_add_test(tcase, records_of_an_older_life_of_a_file_are_none);
    tcase_add_test(tcase, a_flipped_bit_is_told_unless_it_is_in_the_last_record);
    tcase_add_test(tcase, after_a_mark_damage_to_the_last_record_is_told_too);
    tcase_add_test(tcase, an_idle_journal_vouches_for_its_synced_records_although_others_follow);
    tcase_add_test(tcase, what_was_never_synced_may_be_torn_anywhere);
    tcase_add_loop_test(tcase, a_segment_that_is_missing_or_short_is_told, 0, 6);
    tcase_add_test(tcase, newest_segments_that_are_missing_are_told);
    tcase_add_test(tcase, the_unsealed_segment_that_a_start_finds_is_dropped_for_good);
    tcase_add_test(tcase, a_segment_that_a_full_disk_left_unsealed_is_dropped_for_good);
    tcase_add_test(tcase,
                   a_bad_sector_under_the_seal_matters_only_in_a_segment_that_is_still_needed);
    tcase_add_test(tcase, a_directory_without_segments_is_no_empty_journal);
    tcase_add_test(tcase, a_page_is_written_whole_before_a_part_of_it_is);
    tcase_add_test(tcase, small_records_of_a_new_file_go_to_blocks_that_were_written_before);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
