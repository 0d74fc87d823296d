/* The folders that exist: listing, measuring, opening and removing them. */
#include "base/store/preserve/kv_preserved.h"

#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/store/kv_store_internal.h"
#include "base/store/recover/kv_source.h"
#include "base/store/rocksdb/kv_files.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/value_log/value_log.h"
#include "base/system/file.h"
#include "base/text.h"

enum {
    READER_CACHE_BYTES = 4 << 20,
    READER_FILES_MAX = 20,
    READER_SCRATCH_BYTES = 1 << 20, /* unless the folder is damaged */
    STAT_BLOCK_BYTES = 512,
};

static const char *parent_path(const char *directory, char path[PATH_MAX])
{
    int length = (int)(strrchr(directory, '/') - directory);
    return text_format(path, PATH_MAX, "%.*s/" KV_PRESERVED, length, directory);
}

const char *kv_preserved_path(const char *directory, uint32_t number, const char *suffix,
                              char path[PATH_MAX])
{
    char parent[PATH_MAX];
    return text_format(path, PATH_MAX, "%s/%u%s", parent_path(directory, parent), number, suffix);
}

enum err kv_preserved_list(const char *directory, uint64_t **ret_numbers, size_t *ret_count)
{
    char parent[PATH_MAX];
    enum err err = kv_files_list(parent_path(directory, parent), "", "", ret_numbers, ret_count);
    return err == ERR_NOT_FOUND ? ERR_OK : err;
}

void kv_preserved_note_links(struct kv_store *store)
{
    (void)pthread_mutex_lock(&store->writing);
    if (store->values != NULL)
        value_log_note_links(kv_store_value_log(store));
    (void)pthread_mutex_unlock(&store->writing);
}

/* ---- walking through the files ---- */

/* Calls `visit` for every entry, and for a directory after those in it. `options` are fts_open's.
 */
static void walk(char *path, int options, void (*visit)(void *context, const FTSENT *entry),
                 void *context)
{
    char *roots[] = {path, NULL};
    FTS *tree = fts_open(roots, options | FTS_NOCHDIR, NULL);
    if (tree == NULL)
        return;
    for (const FTSENT *entry; (entry = fts_read(tree)) != NULL;)
        if (entry->fts_info != FTS_D)
            visit(context, entry);
    (void)fts_close(tree);
}

static void drop_cache(void *context, const FTSENT *entry)
{
    (void)context;
    if (entry->fts_info == FTS_F)
        file_drop_cache(entry->fts_path);
}

void kv_preserved_drop_cache(const char *directory, uint32_t number)
{
    char path[PATH_MAX];
    (void)kv_preserved_path(directory, number, "", path);
    walk(path, FTS_LOGICAL, drop_cache, NULL);
}

struct pinned {
    struct map links; /* of a file -> how many of them were seen */
    uint64_t bytes;
};

static void count_file(void *context, const FTSENT *entry)
{
    struct pinned *pinned = context;
    const struct stat *status = entry->fts_statp;
    if (entry->fts_info != FTS_F)
        return;
    uint64_t file = hash_bytes(slice_of(&status->st_ino, sizeof status->st_ino), status->st_dev);
    uintptr_t seen = (uintptr_t)map_get(&pinned->links, file) + 1;
    (void)map_put(&pinned->links, file, (void *)seen);
    if (seen == status->st_nlink)
        pinned->bytes += (uint64_t)status->st_blocks * STAT_BLOCK_BYTES;
}

/* The files that the store has given up, and the garbage in the segments that it still has. */
uint64_t kv_preserved_pinned_bytes(struct kv_store *store)
{
    char path[PATH_MAX];
    const char *directory = kv_rocksdb_directory(store->db);
    struct pinned pinned = {.bytes = kv_store_values(store).pinned_bytes};
    uint64_t *numbers = NULL;
    size_t count = 0;
    (void)kv_preserved_list(directory, &numbers, &count);
    for (size_t i = 0; i < count; i++) {
        (void)kv_preserved_path(directory, (uint32_t)numbers[i], "", path);
        struct stat status;
        if (lstat(path, &status) != 0 || !S_ISLNK(status.st_mode))
            walk(path, FTS_LOGICAL, count_file, &pinned);
    }
    mem_free(numbers);
    map_release(&pinned.links);
    return pinned.bytes;
}

/* ---- removing ---- */

static void remove_entry(void *context, const FTSENT *entry)
{
    (void)context;
    (void)remove(entry->fts_path);
}

/* Only a link that kv_preserved_begin has made is followed. It stays until its target is gone. */
static enum err remove_tree(char *folder)
{
    char link[PATH_MAX];
    char target[PATH_MAX] = "";
    char values[PATH_MAX];
    if (readlink(kv_path(folder, "store/values", link), target, sizeof target - 1) > 0 &&
        strstr(target, "/values/" KV_PRESERVED "/") != NULL && realpath(link, values) != NULL) {
        walk(values, FTS_PHYSICAL, remove_entry, NULL);
        enum err err = access(values, F_OK) == 0 ? ERR_IO : file_sync_directory_of(values);
        if (err != ERR_OK)
            return err;
    }
    walk(folder, FTS_PHYSICAL, remove_entry, NULL);
    return access(folder, F_OK) == 0 ? ERR_IO : ERR_OK;
}

enum err kv_preserved_remove(const char *directory, uint32_t number)
{
    char path[PATH_MAX];
    char part[PATH_MAX];
    (void)kv_preserved_path(directory, number, KV_PRESERVED_PART, part);
    if (rename(kv_preserved_path(directory, number, "", path), part) != 0 && errno != ENOENT)
        return err_of_errno(errno);
    /* Also if an earlier attempt has renamed it: a crash must not bring back a part of it. */
    enum err err = access(part, F_OK) == 0 ? file_sync_directory_of(part) : ERR_OK;
    return err == ERR_OK ? remove_tree(part) : err;
}

void kv_preserved_clean(const char *directory)
{
    static const char *const suffixes[] = {KV_PRESERVED_PART, KV_PRESERVED_READER,
                                           KV_PRESERVED_SCRUB};
    char path[PATH_MAX];
    for (size_t i = 0; i < ARRAY_COUNT(suffixes); i++) {
        uint64_t *numbers = NULL;
        size_t count = 0;
        (void)kv_files_list(parent_path(directory, path), "", suffixes[i], &numbers, &count);
        for (size_t k = 0; k < count; k++) {
            (void)kv_preserved_path(directory, (uint32_t)numbers[k], suffixes[i], path);
            if (file_sync_directory_of(path) == ERR_OK)
                (void)remove_tree(path);
        }
        mem_free(numbers);
    }
}

/* ---- reading ---- */

enum err kv_preserved_open(struct kv_store *store, const struct kv_store_options *options,
                           uint32_t number, const char *use, struct kv_recover **ret_reader,
                           char *ret_text, size_t text_size)
{
    char path[PATH_MAX];
    char scratch[PATH_MAX];
    struct kv_store_options own = *options;
    own.directory = kv_preserved_path(options->directory, number, "/store", path);
    own.cache_bytes = READER_CACHE_BYTES;
    own.open_files_max = READER_FILES_MAX;
    (void)kv_preserved_path(options->directory, number, use, scratch);
    (void)remove_tree(scratch);
    (void)kv_headroom_claim(store->headroom, READER_SCRATCH_BYTES);
    return kv_recover_open(&own, NULL, scratch, ret_reader, ret_text, text_size);
}
