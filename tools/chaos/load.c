#include "tools/chaos/load.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/daemon/daemon.h"
#include "base/system/clock.h"

enum { TIMEOUT_MS = 10000 };

const struct workload *const workloads[] = {&work_registers, &work_swaps, &work_races,
                                            &work_large,     &work_lists, &work_versions};
const size_t workloads_count = ARRAY_COUNT(workloads);

struct crew {
    struct worker worker;
    const struct workload *workload;
    pthread_t thread;
};

static char chain_keys[256][LOAD_KEY_BYTES]; /* by chain; written before the workers start */

void load_key_on_chain(struct load *load, uint32_t chain, char *key)
{
    (void)load;
    memcpy(key, chain_keys[chain], LOAD_KEY_BYTES);
}

/* Every client finds the same names: the key's chain is a published function. */
static bool find_chain_keys(struct load *load)
{
    uint32_t found = 0;
    for (uint32_t number = 0; found < load->chains; number++) {
        char key[LOAD_KEY_BYTES];
        struct catena_cluster *cluster = NULL;
        const struct catena_chain *chain = NULL;
        (void)text_format(key, sizeof key, "register-%u", number);
        if (catena_locate(load->client, load_bucket, key, strlen(key), &cluster, &chain) !=
            CATENA_OK)
            return false;
        if (chain->chain < load->chains && chain_keys[chain->chain][0] == '\0') {
            memcpy(chain_keys[chain->chain], key, sizeof key);
            found++;
        }
        catena_cluster_free(cluster);
    }
    return true;
}

static void *crew_main(void *context)
{
    struct crew *crew = context;
    while (!atomic_load(&crew->worker.load->is_stopping))
        crew->workload->step(&crew->worker);
    return NULL;
}

static uint32_t start_workers(struct load *load, struct crew *crews)
{
    uint32_t count = 0;
    for (size_t w = 0; w < workloads_count; w++) {
        uint32_t workers = workloads[w]->workers == 0 ? 2 * load->chains : workloads[w]->workers;
        for (uint32_t i = 0; i < workers && count < LOAD_WORKERS_MAX; i++) {
            struct crew *crew = &crews[count];
            crew->workload = workloads[w];
            crew->worker.load = load;
            crew->worker.index = i;
            crew->worker.number = load->number * LOAD_WORKERS_MAX + count;
            prng_init(&crew->worker.prng, load->seed + crew->worker.number);
            if (pthread_create(&crew->thread, NULL, crew_main, crew) != 0)
                return count;
            count++;
        }
    }
    return count;
}

static bool open_cluster(struct load *load, const char *masters)
{
    struct catena_options options = CATENA_OPTIONS_INIT;
    struct catena_cluster *cluster = NULL;
    options.masters = masters;
    options.timeout_ms = TIMEOUT_MS;
    if (catena_open(&options, &load->client) != CATENA_OK)
        return false;
    enum catena_status status = catena_bucket_create(load->client, load_bucket);
    if (status != CATENA_OK && status != CATENA_BUCKET_EXISTS)
        return false;
    if (catena_cluster_get(load->client, &cluster) != CATENA_OK)
        return false;
    load->chains = cluster->chain_count < 24 ? (uint32_t)cluster->chain_count : 24;
    catena_cluster_free(cluster);
    return find_chain_keys(load);
}

static void wait_for_end(struct load *load, uint64_t duration_us)
{
    uint64_t until_us = clock_monotonic_us() + duration_us;
    struct worker clock = {.load = load};
    while (!atomic_load(&load->is_stopping) &&
           (duration_us == 0 || clock_monotonic_us() < until_us))
        worker_rest(&clock, 100000);
    atomic_store(&load->is_stopping, true);
}

int load_run(const struct load_options *options)
{
    const char *history = options->history;
    const char *progress = options->progress;
    static struct load load;
    static struct crew crews[LOAD_WORKERS_MAX];
    static struct daemon_stop stop;
    load.seed = options->seed;
    load.pace = options->pace;
    load.number = options->number;
    daemon_stop_start(&stop, &load.is_stopping);
    if (!history_writer_open(&load.history, history)) {
        (void)fprintf(stderr, "catena-chaos: %s cannot be written: %s\n", history, strerror(errno));
        return 1;
    }
    if (*progress != '\0' && (load.progress = progress_open(progress)) == NULL) {
        (void)fprintf(stderr, "catena-chaos: %s cannot be written: %s\n", progress,
                      strerror(errno));
        return 1;
    }
    if (!open_cluster(&load, options->masters)) {
        (void)fprintf(stderr, "catena-chaos: %s\n", catena_error_text());
        return 1;
    }
    uint32_t count = start_workers(&load, crews);
    wait_for_end(&load, options->duration_us);
    for (uint32_t i = 0; i < count; i++)
        (void)pthread_join(crews[i].thread, NULL);
    catena_close(load.client);
    progress_close(load.progress);
    daemon_stop_end(&stop);
    if (!history_writer_close(&load.history)) {
        (void)fprintf(stderr, "catena-chaos: %s was not written to its end\n", history);
        return 1;
    }
    return 0;
}

bool load_read_again(struct catena_client *client, const struct book *book, const char *history,
                     struct text *why)
{
    struct load load = {.client = client};
    struct worker reader = {.load = &load};
    if (!history_writer_open(&load.history, history)) {
        text_append(why, "%s cannot be written: %s", history, strerror(errno));
        return false;
    }
    bool is_read = true;
    for (uint32_t i = 0; is_read && i < book->count; i++) {
        enum catena_status status = worker_get(&reader, book->pages[i]->name);
        is_read = status == CATENA_OK || status == CATENA_NO_KEY;
    }
    if (!is_read)
        text_append(why, "a key could not be read at the end: %s", catena_error_text());
    return history_writer_close(&load.history) && is_read;
}
