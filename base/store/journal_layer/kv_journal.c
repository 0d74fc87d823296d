/* Writing through the journal. RocksDB keeps no log: what it has in memory comes back from the
 * journal, and the writing thread decides when it writes tables. Its rows may reach a table only
 * when the journal has them on stable storage: else a power cut would leave the later half of an
 * update. So its buffers are never full by themselves, and the journal is synced before it is told
 * to write them out. */
#include "base/store/journal_layer/kv_journal.h"

#include "base/contract.h"
#include "base/store/space/kv_headroom.h"
#include "base/system/host.h"
#include "base/text.h"

enum {
    ROW_BYTES = 32,         /* that a row takes in memory beside its bytes, about */
    COPY_BYTES_MIN = 64,    /* naming a place costs less */
    SEGMENTS_PER_DISK = 64, /* at least */
    SEGMENT_BYTES_MIN = 1 << 20,
    AGAIN_SHARE = 8, /* of a segment, until the next one is tried again */
};

struct kv_journal *kv_journal_new(void)
{
    struct kv_journal *journal = mem_calloc(1, sizeof *journal);
    int failed = pthread_mutex_init(&journal->writing, NULL);
    failed |= pthread_mutex_init(&journal->mutex, NULL);
    PRE(failed == 0);
    journal->rows = kv_rows_new();
    journal->held = kv_held_new();
    journal->passed = rocksdb_writebatch_create();
    return journal;
}

void kv_journal_free(struct kv_journal *journal)
{
    if (journal == NULL)
        return;
    journal_free(journal->log);
    kv_rows_free(journal->rows);
    kv_held_free(journal->held);
    rocksdb_writebatch_destroy(journal->passed);
    (void)pthread_mutex_destroy(&journal->writing);
    (void)pthread_mutex_destroy(&journal->mutex);
    mem_free(journal->body.bytes);
    mem_free(journal->added);
    mem_free(journal->copies);
    mem_free(journal->news);
    mem_free(journal->ops);
    mem_free(journal);
}

void kv_journal_close(struct kv_store *store)
{
    kv_journal_free(kv_journal_of(store));
    atomic_store(&store->journal, NULL);
}

/* ---- reading ---- */

void kv_journal_moment(struct kv_store *store, struct kv_moment *ret_moment)
{
    struct kv_journal *journal = kv_journal_of(store);
    *ret_moment = (struct kv_moment){0};
    if (journal == NULL) {
        ret_moment->snapshot = rocksdb_create_snapshot(store->db);
        journal = kv_journal_of(store);
        if (journal == NULL)
            return;
        rocksdb_release_snapshot(store->db, ret_moment->snapshot); /* as in kv_walk_begin */
    }
    (void)pthread_mutex_lock(&journal->mutex);
    ret_moment->snapshot = rocksdb_create_snapshot(store->db);
    ret_moment->rows = kv_rows_list_all(journal->rows);
    size_t ordered = ret_moment->rows->count;
    kv_held_list_all(journal->held, ret_moment->rows);
    (void)pthread_mutex_unlock(&journal->mutex);
    if (ret_moment->rows->count > ordered)
        kv_rows_list_sort(ret_moment->rows);
}

static bool is_held(const struct kv_store *store, unsigned family)
{
    return kv_journal_of(store)->log != NULL && store->is_often_replaced[family];
}

bool kv_journal_may_have(const struct kv_store *store, unsigned family)
{
    const struct kv_journal *journal = kv_journal_of(store);
    return journal != NULL && (journal->log == NULL || store->is_short_lived[family] ||
                               store->is_often_replaced[family]);
}

struct kv_rows_list *kv_journal_list(const struct kv_store *store, unsigned family,
                                     struct slice from, struct slice to,
                                     const rocksdb_snapshot_t **ret_snapshot)
{
    if (!kv_journal_may_have(store, family))
        return NULL;
    struct kv_journal *journal = kv_journal_of(store);
    (void)pthread_mutex_lock(&journal->mutex);
    struct kv_rows_list *list = kv_rows_list(journal->rows, family, from, to);
    if (is_held(store, family)) {
        *ret_snapshot = rocksdb_create_snapshot(store->db);
        kv_held_list(journal->held, family, from, to, list);
    }
    (void)pthread_mutex_unlock(&journal->mutex);
    if (is_held(store, family))
        kv_rows_list_sort(list);
    return list;
}

