#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/prng.h"
#include "base/store/kv_store.h"
#include "base/store/rocksdb/kv_rocksdb_err.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tests/lib/kv_conformance.h"
#include "tests/lib/temp_directory.h"

static char root[128];
static char directory[160];

static struct kv_store_family families[] = {
    {.name = "objects", .bloom_bits = 10, .reclaimed = true, .place_key_bytes = 2},
    {.name = "chunks", .write_buffer_bytes = 8 << 20},
    {.name = "state", .write_buffer_bytes = 1 << 20, .single_deletes = true, .short_lived = true},
};

static enum err open_store(struct kv_store **ret_store, bool create, unsigned count, char *text,
                           size_t size)
{
    const struct kv_store_options options = {
        .directory = directory,
        .families = families,
        .family_count = count,
        .create = create,
        .journal = kv_conformance_with_journal(),
    };
    return kv_store_open(&options, ret_store, text, size);
}

static void new_directory(void)
{
    temp_directory_make(root, sizeof root);
    text_format(directory, sizeof directory, "%s/db", root);
}

static void remove_directory(void)
{
    temp_directory_remove(root);
}

static struct kv_store *must_open(bool create)
{
    struct kv_store *store = NULL;
    char text[300] = "";
    enum err err = open_store(&store, create, KV_CONFORMANCE_FAMILIES, text, sizeof text);
    ck_assert_msg(err == ERR_OK, "%s: %s", err_name(err), text);
    return store;
}

/* ---- conformance ---- */

static void *rocksdb_open_empty(void)
{
    families[0].often_replaced = true; /* one family of each kind */
    families[1].read_soon = true;
    new_directory();
    return must_open(true);
}

static struct kv rocksdb_interface(void *store)
{
    return kv_store_interface(store);
}

static enum err rocksdb_write_synced(void *store, const struct kv_batch *batch)
{
    char text[300];
    return kv_store_write(store, batch, true, text, sizeof text);
}

static void *rocksdb_reopen(void *store)
{
    kv_store_close(store);
    return must_open(false);
}

static void rocksdb_close_and_remove(void *store)
{
    kv_store_close(store);
    remove_directory();
    families[0].often_replaced = false;
    families[1].read_soon = false;
}

static const struct kv_conformance rocksdb_implementation = {
    .open = rocksdb_open_empty,
    .interface = rocksdb_interface,
    .write = rocksdb_write_synced,
    .reopen = rocksdb_reopen,
    .close = rocksdb_close_and_remove,
};

/* ---- what only RocksDB does ---- */

static enum err write_one(struct kv_store *store, unsigned family, const char *key,
                          struct buf *payload, char *text, size_t size)
{
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, family, slice_of_text(key), slice_of_text("v"), payload);
    enum err err = kv_store_write(store, batch, true, text, size);
    kv_batch_free(batch);
    return err;
}

START_TEST(absent_database_is_not_found_unless_made)
{
    struct kv_store *store = NULL;
    char text[300] = "";
    ck_assert_int_eq(open_store(&store, false, 3, text, sizeof text), ERR_NOT_FOUND);
    ck_assert_ptr_null(store);
    ck_assert_str_ne(text, "");
    kv_store_close(must_open(true));
    kv_store_close(must_open(false));
}
END_TEST

/* Our own calls, not those of RocksDB (--wrap). */
static ino_t awaited;
static bool is_synced;

int __real_fsync(int fd);
int __wrap_fsync(int fd);

int __wrap_fsync(int fd)
{
    struct stat status;
    ck_assert_int_eq(fstat(fd, &status), 0);
    is_synced = is_synced || status.st_ino == awaited;
    return __real_fsync(fd);
}

START_TEST(name_of_a_made_database_is_durable)
{
    struct stat status;
    ck_assert_int_eq(stat(root, &status), 0);
    awaited = status.st_ino;
    kv_store_close(must_open(true));
    ck_assert(is_synced);
}
END_TEST

START_TEST(database_under_a_file_is_refused_with_a_text)
{
    struct kv_store *store = NULL;
    char text[300] = "";
    ck_assert_int_eq(file_write(directory, slice_of_text("in the way")), ERR_OK);
    ck_assert_int_eq(open_store(&store, true, 3, text, sizeof text), ERR_EXISTS);
    ck_assert_msg(strstr(text, directory) != NULL, "%s", text);
}
END_TEST

