/* Stores get a journal, and start with one. */
#include "base/contract.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/space/kv_headroom.h"
#include "base/system/clock.h"
#include "base/system/file.h"
#include "base/system/host.h"
#include "base/text.h"

enum { CLEAR_BYTES = 1 << 20, ROOM_SEGMENTS = 4 /* free, for a journal to begin */ };

/* ---- applying what the tables lack ---- */

struct replay {
    struct kv_store *store;
    struct kv_journal *journal;
    bool read_only;
    bool has_rows; /* later segments begin with what is known by then */
};

/* A store that is only read gets all rows in memory, beside its tables. */
static enum err keep_batch(struct replay *replay, struct slice batch)
{
    const struct kv_store *store = replay->store;
    struct kv_journal_op op;
    bool is_broken = false;
    for (size_t at = 0; kv_journal_batch_next(batch, &at, &op, &is_broken);) {
        if (!kv_journal_find_family(store, &op))
            return ERR_CORRUPT;
        struct kv_row *row = kv_row_new(op.family, op.key, op.value, NULL);
        row->is_deleted = op.kind != KV_OP_PUT;
        kv_rows_put(replay->journal->rows, row);
    }
    return is_broken ? ERR_CORRUPT : ERR_OK;
}

/* Doing it again where a table has it already changes nothing: all that came later follows. */
static enum err apply_batch(struct replay *replay, struct slice bytes)
{
    struct kv_store *store = replay->store;
    struct kv_journal *journal = replay->journal;
    char *message = NULL;
    rocksdb_writebatch_t *batch =
        rocksdb_writebatch_create_from((const char *)bytes.data, bytes.length);
    rocksdb_write(store->db, store->unlogged, batch, &message);
    rocksdb_writebatch_destroy(batch);
    enum err err = kv_rocksdb_take_err(message, ERR_DISK_LOST, NULL, 0);
    journal->table_bytes += bytes.length;
    if (err != ERR_OK || journal->table_bytes < store->table_bytes_max)
        return err;
    journal->table_bytes = 0;
    return kv_journal_flush(store, true, NULL, 0);
}

static void apply_op(struct kv_rows *rows, const struct kv_journal_op *op)
{
    struct buf *payload = op->payload.length == 0 ? NULL : buf_copy(op->payload);
    switch (op->kind) {
    case KV_OP_PUT:
        kv_rows_put(rows, kv_row_new(op->family, op->key, op->value, payload));
        break;
    case KV_OP_DELETE:
    case KV_OP_SINGLE_DELETE:
        kv_rows_remove(rows, op->family, op->key);
        break;
    case KV_OP_DELETE_RANGE:
        kv_rows_remove_range(rows, op->family, op->key, op->value);
        break;
    }
    buf_unref(payload);
}

static enum err visit(void *context, const struct journal_record *record)
{
    struct replay *replay = context;
    if (record->is_first && replay->has_rows)
        return ERR_OK;
    replay->has_rows = true;
    replay->journal->figures.replayed_bytes += record->body.length;
    struct kv_journal_reader reader = kv_journal_reader_of(record->body, record->segment);
    struct kv_journal_op op;
    while (kv_journal_reader_next(&reader, &op)) {
        if (op.family >= replay->store->family_count || !replay->store->is_short_lived[op.family])
            return ERR_CORRUPT;
        apply_op(replay->journal->rows, &op);
    }
    struct buf *batch = NULL;
    enum err err = kv_journal_reader_batch(&reader, &batch);
    if (err != ERR_OK || batch->length == 0) {
        buf_unref(batch);
        return err;
    }
    err = replay->read_only ? keep_batch(replay, buf_slice(batch))
                            : apply_batch(replay, buf_slice(batch));
    buf_unref(batch);
    return err;
}

/* ---- rows of short life that RocksDB has from before ---- */

static enum err write_logged(struct kv_store *store, char *ret_text, size_t text_size)
{
    char *message = NULL;
    rocksdb_write(store->db, store->synced, store->batch, &message);
    rocksdb_writebatch_clear(store->batch);
    store->batch_bytes = 0;
    return kv_rocksdb_take_err(message, ERR_DISK_LOST, ret_text, text_size);
}

/* The journal begins with them; nobody sees these. */
static enum err clear_family(struct kv_store *store, unsigned family, char *ret_text,
                             size_t text_size)
{
    rocksdb_iterator_t *rows =
        rocksdb_create_iterator_cf(store->db, store->read_options, store->families[family]);
    enum err err = ERR_OK;
    for (rocksdb_iter_seek_to_first(rows); err == ERR_OK && rocksdb_iter_valid(rows);
         rocksdb_iter_next(rows)) {
        size_t length = 0;
        const char *key = rocksdb_iter_key(rows, &length);
        if (store->has_single_deletes[family])
            rocksdb_writebatch_singledelete_cf(store->batch, store->families[family], key, length);
        else
            rocksdb_writebatch_delete_cf(store->batch, store->families[family], key, length);
        store->batch_bytes += length;
        if (store->batch_bytes >= CLEAR_BYTES)
            err = write_logged(store, ret_text, text_size);
    }
    char *message = NULL;
    rocksdb_iter_get_error(rows, &message);
    rocksdb_iter_destroy(rows);
    enum err read_err = kv_rocksdb_take_err(message, ERR_IO, ret_text, text_size);
    if (err == ERR_OK && store->batch_bytes > 0)
        err = write_logged(store, ret_text, text_size);
    return err != ERR_OK ? err : read_err;
}

