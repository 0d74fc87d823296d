#include "base/store/reclaim/kv_reclaim.h"

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

#include "base/common_prefix.h"
#include "base/contract.h"
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/reclaim/kv_garbage.h"
#include "base/store/rocksdb/kv_files.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/store/space/kv_headroom.h"
#include "base/system/clock.h"
#include "base/text.h"

enum {
    RECORD_BYTES = 8,     /* that an SST file spends on a record beside its key and value */
    PERIOD_US = 30000000, /* between passes, at most */
    SETTLED_US = 2000000, /* without a deletion: with ample space, a pass waits for that */
    LISTING_PAUSE_TIMES = 20,
    PURGE_PAUSE_TIMES = 10, /* purges take at most about a tenth of the time */
    YIELD_US = 200000,      /* well below the time after which a replica counts as hung */
    YIELD_POLL_NS = 2000000,
};

struct kv_reclaim {
    struct kv_reclaim_options options;
    struct kv_rocksdb *db;
    struct kv_headroom *headroom;
    struct kv_journal *journal;

    struct kv_garbage staged[KV_FAMILIES_MAX]; /* of the write in progress; the writing thread's */

    pthread_mutex_t mutex; /* of `noted` and `walked` */
    struct kv_garbage noted[KV_FAMILIES_MAX];
    struct kv_walked walked[KV_FAMILIES_MAX];

    /* The tending thread's. */
    struct kv_garbage known[KV_FAMILIES_MAX];
    bool is_seeded;
    unsigned passed_share; /* in force when the last pass began */
    uint64_t passed_us;
    uint64_t rest_us; /* at least so long between passes */
    uint64_t next_purge_us;
    uint64_t purged_snapshot[KV_FAMILIES_MAX]; /* the oldest one during the last purge, or 0 */

    atomic_bool has_walks; /* some were noted since the last purge began */
    atomic_uint_fast64_t purges;
    atomic_uint share;
    atomic_bool has_news;          /* something was noted since the last pass began */
    atomic_uint_fast64_t noted_us; /* when something was noted last */
    atomic_bool is_passing;
    atomic_bool is_stopping;
};

struct kv_reclaim *kv_reclaim_new(const struct kv_reclaim_options *options, struct kv_rocksdb *db,
                                  struct kv_headroom *headroom, struct kv_journal *journal)
{
    struct kv_reclaim *reclaim = mem_calloc(1, sizeof *reclaim);
    reclaim->options = *options;
    reclaim->db = db;
    reclaim->headroom = headroom;
    reclaim->journal = journal;
    int failed = pthread_mutex_init(&reclaim->mutex, NULL);
    PRE(failed == 0);
    atomic_store(&reclaim->share, KV_RECLAIM_SHARE_DEFAULT);
    reclaim->passed_us = clock_monotonic_us();
    return reclaim;
}

void kv_reclaim_free(struct kv_reclaim *reclaim)
{
    if (reclaim == NULL)
        return;
    for (unsigned i = 0; i < KV_FAMILIES_MAX; i++) {
        kv_garbage_release(&reclaim->staged[i]);
        kv_garbage_release(&reclaim->noted[i]);
        kv_garbage_release(&reclaim->known[i]);
        kv_walked_release(&reclaim->walked[i]);
    }
    (void)pthread_mutex_destroy(&reclaim->mutex);
    mem_free(reclaim);
}

void kv_reclaim_set_share(struct kv_reclaim *reclaim, unsigned share)
{
    PRE(share >= KV_RECLAIM_SHARE_DEFAULT);
    atomic_store(&reclaim->share, share);
}

unsigned kv_reclaim_share(const struct kv_reclaim *reclaim)
{
    return atomic_load_explicit(&reclaim->share, memory_order_relaxed);
}

static bool is_short_of_space(const struct kv_reclaim *reclaim)
{
    return kv_reclaim_share(reclaim) > KV_RECLAIM_SHARE_DEFAULT;
}

