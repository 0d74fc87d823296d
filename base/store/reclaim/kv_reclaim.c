/* Getting the space of deleted records back from SST files (D58).
 *
 * A deletion is a small tombstone, and RocksDB compacts by the size of what is written: on a full
 * disk, where only deletions are written, it would never free anything. So the writing thread notes
 * where records were deleted (kv_garbage.h), and a pass compacts the key range of each file of
 * which a large enough share is garbage. It reads the range first: that finds out whether the note
 * is still true, and meets a corrupt block before a compaction does, which would stop the store.
 *
 * Where no compaction can run, the files in which nothing is live are deleted. */
#include <pthread.h>

#include "base/contract.h"
#include "base/store/reclaim/kv_garbage.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/store/space/kv_headroom.h"
#include "base/system/clock.h"

enum {
    RECORD_BYTES = 8,     /* that an SST file spends on a record beside its key and value */
    PERIOD_US = 30000000, /* between passes, at most */
    SETTLED_US = 2000000, /* without a deletion: with ample space, a pass waits for that */
    LISTING_PAUSE_TIMES = 20,
    BOTTOMMOST_FORCE_OPTIMIZED = 3, /* rocksdb::BottommostLevelCompaction */
};

struct kv_reclaim {
    struct kv_garbage staged[KV_FAMILIES_MAX]; /* of the write in progress; the writing thread's */

    pthread_mutex_t mutex; /* of `noted` */
    struct kv_garbage noted[KV_FAMILIES_MAX];

    /* The tending thread's. */
    struct kv_garbage known[KV_FAMILIES_MAX];
    bool is_seeded;
    unsigned passed_share; /* in force when the last pass began */
    uint64_t passed_us;
    uint64_t rest_us; /* at least so long between passes */

    atomic_uint share;
    atomic_bool has_news;          /* something was noted since the last pass began */
    atomic_uint_fast64_t noted_us; /* when something was noted last */
    atomic_bool is_passing;
    atomic_bool is_stopping;
};

struct kv_reclaim *kv_reclaim_new(void)
{
    struct kv_reclaim *reclaim = mem_calloc(1, sizeof *reclaim);
    int failed = pthread_mutex_init(&reclaim->mutex, NULL);
    PRE(failed == 0);
    atomic_store(&reclaim->share, KV_STORE_RECLAIM_SHARE);
    reclaim->passed_us = clock_monotonic_us();
    return reclaim;
}

void kv_reclaim_free(struct kv_reclaim *reclaim)
{
    for (unsigned i = 0; i < KV_FAMILIES_MAX; i++) {
        kv_garbage_release(&reclaim->staged[i]);
        kv_garbage_release(&reclaim->noted[i]);
        kv_garbage_release(&reclaim->known[i]);
    }
    (void)pthread_mutex_destroy(&reclaim->mutex);
    mem_free(reclaim);
}

void kv_store_set_reclaim_share(struct kv_store *store, unsigned share)
{
    PRE(share >= KV_STORE_RECLAIM_SHARE);
    atomic_store(&store->reclaim->share, share);
}

unsigned kv_reclaim_share(const struct kv_store *store)
{
    return atomic_load_explicit(&store->reclaim->share, memory_order_relaxed);
}

static bool is_short_of_space(const struct kv_store *store)
{
    return kv_reclaim_share(store) > KV_STORE_RECLAIM_SHARE;
}

bool kv_reclaim_is_due(const struct kv_store *store)
{
    return is_short_of_space(store) && !atomic_load(&store->reclaim->is_stopping) &&
           (atomic_load(&store->reclaim->has_news) || atomic_load(&store->reclaim->is_passing));
}

/* ---- the writing thread ---- */

void kv_reclaim_note(struct kv_store *store, unsigned family, struct slice key,
                     uint64_t value_bytes)
{
    if (store->is_reclaimed[family])
        kv_garbage_add(&store->reclaim->staged[family], key,
                       key.length + value_bytes + RECORD_BYTES);
}

/* What a put replaces is looked up only when space is short. Otherwise puts drive RocksDB's own
 * compactions, and they do not pay for a read. */
void kv_reclaim_note_op(struct kv_store *store, const struct kv_op *op)
{
    if (!store->is_reclaimed[op->family] || op->kind == KV_OP_DELETE_RANGE || op->key.length == 0 ||
        (op->kind == KV_OP_PUT && (op->is_new || !is_short_of_space(store))))
        return;
    char *message = NULL;
    rocksdb_pinnableslice_t *old =
        rocksdb_get_pinned_cf(store->db, store->read_options, store->families[op->family],
                              (const char *)op->key.data, op->key.length, &message);
    rocksdb_free(message); /* a record that cannot be read can be deleted all the same */
    if (old == NULL)
        return;
    size_t length = 0;
    (void)rocksdb_pinnableslice_value(old, &length);
    rocksdb_pinnableslice_destroy(old);
    kv_reclaim_note(store, op->family, op->key, length);
}

