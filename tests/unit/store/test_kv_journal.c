/* A store with a journal and machines that lose power: what comes back is the first so many steps,
 * each whole, over rows in tables, rows in memory and values that are named where they lie. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/prng.h"
#include "base/store/journal/journal.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rocksdb/kv_rocksdb_err.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum {
    ROWS = 0,
    CHUNKS = 1,
    PENDING = 2,
    STATES = 3,
    FAMILIES = 4,
    WAITING = 3, /* steps until a pending row is applied */
    KEYS = 40,
    ROUNDS = 8,
    TEXT_BYTES = 400,
    LARGE_BYTES = 5000,
};

static char root[128];
static char directory[160];
static const struct journal_system *fake_system;

/* Small buffers: tables are written and segments begun every few steps. */
static const struct kv_store_family families[FAMILIES] = {
    {.name = "rows", .bloom_bits = 10, .write_buffer_bytes = 20000, .read_soon = true},
    {.name = "chunks", .write_buffer_bytes = 20000, .external_min_bytes = 4096},
    {.name = "pending", .write_buffer_bytes = 20000, .single_deletes = true, .short_lived = true},
    {.name = "states", .write_buffer_bytes = 1000, .often_replaced = true},
};

static enum err open_store(bool journal, bool read_only, struct kv_store **ret_store, char *told)
{
    const struct kv_store_options options = {
        .directory = directory,
        .families = families,
        .family_count = FAMILIES,
        .create = !read_only,
        .read_only = read_only,
        .journal = journal,
        .journal_system = fake_system,
    };
    return kv_store_open(&options, ret_store, told, TEXT_BYTES);
}

static struct kv_store *must_open(bool journal, bool read_only)
{
    struct kv_store *store = NULL;
    char told[TEXT_BYTES] = "";
    enum err err = open_store(journal, read_only, &store, told);
    ck_assert_msg(err == ERR_OK, "%s: %s", err_name(err), told);
    return store;
}

static void setup(void)
{
    fake_system = NULL;
    temp_directory_make(root, sizeof root);
    text_format(directory, sizeof directory, "%s/db", root);
}

static void teardown(void)
{
    temp_directory_remove(root);
}

/* ---- steps ---- */

static struct slice key_of(char kind, unsigned number, char *array)
{
    return slice_of_text(text_format(array, 16, "%c%08u", kind, number));
}

static struct buf *payload_of(unsigned step)
{
    struct buf *payload = buf_new(100 + step * 131 % 2000);
    struct prng prng;
    prng_init(&prng, step);
    for (size_t i = 0; i < payload->length; i++)
        payload->data[i] = (uint8_t)prng_next(&prng);
    return payload;
}

/* As a node does it: a pending row comes, an older one becomes a row with the same payload. */
static void make_step(struct kv_batch *batch, unsigned step, struct buf *payloads[WAITING])
{
    char key[16];
    struct buf **payload = &payloads[step % WAITING];
    if (step > WAITING) {
        unsigned old = step - WAITING;
        if (*payload == NULL) /* after a start */
            *payload = payload_of(old);
        kv_batch_put(batch, ROWS, key_of('r', old % KEYS, key), slice_of(&old, sizeof old),
                     *payload);
        kv_batch_single_delete(batch, PENDING, key_of('p', old, key));
    }
    buf_unref(*payload);
    *payload = payload_of(step);
    kv_batch_put(batch, PENDING, key_of('p', step, key), slice_of(&step, sizeof step), *payload);
    kv_batch_put(batch, ROWS, slice_of_text("step"), slice_of(&step, sizeof step), NULL);
    /* One row that moves, and rows that stay: only tables keep those. */
    kv_batch_delete(batch, STATES, key_of('m', step - 1, key));
    kv_batch_put_new(batch, STATES, key_of('m', step, key), slice_of(NULL, 0));
    if (step % KEYS == 0)
        kv_batch_put(batch, STATES, key_of('s', step, key), slice_of(NULL, 0), NULL);
    struct buf *large = buf_new(LARGE_BYTES); /* its row names it in the log of values */
    memset(large->data, (int)step, large->length);
    kv_batch_put(batch, CHUNKS, slice_of_text("large"), slice_of(NULL, 0), large);
    buf_unref(large);
}

