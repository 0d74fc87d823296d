#include "tools/catena/server/backups.h"

#include <dirent.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/backup.h"
#include "base/daemon/log.h"
#include "base/system/file.h"
#include "tools/catena/peers/host_files.h"

enum { DAILY_BACKUPS_KEPT = 7, NAME_SIZE = 64, QUOTED_SIZE = 512 };

/* The Raft index of the backup at `path`; 0 if it is missing or corrupt. */
static uint64_t stored_index(const char *path)
{
    struct buf *file = NULL;
    struct backup backup;
    file_drop_cache(path);
    if (file_read(path, INT_MAX, &file) != ERR_OK)
        return 0;
    buf_keep_secret(file);
    uint64_t index = backup_open(buf_slice(file), &backup) == ERR_OK ? backup.index : 0;
    buf_unref(file);
    return index;
}

static int is_daily(const struct dirent *entry)
{
    return fnmatch("master-[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9].backup", entry->d_name, 0) ==
           0;
}

/* By count, not by age, so that a wrong clock cannot remove them all. Today's stays even if others
 * have later dates. */
static void remove_oldest(const char *folder, const char *today)
{
    char path[PATH_MAX];
    struct dirent **entries = NULL;
    int count = scandir(folder, &entries, is_daily, alphasort);
    int excess = count - DAILY_BACKUPS_KEPT;
    for (int i = 0; i < count; i++) {
        if (strcmp(entries[i]->d_name, today) != 0 && excess-- > 0)
            (void)unlink(text_format(path, sizeof path, "%s/%s", folder, entries[i]->d_name));
        free(entries[i]);
    }
    free(entries);
}

static enum err store_daily(const char *directory, struct slice file, uint64_t made_ms)
{
    char folder[PATH_MAX];
    char path[PATH_MAX];
    char name[NAME_SIZE];
    struct tm date;
    time_t made = (time_t)(made_ms / 1000);
    (void)strftime(name, sizeof name, "master-%Y-%m-%d.backup", gmtime_r(&made, &date));
    text_format(folder, sizeof folder, "%s/backups", directory);
    if (stored_index(text_format(path, sizeof path, "%s/%s", folder, name)) != 0)
        return ERR_OK;
    enum err err = directory_make(folder);
    if (err == ERR_OK)
        err = file_write(path, file);
    if (err == ERR_OK)
        remove_oldest(folder, name);
    return err;
}

static bool succeeded(const char *directory, enum err err)
{
    char quoted[QUOTED_SIZE];
    if (err != ERR_OK)
        log_warning("master_backup_failed", "directory=%s error=\"%s\"",
                    log_quote(slice_of_text(directory), quoted, sizeof quoted), err_text(err));
    return err == ERR_OK;
}

static enum err keep_latest(const char *directory, uint64_t restored_index)
{
    char path[PATH_MAX];
    struct buf *file = NULL;
    uint64_t index = stored_index(text_format(path, sizeof path, "%s/master.backup", directory));
    if (index <= restored_index)
        return ERR_OK;
    enum err err = file_read(path, INT_MAX, &file);
    if (err != ERR_OK)
        return err;
    buf_keep_secret(file);
    err = directory_make(text_format(path, sizeof path, "%s/backups", directory));
    text_format(path, sizeof path, "%s/backups/before-restore-%" PRIu64 ".backup", directory,
                index);
    if (err == ERR_OK)
        err = file_write(path, buf_slice(file));
    buf_unref(file);
    return err;
}

static bool store(const char *directory, struct slice file, const struct backup *backup)
{
    char path[PATH_MAX];
    text_format(path, sizeof path, "%s/master.backup", directory);
    uint64_t index = stored_index(path);
    /* Masters that were rolled back must not replace the backup that could restore them. */
    enum err err = index > backup->index ? keep_latest(directory, backup->index) : ERR_OK;
    if (err == ERR_OK && index != backup->index)
        err = file_write(path, file);
    if (err == ERR_OK)
        err = store_daily(directory, file, backup->made_ms);
    return succeeded(directory, err);
}

static void keep_all_latest(const struct volumes *volumes, uint64_t restored_index)
{
    for (size_t i = 0; i < volumes->count; i++)
        (void)succeeded(volumes->items[i].directory,
                        keep_latest(volumes->items[i].directory, restored_index));
}

void backups_before_rebuild(const struct volumes *volumes)
{
    keep_all_latest(volumes, 0);
}

void backups_before_restore(const struct volumes *volumes, const char *restored)
{
    const struct volume *home = &volumes->items[volumes->home];
    if (volume_has_master(home) && !host_restore_is_offered(home->directory))
        return; /* --restore has no effect */
    keep_all_latest(volumes, stored_index(restored));
}

bool backups_take(struct catena_client *client, const struct volumes *volumes, bool *ret_is_stored)
{
    void *bytes = NULL;
    size_t length = 0;
    struct backup backup;
    if (catena_admin_backup(client, &bytes, &length) != CATENA_OK)
        return false;
    struct slice file = slice_of(bytes, length);
    bool is_valid = backup_open(file, &backup) == ERR_OK;
    *ret_is_stored = is_valid;
    for (size_t i = 0; i < volumes->count && is_valid; i++)
        if (!store(volumes->items[i].directory, file, &backup))
            *ret_is_stored = false;
    explicit_bzero(bytes, length);
    free(bytes);
    return true;
}
