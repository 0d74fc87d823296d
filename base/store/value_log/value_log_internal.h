/* Shared by the files of base/store/value_log*; nobody else includes it. */
#ifndef CATENA_BASE_STORE_VALUE_LOG_INTERNAL_H
#define CATENA_BASE_STORE_VALUE_LOG_INTERNAL_H

#include <pthread.h>

#include "base/hash.h"
#include "base/map.h"
#include "base/store/value_log/disk_meter.h"
#include "base/store/value_log/value_log.h"

enum {
    RECORD_HEADER_BYTES = 48,
    SEGMENT_NAME_DIGITS = 10,
    SEGMENT_PATH_BYTES = 4096,
};

/* Where a segment is in its life; `node` is in the list of the same name, or in none. */
enum segment_state {
    SEGMENT_CURRENT, /* written */
    SEGMENT_FRESH,   /* sealed; rows that name it may not have been counted yet */
    SEGMENT_SEALED,  /* in the list of its rank; in none if it is kept or pinned */
    SEGMENT_DEAD,    /* no row names it; the rows that did may come back by a crash */
    SEGMENT_LEAVING, /* no row ever will; readers may be inside */
};

struct segment {
    uint64_t id;
    uint64_t bytes; /* records, garbage included */
    uint64_t live_bytes;
    uint64_t named_end; /* while opening: end of the last record that a row names */
    uint64_t ticket;    /* leaving: readers with a ticket up to this one may be inside */
    enum segment_state state;
    bool is_pinned;
    uint64_t pinned_bytes; /* its part of the log's */
    bool is_kept;          /* a collection could not empty it */
    bool is_unverified;    /* live_bytes goes back to a stored count, and may be too low */
    struct list_node node;
};

/* What rows named while opening and is not there; the first of them is told. */
struct lost_segment {
    uint64_t id;
    uint64_t bytes; /* that are there */
    uint64_t named_end;
    bool is_missing;
};

/* Open files for reading, and the readers; the only part that threads share. */
struct segment_file {
    uint64_t segment;
    uint64_t used_at;
    unsigned users;
    int fd; /* -1: free */
};

enum { COLD_RANGES_MAX = 64 };

struct cold_range {
    uint64_t begin;
    uint64_t end;
};

/* A segment that is open for appending. */
struct stream {
    struct segment *segment; /* NULL until the next append */
    int fd;
    uint64_t synced_bytes;
    uint64_t started_bytes; /* the kernel was asked to write so many to the disk */
    uint8_t *buffer;        /* the end of the segment, which the file does not have yet */
    size_t buffered_bytes;
    struct cold_range cold[COLD_RANGES_MAX]; /* since the last sync */
    unsigned cold_count;
};

enum { STREAM_NEW, STREAM_OLD, STREAM_COUNT };

/* Reads the records of one segment in order. */
struct segment_walk {
    struct segment *segment;
    uint64_t offset;  /* of the next record */
    bool reads_ahead; /* the last record was small */
    bool has_bad_sector;
    uint8_t *window; /* holds window_bytes of the file from window_offset on */
    uint64_t window_offset;
    size_t window_bytes;
    size_t window_capacity;
};

struct collection {
    struct segment_walk walk; /* its segment is NULL if none is being collected */
    uint64_t step_offset;     /* where the current step began */
    unsigned rank;            /* of the segment when it was chosen */
    bool has_skipped;
    bool is_at_end;
};

struct value_log {
    char *directory;
    const char *listed_directory; /* for disk_read.h: `directory`, or NULL if its listing failed */
    char *real_directory;         /* absolute, without links; NULL: not known */
    uint64_t segment_bytes;
    uint64_t oversized_bytes; /* a larger segment is rewritten, even without garbage */
    struct value_log_system system;
    enum err latched;

    struct map segments; /* id -> struct segment */
    struct stream streams[STREAM_COUNT];
    bool is_buffered;
    uint64_t next_id;
    struct list_node fresh;                          /* sealed, and perhaps not yet counted */
    struct list_node ranks[VALUE_LOG_SHARE_MAX + 1]; /* sealed, by their share of garbage */
    struct segment *largest;                         /* of those in `ranks`, or NULL */
    _Atomic uint64_t largest_bytes;                  /* its size; other threads read it */
    struct list_node dead;
    struct list_node leaving;
    uint64_t dying_bytes;                          /* of the segments in these two lists */
    void (*on_unlink)(void *context, uint64_t id); /* may be NULL */
    void *on_unlink_context;
    bool has_wrong_count;