/* Only now, or a pass could find the records still live and forget them. */
void kv_reclaim_written(struct kv_store *store)
{
    struct kv_reclaim *reclaim = store->reclaim;
    for (unsigned i = 0; i < store->family_count; i++) {
        if (reclaim->staged[i].count == 0)
            continue;
        (void)pthread_mutex_lock(&reclaim->mutex);
        kv_garbage_move(&reclaim->noted[i], &reclaim->staged[i]);
        (void)pthread_mutex_unlock(&reclaim->mutex);
        atomic_store(&reclaim->noted_us, clock_monotonic_us());
        atomic_store(&reclaim->has_news, true);
    }
}

/* ---- measuring ---- */

static size_t shared_length(struct slice a, struct slice b)
{
    size_t length = 0;
    while (length < a.length && length < b.length && a.data[length] == b.data[length])
        length++;
    return length;
}

/* What the live records of [from, to) take in an SST file, where a key is stored without what it
 * shares with the one before. UINT64_MAX: more than bytes_max, or they cannot be read. */
static uint64_t live_bytes(struct kv_store *store, unsigned family, struct slice from,
                           struct slice to, uint64_t bytes_max)
{
    uint8_t previous[1024];
    size_t previous_length = 0;
    uint64_t bytes = 0;
    struct kv_walk walk;
    struct slice key;
    struct slice row;
    kv_walk_open(&walk, store, family, from, to);
    while (bytes <= bytes_max && kv_walk_next(&walk, &key, &row)) {
        bytes += key.length - shared_length(key, slice_of(previous, previous_length)) + row.length +
                 RECORD_BYTES;
        previous_length = key.length < sizeof previous ? key.length : sizeof previous;
        if (previous_length > 0)
            memcpy(previous, key.data, previous_length);
        if (atomic_load_explicit(&store->reclaim->is_stopping, memory_order_relaxed))
            bytes = bytes_max + 1;
    }
    bool is_read = kv_walk_close(&walk, ERR_IO, NULL, 0) == ERR_OK;
    return is_read && bytes <= bytes_max ? bytes : UINT64_MAX;
}

/* What the files of all levels hold of [from, to), to a block. */
static uint64_t stored_bytes(struct kv_store *store, unsigned family, struct slice from,
                             struct slice to)
{
    const char *from_bytes = (const char *)from.data;
    const char *to_bytes = (const char *)to.data;
    char *message = NULL;
    uint64_t bytes = 0;
    rocksdb_approximate_sizes_cf(store->db, store->families[family], 1, &from_bytes, &from.length,
                                 &to_bytes, &to.length, &bytes, &message);
    rocksdb_free(message);
    return bytes;
}

/* After a start nobody knows where the tombstones in the files point, or how much they hide: each
 * counts as a record of average size, and they are spread over the files by size. */
static void seed(struct kv_store *store, unsigned family, const struct kv_tables *tables)
{
    uint64_t entries = 0;
    uint64_t deletions = 0;
    if (!kv_store_table_property(store, family, "# entries", &entries) ||
        !kv_store_table_property(store, family, "# deletions", &deletions) || deletions == 0)
        return;
    double share = 2 * deletions >= entries ? 1 : (double)deletions / (double)(entries - deletions);
    for (size_t i = 0; i < tables->count; i++)
        kv_garbage_add(&store->reclaim->known[family], tables->items[i].first,
                       (uint64_t)(share * (double)tables->items[i].bytes));
}

/* ---- a pass ---- */

struct pass {
    struct kv_store *store;
    unsigned family;
    unsigned share;        /* of this round */
    bool is_flushed;       /* the files have all that was noted */
    bool is_over;          /* no compaction can run: there is no space, or a corrupt table */
    uint64_t family_bytes; /* of its live records, once they had to be measured; else 0 */
};

/* A compaction writes no more than its input, and no more than is live in the whole family. The
 * second bound is what saves a disk that is too full for the first. */
