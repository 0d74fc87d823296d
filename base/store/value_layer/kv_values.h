/* The value layer: in families that ask for it, large values go to the value log
 * (base/store/value_log/value_log.h), and the record holds a pointer. Such a value is written once,
 * and compactions never copy it. Only for base/store.
 *
 * In a family with external_min_bytes the log has whole values. In a *divided* family (head_bytes
 * or has_heirs) it has their rests, and the records keep the heads (base/kv.h).
 *
 * A write is kv_values_stage for each operation, kv_values_sync, kv_journal_commit and
 * kv_values_finish, in this order: a pointer that survives a crash has its data.
 *
 * Reads are for any thread. The rest is for the one writing thread. */
#ifndef CATENA_BASE_STORE_KV_VALUES_H
#define CATENA_BASE_STORE_KV_VALUES_H

#include "base/store/journal_layer/kv_journal.h"
#include "base/store/value_log/value_log.h"

struct kv_reclaim;
struct kv_values;
struct kv_values_record;
struct kv_values_disk;

/* In the family that holds the counts of segments, the keys from this one on are the layer's. */
#define KV_VALUES_COUNTS_KEY "\xffvalues/"

/* ---- opening ---- */

struct kv_values_options {
    /* Payloads from this size go to the value log. 0: the family is not one of this layer's. */
    uint64_t external_min_bytes[KV_FAMILIES_MAX];
    kv_head_bytes_fn *head_bytes[KV_FAMILIES_MAX]; /* these two: as in kv_store_family */
    bool has_heirs[KV_FAMILIES_MAX];
    uint64_t segment_bytes;                /* as in value_log_options */
    const struct value_log_system *system; /* as in value_log_options */
    const char *read_only_log;             /* not NULL: its directory; nothing is ever written */
    bool has_counts_family;
    unsigned counts_family; /* see kv_store_family.holds_counts */

    struct kv_rocksdb *db;
    struct kv_headroom *headroom;
    struct kv_journal *journal;
    struct kv_reclaim *reclaim;
};

/* Checks the record format of every family, and loads or counts what the records point to.
 * *ret_values is NULL if no family is one of this layer's. Errors as kv_store_open. */
enum err kv_values_open(const struct kv_values_options *options, struct kv_values **ret_values,
                        char *ret_text, size_t text_size);
/* Does not use the layers below. NULL is allowed. */
void kv_values_close(struct kv_values *values);
/* As value_log_tell_lost, value_log_stats and value_log_live_bytes. */
void kv_values_report_lost(const struct kv_values *values, char *ret_text, size_t text_size);
struct value_log_stats kv_values_stats(const struct kv_values *values);
uint64_t kv_values_live_bytes(const struct kv_values *values);
uint64_t kv_values_scanned_records(const struct kv_values *values);

/* As kv_store_upgrade and kv_store_is_upgraded. */
enum err kv_values_upgrade(struct kv_values *values, char *ret_text, size_t text_size);
bool kv_values_is_upgraded(const struct kv_values *values);
/* Writes the setting of an external family's format again, and the marker that goes with it, where
 * damage has taken one. `may_be_upgraded` decides if both are lost. Errors as for writing. */
enum err kv_values_restore_format(struct kv_rocksdb *db, unsigned family, bool is_marked,
                                  bool may_be_upgraded, char *ret_text, size_t text_size);

/* The family has external_min_bytes. In these three, `values` may be NULL: the answer is no. */
bool kv_values_has(const struct kv_values *values, unsigned family);
/* That, or it is divided: its records may hold pointers. */
bool kv_values_reads(const struct kv_values *values, unsigned family);
/* It is divided and the store is upgraded. For the writing thread. */
bool kv_values_writes_divided(const struct kv_values *values, unsigned family);

/* ---- reading ---- */

/* While a reader is open, the values that records pointed to at any time since stay on disk. So it
 * is opened before those records are read. */
struct kv_values_reader {
    struct kv_values *values;
    struct value_reader registration;
    uint8_t *value; /* the value that was read last */
    size_t value_capacity;
    bool is_value_corrupt; /* the last ERR_CORRUPT was of a value, and its record is intact */
};

