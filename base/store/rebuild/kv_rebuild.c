#include "base/store/rebuild/kv_rebuild.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/store/journal_layer/kv_vital.h"
#include "base/store/kv_store_internal.h"
#include "base/store/recover/kv_mend_wal.h"
#include "base/store/recover/kv_recover.h"
#include "base/store/recover/kv_recover_internal.h"
#include "base/store/value_layer/kv_values.h"
#include "base/store/value_layer/kv_values_row.h"
#include "base/system/file.h"
#include "base/text.h"

enum { BATCH_BYTES = 256 << 10, PATH_BYTES = 4096 };

struct kv_rebuild {
    struct kv_recover *recover;
    char directory[PATH_BYTES]; /* of the old store */
};

/* Beside the store: its name and a suffix. */
static const char *beside(const char *directory, const char *suffix, char path[PATH_BYTES])
{
    return text_format(path, PATH_BYTES, "%s%s", directory, suffix);
}

/* A link counts although its target is missing: that of the values may lead to an unmounted disk.
 */
static bool exists(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0;
}

/* RocksDB makes a store's WAL first, and then lists the families one by one. If a crash cuts that
 * off, the next opening adds the rest. A write would have left bytes in the WAL, a newer file of
 * the WAL, an SST file or a journal. */
static bool is_half_made(const struct kv_source *source, const struct kv_manifest *manifest)
{
    bool is_unused = manifest->is_cut_short && manifest->may_be_torn &&
                     manifest->last_sequence == 0 && source->tables.count == 0 &&
                     source->number_max < manifest->next_number &&
                     !kv_has_journal_files(source->directory);
    for (size_t i = 0; i < source->logs.count && is_unused; i++) {
        char name[KV_NAME_BYTES];
        char path[PATH_MAX];
        struct stat status;
        (void)kv_path(source->directory, kv_log_name(source->logs.items[i], name), path);
        is_unused = stat(path, &status) == 0 && status.st_size == 0;
    }
    return is_unused;
}

/* Without other files, RocksDB has been interrupted while it made the store. */
enum err kv_rebuild_is_due(const char *directory, bool *ret_is_due, char *ret_text,
                           size_t text_size)
{
    struct kv_source source;
    struct kv_manifest manifest = {0};
    *ret_is_due = false;
    enum err err = kv_source_open(directory, &source);
    if (err == ERR_OK && source.tables.count + source.logs.count > 0) {
        err = kv_manifest_read(&source, &manifest);
        *ret_is_due =
            manifest.lacks_current || !(manifest.is_intact || is_half_made(&source, &manifest));
    }
    kv_manifest_release(&manifest);
    kv_source_release(&source);
    if (err == ERR_OK || err == ERR_NOT_FOUND)
        return ERR_OK;
    if (ret_text != NULL)
        text_format(ret_text, text_size, "cannot read the MANIFEST in %.200s: %s", directory,
                    err_text(err));
    return err;
}

/* A key that the journal has is current. Any other has not changed since the copy was made. */
static enum err put_vital(struct kv_rebuild *rebuild, struct slice copy, char *ret_text,
                          size_t text_size)
{
    struct kv_batch *batch = kv_batch_new();
    struct kv_rocksdb_op op;
    bool is_corrupt = false;
    enum err err = ERR_OK;
    for (size_t at = 0; err == ERR_OK && kv_rocksdb_decode_op(rebuild->recover->store->db, copy,
                                                              &at, &op, &is_corrupt);) {
        err = kv_recover_check(rebuild->recover, op.family, op.key);
        if (err == ERR_CORRUPT) {
            kv_batch_put(batch, op.family, op.key, op.value, NULL);
            err = ERR_OK;
        }
    }
    rebuild->recover->assembly.losses.lacks_vital = is_corrupt;
    if (err == ERR_OK && batch->count > 0)
        err = kv_rebuild_write(rebuild, batch, ret_text, text_size);
    kv_batch_free(batch);
    return err;
}

/* An older record that shows where a lost one was may have been deleted, so those go first. */
static enum err restore_vital(struct kv_rebuild *rebuild, char *ret_text, size_t text_size)
{
    const struct kv_store_options *options = &rebuild->recover->assembly.options;
    struct kv_losses *losses = &rebuild->recover->assembly.losses;
    struct buf *copy =
        losses->has_lost_writes || losses->is_guess ? NULL : kv_vital_read(rebuild->directory);
    enum err err = ERR_OK;
    for (unsigned i = 0; i < options->family_count; i++)
        for (const char *const *prefix = options->families[i].vital;
             prefix != NULL && *prefix != NULL && err == ERR_OK; prefix++) {
            uint8_t end[KV_VITAL_PREFIX_BYTES];
            struct slice from = slice_of_text(*prefix);
            struct slice to = kv_vital_end(*prefix, end);
            if (!kv_losses_meet(losses, i, from, to))
                continue;
            losses->lacks_vital = true;
            if (copy != NULL)
                err = kv_rebuild_erase_outdated(rebuild, i, from, to, ret_text, text_size);
        }
    if (err == ERR_OK && copy != NULL && losses->lacks_vital)
        err = put_vital(rebuild, buf_slice(copy), ret_text, text_size);
    buf_unref(copy);
    return err;
}