static bool claim_compaction(struct pass *pass)
{
    struct kv_store *store = pass->store;
    if (kv_headroom_claim(store, kv_headroom_compaction_bytes(store, pass->family)))
        return true;
    if (pass->family_bytes == 0) {
        struct slice none = slice_of(NULL, 0);
        uint64_t bytes =
            live_bytes(store, pass->family, none, none, kv_headroom_usable_bytes(store));
        pass->family_bytes = bytes == UINT64_MAX ? bytes : bytes + bytes / 8 + 1;
    }
    return kv_headroom_claim(store, pass->family_bytes);
}

static bool flush(struct pass *pass)
{
    struct kv_store *store = pass->store;
    if (!kv_headroom_claim_flush(store))
        return false;
    char *message = NULL;
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    if (kv_journal_guard(store)) {
        rocksdb_flush_cf(store->db, options, store->families[pass->family], &message);
        pass->is_flushed = message == NULL;
    }
    kv_journal_unguard(store);
    rocksdb_flushoptions_destroy(options);
    rocksdb_free(message); /* the next write reports it */
    return pass->is_flushed;
}

/* False: it failed, as when another program took the space meanwhile. */
static bool compact(struct pass *pass, const struct kv_table *table)
{
    struct kv_store *store = pass->store;
    uint64_t errors = kv_headroom_background_errors(store);
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    rocksdb_compactoptions_set_bottommost_level_compaction(options, BOTTOMMOST_FORCE_OPTIMIZED);
    if (kv_journal_guard(store))
        rocksdb_compact_range_cf_opt(store->db, store->families[pass->family], options,
                                     (const char *)table->first.data, table->first.length,
                                     (const char *)table->last.data, table->last.length);
    kv_journal_unguard(store);
    rocksdb_compactoptions_destroy(options);
    return kv_headroom_background_errors(store) == errors;
}

/* `to` is the key after the file's last. The file may be gone by now: its range is what counts. */
static void reclaim_range(struct pass *pass, const struct kv_table *table, struct slice to,
                          uint64_t noted)
{
    struct kv_store *store = pass->store;
    if (noted < stored_bytes(store, pass->family, table->first, to) / pass->share)
        return;
    /* If space falls although nothing is being deleted, another program is taking it, and would
     * take what this pass releases too. */
    uint64_t noted_us = atomic_load(&store->reclaim->noted_us);
    if (clock_monotonic_us() - noted_us >= SETTLED_US && kv_headroom_is_draining(store)) {
        atomic_store(&store->reclaim->has_news, true);
        pass->is_over = true;
        return;
    }
    pass->is_over = !pass->is_flushed && !flush(pass);
    if (pass->is_over)
        return;
    uint64_t stored = stored_bytes(store, pass->family, table->first, to);
    uint64_t live = live_bytes(store, pass->family, table->first, to, stored);
    uint64_t garbage = live < stored ? stored - live : 0;
    /* Half of the share is enough here, for both numbers are estimates. */
    if (garbage > stored / pass->share / 2) {
        pass->is_over = !claim_compaction(pass);
        if (pass->is_over)
            return;
        if (!compact(pass, table)) {
            /* RocksDB accepts the next one when it has seen enough free space, so claim again
             * soon. It sleeps a second after each failure. */
            atomic_store(&store->reclaim->has_news, true);
            pass->is_over = true;
            return;
        }
        kv_headroom_tend(store);
        garbage = 0;
    }
    kv_garbage_correct(&store->reclaim->known[pass->family], table->first, table->last, garbage);
}

static bool may_go_on(const struct pass *pass)
{
    return !pass->is_over && !atomic_load(&pass->store->reclaim->is_stopping) &&
           pass->share <= kv_reclaim_share(pass->store);
}

/* The deepest level first: its files are the narrowest. */
static void reclaim_round(struct pass *pass, const struct kv_tables *tables)
{
    struct kv_garbage *known = &pass->store->reclaim->known[pass->family];
    for (size_t i = tables->count; i > 0 && may_go_on(pass); i--) {
        const struct kv_table *table = &tables->items[i - 1];
        uint64_t noted = kv_garbage_within(known, table->first, table->last);
        if (noted == 0 || noted < table->bytes / pass->share)
            continue;
        struct buf *to = kv_table_end(table);
        reclaim_range(pass, table, buf_slice(to), noted);
        buf_unref(to);
    }
}

/* ---- without compactions ---- */

static bool is_dead(struct kv_store *store, const struct kv_table *table)
{
    struct buf *to = kv_table_end(table);
    bool result = live_bytes(store, table->family, table->first, buf_slice(to), 0) == 0;
    buf_unref(to);
    return result;
}