static bool value_of(const struct kv_row *row, bool is_alone, struct buf **ret_value)
{
    *ret_value = row == NULL || row->is_deleted ? NULL : kv_row_value(row);
    return row != NULL || is_alone;
}

bool kv_journal_get(const struct kv_store *store, const struct kv_moment *moment, unsigned family,
                    struct slice key, struct buf **ret_value)
{
    if (!kv_journal_may_have(store, family) || (moment != NULL && moment->rows == NULL))
        return false;
    struct kv_journal *journal = kv_journal_of(store);
    bool is_alone = store->is_short_lived[family];
    if (moment != NULL) {
        size_t at = kv_rows_list_find(moment->rows, family, key);
        const struct kv_row *row = at < moment->rows->count ? moment->rows->rows[at] : NULL;
        bool is_it = row != NULL && row->family == family && slice_equal(kv_row_key(row), key);
        return value_of(is_it ? row : NULL, is_alone, ret_value);
    }
    (void)pthread_mutex_lock(&journal->mutex);
    bool is_known = is_held(store, family)
                        ? kv_held_get(journal->held, family, key, ret_value)
                        : value_of(kv_rows_get(journal->rows, family, key), is_alone, ret_value);
    (void)pthread_mutex_unlock(&journal->mutex);
    return is_known;
}

/* ---- a group ---- */

void kv_journal_add(struct kv_store *store, const struct kv_op *op)
{
    struct kv_journal *journal = kv_journal_of(store);
    if (journal->added_count == journal->added_capacity) {
        journal->added_capacity = journal->added_capacity == 0 ? 64 : journal->added_capacity * 2;
        journal->added =
            mem_realloc(journal->added, journal->added_capacity * sizeof(struct kv_op *));
    }
    journal->added[journal->added_count++] = op;
}

/* Only the writing thread changes rows, so it reads them without the mutex. */
void kv_journal_note_payload(struct kv_store *store, const struct buf *payload)
{
    struct kv_journal *journal = kv_journal_of(store);
    if (journal == NULL || payload->length < COPY_BYTES_MIN)
        return;
    const struct kv_row *row = kv_rows_with_payload(journal->rows, payload);
    if (row == NULL)
        return;
    size_t length = 0;
    (void)rocksdb_writebatch_data(store->batch, &length);
    if (journal->copy_count == journal->copy_capacity) {
        journal->copy_capacity = journal->copy_capacity == 0 ? 64 : journal->copy_capacity * 2;
        journal->copies =
            mem_realloc(journal->copies, journal->copy_capacity * sizeof *journal->copies);
    }
    journal->copies[journal->copy_count++] = (struct kv_journal_copy){
        .at = length - payload->length, .length = (uint32_t)payload->length, .place = row->place};
}

void kv_journal_note_new(struct kv_store *store)
{
    struct kv_journal *journal = kv_journal_of(store);
    if (journal == NULL)
        return;
    if (journal->new_count == journal->new_capacity) {
        journal->new_capacity = journal->new_capacity == 0 ? 64 : journal->new_capacity * 2;
        journal->news = mem_realloc(journal->news, journal->new_capacity * sizeof *journal->news);
    }
    journal->news[journal->new_count++] = rocksdb_writebatch_count(store->batch);
}

void kv_journal_clear(struct kv_store *store)
{
    struct kv_journal *journal = kv_journal_of(store);
    if (journal == NULL)
        return;
    journal->added_count = 0;
    journal->copy_count = 0;
    journal->new_count = 0;
}

/* Takes the group into the body of a record. Rows that it puts are returned, for apply. */
static struct kv_row **encode(struct kv_journal *journal, rocksdb_writebatch_t *batch,
                              size_t added_count, size_t copy_count)
{
    struct kv_row **rows = mem_calloc(added_count + 1, sizeof *rows);
    kv_journal_body_begin(&journal->body, added_count);
    for (size_t i = 0; i < added_count; i++) {
        const struct kv_op *op = journal->added[i];
        uint64_t place = kv_journal_body_add(&journal->body, op->kind, op->family, op->key,
                                             op->value, buf_slice(op->payload));
        if (op->kind != KV_OP_PUT)
            continue;
        rows[i] = kv_row_new(op->family, op->key, op->value, op->payload);
        rows[i]->place = place;
    }
    size_t length = 0;
    const char *bytes = rocksdb_writebatch_data(batch, &length);
    kv_journal_body_end(&journal->body, slice_of(bytes, length), journal->copies, copy_count);
    return rows;
}