/* What RocksDB says that it was opened with. */
static struct buf *options_file(void)
{
    struct buf *contents = NULL;
    DIR *entries = opendir(directory);
    ck_assert_ptr_nonnull(entries);
    for (struct dirent *entry; contents == NULL && (entry = readdir(entries)) != NULL;) {
        char path[500];
        if (strncmp(entry->d_name, "OPTIONS-", 8) != 0)
            continue;
        text_format(path, sizeof path, "%s/%s", directory, entry->d_name);
        ck_assert_int_eq(file_read(path, 1 << 20, &contents), ERR_OK);
    }
    closedir(entries);
    ck_assert_ptr_nonnull(contents);
    return contents;
}

START_TEST(rocksdb_is_told_to_write_nothing_by_itself_after_a_failed_write)
{
    static const char *const lines[] = {"max_bgerror_resume_count=0\n",
                                        "info_log_level=FATAL_LEVEL\n"};
    kv_store_close(must_open(true));
    struct buf *options = options_file();
    for (unsigned i = 0; i < 2; i++)
        ck_assert_msg(memmem(options->data, options->length, lines[i], strlen(lines[i])) != NULL,
                      "%s", lines[i]);
    buf_unref(options);
}
END_TEST

START_TEST(places_of_replaced_rows_are_remembered)
{
    static const char line[] = "memtable_insert_with_hint_prefix_extractor=rocksdb.FixedPrefix";
    kv_store_close(must_open(true));
    struct buf *options = options_file();
    ck_assert_ptr_nonnull(memmem(options->data, options->length, line, strlen(line)));
    buf_unref(options);
}
END_TEST

START_TEST(second_opening_is_busy)
{
    struct kv_store *first = must_open(true);
    struct kv_store *second = NULL;
    char text[300] = "";
    ck_assert_int_eq(open_store(&second, false, 3, text, sizeof text), ERR_BUSY);
    kv_store_close(first);
}
END_TEST

START_TEST(database_with_other_families_is_not_ours)
{
    kv_store_close(must_open(true));
    struct kv_store *store = NULL;
    char text[300] = "";
    ck_assert_int_eq(open_store(&store, false, 2, text, sizeof text), ERR_NOT_OURS);
}
END_TEST

struct growth {
    struct kv kv;
    size_t count;
};

/* Offers three batches, one at a time. None is visible before the write ends. */
static size_t grow_by_one(void *context)
{
    struct growth *growth = context;
    struct buf *value = NULL;
    ck_assert_int_eq(kv_get(&growth->kv, 0, slice_of_text("a"), &value), ERR_OK);
    ck_assert_ptr_null(value);
    return growth->count < 3 ? ++growth->count : growth->count;
}

START_TEST(batches_that_join_a_write_are_applied_in_order)
{
    static const char *const values[] = {"1", "2", "3"};
    struct kv_store *store = must_open(true);
    struct kv_batch *batches[3];
    for (size_t i = 0; i < 3; i++) {
        batches[i] = kv_batch_new();
        kv_batch_put(batches[i], 0, slice_of_text("a"), slice_of_text(values[i]), NULL);
    }
    struct growth growth = {.kv = kv_store_interface(store), .count = 1};
    ck_assert_int_eq(kv_store_write_growing(store, (const struct kv_batch *const *)batches, 1,
                                            grow_by_one, &growth, NULL, 0),
                     ERR_OK);
    struct buf *value = NULL;
    ck_assert_int_eq(kv_get(&growth.kv, 0, slice_of_text("a"), &value), ERR_OK);
    ck_assert(slice_equal(buf_slice(value), slice_of_text("3")));
    buf_unref(value);
    for (size_t i = 0; i < 3; i++)
        kv_batch_free(batches[i]);
    kv_store_close(store);
}
END_TEST

