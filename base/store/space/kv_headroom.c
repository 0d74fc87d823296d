#include "base/store/space/kv_headroom.h"

#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/generic/u64.h"
#include "base/store/rocksdb/kv_files.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/store/space/kv_ballast.h"
#include "base/store/space/kv_space.h"
#include "base/system/clock.h"

enum {
    /* From a disk of 128 GiB on, these are RocksDB's defaults. */
    TABLES_PER_DISK = 1024,
    TABLE_BYTES_MIN = 256 << 10,
    TABLE_BYTES_MAX = 64 << 20,
    COMPACTIONS_PER_DISK = 80,
    COMPACTION_BYTES_MIN = 12 * TABLE_BYTES_MIN, /* a level is ten times the one above */
    COMPACTION_BYTES_MAX = 25 * TABLE_BYTES_MAX,
    /* Smaller than RocksDB's: a damaged manifest is replaced by filling it up (D153). */
    MANIFESTS_PER_DISK = 1 << 17,
    STORE_MANIFEST_BYTES_MIN = 1 << 20,
    STORE_MANIFEST_BYTES_MAX = 32 << 20,
    WAL_TABLES = 8,
    MANIFEST_STEP_BYTES = 64 << 10,
    TABLE_OVERHEAD_BYTES = 8 << 10, /* a file's footer, and the rest of its last disk block */

    /* Every few flushes rewrite the base level, and without their values they are only about 1 MiB
     * each (D79). */
    BASE_LEVEL_TABLES = 4,
    BASE_LEVEL_BYTES_MAX = 32 << 20,

    /* One headroom to work in, and one for what is written before work frees anything: updates
     * that were accepted before the disk filled up, and the tombstones. */
    BALLAST_HEADROOMS = 2,
    MARGINS_PER_DISK = 128,
    UNPAUSED_MARGINS = 3, /* the last ones are for deletions, even if compactions stay unpaused */
    MARGIN_BYTES_MIN = 512 << 10,
    MARGIN_BYTES_MAX = 4 << 20,
    STEP_BYTES = 256 << 10,          /* enough for RocksDB's manifest and its file of options */
    GROWTH_BYTES_MAX = 64 << 20,     /* of the ballast at once */
    BUSY_GROWTH_BYTES_MAX = 2 << 20, /* the writing thread may wait, and tmpfs is slow at it */
    CLAIM_US = 1000000,              /* released ballast is left alone this long */
    SHRINK_US = 3000000,             /* ballast that was not needed this long is given up */
    FALLING_US = 2000000,            /* space counts as falling this long after it fell */
    LISTING_PAUSE_TIMES = 100,       /* listing the files takes at most 1 % of the time */
    AMPLE_HEADROOMS = 16,            /* with this much space, only kv_headroom_tend lists them */
    TIGHT_HEADROOMS = 3,             /* with less, writes yield to work that frees space */

    FLUSH_SHARE = 16, /* of the headroom; smaller memtables are not flushed to shrink it */

    ADMIT_BYTES = 1 << 20, /* the writing thread checks once in so many */
    LEVEL0_TABLES_MAX = 20,
    POLL_US = 2000,
    STALLED_US = 100000, /* no compaction has run this long: none will */
};

#define BACKLOG_BYTES_MAX (64ull << 30) /* where RocksDB would slow writes down */

struct kv_headroom {
    struct kv_rocksdb *db;
    unsigned family_count;
    uint64_t (*other_work_bytes)(void *context); /* may be NULL */
    void *other_work_context;
    uint64_t table_bytes; /* the size of the files that compactions write */
    uint64_t compaction_bytes_max;
    uint64_t margin_bytes; /* for the journal and small files; work never gets it */
    bool stays_paused;
    uint64_t unchecked_bytes; /* written since the writing thread last checked; its own */

