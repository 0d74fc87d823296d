#include "tools/catena/mirror/mirror_workers.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>

#include "base/contract.h"
#include "base/system/clock.h"
#include "tools/catena/mirror/mirror_queue.h"
#include "tools/shared/json.h"
#include "tools/shared/sealed_meta.h"

enum { BACKOFF_MIN_MS = 100, BACKOFF_MAX_MS = 5000, REMARK_EVERY_US = 60000000 };

const char *const mirror_event_names[MIRROR_EVENT_KINDS] = {
    [MIRROR_EVENT_COPIED] = "copied",   [MIRROR_EVENT_REMOVED] = "removed",
    [MIRROR_EVENT_SAVED] = "saved",     [MIRROR_EVENT_UPDATED] = "updated",
    [MIRROR_EVENT_SKIPPED] = "skipped", [MIRROR_EVENT_UNSENT] = "unsent",
    [MIRROR_EVENT_HIDDEN] = "hidden",
};

/* What became of one key, for the main thread to print. */
struct deed {
    struct list_node node;
    struct text key; /* of the source */
    struct mirror_result result;
    bool is_removal;
    bool is_event; /* then it has no result */
    struct mirror_event event;
};

struct mirror_workers {
    const struct mirror_plan *plan;
    pthread_t *threads;
    unsigned count;
    uint64_t remark_due_us; /* an outage is not told for each key */
    atomic_bool is_stopping;
    pthread_mutex_t mutex; /* guards what follows */
    pthread_cond_t has_work;
    struct mirror_queue queue;
    struct mirror_tally tally;
    struct list_node deeds;
};

bool mirror_has_patience(const struct mirror_plan *plan, uint64_t since_us)
{
    uint64_t timeout_ms =
        plan->cli->timeout_ms != 0 ? plan->cli->timeout_ms : CLI_TIMEOUT_DEFAULT_MS;
    return !plan->is_once || clock_monotonic_us() - since_us < timeout_ms * 1000;
}

/* ---- a worker ---- */

static struct slice join(struct text *out, const struct name *directory, struct slice rest)
{
    text_append(out, "%s", directory->key);
    text_append_bytes(out, rest);
    return slice_of(text_cstr(out), out->length);
}

static void report(const struct mirror_source *source, struct mirror_event event)
{
    struct mirror_workers *workers = source->report_context;
    struct deed *deed = cli_alloc(sizeof *deed);
    *deed = (struct deed){.is_event = true, .event = event};
    text_append_bytes(&deed->key, source->key);
    (void)pthread_mutex_lock(&workers->mutex);
    list_append(&workers->deeds, &deed->node);
    workers->tally.events[event.kind]++;
    if (event.kind == MIRROR_EVENT_COPIED)
        workers->tally.bytes += event.bytes;
    (void)pthread_mutex_unlock(&workers->mutex);
}

static struct mirror_result reconcile(const struct mirror_plan *plan, void *link,
                                      struct mirror_source *source, struct slice to,
                                      bool *ret_is_removal)
{
    /* Under another prefix, a key of one side may be too long for the other, or empty. */
    const char *problem = name_key_problem((const char *)to.data, to.length);
    if (name_key_problem((const char *)source->key.data, source->key.length) != NULL)
        return mirror_plainly(MIRROR_SAME);
    if (problem == NULL && plan->target->sync_versions != NULL)
        return plan->target->sync_versions(link, to, source);
    enum catena_status status = catena_stat(plan->cli->client, source->bucket, source->key.data,
                                            source->key.length, NULL, &source->info);
    *ret_is_removal = status == CATENA_NO_KEY;
    if (status == CATENA_NO_KEY)
        return plan->deletes && problem == NULL ? plan->target->remove(link, to, source)
                                                : mirror_plainly(MIRROR_SAME);
    if (status != CATENA_OK)
        return mirror_result_of(status, "source");
    if (problem == NULL)
        return plan->target->store(link, to, source);
    uint64_t size = source->info.size;
    (void)sealed_size(slice_of(source->info.meta, source->info.meta_length), &size);
    bool is_mere_mark = to.length == 0 && size == 0; /* of the directory: a bucket needs none */
    return is_mere_mark ? mirror_plainly(MIRROR_SAME) : mirror_refusal(problem);
}

