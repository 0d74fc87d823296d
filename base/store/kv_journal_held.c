/* Rows that are held back from RocksDB.
 *
 * An update of one object also replaces the state and the sum of its chain and the row of its
 * session. RocksDB keeps every version of them in memory, and each takes longer to put in than the
 * one before. The journal has them anyway, so they stay among the rows in memory, where readers
 * look first, and RocksDB gets the last version of each from time to time, in the order of keys.
 * Records are the same with and without this, and a start gives RocksDB all that they have. */
#include "base/contract.h"
#include "base/store/kv_journal.h"

/* Of operations between two handovers: bounds the memory, and how long one takes. */
enum { HELD_BYTES_MAX = 512 << 10 };

static void add_op(const struct kv_rocksdb *store, rocksdb_writebatch_t *batch,
                   const struct kv_journal_op *op)
{
    rocksdb_column_family_handle_t *family = store->families[op->family];
    const char *key = (const char *)op->key.data;
    if (op->kind == KV_OP_PUT)
        rocksdb_writebatch_put_cf(batch, family, key, op->key.length, (const char *)op->value.data,
                                  op->value.length);
    else if (op->kind == KV_OP_SINGLE_DELETE)
        rocksdb_writebatch_singledelete_cf(batch, family, key, op->key.length);
    else
        rocksdb_writebatch_delete_cf(batch, family, key, op->key.length);
}

static enum err write_and_free(struct kv_rocksdb *store, rocksdb_writebatch_t *batch,
                               char *ret_text, size_t text_size)
{
    char *message = NULL;
    if (rocksdb_writebatch_count(batch) > 0)
        rocksdb_write(store->db, store->unlogged, batch, &message);
    rocksdb_writebatch_destroy(batch);
    return kv_rocksdb_take_err(message, ERR_DISK_LOST, ret_text, text_size);
}

bool kv_journal_find_family(const struct kv_rocksdb *store, struct kv_journal_op *op)
{
    unsigned family = 0;
    while (family < store->family_count && store->family_ids[family] != op->family)
        family++;
    op->family = family;
    return family < store->family_count;
}

void kv_journal_hold(struct kv_journal *journal, const struct kv_journal_op *op)
{
    struct kv_row *row = kv_row_new(op->family, op->key, op->value, NULL);
    row->is_deleted = op->kind != KV_OP_PUT;
    kv_rows_put(journal->rows, row);
    journal->held_bytes += sizeof *row + op->key.length + op->value.length;
}

static bool next_op(const struct kv_rocksdb *store, struct slice batch, size_t *at,
                    struct kv_journal_op *ret_op)
{
    bool is_broken = false;
    bool has_op = kv_journal_batch_next(batch, at, ret_op, &is_broken);
    bool is_known = !has_op || kv_journal_find_family(store, ret_op);
    INVARIANT(!is_broken && is_known); /* this process has just made it */
    return has_op;
}

/* Twice for a batch. Its rows are forgotten before RocksDB has it, or a reader could find one of
 * them there and then the former version of another here. */
static void tell_recent(struct kv_rocksdb *store, struct slice batch, bool is_written)
{
    struct kv_journal_op op;
    if (store->recent == NULL)
        return;
    kv_recent_begin(store->recent);
    for (size_t at = 0; next_op(store, batch, &at, &op);) {
        if (store->is_read_soon[op.family] && is_written && op.kind == KV_OP_PUT)
            kv_recent_put(store->recent, op.family, op.key, op.value);
        else if (store->is_read_soon[op.family])
            kv_recent_forget(store->recent, op.family, op.key);
    }
    kv_recent_end(store->recent);
}

enum err kv_journal_apply(struct kv_rocksdb *store, struct slice batch, char *ret_text,
                          size_t text_size)
{
    struct kv_journal_op op;
    rocksdb_writebatch_t *others = rocksdb_writebatch_create();
    for (size_t at = 0; next_op(store, batch, &at, &op);)
        if (!store->is_often_replaced[op.family])
            add_op(store, others, &op);
    tell_recent(store, batch, false);
    /* First what can fail: nobody may see half of a batch. */
    enum err err = write_and_free(store, others, ret_text, text_size);
    for (size_t at = 0; err == ERR_OK && next_op(store, batch, &at, &op);)
        if (store->is_often_replaced[op.family])
            kv_journal_hold(kv_journal_of(store), &op);
    if (err == ERR_OK)
        tell_recent(store, batch, true);
    return err;
}

bool kv_journal_holds_much(const struct kv_journal *journal)
{
    return journal->held_bytes >= HELD_BYTES_MAX;
}

/* Readers need not wait for RocksDB: until the rows leave memory, both say the same. */
static enum err hand_over_family(struct kv_rocksdb *store, unsigned family, char *ret_text,
                                 size_t text_size)
{
    struct kv_journal *journal = kv_journal_of(store);
    struct slice none = slice_of(NULL, 0);
    struct kv_rows_list *list = kv_rows_list(journal->rows, family, none, none);
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    for (size_t i = 0; i < list->count; i++) {
        const struct kv_row *row = list->rows[i];
        const struct kv_journal_op op = {
            .kind = row->is_deleted ? KV_OP_DELETE : KV_OP_PUT,
            .family = family,
            .key = kv_row_key(row),
            .value = slice_of(row->bytes + row->key_length, row->value_length),
        };
        add_op(store, batch, &op);
    }
    enum err err = write_and_free(store, batch, ret_text, text_size);
    (void)pthread_mutex_lock(&journal->mutex);
    for (size_t i = 0; i < list->count && err == ERR_OK; i++)
        kv_rows_remove(journal->rows, family, kv_row_key(list->rows[i]));
    (void)pthread_mutex_unlock(&journal->mutex);
    kv_rows_list_free(list);
    return err;
}

enum err kv_journal_hand_over(struct kv_rocksdb *store, char *ret_text, size_t text_size)
{
    enum err err = ERR_OK;
    for (unsigned i = 0; i < store->family_count && err == ERR_OK; i++)
        if (store->is_often_replaced[i])
            err = hand_over_family(store, i, ret_text, text_size);
    if (err == ERR_OK)
        kv_journal_of(store)->held_bytes = 0;
    return err;
}