static void apply(struct kv_journal *journal, struct kv_row **rows, size_t count, uint64_t place)
{
    for (size_t i = 0; i < count; i++) {
        const struct kv_op *op = journal->added[i];
        switch (op->kind) {
        case KV_OP_PUT:
            rows[i]->place += place;
            kv_rows_put(journal->rows, rows[i]);
            rows[i] = NULL;
            break;
        case KV_OP_DELETE:
        case KV_OP_SINGLE_DELETE:
            kv_rows_remove(journal->rows, op->family, op->key);
            break;
        case KV_OP_DELETE_RANGE:
            kv_rows_remove_range(journal->rows, op->family, op->key, op->value);
            break;
        }
    }
}

/* Nothing from before the current segment is only in memory. */
static bool has_written_out(const struct kv_store *store)
{
    uint64_t waiting = 0;
    for (unsigned i = 0; i <= store->family_count; i++)
        if (rocksdb_property_int_cf(
                store->db, i == store->family_count ? store->default_family : store->families[i],
                "rocksdb.num-immutable-mem-table", &waiting) != 0 ||
            waiting > 0)
            return false;
    return true;
}

/* Whenever RocksDB may write out rows that it was just given. It does so while it writes tables,
 * too: if the disk was full, it writes out all that it has as soon as there is room. */
static bool must_sync(const struct kv_store *store, struct kv_journal *journal)
{
    if (journal->is_flushing)
        journal->is_flushing = !has_written_out(store);
    return journal->is_flushing || journal->small_buffers > 0 || atomic_load(&store->guards) > 0;
}

static void note_figures(struct kv_journal *journal)
{
    atomic_store_explicit(&journal->figures.segments, journal_segments(journal->log),
                          memory_order_relaxed);
    atomic_store_explicit(&journal->figures.written_bytes, journal_written_bytes(journal->log),
                          memory_order_relaxed);
}

struct kv_store_journal kv_store_journal(const struct kv_store *store)
{
    struct kv_journal *journal = kv_journal_of(store);
    if (journal == NULL)
        return (struct kv_store_journal){0};
    return (struct kv_store_journal){
        .segments = atomic_load_explicit(&journal->figures.segments, memory_order_relaxed),
        .written_bytes =
            atomic_load_explicit(&journal->figures.written_bytes, memory_order_relaxed),
        .replayed_bytes = journal->figures.replayed_bytes,
        .replay_us = journal->figures.replay_us,
    };
}

static enum err write_group(struct kv_store *store, rocksdb_writebatch_t *batch, bool has_group,
                            bool sync, char *ret_text, size_t text_size)
{
    struct kv_journal *journal = kv_journal_of(store);
    size_t added_count = has_group ? journal->added_count : 0;
    int batch_count = rocksdb_writebatch_count(batch);
    struct kv_row **rows = encode(journal, batch, added_count, has_group ? journal->copy_count : 0);
    uint64_t place = 0;
    enum err err = ERR_OK;
    if (added_count > 0 || batch_count > 0)
        err = journal_append(journal->log, slice_of(journal->body.bytes, journal->body.length),
                             &place);
    if (err == ERR_OK && (sync || must_sync(store, journal)))
        err = journal_sync(journal->log);
    note_figures(journal);
    if (err == ERR_OK) {
        size_t length = 0;
        const char *bytes = rocksdb_writebatch_data(batch, &length);
        journal->table_bytes += length + (uint64_t)batch_count * ROW_BYTES;
        (void)pthread_mutex_lock(&journal->mutex);
        if (batch_count > 0)
            err = kv_journal_apply(store, slice_of(bytes, length),
                                   has_group ? journal->new_count : 0, ret_text, text_size);
        apply(journal, rows, added_count, place);
        (void)pthread_mutex_unlock(&journal->mutex);
        if (err == ERR_OK && kv_journal_holds_much(journal))
            err = kv_journal_hand_over(store, ret_text, text_size);
    } else if (ret_text != NULL) {
        text_format(ret_text, text_size, "the journal cannot be written: %s", err_text(err));
    }
    for (size_t i = 0; i < added_count; i++)
        kv_row_unref(rows[i]);
    mem_free(rows);
    return err;
}

