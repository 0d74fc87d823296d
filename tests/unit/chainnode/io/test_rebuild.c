/* The store is written anew without the chains that are ordered. */
#include "chainnode/io/rebuild.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/text.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/io/families.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { CACHE = 4 << 20, BUFFERS = 8 << 20, CHAINS = 5, ROWS = 200, VALUE_BYTES = 20000 };

static char directory[256];
static char text[512];

static struct kv_store *open_store(void)
{
    struct kv_store *store = NULL;
    ck_assert_msg(families_open(directory, CACHE, BUFFERS, &store, text, sizeof text) == ERR_OK,
                  "%s", text);
    return store;
}

static struct slice row_key(uint32_t chain, uint32_t row, uint8_t key[8])
{
    bytes_put_u32(key, chain);
    bytes_put_u32(key + 4, row);
    return slice_of(key, 8);
}

/* Each chain has its state, objects, and a large value. */
static void set_up(void)
{
    temp_directory_make(directory, sizeof directory);
    struct kv_store *store = open_store();
    struct kv_batch *batch = kv_batch_new();
    struct buf *value = buf_new(VALUE_BYTES);
    memset(value->data, 7, value->length);
    for (uint32_t chain = 0; chain < CHAINS; chain++) {
        uint8_t key[8];
        cn_state_row_put(batch, chain, &(struct cn_state_row){.is_complete = true});
        for (uint32_t row = 0; row < ROWS; row++)
            kv_batch_put(batch, CN_FAMILY_OBJECTS, row_key(chain, row, key),
                         slice_of_text("a row with some bytes so that there are several blocks of "
                                       "them, which is a hundred and twenty or so in each of them"),
                         NULL);
        kv_batch_put(batch, CN_FAMILY_CHUNKS, row_key(chain, 0, key), slice_of(NULL, 0), value);
    }
    buf_unref(value);
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    kv_batch_free(batch);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    kv_store_close(store);
}

static void tear_down(void)
{
    temp_directory_remove(directory);
}

static unsigned count(const struct kv *kv, unsigned family)
{
    unsigned found = 0;
    struct slice key;
    struct slice value;
    struct kv_iterator *rows = kv_iterate(kv, family, slice_of(NULL, 0), slice_of(NULL, 0));
    while (kv->ops->iterator_next(rows, &key, &value))
        found++;
    ck_assert_int_eq(kv->ops->iterator_err(rows), ERR_OK);
    kv->ops->iterator_free(rows);
    return found;
}

static bool is_complete(const struct kv *kv, uint32_t chain)
{
    struct cn_key key = cn_key_state(chain);
    struct cn_state_row state;
    struct buf *record;
    ck_assert_int_eq(kv_get(kv, CN_FAMILY_META, cn_key_slice(&key), &record), ERR_OK);
    ck_assert(cn_state_row_decode(buf_slice(record), &state));
    buf_unref(record);
    ck_assert(state.is_complete != state.is_syncing);
    return state.is_complete;
}

/* Every chain has its large value, and so many are complete. Returns how many objects are gone. */
static unsigned expect_chains(unsigned complete)
{
    struct kv_store *store = open_store();
    struct kv kv = kv_store_interface(store);
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        complete -= is_complete(&kv, chain);
    ck_assert_uint_eq(complete, 0);
    ck_assert_uint_eq(count(&kv, CN_FAMILY_CHUNKS), CHAINS);
    unsigned gone = CHAINS * ROWS - count(&kv, CN_FAMILY_OBJECTS);
    kv_store_close(store);
    return gone;
}

static void order(const uint32_t *chains, uint32_t chain_count, bool is_kept)
{
    struct rebuild_chain ordered[CHAINS];
    for (uint32_t i = 0; i < chain_count; i++)
        ordered[i] = (struct rebuild_chain){.chain = chains[i], .is_kept = is_kept};
    ck_assert_int_eq(rebuild_order(directory, ordered, chain_count), ERR_OK);
}

static struct rebuild_result run(void)
{
    struct rebuild_result result;
    const struct rebuild_options options = {
        .directory = directory, .cache_bytes = CACHE, .write_buffer_bytes = BUFFERS};
    ck_assert_msg(rebuild_run(&options, &result, text, sizeof text) == ERR_OK, "%s", text);
    return result;
}