void kv_values_reader_open(struct kv_values_reader *reader, struct kv_values *values);
void kv_values_reader_close(struct kv_values_reader *reader);
/* The value that a stored record stands for. Valid until the next call, and as long as `row`.
 * Errors as value_log_read. */
enum err kv_values_resolve(struct kv_values_reader *reader, unsigned family, struct slice key,
                           struct slice row, struct slice *ret_value);
/* As kv_get. `view` NULL reads the newest state; else the caller has had a reader open since before
 * the view. */
enum err kv_values_get(struct kv_values *values, const struct kv_journal_view *view,
                       unsigned family, struct slice key, struct buf **ret_value);
/* The value that a stored record stands for. The caller has been inside the value log since before
 * it read `row`. Errors as value_log_read or value_log_read_cached, by `patience`. */
enum err kv_values_follow(struct kv_values *values, unsigned family, struct slice key,
                          struct buf *row, enum value_patience patience, struct buf **ret_value);
/* The head of the value that a stored record stands for; it points into `row`. ERR_CORRUPT. */
enum err kv_values_head(const struct kv_values *values, unsigned family, struct slice row,
                        struct slice *ret_head, struct kv_rest *ret_rest);
/* Whether a stored record can be decoded and points into the log. */
bool kv_values_points(const struct kv_values *values, unsigned family, struct slice key,
                      struct slice row, struct kv_values_record *ret_record);
struct value_log *kv_values_log(struct kv_values *values);
/* As kv_headroom_claim, for work that appends so many bytes to the log. */
bool kv_values_claim(struct kv_values *values, uint64_t bytes);
/* As kv_store_place. */
bool kv_values_place(struct kv_values *values, unsigned family, struct slice key,
                     struct value_place *ret_place);
/* As kv_store_request_run. */
void kv_values_request_run(struct kv_values *values, unsigned family, const struct slice *keys,
                           size_t count);
/* As kv_store_read_part. */
struct buf *kv_values_read_part(struct kv_values *values, unsigned family, struct slice key,
                                uint32_t offset, uint32_t length);

/* ---- writing ---- */

/* Appends a large value to the log, and stages the record in the journal layer. The operation stays
 * valid until kv_values_finish. Errors as value_log_append, or of reading the old records. */
enum err kv_values_stage(struct kv_values *values, const struct kv_op *op);
/* The same where kv_values_writes_divided. */
enum err kv_values_stage_divided(struct kv_values *values, const struct kv_op *op);
/* Puts what the staged records point to on stable storage, and stages the counts of their segments.
 * Errors as value_log_sync. */
enum err kv_values_sync(struct kv_values *values);
/* Ends every write, also a failed or discarded one: counts its changes or forgets them. `err` is
 * its result; has_written: the commit was attempted. Returns the bytes that it had appended. */
uint64_t kv_values_finish(struct kv_values *values, enum err err, bool has_written,
                          bool was_synced);

/* ---- disk space; for any thread ---- */

/* NULL: the log shares the file system of the records. `values` may be NULL. */
struct kv_values_disk *kv_values_own_disk(const struct kv_values *values);
/* As kv_store_set_values_share and kv_store_tend. */
void kv_values_set_disk_share(struct kv_values *values, unsigned share);
void kv_values_tend(struct kv_values *values);

/* ---- moving values out of their records; nothing is staged; errors as kv_store_collect ---- */

/* Moves the values of recent puts, if there are enough or a flush is next. Adds to *appended. */
enum err kv_values_move(struct kv_values *values, bool is_flush_next, uint64_t *appended,
                        char *ret_text, size_t text_size);
/* One step through the records from before the upgrade. It resumes after a restart. */
enum err kv_values_convert(struct kv_values *values, uint64_t bytes_max, bool *ret_more,
                           char *ret_text, size_t text_size);

/* ---- garbage collection; nothing is staged ---- */

/* After a write that has appended so many bytes: collects in proportion, if that cannot wait. */
enum err kv_values_collect_after(struct kv_values *values, uint64_t appended, char *ret_text,
                                 size_t text_size);
/* One step of the work for idle times, as kv_store_collect. */
enum err kv_values_idle(struct kv_values *values, uint64_t bytes_max, bool *ret_more,
                        char *ret_text, size_t text_size);

#endif