/* The deletions that were seen so far are on stable storage, and no view is older than they. */
static bool are_deletions_final(struct kv_store *store)
{
    char *message = NULL;
    if (kv_journal_of(store) == NULL)
        rocksdb_flush_wal(store->db, 1, &message);
    bool is_synced = message == NULL && kv_journal_sync(store) == ERR_OK;
    rocksdb_free(message); /* the next write reports it */
    return is_synced && kv_store_property(store, 0, "rocksdb.num-snapshots") == 0;
}

/* This needs no space, and reads no other range. Only files of the last level, because tombstones
 * in any other may hide records; RocksDB checks that again (DBImpl::DeleteFile). */
static void delete_dead_tables(struct pass *pass, const struct kv_tables *tables)
{
    struct kv_store *store = pass->store;
    struct kv_reclaim *reclaim = store->reclaim;
    struct kv_garbage *known = &reclaim->known[pass->family];
    for (size_t i = tables->count; i > 0 && !atomic_load(&reclaim->is_stopping); i--) {
        const struct kv_table *table = &tables->items[i - 1];
        if (table->level != tables->items[tables->count - 1].level)
            return;
        /* The next file may begin with an older version of the key that this one deletes. */
        bool shares_key = i < tables->count && slice_equal(table->last, table[1].first);
        if (shares_key || kv_garbage_within(known, table->first, table->last) == 0 ||
            !is_dead(store, table))
            continue;
        if (table->level > 0) /* in the next pass a compaction may fit, or this file can go */
            atomic_store(&reclaim->has_news, true);
        if (!are_deletions_final(store) || !kv_headroom_claim_manifest(store))
            return;
        rocksdb_delete_file(store->db, table->name);
    }
}

/* ---- all families ---- */

/* The cheapest space first: each round takes files with half as much garbage as the one before. */
static void reclaim_family(struct kv_store *store, unsigned family)
{
    struct kv_reclaim *reclaim = store->reclaim;
    struct kv_garbage known = {0};
    kv_garbage_move(&known, &reclaim->known[family]); /* leaves corrected samples behind */
    kv_garbage_release(&reclaim->known[family]);
    (void)pthread_mutex_lock(&reclaim->mutex);
    kv_garbage_move(&known, &reclaim->noted[family]);
    (void)pthread_mutex_unlock(&reclaim->mutex);
    reclaim->known[family] = known;
    if (known.count == 0 && reclaim->is_seeded)
        return;
    struct kv_tables all;
    kv_tables_list(store, &all);
    reclaim->rest_us = all.count * LISTING_PAUSE_TIMES * KV_TABLES_LISTING_US;
    struct kv_tables tables = kv_tables_of(&all, family);
    if (!reclaim->is_seeded)
        seed(store, family, &tables);
    struct pass pass = {.store = store,
                        .family = family,
                        .share = KV_STORE_RECLAIM_SHARE,
                        .is_over = store->never_compacts};
    for (; may_go_on(&pass); pass.share *= 2)
        reclaim_round(&pass, &tables);
    if (pass.is_over)
        delete_dead_tables(&pass, &tables);
    kv_tables_release(&all);
}

void kv_store_reclaim(struct kv_store *store)
{
    struct kv_reclaim *reclaim = store->reclaim;
    atomic_store(&reclaim->is_passing, true);
    atomic_store(&reclaim->has_news, false);
    reclaim->passed_share = kv_reclaim_share(store);
    for (unsigned i = 0; i < store->family_count; i++)
        if (store->is_reclaimed[i])
            reclaim_family(store, i);
    reclaim->is_seeded = true;
    reclaim->passed_us = clock_monotonic_us();
    atomic_store(&reclaim->is_passing, false);
}

static bool is_pass_due(struct kv_store *store)
{
    struct kv_reclaim *reclaim = store->reclaim;
    uint64_t noted_us = atomic_load(&reclaim->noted_us);
    uint64_t now_us = clock_monotonic_us();
    bool has_news = atomic_load(&reclaim->has_news);
    bool is_late = now_us - reclaim->passed_us >= PERIOD_US;
    if (now_us - reclaim->passed_us < reclaim->rest_us)
        return false;
    if (is_short_of_space(store))
        return has_news || is_late || kv_reclaim_share(store) > reclaim->passed_share;
    bool has_settled = has_news && now_us - noted_us >= SETTLED_US;
    return (has_settled || is_late) && !kv_headroom_is_busy(store);
}

void kv_store_tend(struct kv_store *store)
{
    kv_headroom_tend(store);
    if (is_pass_due(store))
        kv_store_reclaim(store);
}

void kv_store_stop_tending(struct kv_store *store)
{
    atomic_store(&store->reclaim->is_stopping, true);
    rocksdb_disable_manual_compaction(store->db);
}
