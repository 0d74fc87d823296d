#include "config_master/io/store_pair.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/store/kv_store.h"
#include "base/system/file.h"
#include "config_master/io/store_image.h"
#include "config_master/raft/raft.h"

enum { SIDES = 2, STAMP_BYTES = 16, TEXT_BYTES = 400, READ_ATTEMPTS = 3 };

static const char STAMP_KEY[] = "stamp"; /* in RAFT_FAMILY_META; not part of the image */

static const struct kv_store_family families[] = {
    [RAFT_FAMILY_LOG] = {.name = "log", .write_buffer_bytes = 4 << 20},
    [RAFT_FAMILY_META] = {.name = "meta", .write_buffer_bytes = 4 << 20},
};

struct side {
    char path[PATH_MAX];
    struct kv_store *store; /* NULL: it could not be written, and nothing is at its path */
};

struct store_pair {
    struct side sides[SIDES];
    struct store_image image;
    uint64_t writes;
    uint32_t repairs;
};

/* What was read from one store. */
struct reading {
    enum err err;
    char text[TEXT_BYTES];
    struct store_image image;
    uint64_t writes; /* this and the next are from its stamp; zeros without one */
    uint64_t checksum;
};

/* ---- one store ---- */

static struct kv_store_options options_of(const struct side *side)
{
    return (struct kv_store_options){
        .directory = side->path,
        .families = families,
        .family_count = ARRAY_COUNT(families),
        .cache_bytes = 4 << 20,
        .wal_bytes_max = 16 << 20,
        .has_witness = true, /* a master that forgets a vote or an entry breaks Raft for all */
    };
}

/* The same call may succeed later, or after an operator has changed something else than the files.
 */
static bool is_transient(enum err err)
{
    return err == ERR_ACCESS || err == ERR_BUSY || err == ERR_SHORTAGE || err == ERR_NO_SPACE;
}

static void set_corrupt(struct reading *reading, const char *why)
{
    reading->err = ERR_CORRUPT;
    text_format(reading->text, TEXT_BYTES, "%s", why);
}

static enum err read_family(const struct kv *kv, unsigned family, struct reading *reading)
{
    struct kv_scan rows = kv_scan_begin(kv, family, slice_of(NULL, 0), slice_of(NULL, 0));
    while (kv_scan_next(&rows)) {
        if (family != RAFT_FAMILY_META || !slice_equal(rows.key, slice_of_text(STAMP_KEY))) {
            store_image_put(&reading->image, family, rows.key, rows.value);
        } else if (rows.value.length == STAMP_BYTES) {
            reading->writes = bytes_get_u64(rows.value.data);
            reading->checksum = bytes_get_u64(rows.value.data + 8);
        }
    }
    return kv_scan_end(&rows);
}

/* Returns the store if it has opened, also if its records cannot be read. */
static struct kv_store *read_store(const struct kv_store_options *options, struct reading *reading)
{
    struct kv_store *store = NULL;
    *reading = (struct reading){.err = ERR_NOT_FOUND, .text = "it is missing"};
    if (access(options->directory, F_OK) != 0 && errno == ENOENT)
        return NULL;
    reading->err = kv_store_open(options, &store, reading->text, TEXT_BYTES);
    if (reading->err != ERR_OK)
        return NULL;
    struct kv kv = kv_store_interface(store);
    text_format(reading->text, TEXT_BYTES, "a record cannot be read");
    for (unsigned family = 0; family < ARRAY_COUNT(families) && reading->err == ERR_OK; family++)
        reading->err = read_family(&kv, family, reading);
    return store;
}

static void for_each_file(const char *directory, void (*call)(const char *path))
{
    char path[PATH_MAX];
    DIR *names = opendir(directory);
    if (names == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(names)) != NULL;)
        if (entry->d_name[0] != '.')
            call(text_format(path, sizeof path, "%s/%s", directory, entry->d_name));
    (void)closedir(names);
}

static void remove_file(const char *path)
{
    (void)unlink(path);
}

/* Closing any descriptor of LOCK would release RocksDB's lock on it. */
static void drop_cache(const char *path)
{
    if (strcmp(strrchr(path, '/'), "/LOCK") != 0)
        file_drop_cache(path);
}

/* Afterwards no start can find this store. A damaged one replaces the last that was kept. */
static enum err retire(struct side *side, bool is_damaged)
{
    char aside[PATH_MAX];
    kv_store_close(side->store);
    side->store = NULL;
    if (access(side->path, F_OK) != 0 && errno == ENOENT)
        return ERR_OK;
    text_format(aside, sizeof aside, "%s.%s", side->path, is_damaged ? "damaged" : "old");
    for_each_file(aside, remove_file);
    enum err err =
        rename(side->path, aside) == 0 ? file_sync_directory_of(aside) : err_of_errno(errno);
    if (err == ERR_OK && !is_damaged) {
        for_each_file(aside, remove_file);
        (void)rmdir(aside);
    }
    return err;
}

