/* Opening the layer, and giving a store its journal. */
#include "base/contract.h"
#include "base/store/journal_layer/kv_journal_internal.h"
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/rocksdb/kv_witness.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/space/kv_space.h"
#include "base/system/clock.h"
#include "base/system/file.h"
#include "base/text.h"

enum {
    RECENT_SHARE = 4,           /* of the cache */
    RECENT_BYTES_MAX = 1 << 30, /* one allocation, which the kernel must not refuse */
    RECENT_LONG_SHARE = 4,      /* of that, in addition: room for two moves by default */
    RECENT_LONG_BYTES_MIN = 4096,
    ROOM_SEGMENTS = 4, /* of free space, for a journal to begin */
};

static uint64_t recent_bytes(const struct kv_journal *journal,
                             const struct kv_rocksdb_options *db_options)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; i < db_options->family_count && !journal->is_read_only; i++)
        if (has_policy(journal, i, KV_JOURNAL_READ_SOON))
            bytes = db_options->cache_bytes / RECENT_SHARE;
    return bytes < RECENT_BYTES_MAX ? bytes : RECENT_BYTES_MAX;
}

struct kv_journal *kv_journal_new(const struct kv_journal_options *options,
                                  struct kv_rocksdb_options *db_options)
{
    struct kv_journal *journal = mem_calloc(1, sizeof *journal);
    int failed = pthread_mutex_init(&journal->writing, NULL);
    failed |= pthread_mutex_init(&journal->mutex, NULL);
    PRE(failed == 0);
    journal->options = *options;
    journal->is_read_only = db_options->read_only;
    journal->rows = kv_rows_new();
    journal->held = kv_held_new();
    journal->bases = kv_bases_new();
    uint64_t bytes = recent_bytes(journal, db_options);
    if (bytes > 0) {
        uint64_t long_bytes = bytes / RECENT_LONG_SHARE;
        journal->recent = kv_recent_new(bytes);
        journal->recent_long =
            kv_recent_new(long_bytes > RECENT_LONG_BYTES_MIN ? long_bytes : RECENT_LONG_BYTES_MIN);
        bytes += long_bytes;
    }
    db_options->cache_bytes -= bytes;
    journal->is_on_disk = kv_rocksdb_has_marker(db_options->directory, KV_JOURNAL_MARKER);
    if (journal->is_on_disk) {
        db_options->marker = KV_JOURNAL_MARKER;
        db_options->flushes_on_request = true;
        /* It stays empty. The value layer notices if it was lost before it had been emptied. */
        db_options->may_lack_wal = true;
    }
    return journal;
}

void kv_journal_free(struct kv_journal *journal)
{
    if (journal == NULL)
        return;
    journal_free(journal->log);
    kv_rows_free(journal->rows);
    kv_held_free(journal->held);
    kv_bases_free(journal->bases);
    kv_recent_free(journal->recent);
    kv_recent_free(journal->recent_long);
    kv_rocksdb_batch_release(&journal->batch);
    kv_rocksdb_batch_release(&journal->passed);
    (void)pthread_mutex_destroy(&journal->writing);
    (void)pthread_mutex_destroy(&journal->mutex);
    mem_free(journal->body.bytes);
    mem_free(journal->added);
    mem_free(journal->copies);
    mem_free(journal->news);
    mem_free(journal->ops);
    mem_free(journal);
}

static void make_log(struct kv_journal *journal, const char *directory,
                     const struct journal_end *end)
{
    journal->log =
        journal_new(directory, kv_journal_segment_bytes(journal), end, journal->options.system);
    journal_on_full_disk(journal->log, kv_headroom_release, journal->headroom);
}

/* Deletes the short-lived records that RocksDB has from before the journal, which began with them.
 * No read sees them any more. */
static enum err clear_short_lived(struct kv_journal *journal, char *ret_text, size_t text_size)
{
    enum err err = ERR_OK;
    for (unsigned i = 0; i < kv_rocksdb_family_count(journal->db) && err == ERR_OK; i++)
        if (has_policy(journal, i, KV_JOURNAL_SHORT_LIVED))
            err = kv_rocksdb_clear_family(journal->db, i, ret_text, text_size);
    return err;
}

/* ---- a start ---- */