/* Space is short, and a pass runs or is about to. */
static bool is_urgent(const struct kv_reclaim *reclaim)
{
    return is_short_of_space(reclaim) && !atomic_load(&reclaim->is_stopping) &&
           (atomic_load(&reclaim->has_news) || atomic_load(&reclaim->is_passing));
}

/* ---- the writing thread ---- */

void kv_reclaim_note(struct kv_reclaim *reclaim, unsigned family, struct slice key,
                     uint64_t value_bytes)
{
    if (reclaim->options.is_reclaimed[family])
        kv_garbage_add(&reclaim->staged[family], key, key.length + value_bytes + RECORD_BYTES);
}

/* What a put replaces is looked up only when space is short. Otherwise puts drive RocksDB's own
 * compactions, and they do not pay for a read. */
void kv_reclaim_note_op(struct kv_reclaim *reclaim, const struct kv_op *op)
{
    if (!reclaim->options.is_reclaimed[op->family] || op->kind == KV_OP_DELETE_RANGE ||
        op->key.length == 0 ||
        (op->kind == KV_OP_PUT && (op->is_new || !is_short_of_space(reclaim))))
        return;
    struct kv_rocksdb_pinned old;
    /* A record that cannot be read can be deleted all the same. */
    (void)kv_rocksdb_pin(reclaim->db, NULL, op->family, op->key, &old);
    if (old.handle != NULL)
        kv_reclaim_note(reclaim, op->family, op->key, old.value.length);
    kv_rocksdb_unpin(&old);
}

/* Only now, or a pass could find the records still live and forget them. */
void kv_reclaim_written(struct kv_reclaim *reclaim)
{
    unsigned family_count = kv_rocksdb_family_count(reclaim->db);
    for (unsigned i = 0; i < family_count; i++) {
        if (reclaim->staged[i].count == 0)
            continue;
        (void)pthread_mutex_lock(&reclaim->mutex);
        kv_garbage_move(&reclaim->noted[i], &reclaim->staged[i]);
        (void)pthread_mutex_unlock(&reclaim->mutex);
        atomic_store(&reclaim->noted_us, clock_monotonic_us());
        atomic_store(&reclaim->has_news, true);
    }
}

/* Deletions can write as much as they free: a delete marker moves the version that it hides. On
 * the last of the space they must not outrun the work that frees the old copies. */
void kv_reclaim_yield(struct kv_reclaim *reclaim)
{
    const struct timespec period = {.tv_nsec = YIELD_POLL_NS};
    uint64_t until_us = clock_monotonic_us() + YIELD_US;
    while ((kv_rocksdb_is_busy(reclaim->db) || is_urgent(reclaim)) &&
           clock_monotonic_us() < until_us)
        (void)nanosleep(&period, NULL);
}

/* ---- measuring ---- */

/* What the live records of [from, to) take in an SST file, where a key is stored without what it
 * shares with the one before. UINT64_MAX: more than bytes_max, or they cannot be read. */
static uint64_t live_bytes(struct kv_reclaim *reclaim, unsigned family, struct slice from,
                           struct slice to, uint64_t bytes_max)
{
    uint8_t previous[1024];
    size_t previous_length = 0;
    uint64_t bytes = 0;
    struct kv_walk walk;
    struct slice key;
    struct slice row;
    kv_walk_open(&walk, reclaim->journal, family, from, to);
    while (bytes <= bytes_max && kv_walk_next(&walk, &key, &row)) {
        bytes += key.length - common_prefix_bytes(key, slice_of(previous, previous_length)) +
                 row.length + RECORD_BYTES;
        previous_length = key.length < sizeof previous ? key.length : sizeof previous;
        if (previous_length > 0)
            memcpy(previous, key.data, previous_length);
        if (atomic_load_explicit(&reclaim->is_stopping, memory_order_relaxed))
            bytes = bytes_max + 1;
    }
    bool is_read = kv_walk_close(&walk, ERR_IO, NULL, 0) == ERR_OK;
    return is_read && bytes <= bytes_max ? bytes : UINT64_MAX;
}