static void expect_value(struct kv *kv, unsigned family, struct slice key, unsigned step)
{
    struct buf *value = NULL;
    struct buf *payload = payload_of(step);
    ck_assert_int_eq(kv_get(kv, family, key, &value), ERR_OK);
    ck_assert_ptr_nonnull(value);
    ck_assert_uint_eq(value->length, sizeof step + payload->length);
    ck_assert_int_eq(memcmp(value->data, &step, sizeof step), 0);
    ck_assert_int_eq(memcmp(value->data + sizeof step, payload->data, payload->length), 0);
    buf_unref(value);
    buf_unref(payload);
}

static unsigned count_rows(struct kv *kv, unsigned family)
{
    struct slice none = slice_of(NULL, 0);
    struct kv_scan rows = kv_scan_begin(kv, family, none, none);
    unsigned count = 0;
    while (kv_scan_next(&rows))
        count++;
    ck_assert_int_eq(kv_scan_end(&rows), ERR_OK);
    return count;
}

/* Exactly what the first so many steps leave; returns how many. */
static unsigned expect_steps(struct kv_store *store, bool read_only)
{
    struct kv kv = kv_store_interface(store);
    struct buf *value = NULL;
    unsigned steps = 0;
    char key[16];
    ck_assert_int_eq(kv_get(&kv, ROWS, slice_of_text("step"), &value), ERR_OK);
    if (value != NULL)
        memcpy(&steps, value->data, sizeof steps);
    buf_unref(value);
    ck_assert_uint_eq(count_rows(&kv, STATES), steps / KEYS + (steps > 0 ? 1 : 0));
    ck_assert_int_eq(kv_get(&kv, STATES, key_of('m', steps, key), &value), ERR_OK);
    ck_assert((value != NULL) == (steps > 0));
    buf_unref(value);
    unsigned pending = steps < WAITING ? steps : WAITING;
    unsigned applied = steps - pending;
    ck_assert_uint_eq(count_rows(&kv, PENDING), pending);
    for (unsigned i = applied + 1; i <= steps; i++)
        expect_value(&kv, PENDING, key_of('p', i, key), i);
    ck_assert_uint_eq(count_rows(&kv, ROWS),
                      (applied < KEYS ? applied : KEYS) + (steps > 0 ? 1 : 0));
    for (unsigned i = applied > KEYS ? applied - KEYS + 1 : 1; i <= applied; i++)
        expect_value(&kv, ROWS, key_of('r', i % KEYS, key), i);
    if (read_only || steps == 0)
        return steps; /* large values are not read then */
    ck_assert_int_eq(kv_get(&kv, CHUNKS, slice_of_text("large"), &value), ERR_OK);
    ck_assert_uint_eq(value->length, LARGE_BYTES);
    ck_assert_uint_eq(value->data[LARGE_BYTES - 1], (uint8_t)steps);
    buf_unref(value);
    return steps;
}

static void write_steps(struct kv_store *store, unsigned from, unsigned to)
{
    struct buf *payloads[WAITING] = {NULL};
    for (unsigned step = from; step <= to; step++) {
        struct kv_batch *batch = kv_batch_new();
        make_step(batch, step, payloads);
        ck_assert_int_eq(kv_store_write(store, batch, step % 4 == 0, NULL, 0), ERR_OK);
        kv_batch_free(batch);
    }
    for (unsigned i = 0; i < WAITING; i++)
        buf_unref(payloads[i]);
}

/* ---- power cuts: any of the writes that were not synced may be missing ---- */

enum { UNDO_BYTES = 64 << 20, PIECE_BYTES = 512 };

/* What the journal's files held before, since their last sync; shared with the writer. */
struct undo {
    uint64_t inode;
    uint64_t offset;
    uint64_t length;
    uint8_t bytes[];
};

static struct {
    size_t used;
    uint8_t *bytes;
} * undone;

static size_t undo_bytes(const struct undo *undo)
{
    return (sizeof *undo + undo->length + 7) / 8 * 8;
}

