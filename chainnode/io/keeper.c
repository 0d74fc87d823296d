#include "chainnode/io/keeper.h"

#include <limits.h>

#include "base/buf.h"
#include "base/daemon/log.h"
#include "base/system/stoppable_thread.h"
#include "base/text.h"

struct keeper {
    char path[PATH_MAX];
    uint64_t version; /* of the newest map that was noted; the loop's */
    struct stoppable_thread thread;
    struct known_masters known; /* guarded, like what follows */
    bool is_written;
};

static const char *path_of(const char *directory, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/masters", directory);
}

void keeper_read(const char *directory, const struct uuid *cluster, struct known_masters *ret_known)
{
    char path[PATH_MAX];
    char theirs[UUID_TEXT_SIZE];
    enum err err = known_masters_read(path_of(directory, path), ret_known);
    if (err == ERR_OK && uuid_equal(&ret_known->cluster, cluster)) {
        (void)known_masters_write(path, ret_known); /* so that scrubs verify it */
        return;
    }
    if (err == ERR_OK)
        log_warning("known_masters_ignored", "file=%s text=\"it is of another cluster, %s\"", path,
                    uuid_format(&ret_known->cluster, theirs));
    else if (err != ERR_NOT_FOUND)
        log_warning("known_masters_ignored", "file=%s err=%s", path, err_name(err));
    *ret_known = (struct known_masters){.cluster = *cluster};
}

static void *run(void *argument)
{
    struct keeper *keeper = argument;
    (void)pthread_setname_np(pthread_self(), "keeper");
    (void)pthread_mutex_lock(&keeper->thread.mutex);
    while (!keeper->is_written || !keeper->thread.is_stopping) {
        if (keeper->is_written) {
            (void)pthread_cond_wait(&keeper->thread.changed, &keeper->thread.mutex);
            continue;
        }
        struct known_masters known = keeper->known;
        keeper->is_written = true;
        (void)pthread_mutex_unlock(&keeper->thread.mutex);
        enum err err = known_masters_write(keeper->path, &known);
        if (err == ERR_OK)
            log_info("masters_kept", "masters=%s", known.list);
        else
            log_warning("masters_not_kept", "file=%s err=%s", keeper->path, err_name(err));
        (void)pthread_mutex_lock(&keeper->thread.mutex);
    }
    (void)pthread_mutex_unlock(&keeper->thread.mutex);
    return NULL;
}

struct keeper *keeper_new(const char *directory, const struct known_masters *known)
{
    struct keeper *keeper = mem_calloc(1, sizeof *keeper);
    (void)path_of(directory, keeper->path);
    keeper->known = *known;
    keeper->is_written = true;
    stoppable_thread_start(&keeper->thread, run, keeper);
    return keeper;
}

void keeper_free(struct keeper *keeper)
{
    if (keeper == NULL)
        return;
    stoppable_thread_stop(&keeper->thread);
    mem_free(keeper);
}

void keeper_note(struct keeper *keeper, const struct wire_config *config)
{
    struct known_masters known = {.cluster = config->cluster};
    if (config->masters_count == 0 || config->version < keeper->version)
        return;
    for (uint32_t i = 0; i < config->masters_count; i++)
        (void)known_masters_add(&known, config->masters[i].address);
    if (known.list[0] == '\0')
        return;
    keeper->version = config->version;
    (void)pthread_mutex_lock(&keeper->thread.mutex);
    if (!known_masters_equal(&known, &keeper->known)) {
        keeper->known = known;
        keeper->is_written = false;
        (void)pthread_cond_signal(&keeper->thread.changed);
    }
    (void)pthread_mutex_unlock(&keeper->thread.mutex);
}
