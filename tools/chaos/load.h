/* Clients of a cluster: many workers, each with one operation at a time, all of them recorded.
 *
 * What a worker does is a workload (work_NAME.c). All use the public library alone, and every value
 * names its put, so that a reader knows what it saw. */
#ifndef CATENA_TOOLS_CHAOS_LOAD_H
#define CATENA_TOOLS_CHAOS_LOAD_H

#include <stdatomic.h>

#include "base/prng.h"
#include "base/text.h"
#include "client/include/catena.h"
#include "tools/chaos/history_file.h"
#include "tools/chaos/progress.h"

enum { LOAD_CLIENTS_MAX = 16, LOAD_WORKERS_MAX = PROGRESS_WORKERS, LOAD_KEY_BYTES = 32 };

extern const char load_bucket[];

struct load {
    struct catena_client *client;
    struct history_writer history;
    struct progress *progress; /* NULL: nobody watches */
    uint64_t seed;
    uint32_t number; /* of this process among those of the run: 1 to LOAD_CLIENTS_MAX - 1 */
    uint32_t chains;
    uint32_t pace; /* percent of the usual rate */
    atomic_bool is_stopping;
    atomic_uint values; /* given out so far */
};

struct worker {
    struct load *load;
    uint32_t number; /* in the whole run */
    uint32_t index;  /* in its workload */
    struct prng prng;
    /* What it saw last of the key: for conditions. */
    struct catena_version seen;
    enum record_outcome outcome; /* of its last operation */
};

struct workload {
    const char *name; /* the first part of its keys' names */
    const char *what;
    uint32_t workers; /* in each client; 0: two for each chain */
    void (*step)(struct worker *worker);
};
extern const struct workload work_registers;
extern const struct workload work_swaps;
extern const struct workload work_races;
extern const struct workload work_large;
extern const struct workload work_lists;
extern const struct workload work_versions;
extern const struct workload *const workloads[];
extern const size_t workloads_count;

/* Steps of a worker: one operation each, recorded. Values have `length` bytes, at least 16. */
enum catena_status worker_get(struct worker *worker, const char *key);
void worker_put(struct worker *worker, const char *key, size_t length,
                enum catena_condition condition);
void worker_delete(struct worker *worker, const char *key);
/* Records that what an operation of the worker's own showed about `key`, which nobody writes, was
 * right or not. */
void worker_judge(struct worker *worker, const char *key, uint64_t call_us,
                  enum catena_status status, bool is_right);
/* No two puts of a run write the same value. */
uint32_t worker_next_value(struct worker *worker);
/* Between two steps: `us` at the usual pace, longer at a lower one. */
void worker_pause(const struct worker *worker, uint64_t us);
/* Until the time or the end of the load. */
void worker_rest(const struct worker *worker, uint64_t us);

/* "register-N", the first such name whose key is on that chain. */
void load_key_on_chain(struct load *load, uint32_t chain, char *key);

struct load_options {
    const char *masters;
    const char *history;
    const char *progress; /* "": nobody watches */
    uint32_t number;
    uint32_t pace;
    uint64_t seed;
    uint64_t duration_us; /* 0: until SIGTERM or SIGINT */
};
/* Runs all workloads. Exit status. */
int load_run(const struct load_options *options);
/* Reads every key of the book once more, after everything else, and adds what it saw to the
 * history. False: a key could not be read. */
bool load_read_again(struct catena_client *client, const struct book *book, const char *history,
                     struct text *why);

#endif
