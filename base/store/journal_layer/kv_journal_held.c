/* Rows that are held back from RocksDB.
 *
 * An update of one object also replaces the state and the sum of its chain and the row of its
 * session. RocksDB keeps every version of them in memory, and each takes longer to put in than the
 * one before. The journal has them anyway, so they stay in memory (kv_held.h), where readers
 * look first, and RocksDB gets the last version of each from time to time, in the order of keys.
 * Records are the same with and without this, and a start gives RocksDB all that they have. */
#include "base/contract.h"
#include "base/store/journal_layer/kv_journal.h"

/* Bounds the memory, and how long a handover or a walk takes. */
enum { HELD_BYTES_MAX = 256 << 10 };
/* What was made for a larger batch is given back. */
enum { BATCH_BYTES_KEPT = 1 << 20 };

static void add_op(const struct kv_store *store, rocksdb_writebatch_t *batch,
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

static enum err write_passed(struct kv_store *store, char *ret_text, size_t text_size)
{
    struct kv_journal *journal = kv_journal_of(store);
    char *message = NULL;
    size_t length = 0;
    if (rocksdb_writebatch_count(journal->passed) > 0)
        rocksdb_write(store->db, store->unlogged, journal->passed, &message);
    (void)rocksdb_writebatch_data(journal->passed, &length);
    rocksdb_writebatch_clear(journal->passed);
    if (length > BATCH_BYTES_KEPT) {
        rocksdb_writebatch_destroy(journal->passed);
        journal->passed = rocksdb_writebatch_create();
    }
    return kv_rocksdb_take_err(message, ERR_DISK_LOST, ret_text, text_size);
}

bool kv_journal_find_family(const struct kv_store *store, struct kv_journal_op *op)
{
    unsigned family = 0;
    while (family < store->family_count && store->family_ids[family] != op->family)
        family++;
    op->family = family;
    return family < store->family_count;
}

/* Into journal->ops; returns how many. */
static size_t read_ops(const struct kv_store *store, struct slice batch)
{
    struct kv_journal *journal = kv_journal_of(store);
    struct kv_journal_op op;
    bool is_broken = false;
    size_t count = 0;
    for (size_t at = 0; kv_journal_batch_next(batch, &at, &op, &is_broken);) {
        bool is_known = kv_journal_find_family(store, &op);
        INVARIANT(is_known); /* this process has just made it */
        if (count == journal->op_capacity) {
            journal->op_capacity = count == 0 ? 64 : count * 2;
            journal->ops = mem_realloc(journal->ops, journal->op_capacity * sizeof op);
        }
        journal->ops[count++] = op;
    }
    INVARIANT(!is_broken);
    return count;
}

/* Twice for a batch. Its rows are forgotten before RocksDB has it, or a reader could find one of
 * them there and then the former version of another here. */
static void tell_recent(struct kv_store *store, const struct kv_journal_op *ops, size_t count,
                        bool is_written)
{
    if (store->recent == NULL)
        return;
    kv_recent_begin(store->recent);
    for (const struct kv_journal_op *op = ops; op < ops + count; op++) {
        if (store->is_read_soon[op->family] && is_written && op->kind == KV_OP_PUT)
            kv_recent_put(store->recent, op->family, op->key, op->value);
        else if (store->is_read_soon[op->family])
            kv_recent_forget(store->recent, op->family, op->key);
    }
    kv_recent_end(store->recent);
}

static void hold(struct kv_store *store, size_t count, size_t new_count)
{
    struct kv_journal *journal = kv_journal_of(store);
    for (size_t i = 0, next_new = 0; i < count; i++) {
        const struct kv_journal_op *op = &journal->ops[i];
        bool is_new = next_new < new_count && (size_t)journal->news[next_new] == i;
        next_new += is_new ? 1 : 0;
        if (store->is_often_replaced[op->family] && op->kind == KV_OP_PUT)
            kv_held_put(journal->held, op->family, op->key, op->value, is_new);
        else if (store->is_often_replaced[op->family])
            kv_held_delete(journal->held, op->family, op->key);
    }
}

enum err kv_journal_apply(struct kv_store *store, struct slice batch, size_t new_count,
                          char *ret_text, size_t text_size)
{
    struct kv_journal *journal = kv_journal_of(store);
    size_t count = read_ops(store, batch);
    for (size_t i = 0; i < count; i++)
        if (!store->is_often_replaced[journal->ops[i].family])
            add_op(store, journal->passed, &journal->ops[i]);
    tell_recent(store, journal->ops, count, false);
    /* First what can fail: nobody may see half of a batch. */
    enum err err = write_passed(store, ret_text, text_size);
    if (err == ERR_OK) {
        hold(store, count, new_count);
        tell_recent(store, journal->ops, count, true);
    }
    if (journal->op_capacity * sizeof *journal->ops > BATCH_BYTES_KEPT) {
        mem_free(journal->ops);
        journal->ops = NULL;
        journal->op_capacity = 0;
    }
    return err;
}

bool kv_journal_holds_much(const struct kv_journal *journal)
{
    return kv_held_bytes(journal->held) >= HELD_BYTES_MAX;
}

/* Readers need not wait for RocksDB: until the rows leave memory, both say the same. */
enum err kv_journal_hand_over(struct kv_store *store, char *ret_text, size_t text_size)
{
    struct kv_journal *journal = kv_journal_of(store);
    struct kv_rows_list *list = mem_calloc(1, sizeof *list);
    kv_held_list_all(journal->held, list);
    kv_rows_list_sort(list);
    for (size_t i = 0; i < list->count; i++) {
        const struct kv_row *row = list->rows[i];
        const struct kv_journal_op op = {
            .kind = row->is_deleted ? KV_OP_DELETE : KV_OP_PUT,
            .family = row->family,
            .key = kv_row_key(row),
            .value = slice_of(row->bytes + row->key_length, row->value_length),
        };
        add_op(store, journal->passed, &op);
    }
    kv_rows_list_free(list);
    enum err err = write_passed(store, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    (void)pthread_mutex_lock(&journal->mutex);
    kv_held_clear(journal->held);
    (void)pthread_mutex_unlock(&journal->mutex);
    return ERR_OK;
}