START_TEST(several_batches_are_one_atomic_write)
{
    struct kv_store *store = must_open(true);
    struct kv_batch *batches[2] = {kv_batch_new(), kv_batch_new()};
    kv_batch_put(batches[0], 0, slice_of_text("a"), slice_of_text("1"), NULL);
    kv_batch_delete(batches[1], 0, slice_of_text("a"));
    kv_batch_put(batches[1], 2, slice_of_text("b"), slice_of_text("2"), NULL);
    char text[300];
    ck_assert_int_eq(kv_store_write_many(store, (const struct kv_batch *const *)batches, 2, true,
                                         text, sizeof text),
                     ERR_OK);
    struct kv kv = kv_store_interface(store);
    struct buf *value = NULL;
    ck_assert_int_eq(kv_get(&kv, 0, slice_of_text("a"), &value), ERR_OK);
    ck_assert_ptr_null(value);
    ck_assert_int_eq(kv_get(&kv, 2, slice_of_text("b"), &value), ERR_OK);
    ck_assert_ptr_nonnull(value);
    buf_unref(value);
    kv_batch_free(batches[0]);
    kv_batch_free(batches[1]);
    kv_store_close(store);
}
END_TEST

START_TEST(synced_write_survives_kill)
{
    int pipes[2];
    ck_assert_int_eq(pipe(pipes), 0);
    pid_t child = fork();
    if (child == 0) {
        struct kv_store *store = must_open(true);
        struct buf *payload = buf_new(100000);
        memset(payload->data, 7, payload->length);
        char text[300];
        enum err err = write_one(store, 1, "blob", payload, text, sizeof text);
        (void)!write(pipes[1], &err, sizeof err);
        for (;;)
            pause();
    }
    enum err err = ERR_INTERNAL;
    ck_assert_int_eq(read(pipes[0], &err, sizeof err), sizeof err);
    ck_assert_int_eq(err, ERR_OK);
    ck_assert_int_eq(kill(child, SIGKILL), 0);
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
    struct kv_store *store = must_open(false);
    struct kv kv = kv_store_interface(store);
    struct buf *value = NULL;
    ck_assert_int_eq(kv_get(&kv, 1, slice_of_text("blob"), &value), ERR_OK);
    ck_assert_ptr_nonnull(value);
    ck_assert_uint_eq(value->length, 100001);
    ck_assert_int_eq(value->data[100000], 7);
    buf_unref(value);
    kv_store_close(store);
}
END_TEST

START_TEST(rows_survive_flush_compaction_and_range_delete)
{
    struct kv_store *store = must_open(true);
    struct buf *payload = buf_new(20000);
    memset(payload->data, 7, payload->length);
    char text[300];
    for (unsigned i = 0; i < 50; i++) {
        char key[16];
        text_format(key, sizeof key, "%u/%02u", i % 2, i);
        ck_assert_int_eq(write_one(store, 1, key, payload, text, sizeof text), ERR_OK);
    }
    buf_unref(payload);
    ck_assert_int_eq(kv_store_flush(store, text, sizeof text), ERR_OK);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete_range(batch, 1, slice_of_text("0"), slice_of_text("1"));
    ck_assert_int_eq(kv_store_write(store, batch, true, text, sizeof text), ERR_OK);
    kv_batch_free(batch);
    kv_store_compact(store, 1, slice_of(NULL, 0), slice_of(NULL, 0));
    struct kv kv = kv_store_interface(store);
    struct kv_iterator *iterator = kv_iterate(&kv, 1, slice_of(NULL, 0), slice_of(NULL, 0));
    struct slice key;
    struct slice value;
    unsigned count = 0;
    while (kv.ops->iterator_next(iterator, &key, &value)) {
        ck_assert_int_eq(key.data[0], '1');
        ck_assert_uint_eq(value.length, 20001);
        count++;
    }
    ck_assert_int_eq(kv.ops->iterator_err(iterator), ERR_OK);
    ck_assert_uint_eq(count, 25);
    kv.ops->iterator_free(iterator);
    ck_assert_uint_gt(kv_store_property(store, 1, "rocksdb.total-sst-files-size"), 25 * 20000);
    ck_assert_uint_eq(kv_store_property(store, 1, "rocksdb.no-such-thing"), 0);
    kv_store_close(store);
}
END_TEST