static void note_old_bytes(int fd, uint64_t offset, uint64_t length)
{
    struct stat status;
    if (fstat(fd, &status) != 0)
        abort();
    while (length > 0) {
        uint64_t piece = length < PIECE_BYTES ? length : PIECE_BYTES;
        if (undone->used + sizeof(struct undo) + PIECE_BYTES > UNDO_BYTES)
            abort();
        struct undo *undo = (struct undo *)(void *)(undone->bytes + undone->used);
        *undo = (struct undo){.inode = status.st_ino, .offset = offset, .length = piece};
        memset(undo->bytes, 0, piece);
        (void)!pread(fd, undo->bytes, piece, (off_t)offset);
        undone->used += undo_bytes(undo);
        offset += piece;
        length -= piece;
    }
}

static ssize_t noted_pwritev(int fd, const struct iovec *pieces, int count, off_t offset)
{
    uint64_t length = 0;
    for (int i = 0; i < count; i++)
        length += pieces[i].iov_len;
    note_old_bytes(fd, (uint64_t)offset, length);
    return pwritev(fd, pieces, count, offset);
}

static int noted_fdatasync(int fd)
{
    struct stat status;
    size_t kept = 0;
    if (fstat(fd, &status) != 0 || fdatasync(fd) != 0)
        return -1;
    for (size_t at = 0; at < undone->used;) {
        const struct undo *undo = (const struct undo *)(void *)(undone->bytes + at);
        size_t bytes = undo_bytes(undo);
        if (undo->inode != status.st_ino) {
            memmove(undone->bytes + kept, undo, bytes);
            kept += bytes;
        }
        at += bytes;
    }
    undone->used = kept;
    return 0;
}

static const struct journal_system noting = {.pwritev = noted_pwritev,
                                             .fdatasync = noted_fdatasync};

static void undo_one(const struct undo *undo)
{
    char path[300];
    text_format(path, sizeof path, "%s/journal", directory);
    int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (unsigned segment = 0; segment < 4000; segment++) {
        char name[40];
        struct stat status;
        text_format(name, sizeof name, segment == 0 ? "spare" : "%016u.journal", segment);
        int fd = openat(folder, name, O_WRONLY | O_CLOEXEC);
        if (fd < 0)
            continue;
        if (fstat(fd, &status) == 0 && status.st_ino == undo->inode)
            ck_assert(pwrite(fd, undo->bytes, undo->length, (off_t)undo->offset) ==
                      (ssize_t)undo->length);
        close(fd);
    }
    close(folder);
}

static void begin_undo(void)
{
    size_t bytes = sizeof *undone + UNDO_BYTES;
    undone = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ck_assert(undone != MAP_FAILED);
    undone->bytes = (uint8_t *)(undone + 1);
}

static void end_undo(void)
{
    (void)munmap(undone, sizeof *undone + UNDO_BYTES);
}

static void cut_power(struct prng *prng, bool all)
{
    for (size_t at = 0; at < undone->used;) {
        const struct undo *undo = (const struct undo *)(void *)(undone->bytes + at);
        if (all || prng_below(prng, 3) == 0)
            undo_one(undo);
        at += undo_bytes(undo);
    }
    undone->used = 0;
}

struct progress {
    unsigned written;
    unsigned synced;
};

static void write_until_killed(unsigned from, int report)
{
    struct buf *payloads[WAITING] = {NULL};
    struct kv_store *store = must_open(true, false);
    struct progress progress = {from - 1, 0};
    for (unsigned step = from;; step++) {
        struct kv_batch *batch = kv_batch_new();
        make_step(batch, step, payloads);
        bool sync = step % 7 == 0;
        if (kv_store_write(store, batch, sync, NULL, 0) != ERR_OK)
            _exit(3);
        kv_batch_free(batch);
        progress.written = step;
        if (sync)
            progress.synced = step;
        if (step % 23 == 0) { /* RocksDB writes tables by itself */
            kv_store_compact(store, ROWS, slice_of(NULL, 0), slice_of(NULL, 0));
            progress.synced = step;
        }
        if (write(report, &progress, sizeof progress) != sizeof progress)
            _exit(4);
    }
}