/* After a start nobody knows where the tombstones in the files point, or how much they hide: each
 * counts as a record of average size, and they are spread over the files by size. */
static void seed(struct kv_reclaim *reclaim, unsigned family, const struct kv_tables *tables)
{
    uint64_t entries = 0;
    uint64_t deletions = 0;
    if (!kv_rocksdb_table_property(reclaim->db, family, "# entries", &entries) ||
        !kv_rocksdb_table_property(reclaim->db, family, "# deletions", &deletions) ||
        deletions == 0)
        return;
    double share = 2 * deletions >= entries ? 1 : (double)deletions / (double)(entries - deletions);
    for (size_t i = 0; i < tables->count; i++)
        kv_garbage_add(&reclaim->known[family], tables->items[i].first,
                       (uint64_t)(share * (double)tables->items[i].bytes));
}

/* ---- a pass ---- */

struct pass {
    struct kv_reclaim *reclaim;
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
    struct kv_reclaim *reclaim = pass->reclaim;
    if (kv_headroom_claim(reclaim->headroom,
                          kv_headroom_compaction_bytes(reclaim->headroom, pass->family)))
        return true;
    if (pass->family_bytes == 0) {
        struct slice none = slice_of(NULL, 0);
        uint64_t bytes = live_bytes(reclaim, pass->family, none, none,
                                    kv_headroom_usable_bytes(reclaim->headroom));
        pass->family_bytes = bytes == UINT64_MAX ? bytes : bytes + bytes / 8 + 1;
    }
    return kv_headroom_claim(reclaim->headroom, pass->family_bytes);
}

static bool flush(struct pass *pass)
{
    struct kv_reclaim *reclaim = pass->reclaim;
    if (!kv_headroom_claim_flush(reclaim->headroom, 0))
        return false;
    if (kv_journal_guard(reclaim->journal)) /* the next write reports a failure */
        pass->is_flushed = kv_rocksdb_flush(reclaim->db, pass->family, NULL, 0) == ERR_OK;
    kv_journal_unguard(reclaim->journal);
    return pass->is_flushed;
}

/* False: it failed, as when another program took the space meanwhile. */
static bool compact(struct pass *pass, struct slice first, struct slice last)
{
    struct kv_reclaim *reclaim = pass->reclaim;
    uint64_t errors = kv_rocksdb_background_errors(reclaim->db);
    kv_journal_compact(reclaim->journal, pass->family, first, last,
                       KV_ROCKSDB_COMPACT_CONCURRENTLY);
    return kv_rocksdb_background_errors(reclaim->db) == errors;
}

/* `to` is the key after the file's last. The file may be gone by now: its range is what counts. */
static void reclaim_range(struct pass *pass, const struct kv_table *table, struct slice to,
                          uint64_t noted)
{
    struct kv_reclaim *reclaim = pass->reclaim;
    if (noted < kv_rocksdb_range_bytes(reclaim->db, pass->family, table->first, to) / pass->share)
        return;
    /* If space falls although nothing is being deleted, another program is taking it, and would
     * take what this pass releases too. */
    uint64_t noted_us = atomic_load(&reclaim->noted_us);
    if (clock_monotonic_us() - noted_us >= SETTLED_US &&
        kv_headroom_is_draining(reclaim->headroom)) {
        atomic_store(&reclaim->has_news, true);
        pass->is_over = true;
        return;
    }
    pass->is_over = !pass->is_flushed && !flush(pass);
    if (pass->is_over)
        return;
    uint64_t stored = kv_rocksdb_range_bytes(reclaim->db, pass->family, table->first, to);
    uint64_t live = live_bytes(reclaim, pass->family, table->first, to, stored);
    uint64_t garbage = live < stored ? stored - live : 0;
    /* Half of the share is enough here, for both numbers are estimates. */
    if (garbage > stored / pass->share / 2) {
        pass->is_over = !claim_compaction(pass);
        if (pass->is_over)
            return;
        if (!compact(pass, table->first, table->last)) {
            /* RocksDB accepts the next one when it has seen enough free space, so claim again
             * soon. It sleeps a second after each failure. */
            atomic_store(&reclaim->has_news, true);
            pass->is_over = true;
            return;
        }
        kv_headroom_tend(reclaim->headroom);
        garbage = 0;
    }
    kv_garbage_correct(&reclaim->known[pass->family], table->first, table->last, garbage);
}