/* ---- writing ---- */

static void put_stamp(const struct store_pair *pair, struct kv_batch *batch)
{
    uint8_t stamp[STAMP_BYTES];
    bytes_put_u64(stamp, pair->writes);
    bytes_put_u64(stamp + 8, pair->image.checksum);
    kv_batch_put(batch, RAFT_FAMILY_META, slice_of_text(STAMP_KEY), slice_of(stamp, sizeof stamp),
                 NULL);
}

static enum err create(const struct store_pair *pair, struct side *side, char text[TEXT_BYTES])
{
    struct kv_store_options options = options_of(side);
    options.create = true;
    enum err err = kv_store_open(&options, &side->store, text, TEXT_BYTES);
    if (err != ERR_OK)
        return err;
    struct kv_batch *batch = store_image_batch(&pair->image);
    put_stamp(pair, batch);
    err = kv_store_write(side->store, batch, true, text, TEXT_BYTES);
    kv_batch_free(batch);
    return err;
}

static struct side *other_side(struct store_pair *pair, const struct side *side)
{
    return &pair->sides[side == &pair->sides[0] ? 1 : 0];
}

/* `damage` says what is wrong with the store; NULL: it is merely absent or behind. If the new one
 * cannot be written, the master goes on with the other, and that is no error. */
static enum err rewrite(struct store_pair *pair, struct side *side, const char *damage)
{
    char text[TEXT_BYTES] = "";
    char quoted[2 * TEXT_BYTES];
    if (damage != NULL)
        log_error("store_damaged", "dir=%s text=%s", side->path,
                  log_quote(slice_of_text(damage), quoted, sizeof quoted));
    enum err err = retire(side, damage != NULL);
    if (err != ERR_OK)
        return err;
    err = create(pair, side, text);
    if (err == ERR_OK && damage != NULL) {
        pair->repairs++;
        log_info("store_rewritten", "dir=%s", side->path);
    }
    if (err == ERR_OK)
        return ERR_OK;
    log_error("store_not_rewritten", "dir=%s err=%s text=%s", side->path, err_name(err),
              log_quote(slice_of_text(text), quoted, sizeof quoted));
    enum err retired = retire(side, false);
    return other_side(pair, side)->store == NULL ? err : retired;
}

enum err store_pair_write(struct store_pair *pair, const struct kv_batch *const *batches,
                          size_t count, char *ret_text, size_t text_size)
{
    const struct kv_batch **all = mem_calloc(count + 1, sizeof(const struct kv_batch *));
    struct kv_batch *stamp = kv_batch_new();
    for (size_t i = 0; i < count; i++) {
        all[i] = batches[i];
        store_image_apply(&pair->image, batches[i]);
    }
    pair->writes++;
    put_stamp(pair, stamp);
    all[count] = stamp;
    enum err err = ERR_OK;
    for (struct side *side = pair->sides; side < pair->sides + SIDES && err == ERR_OK; side++) {
        if (side->store == NULL)
            continue;
        err = kv_store_write_many(side->store, all, count + 1, true, ret_text, text_size);
        if (err == ERR_CORRUPT && other_side(pair, side)->store != NULL)
            err = rewrite(pair, side, ret_text);
    }
    kv_batch_free(stamp);
    mem_free((void *)all);
    return err;
}

/* ---- verifying ---- */

static bool is_current(const struct store_pair *pair, const struct reading *reading)
{
    return reading->err == ERR_OK && reading->writes == pair->writes &&
           reading->image.checksum == pair->image.checksum;
}

/* A flush or compaction of the open store can remove a file under the reader: hence the attempts.
 */
static void read_from_device(const struct store_pair *pair, const struct side *side,
                             struct reading *reading)
{
    struct kv_store_options options = options_of(side);
    options.read_only = true;
    for (unsigned i = 0; i < READ_ATTEMPTS; i++) {
        for_each_file(side->path, drop_cache);
        kv_store_close(read_store(&options, reading));
        if (reading->err == ERR_OK && !is_current(pair, reading))
            set_corrupt(reading, "it lacks some of what was written to it");
        store_image_release(&reading->image);
        if (reading->err == ERR_OK)
            return;
    }
}

enum err store_pair_verify(struct store_pair *pair, bool *ret_is_intact)
{
    enum err err = ERR_OK;
    *ret_is_intact = true;
    for (struct side *side = pair->sides; side < pair->sides + SIDES && err == ERR_OK; side++) {
        struct reading reading = {0};
        if (side->store != NULL)
            read_from_device(pair, side, &reading);
        if (side->store == NULL)
            err = rewrite(pair, side, NULL);
        else if (is_transient(reading.err) ||
                 (reading.err != ERR_OK && other_side(pair, side)->store == NULL))
            *ret_is_intact = false;
        else if (reading.err != ERR_OK)
            err = rewrite(pair, side, reading.text);
        *ret_is_intact = *ret_is_intact && side->store != NULL;
    }
    return err;
}