static struct progress run_and_kill(unsigned from, struct prng *prng)
{
    int pipes[2];
    ck_assert_int_eq(pipe(pipes), 0);
    pid_t child = fork();
    if (child == 0)
        write_until_killed(from, pipes[1]);
    close(pipes[1]);
    struct progress progress = {from - 1, 0};
    unsigned until = from + (unsigned)prng_below(prng, 150);
    while (progress.written < until)
        ck_assert_int_eq(read(pipes[0], &progress, sizeof progress), sizeof progress);
    for (volatile uint64_t spin = prng_below(prng, 2000000); spin > 0; spin--) {
    }
    ck_assert_int_eq(kill(child, SIGKILL), 0);
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
    while (read(pipes[0], &progress, sizeof progress) == sizeof progress) {
    }
    close(pipes[0]);
    return progress;
}

/* In a process of its own, as in test_kv_values_crash.c. */
static unsigned steps_that_are_left(bool read_only)
{
    int pipes[2];
    ck_assert_int_eq(pipe(pipes), 0);
    pid_t child = fork();
    if (child == 0) {
        struct kv_store *store = must_open(false, read_only);
        unsigned steps = expect_steps(store, read_only);
        kv_store_close(store);
        _exit(write(pipes[1], &steps, sizeof steps) == sizeof steps ? 0 : 1);
    }
    close(pipes[1]);
    unsigned steps = 0;
    ck_assert_int_eq(read(pipes[0], &steps, sizeof steps), sizeof steps);
    close(pipes[0]);
    int status = -1;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
    return steps;
}

/* Where this process has opened a store before: RocksDB's threads do not follow into a child. */
static unsigned steps_here(bool read_only)
{
    struct kv_store *store = must_open(false, read_only);
    unsigned steps = expect_steps(store, read_only);
    kv_store_close(store);
    return steps;
}

START_TEST(a_power_cut_leaves_the_first_steps_and_all_that_were_synced)
{
    begin_undo();
    struct prng prng;
    prng_init(&prng, (uint64_t)getpid());
    unsigned from = 1;
    for (unsigned round = 0; round < ROUNDS; round++) {
        fake_system = &noting;
        struct progress progress = run_and_kill(from, &prng);
        fake_system = NULL;
        if (round % 2 == 0)
            cut_power(&prng, prng_below(&prng, 3) == 0);
        undone->used = 0;
        unsigned steps = steps_that_are_left(true);
        ck_assert_uint_ge(steps, progress.synced);
        ck_assert_uint_le(steps, progress.written + 1);
        if (round % 2 == 1)
            ck_assert_uint_ge(steps, progress.written);
        ck_assert_uint_eq(steps_that_are_left(false), steps);
        from = steps + 1;
    }
    end_undo();
}
END_TEST

static ssize_t last_pwritev(int fd, const struct iovec *pieces, int count, off_t offset)
{
    (void)fd;
    (void)pieces;
    (void)count;
    (void)offset;
    _exit(0);
}

static const struct journal_system ending = {.pwritev = last_pwritev, .fdatasync = noted_fdatasync};

/* What a killed process has not synced is there for the next one, which writes it to tables. If
 * power fails before it has a segment of its own, the journal must have all that the tables have.
 */
START_TEST(power_that_fails_during_a_start_leaves_whole_steps)
{
    begin_undo();
    struct prng prng;
    prng_init(&prng, (uint64_t)getpid());
    unsigned from = 1;
    for (unsigned round = 0; round < ROUNDS; round++) {
        fake_system = &noting;
        struct progress progress = run_and_kill(from, &prng);
        fake_system = &ending;
        pid_t child = fork();
        if (child == 0) {
            (void)must_open(false, false);
            _exit(1);
        }
        int status = -1;
        ck_assert_int_eq(waitpid(child, &status, 0), child);
        ck_assert_int_eq(status, 0);
        fake_system = NULL;
        cut_power(&prng, true);
        unsigned steps = steps_that_are_left(false);
        ck_assert_uint_ge(steps, progress.written);
        from = steps + 1;
    }
    end_undo();
}
END_TEST

/* ---- a store of an earlier release ---- */

static atomic_bool is_over;

