#include "tools/chaos/workload/load.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/contract.h"
#include "base/daemon/daemon.h"
#include "tools/chaos/host/command.h"
#include "tools/chaos/workload/offer.h"
#include "tools/chaos/workload/s3/s3_load.h"

enum { TRY_AGAIN_US = 200000, LIST_PAGE = 1000 };

const struct workload *const workloads[] = {
    &work_registers,   &work_swaps,       &work_races,     &work_large,     &work_lists,
    &work_versions,    &work_locks,       &work_appends,   &work_retention, &work_watches,
    &work_commands,    &work_versions_s3, &work_keys,      &work_quotas,    &work_lifecycle,
    &work_encryption,  &work_mount,       &work_bank,      &work_skew,      &work_list_append,
    &work_renames,     &work_twins,       &work_snapshots, &work_coding,    &s3_work_register,
    &s3_work_swap,     &s3_work_race,     &s3_work_list,   &s3_work_upload, &s3_work_large,
    &s3_work_recreate,
};
const size_t workloads_count = ARRAY_COUNT(workloads);

/* "register-N" for each chain, the first such name whose key is on it. Every client finds the same:
 * the key's chain is a published function. A later life keeps them, also if chains were split. */
static bool find_chain_keys(struct load *load, uint32_t chains)
{
    struct progress *progress = load->crew.progress;
    if (atomic_load(&progress->chains) != 0)
        return true;
    memset(progress->chain_keys, 0, sizeof progress->chain_keys);
    for (uint32_t number = 0, found = 0; found < chains; number++) {
        char key[LOAD_KEY_BYTES] = "";
        struct catena_cluster *cluster = NULL;
        const struct catena_chain *chain = NULL;
        (void)text_format(key, sizeof key, "register-%u", number);
        if (catena_locate(load->client, load_bucket, key, strlen(key), &cluster, &chain) !=
            CATENA_OK)
            return false;
        if (chain->chain < chains && progress->chain_keys[chain->chain][0] == '\0') {
            memcpy(progress->chain_keys[chain->chain], key, sizeof key);
            found++;
        }
        catena_cluster_free(cluster);
    }
    atomic_store(&progress->chains, chains);
    return true;
}

static bool suits_cluster(const struct load *load, const struct workload *workload)
{
    const struct progress *progress = load->crew.progress;
    if (atomic_load(&progress->is_of_run))
        return !workload->needs_coding || atomic_load(&progress->with_coding);
    return !(workload->leaves_traces || workload->needs_coding) ||
           strstr(load->options->workloads, workload->name) != NULL;
}

static bool is_run(const struct load *load, const struct workload *workload)
{
    const struct load_options *options = load->options;
    return suits_cluster(load, workload) && offer_is_wanted(options->workloads, workload->name) &&
           workload->level <= load->level &&
           (!offer_needs_gateway(workload->name) || options->gateway[0] != '\0') &&
           (workload->program == NULL || command_is_in(options->bin, workload->program)) &&
           (workload->obstacle == NULL || workload->obstacle() == NULL);
}

static void *worker_main(void *context)
{
    struct worker *worker = context;
    if (worker->workload->is_portable)
        s3_worker_init(worker);
    for (; worker_goes_on(worker); worker->steps++) {
        worker->workload->step(worker);
        crew_park(&worker->load->crew, worker->number);
    }
    if (worker->workload->finish != NULL)
        worker->workload->finish(worker);
    if (worker->workload->is_portable)
        s3_worker_release(worker);
    return NULL;
}

void load_start(struct load *load, const struct workload *workload, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++, load->count++) {
        uint32_t number = crew_hire(&load->crew); /* no more than there is room for */
        struct worker *worker = &load->workers[load->count];
        *worker = (struct worker){.load = load, .workload = workload, .index = i, .number = number};
        prng_init(&worker->prng, load->crew.seed + number);
        if (pthread_create(&worker->thread, NULL, worker_main, worker) != 0)
            return;
    }
}

void load_stop(struct load *load)
{
    atomic_store(&load->crew.is_stopping, true);
    for (uint32_t i = 0; i < load->count; i++)
        (void)pthread_join(load->workers[i].thread, NULL);
}

enum catena_status load_make_bucket(struct load *load, const char *bucket)
{
    enum catena_status status = catena_bucket_create(load->client, bucket);
    return status == CATENA_BUCKET_EXISTS ? CATENA_OK : status;
}

static bool prepare(struct load *load, const struct workload *workload)
{
    return (workload->bucket == NULL || load_make_bucket(load, workload->bucket) == CATENA_OK) &&
           (!workload->keeps_versions ||
            catena_bucket_versioning_set(load->client, workload->bucket, CATENA_VERSIONING_ON) ==
                CATENA_OK) &&
           (workload->prepare == NULL || workload->prepare(load) == CATENA_OK);
}

