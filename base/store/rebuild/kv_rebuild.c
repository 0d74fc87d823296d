#include "base/store/rebuild/kv_rebuild.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/store/journal/journal.h"
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rebuild/kv_clone.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/store/space/kv_ballast.h"
#include "base/store/value_layer/kv_values.h"
#include "base/system/file.h"
#include "base/text.h"

enum { BATCH_BYTES = 256 << 10, PATH_BYTES = 4096 };

/* The key range [from, to) of a table that the new store lacks. */
struct hole {
    unsigned family;
    struct buf *from;
    struct buf *to;
    uint32_t family_id; /* with the next two, how the manifest names the table */
    int level;
    uint64_t number;
};

struct kv_rebuild {
    struct kv_store *old;
    struct kv_store *new;
    char directory[PATH_BYTES]; /* of the old one */
    struct kv_store_options clone_options;
    struct hole *holes; /* sorted by `from` */
    size_t hole_count;
};

static void close_new(struct kv_rebuild *rebuild)
{
    kv_store_close(rebuild->new);
    rebuild->new = NULL;
}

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

static void destroy(const char *path)
{
    if (!exists(path))
        return;
    kv_rocksdb_destroy(path); /* what is left is in the way of the next step, which tells */
    char journal[PATH_BYTES];
    (void)journal_remove(beside(path, "/journal", journal));
    (void)rmdir(journal);
    kv_ballast_remove(path);
    (void)rmdir(path);
}

bool kv_rebuild_may_help(const char *error_text)
{
    bool names_table = (strstr(error_text, "checksum mismatch") != NULL ||
                        strstr(error_text, "While pread") != NULL) &&
                       strstr(error_text, ".sst") != NULL;
    /* After a failed compaction RocksDB refuses all writes, also those of the journal's replay. */
    return names_table || strstr(error_text, "cannot be applied") != NULL;
}

/* ---- dropping the corrupt tables ---- */

static int compare_holes(const void *a, const void *b)
{
    const struct hole *left = a;
    const struct hole *right = b;
    return slice_compare(buf_slice(left->from), buf_slice(right->from));
}

static enum err drop_table(struct kv_rebuild *rebuild, const struct kv_table *table)
{
    const struct kv_rocksdb *db = rebuild->new->db;
    struct hole hole = {.family = table->family,
                        .from = buf_copy(table->first),
                        .to = kv_table_end(table),
                        .family_id = kv_rocksdb_family_id(db, table->family),
                        .level = table->level,
                        .number = strtoull(table->name + 1, NULL, 10)};
    rebuild->holes = mem_realloc(rebuild->holes, (rebuild->hole_count + 1) * sizeof hole);
    rebuild->holes[rebuild->hole_count++] = hole;
    qsort(rebuild->holes, rebuild->hole_count, sizeof hole, compare_holes);
    return kv_clone_drop_table(kv_rocksdb_directory(db), hole.family_id, hole.level, hole.number);
}

/* A walk from `next` has failed with this message. Few messages name no file: then every file goes
 * that the walk would read next, which costs only space. And single deletes must meet exactly the
 * put that they were written for, so their family is written again as a whole. */
static enum err drop_suspects(struct kv_rebuild *rebuild, unsigned family, struct slice next,
                              const char *message)
{
    struct kv_tables all;
    kv_tables_list(rebuild->new->db, &all);
    struct kv_tables tables = kv_tables_of(&all, family);
    bool is_named = false;
    for (size_t i = 0; i < tables.count; i++)
        is_named = is_named || strstr(message, tables.items[i].name) != NULL;
    size_t before = rebuild->hole_count;
    int passed_level = 0;
    enum err err = ERR_OK;
    for (size_t i = 0; i < tables.count && err == ERR_OK; i++) {
        const struct kv_table *table = &tables.items[i];
        bool is_next = (table->level == 0 || table->level > passed_level) &&
                       slice_compare(table->last, next) >= 0;
        passed_level = is_next ? table->level : passed_level;
        if (kv_rocksdb_has_single_deletes(rebuild->new->db, family) ||
            (is_named ? strstr(message, table->name) != NULL : is_next))
            err = drop_table(rebuild, table);
    }
    kv_tables_release(&all);
    return err == ERR_OK && rebuild->hole_count == before ? ERR_CORRUPT : err;
}