/* Whoever reads meanwhile sees the same rows before, during and after the change. */
static void *read_pending(void *context)
{
    struct kv_store *store = context;
    unsigned wrong = 0;
    while (!atomic_load(&is_over)) {
        struct kv kv = kv_store_interface(store);
        struct kv_store_view *view = kv_store_view_open(store, true);
        struct kv seen = kv_store_view_interface(view);
        struct buf *value = NULL;
        char key[16];
        wrong += count_rows(&kv, PENDING) != WAITING || count_rows(&seen, PENDING) != WAITING;
        wrong += kv_get(&kv, PENDING, key_of('p', 100, key), &value) != ERR_OK || value == NULL;
        buf_unref(value);
        kv_store_view_close(view);
    }
    return wrong == 0 ? NULL : context;
}

START_TEST(a_store_gets_a_journal_with_all_that_it_has)
{
    struct kv_store *store = must_open(false, false);
    write_steps(store, 1, 100);
    if (_i == 1)
        ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    ck_assert(!kv_store_has_journal(store));
    struct kv_store_view *view = kv_store_view_open(store, true);
    pthread_t reader;
    void *has_failed = NULL;
    ck_assert_int_eq(pthread_create(&reader, NULL, read_pending, store), 0);
    ck_assert_int_eq(kv_store_begin_journal(store, NULL, 0), ERR_OK);
    atomic_store(&is_over, true);
    ck_assert_int_eq(pthread_join(reader, &has_failed), 0);
    ck_assert_ptr_null(has_failed);
    ck_assert(kv_store_has_journal(store));
    ck_assert_uint_eq(expect_steps(store, false), 100);
    struct kv kv = kv_store_view_interface(view);
    ck_assert_uint_eq(count_rows(&kv, PENDING), WAITING); /* as before */
    kv_store_view_close(view);
    write_steps(store, 101, 110);
    kv_store_close(store);
    ck_assert_uint_eq(steps_here(true), 110);
    ck_assert_uint_eq(steps_here(false), 110);
}
END_TEST

/* Killed in the middle, it has one or none. */
START_TEST(a_journal_begins_whole_or_not_at_all)
{
    struct prng prng;
    prng_init(&prng, (uint64_t)getpid());
    for (unsigned round = 0; round < ROUNDS; round++) {
        temp_directory_remove(directory);
        pid_t child = fork();
        if (child == 0) {
            struct kv_store *store = must_open(false, false);
            write_steps(store, 1, 100);
            (void)raise(SIGSTOP);
            (void)kv_store_begin_journal(store, NULL, 0);
            for (;;)
                pause();
        }
        int status = 0;
        ck_assert_int_eq(waitpid(child, &status, WUNTRACED), child);
        ck_assert(WIFSTOPPED(status));
        ck_assert_int_eq(kill(child, SIGCONT), 0);
        for (volatile uint64_t spin = prng_below(&prng, 20000000); spin > 0; spin--) {
        }
        ck_assert_int_eq(kill(child, SIGKILL), 0);
        ck_assert_int_eq(waitpid(child, NULL, 0), child);
        ck_assert_uint_eq(steps_that_are_left(false), 100);
    }
}
END_TEST

/* What a release without journals does: it lists the families that it knows. */
START_TEST(a_release_without_journals_refuses_the_store)
{
    struct kv_store *store = must_open(true, false);
    write_steps(store, 1, 10);
    kv_store_close(store);
    const char *names[FAMILIES + 1] = {"default"};
    const rocksdb_options_t *options[FAMILIES + 1];
    rocksdb_column_family_handle_t *handles[FAMILIES + 1];
    rocksdb_options_t *plain = rocksdb_options_create();
    for (unsigned i = 0; i <= FAMILIES; i++) {
        options[i] = plain;
        if (i > 0)
            names[i] = families[i - 1].name;
    }
    char *message = NULL;
    rocksdb_t *db = rocksdb_open_column_families(plain, directory, FAMILIES + 1, names, options,
                                                 handles, &message);
    ck_assert_ptr_null(db);
    ck_assert_int_eq(kv_rocksdb_err(message, ERR_IO), ERR_NOT_OURS);
    rocksdb_free(message);
    rocksdb_options_destroy(plain);
    ck_assert_uint_eq(steps_here(false), 10);
}
END_TEST

