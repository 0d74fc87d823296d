/* An append-only log of large values in segment files: each value is written once.
 *
 * A record is a header (value_log_segment.c) with the key, and the value. Whoever appends keeps the
 * returned `struct value_pointer` in a row of its own store; the log knows from it only how many
 * bytes of each segment are still named ("live"). A segment that is full is sealed and never
 * written again; one without live bytes is unlinked; one with garbage can be collected: its owner
 * walks the records, appends again those that a row still names, and moves the rows. Values that
 * have survived so long go to other segments than new ones.
 *
 * The order that makes a crash harmless, and who keeps it:
 *   append -> value_log_sync -> rows written -> value_log_live, value_log_counted
 *     (a pointer that survives points at data that did)
 *   rows that named a segment are replaced -> made durable -> value_log_rows_durable ->
 *   value_log_unlink
 *     (a row that a crash brings back still finds its data)
 * Appends after a restart go to a new segment, so a torn tail is never written behind.
 *
 * Threads: one writing thread. value_log_enter, _leave and _read from any. A segment is not
 * unlinked while a reader is inside that entered before its last row was gone: whoever enters,
 * reads a row and follows its pointer always finds the record.
 *
 * Errors: after ERR_NO_SPACE, what was appended since the last sync may be void. ERR_SHORTAGE: no
 * file descriptor or memory was left for some seconds, although the log gave its own back; the same
 * call may succeed later. Any other failed write or sync (ERR_DISK_LOST) is latched: every later
 * append and sync gets it, nothing is tried again. */
#ifndef CATENA_BASE_STORE_VALUE_LOG_H
#define CATENA_BASE_STORE_VALUE_LOG_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "base/err.h"
#include "base/list.h"
#include "base/slice.h"

struct kv_log_walk;
struct value_log;

struct value_pointer {
    uint64_t segment;
    uint64_t offset;   /* of the record's header */
    uint32_t length;   /* of the value */
    uint64_t checksum; /* of the value: checksum_bytes */
};

/* The calls that may fail, for tests that make them fail; NULL = the kernel's. */
struct value_log_system {
    int (*open)(const char *path, int flags, mode_t mode);
    ssize_t (*pwritev)(int fd, const struct iovec *pieces, int count, off_t offset);
    int (*fdatasync)(int fd);
};

struct value_log_options {
    const char *directory;   /* made if absent; its parent exists */
    uint64_t segment_bytes;  /* 0 = by the size of the disk; a larger value gets its own */
    unsigned open_files_max; /* for reading; 0 = 64 */
    /* Small records are written together, and can be read only after value_log_sync. */
    bool is_buffered;
    /* Nothing is appended or collected. So a listing of the directory may fail: reads go by name.
     */
    bool is_only_read;
    const struct value_log_system *system; /* NULL = the kernel */
};

struct value_log_stats {
    uint64_t segments;
    uint64_t bytes; /* of all segments, garbage included */
    uint64_t live_bytes;
    uint64_t pinned_bytes;    /* the garbage in pinned segments */
    uint64_t collected_bytes; /* copied by collection since the start */
    uint64_t unlinked;        /* segments since the start */
};

/* ---- opening: open, then either count every row and settle, or load stored counts ---- */

/* ERR_ACCESS, ERR_NO_SPACE, ERR_IO; ret_text says more. */
enum err value_log_open(const struct value_log_options *options, struct value_log **ret_log,
                        char *ret_text, size_t text_size);
/* NULL is allowed. No reader is inside. */
void value_log_close(struct value_log *log);
/* A row names this record. A pointer to a segment that is not there is remembered as lost: reading
 * it is ERR_CORRUPT. */
void value_log_count(struct value_log *log, const struct value_pointer *pointer, size_t key_length);
/* Removes the segments that no row names and cuts tails behind the last named record. */
void value_log_settle(struct value_log *log);
/* After that: a sentence if rows name a segment that is missing, or more of one than there is; else
 * nothing is written. ret_text may be NULL. */
void value_log_tell_lost(const struct value_log *log, char *ret_text, size_t text_size);

/* What the owner stores about a segment, so that it need not count its rows at the next start. */
struct value_log_count {
    uint64_t segment;
    uint64_t bytes; /* that are on stable storage */
    uint64_t live_bytes;
};

/* Takes stored counts in place of value_log_count and value_log_settle. They are not trusted: such
 * a segment is unlinked only after a collection has looked up each of its records. False, and
 * nothing has changed: a file is missing or too short for its count. */