enum err kv_journal_write(struct kv_store *store, rocksdb_writebatch_t *batch, bool has_group,
                          bool sync, char *ret_text, size_t text_size)
{
    struct kv_journal *journal = kv_journal_of(store);
    (void)pthread_mutex_lock(&journal->writing);
    enum err err = write_group(store, batch, has_group, sync, ret_text, text_size);
    (void)pthread_mutex_unlock(&journal->writing);
    return err;
}

enum err kv_journal_sync(struct kv_store *store)
{
    struct kv_journal *journal = kv_journal_of(store);
    if (journal == NULL || journal->log == NULL)
        return ERR_OK;
    (void)pthread_mutex_lock(&journal->writing);
    enum err err = journal_sync(journal->log);
    (void)pthread_mutex_unlock(&journal->writing);
    return err;
}

/* RocksDB writes small buffers out by itself. One family at a time, for each costs it some syncs of
 * its own files; where that fails everything goes on being synced until it succeeds. */
static void enlarge_buffer(struct kv_store *store, struct kv_journal *journal)
{
    char bytes[32];
    const char *const name = "write_buffer_size";
    const char *const value =
        text_format(bytes, sizeof bytes, "%llu", (unsigned long long)KV_JOURNAL_BUFFER_BYTES);
    char *message = NULL;
    rocksdb_set_options_cf(store->db, store->families[journal->small_buffers - 1], 1, &name, &value,
                           &message);
    if (message == NULL && --journal->small_buffers == 0)
        journal->is_flushing = true; /* perhaps */
    rocksdb_free(message);
}

enum err kv_journal_rest(struct kv_store *store, bool *ret_more)
{
    struct kv_journal *journal = kv_journal_of(store);
    *ret_more = false;
    if (journal == NULL || journal->log == NULL)
        return ERR_OK;
    (void)pthread_mutex_lock(&journal->writing);
    enum err err = journal_mark(journal->log);
    if (err == ERR_OK && journal->small_buffers > 0)
        enlarge_buffer(store, journal);
    *ret_more = journal->small_buffers > 0;
    (void)pthread_mutex_unlock(&journal->writing);
    return err == ERR_NO_SPACE ? ERR_OK : err; /* it is latched: the next write tells */
}

/* Counted before anybody looks for a journal: one that begins meanwhile heeds it. */
bool kv_journal_guard(struct kv_store *store)
{
    (void)atomic_fetch_add(&store->guards, 1);
    return atomic_load(&store->journal) == NULL || kv_journal_sync(store) == ERR_OK;
}

void kv_journal_unguard(struct kv_store *store)
{
    struct kv_journal *journal = kv_journal_of(store);
    if (journal != NULL) {
        (void)pthread_mutex_lock(&journal->writing);
        journal->is_flushing = true; /* perhaps */
        (void)pthread_mutex_unlock(&journal->writing);
    }
    (void)atomic_fetch_sub(&store->guards, 1);
}

/* ---- segments ---- */

const char *kv_journal_directory(const struct kv_store *store, struct text *path)
{
    text_init(path);
    text_append(path, "%s/journal", store->directory);
    return text_cstr(path);
}

uint64_t kv_journal_segment_bytes(const struct kv_store *store)
{
    uint64_t total = 0;
    uint64_t available = 0;
    uint64_t bytes = store->table_bytes_max;
    if (host_disk_space(store->directory, &total, &available) == ERR_OK &&
        bytes > total / SEGMENTS_PER_DISK)
        bytes = total / SEGMENTS_PER_DISK;
    return bytes < SEGMENT_BYTES_MIN ? SEGMENT_BYTES_MIN : bytes;
}

enum err kv_journal_begin_segment(struct kv_store *store, struct kv_journal *journal,
                                  uint64_t oldest)
{
    PRE(kv_held_bytes(journal->held) == 0);
    struct kv_rows_list *list = kv_rows_list_all(journal->rows);
    uint64_t *places = mem_calloc(list->count + 1, sizeof *places);
    kv_journal_body_begin(&journal->body, list->count);
    for (size_t i = 0; i < list->count; i++) {
        const struct kv_row *row = list->rows[i];
        places[i] = kv_journal_body_add(&journal->body, KV_OP_PUT, row->family, kv_row_key(row),
                                        slice_of(row->bytes + row->key_length, row->value_length),
                                        buf_slice(row->payload));
    }
    kv_journal_body_end(&journal->body, slice_of(NULL, 0), NULL, 0);
    uint64_t place = 0;
    enum err err = journal_begin(journal->log, oldest,
                                 slice_of(journal->body.bytes, journal->body.length), &place);
    for (size_t i = 0; i < list->count && err == ERR_OK; i++)
        list->rows[i]->place = place + places[i];
    mem_free(places);
    kv_rows_list_free(list);
    note_figures(journal);
    uint64_t segment_bytes = kv_journal_segment_bytes(store);
    journal->turn_at = journal_written_bytes(journal->log) +
                       (err == ERR_OK ? segment_bytes : segment_bytes / AGAIN_SHARE);
    return err;
}

