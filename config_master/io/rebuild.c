#include "config_master/io/rebuild.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/daemon/log.h"
#include "base/system/file.h"
#include "base/text.h"
#include "config_master/io/store_pair.h"
#include "config_master/server/server.h"

static const char *done_path(const struct master_settings *settings, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/rebuilt", settings->own.directory);
}

bool rebuild_is_ordered(const struct master_settings *settings)
{
    char path[PATH_MAX];
    if (access(done_path(settings, path), F_OK) != 0)
        return settings->rebuild;
    if (settings->rebuild)
        log_warning("rebuild_ignored",
                    "text=\"this master has been rebuilt: remove --rebuild. To rebuild it again, "
                    "first start it once without that option\"");
    else
        (void)unlink(path);
    return false;
}

enum err rebuild_note_done(const struct master_settings *settings)
{
    char path[PATH_MAX];
    return file_write(done_path(settings, path), slice_of_text(""));
}

enum err rebuild_read_former(const struct master_settings *settings,
                             const struct identity *identity, struct buf **ret_state,
                             char *ret_text, size_t text_size)
{
    struct server_options options = {.disk = identity->disk};
    struct store_pair *store = NULL;
    char why[512] = "";
    *ret_state = NULL;
    if (uuid_is_zero(&identity->disk))
        return ERR_OK;
    master_settings_cm(settings, &options.cm);
    master_settings_raft(settings, &options.raft);
    options.cm.cluster = identity->cluster;
    enum err err = store_pair_open(identity->directory, identity->source, &store, why, sizeof why);
    if (err == ERR_OK) {
        const struct kv kv = store_pair_interface(store);
        if (!server_store_is_empty(&kv, &err) && err == ERR_OK)
            err = server_stored_state(&options, &kv, ret_state);
    }
    store_pair_close(store);
    buf_keep_secret(*ret_state);
    if (err != ERR_OK)
        text_format(ret_text, text_size,
                    "cannot read the master in %.200s: %s. To rebuild without its access keys and "
                    "bucket configuration, move that directory aside",
                    identity->directory, why[0] == '\0' ? err_text(err) : why);
    return err;
}

/* Not the lock, nor what an operator keeps there, such as a certificate or a log. */
static int is_of_master(const struct dirent *entry)
{
    static const char *const prefixes[] = {"corrupt", "founded", "identity", "store"};
    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        size_t length = strlen(prefixes[i]);
        if (strncmp(entry->d_name, prefixes[i], length) == 0 &&
            (entry->d_name[length] == '\0' || entry->d_name[length] == '.'))
            return true;
    }
    return false;
}

static enum err move_files(const char *directory, const char *aside)
{
    char from[PATH_MAX];
    char to[PATH_MAX];
    struct dirent **entries = NULL;
    int count = scandir(directory, &entries, is_of_master, alphasort);
    enum err err = count < 0 ? err_of_errno(errno) : ERR_OK;
    for (int i = 0; i < count; i++) {
        text_format(from, sizeof from, "%s/%s", directory, entries[i]->d_name);
        text_format(to, sizeof to, "%s/%s", aside, entries[i]->d_name);
        if (err == ERR_OK && rename(from, to) != 0)
            err = err_of_errno(errno);
        free(entries[i]);
    }
    free(entries);
    if (err == ERR_OK && count > 0)
        err = file_sync_directory_of(to);
    return err == ERR_OK ? file_sync_directory_of(aside) : err;
}

enum err rebuild_set_aside(const struct master_settings *settings, char *ret_text, size_t text_size)
{
    const char *directory = settings->own.directory;
    char aside[PATH_MAX];
    char quoted[PATH_MAX];
    unsigned number = 0;
    do
        text_format(aside, sizeof aside, "%s/before-rebuild-%u", directory, ++number);
    while (access(aside, F_OK) == 0);
    enum err err = directory_make(aside);
    if (err == ERR_OK)
        err = move_files(directory, aside);
    if (err == ERR_OK)
        log_warning("master_set_aside", "directory=%s",
                    log_quote(slice_of_text(aside), quoted, sizeof quoted));
    else
        text_format(ret_text, text_size,
                    "cannot move the former master to %.300s: %s. Move back what is there, and "
                    "start again with --rebuild",
                    aside, err_text(err));
    return err;
}
