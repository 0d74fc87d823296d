/* Clients of a cluster: many workers, each with one operation at a time, all of them recorded.
 *
 * What a worker does is a workload (work_NAME.c). They use what users have: the public library, the
 * command line, a gateway. Every value names its put, so that a reader knows what it saw.
 * The workloads of s3/ also serve the command `s3`, which has no cluster and no library client. */
#ifndef CATENA_TOOLS_CHAOS_LOAD_H
#define CATENA_TOOLS_CHAOS_LOAD_H

#include <pthread.h>

#include "base/prng.h"
#include "base/text.h"
#include "client/include/catena.h"
#include "tools/chaos/workload/crew.h"
#include "tools/shared/s3_client.h"

enum {
    LOAD_KEY_BYTES = PROGRESS_KEY_BYTES,
    LOAD_TIMEOUT_MS = 10000,
    LOAD_KEYS_MAX_AGE_S = 3, /* what the gateway has to have as --keys-max-age */
};

/* Before the names of workloads, and so of their keys, that go through a gateway. */
#define OFFER_S3 "s3."

extern const char load_bucket[];

struct load_options {
    const char *masters;
    const char *history;
    const char *progress;  /* "": nobody watches */
    const char *workloads; /* as offer_is_wanted() takes them */
    const char *gateway;   /* its URL; "": none */
    const char *bin;       /* where `catena` and `catena-mount` are */
    uint32_t number;
    uint32_t pace;
    uint64_t seed;
    uint64_t duration_us; /* 0: until SIGTERM or SIGINT */
};

struct worker {
    struct load *load;
    const struct workload *workload;
    pthread_t thread;
    uint32_t number; /* in the whole run */
    uint32_t index;  /* in its workload */
    struct prng prng;
    /* What it saw last of the key: for conditions. */
    struct catena_version seen;
    enum record_outcome outcome; /* of its last operation */
    uint32_t steps;              /* that it has made */
    /* Only in a portable workload. */
    struct s3 s3;
    struct s3 other;     /* for two requests at once */
    uint32_t seen_value; /* with the ETag, in place of `seen`. 0: nothing was there */
    char seen_etag[HTTP_ETAG_SIZE];
};

struct load {
    const struct load_options *options; /* NULL in the command `s3` */
    struct catena_client *client;
    struct crew crew;
    struct s3_target gateway;
    uint32_t level;                /* of the cluster's features */
    atomic_uint_fast64_t requests; /* of the portable workloads */
    struct worker workers[PROGRESS_WORKERS];
    uint32_t count; /* of those that were started */
};

struct workload {
    const char *name; /* the first part of its keys' names */
    const char *what;
    uint32_t workers;    /* in each client; 0: two for each chain */
    uint32_t level;      /* of features, below which it is left out */
    bool leaves_traces;  /* that are hard to get rid of: on a user's cluster only if it is named */
    bool needs_coding;   /* in a run only with --coding; on a user's cluster only if it is named */
    bool is_portable;    /* it works with any server of S3 (s3/s3_load.h) */
    unsigned s3_needs;   /* of such a server: enum s3_feature */
    const char *program; /* that its workers run; NULL: none */
    /* Why this machine cannot run it, or NULL if it can. NULL: any machine can. */
    const char *(*obstacle)(void);
    /* Its own bucket, which is made before any worker starts; NULL: it has none. */
    const char *bucket;
    bool keeps_versions; /* that bucket does */
    /* Whatever else it needs then; NULL: nothing. */
    enum catena_status (*prepare)(struct load *load);
    void (*step)(struct worker *worker);
    /* A last look, after the last step; NULL: none. */
    void (*finish)(struct worker *worker);
};
extern const struct workload work_registers;
extern const struct workload work_swaps;
extern const struct workload work_races;
extern const struct workload work_large;
extern const struct workload work_lists;
extern const struct workload work_versions;
extern const struct workload work_locks;
extern const struct workload work_appends;
extern const struct workload work_retention;
extern const struct workload work_watches;
extern const struct workload work_commands;
extern const struct workload work_versions_s3;
extern const struct workload work_keys;
extern const struct workload work_quotas;
extern const struct workload work_lifecycle;
extern const struct workload work_encryption;
extern const struct workload work_mount;
extern const struct workload work_bank;
extern const struct workload work_skew;
extern const struct workload work_list_append;
extern const struct workload work_renames;
extern const struct workload work_twins;
extern const struct workload work_snapshots;
extern const struct workload work_coding;
extern const struct workload s3_work_register;
extern const struct workload s3_work_swap;
extern const struct workload s3_work_race;
extern const struct workload s3_work_list;
extern const struct workload s3_work_upload;
extern const struct workload s3_work_large;
extern const struct workload s3_work_recreate;
extern const struct workload *const workloads[];
extern const size_t workloads_count;

/* Steps of a worker: one operation each, recorded. Values have `length` bytes, at least 16. */
enum catena_status worker_get(struct worker *worker, const char *key);
/* Also returns what it has read. Free *ret_bytes with free(). */
enum catena_status worker_get_bytes(struct worker *worker, const char *key, void **ret_bytes,
                                    size_t *ret_length);
void worker_put(struct worker *worker, const char *key, size_t length,
                enum catena_condition condition);
void worker_delete(struct worker *worker, const char *key);
/* Records the end of an operation that began with crew_call(), and releases the info. */
void worker_return(struct worker *worker, const char *key, struct record *record,
                   enum catena_status status, struct catena_info *info);
/* For operations that the worker judges itself: records how long one took and whether it was
 * answered, as a read of `key`, which nobody writes in load_bucket. */
void worker_note(struct worker *worker, const char *key, uint64_t call_us,
                 enum catena_status status);
/* The same under the workload's name, for calls on several keys. A failed condition is an answer.
 */
void worker_note_call(struct worker *worker, uint64_t call_us, enum catena_status status);
/* Judges; the sentence says what was seen if the promise does not hold. Returns `holds`. */
bool worker_expect(struct worker *worker, enum promise promise, const char *key, bool holds,
                   const char *format, ...) __attribute__((format(printf, 5, 6)));
struct origin worker_origin(struct catena_version version);
/* See crew.h. */
uint32_t worker_next_value(struct worker *worker);
void worker_pause(const struct worker *worker, uint64_t us);
bool worker_goes_on(const struct worker *worker);
/* A fault has corrupted records: an error about corruption then counts only as a wait. */
bool worker_expects_corruption(const struct worker *worker);

/* It is no failure if it is there. */
enum catena_status load_make_bucket(struct load *load, const char *bucket);
/* Starts `count` workers of the workload, which go on until load_stop(). */
void load_start(struct load *load, const struct workload *workload, uint32_t count);
/* Sets the crew's is_stopping, and waits for all workers. */
void load_stop(struct load *load);

/* Runs the workloads. Exit status. */
int load_run(const struct load_options *options);
/* Reads every key of the book once more, after everything else, and adds what it saw to the
 * history. False: a key could not be read, or the keys could not be listed. */
bool load_read_again(struct catena_client *client, const struct book *book, const char *history,
                     struct text *why);

#endif
