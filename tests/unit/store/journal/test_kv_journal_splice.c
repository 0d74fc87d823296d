/* base/store/journal_layer/kv_journal_splice.c: payloads that grow, in a real store (D143). */
#include <sys/wait.h>
#include <unistd.h>

#include "base/prng.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/journal_layer/kv_journal_splice.h"
#include "base/store/kv_store_internal.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { ROWS, PENDING, FAMILIES };
enum { LISTS = 2, GROUP = 3, ENTRY_BYTES = 5, SUFFIX_BYTES = 40 };

static char root[128];
static size_t first_bytes;

static struct kv_store *open_store(uint64_t buffer_bytes, bool read_only)
{
    static struct kv_store_family families[FAMILIES] = {
        {.name = "rows"}, {.name = "pending", .single_deletes = true, .short_lived = true}};
    static char directory[160];
    families[ROWS].write_buffer_bytes = families[PENDING].write_buffer_bytes = buffer_bytes;
    const struct kv_store_options options = {
        .directory = text_format(directory, sizeof directory, "%s/db", root),
        .families = families,
        .family_count = FAMILIES,
        .create = !read_only,
        .read_only = read_only,
        .journal = true,
    };
    struct kv_store *store = NULL;
    char why[400] = "";
    ck_assert_msg(kv_store_open(&options, &store, why, sizeof why) == ERR_OK, "%s", why);
    return store;
}

/* The steps take turns to extend the lists. Each list ends with bytes that its next step replaces.
 */
static struct buf *payload_of(unsigned step)
{
    size_t kept = first_bytes + ((size_t)step / LISTS * ENTRY_BYTES);
    struct buf *payload = buf_new(kept + SUFFIX_BYTES);
    struct prng prng;
    prng_init(&prng, step % LISTS);
    for (size_t i = 0; i < kept; i++)
        payload->data[i] = (uint8_t)(i < 64 ? prng_next(&prng) : i + (i >> 8));
    memset(payload->data + kept, (int)step, SUFFIX_BYTES);
    return payload;
}

static struct slice key_of(const unsigned *number)
{
    return slice_of(number, sizeof *number);
}

/* As a node does it: each batch logs a group of steps, and applies the group before. Every step has
 * a record of its own, so that each can be checked. Returns the bytes written to the journal. */
static uint64_t write_steps(struct kv_store *store, unsigned steps)
{
    struct buf *payloads[GROUP] = {NULL};
    for (unsigned first = 0; first < steps; first += GROUP) {
        struct kv_batch *batch = kv_batch_new();
        for (unsigned step = first; step < first + GROUP; step++) {
            struct buf **payload = &payloads[step % GROUP];
            unsigned applied = step - GROUP;
            if (*payload != NULL) {
                kv_batch_single_delete(batch, PENDING, key_of(&applied));
                kv_batch_put(batch, ROWS, key_of(&applied), slice_of_text("h"), *payload);
            }
            buf_unref(*payload);
            *payload = payload_of(step);
            kv_batch_put(batch, PENDING, key_of(&step), slice_of_text("h"), *payload);
            kv_batch_note_growing(batch);
        }
        ck_assert_int_eq(kv_store_write(store, batch, first + GROUP >= steps, NULL, 0), ERR_OK);
        kv_batch_free(batch);
    }
    for (unsigned i = 0; i < GROUP; i++)
        buf_unref(payloads[i]);
    return kv_journal_stats(store->journal).written_bytes;
}

static void expect_steps(struct kv_store *store, unsigned steps)
{
    struct kv kv = kv_store_interface(store);
    for (unsigned step = 0; step < steps; step++) {
        struct buf *value = NULL;
        struct buf *payload = payload_of(step);
        ck_assert_int_eq(kv_get(&kv, step + GROUP < steps ? ROWS : PENDING, key_of(&step), &value),
                         ERR_OK);
        ck_assert_ptr_nonnull(value);
        ck_assert(slice_equal(slice_of(value->data + 1, value->length - 1), buf_slice(payload)));
        buf_unref(value);
        buf_unref(payload);
    }
}

START_TEST(the_journal_grows_by_what_was_added)
{
    enum { STEPS = 300 };
    for (first_bytes = 4000; first_bytes <= 40000; first_bytes *= 10) {
        temp_directory_make(root, sizeof root);
        struct kv_store *store = open_store(64 << 20, false);
        ck_assert_uint_lt(write_steps(store, STEPS), (LISTS * first_bytes) + (STEPS * 250UL));
        kv_store_close(store);
        temp_directory_remove(root);
    }
}
END_TEST

/* Once for each process: RocksDB's threads do not survive a fork. */
static void crash_and_expect(uint64_t buffer_bytes, unsigned steps)
{
    temp_directory_make(root, sizeof root);
    pid_t child = fork();
    if (child == 0) {
        (void)write_steps(open_store(buffer_bytes, false), steps);
        _exit(0);
    }
    int status = -1;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
    for (unsigned is_writer = 0; is_writer < 2; is_writer++) {
        struct kv_store *store = open_store(buffer_bytes, is_writer == 0);
        ck_assert_uint_gt(kv_journal_stats(store->journal).replayed_bytes, 0);
        expect_steps(store, steps);
        kv_store_close(store);
    }
    temp_directory_remove(root);
}

START_TEST(more_steps_than_splices_may_rest_on_each_other_survive_a_crash)
{
    first_bytes = 100;
    crash_and_expect(64 << 20, GROUP * KV_SPLICE_DEPTH_MAX);
}
END_TEST

START_TEST(steps_in_many_segments_survive_a_crash)
{
    first_bytes = 50000;
    crash_and_expect(1 << 20, GROUP * 60);
}
END_TEST

START_TEST(a_malformed_splice_is_refused)
{
    enum { AT = 4 };
    const struct slice own = slice_of_text("xy");
    const struct kv_splice splices[] = {{0, 3, own},  {AT | KV_PLACE_SPLICE, 3, own},
                                        {20, 3, own}, {0, AT + 1, own},
                                        {0, 2, own},  {0, 3, slice_of_text("xyz")}};
    for (size_t i = 0; i < sizeof splices / sizeof *splices; i++) {
        uint8_t segment[AT + KV_SPLICE_HEADER_BYTES + 2] = "abcd";
        uint8_t out[5];
        kv_splice_encode_header(&splices[i], segment + AT);
        memcpy(segment + AT + KV_SPLICE_HEADER_BYTES, own.data, own.length);
        bool is_read =
            kv_place_read(slice_of(segment, sizeof segment), AT | KV_PLACE_SPLICE, sizeof out, out);
        ck_assert_int_eq(is_read, i == 0);
        ck_assert(!is_read || memcmp(out, "abcxy", sizeof out) == 0);
    }
}
END_TEST

SUITE_MAIN("kv_journal_splice", the_journal_grows_by_what_was_added,
           more_steps_than_splices_may_rest_on_each_other_survive_a_crash,
           steps_in_many_segments_survive_a_crash, a_malformed_splice_is_refused)