    pthread_mutex_t mutex; /* of what follows */
    uint64_t ballast_bytes;
    uint64_t flush_bytes;
    uint64_t needed_bytes;                      /* the headroom */
    uint64_t compaction_bytes[KV_FAMILIES_MAX]; /* with the flush before it */
    struct kv_compactions compactions[KV_FAMILIES_MAX];
    bool is_paused[KV_FAMILIES_MAX];
    uint64_t listed_version; /* of RocksDB's set of files */
    uint64_t list_again_us;
    uint64_t claimed_until_us;
    uint64_t shrink_at_us;
    uint64_t seen_usable_bytes;
    uint64_t falling_until_us;

    atomic_uint_fast64_t reserve_bytes; /* as kv_store_reserve_bytes */
    _Atomic int64_t spare_bytes;        /* as kv_store_spare_bytes */
};

static uint64_t free_bytes(const struct kv_headroom *headroom)
{
    return kv_space_free_bytes(kv_rocksdb_directory(headroom->db));
}

/* ---- opening ---- */

static struct kv_rocksdb_sizes sizes_of(const struct kv_headroom *headroom, uint64_t disk_bytes,
                                        uint64_t wal_bytes_max)
{
    uint64_t table_bytes = headroom->table_bytes;
    return (struct kv_rocksdb_sizes){
        .table_bytes = table_bytes,
        .base_level_bytes = u64_min(BASE_LEVEL_TABLES * table_bytes, BASE_LEVEL_BYTES_MAX),
        .compaction_bytes_max = headroom->compaction_bytes_max,
        .wal_bytes_max = u64_min(wal_bytes_max, WAL_TABLES * table_bytes),
        .manifest_bytes_max =
            u64_max(STORE_MANIFEST_BYTES_MIN,
                    u64_min(disk_bytes / MANIFESTS_PER_DISK, STORE_MANIFEST_BYTES_MAX)),
        .manifest_preallocation_bytes = MANIFEST_STEP_BYTES,
    };
}

struct kv_headroom *kv_headroom_new(struct kv_rocksdb_options *options, uint64_t wal_bytes_max,
                                    bool stays_paused)
{
    const char *directory = options->directory;
    struct kv_headroom *headroom = mem_calloc(1, sizeof *headroom);
    uint64_t total = kv_space_sizing_bytes(directory);
    uint64_t available = kv_space_free_bytes(directory);
    headroom->table_bytes =
        u64_max(TABLE_BYTES_MIN, u64_min(total / TABLES_PER_DISK, TABLE_BYTES_MAX));
    headroom->compaction_bytes_max =
        u64_max(COMPACTION_BYTES_MIN, u64_min(total / COMPACTIONS_PER_DISK, COMPACTION_BYTES_MAX));
    headroom->margin_bytes =
        u64_max(MARGIN_BYTES_MIN, u64_min(total / MARGINS_PER_DISK, MARGIN_BYTES_MAX));
    headroom->ballast_bytes = kv_ballast_bytes(directory);
    options->sizes = sizes_of(headroom, total, wal_bytes_max);
    /* RocksDB starts compactions before its files can be listed. Not always paused, because
     * resuming costs several syncs for each family. */
    uint64_t largest_bytes = 2ull * COMPACTION_BYTES_MAX;
    headroom->stays_paused = stays_paused;
    options->compactions_paused =
        stays_paused || (available < largest_bytes &&
                         available < kv_files_table_bytes(directory) + headroom->margin_bytes);
    for (unsigned i = 0; i < KV_FAMILIES_MAX; i++)
        headroom->is_paused[i] = options->compactions_paused;
    int failed = pthread_mutex_init(&headroom->mutex, NULL);
    PRE(failed == 0);
    return headroom;
}

void kv_headroom_free(struct kv_headroom *headroom)
{
    if (headroom == NULL)
        return;
    (void)pthread_mutex_destroy(&headroom->mutex);
    mem_free(headroom);
}

void kv_headroom_attach(struct kv_headroom *headroom, struct kv_rocksdb *db)
{
    headroom->db = db;
    headroom->family_count = kv_rocksdb_family_count(db);
}

