/* The store interface of base/kv.h over RocksDB and the layers above it (README.md).
 *
 * Reads (the interface, iterators) from any thread; kv_store_write from one thread at a time.
 * Memory is bounded by the options: cache_bytes for blocks, twice the sum of the families' write
 * buffers, and open_files_max table readers. Every block and log record carries a checksum
 * that is verified on reading. RocksDB's error strings become `enum err` in kv_rocksdb_err.c.
 *
 * A family with external_min_bytes keeps its large values outside of RocksDB, in a value log
 * (base/store/value_log/value_log.h) in the directory "values" of the database: such a value is
 * written once, its row holds a pointer. Nobody above notices. */
#ifndef CATENA_BASE_STORE_KV_STORE_H
#define CATENA_BASE_STORE_KV_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/kv.h"

struct kv_store;
struct journal_system;
struct value_log_system;
struct value_place;
struct value_log;
struct value_sweep;

struct kv_store_family {
    const char *name;
    unsigned bloom_bits;         /* per key; 0 = no filter (families that are only scanned) */
    uint64_t write_buffer_bytes; /* 0 = 16 MiB */
    /* A row is often written beside the last one whose key begins with the same so many bytes, and
     * such beginnings are few: writing it costs less; 0 = no.
     * Only for a family in which no release has ever written a range tombstone: RocksDB 7.8 mixes
     * up the places of rows and tombstones when it reads such a log. */
    unsigned place_key_bytes;
    /* Rows are deleted by KV_OP_SINGLE_DELETE and in ranges only, never by KV_OP_DELETE. */
    bool single_deletes;
    /* Most rows are deleted soon: with a journal they live in memory and there. Not together with
     * external_min_bytes. */
    bool short_lived;
    /* Most rows are small and soon replaced: with a journal RocksDB gets only some of their
     * versions. Not together with single_deletes, short_lived or external_min_bytes. */
    bool often_replaced;
    /* Rows are mostly read soon after they were written: with a journal the newest ones are kept at
     * hand, in a quarter of cache_bytes. Not together with the two above or external_min_bytes. */
    bool read_soon;
    /* After kv_store_upgrade the store keeps the live bytes of its segments here, so that opening
     * it scans no records. The keys that begin with the byte 0xff are then the store's. For at most
     * one family, without single_deletes, short_lived or external_min_bytes. */
    bool holds_counts;
    /* The family can hold much: kv_store_reclaim gets the space of its deleted records back. Each
     * deletion then costs a read. */
    bool reclaimed;
    /* Puts with a payload from this size go to the value log; 0 = none do, and the rows have
     * another format: a family keeps its choice between 0 and not 0 for ever. */
    uint64_t external_min_bytes;
    /* After kv_store_upgrade, records keep only the heads of their values, and the rests go to the
     * value log (D79). No value may begin with 0xfe or 0xff. Only beside a family with
     * external_min_bytes; not together with that, single_deletes or short_lived. */
    kv_head_bytes_fn *head_bytes;
    /* With short_lived: kv_batch_name_heir is honoured for heirs in families with head_bytes. No
     * value may begin with 0xfe or 0xff. */
    bool has_heirs;
    /* The key prefixes of a few small records without which the others are of no use, up to a NULL.
     * A store with a journal keeps a second copy of those records, from which a rebuild restores
     * what a damaged SST file has lost. Only with often_replaced. NULL: the family has none. */
    const char *const *vital;
};

struct kv_store_options {
    const char *directory;                  /* of the database; its parent exists */
    const struct kv_store_family *families; /* index = family number of the interface */
    unsigned family_count;                  /* at most KV_FAMILIES_MAX */
    bool create;                            /* make it if absent; else ERR_NOT_FOUND */
    bool read_only;       /* changes nothing on disk; external values are rows as they lie there */
    uint64_t cache_bytes; /* shared by all families; 0 = 32 MiB */
    uint64_t wal_bytes_max;                /* write-ahead logs on disk; 0 = 128 MiB, or less */
    int open_files_max;                    /* 0 = 512, at most a quarter of the process's limit */
    uint64_t segment_bytes;                /* of the value log; 0 = as value_log.h */
    const struct value_log_system *system; /* of the value log; NULL = the kernel */
    bool journal;                          /* kv_store_begin_journal, as soon as it is open */
    bool upgrade;                          /* kv_store_upgrade, as soon as it is open */
    /* For a store that never gets a journal: it is refused if RocksDB's own log has lost a synced
     * write. Otherwise it opens as of before the damage. */
    bool has_witness;
    /* For a store with a corrupt table: RocksDB writes nothing more once a compaction has met it.
     */
    bool never_compacts;
    /* For recover/: the value log is not opened, so external values are rows as they lie there.
     * Only with never_compacts. */
    bool is_clone;
    const char *read_values; /* with read_only: values are read from the value log there */
    const struct journal_system *journal_system; /* NULL = the kernel */
};