/* Advances *next up to the end of the family, or to an error. */
static enum err read_family(struct kv_store *store, unsigned family, struct kv_gap_key *next,
                            char *ret_text, size_t text_size)
{
    struct kv_walk walk;
    struct slice key;
    struct slice row;
    kv_walk_open(&walk, store->journal, family, kv_gap_key_slice(next), slice_of(NULL, 0));
    while (kv_walk_next(&walk, &key, &row))
        kv_gap_key_after(key, next);
    return kv_walk_close(&walk, ERR_IO, ret_text, text_size);
}

/* Reads all of the clone once. After each corrupt table it goes on without that one, so it also
 * finds those whose corrupt blocks lie behind another's. */
static enum err drop_corrupt_tables(struct kv_rebuild *rebuild, struct kv_store_options options,
                                    char *ret_text, size_t text_size)
{
    char message[2 * PATH_BYTES] = "";
    struct kv_gap_key next = {.length = 0};
    options.read_only = true;
    enum err err = kv_store_open(&options, &rebuild->new, message, sizeof message);
    for (unsigned family = 0; family < options.family_count && err == ERR_OK;) {
        err = read_family(rebuild->new, family, &next, message, sizeof message);
        if (err == ERR_OK) {
            family++;
            next.length = 0;
        } else if (err == ERR_CORRUPT) {
            err = drop_suspects(rebuild, family, kv_gap_key_slice(&next), message);
            close_new(rebuild);
            if (err == ERR_OK)
                err = kv_store_open(&options, &rebuild->new, message, sizeof message);
            else
                text_format(message, sizeof message, "cannot drop a corrupt table: %s",
                            err_text(err));
        }
    }
    close_new(rebuild);
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "%s", message);
    return err;
}

enum err kv_rebuild_begin(const struct kv_store_options *options, struct kv_rebuild **ret_rebuild,
                          char *ret_text, size_t text_size)
{
    char path[PATH_BYTES];
    struct kv_rebuild *rebuild = mem_calloc(1, sizeof *rebuild);
    text_format(rebuild->directory, sizeof rebuild->directory, "%s", options->directory);
    destroy(beside(options->directory, ".view", path));
    destroy(beside(options->directory, ".new", path));
    struct kv_store_options one = *options;
    one.create = false;
    one.journal = false; /* the clone has one if the original has */
    one.read_only = true;
    enum err err = kv_store_open(&one, &rebuild->old, ret_text, text_size);
    if (err == ERR_OK) {
        err = kv_clone_make(options->directory, path);
        if (err != ERR_OK && ret_text != NULL)
            text_format(ret_text, text_size, "cannot make %.200s: %s", path, err_text(err));
    }
    one.directory = path;
    one.read_only = false;
    one.is_clone = true;
    one.never_compacts = true; /* its input would not be freed while the original exists */
    rebuild->clone_options = one;
    if (err == ERR_OK)
        err = drop_corrupt_tables(rebuild, one, ret_text, text_size);
    if (err == ERR_OK)
        err = kv_store_open(&one, &rebuild->new, ret_text, text_size);
    if (err != ERR_OK) {
        kv_rebuild_abandon(rebuild);
        return err;
    }
    *ret_rebuild = rebuild;
    return ERR_OK;
}

/* ---- copying ---- */

enum err kv_rebuild_write(struct kv_rebuild *rebuild, const struct kv_batch *batch, char *ret_text,
                          size_t text_size)
{
    enum err err = kv_store_write(rebuild->new, batch, true, ret_text, text_size);
    return err == ERR_CORRUPT ? ERR_DISK_LOST : err;
}

/* A range of the new store that is being made equal to the old one. */
struct patch {
    struct kv_rebuild *rebuild;
    unsigned family;
    struct kv_walk walk; /* over the new store as it was before */
    bool has_row;
    struct slice key;
    struct slice row;
    struct kv_batch *batch;
    enum err err;
    char *text;
    size_t text_size;
};

static void patch_write(struct patch *patch, uint64_t bytes_min)
{
    if (patch->err != ERR_OK || patch->batch->count == 0 || patch->batch->bytes < bytes_min)
        return;
    patch->err = kv_rebuild_write(patch->rebuild, patch->batch, patch->text, patch->text_size);
    kv_batch_free(patch->batch);
    patch->batch = kv_batch_new();
}

