/* The workloads of single requests, and the threads that do them all. */
#include <string.h>

#include "base/contract.h"
#include "tools/chaos/workload/s3/s3_load.h"

enum {
    REGISTERS = 4,
    SWAPS = 3,
    REST_US = 25000,
    SMALL_BYTES = 128,
    BYTES_MIN = 16,
    BYTES_MAX = 32768,
    DELETE_ONCE_IN = 40,
    BEAT_US = 250000,
    LARGE_MIN = 100000,
    LARGE_MAX = 4000000,
    LARGE_REST_US = 400000,
};

/* One reader and one writer for each key: what the outages of a fault are read from. */
static void step_register(struct s3_worker *worker)
{
    char key[S3_KEY_SIZE];
    s3_worker_key(worker, worker->index / 2, key);
    if (worker->index % 2 == 0)
        (void)s3_worker_get(worker, key);
    else if (prng_once_in(&worker->prng, DELETE_ONCE_IN))
        s3_worker_delete(worker, key);
    else
        s3_worker_put(worker, key, prng_between(&worker->prng, BYTES_MIN, BYTES_MAX),
                      WIRE_CONDITION_NONE);
    s3_worker_pause(worker, REST_US);
}

static void step_swap(struct s3_worker *worker)
{
    char key[S3_KEY_SIZE];
    s3_worker_key(worker, worker->index % SWAPS, key);
    if (s3_worker_get(worker, key))
        s3_worker_put(worker, key, SMALL_BYTES,
                      worker->seen == 0 ? WIRE_CONDITION_ABSENT : WIRE_CONDITION_MATCH);
    s3_worker_pause(worker, prng_below(&worker->prng, 2 * REST_US));
}

/* At each beat everybody tries to create the same new key. */
static void step_race(struct s3_worker *worker)
{
    uint64_t beat = crew_beat(worker->load->crew, worker->number, BEAT_US);
    if (atomic_load(&worker->load->crew->is_stopping))
        return;
    char key[S3_KEY_SIZE];
    s3_worker_key(worker, beat, key);
    s3_worker_put(worker, key, SMALL_BYTES, WIRE_CONDITION_ABSENT);
    (void)s3_worker_get(worker, key);
}

/* Who finds the key deletes it, who finds none creates it. */
static void step_recreate(struct s3_worker *worker)
{
    char key[S3_KEY_SIZE];
    s3_worker_key(worker, crew_season(), key);
    if (s3_worker_get(worker, key)) {
        if (worker->seen == 0)
            s3_worker_put(worker, key, SMALL_BYTES, WIRE_CONDITION_ABSENT);
        else
            s3_worker_delete(worker, key);
    }
    s3_worker_pause(worker, prng_below(&worker->prng, 4 * REST_US));
}

static void step_large(struct s3_worker *worker)
{
    char key[S3_KEY_SIZE];
    s3_worker_key(worker, 0, key);
    if (worker->index == 0)
        s3_worker_put(worker, key, prng_between(&worker->prng, LARGE_MIN, LARGE_MAX),
                      WIRE_CONDITION_NONE);
    else
        (void)s3_worker_get(worker, key);
    s3_worker_pause(worker, LARGE_REST_US);
}

static const struct s3_workload work_register = {
    .name = "register",
    .what = "reads, writes and deletions of a few keys",
    .workers = 2 * REGISTERS,
    .step = step_register,
};
static const struct s3_workload work_swap = {
    .name = "swap",
    .what = "compare and set: If-Match replaces what was read, if it is still there",
    .needs = S3_IF_MATCH | S3_IF_NONE_MATCH,
    .workers = 2 * SWAPS,
    .step = step_swap,
};
static const struct s3_workload work_race = {
    .name = "race",
    .what = "If-None-Match: many create the same key at once, one may win",
    .needs = S3_IF_NONE_MATCH,
    .workers = 4,
    .step = step_race,
};
static const struct s3_workload work_recreate = {
    .name = "recreate",
    .what = "one key is deleted and created again by all: nothing that was deleted comes back",
    .needs = S3_IF_NONE_MATCH,
    .workers = 2,
    .step = step_recreate,
};
static const struct s3_workload work_large = {
    .name = "large",
    .what = "an object of up to 4 MB, replaced and read to its last byte",
    .workers = 2,
    .step = step_large,
};
const struct s3_workload *const s3_workloads[] = {&work_register, &work_swap,      &work_race,
                                                  &s3_work_list,  &s3_work_upload, &work_large,
                                                  &work_recreate};
const size_t s3_workloads_count = ARRAY_COUNT(s3_workloads);

static void *worker_main(void *context)
{
    struct s3_worker *worker = context;
    struct s3_load *load = worker->load;
    while (!atomic_load(&load->crew->is_stopping)) {
        worker->workload->step(worker);
        worker->steps++;
        crew_park(load->crew, worker->number);
    }
    return NULL;
}

void s3_load_start(struct s3_load *load, const struct s3_workload *workload)
{
    if ((workload->needs & ~load->features) != 0)
        return;
    for (uint32_t i = 0; i < workload->workers; i++, load->count++) {
        INVARIANT(load->count < S3_WORKERS_MAX);
        struct s3_worker *worker = &load->workers[load->count];
        s3_worker_init(worker, load, crew_hire(load->crew));
        worker->workload = workload;
        worker->index = i;
        if (pthread_create(&worker->thread, NULL, worker_main, worker) != 0) {
            s3_worker_release(worker);
            return;
        }
    }
}

void s3_load_join(struct s3_load *load)
{
    for (uint32_t i = 0; i < load->count; i++) {
        (void)pthread_join(load->workers[i].thread, NULL);
        s3_worker_release(&load->workers[i]);
    }
    load->count = 0;
}