/* ERR_OK; ERR_BUSY: another process has it open; ERR_NOT_OURS: it has other families, or rows in
 * another format;
 * ERR_NOT_FOUND, ERR_CORRUPT, ERR_NO_SPACE, ERR_ACCESS, ERR_DISK_LOST. ret_text says more (may be
 * NULL); with ERR_OK it is left as it is, or says which large values are lost. */
enum err kv_store_open(const struct kv_store_options *options, struct kv_store **ret_store,
                       char *ret_text, size_t text_size);
/* Iterators and slices are gone before. Flushes nothing: what was not synced may be lost. */
void kv_store_close(struct kv_store *store);
/* Valid until closed. Reads fail as base/system/disk_read.h says. */
struct kv kv_store_interface(struct kv_store *store);

/* Where the value of a key lies in the value log. False: elsewhere, nowhere, or a get will say what
 * is wrong. It waits until the value is in the page cache. For any thread. */
bool kv_store_place(struct kv_store *store, unsigned family, struct slice key,
                    struct value_place *ret_place);
/* Starts to load the values of at most BOUND_RUN_CHUNKS keys of one length into the page cache,
 * unless it has the first one (D227). It stops at a key without such a value. For any thread. */
void kv_store_request_run(struct kv_store *store, unsigned family, const struct slice *keys,
                          size_t count);
/* Reads `length` bytes of such a value, or fewer at its end. The caller owns them and must verify
 * them: the store does not. NULL: there are none, or as false above. For any thread. */
struct buf *kv_store_read_part(struct kv_store *store, unsigned family, struct slice key,
                               uint32_t offset, uint32_t length);

/* For value_sweep_new and value_log_meter. The store has a family with external values. */
struct value_log *kv_store_value_log(struct kv_store *store);

/* Empties the block cache, so that what is read next is verified on the disk. Any thread. */
void kv_store_drop_cache(struct kv_store *store);

/* The rows of all families as they are at one moment, for threads that look through the data beside
 * the writing one: what later writes put or delete is not seen, checksums are verified, and nothing
 * is pushed out of the block cache. While a view is open, the space of what is deleted or replaced
 * is not given back, so it is closed after minutes, not hours. Any thread may open one and use it;
 * one that is shared is closed when all are done. Without values, walks over a family with external
 * ones give its keys, and nothing that means anything as their values: large ones are not read. */
struct kv_store_view;
struct kv_store_view *kv_store_view_open(struct kv_store *store, bool has_values);
/* Valid until the view is closed. */
struct kv kv_store_view_interface(struct kv_store_view *view);
/* From now on the view's iterators return only the heads (base/kv.h) of the values that the sweep
 * covers and that `matches` accepts, given the checksum of their rest; NULL accepts none. Values
 * that it does not cover are confirmed on the device (value_sweep_confirm). The iterators are then
 * for the sweep's thread alone, and the sweep outlives them. */
typedef bool kv_store_matches_fn(unsigned family, struct slice head, uint64_t checksum);
void kv_store_view_skip(struct kv_store_view *view, struct value_sweep *sweep,
                        kv_store_matches_fn *matches);
/* Its iterators are gone before. NULL is allowed. */
void kv_store_view_close(struct kv_store_view *view);

/* Applies the batches in order as one atomic write; with `sync` it is on stable storage when this
 * returns ERR_OK. The batches stay the caller's. ERR_NO_SPACE: nothing was applied, deletes may
 * free space. ERR_SHORTAGE: for a minute there was no file descriptor or memory; ERR_DISK_LOST,
 * ERR_CORRUPT: never retried, the process stops after each. */
enum err kv_store_write_many(struct kv_store *store, const struct kv_batch *const *batches,
                             size_t count, bool sync, char *ret_text, size_t text_size);
/* Returns the new number of batches, after it has added any to the end of the array. */
typedef size_t kv_store_grow_fn(void *context);
/* The same with `sync`, but the write takes further batches until `grow` adds none. The device
 * already writes the large values of the earlier ones meanwhile. */
enum err kv_store_write_growing(struct kv_store *store, const struct kv_batch *const *batches,
                                size_t count, kv_store_grow_fn *grow, void *context, char *ret_text,
                                size_t text_size);
enum err kv_store_write(struct kv_store *store, const struct kv_batch *batch, bool sync,
                        char *ret_text, size_t text_size);
/* Gives space of the value log back, in steps: removes segments that nobody needs, and moves at
 * most about bytes_max bytes of live values out of the segments with the most garbage. For the
 * writing thread when it has nothing to write (a write that appends to the value log makes a step
 * itself). *ret_more: call again, now or later. Errors as for writing; values that find no
 * space are no error, they are moved later. */