static void patch_step(struct patch *patch)
{
    patch->has_row = kv_walk_next(&patch->walk, &patch->key, &patch->row);
}

static void patch_begin(struct patch *patch, struct slice from, struct slice to)
{
    patch->batch = kv_batch_new();
    kv_walk_open(&patch->walk, patch->rebuild->new->journal, patch->family, from, to);
    patch_step(patch);
}

static void patch_delete(struct patch *patch)
{
    if (kv_rocksdb_has_single_deletes(patch->rebuild->new->db, patch->family))
        kv_batch_single_delete(patch->batch, patch->family, patch->key);
    else
        kv_batch_delete(patch->batch, patch->family, patch->key);
    patch_write(patch, BATCH_BYTES);
    patch_step(patch);
}

/* Deletes the records below `key`; all that remain if that is NULL. */
static void patch_delete_below(struct patch *patch, const struct slice *key)
{
    while (patch->err == ERR_OK && patch->has_row &&
           (key == NULL || slice_compare(patch->key, *key) < 0))
        patch_delete(patch);
}

static void patch_put(struct patch *patch, struct slice key, struct slice row)
{
    patch_delete_below(patch, &key);
    bool is_there = patch->has_row && slice_equal(patch->key, key);
    if (!is_there || !slice_equal(patch->row, row))
        kv_batch_put(patch->batch, patch->family, key, row, NULL);
    patch_write(patch, BATCH_BYTES);
    if (is_there)
        patch_step(patch);
}

/* Never ERR_CORRUPT, which callers take for a gap of the old store. */
static enum err patch_end(struct patch *patch)
{
    enum err err = kv_walk_close(&patch->walk, ERR_IO, patch->text, patch->text_size);
    patch_write(patch, 0);
    kv_batch_free(patch->batch);
    return patch->err != ERR_OK ? patch->err : err == ERR_CORRUPT ? ERR_DISK_LOST : err;
}

static enum err copy_range(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                           struct slice to, struct kv_gap_key *next, char *ret_text,
                           size_t text_size)
{
    struct patch patch = {
        .rebuild = rebuild, .family = family, .text = ret_text, .text_size = text_size};
    struct kv_walk old;
    struct slice key;
    struct slice row;
    next->length = from.length < KV_GAP_KEY_BYTES ? from.length : KV_GAP_KEY_BYTES;
    if (next->length > 0)
        memcpy(next->bytes, from.data, next->length);
    patch_begin(&patch, from, to);
    kv_walk_open(&old, rebuild->old->journal, family, from, to);
    while (patch.err == ERR_OK && kv_walk_next(&old, &key, &row)) {
        patch_put(&patch, key, row);
        kv_gap_key_after(key, next);
    }
    enum err read_err = kv_walk_close(&old, ERR_IO, ret_text, text_size);
    if (read_err == ERR_OK)
        patch_delete_below(&patch, NULL);
    enum err err = patch_end(&patch);
    return err != ERR_OK ? err : read_err;
}

/* Outside the holes the two stores are equal already. */
enum err kv_rebuild_copy_from(struct kv_rebuild *rebuild, unsigned family, struct kv_gap_key *next,
                              struct slice to, char *ret_text, size_t text_size)
{
    const struct kv_gap_key first = *next;
    struct slice done = kv_gap_key_slice(&first);
    enum err err = ERR_OK;
    for (size_t i = 0; i < rebuild->hole_count && err == ERR_OK; i++) {
        struct slice begin = buf_slice(rebuild->holes[i].from);
        struct slice end = buf_slice(rebuild->holes[i].to);
        begin = slice_compare(begin, done) < 0 ? done : begin;
        end = to.length > 0 && slice_compare(to, end) < 0 ? to : end;
        if (rebuild->holes[i].family != family || slice_compare(begin, end) >= 0)
            continue;
        err = copy_range(rebuild, family, begin, end, next, ret_text, text_size);
        done = end;
    }
    return err;
}

enum err kv_rebuild_copy(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                         struct slice to, char *ret_text, size_t text_size)
{
    PRE(from.length <= KV_GAP_KEY_BYTES);
    struct kv_gap_key next = {.length = from.length};
    if (from.length > 0)
        memcpy(next.bytes, from.data, from.length);
    return kv_rebuild_copy_from(rebuild, family, &next, to, ret_text, text_size);
}