void kv_headroom_include(struct kv_headroom *headroom, uint64_t (*bytes)(void *context),
                         void *context)
{
    headroom->other_work_bytes = bytes;
    headroom->other_work_context = context;
}

/* ---- the ballast; all with the mutex ---- */

static void publish(struct kv_headroom *headroom)
{
    uint64_t bytes = BALLAST_HEADROOMS * headroom->needed_bytes + headroom->margin_bytes;
    uint64_t shared = kv_space_shared_bytes(kv_rocksdb_directory(headroom->db));
    atomic_store(&headroom->reserve_bytes, u64_excess(bytes, headroom->ballast_bytes) + shared);
    atomic_store(&headroom->spare_bytes,
                 (int64_t)headroom->ballast_bytes - (int64_t)(bytes - headroom->needed_bytes / 2));
}

static void resize_ballast(struct kv_headroom *headroom, uint64_t bytes)
{
    if (bytes != headroom->ballast_bytes)
        headroom->ballast_bytes = kv_ballast_resize(kv_rocksdb_directory(headroom->db), bytes);
    publish(headroom);
}

static uint64_t usable_bytes(const struct kv_headroom *headroom)
{
    return u64_excess(free_bytes(headroom) + headroom->ballast_bytes, headroom->margin_bytes);
}

/* While space is falling, another program may be taking whatever is released. One headroom then
 * stays in the ballast for the deletions to come, and automatic compactions do without it. */
static uint64_t withheld_bytes(const struct kv_headroom *headroom)
{
    return clock_monotonic_us() < headroom->falling_until_us
               ? u64_min(headroom->ballast_bytes, headroom->needed_bytes)
               : 0;
}

static void note_usable(struct kv_headroom *headroom, uint64_t usable)
{
    bool has_fallen = usable + STEP_BYTES < headroom->seen_usable_bytes;
    if (has_fallen)
        headroom->falling_until_us = clock_monotonic_us() + FALLING_US;
    if (has_fallen || usable > headroom->seen_usable_bytes)
        headroom->seen_usable_bytes = usable;
}

/* All of the headroom and not only `bytes`, for other work may run at the same time. */
static void release_for_work(struct kv_headroom *headroom, uint64_t bytes)
{
    /* Under a limit, free space is an estimate: the shared space covers its error too. */
    uint64_t available =
        u64_excess(free_bytes(headroom), kv_space_shared_bytes(kv_rocksdb_directory(headroom->db)));
    uint64_t for_others =
        u64_min(u64_excess(headroom->needed_bytes, headroom->margin_bytes + available),
                u64_excess(headroom->ballast_bytes, withheld_bytes(headroom)));
    uint64_t missing = u64_max(u64_excess(bytes, available), for_others);
    uint64_t spare = u64_excess(headroom->ballast_bytes, headroom->margin_bytes);
    resize_ballast(headroom, headroom->ballast_bytes - u64_min(missing, spare));
    headroom->claimed_until_us = clock_monotonic_us() + CLAIM_US;
}

static void fit_ballast(struct kv_headroom *headroom)
{
    uint64_t now_us = clock_monotonic_us();
    uint64_t needed = headroom->needed_bytes;
    uint64_t held = headroom->ballast_bytes = kv_ballast_bytes(kv_rocksdb_directory(headroom->db));
    uint64_t wanted = BALLAST_HEADROOMS * needed;
    bool is_working = now_us < headroom->claimed_until_us;
    if (is_working || held <= wanted + wanted / 8)
        headroom->shrink_at_us = now_us + SHRINK_US;
    uint64_t shared = kv_space_shared_bytes(kv_rocksdb_directory(headroom->db));
    uint64_t overdrawn = shared == 0 ? 0 : u64_excess(shared, free_bytes(headroom));
    if (overdrawn > STEP_BYTES && held > needed) { /* or a master under the quota could not start */
        resize_ballast(headroom, u64_max(needed, u64_excess(held, overdrawn)));
    } else if (now_us >= headroom->shrink_at_us) {
        resize_ballast(headroom, wanted);
    } else if (held < wanted) {
        uint64_t available = u64_excess(free_bytes(headroom), is_working ? needed : STEP_BYTES);
        /* The first headroom comes before the shared space, as above. */
        available =
            u64_max(u64_excess(available, shared), u64_min(available, u64_excess(needed, held)));
        uint64_t growth = u64_min(u64_max(wanted - held, STEP_BYTES),
                                  is_working ? BUSY_GROWTH_BYTES_MAX : GROWTH_BYTES_MAX);
        resize_ballast(headroom, held + u64_min(growth, available));
    }
    publish(headroom);
}