/* By this process since its start. */
static uint64_t bytes_written(void)
{
    FILE *file = fopen("/proc/self/io", "r");
    ck_assert_ptr_nonnull(file);
    char line[100];
    uint64_t bytes = 0;
    while (fgets(line, sizeof line, file) != NULL)
        if (strncmp(line, "wchar: ", 7) == 0)
            bytes = strtoull(line + 7, NULL, 10);
    (void)fclose(file);
    return bytes;
}

static void delete_rows(struct kv_store *store, unsigned from, unsigned to)
{
    struct kv_batch *batch = kv_batch_new();
    char key[16];
    for (unsigned i = from; i < to; i++)
        kv_batch_delete(batch, 0, slice_of_text(text_format(key, sizeof key, "%06u", i)));
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    kv_batch_free(batch);
}

START_TEST(reclaiming_writes_no_more_than_it_is_worth)
{
    enum { ROWS = 2000, ROW_BYTES = 5000 };
    struct kv_store *store = must_open(true);
    struct kv_batch *batch = kv_batch_new();
    struct prng prng;
    prng_init(&prng, 1);
    char key[16];
    for (unsigned i = 0; i < ROWS; i++) {
        struct buf *payload = buf_new(ROW_BYTES);
        for (size_t k = 0; k < payload->length; k++)
            payload->data[k] = (uint8_t)prng_next(&prng);
        kv_batch_put(batch, 0, slice_of_text(text_format(key, sizeof key, "%06u", i)),
                     slice_of(NULL, 0), payload);
        buf_unref(payload);
    }
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    kv_batch_free(batch);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    delete_rows(store, 0, 1);
    uint64_t before = bytes_written();
    kv_store_reclaim(store);
    ck_assert_uint_lt(bytes_written() - before, 10 * ROW_BYTES);
    delete_rows(store, 1, ROWS / 2);
    kv_store_reclaim(store);
    ck_assert_uint_lt(kv_store_property(store, 0, "rocksdb.total-sst-files-size"),
                      ROWS * ROW_BYTES * 6 / 10);
    before = bytes_written();
    kv_store_reclaim(store);
    ck_assert_uint_lt(bytes_written() - before, ROW_BYTES); /* nothing is left to gain */
    kv_store_close(store);
}
END_TEST

START_TEST(failed_write_to_the_log_is_an_error_not_a_success)
{
    /* A file that may not grow: the write to the log fails in the middle. */
    struct kv_store *store = must_open(true);
    struct sigaction ignore = {.sa_handler = SIG_IGN};
    ck_assert_int_eq(sigaction(SIGXFSZ, &ignore, NULL), 0);
    struct rlimit old;
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &old), 0);
    struct rlimit limit = {.rlim_cur = 100000, .rlim_max = old.rlim_max};
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
    struct buf *payload = buf_new(300000);
    memset(payload->data, 7, payload->length);
    char text[300] = "";
    enum err err = write_one(store, 2, "k", payload, text, sizeof text);
    buf_unref(payload);
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &old), 0);
    ck_assert_int_eq(err, ERR_DISK_LOST);
    ck_assert_str_ne(text, "");
    kv_store_close(store);
}
END_TEST

/* Found by RocksDB too, before the one of the C library. */
static int sync_errno;

int fdatasync(int fd)
{
    if (sync_errno == 0)
        return (int)syscall(SYS_fdatasync, fd);
    errno = sync_errno;
    return -1;
}

/* Disks that reserve late say only here that they are full. */
START_TEST(no_space_for_a_sync_of_the_log_is_no_lost_disk)
{
    static const int numbers[] = {ENOSPC, EDQUOT, EIO};
    static const enum err errs[] = {ERR_NO_SPACE, ERR_NO_SPACE, ERR_DISK_LOST};
    struct kv_store *store = must_open(true);
    char text[300] = "";
    ck_assert_int_eq(write_one(store, 2, "before", NULL, text, sizeof text), ERR_OK);
    sync_errno = numbers[_i];
    ck_assert_int_eq(write_one(store, 2, "k", NULL, text, sizeof text), errs[_i]);
    ck_assert_str_ne(text, "");
    sync_errno = 0;
    kv_store_close(store);
    store = must_open(false);
    struct kv kv = kv_store_interface(store);
    struct buf *value = NULL;
    ck_assert_int_eq(kv_get(&kv, 2, slice_of_text("before"), &value), ERR_OK);
    ck_assert_ptr_nonnull(value);
    buf_unref(value);
    kv_store_close(store);
}
END_TEST