enum err kv_rebuild_begin(const struct kv_store_options *options, struct kv_rebuild **ret_rebuild,
                          char *ret_text, size_t text_size)
{
    char path[PATH_BYTES];
    struct kv_recover *recover = NULL;
    kv_directory_remove(beside(options->directory, ".new/view", path));
    kv_directory_remove(beside(options->directory, ".new", path));
    enum err err = kv_recover_open_writable(options, path, &recover, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    struct kv_rebuild *rebuild = mem_calloc(1, sizeof *rebuild);
    rebuild->recover = recover;
    text_format(rebuild->directory, sizeof rebuild->directory, "%s", options->directory);
    err = restore_vital(rebuild, ret_text, text_size);
    if (err == ERR_OK)
        *ret_rebuild = rebuild;
    else
        kv_rebuild_abandon(rebuild);
    return err;
}

bool kv_rebuild_can_restore_vital(const char *directory)
{
    struct buf *copy = kv_vital_read(directory);
    bool has_copy = copy != NULL;
    buf_unref(copy);
    return has_copy;
}

const struct kv_losses *kv_rebuild_losses(const struct kv_rebuild *rebuild)
{
    return kv_recover_losses(rebuild->recover);
}

struct kv kv_rebuild_interface(struct kv_rebuild *rebuild)
{
    return kv_recover_interface(rebuild->recover);
}

struct slice kv_rebuild_head(const struct kv_rebuild *rebuild, unsigned family, struct slice record)
{
    const struct kv_store_family *kind = &rebuild->recover->assembly.options.families[family];
    struct kv_values_record divided;
    return (kind->head_bytes != NULL || kind->has_heirs) &&
                   kv_values_divided_decode(slice_of(NULL, 0), record, &divided) == ERR_OK
               ? divided.head
               : record;
}

/* ---- changing the new store ---- */

enum err kv_rebuild_write(struct kv_rebuild *rebuild, const struct kv_batch *batch, char *ret_text,
                          size_t text_size)
{
    enum err err = kv_store_write(rebuild->recover->store, batch, true, ret_text, text_size);
    return err == ERR_CORRUPT ? ERR_DISK_LOST : err;
}

/* Goes to the next record, or to the next that may be outdated. */
static bool next_record(struct kv_rebuild *rebuild, unsigned family, bool is_outdated,
                        struct kv_scan *rows)
{
    while (kv_scan_next(rows)) {
        enum err err =
            is_outdated ? kv_recover_check(rebuild->recover, family, rows->key) : ERR_CORRUPT;
        if (err == ERR_CORRUPT)
            return true;
        rows->err = err;
    }
    return false;
}

enum err kv_rebuild_has_outdated(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                                 struct slice to, bool *ret_has_some)
{
    const struct kv kv = kv_rebuild_interface(rebuild);
    struct kv_scan rows = kv_scan_begin(&kv, family, from, to);
    *ret_has_some = next_record(rebuild, family, true, &rows);
    return kv_scan_end(&rows);
}

static enum err erase(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                      struct slice to, bool is_outdated, char *ret_text, size_t text_size)
{
    const struct kv kv = kv_rebuild_interface(rebuild);
    struct kv_scan rows = kv_scan_begin(&kv, family, from, to);
    for (bool has_more = true; has_more;) {
        struct kv_batch *batch = kv_batch_new();
        while (batch->bytes < BATCH_BYTES &&
               (has_more = next_record(rebuild, family, is_outdated, &rows))) {
            if (rebuild->recover->assembly.options.families[family].single_deletes)
                kv_batch_single_delete(batch, family, rows.key);
            else
                kv_batch_delete(batch, family, rows.key);
        }
        if (rows.err == ERR_OK && batch->count > 0)
            rows.err = kv_rebuild_write(rebuild, batch, ret_text, text_size);
        kv_batch_free(batch);
    }
    return kv_scan_end(&rows);
}

enum err kv_rebuild_erase_outdated(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                                   struct slice to, char *ret_text, size_t text_size)
{
    return erase(rebuild, family, from, to, true, ret_text, text_size);
}

enum err kv_rebuild_erase(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                          struct slice to, char *ret_text, size_t text_size)
{
    return erase(rebuild, family, from, to, false, ret_text, text_size);
}

/* ---- ending ---- */

void kv_rebuild_abandon(struct kv_rebuild *rebuild)
{
    if (rebuild != NULL)
        kv_recover_close(rebuild->recover);
    mem_free(rebuild);
}

/* They count the records of the old store. The next start counts those of the new one. */
static enum err erase_counts(struct kv_rebuild *rebuild, char *ret_text, size_t text_size)
{
    const struct kv_store_options *options = &rebuild->recover->assembly.options;
    for (unsigned i = 0; i < options->family_count; i++)
        if (options->families[i].holds_counts)
            return kv_rebuild_erase(rebuild, i, slice_of_text(KV_VALUES_COUNTS_KEY),
                                    slice_of(NULL, 0), ret_text, text_size);
    return ERR_OK;
}

/* No name comes twice in the life of a store, unless this is done again after a crash. */
static enum err keep_damaged(const struct kv_assembly *assembly, const char *directory)
{
    char path[PATH_BYTES];
    enum err err = ERR_OK;
    for (size_t at = 0; at < assembly->unused.length && err == ERR_OK;) {
        const char *name = assembly->unused.data + at;
        at += strlen(name) + 1;
        if (!exists(kv_path(assembly->source.directory, name, path)) ||
            exists(kv_path(directory, name, path)))
            continue;
        *strrchr(path, '/') = '\0';
        err = directory_make(path);
        if (err == ERR_OK)
            err = kv_file_share(assembly->source.directory, name, directory, KV_LINK_HARD);
        if (err == ERR_OK)
            err = file_sync_directory_of(kv_path(directory, name, path));
    }
    return err;
}

static enum err seal(struct kv_rebuild *rebuild, char *ret_text, size_t text_size)
{
    char path[PATH_BYTES];
    const struct kv_assembly *assembly = &rebuild->recover->assembly;
    kv_recover_close_stores(rebuild->recover);
    enum err err = kv_directory_sync(beside(rebuild->directory, ".new", path));
    if (err == ERR_OK)
        err = keep_damaged(assembly, beside(rebuild->directory, KV_REBUILD_DAMAGED_SUFFIX, path));
    if (err == ERR_OK)
        err = file_write(beside(rebuild->directory, ".whole", path), slice_of_text("whole\n"));
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot write %.200s: %s", path, err_text(err));
    return err;
}

enum err kv_rebuild_finish(struct kv_rebuild *rebuild, char *ret_text, size_t text_size)
{
    enum err err = erase_counts(rebuild, ret_text, text_size);
    if (err == ERR_OK)
        err = seal(rebuild, ret_text, text_size);
    if (kv_rebuild_is_whole(rebuild->directory))
        kv_recover_free(rebuild->recover);
    else
        kv_recover_close(rebuild->recover);
    mem_free(rebuild);
    return err;
}

/* ---- taking the old one's place ---- */

bool kv_rebuild_is_whole(const char *directory)
{
    char path[PATH_BYTES];
    return exists(beside(directory, ".whole", path));
}

/* Durable before the next step: a crash must not keep a later one and lose this. */
static enum err move(const char *from, const char *to, char *ret_text, size_t text_size)
{
    enum err err = rename(from, to) == 0 ? ERR_OK : err_of_errno(errno);
    if (err == ERR_OK)
        err = file_sync_directory_of(to);
    if (err == ERR_OK)
        err = file_sync_directory_of(from);
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot move %.200s to %.200s: %s", from, to,
                    err_text(err));
    return err;
}