/* ---- measuring; all with the mutex ---- */

static void list_tables(struct kv_headroom *headroom)
{
    uint64_t begun_us = clock_monotonic_us();
    uint64_t version =
        kv_rocksdb_property_sum(headroom->db, "rocksdb.current-super-version-number");
    if (version == headroom->listed_version || begun_us < headroom->list_again_us)
        return;
    struct kv_tables all;
    kv_tables_list(headroom->db, &all);
    for (unsigned i = 0; i < headroom->family_count; i++) {
        struct kv_tables tables = kv_tables_of(&all, i);
        struct kv_compactions *found = &headroom->compactions[i];
        *found = kv_tables_compactions(
            &tables, (int)kv_rocksdb_property(headroom->db, i, "rocksdb.base-level"));
        /* Files that do not exist yet are cut so that their compactions stay about this small. */
        uint64_t later_bytes = headroom->compaction_bytes_max + 2 * headroom->table_bytes;
        found->deeper_bytes =
            u64_max(found->deeper_bytes, u64_min(later_bytes, kv_tables_bytes(&tables)));
    }
    /* By the number of files and not by the clock, which a busy machine would stretch. */
    headroom->list_again_us = begun_us + all.count * LISTING_PAUSE_TIMES * KV_TABLES_LISTING_US;
    headroom->listed_version = version;
    kv_tables_release(&all);
}

static void measure(struct kv_headroom *headroom)
{
    uint64_t flush_bytes = 0;
    uint64_t compaction_bytes = 0; /* RocksDB runs one at a time */
    for (unsigned i = 0; i < headroom->family_count; i++) {
        const struct kv_compactions *found = &headroom->compactions[i];
        uint64_t memory = kv_rocksdb_property(headroom->db, i, "rocksdb.cur-size-all-mem-tables");
        uint64_t bytes = u64_max(found->level0_bytes + memory, found->deeper_bytes);
        bytes += bytes / 10; /* RocksDB preallocates that much more */
        flush_bytes += memory;
        compaction_bytes = u64_max(compaction_bytes, bytes);
        headroom->compaction_bytes[i] = bytes + memory;
    }
    uint64_t other_bytes = headroom->other_work_bytes == NULL
                               ? 0
                               : headroom->other_work_bytes(headroom->other_work_context);
    headroom->flush_bytes = flush_bytes;
    headroom->needed_bytes =
        2 * headroom->margin_bytes + flush_bytes + compaction_bytes + other_bytes;
    publish(headroom);
}

/* RocksDB gives up if it cannot write to its manifest. */
static bool release_for_manifest(struct kv_headroom *headroom, uint64_t kept_bytes)
{
    uint64_t missing = u64_excess(STEP_BYTES, free_bytes(headroom));
    if (missing > u64_excess(headroom->ballast_bytes, kept_bytes))
        return false;
    resize_ballast(headroom, headroom->ballast_bytes - missing);
    return true;
}