bool value_log_load(struct value_log *log, const struct value_log_count *counts, size_t count);
/* In place of value_log_settle, if some rows could not be counted: every file stays as it is. */
void value_log_keep_all(struct value_log *log);

/* ---- storing counts (writing thread) ---- */

/* False: the log has no such segment. */
bool value_log_count_of(const struct value_log *log, uint64_t id,
                        struct value_log_count *ret_count);
/* The numbers of all segments, in no order; *cursor begins at 0. False at the end. */
bool value_log_next_segment(const struct value_log *log, size_t *cursor, uint64_t *ret_id);
/* `unlinked` is called for each segment that is unlinked from now on. */
void value_log_on_unlink(struct value_log *log, void (*unlinked)(void *context, uint64_t id),
                         void *context);
/* Makes the unlinking durable. If that fails, a file may come back and is collected again. */
void value_log_sync_directory(struct value_log *log);
/* Values are lost, or a count has turned out wrong: the next start has to count the rows. */
bool value_log_needs_recount(const struct value_log *log);

/* ---- the writing thread ---- */

/* Appends one record whose value is the pieces one after the other. */
enum err value_log_append(struct value_log *log, unsigned family, struct slice key,
                          const struct slice *pieces, unsigned count,
                          struct value_pointer *ret_pointer);
/* The same for a value that has lived long, and so is likely to live on. */
enum err value_log_append_old(struct value_log *log, unsigned family, struct slice key,
                              const struct slice *pieces, unsigned count,
                              struct value_pointer *ret_pointer);
/* Nobody is expected to read the record that was appended last: after the next sync the kernel may
 * use its pages for the records that follow, instead of pushing out what is read. */
void value_log_note_cold(struct value_log *log, const struct value_pointer *pointer);
/* Everything appended is on stable storage. Free when nothing was appended since. */
enum err value_log_sync(struct value_log *log);
/* Bytes of a record on disk, the unit of value_log_live. */
uint64_t value_log_record_bytes(size_t key_length, uint32_t value_length);
/* Rows that were written name so many bytes more (or fewer) of a segment. */
void value_log_live(struct value_log *log, uint64_t segment, int64_t bytes);
/* All that was appended so far is counted by value_log_live, or no row will ever name it. */
void value_log_counted(struct value_log *log);
/* Every row written so far is on stable storage. */
void value_log_rows_durable(struct value_log *log);
/* Unlinks segments that nobody can need, a bounded number per call. */
void value_log_unlink(struct value_log *log);
/* Nothing is being written at the moment: seals the open segments that hold only garbage. */
enum err value_log_rest(struct value_log *log);
/* The same for those of which 1/share, and at least bytes_min, is garbage; share 0: for all. */
enum err value_log_seal_sparse(struct value_log *log, unsigned share, uint64_t bytes_min);
/* Looks which files have another name. Such a segment is *pinned*: it is not collected while it has
 * live values, for that would free nothing. */
void value_log_note_links(struct value_log *log);
/* The file of a segment of the log in that directory. */
char *value_log_segment_path(const char *directory, uint64_t id, char path[PATH_MAX]);
/* Segments wait for value_log_rows_durable? For it or for readers? */
bool value_log_waits_for_rows(const struct value_log *log);
bool value_log_waits(const struct value_log *log);
uint64_t value_log_segment_bytes(const struct value_log *log);
/* These three are for any thread. The largest segment that collection may have to copy can be one
 * from a start that saw a larger disk. */
uint64_t value_log_largest_bytes(const struct value_log *log);
struct value_log_stats value_log_stats(const struct value_log *log);
uint64_t value_log_live_bytes(const struct value_log *log);

/* ---- restoring (writing thread, between writes) ---- */

/* The file of a segment is gone from the directory, but the log still has it open. */
bool value_log_has_vanished_file(struct value_log *log);
/* Writes those files again. */
enum err value_log_restore_files(struct value_log *log);

/* ---- collecting (writing thread) ---- */

struct value_log_record {
    struct value_pointer pointer;
    unsigned family;
    struct slice key; /* valid until the next record is asked for */
};

/* Of a log that was just opened: every record, by segment and offset, up to an error of `visit`. A
 * corrupt header ends its segment. Values are not read. Other errors as value_log_read. */
enum err value_log_visit(struct value_log *log,
                         enum err (*visit)(void *context, const struct value_log_record *record),
                         void *context);