enum err kv_rebuild_erase(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                          struct slice to, char *ret_text, size_t text_size)
{
    struct patch patch = {
        .rebuild = rebuild, .family = family, .text = ret_text, .text_size = text_size};
    patch_begin(&patch, from, to);
    patch_delete_below(&patch, NULL);
    return patch_end(&patch);
}

/* ---- reading a gap by key ---- */

/* Checks the records of the intact tables. ERR_CORRUPT from the old store means that the corrupt
 * block may have a newer value, or a deletion. */
static enum err check_kept_records(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                                   struct slice to, char *ret_text, size_t text_size)
{
    struct kv old = kv_rebuild_source(rebuild);
    struct patch patch = {
        .rebuild = rebuild, .family = family, .text = ret_text, .text_size = text_size};
    patch_begin(&patch, from, to);
    while (patch.err == ERR_OK && patch.has_row) {
        struct buf *row = NULL;
        enum err err = kv_get(&old, family, patch.key, &row);
        if (err != ERR_OK && err != ERR_CORRUPT)
            patch.err = err;
        else if (row == NULL)
            patch_delete(&patch);
        else
            patch_put(&patch, patch.key, buf_slice(row));
        buf_unref(row);
    }
    return patch_end(&patch);
}

static bool overlaps(const struct hole *hole, unsigned family, struct slice from, struct slice to)
{
    return hole->family == family && slice_compare(buf_slice(hole->from), to) < 0 &&
           slice_compare(from, buf_slice(hole->to)) < 0;
}

/* A clone of the old store in which `kept` is the only corrupt table of its key range. */
static enum err open_view(const struct kv_rebuild *rebuild, const struct hole *kept,
                          const char *path, struct kv_store **ret_view, char *ret_text,
                          size_t text_size)
{
    enum err err = kv_clone_make(rebuild->directory, path);
    for (size_t i = 0; i < rebuild->hole_count && err == ERR_OK; i++) {
        const struct hole *hole = &rebuild->holes[i];
        if (hole != kept &&
            overlaps(hole, kept->family, buf_slice(kept->from), buf_slice(kept->to)))
            err = kv_clone_drop_table(path, hole->family_id, hole->level, hole->number);
    }
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot make %.200s: %s", path, err_text(err));
    struct kv_store_options options = rebuild->clone_options;
    options.directory = path;
    options.read_only = true;
    return err == ERR_OK ? kv_store_open(&options, ret_view, ret_text, text_size) : err;
}

/* Copies the record of a key, if the new store lacks it and the old one returns it. */
static void patch_add(struct patch *patch, struct slice key)
{
    while (patch->has_row && slice_compare(patch->key, key) < 0)
        patch_step(patch);
    if (patch->has_row && slice_equal(patch->key, key))
        return;
    struct kv old = kv_rebuild_source(patch->rebuild);
    struct buf *row = NULL;
    enum err err = kv_get(&old, patch->family, key, &row);
    if (err != ERR_OK && err != ERR_CORRUPT)
        patch->err = err;
    else if (row != NULL)
        patch_put(patch, key, buf_slice(row));
    buf_unref(row);
}

/* The view only supplies keys: its values may be ones that another corrupt table has replaced. */
static void patch_add_keys_of(struct patch *patch, struct kv_store *view, struct slice from,
                              struct slice to)
{
    struct kv kv = kv_store_interface(view);
    struct kv_gap_key next = {.length = from.length};
    if (from.length > 0)
        memcpy(next.bytes, from.data, from.length);
    while (patch->err == ERR_OK && slice_compare(kv_gap_key_slice(&next), to) < 0) {
        struct kv_walk walk;
        struct slice key;
        struct slice row;
        struct kv_gap_key first = next;
        kv_walk_open(&walk, view->journal, patch->family, kv_gap_key_slice(&first), to);
        while (patch->err == ERR_OK && kv_walk_next(&walk, &key, &row)) {
            patch_add(patch, key);
            kv_gap_key_after(key, &next);
        }
        enum err err = kv_walk_close(&walk, ERR_IO, patch->text, patch->text_size);
        if (err == ERR_OK || patch->err != ERR_OK)
            return;
        first = next;
        patch->err = err == ERR_CORRUPT
                         ? kv_gap_end(&kv, patch->family, kv_gap_key_slice(&first), to, &next)
                         : err;
    }
}