/* There are many families, and another program may take all that is released for each. */
static void set_paused(struct kv_headroom *headroom, unsigned family, bool is_paused)
{
    if (!release_for_manifest(headroom, UNPAUSED_MARGINS * headroom->margin_bytes))
        return;
    if (kv_rocksdb_pause_compactions(headroom->db, family, is_paused))
        headroom->is_paused[family] = is_paused;
}

static void check(struct kv_headroom *headroom, bool may_list)
{
    uint64_t usable = usable_bytes(headroom);
    if (may_list || usable / AMPLE_HEADROOMS < headroom->needed_bytes)
        list_tables(headroom);
    measure(headroom);
    note_usable(headroom, usable);
    usable = u64_excess(usable, withheld_bytes(headroom));
    bool is_due = kv_rocksdb_is_busy(headroom->db);
    for (unsigned i = 0; i < headroom->family_count && !headroom->stays_paused; i++) {
        bool was_paused = headroom->is_paused[i];
        bool fits = headroom->compaction_bytes[i] + (was_paused ? STEP_BYTES : 0) <= usable;
        if (fits &&
            (is_due || kv_rocksdb_property(headroom->db, i, "rocksdb.compaction-pending") > 0))
            release_for_work(headroom, 0);
        if (fits == was_paused)
            set_paused(headroom, i, !fits);
    }
}

/* ---- for the rest of the store ---- */

static void lock(struct kv_headroom *headroom)
{
    (void)pthread_mutex_lock(&headroom->mutex);
}

static void unlock(struct kv_headroom *headroom)
{
    (void)pthread_mutex_unlock(&headroom->mutex);
}

void kv_headroom_check(struct kv_headroom *headroom)
{
    lock(headroom);
    check(headroom, true);
    unlock(headroom);
}

void kv_headroom_tend(struct kv_headroom *headroom)
{
    kv_space_changed(false);
    lock(headroom);
    if (!kv_rocksdb_is_busy(headroom->db))
        kv_space_recheck(kv_rocksdb_directory(headroom->db), false);
    check(headroom, true);
    fit_ballast(headroom);
    unlock(headroom);
}

bool kv_headroom_claim(struct kv_headroom *headroom, uint64_t bytes)
{
    lock(headroom);
    check(headroom, false);
    bool fits = bytes <= usable_bytes(headroom);
    if (fits)
        release_for_work(headroom, bytes);
    unlock(headroom);
    return fits;
}

bool kv_headroom_claim_flush(struct kv_headroom *headroom, uint64_t added_bytes)
{
    uint64_t memory = kv_rocksdb_property_sum(headroom->db, "rocksdb.cur-size-all-mem-tables");
    uint64_t overhead =
        (uint64_t)headroom->family_count * TABLE_OVERHEAD_BYTES + MANIFEST_STEP_BYTES;
    lock(headroom);
    uint64_t ahead_bytes = memory + added_bytes + BALLAST_HEADROOMS * headroom->needed_bytes;
    unlock(headroom);
    /* Close to a known quota the estimate is not good enough, because btrfs also charges for
     * overwritten parts of the journal. */
    const char *directory = kv_rocksdb_directory(headroom->db);
    if (free_bytes(headroom) < ahead_bytes && !kv_rocksdb_is_busy(headroom->db))
        kv_space_recheck(directory, true);
    return kv_headroom_claim(headroom, memory + added_bytes + overhead);
}

bool kv_headroom_claim_manifest(struct kv_headroom *headroom)
{
    lock(headroom);
    bool fits = release_for_manifest(headroom, withheld_bytes(headroom));
    unlock(headroom);
    return fits;
}

uint64_t kv_headroom_usable_bytes(struct kv_headroom *headroom)
{
    lock(headroom);
    uint64_t bytes = usable_bytes(headroom);
    unlock(headroom);
    return bytes;
}

