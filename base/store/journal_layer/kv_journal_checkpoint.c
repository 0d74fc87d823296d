/* Checkpoints: RocksDB flushes what the journal has, and a new segment begins. */
#include "base/contract.h"
#include "base/store/journal_layer/kv_journal_internal.h"
#include "base/store/journal_layer/kv_vital.h"
#include "base/store/rocksdb/kv_witness.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/space/kv_space.h"
#include "base/text.h"

enum {
    SEGMENTS_PER_DISK = 64, /* at least */
    SEGMENT_BYTES_MIN = 1 << 20,
    AGAIN_SHARE = 8,      /* of a segment, until the next one is tried again */
    LAG_SEGMENTS_MAX = 3, /* behind which flushes may be before a checkpoint waits for its own */
};

uint64_t kv_journal_segment_bytes(const struct kv_journal *journal)
{
    uint64_t total = kv_space_sizing_bytes(kv_rocksdb_directory(journal->db));
    uint64_t bytes = kv_rocksdb_write_buffer_bytes(journal->db);
    if (bytes > total / SEGMENTS_PER_DISK)
        bytes = total / SEGMENTS_PER_DISK;
    return bytes < SEGMENT_BYTES_MIN ? SEGMENT_BYTES_MIN : bytes;
}

static enum err begin_segment(struct kv_journal *journal, uint64_t oldest)
{
    PRE(kv_held_bytes(journal->held) == 0);
    /* Segments are about to go. The journal has the writes of every flush that is listed later. */
    if (journal->is_on_disk || is_active(journal))
        kv_witness_record_manifest(kv_rocksdb_directory(journal->db));
    kv_bases_clear(journal->bases);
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
    publish_stats(journal);
    uint64_t segment_bytes = kv_journal_segment_bytes(journal);
    journal->checkpoint_at = journal_written_bytes(journal->log) +
                             (err == ERR_OK ? segment_bytes : segment_bytes / AGAIN_SHARE);
    return err;
}

/* The vital records are read first: if a corrupt block hides some, the last segment has to stay the
 * newest, or the rebuild could not use their copy. A journal that is not valid yet gets no copy,
 * because another attempt would give its segment the same number. */
enum err kv_journal_begin_segment(struct kv_journal *journal, uint64_t oldest)
{
    struct kv_rocksdb_batch vital;
    bool has_vital = false;
    enum err err = ERR_OK;
    kv_rocksdb_batch_init(&vital, journal->db);
    for (unsigned i = 0; i < KV_FAMILIES_MAX && (journal->is_on_disk || is_active(journal)); i++)
        for (const char *const *prefix = journal->options.vital[i];
             prefix != NULL && *prefix != NULL && err == ERR_OK; prefix++) {
            has_vital = true;
            err = kv_vital_collect(&vital, i, *prefix);
        }
    if (err == ERR_OK)
        err = begin_segment(journal, oldest);
    if (err == ERR_OK && has_vital)
        kv_vital_write(kv_rocksdb_directory(journal->db), journal_segment(journal->log),
                       kv_rocksdb_batch_encoded(&vital));
    kv_rocksdb_batch_release(&vital);
    return err;
}

/* Without space or a descriptor for it, the last segment goes on, and a start replays more. */
static enum err next_segment(struct kv_journal *journal, uint64_t oldest, char *ret_text,
                             size_t text_size)
{
    enum err err = kv_journal_begin_segment(journal, oldest);
    if (err == ERR_NO_SPACE || err == ERR_SHORTAGE)
        return ERR_OK;
    return explain(err, "cannot go on", ret_text, text_size);
}

/* All that the journal has goes to tables. */
static enum err write_out(struct kv_journal *journal, bool wait, char *ret_text, size_t text_size)
{
    enum err err = explain(journal_sync(journal->log), "cannot be synced", ret_text, text_size);
    journal->is_flushing = true;
    if (err == ERR_OK)
        err = kv_journal_hand_over(journal, ret_text, text_size);
    return err == ERR_OK ? kv_rocksdb_flush_all(journal->db, wait, ret_text, text_size) : err;
}

static enum err checkpoint(struct kv_journal *journal, char *ret_text, size_t text_size)
{
    if (!kv_headroom_claim_flush(journal->headroom, kv_held_bytes(journal->held))) {
        /* The segment goes on until the tables fit. */
        journal->table_bytes = 0;
        journal->checkpoint_at =
            journal_written_bytes(journal->log) + kv_journal_segment_bytes(journal) / AGAIN_SHARE;
        return ERR_OK;
    }
    if (!kv_rocksdb_is_flushing(journal->db))
        journal->needed = journal_segment(journal->log);
    /* On a slow disk a flush runs at every checkpoint, and no segment would ever be removed. */
    bool must_wait = journal_segment(journal->log) - journal->needed >= LAG_SEGMENTS_MAX;
    enum err err = write_out(journal, must_wait, ret_text, text_size);
    if (err != ERR_OK)
        return err == ERR_BUSY ? ERR_OK : err; /* it has too many tables: with a later group */
    if (must_wait)
        journal->needed = journal_segment(journal->log);
    journal->table_bytes = 0;
    return next_segment(journal, journal->needed, ret_text, text_size);
}

bool kv_journal_is_checkpoint_due(struct kv_journal *journal)
{
    if (!is_active(journal) || journal->is_read_only)
        return false;
    (void)pthread_mutex_lock(&journal->writing);
    bool is_due = journal->table_bytes >= kv_rocksdb_write_buffer_bytes(journal->db) ||
                  journal_written_bytes(journal->log) >= journal->checkpoint_at;
    (void)pthread_mutex_unlock(&journal->writing);
    return is_due;
}

enum err kv_journal_checkpoint_if_due(struct kv_journal *journal, char *ret_text, size_t text_size)
{
    if (!kv_journal_is_checkpoint_due(journal))
        return ERR_OK;
    (void)pthread_mutex_lock(&journal->writing);
    enum err err = checkpoint(journal, ret_text, text_size);
    (void)pthread_mutex_unlock(&journal->writing);
    return err;
}

/* A checkpoint that waits for the flush, so that only the new segment is needed. */
static enum err full_checkpoint(struct kv_journal *journal, char *ret_text, size_t text_size)
{
    (void)pthread_mutex_lock(&journal->writing);
    enum err err = explain(journal_sync(journal->log), "cannot be synced", ret_text, text_size);
    if (err == ERR_OK &&
        !kv_headroom_claim_flush(journal->headroom, kv_held_bytes(journal->held))) {
        err = ERR_NO_SPACE;
        if (ret_text != NULL)
            text_format(ret_text, text_size,
                        "there is no space for SST files; the WAL keeps the newest writes");
    }
    if (err == ERR_OK)
        err = write_out(journal, true, ret_text, text_size);
    if (err == ERR_OK) {
        journal->table_bytes = 0;
        journal->needed = journal_segment(journal->log);
        err = next_segment(journal, 0, ret_text, text_size);
    }
    journal_trim(journal->log);
    (void)pthread_mutex_unlock(&journal->writing);
    return err;
}

enum err kv_journal_flush(struct kv_journal *journal, char *ret_text, size_t text_size)
{
    if (is_active(journal))
        return full_checkpoint(journal, ret_text, text_size);
    enum err err = ERR_OK;
    for (unsigned i = 0; i < kv_rocksdb_family_count(journal->db) && err == ERR_OK; i++)
        err = kv_rocksdb_flush(journal->db, i, ret_text, text_size);
    if (err == ERR_OK)
        kv_witness_record_manifest(kv_rocksdb_directory(journal->db));
    return err;
}