/* What an earlier swap could not remove gets the first free number behind its name. */
static enum err move_aside(const char *path, char *ret_text, size_t text_size)
{
    char aside[PATH_BYTES];
    for (unsigned number = 1;; number++)
        if (!exists(text_format(aside, sizeof aside, "%s.%u", path, number)))
            return move(path, aside, ret_text, text_size);
}

enum err kv_rebuild_swap(const char *directory, char *ret_text, size_t text_size)
{
    char new[PATH_BYTES];
    char old[PATH_BYTES];
    char whole[PATH_BYTES];
    char values[PATH_BYTES];
    char new_values[PATH_BYTES];
    (void)beside(directory, ".new", new);
    (void)beside(directory, ".old", old);
    (void)beside(directory, ".whole", whole);
    (void)beside(directory, "/values", values);
    (void)beside(directory, ".new/values", new_values);
    enum err err = file_sync_directory_of(whole); /* that may have failed before */
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot sync %.200s: %s", whole, err_text(err));
    if (err == ERR_OK && exists(new)) {
        if (exists(values) && !exists(new_values))
            err = move(values, new_values, ret_text, text_size);
        if (err == ERR_OK && exists(directory) && exists(old))
            err = move_aside(old, ret_text, text_size);
        if (err == ERR_OK && exists(directory))
            err = move(directory, old, ret_text, text_size);
        if (err == ERR_OK)
            err = move(new, directory, ret_text, text_size);
    }
    if (err != ERR_OK)
        return err;
    kv_directory_remove(old);
    err = unlink(whole) == 0 ? file_sync_directory_of(whole) : err_of_errno(errno);
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot remove %.200s: %s", whole, err_text(err));
    return err;
}