/* What is in tables then needs no journal: one new segment with the rows in memory is enough. */
static enum err go_on(struct kv_journal *journal, const char *directory,
                      const struct journal_end *end, char *ret_text, size_t text_size)
{
    enum err err = clear_short_lived(journal, ret_text, text_size);
    if (err == ERR_OK)
        err = kv_rocksdb_flush_all(journal->db, true, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    journal->table_bytes = 0;
    make_log(journal, directory, end);
    err = kv_journal_begin_segment(journal, 0);
    journal->needed = journal_segment(journal->log);
    if (err == ERR_CORRUPT && ret_text != NULL)
        text_format(ret_text, text_size, "records that a start needs cannot be read");
    else if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot write the WAL in %.200s: %s", directory,
                    err_text(err));
    return err;
}

enum err kv_journal_open(struct kv_journal *journal, struct kv_rocksdb *db,
                         struct kv_headroom *headroom, char *ret_text, size_t text_size)
{
    journal->db = db;
    journal->headroom = headroom;
    kv_rocksdb_batch_init(&journal->batch, db);
    kv_rocksdb_batch_init(&journal->passed, db);
    if (!journal->is_on_disk)
        return ERR_OK;
    /* RocksDB has begun a new manifest, and the journal has the writes of the flushes to come. */
    if (!journal->is_read_only)
        kv_witness_record_manifest(kv_rocksdb_directory(db));
    char path[PATH_MAX];
    uint64_t begun_us = clock_monotonic_us();
    struct journal_end end = {0};
    const char *directory = journal_directory(journal, path);
    enum err err = kv_journal_replay(journal, directory, &end, ret_text, text_size);
    if (err == ERR_OK && !journal->is_read_only)
        err = go_on(journal, directory, &end, ret_text, text_size);
    journal->stats.replay_us = clock_monotonic_us() - begun_us;
    atomic_store(&journal->is_active, true);
    return err;
}

/* ---- a store gets a journal ---- */

static enum err take_rows(struct kv_journal *journal, char *ret_text, size_t text_size)
{
    enum err err = ERR_OK;
    for (unsigned i = 0; i < kv_rocksdb_family_count(journal->db) && err == ERR_OK; i++) {
        struct kv_walk walk;
        struct slice none = slice_of(NULL, 0);
        struct slice key;
        struct slice row;
        if (!has_policy(journal, i, KV_JOURNAL_SHORT_LIVED))
            continue;
        kv_walk_open(&walk, journal, i, none, none);
        while (kv_walk_next(&walk, &key, &row))
            kv_rows_put(journal->rows, kv_row_new(i, key, row, NULL));
        err = kv_walk_close(&walk, ERR_DISK_LOST, ret_text, text_size);
    }
    return err;
}

static enum err begin(struct kv_journal *journal, const char *directory, char *ret_text,
                      size_t text_size)
{
    const struct journal_end nothing = {0};
    if (kv_space_free_bytes(kv_rocksdb_directory(journal->db)) <
        ROOM_SEGMENTS * kv_journal_segment_bytes(journal))
        return explain(ERR_NO_SPACE, "cannot begin yet", ret_text, text_size);
    enum err err = kv_rocksdb_sync_wal(journal->db, ret_text, text_size);
    if (err == ERR_OK)
        err = take_rows(journal, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    err = directory_make(directory);
    if (err == ERR_OK)
        err = journal_remove(directory); /* of an attempt that ended too early */
    make_log(journal, directory, &nothing);
    if (err == ERR_OK)
        err = kv_journal_begin_segment(journal, 0);
    /* The store has a journal from the moment when the marker is on disk. After an error that is
     * not known: nothing more may be written, so that the journal's records are the newest either
     * way. */
    if (err == ERR_OK)
        return kv_rocksdb_add_marker(journal->db, KV_JOURNAL_MARKER, ret_text, text_size);
    if (ret_text != NULL)
        text_format(ret_text, text_size, "cannot create a WAL in %.200s: %s", directory,
                    err_text(err));
    return err;
}

/* The layer is again as it was before a failed attempt to begin. */
static void undo_begin(struct kv_journal *journal)
{
    journal_free(journal->log);
    journal->log = NULL;
    kv_rows_free(journal->rows);
    journal->rows = kv_rows_new();
}

enum err kv_journal_begin(struct kv_journal *journal, char *ret_text, size_t text_size)
{
    if (is_active(journal))
        return ERR_OK;
    char path[PATH_MAX];
    enum err err = begin(journal, journal_directory(journal, path), ret_text, text_size);
    if (err != ERR_OK) {
        undo_begin(journal);
        return err;
    }
    journal->needed = journal_segment(journal->log);
    journal->small_buffers = kv_rocksdb_family_count(journal->db);
    atomic_store(&journal->is_active, true);
    return clear_short_lived(journal, ret_text, text_size);
}
