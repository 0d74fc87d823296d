/* The state of the value layer. Only for this folder. */
#ifndef CATENA_BASE_STORE_KV_VALUES_INTERNAL_H
#define CATENA_BASE_STORE_KV_VALUES_INTERNAL_H

#include "base/store/value_layer/kv_values.h"
#include "base/store/value_layer/kv_values_counts.h"
#include "base/store/value_layer/kv_values_row.h"

struct kv_values {
    struct kv_rocksdb *db;
    struct kv_headroom *headroom;
    struct kv_journal *journal;
    struct kv_rocksdb_batch *batch; /* the journal layer's staged batch */
    struct kv_reclaim *reclaim;

    struct kv_values_counts counts;
    uint64_t scanned_records; /* that the start has read to count their pointers */

    struct kv_values_disk *disk; /* NULL: the log is on the file system of the records */
    _Atomic unsigned disk_share; /* as kv_store_set_values_share */

    uint64_t debt_bytes;      /* garbage that past writes have yet to collect */
    uint64_t seen_live_bytes; /* after the last write */
    bool is_loaded;           /* values were written or deleted since the last idle step */

    struct value_log *log;
    uint64_t external_min_bytes[KV_FAMILIES_MAX];
    struct kv_values_group *group; /* what the staged write changes */
    /* A write has failed, so it is not known what the records on disk point to: no segment is
     * removed any more. */
    bool is_frozen;
    bool is_upgraded; /* see kv_store_upgrade */
};

/* ---- kv_values_space.c ---- */

/* The log is open, in this directory. */
void kv_values_space_open(struct kv_values *values, const char *directory);
/* As kv_headroom_claim, for work that appends so many bytes to the log. */
bool kv_values_claim(struct kv_values *values, uint64_t bytes);
/* As kv_reclaim_share, for the file system of the log. */
unsigned kv_values_share(const struct kv_values *values);

/* ---- kv_values_format.c ---- */

/* Checks that every family has the record format that the options ask for. */
enum err kv_values_check_formats(const struct kv_values_options *options, bool *ret_is_upgraded,
                                 char *ret_text, size_t text_size);

/* ---- kv_values_read.c ---- */

/* Whether the key's record is there and a pointer. Errors as for writing. */
enum err kv_values_look_up(struct kv_values *values, unsigned family, struct slice key,
                           bool *ret_is_pointer, struct value_pointer *ret_pointer);

/* ---- kv_values_group.c ---- */

struct kv_values_group *kv_values_group_new(void);
void kv_values_group_free(struct kv_values_group *group);
/* Stages a record that holds this pointer. */
void kv_values_stage_pointer(struct kv_values *values, unsigned family, struct slice key,
                             const struct value_pointer *pointer);

#endif
