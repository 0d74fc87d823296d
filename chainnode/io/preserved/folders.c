#include "chainnode/io/preserved/folders.h"

#include <pthread.h>

#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/store/preserve/kv_preserved.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "base/system/stoppable_thread.h"
#include "chainnode/io/families.h"
#include "chainnode/io/preserved/tolerant.h"

enum {
    TEXT_BYTES = 512,
    MEASURE_US = 1000000,
    MEASURE_PAUSE_TIMES = 100, /* measuring takes at most 1 % of the time */
};

struct job {
    struct list_node link;
    struct folders *folders;
    uint32_t number;
    enum cn_folder_op op;
};

struct folders {
    struct identity *identity;
    struct families families;
    uint32_t *found; /* at the start */
    uint32_t found_count;
    struct kv_store *store; /* NULL: the thread does not run */
    void (*post)(void *context, const struct mail *mail);
    void *context;
    struct map readers; /* the thread's own: number -> struct salvage_store */
    atomic_uint_fast64_t pinned_bytes;
    /* How each operation ended last. The core repeats one that fails, and the log does not. */
    enum err results[CN_FOLDER_REMOVE + 1];

    pthread_mutex_t marking; /* held while the identity and the list of folders may disagree */
    struct stoppable_thread thread; /* its mutex guards what follows */
    struct list_node jobs;
    uint64_t measure_us; /* UINT64_MAX: there is nothing to measure */
};

/* Lets older releases use the directory again. If that fails, the next start does it. */
static void unmark_if_none(struct folders *folders)
{
    char text[TEXT_BYTES];
    uint64_t *numbers = NULL;
    size_t count = 0;
    (void)pthread_mutex_lock(&folders->marking);
    if (kv_preserved_list(folders->families.path, &numbers, &count) == ERR_OK && count == 0)
        (void)identity_set_preserved(folders->identity, false, text, sizeof text);
    (void)pthread_mutex_unlock(&folders->marking);
    mem_free(numbers);
}

static void log_failure(const struct job *job, const char *path, enum err err, const char *cause)
{
    char text[2 * TEXT_BYTES];
    char quoted[2 * TEXT_BYTES];
    text_format(text, sizeof text, "%s. %s%s", cause[0] != '\0' ? cause : err_text(err),
                err == ERR_NO_SPACE ? "Free disk space" : "Check the disk",
                job->op == CN_FOLDER_MAKE
                    ? "; until then the node keeps its data and stays out of the restarted chains"
                    : "");
    (void)log_quote(slice_of_text(text), quoted, sizeof quoted);
    if (job->op == CN_FOLDER_MAKE)
        log_error("store_not_preserved", "dir=%s err=%s text=%s", path, err_name(err), quoted);
    else if (job->op == CN_FOLDER_OPEN)
        log_error("preserved_not_opened", "dir=%s err=%s text=%s", path, err_name(err), quoted);
    else
        log_error("preserved_not_removed", "dir=%s err=%s text=%s", path, err_name(err), quoted);
}

/* Frees the job. */
static void finish(struct job *job, enum err err, const char *cause,
                   const struct salvage_store *store)
{
    char path[PATH_MAX];
    struct folders *folders = job->folders;
    if (err != ERR_OK && err != folders->results[job->op])
        log_failure(job, kv_preserved_path(folders->families.path, job->number, "", path), err,
                    cause);
    folders->results[job->op] = err;
    (void)pthread_mutex_lock(&folders->thread.mutex);
    folders->measure_us = 0;
    (void)pthread_cond_signal(&folders->thread.changed);
    (void)pthread_mutex_unlock(&folders->thread.mutex);
    const struct mail mail = {
        .kind = CN_EVENT_FOLDER, .folder = job->number, .err = err, .store = store};
    mem_free(job);
    folders->post(folders->context, &mail);
}

/* ---- on the writer's thread ---- */