enum err kv_journal_flush(struct kv_store *store, bool wait, char *ret_text, size_t text_size)
{
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    rocksdb_flushoptions_set_wait(options, wait);
    char *message = NULL;
    rocksdb_flush_cf(store->db, options, store->default_family, &message);
    for (unsigned i = 0; i < store->family_count && message == NULL; i++)
        rocksdb_flush_cf(store->db, options, store->families[i], &message);
    rocksdb_flushoptions_destroy(options);
    return kv_rocksdb_take_err(message, ERR_DISK_LOST, ret_text, text_size);
}

/* All that the journal has goes to tables. */
static enum err write_out(struct kv_store *store, struct kv_journal *journal, bool wait,
                          char *ret_text, size_t text_size)
{
    enum err err = journal_sync(journal->log);
    journal->is_flushing = true;
    if (err == ERR_OK)
        err = kv_journal_hand_over(store, ret_text, text_size);
    return err == ERR_OK ? kv_journal_flush(store, wait, ret_text, text_size) : err;
}

static enum err turn(struct kv_store *store, struct kv_journal *journal, char *ret_text,
                     size_t text_size)
{
    if (!kv_headroom_claim_flush(store)) { /* the segment goes on until the tables fit */
        journal->table_bytes = 0;
        journal->turn_at =
            journal_written_bytes(journal->log) + kv_journal_segment_bytes(store) / AGAIN_SHARE;
        return ERR_OK;
    }
    if (has_written_out(store))
        journal->needed = journal_segment(journal->log);
    enum err err = write_out(store, journal, false, ret_text, text_size);
    if (err != ERR_OK)
        return err == ERR_BUSY ? ERR_OK : err; /* it has too many tables: with a later group */
    journal->table_bytes = 0;
    err = kv_journal_begin_segment(store, journal, journal->needed);
    /* The last segment goes on meanwhile. */
    if (err == ERR_NO_SPACE || err == ERR_SHORTAGE)
        return ERR_OK;
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "the journal cannot go on: %s", err_text(err));
    return err;
}

enum err kv_journal_turn(struct kv_store *store, char *ret_text, size_t text_size)
{
    struct kv_journal *journal = kv_journal_of(store);
    if (journal == NULL || journal->log == NULL)
        return ERR_OK;
    (void)pthread_mutex_lock(&journal->writing);
    enum err err = ERR_OK;
    if (journal->table_bytes >= store->table_bytes_max ||
        journal_written_bytes(journal->log) >= journal->turn_at)
        err = turn(store, journal, ret_text, text_size);
    (void)pthread_mutex_unlock(&journal->writing);
    return err;
}

enum err kv_journal_settle(struct kv_store *store, char *ret_text, size_t text_size)
{
    struct kv_journal *journal = kv_journal_of(store);
    (void)pthread_mutex_lock(&journal->writing);
    enum err err = journal_sync(journal->log);
    if (err == ERR_OK && !kv_headroom_claim_flush(store)) {
        err = ERR_NO_SPACE;
        if (ret_text != NULL)
            text_format(ret_text, text_size,
                        "there is no space for SST files; the journal keeps the newest updates");
    }
    if (err == ERR_OK)
        err = write_out(store, journal, true, ret_text, text_size);
    if (err == ERR_OK) {
        journal->table_bytes = 0;
        journal->needed = journal_segment(journal->log);
        /* Without room for the next one, a start does again what the last one says. */
        err = kv_journal_begin_segment(store, journal, 0);
        err = err == ERR_NO_SPACE || err == ERR_SHORTAGE ? ERR_OK : err;
    }
    (void)pthread_mutex_unlock(&journal->writing);
    return err;
}
