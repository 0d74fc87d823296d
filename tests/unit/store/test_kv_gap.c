/* A walk that goes on behind each gap finds every record that a real store can still read. */
#include "base/kv_gap.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"

#include <string.h>

#include "base/store/kv_store_internal.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/values_store.h"

enum { PLAIN = 0, RECORDS = 24, RECORD_BYTES = 20000, TABLE_BYTES_MAX = 1 << 20 };

static const struct kv_store_family in_tables[KV_CONFORMANCE_FAMILIES] = {
    {.name = "objects", .bloom_bits = 10, .write_buffer_bytes = TABLE_BYTES_MAX},
    {.name = "chunks", .write_buffer_bytes = TABLE_BYTES_MAX},
    {.name = "state", .write_buffer_bytes = TABLE_BYTES_MAX},
};

static struct kv_store *open_store(void)
{
    struct kv_store *store = NULL;
    ck_assert_int_eq(open_with(in_tables, &store, NULL, 0), ERR_OK);
    return store;
}

/* Neighbours differ late, groups differ early, and most of the key space is empty. */
static struct slice name_of(unsigned number, char name[64])
{
    return slice_of_text(
        text_format(name, 64, "%c/photos/2031/%05u", 'a' + number / 6 * 5, number * number));
}

/* Each record is larger than a block, so it has one of its own. Its value is one byte, repeated. */
static void make_table(char path[256])
{
    struct kv_store *store = open_store();
    struct kv_batch *batch = kv_batch_new();
    static uint8_t value[RECORD_BYTES];
    char name[64];
    for (unsigned i = 0; i < RECORDS; i++) {
        memset(value, 'A' + (int)i, sizeof value);
        kv_batch_put(batch, PLAIN, name_of(i, name), slice_of(value, sizeof value), NULL);
    }
    must_write(store, batch, true);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    const rocksdb_livefiles_t *files = rocksdb_livefiles(store->db->handle);
    for (int i = 0; i < rocksdb_livefiles_count(files); i++)
        if (strcmp(rocksdb_livefiles_column_family_name(files, i), in_tables[PLAIN].name) == 0)
            text_format(path, 256, "%s%s", directory, rocksdb_livefiles_name(files, i));
    rocksdb_livefiles_destroy(files);
    kv_store_close(store);
}

/* Writes the table with one bit changed in each record whose bit is set in `corrupt`. */
static void write_table(const char *path, const struct buf *intact, uint32_t corrupt)
{
    struct buf *table = buf_copy(buf_slice(intact));
    for (unsigned i = 0; i < RECORDS; i++) {
        uint8_t piece[64];
        memset(piece, 'A' + (int)i, sizeof piece);
        uint8_t *at = memmem(table->data, table->length, piece, sizeof piece);
        ck_assert_ptr_nonnull(at);
        at[sizeof piece] ^= (uint8_t)(corrupt >> i & 1);
    }
    ck_assert_int_eq(file_write(path, buf_slice(table)), ERR_OK);
    buf_unref(table);
}

/* Returns a bit for each record that was read. */
static uint32_t walk_past_gaps(const struct kv *kv)
{
    const struct slice to = slice_of_text("z");
    struct kv_gap_key next = {.length = 0};
    uint32_t read = 0;
    while (!slice_equal(kv_gap_key_slice(&next), to)) {
        struct kv_scan rows = kv_scan_begin(kv, PLAIN, kv_gap_key_slice(&next), to);
        while (kv_scan_next(&rows)) {
            read |= 1u << (rows.value.data[0] - 'A');
            kv_gap_key_after(rows.key, &next);
        }
        if (kv_scan_end(&rows) == ERR_OK)
            break;
        const struct kv_gap_key from = next;
        ck_assert_int_eq(kv_gap_end(kv, PLAIN, kv_gap_key_slice(&from), to, &next), ERR_OK);
    }
    return read;
}

START_TEST(records_between_corrupt_blocks_are_found)
{
    const uint32_t all = (1u << RECORDS) - 1;
    const uint32_t cases[] = {0x000100, 0x000500, 0x555555,    0xaaaaaa,
                              0xe79e79, all ^ 2,  all ^ 0x400, all};
    char path[256] = "";
    struct buf *intact = NULL;
    new_directory();
    make_table(path);
    ck_assert_int_eq(file_read(path, TABLE_BYTES_MAX, &intact), ERR_OK);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        write_table(path, intact, cases[i]);
        struct kv_store *store = open_store();
        struct kv_store_view *view = kv_store_view_open(store, true);
        const struct kv kv = i % 2 == 0 ? kv_store_interface(store) : kv_store_view_interface(view);
        uint32_t read = walk_past_gaps(&kv);
        ck_assert_msg(read == (all ^ cases[i]), "corrupt: %06x, read: %06x", cases[i], read);
        kv_store_view_close(view);
        kv_store_close(store);
    }
    buf_unref(intact);
    remove_directory();
}
END_TEST

START_TEST(a_seek_backwards_finds_the_records_that_a_walk_has_not_reached)
{
    char path[256] = "";
    char name[64];
    char end[64];
    new_directory();
    make_table(path);
    struct kv_store *store = open_store();
    struct kv_store_view *view = kv_store_view_open(store, true);
    for (unsigned i = 0; i < 2 * RECORDS; i++) {
        const struct kv kv = i % 2 == 0 ? kv_store_interface(store) : kv_store_view_interface(view);
        struct slice key = name_of(i / 2, name);
        struct slice to = name_of(i / 2 + 1, end);
        struct kv_gap_key next;
        kv_gap_key_after(key, &next);
        ck_assert(kv_gap_is_hidden(&kv, PLAIN, key, to));
        ck_assert(!kv_gap_is_hidden(&kv, PLAIN, kv_gap_key_slice(&next), to));
    }
    kv_store_view_close(view);
    kv_store_close(store);
    remove_directory();
}
END_TEST

SUITE_MAIN("kv_gap", records_between_corrupt_blocks_are_found,
           a_seek_backwards_finds_the_records_that_a_walk_has_not_reached)