static bool may_go_on(const struct pass *pass)
{
    return !pass->is_over && !atomic_load(&pass->reclaim->is_stopping) &&
           pass->share <= kv_reclaim_share(pass->reclaim);
}

/* A preserved copy has the file too, so compacting it would only take space. */
static bool is_pinned(const struct kv_reclaim *reclaim, const struct kv_table *table)
{
    char path[PATH_MAX];
    return kv_files_is_shared(
        text_format(path, sizeof path, "%s%s", kv_rocksdb_directory(reclaim->db), table->name));
}

/* The deepest level first: its files are the narrowest. */
static void reclaim_round(struct pass *pass, const struct kv_tables *tables)
{
    struct kv_garbage *known = &pass->reclaim->known[pass->family];
    for (size_t i = tables->count; i > 0 && may_go_on(pass); i--) {
        const struct kv_table *table = &tables->items[i - 1];
        uint64_t noted = kv_garbage_within(known, table->first, table->last);
        if (noted == 0 || noted < table->bytes / pass->share || is_pinned(pass->reclaim, table))
            continue;
        struct buf *to = kv_table_end(table);
        reclaim_range(pass, table, buf_slice(to), noted);
        buf_unref(to);
    }
}

/* ---- without compactions ---- */

static bool is_dead(struct kv_reclaim *reclaim, const struct kv_table *table)
{
    struct buf *to = kv_table_end(table);
    bool result = live_bytes(reclaim, table->family, table->first, buf_slice(to), 0) == 0;
    buf_unref(to);
    return result;
}

/* The deletions that were seen so far are on stable storage, and no view is older than they. */
static bool are_deletions_final(struct kv_reclaim *reclaim)
{
    /* The next write reports a failure. */
    bool is_synced = kv_journal_sync(reclaim->journal, NULL, 0) == ERR_OK;
    return is_synced && kv_rocksdb_property(reclaim->db, 0, "rocksdb.num-snapshots") == 0;
}

/* This needs no space, and reads no other range. Only files of the last level, because tombstones
 * in any other may hide records. */
static void delete_dead_tables(struct pass *pass, const struct kv_tables *tables)
{
    struct kv_reclaim *reclaim = pass->reclaim;
    struct kv_garbage *known = &reclaim->known[pass->family];
    for (size_t i = tables->count; i > 0 && !atomic_load(&reclaim->is_stopping); i--) {
        const struct kv_table *table = &tables->items[i - 1];
        if (table->level != tables->items[tables->count - 1].level)
            return;
        /* The next file may begin with an older version of the key that this one deletes. */
        bool shares_key = i < tables->count && slice_equal(table->last, table[1].first);
        if (shares_key || kv_garbage_within(known, table->first, table->last) == 0 ||
            !is_dead(reclaim, table))
            continue;
        if (table->level > 0) /* in the next pass a compaction may fit, or this file can go */
            atomic_store(&reclaim->has_news, true);
        if (!kv_table_can_delete || !are_deletions_final(reclaim) ||
            !kv_headroom_claim_manifest(reclaim->headroom))
            return;
        kv_table_delete(reclaim->db, table);
    }
}

