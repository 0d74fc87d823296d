/* Clients of a server of S3: workers with one operation at a time, all of them recorded.
 *
 * They serve `s3`, where they touch only keys below the target's prefix, which is new for each run,
 * and the clients of `run`, each with its gateway. */
#ifndef CATENA_TOOLS_CHAOS_S3_LOAD_H
#define CATENA_TOOLS_CHAOS_S3_LOAD_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/prng.h"
#include "tools/chaos/workload/crew.h"
#include "tools/shared/s3_client.h"

enum { S3_WORKERS_MAX = 48, S3_KEY_SIZE = PROGRESS_KEY_BYTES };

enum s3_feature {
    S3_IF_NONE_MATCH = 1, /* creation only */
    S3_IF_MATCH = 2,      /* compare and set */
    S3_MULTIPART = 4,
    S3_LIST = 8,
};

struct s3_worker {
    struct s3_load *load;
    const struct s3_workload *workload;
    uint32_t number;
    uint32_t index; /* in its workload */
    uint32_t steps;
    struct prng prng;
    struct s3 s3;
    struct s3 other; /* for two requests at once */
    pthread_t thread;
    /* What it saw last of the key: for conditions. 0: nothing was there. */
    uint32_t seen;
    char seen_etag[HTTP_ETAG_SIZE];
};

struct s3_load {
    const struct s3_target *target;
    struct crew *crew;
    const char *label; /* before the names of all keys, in the history too */
    uint32_t slower;   /* pauses are so many times as long */
    unsigned features; /* that the server has */
    atomic_uint_fast64_t requests;
    struct s3_worker workers[S3_WORKERS_MAX];
    uint32_t count;
};

struct s3_workload {
    const char *name; /* the first part of its keys' names */
    const char *what;
    unsigned needs; /* enum s3_feature */
    uint32_t workers;
    void (*step)(struct s3_worker *worker);
};
extern const struct s3_workload *const s3_workloads[];
extern const size_t s3_workloads_count;
extern const struct s3_workload s3_work_list;
extern const struct s3_workload s3_work_upload;

void s3_worker_init(struct s3_worker *worker, struct s3_load *load, uint32_t number);
void s3_worker_release(struct s3_worker *worker);
/* Steps, each recorded. False: there was no answer. */
bool s3_worker_get(struct s3_worker *worker, const char *key);
/* condition: NONE, ABSENT, or MATCH: what was seen last. */
void s3_worker_put(struct s3_worker *worker, const char *key, size_t length,
                   enum wire_condition condition);
void s3_worker_delete(struct s3_worker *worker, const char *key);
/* All keys with the prefix, `page` of them in an answer. False: it was not answered to its end, and
 * is not in the history. */
bool s3_worker_list(struct s3_worker *worker, const char *prefix, uint32_t page);
/* Between two steps (crew_pause). */
void s3_worker_pause(const struct s3_worker *worker, uint64_t us);
/* The key of that number in the worker's workload, of S3_KEY_SIZE. */
void s3_worker_key(const struct s3_worker *worker, uint64_t number, char *key);
/* What the answer to an update says of it. */
enum record_outcome s3_outcome(const struct s3 *s3, enum http_outcome outcome,
                               enum wire_condition condition);

/* Starts its workers, if the server can serve them. */
void s3_load_start(struct s3_load *load, const struct s3_workload *workload);
/* After the crew was told to stop. */
void s3_load_join(struct s3_load *load);

#endif