enum err kv_store_collect(struct kv_store *store, uint64_t bytes_max, bool *ret_more,
                          char *ret_text, size_t text_size);
struct kv_store_values {
    uint64_t segments;
    uint64_t bytes;
    uint64_t live_bytes;
    uint64_t pinned_bytes;    /* garbage in segments that a preserved copy shares */
    uint64_t collected_bytes; /* copied by collection since the start */
    uint64_t scanned_records; /* by the start; 0 if it found stored counts */
};
/* Of the value log; zeros without one. For any thread. */
struct kv_store_values kv_store_values(const struct kv_store *store);

/* From now on and for ever, what is written goes to a journal of the store
 * (base/store/journal/journal.h) and RocksDB keeps no log: builds that know no journal refuse the
 * store. For the writing thread; harmless if there is one. Errors as for writing: after
 * ERR_NO_SPACE and ERR_SHORTAGE nothing has changed, and it may be tried again. */
enum err kv_store_begin_journal(struct kv_store *store, char *ret_text, size_t text_size);
bool kv_store_has_journal(const struct kv_store *store);
struct kv_store_journal {
    uint64_t segments;
    uint64_t written_bytes;  /* since the start */
    uint64_t replayed_bytes; /* that the start applied */
    uint64_t replay_us;      /* how long it took */
};
/* Zeros without one. For any thread. */
struct kv_store_journal kv_store_journal(const struct kv_store *store);

/* From now on the value layer uses the formats of feature level 7, and older releases refuse the
 * store. For the writing thread; harmless the second time. ERR_BUSY: the disk is too full, nothing
 * has changed, and it may be tried again. Other errors as for writing. */
enum err kv_store_upgrade(struct kv_store *store, char *ret_text, size_t text_size);
bool kv_store_is_upgraded(const struct kv_store *store);

/* Moves what is in memory to table files (a start then reads no log). Errors as for writing; with a
 * journal, ERR_NO_SPACE may just mean that the files would not fit: the store goes on. */
enum err kv_store_flush(struct kv_store *store, char *ret_text, size_t text_size);
/* Compacts the range of a family now (empty slices: all of it): reclaims deleted ranges. */
void kv_store_compact(struct kv_store *store, unsigned family, struct slice from, struct slice to);

/* The free space below which the owner has to refuse new data, so that the store can still flush,
 * compact and take deletions. It changes with the store's files. For any thread; never waits. */
uint64_t kv_store_reserve_bytes(const struct kv_store *store);
/* What writes that replace as much as they add may take, beyond the free space, until the replaced
 * data is reclaimed: half a headroom if the ballast is whole. Below 0, so much of the free space is
 * not for them. `of_values`: on the file system of kv_store_values_disk. Any thread; never waits.
 */
int64_t kv_store_spare_bytes(const struct kv_store *store, bool of_values);
/* An SST file is rewritten once 1/share of it is garbage. The owner raises the share as the disk
 * fills up; above the default it also applies to the segments of the value log. For any thread. */
enum { KV_STORE_RECLAIM_SHARE = 4 }; /* the default, and the smallest */
void kv_store_set_reclaim_share(struct kv_store *store, unsigned share);
/* If the directory "values" is on another file system: its path, and that file system's reserve.
 * Else NULL. For any thread; never waits. */
const char *kv_store_values_disk(const struct kv_store *store, uint64_t *ret_reserve_bytes);
/* As kv_store_set_reclaim_share, for that file system. */
void kv_store_set_values_share(struct kv_store *store, unsigned share);
/* Compacts the key ranges of `reclaimed` families that hold that much garbage, as far as there is
 * space to do so; beyond that, it deletes the SST files in which nothing is live. It also compacts
 * the ranges in which iterators keep walking over tombstones (D139). Slow; from one thread at a
 * time, which may be another than the writing one. */
void kv_store_reclaim(struct kv_store *store);
/* Keeps the ballast file at its size, and calls kv_store_reclaim when that is due. For a thread
 * of its own, a few times a second. A store that nobody tends has no ballast. */
void kv_store_tend(struct kv_store *store);
/* Before closing: a call of the two above that is in progress returns soon, and later ones compact
 * nothing. For any thread. */
void kv_store_stop_tending(struct kv_store *store);

/* An integer property such as "rocksdb.estimate-num-keys"; 0 when RocksDB does not know it. */
uint64_t kv_store_property(struct kv_store *store, unsigned family, const char *name);

/* What the store has, about: its tables and the large values that are named. For any thread. */
uint64_t kv_store_bytes(struct kv_store *store);

#endif
