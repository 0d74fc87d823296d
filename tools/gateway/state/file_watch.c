#include "tools/gateway/state/file_watch.h"

#include <stddef.h>

/* The change time also shows new permissions, and a copy that preserved the modification time. */
static bool is_same(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/* True if a file has changed since the last call. */
static bool update(struct gw_file_watch *watch)
{
    bool has_changed = false;
    for (size_t i = 0; i < GW_WATCHED_FILES && watch->paths[i] != NULL; i++) {
        struct stat now;
        if (stat(watch->paths[i], &now) != 0)
            now = (struct stat){0};
        has_changed = has_changed || !is_same(&now, &watch->seen[i]);
        watch->seen[i] = now;
    }
    return has_changed;
}

void gw_file_watch_reset(struct gw_file_watch *watch)
{
    (void)update(watch);
    watch->polls_left = 0;
}

void gw_file_watch_retry(struct gw_file_watch *watch)
{
    watch->polls_left = GW_WATCH_RETRY_POLLS;
}

bool gw_file_watch_poll(struct gw_file_watch *watch)
{
    if (update(watch)) {
        watch->polls_left = 1;
        return false;
    }
    return watch->polls_left > 0 && --watch->polls_left == 0;
}