bool kv_headroom_wants_flush(struct kv_headroom *headroom)
{
    if (kv_headroom_spare_bytes(headroom) > 0)
        return false;
    lock(headroom);
    uint64_t available = free_bytes(headroom);
    /* Another program has just taken the last byte, and would take the flush's space too. */
    note_usable(headroom, usable_bytes(headroom));
    bool is_futile = available < STEP_BYTES && withheld_bytes(headroom) > 0;
    bool is_wanted =
        !is_futile && (int64_t)available + kv_headroom_spare_bytes(headroom) <= 0 &&
        headroom->flush_bytes >= u64_max(STEP_BYTES, headroom->needed_bytes / FLUSH_SHARE);
    unlock(headroom);
    return is_wanted;
}

bool kv_headroom_is_draining(struct kv_headroom *headroom)
{
    lock(headroom);
    uint64_t usable = usable_bytes(headroom);
    note_usable(headroom, usable);
    uint64_t withheld = withheld_bytes(headroom);
    bool is_draining = withheld > 0 && u64_excess(usable, withheld) < headroom->needed_bytes;
    unlock(headroom);
    return is_draining;
}

uint64_t kv_headroom_compaction_bytes(struct kv_headroom *headroom, unsigned family)
{
    lock(headroom);
    check(headroom, false);
    uint64_t bytes = headroom->compaction_bytes[family];
    unlock(headroom);
    return bytes;
}

bool kv_headroom_release(void *context, uint64_t bytes)
{
    struct kv_headroom *headroom = context;
    lock(headroom);
    uint64_t before = headroom->ballast_bytes;
    resize_ballast(headroom, u64_excess(before, bytes + STEP_BYTES));
    headroom->claimed_until_us = clock_monotonic_us() + CLAIM_US;
    bool has_released = headroom->ballast_bytes < before;
    unlock(headroom);
    return has_released;
}

uint64_t kv_headroom_reserve_bytes(const struct kv_headroom *headroom)
{
    return atomic_load(&headroom->reserve_bytes);
}

int64_t kv_headroom_spare_bytes(const struct kv_headroom *headroom)
{
    return atomic_load(&headroom->spare_bytes);
}

/* ---- backpressure ---- */

static void pause_briefly(void)
{
    const struct timespec period = {.tv_nsec = POLL_US * 1000L};
    (void)nanosleep(&period, NULL);
}

static bool is_behind(struct kv_headroom *headroom, unsigned family)
{
    return kv_rocksdb_level0_tables(headroom->db, family) >= LEVEL0_TABLES_MAX ||
           kv_rocksdb_property(headroom->db, family, "rocksdb.estimate-pending-compaction-bytes") >=
               BACKLOG_BYTES_MAX;
}

static bool is_paused(struct kv_headroom *headroom, unsigned family)
{
    lock(headroom);
    bool result = headroom->is_paused[family];
    unlock(headroom);
    return result;
}

/* A compaction that RocksDB refuses for lack of space counts as running, and as an error. */
static void wait_for_compactions(struct kv_headroom *headroom, unsigned family)
{
    if (!is_behind(headroom, family))
        return;
    uint64_t errors = kv_rocksdb_background_errors(headroom->db);
    uint64_t running_us = clock_monotonic_us();
    while (!is_paused(headroom, family) && is_behind(headroom, family) &&
           kv_rocksdb_background_errors(headroom->db) == errors &&
           clock_monotonic_us() - running_us < STALLED_US) {
        pause_briefly();
        if (kv_rocksdb_is_busy(headroom->db))
            running_us = clock_monotonic_us();
    }
}

bool kv_headroom_admit(struct kv_headroom *headroom, uint64_t bytes)
{
    headroom->unchecked_bytes += bytes;
    if (headroom->unchecked_bytes < ADMIT_BYTES)
        return false;
    lock(headroom);
    check(headroom, false);
    bool is_tight = usable_bytes(headroom) / TIGHT_HEADROOMS < headroom->needed_bytes;
    unlock(headroom);
    for (unsigned i = 0; i < headroom->family_count; i++)
        wait_for_compactions(headroom, i);
    headroom->unchecked_bytes = 0;
    return is_tight;
}
