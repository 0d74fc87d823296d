/* What the parts of `catena import` share: the options, one bucket's state, and one thread's. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_H
#define CATENA_TOOLS_CATENA_IMPORT_H

#include "tools/catena/common/pool.h"
#include "tools/catena/import/import_history.h"
#include "tools/catena/import/import_report.h"
#include "tools/shared/key_ring.h"
#include "tools/shared/s3_client.h"

struct import {
    struct cli *cli;
    struct import_report report;
    struct key_ring *ring; /* NULL: no --key-file */
    unsigned jobs;
    bool is_dry_run;
    bool deletes;
    bool rechecks;
    bool is_best_effort;
    bool allows_plaintext;
    bool checks_etags;
    bool copies_settings;
};

enum { IMPORT_TROUBLE_BYTES = 1 << 17 };

struct import_bucket {
    struct import *import;
    struct s3_target source;
    const char *name;   /* in the target */
    struct slice below; /* only keys that begin with this */
    char *id_prefix;    /* the source prefix of import_origin.h */
    struct pool pool;   /* its threads have a struct import_worker each */
    /* Set before the first key. */
    bool exists;                       /* in the target; false only in a dry run */
    enum catena_versioning versioning; /* this and the next two: of the source */
    struct catena_object_lock object_lock;
    bool source_asks_encryption;

    atomic_int stop; /* an enum cli_exit: why the import of this bucket ends early */
    atomic_bool reads_acls;
    atomic_bool has_trouble;         /* a key has had a problem */
    atomic_uchar *troubles;          /* a bit for the hash of each such key */
    pthread_mutex_t lock;            /* of the fields below */
    struct import_removal *removals; /* what --delete is to remove (import_key.h) */
    bool target_asks_encryption;
    uint64_t asked_ms; /* when that was read; 0: never */
};

enum import_result {
    IMPORT_OK,
    IMPORT_GONE,    /* the source no longer has the version that it listed */
    IMPORT_REFUSED, /* this version or setting cannot be imported; others may */
    IMPORT_RETRY,   /* the target changed or did not answer: compare the key again */
    IMPORT_STOP,    /* nothing more of this bucket can be imported */
};

struct import_worker {
    struct import_bucket *bucket;
    struct s3 s3;
    struct slice key; /* followed by a NUL; empty while the work is on the bucket */
    /* Of the last result that was not IMPORT_OK. */
    struct text why;
    enum cli_exit exit;
};

struct catena_client *import_client(const struct import_worker *worker);
/* What every update of the worker's key carries. id: zeros for the newest version. */
struct catena_op_options import_options(const struct import_worker *worker,
                                        struct catena_version id);

/* Sets worker->why, and returns the result. */
enum import_result import_fail(struct import_worker *worker, enum import_result result,
                               const char *format, ...) __attribute__((format(printf, 3, 4)));
/* The result of this thread's last call of the client library. */
enum import_result import_status(struct import_worker *worker, enum catena_status status);

/* Reports a line about the worker's key or bucket, which it fills in. */
void import_say(struct import_worker *worker, struct import_line line);
/* False only if no problem was reported for the key. */
bool import_may_have_trouble(const struct import_bucket *bucket, struct slice key);
/* Has the pool run `task` with the history, which that frees. Main thread; waits for room. */
void import_queue(struct import_bucket *bucket, void (*task)(void *history),
                  struct import_history *history);
/* Reports a note or problem about the worker's key or bucket. source_id may be NULL. */
void import_remark(struct import_worker *worker, enum import_event event, const char *source_id,
                   const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Ends the bucket's import with the worker's last failure. Only the first such call reports it. */
void import_stop(struct import_worker *worker);
bool import_is_stopped(struct import_bucket *bucket);

#endif