/* ---- calls that fail ---- */

static unsigned calls_left; /* until one fails */
static int failure;

static bool is_to_fail(void)
{
    if (calls_left == 0 || --calls_left > 0)
        return false;
    errno = failure;
    return true;
}

static ssize_t failing_pwritev(int fd, const struct iovec *pieces, int count, off_t offset)
{
    return is_to_fail() ? -1 : pwritev(fd, pieces, count, offset);
}

static int failing_fdatasync(int fd)
{
    return is_to_fail() ? -1 : fdatasync(fd);
}

static const struct journal_system failing = {.pwritev = failing_pwritev,
                                              .fdatasync = failing_fdatasync};

/* Steps up to the first error, as a node does it; returns those that were stored. */
static unsigned write_until_error(struct kv_store *store, unsigned to, enum err *ret_err)
{
    struct buf *payloads[WAITING] = {NULL};
    unsigned stored = 0;
    *ret_err = ERR_OK;
    while (stored < to && *ret_err == ERR_OK) {
        struct kv_batch *batch = kv_batch_new();
        make_step(batch, stored + 1, payloads);
        *ret_err = kv_store_write(store, batch, true, NULL, 0);
        kv_batch_free(batch);
        stored += *ret_err == ERR_OK ? 1 : 0;
    }
    for (unsigned i = 0; i < WAITING; i++)
        buf_unref(payloads[i]);
    return stored;
}

START_TEST(whichever_call_fails_nothing_stored_is_lost)
{
    static const int numbers[] = {ENOSPC, EIO};
    static const enum err errs[] = {ERR_NO_SPACE, ERR_DISK_LOST};
    unsigned failed = 0;
    for (unsigned call = 1; call < 140; call += 11) {
        enum err err = ERR_OK;
        temp_directory_remove(directory);
        struct kv_store *store = must_open(true, false);
        kv_store_close(store);
        fake_system = &failing;
        calls_left = 0;
        store = must_open(false, false);
        calls_left = call;
        failure = numbers[_i];
        unsigned stored = write_until_error(store, 60, &err);
        ck_assert(err == ERR_OK || err == errs[_i]);
        failed += err == ERR_OK ? 0 : 1;
        if (err != ERR_OK) { /* and it stays so */
            ck_assert_uint_eq(write_until_error(store, 1, &err), 0);
            ck_assert(err == errs[_i]);
        }
        kv_store_close(store);
        fake_system = NULL;
        unsigned steps = steps_here(false);
        ck_assert_uint_ge(steps, stored);
        ck_assert_uint_le(steps, stored + 1);
    }
    ck_assert_uint_gt(failed, 3);
}
END_TEST

/* A table must not have what the journal may lack. */
START_TEST(after_a_sync_that_failed_no_table_is_written)
{
    const char *const rows_in_memory = "rocksdb.num-entries-active-mem-table";
    struct slice none = slice_of(NULL, 0);
    fake_system = &failing;
    calls_left = 0;
    failure = EIO;
    struct kv_store *store = must_open(true, false);
    bool has_more = true;
    while (has_more)
        ck_assert_int_eq(kv_store_collect(store, 0, &has_more, NULL, 0), ERR_OK);
    write_steps(store, 1, 3); /* not synced */
    calls_left = 1;
    kv_store_compact(store, ROWS, none, none);
    ck_assert_uint_gt(kv_store_property(store, ROWS, rows_in_memory), 0);
    kv_journal_compact(store->journal, ROWS, none, none, KV_ROCKSDB_COMPACT_ALL_LEVELS);
    ck_assert_uint_gt(kv_store_property(store, ROWS, rows_in_memory), 0);
    enum err err = ERR_OK;
    ck_assert_uint_eq(write_until_error(store, 1, &err), 0);
    ck_assert_int_eq(err, ERR_DISK_LOST);
    kv_store_close(store);
}
END_TEST

/* ---- what it costs ---- */