static enum err put_in_place(struct folders *folders, uint32_t number, char text[TEXT_BYTES])
{
    char part[PATH_MAX];
    enum err err =
        identity_copy(folders->identity,
                      kv_preserved_path(folders->families.path, number, KV_PRESERVED_PART, part));
    (void)pthread_mutex_lock(&folders->marking);
    if (err == ERR_OK)
        err = identity_set_preserved(folders->identity, true, text, TEXT_BYTES);
    if (err == ERR_OK)
        err = kv_preserved_finish(folders->store, number);
    (void)pthread_mutex_unlock(&folders->marking);
    return err;
}

static void make(void *argument, enum err err)
{
    char text[TEXT_BYTES] = "";
    char path[PATH_MAX];
    struct job *job = argument;
    struct folders *folders = job->folders;
    uint64_t begun_us = clock_monotonic_us();
    if (err == ERR_OK)
        err = kv_preserved_begin(folders->store, job->number, text, sizeof text);
    if (err == ERR_OK)
        err = put_in_place(folders, job->number, text);
    if (err == ERR_OK) {
        log_info("store_preserved", "dir=%s ms=%llu",
                 kv_preserved_path(folders->families.path, job->number, "", path),
                 (unsigned long long)((clock_monotonic_us() - begun_us) / 1000));
    } else if (err != ERR_EXISTS) {
        (void)kv_preserved_remove(folders->families.path, job->number);
        kv_preserved_note_links(folders->store);
        unmark_if_none(folders);
    }
    finish(job, err, text, NULL);
}

/* ---- on the thread of its own ---- */

static void close_reader(struct salvage_store *store)
{
    if (store != NULL)
        tolerant_store_close(store);
    mem_free(store);
}

static void open_folder(struct folders *folders, struct job *job)
{
    char text[TEXT_BYTES] = "";
    struct kv_recover *reader = NULL;
    struct salvage_store *store = map_get(&folders->readers, job->number);
    enum err err = store != NULL
                       ? ERR_OK
                       : kv_preserved_open(folders->store, &folders->families.options, job->number,
                                           KV_PRESERVED_READER, &reader, text, sizeof text);
    if (reader != NULL) {
        store = mem_alloc(sizeof *store);
        *store = tolerant_store(reader, folders->identity, true);
        (void)map_put(&folders->readers, job->number, store);
    }
    finish(job, err, text, store);
}

static void remove_folder(struct folders *folders, struct job *job)
{
    char path[PATH_MAX];
    close_reader(map_remove(&folders->readers, job->number));
    enum err err = kv_preserved_remove(folders->families.path, job->number);
    kv_preserved_note_links(folders->store);
    unmark_if_none(folders);
    if (err == ERR_OK)
        log_info("preserved_removed", "dir=%s",
                 kv_preserved_path(folders->families.path, job->number, "", path));
    finish(job, err, "", NULL);
}

/* With the mutex, which it gives up meanwhile. A folder always has files of its own. */
static void measure(struct folders *folders)
{
    folders->measure_us = UINT64_MAX;
    (void)pthread_mutex_unlock(&folders->thread.mutex);
    uint64_t begun_us = clock_monotonic_us();
    folders->pinned_bytes = kv_preserved_pinned_bytes(folders->store);
    uint64_t now_us = clock_monotonic_us();
    (void)pthread_mutex_lock(&folders->thread.mutex);
    if (folders->pinned_bytes > 0 && folders->measure_us == UINT64_MAX)
        folders->measure_us = now_us + MEASURE_US + ((now_us - begun_us) * MEASURE_PAUSE_TIMES);
}

