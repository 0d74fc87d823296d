/* Replaying the journal when a store is opened. */
#include "base/store/journal_layer/kv_journal_internal.h"
#include "base/text.h"

struct replay {
    struct kv_journal *journal;
    bool has_rows; /* later segments begin with what is known by then */
};

/* A store that is only read gets all rows in memory, beside its tables. */
static enum err keep_batch(struct replay *replay, struct slice batch)
{
    const struct kv_rocksdb *db = replay->journal->db;
    struct kv_rocksdb_op op;
    bool is_corrupt = false;
    for (size_t at = 0; kv_rocksdb_decode_op(db, batch, &at, &op, &is_corrupt);) {
        struct kv_row *row = kv_row_new(op.family, op.key, op.value, NULL);
        row->is_deleted = op.kind != KV_OP_PUT;
        kv_rows_put(replay->journal->rows, row);
    }
    return is_corrupt ? ERR_CORRUPT : ERR_OK;
}

/* Doing it again where a table has it already changes nothing: all that came later follows. */
static enum err apply_batch(struct replay *replay, struct slice bytes)
{
    struct kv_journal *journal = replay->journal;
    enum err err = kv_rocksdb_write_encoded(journal->db, bytes);
    journal->table_bytes += bytes.length;
    if (err != ERR_OK || journal->table_bytes < kv_rocksdb_write_buffer_bytes(journal->db))
        return err;
    journal->table_bytes = 0;
    return kv_rocksdb_flush_all(journal->db, true, NULL, 0);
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
    replay->journal->stats.replayed_bytes += record->body.length;
    struct kv_journal_reader reader = kv_journal_reader_of(record->body, record->segment);
    struct kv_journal_op op;
    while (kv_journal_reader_next(&reader, &op)) {
        bool is_kept = op.family < kv_rocksdb_family_count(replay->journal->db) &&
                       has_policy(replay->journal, op.family, KV_JOURNAL_SHORT_LIVED);
        if (is_kept)
            apply_op(replay->journal->rows, &op);
        buf_unref(op.spliced);
        if (!is_kept)
            return ERR_CORRUPT;
    }
    struct buf *batch = NULL;
    enum err err = kv_journal_reader_batch(&reader, &batch);
    if (err == ERR_OK && batch->length > 0)
        err = replay->journal->is_read_only ? keep_batch(replay, buf_slice(batch))
                                            : apply_batch(replay, buf_slice(batch));
    buf_unref(batch);
    return err;
}

enum err kv_journal_replay(struct kv_journal *journal, const char *directory,
                           struct journal_end *ret_end, char *ret_text, size_t text_size)
{
    struct replay replay = {.journal = journal};
    enum err err =
        journal->is_read_only ? ERR_OK : journal_settle(directory, journal->options.system);
    if (err == ERR_OK)
        return journal_read(directory, visit, &replay, ret_end, ret_text, text_size);
    if (ret_text != NULL)
        text_format(ret_text, text_size, "cannot sync the WAL in %.200s: %s", directory,
                    err_text(err));
    return err;
}