START_TEST(figures_say_what_was_written_and_read_again)
{
    struct kv_store *store = must_open(false, false);
    ck_assert_uint_eq(kv_store_journal(store).segments, 0);
    ck_assert_int_eq(kv_store_begin_journal(store, NULL, 0), ERR_OK);
    ck_assert_uint_eq(kv_store_journal(store).segments, 1);
    uint64_t before = kv_store_journal(store).written_bytes;
    write_steps(store, 1, 5);
    uint64_t written = kv_store_journal(store).written_bytes - before;
    ck_assert_uint_gt(written, 1000);
    ck_assert_uint_eq(kv_store_journal(store).replayed_bytes, 0);
    kv_store_close(store);
    store = must_open(false, false);
    ck_assert_uint_gt(kv_store_journal(store).replayed_bytes, written * 9 / 10);
    ck_assert_uint_gt(kv_store_journal(store).replay_us, 0);
    kv_store_close(store);
}
END_TEST

static unsigned syncs;

static int counted_fdatasync(int fd)
{
    syncs++;
    return fdatasync(fd);
}

static const struct journal_system counting_syncs = {.pwritev = pwritev,
                                                     .fdatasync = counted_fdatasync};

static unsigned syncs_of_steps(struct kv_store *store, unsigned from)
{
    syncs = 0;
    write_steps(store, from, from + 2); /* steps that ask for none */
    return syncs;
}

/* A compaction may write out what RocksDB has, whenever the journal has begun. */
START_TEST(everything_is_synced_while_rocksdb_may_write_tables)
{
    fake_system = &counting_syncs;
    struct kv_store *store = must_open(false, false);
    ck_assert(kv_journal_guard(store->journal));
    ck_assert_int_eq(kv_store_begin_journal(store, NULL, 0), ERR_OK);
    bool has_more = true;
    while (has_more)
        ck_assert_int_eq(kv_store_collect(store, 0, &has_more, NULL, 0), ERR_OK);
    ck_assert_uint_eq(syncs_of_steps(store, 1), 3);
    kv_journal_unguard(store->journal);
    ck_assert_uint_eq(syncs_of_steps(store, 5), 0);
    ck_assert(kv_journal_guard(store->journal));
    ck_assert_uint_eq(syncs_of_steps(store, 9), 3);
    kv_journal_unguard(store->journal);
    kv_store_close(store);
}
END_TEST

static uint64_t journal_bytes;

static ssize_t counted_pwritev(int fd, const struct iovec *pieces, int count, off_t offset)
{
    ssize_t written = pwritev(fd, pieces, count, offset);
    for (int i = 0; i + 1 < count; i++) /* the last piece is zeros, where the next record goes */
        journal_bytes += pieces[i].iov_len;
    return written;
}

static const struct journal_system counting = {.pwritev = counted_pwritev, .fdatasync = fdatasync};

START_TEST(a_payload_is_written_to_the_journal_once)
{
    uint64_t bytes = 0;
    fake_system = &counting;
    struct kv_store *store = must_open(true, false);
    journal_bytes = 0;
    write_steps(store, 1, 1000);
    for (unsigned i = 1; i <= 1000; i++) {
        struct buf *payload = payload_of(i);
        bytes += payload->length;
        buf_unref(payload);
    }
    ck_assert_uint_gt(journal_bytes, bytes);
    ck_assert_uint_lt(journal_bytes, bytes * 14 / 10);
    kv_store_close(store);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_journal");
    TCase *tcase = tcase_create("journal");
    tcase_set_timeout(tcase, 200);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_power_cut_leaves_the_first_steps_and_all_that_were_synced);
    tcase_add_test(tcase, power_that_fails_during_a_start_leaves_whole_steps);
    tcase_add_loop_test(tcase, a_store_gets_a_journal_with_all_that_it_has, 0, 2);
    tcase_add_test(tcase, a_journal_begins_whole_or_not_at_all);
    tcase_add_test(tcase, a_release_without_journals_refuses_the_store);
    tcase_add_loop_test(tcase, whichever_call_fails_nothing_stored_is_lost, 0, 2);
    tcase_add_test(tcase, after_a_sync_that_failed_no_table_is_written);
    tcase_add_test(tcase, everything_is_synced_while_rocksdb_may_write_tables);
    tcase_add_test(tcase, figures_say_what_was_written_and_read_again);
    tcase_add_test(tcase, a_payload_is_written_to_the_journal_once);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