    /* As in value_log_stats; other threads read them. */
    _Atomic uint64_t segment_count;
    _Atomic uint64_t total_bytes;
    _Atomic uint64_t live_bytes;
    _Atomic uint64_t pinned_bytes;
    _Atomic uint64_t collected_bytes;
    _Atomic uint64_t unlinked;

    struct map missing; /* while opening: id -> struct lost_segment */
    struct lost_segment first_lost;
    uint64_t lost_count;

    struct collection collection;

    pthread_mutex_t run_mutex; /* keeps the reads of two runs apart; taken before `mutex` */

    pthread_mutex_t mutex;
    struct list_node readers; /* struct value_reader, oldest first */
    uint64_t last_ticket;
    int spare_fd; /* held for the moment when no other is left; -1: given away */
    int directory_fd;
    struct segment_file *files;
    unsigned file_count;
    uint64_t file_clock;
    _Atomic uint64_t unopened_id; /* the last segment whose file was gone or corrupt for a reader */
};

struct record_header {
    unsigned family;
    uint32_t key_length;
    uint32_t value_length;
    uint64_t segment;
    uint64_t offset;
    uint64_t checksum;
};

/* ---- value_log_segment.c ---- */

void record_header_encode(const struct record_header *header, struct slice key, uint8_t *out);
/* What the bytes say; the checksum is looked at by record_header_is_whole, once the key is read. */
bool record_header_decode(const uint8_t *in, struct record_header *ret_header);
bool record_header_is_whole(const uint8_t *in, struct slice key);
char *segment_path(const struct value_log *log, uint64_t id, char *path);
/* Makes the file, with its space where the file system can reserve it, and its name durable. */
enum err segment_create(struct value_log *log, uint64_t bytes, uint64_t id, int *ret_fd);
struct segment *segment_new(struct value_log *log, uint64_t id);
/* Puts a sealed segment in the list that its live bytes ask for. */
void segment_settle(struct value_log *log, struct segment *segment);
/* Drops what lies behind so many bytes; from the file too, unless that has another name. */
void segment_cut(struct value_log *log, struct segment *segment, uint64_t bytes);
/* Removes file and entry. */
void segment_unlink(struct value_log *log, struct segment *segment);

/* ---- value_log_append.c ---- */

/* Syncs and closes the stream's segment; the next append begins another. */
enum err stream_seal(struct value_log *log, struct stream *stream);

/* ---- value_log_walk.c ---- */

/* Keeps the walk's memory, which is `window` and the caller's to free. */
void segment_walk_begin(struct segment_walk *walk, struct segment *segment, uint64_t offset);
/* ERR_NOT_FOUND at the end of the segment; ERR_CORRUPT: no intact header is there; else as
 * segment_read. Only ERR_OK advances the walk. */
enum err segment_walk_next(struct value_log *log, struct segment_walk *walk,
                           struct value_log_record *ret_record);
/* As value_log_collect_read. */
enum err segment_walk_read(struct value_log *log, struct segment_walk *walk,
                           struct value_log_record *record, struct slice *ret_value);

/* ---- value_log_open.c ---- */

/* The id in the name of a segment file. False: the name is not one. */
bool segment_number(const char *name, uint64_t *ret_id);

/* ---- value_log_files.c ---- */

/* With the mutex held. The descriptor, or -1 and errno. When the process has none left, the log's
 * own that are not in use are closed for it. */
int files_open(struct value_log *log, const char *path, int flags);
/* As that, without the mutex; waits some seconds for a descriptor. */
int files_open_patiently(struct value_log *log, const char *path, int flags);
/* Takes the spare descriptor back, if there is one. */
void files_keep_spare(struct value_log *log);
/* Closes the file of a segment that is about to be unlinked. */
void files_forget(struct value_log *log, uint64_t id);

/* ---- value_log_read.c ---- */

/* Reads exactly so many bytes; ERR_CORRUPT when the file or the bytes are not there. */
enum err segment_read(struct value_log *log, uint64_t id, uint64_t offset, uint8_t *into,
                      size_t length);
/* Readers with this ticket or an older one are inside? */
bool readers_are_inside(struct value_log *log, uint64_t ticket);
uint64_t readers_last_ticket(struct value_log *log);

#endif