static struct deed *do_job(struct mirror_workers *workers, void *link, const struct mirror_job *job)
{
    struct slice key = job->key;
    const struct mirror_plan *plan = workers->plan;
    struct text to = {0};
    struct deed *deed = cli_alloc(sizeof *deed);
    *deed = (struct deed){0};
    struct mirror_source source = {
        .cli = plan->cli,
        .client = plan->cli->client,
        .bucket = plan->from->bucket,
        .key = join(&deed->key, plan->from, key),
        .changed = job->changed,
        .report = report,
        .report_context = workers,
        .is_stopping = &workers->is_stopping,
    };
    deed->result =
        reconcile(plan, link, &source, join(&to, plan->target->name, key), &deed->is_removal);
    if (deed->result.outcome == MIRROR_DONE && plan->target->sync_versions == NULL)
        report(&source, (struct mirror_event){.kind = deed->is_removal ? MIRROR_EVENT_REMOVED
                                                                       : MIRROR_EVENT_COPIED,
                                              .bytes = source.size});
    mirror_source_release(&source);
    text_release(&to);
    return deed;
}

/* Under the mutex, so that nobody sees the mark reached and the failure not yet counted. */
static void settle(struct mirror_workers *workers, struct mirror_job *job, struct deed *deed)
{
    struct mirror_tally *tally = &workers->tally;
    struct mirror_result *result = &deed->result;
    list_append(&workers->deeds, &deed->node);
    switch (result->outcome) {
    case MIRROR_DONE:
        break;
    case MIRROR_SAME:
        tally->same += !deed->is_removal;
        break;
    case MIRROR_RACED:
    case MIRROR_LATER:
        mirror_queue_retry(&workers->queue, job);
        return;
    case MIRROR_REFUSED:
        if (tally->failed++ == 0)
            tally->exit = result->exit;
        break;
    }
    mirror_queue_finish(&workers->queue, job);
}

/* The key stays undone, so the position that is saved stays good. */
static void give_up(struct mirror_workers *workers, struct mirror_job *job, struct deed *deed)
{
    deed->result.outcome = workers->tally.is_over ? MIRROR_RACED : MIRROR_REFUSED; /* told once */
    workers->tally.exit = deed->result.exit;
    workers->tally.is_over = true;
    workers->is_stopping = true;
    list_append(&workers->deeds, &deed->node);
    mirror_queue_retry(&workers->queue, job);
}

/* In proportion to the trouble: a blink costs little, and a server that is down is not hammered. */
static void back_off(struct mirror_workers *workers, uint64_t since_us)
{
    uint64_t wanted_ms = (clock_monotonic_us() - since_us) / 2000;
    for (unsigned ms = 0; ms <= wanted_ms && ms < BACKOFF_MAX_MS && !workers->is_stopping;
         ms += BACKOFF_MIN_MS)
        (void)poll(NULL, 0, BACKOFF_MIN_MS);
}

static void *work(void *context)
{
    struct mirror_workers *workers = context;
    struct mirror_target *target = workers->plan->target;
    void *link = target->link_open(target);
    uint64_t since_us = 0; /* all that this worker has begun since then has failed */
    (void)pthread_mutex_lock(&workers->mutex);
    while (!workers->is_stopping) {
        struct mirror_job *job = mirror_queue_take(&workers->queue);
        if (job == NULL) {
            since_us = 0;
            (void)pthread_cond_wait(&workers->has_work, &workers->mutex);
            continue;
        }
        (void)pthread_mutex_unlock(&workers->mutex);
        struct deed *deed = do_job(workers, link, job);
        enum cli_exit exit = deed->result.exit;
        if (deed->result.outcome != MIRROR_LATER)
            since_us = 0;
        else if (since_us == 0)
            since_us = clock_monotonic_us();
        bool is_hopeless = exit == CLI_NOT_FOUND || exit == CLI_FENCED ||
                           (since_us != 0 && !mirror_has_patience(workers->plan, since_us));
        /* With the job in hand: else one key that fails would put all workers to sleep in turn. */
        if (since_us != 0 && !is_hopeless)
            back_off(workers, since_us);
        (void)pthread_mutex_lock(&workers->mutex);
        (is_hopeless ? give_up : settle)(workers, job, deed);
    }
    (void)pthread_mutex_unlock(&workers->mutex);
    target->link_close(link);
    return NULL;
}

/* ---- the main thread ---- */

static void print_done(const struct cli *cli, const struct deed *deed, bool is_dry_run)
{
    static const char *const plans[MIRROR_EVENT_KINDS] = {
        [MIRROR_EVENT_COPIED] = "copy",  [MIRROR_EVENT_REMOVED] = "remove",
        [MIRROR_EVENT_SAVED] = "save",   [MIRROR_EVENT_UPDATED] = "update",
        [MIRROR_EVENT_SKIPPED] = "skip",
    };
    char id[CATENA_ID_TEXT_SIZE];
    const struct mirror_event *event = &deed->event;
    const char *what = mirror_event_names[event->kind];
    const char *planned = plans[event->kind] != NULL ? plans[event->kind] : what;
    bool has_id = event->id.lsn != 0;
    bool has_target_id = event->target_id.lsn != 0;
    if (cli->is_json) {
        struct json json;
        json_begin_line(&json, stdout);
        json_text(&json, "event", what);
        if (is_dry_run)
            json_bool(&json, "dry_run", true);
        json_bytes(&json, "key", deed->key.data, deed->key.length);
        json_number(&json, "size", event->bytes);
        if (has_id)
            json_text(&json, "source_version_id", catena_id_format(event->id, id));
        if (has_target_id)
            json_text(&json, "target_version_id", catena_id_format(event->target_id, id));
        if (has_id || has_target_id)
            json_bool(&json, "is_marker", event->is_marker);
        json_finish(&json);
    } else {
        (void)printf("%-8s ", is_dry_run ? planned : what);
        name_print(stdout, deed->key.data, deed->key.length);
        if (has_id || has_target_id)
            (void)printf("  %s", catena_id_format(has_id ? event->id : event->target_id, id));
        (void)printf("%s\n", event->is_marker ? "  delete marker" : "");
    }
}