START_TEST(without_an_order_nothing_happens)
{
    struct rebuild_result result = run();
    ck_assert(!result.is_done && !result.has_failed);
    ck_assert_uint_eq(expect_chains(CHAINS), 0);
}
END_TEST

START_TEST(ordered_chains_keep_their_records_and_are_marked_as_incomplete)
{
    const uint32_t chains[] = {3, 0};
    order(chains, 2, false);
    ck_assert(run().is_done);
    ck_assert_uint_eq(expect_chains(CHAINS - 2), 0);
    ck_assert(!run().is_done);
}
END_TEST

/* Overwrites some bytes in the middle of the largest table: that of the objects. */
static void damage_objects(void)
{
    char path[300];
    struct stat found;
    char name[300] = "";
    off_t size = 0;
    text_format(path, sizeof path, "%s/store", directory);
    DIR *tables = opendir(path);
    ck_assert_ptr_nonnull(tables);
    for (const struct dirent *entry; (entry = readdir(tables)) != NULL;) {
        if (strstr(entry->d_name, ".sst") == NULL ||
            fstatat(dirfd(tables), entry->d_name, &found, 0) != 0 || found.st_size <= size)
            continue;
        size = found.st_size;
        text_format(name, sizeof name, "%s", entry->d_name);
    }
    int fd = openat(dirfd(tables), name, O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(pwrite(fd, "XXXX", 4, size / 2), 4);
    (void)close(fd);
    (void)closedir(tables);
}

START_TEST(other_damaged_chains_are_told_and_nothing_is_lost)
{
    const uint32_t chains[] = {4};
    damage_objects();
    order(chains, 1, false);
    struct rebuild_result result = run();
    ck_assert(result.has_failed && !result.is_done);
    ck_assert(result.unread_count == 1 || result.unread_count == 2); /* they share the block */
    ck_assert(!run().has_failed); /* and not tried again by itself */
    order(result.unread, result.unread_count, false);
    ck_assert(run().is_done);
    unsigned gone = expect_chains(CHAINS - result.unread_count);
    ck_assert(gone > 0 && gone < ROWS); /* one block, not a chain */
}
END_TEST

START_TEST(a_kept_chain_has_each_record_or_a_gap_in_its_place)
{
    const uint32_t chains[] = {0, 1, 2, 3, 4};
    damage_objects();
    order(chains, CHAINS, true);
    ck_assert(run().is_done);
    ck_assert_uint_gt(expect_chains(CHAINS), 0);
    struct kv_store *store = open_store();
    struct kv kv = kv_store_interface(store);
    for (uint32_t chain = 0; chain < CHAINS; chain++) {
        struct cn_key gaps_key = cn_key_gaps(chain);
        struct cn_gaps gaps = {0};
        struct buf *record;
        bool is_tainted = false;
        ck_assert_int_eq(kv_get(&kv, CN_FAMILY_META, cn_key_slice(&gaps_key), &record), ERR_OK);
        ck_assert(record == NULL || cn_gaps_decode(buf_slice(record), &gaps, &is_tainted));
        buf_unref(record);
        for (uint32_t row = 0; row < ROWS; row++) {
            uint8_t bytes[8];
            struct slice key = row_key(chain, row, bytes);
            ck_assert_int_eq(kv_get(&kv, CN_FAMILY_OBJECTS, key, &record), ERR_OK);
            ck_assert((record == NULL) == (cn_gaps_find(&gaps, CN_FAMILY_OBJECTS, key) != NULL));
            buf_unref(record);
        }
        cn_gaps_release(&gaps);
    }
    kv_store_close(store);
}
END_TEST

/* Records that sort between those of set_up: they share no table with them. */
static struct slice between(uint32_t chain, uint32_t row, uint8_t tag, uint8_t key[9])
{
    (void)row_key(chain, row, key);
    key[8] = tag;
    return slice_of(key, 9);
}

static void write_between(struct kv_store *store, uint8_t tag, bool is_deletion)
{
    struct kv_batch *batch = kv_batch_new();
    uint8_t key[9];
    for (uint32_t i = 0; i < CHAINS * ROWS; i++) {
        if (is_deletion)
            kv_batch_delete(batch, CN_FAMILY_OBJECTS, between(i / ROWS, i % ROWS, tag, key));
        else
            kv_batch_put(batch, CN_FAMILY_OBJECTS, between(i / ROWS, i % ROWS, tag, key),
                         slice_of(&tag, 1), NULL);
    }
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    kv_batch_free(batch);
}

START_TEST(a_kept_chain_keeps_what_other_tables_and_the_log_have_in_its_gaps)
{
    enum { IN_TABLE, DELETED, IN_LOG, TAGS };
    const uint32_t chains[] = {0, 1, 2, 3, 4};
    damage_objects();
    struct kv_store *store = open_store();
    write_between(store, IN_TABLE, false);
    write_between(store, DELETED, false);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    if (_i == 1)
        ck_assert_int_eq(kv_store_begin_journal(store, NULL, 0), ERR_OK);
    write_between(store, DELETED, true);
    write_between(store, IN_LOG, false);
    kv_store_close(store); /* it writes no table */
    order(chains, CHAINS, true);
    ck_assert_msg(run().is_done, "%s", text);
    store = open_store();
    struct kv kv = kv_store_interface(store);
    ck_assert_uint_lt(count(&kv, CN_FAMILY_OBJECTS), 3 * CHAINS * ROWS);
    for (uint32_t i = 0; i < TAGS * CHAINS * ROWS; i++) {
        uint8_t key[9];
        uint8_t tag = (uint8_t)(i % TAGS);
        struct buf *record;
        struct slice name = between(i / TAGS / ROWS, i / TAGS % ROWS, tag, key);
        ck_assert_int_eq(kv_get(&kv, CN_FAMILY_OBJECTS, name, &record), ERR_OK);
        ck_assert_msg(tag == DELETED ? record == NULL
                                     : slice_equal(buf_slice(record), slice_of(&tag, 1)),
                      "record %u with tag %u", i / TAGS, tag);
        buf_unref(record);
    }
    kv_store_close(store);
}
END_TEST

/* Three set-aside copies. The one in the middle gets `state`, and with `rows` most of the records.
 */
static void put_copies(enum wire_copy_state state, uint32_t rows)
{
    struct kv_store *store = open_store();
    struct kv_batch *batch = kv_batch_new();
    static const uint8_t value[200];
    for (uint32_t i = 0; i < 3; i++) {
        uint8_t key[8];
        struct cn_set_aside aside = {
            .copy = {.number = CN_SET_ASIDE_FIRST + i,
                     .state = (uint8_t)(i == 1 ? state : WIRE_COPY_SET_ASIDE)}};
        cn_set_aside_put(&aside, batch);
        for (uint32_t row = 0; rows > 0 && row < (i == 1 ? rows : 1); row++)
            kv_batch_put(batch, CN_FAMILY_OBJECTS, row_key(aside.copy.number, row, key),
                         slice_of(value, sizeof value), NULL);
    }
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    kv_batch_free(batch);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    kv_store_close(store);
}

START_TEST(a_corrupt_set_aside_copy_stops_the_rewrite_until_it_is_discarded)
{
    put_copies(WIRE_COPY_SET_ASIDE, 2 * CHAINS * ROWS);
    damage_objects();
    order(NULL, 0, false);
    ck_assert(run().has_failed);
    put_copies(WIRE_COPY_DISCARDING, 0);
    order(NULL, 0, false);
    ck_assert(run().is_done);
    struct kv_store *store = open_store();
    struct kv kv = kv_store_interface(store);
    ck_assert_uint_eq(count(&kv, CN_FAMILY_OBJECTS), CHAINS * ROWS + 2);
    kv_store_close(store);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("rebuild");
    TCase *tcase = tcase_create("rebuild");
    tcase_set_timeout(tcase, 180);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, without_an_order_nothing_happens);
    tcase_add_test(tcase, ordered_chains_keep_their_records_and_are_marked_as_incomplete);
    tcase_add_test(tcase, a_kept_chain_has_each_record_or_a_gap_in_its_place);
    tcase_add_loop_test(tcase, a_kept_chain_keeps_what_other_tables_and_the_log_have_in_its_gaps, 0,
                        2);
    tcase_add_test(tcase, other_damaged_chains_are_told_and_nothing_is_lost);
    tcase_add_test(tcase, a_corrupt_set_aside_copy_stops_the_rewrite_until_it_is_discarded);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