/* ---- all families ---- */

/* The cheapest space first: each round takes files with half as much garbage as the one before. */
static void reclaim_family(struct kv_reclaim *reclaim, unsigned family)
{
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
    kv_tables_list(reclaim->db, &all);
    reclaim->rest_us = all.count * LISTING_PAUSE_TIMES * KV_TABLES_LISTING_US;
    struct kv_tables tables = kv_tables_of(&all, family);
    if (!reclaim->is_seeded)
        seed(reclaim, family, &tables);
    struct pass pass = {.reclaim = reclaim,
                        .family = family,
                        .share = KV_RECLAIM_SHARE_DEFAULT,
                        .is_over = reclaim->options.never_compacts};
    for (; may_go_on(&pass); pass.share *= 2)
        reclaim_round(&pass, &tables);
    if (pass.is_over)
        delete_dead_tables(&pass, &tables);
    kv_tables_release(&all);
}

void kv_reclaim_pass(struct kv_reclaim *reclaim)
{
    atomic_store(&reclaim->is_passing, true);
    atomic_store(&reclaim->has_news, false);
    reclaim->passed_share = kv_reclaim_share(reclaim);
    for (unsigned i = 0; i < kv_rocksdb_family_count(reclaim->db); i++)
        if (reclaim->options.is_reclaimed[i])
            reclaim_family(reclaim, i);
    reclaim->is_seeded = true;
    reclaim->passed_us = clock_monotonic_us();
    atomic_store(&reclaim->is_passing, false);
}

bool kv_reclaim_is_pass_due(const struct kv_reclaim *reclaim)
{
    uint64_t noted_us = atomic_load(&reclaim->noted_us);
    uint64_t now_us = clock_monotonic_us();
    bool has_news = atomic_load(&reclaim->has_news);
    bool is_late = now_us - reclaim->passed_us >= PERIOD_US;
    if (now_us - reclaim->passed_us < reclaim->rest_us)
        return false;
    if (is_short_of_space(reclaim))
        return has_news || is_late || kv_reclaim_share(reclaim) > reclaim->passed_share;
    bool has_settled = has_news && now_us - noted_us >= SETTLED_US;
    return (has_settled || is_late) && !kv_rocksdb_is_busy(reclaim->db);
}

/* ---- tombstones that are walked over ---- */

uint64_t kv_reclaim_purges(const struct kv_reclaim *reclaim)
{
    return atomic_load(&reclaim->purges);
}

void kv_reclaim_note_walk(struct kv_reclaim *reclaim, unsigned family, struct slice first,
                          struct slice last, uint64_t tombstones, uint64_t purges)
{
    if (!reclaim->options.is_reclaimed[family] || reclaim->options.never_compacts)
        return;
    (void)pthread_mutex_lock(&reclaim->mutex);
    if (purges == kv_reclaim_purges(reclaim))
        kv_walked_add(&reclaim->walked[family], first, last, tombstones);
    (void)pthread_mutex_unlock(&reclaim->mutex);
    atomic_store(&reclaim->has_walks, true);
}

static bool has_tombstones(const struct pass *pass, const struct kv_purge *range)
{
    struct kv_walk walk;
    struct slice key;
    struct slice row;
    kv_walk_open(&walk, pass->reclaim->journal, pass->family, buf_slice(range->first),
                 buf_slice(range->last));
    while (walk.cursor.tombstones < KV_WALKED_TOMBSTONES_MIN && kv_walk_next(&walk, &key, &row)) {
    }
    bool has_some = walk.cursor.tombstones >= KV_WALKED_TOMBSTONES_MIN;
    return kv_walk_close(&walk, ERR_IO, NULL, 0) == ERR_OK && has_some;
}

static bool compact_range(struct pass *pass, const struct kv_purge *range)
{
    if (!claim_compaction(pass) || !compact(pass, buf_slice(range->first), buf_slice(range->last)))
        return false;
    kv_headroom_tend(pass->reclaim->headroom);
    return true;
}