START_TEST(damaged_table_is_corrupt_not_wrong_data)
{
    struct kv_store *store = must_open(true);
    char text[300] = "";
    struct buf *payload = buf_new(3000);
    memset(payload->data, 7, payload->length);
    ck_assert_int_eq(write_one(store, 1, "key", payload, text, sizeof text), ERR_OK);
    buf_unref(payload);
    ck_assert_int_eq(kv_store_flush(store, text, sizeof text), ERR_OK);
    kv_store_close(store);
    ck_assert_uint_gt(temp_directory_damage(directory, ".sst", 1000), 0);
    store = must_open(false);
    struct kv kv = kv_store_interface(store);
    struct buf *value = NULL;
    ck_assert_int_eq(kv_get(&kv, 1, slice_of_text("key"), &value), ERR_CORRUPT);
    ck_assert_ptr_null(value);
    struct kv_iterator *iterator = kv_iterate(&kv, 1, slice_of(NULL, 0), slice_of(NULL, 0));
    struct slice key;
    struct slice row;
    ck_assert(!kv.ops->iterator_next(iterator, &key, &row));
    ck_assert_int_eq(kv.ops->iterator_err(iterator), ERR_CORRUPT);
    kv.ops->iterator_free(iterator);
    kv_store_close(store);
}
END_TEST

START_TEST(messages_are_translated)
{
    ck_assert_int_eq(kv_rocksdb_err(NULL, ERR_IO), ERR_OK);
    ck_assert_int_eq(
        kv_rocksdb_err("IO error: No space left on device: While appending", ERR_DISK_LOST),
        ERR_NO_SPACE);
    ck_assert_int_eq(kv_rocksdb_err("IO error: Input/output error: While fsync", ERR_DISK_LOST),
                     ERR_DISK_LOST);
    ck_assert_int_eq(kv_rocksdb_err("IO error: While open a file for random read: 000012.sst: Too "
                                    "many open files",
                                    ERR_IO),
                     ERR_SHORTAGE);
    ck_assert_int_eq(kv_rocksdb_err("Corruption: block checksum mismatch", ERR_IO), ERR_CORRUPT);
    ck_assert_int_eq(kv_rocksdb_err("Invalid argument: Column families not opened: x", ERR_IO),
                     ERR_NOT_OURS);
    ck_assert_int_eq(kv_rocksdb_err("something new", ERR_DISK_LOST), ERR_DISK_LOST);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_store");
    kv_conformance_add(suite, &rocksdb_implementation);
    TCase *tcase = tcase_create("rocksdb");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, new_directory, remove_directory);
    tcase_add_test(tcase, absent_database_is_not_found_unless_made);
    tcase_add_test(tcase, name_of_a_made_database_is_durable);
    tcase_add_test(tcase, database_under_a_file_is_refused_with_a_text);
    tcase_add_test(tcase, rocksdb_is_told_to_write_nothing_by_itself_after_a_failed_write);
    tcase_add_test(tcase, places_of_replaced_rows_are_remembered);
    tcase_add_test(tcase, second_opening_is_busy);
    tcase_add_test(tcase, database_with_other_families_is_not_ours);
    tcase_add_test(tcase, several_batches_are_one_atomic_write);
    tcase_add_test(tcase, batches_that_join_a_write_are_applied_in_order);
    tcase_add_test(tcase, synced_write_survives_kill);
    tcase_add_test(tcase, rows_survive_flush_compaction_and_range_delete);
    tcase_add_test(tcase, reclaiming_writes_no_more_than_it_is_worth);
    tcase_add_test(tcase, failed_write_to_the_log_is_an_error_not_a_success);
    tcase_add_loop_test(tcase, no_space_for_a_sync_of_the_log_is_no_lost_disk, 0, 3);
    tcase_add_test(tcase, damaged_table_is_corrupt_not_wrong_data);
    tcase_add_test(tcase, messages_are_translated);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