static void print_deed(struct mirror_workers *workers, const struct deed *deed)
{
    const struct cli *cli = workers->plan->cli;
    const char *bucket = workers->plan->from->bucket;
    const struct mirror_result *result = &deed->result;
    struct text key = {0};
    if (result->why != NULL)
        text_append_escaped(&key, slice_of(deed->key.data, deed->key.length));
    bool is_dry_run = workers->plan->target->is_dry_run;
    if (deed->is_event && (!cli->is_quiet || is_dry_run)) {
        print_done(cli, deed, is_dry_run);
    } else if (result->outcome == MIRROR_REFUSED) {
        (void)cli_error(cli, result->exit, "cannot mirror %s/%s: %s", bucket, text_cstr(&key),
                        result->why);
    } else if (result->outcome == MIRROR_LATER && clock_monotonic_us() >= workers->remark_due_us) {
        /* An error, for --quiet must not hide that the copy falls behind. */
        (void)cli_error(cli, result->exit, "%s/%s will be tried again: %s", bucket, text_cstr(&key),
                        result->why);
        workers->remark_due_us = clock_monotonic_us() + REMARK_EVERY_US;
    }
    text_release(&key);
}

struct mirror_tally mirror_workers_report(struct mirror_workers *workers)
{
    struct list_node deeds;
    (void)pthread_mutex_lock(&workers->mutex);
    list_insert_before(&workers->deeds, &deeds); /* the ring gets another head */
    list_remove(&workers->deeds);
    struct mirror_tally tally = workers->tally;
    tally.pending = workers->queue.count;
    tally.is_at_mark = mirror_queue_is_at_mark(&workers->queue);
    (void)pthread_mutex_unlock(&workers->mutex);
    LIST_FOREACH_SAFE (node, &deeds) {
        struct deed *deed = CONTAINER_OF(node, struct deed, node);
        print_deed(workers, deed);
        text_release(&deed->key);
        free(deed->result.why);
        free(deed);
    }
    (void)fflush(stdout);
    return tally;
}

void mirror_workers_add(struct mirror_workers *workers, struct slice key,
                        struct catena_version changed)
{
    (void)pthread_mutex_lock(&workers->mutex);
    mirror_queue_add(&workers->queue, key, changed);
    (void)pthread_cond_signal(&workers->has_work);
    (void)pthread_mutex_unlock(&workers->mutex);
}

void mirror_workers_mark(struct mirror_workers *workers)
{
    (void)pthread_mutex_lock(&workers->mutex);
    mirror_queue_mark(&workers->queue);
    (void)pthread_mutex_unlock(&workers->mutex);
}

struct mirror_workers *mirror_workers_start(const struct mirror_plan *plan)
{
    struct mirror_workers *workers = cli_alloc(sizeof *workers);
    *workers = (struct mirror_workers){.plan = plan};
    workers->threads = cli_alloc(plan->jobs * sizeof *workers->threads);
    (void)pthread_mutex_init(&workers->mutex, NULL);
    (void)pthread_cond_init(&workers->has_work, NULL);
    mirror_queue_init(&workers->queue);
    list_init(&workers->deeds);
    while (workers->count < plan->jobs &&
           pthread_create(&workers->threads[workers->count], NULL, work, workers) == 0)
        workers->count++;
    if (workers->count > 0)
        return workers;
    (void)mirror_workers_stop(workers);
    return NULL;
}

struct mirror_tally mirror_workers_stop(struct mirror_workers *workers)
{
    (void)pthread_mutex_lock(&workers->mutex);
    workers->is_stopping = true;
    (void)pthread_cond_broadcast(&workers->has_work);
    (void)pthread_mutex_unlock(&workers->mutex);
    for (unsigned i = 0; i < workers->count; i++)
        (void)pthread_join(workers->threads[i], NULL);
    struct mirror_tally tally = mirror_workers_report(workers);
    mirror_queue_release(&workers->queue);
    free(workers->threads);
    free(workers);
    return tally;
}