static bool open_cluster(struct load *load)
{
    struct catena_options options = CATENA_OPTIONS_INIT;
    struct catena_cluster *cluster = NULL;
    options.masters = load->options->masters;
    options.timeout_ms = LOAD_TIMEOUT_MS;
    if ((load->client == NULL && catena_open(&options, &load->client) != CATENA_OK) ||
        load_make_bucket(load, load_bucket) != CATENA_OK ||
        catena_cluster_get(load->client, &cluster) != CATENA_OK)
        return false;
    size_t chains = cluster->chain_count;
    load->level = atomic_load(&load->crew.progress->level);
    if (cluster->features > load->level)
        load->level = cluster->features;
    catena_cluster_free(cluster);
    for (size_t w = 0; w < workloads_count; w++) {
        if (is_run(load, workloads[w]) && !prepare(load, workloads[w]))
            return false;
    }
    return find_chain_keys(load, chains < PROGRESS_CHAINS ? (uint32_t)chains : PROGRESS_CHAINS);
}

/* A later life may begin in the midst of another fault. */
static bool reach_cluster(struct load *load, struct text *why)
{
    while (!open_cluster(load)) {
        if (atomic_load(&load->crew.progress->chains) == 0) {
            text_append(why, "%s", catena_error_text());
            return false;
        }
        if (atomic_load(&load->crew.is_stopping))
            return false;
        crew_rest(&load->crew, TRY_AGAIN_US);
    }
    return true;
}

/* Its keys are in the same bucket, so the library reads them in the end. */
static bool aim_at_gateway(struct load *load, struct text *why)
{
    struct s3_target *target = &load->gateway;
    if (load->options->gateway[0] == '\0')
        return true;
    target->region = "us-east-1";
    target->server.timeout_ms = LOAD_TIMEOUT_MS;
    return credentials_load((struct credentials_source){0}, &target->credentials, why) ==
               CREDENTIALS_FOUND &&
           s3_target_init(target, load->options->gateway, load_bucket, false, "", why);
}

static void work(struct load *load)
{
    uint64_t duration_us = load->options->duration_us;
    uint32_t chains = atomic_load(&load->crew.progress->chains);
    for (size_t w = 0; w < workloads_count; w++) {
        const struct workload *workload = workloads[w];
        if (is_run(load, workload))
            load_start(load, workload, workload->workers == 0 ? 2 * chains : workload->workers);
    }
    crew_rest(&load->crew, duration_us == 0 ? UINT64_MAX / 2 : duration_us);
    load_stop(load);
}

static bool open_files(struct crew *crew, const char *history, const char *progress,
                       struct text *why)
{
    crew->progress = progress_open(progress);
    if (crew->progress != NULL && history_writer_open(&crew->history, history))
        return true;
    text_append(why, "%s cannot be written: %s", crew->progress == NULL ? progress : history,
                strerror(errno));
    progress_close(crew->progress);
    return false;
}

static void close_files(struct crew *crew, const char *history, struct text *why)
{
    progress_close(crew->progress);
    if (!history_writer_close(&crew->history) && why->length == 0)
        text_append(why, "%s was not written to its end", history);
}

int load_run(const struct load_options *options)
{
    static struct load load;
    static struct daemon_stop stop;
    struct text why;
    text_init(&why);
    load.options = options;
    load.crew.seed = options->seed;
    load.crew.pace = options->pace;
    load.crew.number = options->number;
    daemon_stop_start(&stop, &load.crew.is_stopping);
    if (offer_check(options->workloads, &why) && aim_at_gateway(&load, &why) &&
        open_files(&load.crew, options->history, options->progress, &why)) {
        crew_inherit(&load.crew);
        if (reach_cluster(&load, &why))
            work(&load);
        catena_close(load.client);
        close_files(&load.crew, options->history, &why);
    }
    s3_target_release(&load.gateway);
    daemon_stop_end(&stop);
    int status = why.length > 0;
    if (status != 0)
        (void)fprintf(stderr, "catena-chaos: %s\n", text_cstr(&why));
    text_release(&why);
    return status;
}

/* A client that is shown a key by two chains gives up, and its worker goes on with other calls: so
 * lists that fail for good would count as no more than failed operations. */
static void list_again(struct catena_client *client, struct text *why)
{
    struct text after;
    bool is_more = true;
    text_init(&after);
    while (is_more) {
        struct catena_list page = {0};
        if (catena_list(client, load_bucket, "", 0, text_cstr(&after), after.length, "", LIST_PAGE,
                        &page) != CATENA_OK) {
            text_append(why, "the keys could not be listed at the end: %s", catena_error_text());
            break;
        }
        is_more = page.truncated && page.count > 0;
        text_clear(&after);
        if (is_more)
            text_append(&after, "%s", page.items[page.count - 1].key);
        catena_list_release(&page);
    }
    text_release(&after);
}

bool load_read_again(struct catena_client *client, const struct book *book, const char *history,
                     struct text *why)
{
    struct load load = {.client = client};
    struct worker reader = {.load = &load};
    if (!open_files(&load.crew, history, "", why))
        return false;
    for (uint32_t i = 0; why->length == 0 && i < book->count; i++) {
        enum catena_status status = worker_get(&reader, book->pages[i]->name);
        if (status != CATENA_OK && status != CATENA_NO_KEY)
            text_append(why, "a key could not be read at the end: %s", catena_error_text());
    }
    if (why->length == 0)
        list_again(client, why);
    close_files(&load.crew, history, why);
    return why->length == 0;
}