static enum err clear_short_lived(struct kv_store *store, char *ret_text, size_t text_size)
{
    enum err err = ERR_OK;
    for (unsigned i = 0; i < store->family_count && err == ERR_OK; i++)
        if (store->is_short_lived[i])
            err = clear_family(store, i, ret_text, text_size);
    return err;
}

/* ---- a start ---- */

/* What is in tables then needs no journal: one new segment with the rows in memory is enough. */
static enum err go_on(struct kv_store *store, struct kv_journal *journal, const char *directory,
                      const struct journal_end *end, char *ret_text, size_t text_size)
{
    enum err err = clear_short_lived(store, ret_text, text_size);
    if (err == ERR_OK)
        err = kv_journal_flush(store, true, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    journal->table_bytes = 0;
    journal->log =
        journal_new(directory, kv_journal_segment_bytes(store), end, store->journal_system);
    journal_on_full_disk(journal->log, kv_headroom_release, store);
    err = kv_journal_begin_segment(store, journal, 0);
    journal->needed = journal_segment(journal->log);
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot write the journal in %.200s: %s", directory,
                    err_text(err));
    return err;
}

enum err kv_journal_open(struct kv_store *store, bool read_only, char *ret_text, size_t text_size)
{
    struct text path;
    uint64_t begun_us = clock_monotonic_us();
    struct journal_end end = {0};
    struct kv_journal *journal = kv_journal_new();
    struct replay replay = {.store = store, .journal = journal, .read_only = read_only};
    const char *directory = kv_journal_directory(store, &path);
    enum err err = read_only ? ERR_OK : journal_settle(directory, store->journal_system);
    if (err == ERR_OK)
        err = journal_read(directory, visit, &replay, &end, ret_text, text_size);
    else if (ret_text != NULL)
        text_format(ret_text, text_size, "cannot sync the journal in %.200s: %s", directory,
                    err_text(err));
    if (err == ERR_OK && !read_only)
        err = go_on(store, journal, directory, &end, ret_text, text_size);
    journal->figures.replay_us = clock_monotonic_us() - begun_us;
    text_release(&path);
    atomic_store(&store->journal, journal);
    return err;
}

/* ---- a store gets a journal ---- */

static enum err take_rows(struct kv_store *store, struct kv_journal *journal, char *ret_text,
                          size_t text_size)
{
    enum err err = ERR_OK;
    for (unsigned i = 0; i < store->family_count && err == ERR_OK; i++) {
        struct kv_walk walk;
        struct slice none = slice_of(NULL, 0);
        struct slice key;
        struct slice row;
        if (!store->is_short_lived[i])
            continue;
        kv_walk_open(&walk, store, i, none, none);
        while (kv_walk_next(&walk, &key, &row))
            kv_rows_put(journal->rows, kv_row_new(i, key, row, NULL));
        err = kv_walk_close(&walk, ERR_DISK_LOST, ret_text, text_size);
    }
    return err;
}

/* The store has a journal from the moment when RocksDB lists the family. After an error that is not
 * known: nothing more may be written, so that the rows in the journal are the newest either way. */
static enum err make_family(struct kv_store *store, char *ret_text, size_t text_size)
{
    char *message = NULL;
    rocksdb_options_t *options = rocksdb_options_create();
    store->journal_family =
        rocksdb_create_column_family(store->db, options, KV_JOURNAL_FAMILY, &message);
    rocksdb_options_destroy(options);
    if (message == NULL)
        return ERR_OK;
    store->journal_family = NULL; /* the handle is none */
    (void)kv_rocksdb_take_err(message, ERR_DISK_LOST, ret_text, text_size);
    return ERR_DISK_LOST;
}

static bool has_room(const struct kv_store *store)
{
    uint64_t total = 0;
    uint64_t available = 0;
    return host_disk_space(store->directory, &total, &available) != ERR_OK ||
           available >= ROOM_SEGMENTS * kv_journal_segment_bytes(store);
}

static enum err begin(struct kv_store *store, struct kv_journal *journal, const char *directory,
                      char *ret_text, size_t text_size)
{
    const struct journal_end nothing = {0};
    char *message = NULL;
    if (!has_room(store))
        return ERR_NO_SPACE;
    rocksdb_flush_wal(store->db, 1, &message);
    enum err err = kv_rocksdb_take_err(message, ERR_DISK_LOST, ret_text, text_size);
    if (err == ERR_OK)
        err = take_rows(store, journal, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    err = directory_make(directory);
    if (err == ERR_OK)
        err = journal_remove(directory); /* of an attempt that ended too early */
    journal->log =
        journal_new(directory, kv_journal_segment_bytes(store), &nothing, store->journal_system);
    journal_on_full_disk(journal->log, kv_headroom_release, store);
    if (err == ERR_OK)
        err = kv_journal_begin_segment(store, journal, 0);
    if (err == ERR_OK)
        return make_family(store, ret_text, text_size);
    if (ret_text != NULL)
        text_format(ret_text, text_size, "cannot make a journal in %.200s: %s", directory,
                    err_text(err));
    return err;
}

enum err kv_store_begin_journal(struct kv_store *store, char *ret_text, size_t text_size)
{
    if (kv_journal_of(store) != NULL)
        return ERR_OK;
    struct text path;
    struct kv_journal *journal = kv_journal_new();
    enum err err = begin(store, journal, kv_journal_directory(store, &path), ret_text, text_size);
    text_release(&path);
    if (err != ERR_OK) {
        kv_journal_free(journal);
        return err;
    }
    journal->needed = journal_segment(journal->log);
    journal->small_buffers = store->family_count;
    atomic_store(&store->journal, journal);
    return clear_short_lived(store, ret_text, text_size);
}

bool kv_store_has_journal(const struct kv_store *store)
{
    return kv_journal_of(store) != NULL;
}