uint32_t store_pair_repairs(const struct store_pair *pair)
{
    return pair->repairs;
}

/* ---- opening ---- */

/* An older release leaves the stamp of store/ outdated, and all of the copy. Only the identity file
 * itself tells that none has run. */
static void read_side(struct store_pair *pair, unsigned index, enum small_file_source identity,
                      struct reading readings[SIDES])
{
    struct reading *reading = &readings[index];
    struct side *side = &pair->sides[index];
    const struct kv_store_options options = options_of(side);
    bool is_copy = index > 0;
    side->store = read_store(&options, reading);
    if (reading->err != ERR_OK)
        return;
    if (is_copy && identity == SMALL_FILE_UNCHECKED)
        set_corrupt(reading, "it is outdated, because an older release ran last");
    else if (is_copy && identity == SMALL_FILE_COPY &&
             (readings[0].err != ERR_OK || readings[0].writes < reading->writes))
        set_corrupt(reading, "it may be outdated, because the file identity is damaged too");
    else if ((is_copy || identity == SMALL_FILE_CHECKED) &&
             reading->checksum != reading->image.checksum)
        set_corrupt(reading, "its records do not match their checksum");
}

/* The store to start from; NULL: none. An empty store says nothing of what a damaged one had. */
static struct reading *choose(struct reading readings[SIDES])
{
    unsigned best = readings[0].err != ERR_OK ||
                    (readings[1].err == ERR_OK && readings[1].writes > readings[0].writes);
    if (readings[best].err == ERR_OK && readings[best].image.count > 0)
        return &readings[best];
    for (unsigned i = 0; i < SIDES; i++)
        if (readings[i].err != ERR_OK && readings[i].err != ERR_NOT_FOUND)
            return NULL;
    return &readings[best];
}

/* NULL: nothing is. A crash between the two writes leaves the copy one behind. */
static const char *damage_of(const struct store_pair *pair, const struct reading *reading)
{
    if (pair->image.count == 0)
        return NULL;
    if (reading->err != ERR_OK)
        return reading->text;
    return reading->writes + 1 < pair->writes ? "it lacks some of what was written to it" : NULL;
}

/* Without a store to start from. A failed disk or a foreign store is no proof of corruption. */
static enum err refusal_of(const struct reading readings[SIDES])
{
    for (unsigned i = 0; i < SIDES; i++) {
        enum err err = readings[i].err;
        if (err != ERR_OK && err != ERR_CORRUPT && err != ERR_NOT_FOUND)
            return err;
    }
    return ERR_CORRUPT;
}

static enum err settle(struct store_pair *pair, struct reading readings[SIDES],
                       enum small_file_source identity, char *ret_text, size_t text_size)
{
    for (unsigned i = 0; i < SIDES; i++) {
        text_format(ret_text, text_size, "%s", readings[i].text);
        if (is_transient(readings[i].err))
            return readings[i].err;
    }
    struct reading *best = choose(readings);
    if (best == NULL) {
        text_format(ret_text, text_size, "store: %.150s; store.copy: %.150s", readings[0].text,
                    readings[1].text);
        return refusal_of(readings);
    }
    pair->writes = best->writes;
    pair->image = best->image;
    best->image = (struct store_image){.checksum = pair->image.checksum};
    enum err err = ERR_OK;
    text_format(ret_text, text_size, "the log has the details");
    for (unsigned i = 0; i < SIDES && err == ERR_OK; i++)
        if (!is_current(pair, &readings[i]))
            err = rewrite(pair, &pair->sides[i],
                          identity == SMALL_FILE_UNCHECKED ? NULL : damage_of(pair, &readings[i]));
    if (err == ERR_OK && best->checksum != pair->image.checksum)
        err = store_pair_write(pair, NULL, 0, ret_text, text_size);
    return err;
}

enum err store_pair_open(const char *directory, enum small_file_source identity,
                         struct store_pair **ret_pair, char *ret_text, size_t text_size)
{
    struct store_pair *pair = mem_calloc(1, sizeof *pair);
    struct reading readings[SIDES];
    for (unsigned i = 0; i < SIDES; i++) {
        text_format(pair->sides[i].path, PATH_MAX, "%s/store%s", directory, i > 0 ? ".copy" : "");
        read_side(pair, i, identity, readings);
    }
    enum err err = settle(pair, readings, identity, ret_text, text_size);
    for (unsigned i = 0; i < SIDES; i++)
        store_image_release(&readings[i].image);
    if (err == ERR_OK)
        *ret_pair = pair;
    else
        store_pair_close(pair);
    return err;
}

void store_pair_close(struct store_pair *pair)
{
    if (pair == NULL)
        return;
    for (unsigned i = 0; i < SIDES; i++)
        kv_store_close(pair->sides[i].store);
    store_image_release(&pair->image);
    mem_free(pair);
}

struct kv store_pair_interface(struct store_pair *pair)
{
    return kv_store_interface(pair->sides[pair->sides[0].store == NULL ? 1 : 0].store);
}
