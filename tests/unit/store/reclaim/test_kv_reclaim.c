/* base/store/reclaim/kv_reclaim.c: which writes pay for a read. Passes: test_kv_full_disk.c. */
#include "base/store/kv_store.h"
#include "base/store/rocksdb/kv_rocksdb.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { RECLAIMED, OTHER };

static unsigned reads;

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker's names */
enum err __real_kv_rocksdb_pin(struct kv_rocksdb *db, const struct kv_rocksdb_snapshot *snapshot,
                               unsigned family, struct slice key, struct kv_rocksdb_pinned *pinned);
enum err __wrap_kv_rocksdb_pin(struct kv_rocksdb *db, const struct kv_rocksdb_snapshot *snapshot,
                               unsigned family, struct slice key, struct kv_rocksdb_pinned *pinned);

enum err __wrap_kv_rocksdb_pin(struct kv_rocksdb *db, const struct kv_rocksdb_snapshot *snapshot,
                               unsigned family, struct slice key, struct kv_rocksdb_pinned *pinned)
{
    reads++;
    return __real_kv_rocksdb_pin(db, snapshot, family, key, pinned);
}
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

enum change { PUT, PUT_NEW, DELETE };

static unsigned reads_of(struct kv_store *store, unsigned family, enum change change)
{
    struct slice key = slice_of_text("key");
    struct kv_batch *batch = kv_batch_new();
    if (change == PUT)
        kv_batch_put(batch, family, key, key, NULL);
    else if (change == PUT_NEW)
        kv_batch_put_new(batch, family, key, key);
    else
        kv_batch_delete(batch, family, key);
    reads = 0;
    ck_assert_int_eq(kv_store_write(store, batch, false, NULL, 0), ERR_OK);
    kv_batch_free(batch);
    return reads;
}

START_TEST(only_deletions_and_puts_on_a_full_disk_look_for_garbage)
{
    static const struct kv_store_family families[] = {{.name = "reclaimed", .reclaimed = true},
                                                      {.name = "other"}};
    char directory[128];
    temp_directory_make(directory, sizeof directory);
    const struct kv_store_options options = {
        .directory = directory, .families = families, .family_count = 2, .create = true};
    struct kv_store *store = NULL;
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
    for (unsigned is_full = 0; is_full < 2; is_full++) {
        kv_store_set_reclaim_share(store, KV_STORE_RECLAIM_SHARE + is_full);
        ck_assert_uint_eq(reads_of(store, RECLAIMED, PUT_NEW), 0);
        ck_assert_uint_eq(reads_of(store, RECLAIMED, PUT), is_full);
        ck_assert_uint_eq(reads_of(store, RECLAIMED, DELETE), 1);
        ck_assert_uint_eq(reads_of(store, OTHER, PUT), 0);
        ck_assert_uint_eq(reads_of(store, OTHER, DELETE), 0);
    }
    kv_store_close(store);
    temp_directory_remove(directory);
}
END_TEST

SUITE_MAIN("kv_reclaim", only_deletions_and_puts_on_a_full_disk_look_for_garbage)