static void *run(void *argument)
{
    (void)pthread_setname_np(pthread_self(), "preserved");
    struct folders *folders = argument;
    (void)pthread_mutex_lock(&folders->thread.mutex);
    while (!folders->thread.is_stopping) {
        uint64_t now_us = clock_monotonic_us();
        if (!list_is_empty(&folders->jobs)) {
            struct job *job = CONTAINER_OF(list_first(&folders->jobs), struct job, link);
            list_remove(&job->link);
            (void)pthread_mutex_unlock(&folders->thread.mutex);
            (job->op == CN_FOLDER_OPEN ? open_folder : remove_folder)(folders, job);
            (void)pthread_mutex_lock(&folders->thread.mutex);
        } else if (now_us >= folders->measure_us) {
            measure(folders);
        } else if (folders->measure_us == UINT64_MAX) {
            (void)pthread_cond_wait(&folders->thread.changed, &folders->thread.mutex);
        } else {
            (void)condition_wait_until(&folders->thread.changed, &folders->thread.mutex,
                                       clock_deadline_us(folders->measure_us - now_us));
        }
    }
    (void)pthread_mutex_unlock(&folders->thread.mutex);
    return NULL;
}

/* ---- for the worker ---- */

enum err folders_find(struct identity *identity, struct folders **ret_folders, char *ret_text,
                      size_t text_size)
{
    struct folders *folders = *ret_folders = mem_calloc(1, sizeof *folders);
    folders->identity = identity;
    families_layout(identity->directory, 0, 0, &folders->families);
    list_init(&folders->jobs);
    int failed = pthread_mutex_init(&folders->marking, NULL);
    PRE(failed == 0);
    kv_preserved_clean(folders->families.path);
    uint64_t *numbers = NULL;
    size_t count = 0;
    enum err err = kv_preserved_list(folders->families.path, &numbers, &count);
    folders->found = mem_calloc(count + 1, sizeof *folders->found);
    for (size_t i = 0; i < count; i++)
        if (numbers[i] > 0 && numbers[i] <= UINT32_MAX)
            folders->found[folders->found_count++] = (uint32_t)numbers[i];
    mem_free(numbers);
    if (err != ERR_OK)
        text_format(ret_text, text_size,
                    "cannot list the preserved copies in %.200s/" KV_PRESERVED
                    ": %s. Check the disk; they may be the only copies of some objects",
                    identity->directory, err_text(err));
    else if (identity->has_preserved != (count > 0))
        err = identity_set_preserved(identity, count > 0, ret_text, text_size);
    return err;
}

void folders_tell(const struct folders *folders, struct cn_options *options)
{
    options->folders = folders->found;
    options->folders_count = folders->found_count;
}

void folders_start(struct folders *folders, struct kv_store *store,
                   void (*post)(void *context, const struct mail *mail), void *context)
{
    folders->store = store;
    folders->post = post;
    folders->context = context;
    if (folders->found_count > 0)
        kv_preserved_note_links(store);
    stoppable_thread_start(&folders->thread, run, folders);
}

void folders_stop(struct folders *folders)
{
    if (folders != NULL && folders->store != NULL)
        stoppable_thread_stop(&folders->thread);
}

void folders_free(struct folders *folders)
{
    if (folders == NULL)
        return;
    size_t cursor = 0;
    for (struct salvage_store *store; (store = map_next(&folders->readers, &cursor, NULL)) != NULL;)
        close_reader(store);
    map_release(&folders->readers);
    LIST_FOREACH_SAFE (link, &folders->jobs)
        mem_free(CONTAINER_OF(link, struct job, link));
    (void)pthread_mutex_destroy(&folders->marking);
    mem_free(folders->found);
    mem_free(folders);
}

void folders_submit(struct folders *folders, struct store_writer *writer, uint32_t number,
                    enum cn_folder_op op)
{
    struct job *job = mem_alloc(sizeof *job);
    *job = (struct job){.folders = folders, .number = number, .op = op};
    if (op == CN_FOLDER_MAKE) {
        store_writer_call(writer, make, job);
        return;
    }
    (void)pthread_mutex_lock(&folders->thread.mutex);
    list_append(&folders->jobs, &job->link);
    (void)pthread_cond_signal(&folders->thread.changed);
    (void)pthread_mutex_unlock(&folders->thread.mutex);
}

uint64_t folders_pinned_bytes(const struct folders *folders)
{
    return folders->pinned_bytes;
}