/* Reads the range first, as a pass does. RocksDB may move a file of level 0 down as it is, if no
 * deeper file is in its way: then only a second compaction drops its tombstones. */
static bool purge_range(struct pass *pass, const struct kv_purge *range)
{
    struct kv_reclaim *reclaim = pass->reclaim;
    if (live_bytes(reclaim, pass->family, buf_slice(range->read_from), buf_slice(range->read_to),
                   UINT64_MAX - 1) == UINT64_MAX ||
        (!pass->is_flushed && !flush(pass)))
        return false;
    return compact_range(pass, range) &&
           (range->has_deep_files || !has_tombstones(pass, range) || compact_range(pass, range));
}

/* No compaction drops a tombstone that is newer than a snapshot, so one attempt is enough while the
 * same snapshot is the oldest. */
static void purge_family(struct kv_reclaim *reclaim, unsigned family)
{
    struct kv_walked *walked = &reclaim->walked[family];
    (void)pthread_mutex_lock(&reclaim->mutex);
    bool may_pay = kv_walked_may_pay(walked);
    (void)pthread_mutex_unlock(&reclaim->mutex);
    uint64_t snapshot =
        may_pay ? kv_rocksdb_property(reclaim->db, 0, "rocksdb.oldest-snapshot-sequence") : 0;
    if (!may_pay || (snapshot != 0 && snapshot == reclaim->purged_snapshot[family]))
        return;
    struct kv_tables all;
    kv_tables_list(reclaim->db, &all);
    struct kv_tables tables = kv_tables_of(&all, family);
    uint64_t memory = kv_rocksdb_property(reclaim->db, family, "rocksdb.cur-size-all-mem-tables");
    struct kv_walked taken;
    (void)pthread_mutex_lock(&reclaim->mutex);
    taken = *walked;
    *walked = (struct kv_walked){0};
    (void)pthread_mutex_unlock(&reclaim->mutex);
    struct kv_purges plan = kv_walked_plan(&taken, &tables, memory);
    kv_tables_release(&all);

    struct pass pass = {.reclaim = reclaim, .family = family};
    bool goes_on = true;
    for (size_t i = 0; i < plan.count && goes_on; i++)
        goes_on = purge_range(&pass, &plan.items[i]);

    (void)pthread_mutex_lock(&reclaim->mutex);
    if (plan.count > 0) { /* what was noted meanwhile may be gone */
        reclaim->purged_snapshot[family] = snapshot;
        (void)atomic_fetch_add(&reclaim->purges, 1);
        kv_walked_release(walked);
    }
    kv_walked_move(&taken, walked);
    *walked = taken;
    (void)pthread_mutex_unlock(&reclaim->mutex);
    kv_purges_release(&plan);
}

void kv_reclaim_purge(struct kv_reclaim *reclaim)
{
    uint64_t start_us = clock_monotonic_us();
    atomic_store(&reclaim->has_walks, false);
    for (unsigned i = 0; i < kv_rocksdb_family_count(reclaim->db); i++)
        purge_family(reclaim, i);
    uint64_t end_us = clock_monotonic_us();
    reclaim->next_purge_us = end_us + (end_us - start_us) * PURGE_PAUSE_TIMES;
}

bool kv_reclaim_is_purge_due(const struct kv_reclaim *reclaim)
{
    return atomic_load(&reclaim->has_walks) && clock_monotonic_us() >= reclaim->next_purge_us &&
           !atomic_load(&reclaim->is_stopping) && !is_short_of_space(reclaim) &&
           !kv_rocksdb_is_busy(reclaim->db);
}

void kv_reclaim_stop(struct kv_reclaim *reclaim)
{
    atomic_store(&reclaim->is_stopping, true);
    kv_rocksdb_stop_manual_compactions(reclaim->db);
}