static enum err add_records_of(struct kv_rebuild *rebuild, const struct hole *hole,
                               struct slice from, struct slice to, char *ret_text, size_t text_size)
{
    char path[PATH_BYTES];
    struct kv_store *view = NULL;
    enum err err = open_view(rebuild, hole, beside(rebuild->directory, ".view", path), &view,
                             ret_text, text_size);
    if (err == ERR_OK) {
        struct patch patch = {
            .rebuild = rebuild, .family = hole->family, .text = ret_text, .text_size = text_size};
        patch_begin(&patch, from, to);
        patch_add_keys_of(&patch, view, from, to);
        err = patch_end(&patch);
    }
    kv_store_close(view);
    destroy(path);
    return err == ERR_CORRUPT ? ERR_DISK_LOST : err;
}

/* The new store shows the keys that intact tables have in the gap. If several corrupt tables
 * overlap it, each may have intact records behind the corrupt block of another. */
enum err kv_rebuild_copy_gap(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                             struct slice to, char *ret_text, size_t text_size)
{
    PRE(from.length <= KV_GAP_KEY_BYTES && to.length > 0 && to.length <= KV_GAP_KEY_BYTES);
    size_t count = 0;
    for (size_t i = 0; i < rebuild->hole_count; i++)
        count += overlaps(&rebuild->holes[i], family, from, to) ? 1 : 0;
    enum err err = check_kept_records(rebuild, family, from, to, ret_text, text_size);
    for (size_t i = 0; i < rebuild->hole_count && count > 1 && err == ERR_OK; i++)
        if (overlaps(&rebuild->holes[i], family, from, to))
            err = add_records_of(rebuild, &rebuild->holes[i], from, to, ret_text, text_size);
    return err;
}

struct kv kv_rebuild_source(struct kv_rebuild *rebuild)
{
    return kv_store_interface(rebuild->old);
}

static void release(struct kv_rebuild *rebuild)
{
    kv_store_close(rebuild->old);
    kv_store_close(rebuild->new);
    for (size_t i = 0; i < rebuild->hole_count; i++) {
        buf_unref(rebuild->holes[i].from);
        buf_unref(rebuild->holes[i].to);
    }
    mem_free(rebuild->holes);
}

void kv_rebuild_abandon(struct kv_rebuild *rebuild)
{
    char path[PATH_BYTES];
    if (rebuild == NULL)
        return;
    release(rebuild);
    destroy(beside(rebuild->directory, ".new", path));
    mem_free(rebuild);
}

/* They count the records of the old store. The next start counts those of the new one. */
static enum err erase_counts(struct kv_rebuild *rebuild, char *ret_text, size_t text_size)
{
    for (unsigned i = 0; i < rebuild->clone_options.family_count; i++)
        if (rebuild->clone_options.families[i].holds_counts)
            return kv_rebuild_erase(rebuild, i, slice_of_text(KV_VALUES_COUNTS_KEY),
                                    slice_of(NULL, 0), ret_text, text_size);
    return ERR_OK;
}

enum err kv_rebuild_finish(struct kv_rebuild *rebuild, char *ret_text, size_t text_size)
{
    char path[PATH_BYTES];
    enum err err = erase_counts(rebuild, ret_text, text_size);
    if (err != ERR_OK) {
        kv_rebuild_abandon(rebuild);
        return err;
    }
    release(rebuild); /* every write was synced */
    err = file_write(beside(rebuild->directory, ".whole", path), slice_of_text("whole\n"));
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot write %.200s: %s", path, err_text(err));
    if (err != ERR_OK && !exists(path))
        destroy(beside(rebuild->directory, ".new", path));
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
    enum err err = ERR_OK;
    if (exists(new)) {
        if (exists(values) && !exists(new_values))
            err = move(values, new_values, ret_text, text_size);
        if (err == ERR_OK && exists(directory))
            err = move(directory, old, ret_text, text_size);
        if (err == ERR_OK)
            err = move(new, directory, ret_text, text_size);
    }
    if (err != ERR_OK)
        return err;
    destroy(old);
    err = unlink(whole) == 0 ? file_sync_directory_of(whole) : err_of_errno(errno);
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot remove %.200s: %s", whole, err_text(err));
    return err;
}
