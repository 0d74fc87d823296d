/* Checkpoints trim the journal. */
#include "base/store/kv_store_internal.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

bool __wrap_kv_rocksdb_is_flushing(struct kv_rocksdb *db);
bool __wrap_kv_rocksdb_is_flushing(struct kv_rocksdb *db)
{
    (void)db;
    return true;
}

START_TEST(segments_are_removed_although_a_flush_runs_at_every_checkpoint)
{
    static const uint8_t value[70000]; /* more than the write buffer */
    static const struct kv_store_family family = {.name = "records", .write_buffer_bytes = 60000};
    char directory[128];
    temp_directory_make(directory, sizeof directory);
    const struct kv_store_options options = {.directory = directory,
                                             .families = &family,
                                             .family_count = 1,
                                             .create = true,
                                             .journal = true};
    struct kv_store *store = NULL;
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
    for (uint8_t key = 0; key < 8; key++) {
        struct kv_batch *batch = kv_batch_new();
        kv_batch_put(batch, 0, slice_of(&key, 1), slice_of(value, sizeof value), NULL);
        ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
        kv_batch_free(batch);
        ck_assert_uint_le(kv_store_journal(store).segments, 4);
    }
    kv_store_close(store);
    temp_directory_remove(directory);
}
END_TEST

SUITE_MAIN("kv_journal_checkpoint", segments_are_removed_although_a_flush_runs_at_every_checkpoint)