/* The finest share of garbage that the log tells from none. */
enum { VALUE_LOG_SHARE_MAX = 256 };

/* The garbage that only collection can free: not in segments that are pinned or about to go. */
uint64_t value_log_garbage_bytes(const struct value_log *log);
/* Unless a segment is being collected, chooses a sealed one of which at least 1/share is garbage:
 * by garbage and age, or with VALUE_LOG_SHARE_MAX the emptiest. Failing that, it chooses one that
 * is too large for the disk. Returns whether one is chosen now. */
bool value_log_choose(struct value_log *log, unsigned share);
/* Gives up the segment being collected; it can be chosen again. */
void value_log_collect_cancel(struct value_log *log);
/* What is left to be moved out of it. */
uint64_t value_log_collect_bytes(const struct value_log *log);
/* How much garbage so many of its bytes held when it was chosen, on average. */
uint64_t value_log_collect_yield(const struct value_log *log, uint64_t bytes);

/* One step of a collection is _next and _read for some records, and then _done or _back. */

/* The next record of the segment being collected; false: there is none for this step. A segment
 * with a corrupt header is left as it is and not chosen again. */
bool value_log_collect_next(struct value_log *log, struct value_log_record *ret_record);
/* Its value, verified, and valid as long as its key. Errors as value_log_read. */
enum err value_log_collect_read(struct value_log *log, struct value_log_record *record,
                                struct slice *ret_value);
/* A row may name the record, and it cannot be moved: the segment stays until that row is gone. */
void value_log_collect_skip(struct value_log *log);
/* No row names a record of this step any more, unless it was skipped; value_log_live knows. */
void value_log_collect_done(struct value_log *log, uint64_t copied_bytes);
/* The step has failed: the next one returns its records again. */
void value_log_collect_back(struct value_log *log);

/* ---- readers ---- */

struct value_reader {
    struct list_node node;
    uint64_t ticket;
};

void value_log_enter(struct value_log *log, struct value_reader *reader);
void value_log_leave(struct value_log *log, struct value_reader *reader);
/* The value (pointer->length bytes) into `into`, its checksum verified. ERR_CORRUPT: not there, too
 * short, or another checksum; ERR_IO; ERR_SHORTAGE. The caller is inside since before it read the
 * pointer, or is the writing thread. */
enum err value_log_read(struct value_log *log, const struct value_pointer *pointer,
                        size_t key_length, uint8_t *into);

enum value_patience {
    VALUE_WAIT, /* for the disk */
    VALUE_TRY,  /* take it from the page cache; if it is not there, the kernel may start to read */
    VALUE_LOOK, /* the same, but the disk is left alone */
};

/* As value_log_read, but never waits for the disk. ERR_NOT_READY: it would have to.
 * ERR_UNSUPPORTED: that is not known, as its file is not open or the file system does not say. */
enum err value_log_read_cached(struct value_log *log, const struct value_pointer *pointer,
                               size_t key_length, enum value_patience patience, uint8_t *into);
/* As value_log_read for a part of the value, which is not verified, and without readahead. */
enum err value_log_read_part(struct value_log *log, const struct value_pointer *pointer,
                             size_t key_length, uint32_t offset, uint32_t length, uint8_t *into);

/* As value_log_read, but only brings the value into the page cache, and ignores errors. */
void value_log_prefetch(struct value_log *log, const struct value_pointer *pointer,
                        size_t key_length);
/* Whether the page cache has the value. True also if that cannot be told. */
bool value_log_is_cached(struct value_log *log, const struct value_pointer *pointer,
                         size_t key_length);
/* Asks the kernel to read these records, and nothing between them, without waiting for them. It
 * stops after eight stretches of adjacent ones, and ignores errors. */
void value_log_request_run(struct value_log *log, const struct value_pointer *pointers,
                           size_t count, size_t key_length);
/* As kv_ops.walk_log. The caller need not be inside. */
bool value_log_walk_keys(const struct value_log *log, struct kv_log_walk *walk);

/* For whoever reads a value from its file without being inside: that may be gone by then. */
struct value_place {
    char file[PATH_MAX]; /* absolute, without links */
    uint64_t offset;     /* of the value */
    uint32_t length;
    uint64_t checksum;
};

/* Waits until the value is in the page cache. False: the file is not there, or cannot be read. */
bool value_log_place(struct value_log *log, const struct value_pointer *pointer, size_t key_length,
                     struct value_place *ret_place);

#endif
