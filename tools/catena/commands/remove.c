#include "tools/catena/commands/remove.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "tools/catena/common/pool.h"
#include "tools/catena/common/preview.h"
#include "tools/catena/common/protection.h"
#include "tools/catena/common/update.h"
#include "tools/catena/common/versions.h"
#include "tools/catena/common/walk.h"

enum { IN_FLIGHT_MAX = 128 };

struct removal {
    struct pool pool;
    pthread_mutex_t mutex;
    uint64_t removed;
    uint64_t changed; /* since the listing: they stay */
    bool has_object_lock;
    atomic_uint refused;
    char *refusal; /* of the first version that object lock keeps; the others go all the same */
    enum catena_status status; /* the first failure */
    char *error;
};

static void count_result(struct removal *removal, const struct catena_result *result)
{
    (void)pthread_mutex_lock(&removal->mutex);
    if (result->status == CATENA_OK || result->status == CATENA_NO_KEY) {
        removal->removed++;
    } else if (result->status == CATENA_CONDITION_FAILED) {
        removal->changed++;
    } else if (result->status == CATENA_PROTECTED) {
        if (removal->refused++ == 0)
            removal->refusal =
                cli_format("%s", result->error_text != NULL ? result->error_text : "");
    } else if (removal->status == CATENA_OK) {
        removal->status = result->status;
        removal->error = cli_format("%s", result->error_text != NULL ? result->error_text : "");
    }
    (void)pthread_mutex_unlock(&removal->mutex);
}

static void on_deleted(void *context, const struct catena_result *result)
{
    struct removal *removal = context;
    count_result(removal, result);
    pool_leave(&removal->pool, 0);
}

static enum catena_status failure_of(struct removal *removal)
{
    (void)pthread_mutex_lock(&removal->mutex);
    enum catena_status status = removal->status;
    (void)pthread_mutex_unlock(&removal->mutex);
    return status;
}

static void note_failure(struct removal *removal, enum catena_status status)
{
    (void)pthread_mutex_lock(&removal->mutex);
    if (removal->status == CATENA_OK) {
        removal->status = status;
        removal->error = cli_format("%s", catena_error_text());
    }
    (void)pthread_mutex_unlock(&removal->mutex);
}

/* A listing has just shown it, so only object lock could keep it. */
static void preview_one(struct cli *cli, const struct name *name, struct removal *removal,
                        struct slice key, const struct catena_op_options *op)
{
    struct catena_op_options whole = update_options(cli, name->bucket, key, op);
    char *why = NULL;
    enum catena_status status =
        removal->has_object_lock ? preview_delete(cli, name->bucket, key, &whole, &why) : CATENA_OK;
    if (status == CATENA_OK)
        preview_print_version(cli, "remove", name->bucket, key, whole.id);
    count_result(removal, &(struct catena_result){.status = status, .error_text = why});
    free(why);
}

static void remove_one(struct cli *cli, const struct name *name, struct removal *removal,
                       const char *key, size_t key_length, const struct catena_op_options *op)
{
    if (preview_is_on(cli)) {
        preview_one(cli, name, removal, slice_of(key, key_length), op);
        return;
    }
    if (!pool_enter(&removal->pool, 0))
        return;
    struct catena_op_options whole =
        update_options(cli, name->bucket, slice_of(key, key_length), op);
    enum catena_status status;
    while ((status = catena_delete_async(cli->client, name->bucket, key, key_length, &whole,
                                         on_deleted, removal)) == CATENA_BUSY)
        (void)pool_wait(&removal->pool);
    if (status != CATENA_OK) {
        note_failure(removal, status);
        pool_leave(&removal->pool, 0);
    }
}

struct below {
    struct cli *cli;
    const struct name *name; /* its key is empty or ends with a slash */
    struct removal *removal;
};

static bool remove_item(void *context, const struct catena_list_item *item)
{
    struct below *below = context;
    remove_one(below->cli, below->name, below->removal, item->key, item->key_length, NULL);
    return failure_of(below->removal) == CATENA_OK;
}

/* The object of the key itself. Without one, a deletion would still write a delete marker. */
static void remove_top(struct cli *cli, const struct name *name, struct removal *removal)
{
    struct slice key = slice_of(name->key, name->key_length);
    struct catena_op_options op = update_options(cli, name->bucket, key, NULL);
    enum catena_status status =
        catena_stat(cli->client, name->bucket, key.data, key.length, NULL, NULL);
    if (status == CATENA_OK && preview_is_on(cli))
        preview_print(cli, "remove", name->bucket, key, NULL);
    else if (status != CATENA_NO_KEY && !cli_is_outage(status) && !preview_is_on(cli))
        status = catena_delete(cli->client, name->bucket, key.data, key.length, &op, NULL);
    if (status == CATENA_OK)
        removal->removed++;
    else if (status != CATENA_NO_KEY)
        note_failure(removal, status);
}

static enum cli_exit finish(struct cli *cli, const struct name *name, struct removal *removal,
                            const char *what, uint64_t *ret_removed)
{
    pool_close(&removal->pool);
    *ret_removed = removal->removed;
    if (removal->changed > 0)
        cli_note(cli, "objects written meanwhile were kept: %llu of the %s",
                 (unsigned long long)removal->changed, what);
    if (removal->status == CATENA_OK && removal->refusal != NULL) {
        removal->status = CATENA_PROTECTED;
        removal->error = removal->refusal;
    } else {
        free(removal->refusal);
    }
    if (interrupt_seen())
        return cli_error(cli, CLI_INTERRUPTED, "interrupted: %llu %s were removed",
                         preview_is_on(cli) ? 0 : (unsigned long long)removal->removed, what);
    if (removal->status == CATENA_OK)
        return CLI_OK;
    enum cli_exit exit = cli_status_error(cli, removal->status, removal->error,
                                          "cannot remove all of %s/%s", name->bucket, name->key);
    free(removal->error);
    return exit;
}

/* ---- versions ---- */

struct versions {
    struct cli *cli;
    const struct name *name;
    struct removal *removal;
    /* The newest version of a key is sent last. Else readers would see each older one come back in
     * turn, and Ctrl-C would leave one of them as the object. */
    struct catena_version_item newest; /* key NULL: none waits */
    char key[NAME_KEY_BYTES_MAX];
    bool awaits_older;       /* of that key, which may be refused, */
    unsigned refused_before; /* and how many of other keys were */
};

static void remove_version(struct versions *versions, const struct catena_version_item *item)
{
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    op.id = item->id;
    /* The only id that is used again: by now it may name a put that came after the listing. */
    if (versions_equal(item->id, CATENA_ID_NULL)) {
        op.condition = CATENA_IF_VERSION;
        op.version = item->version;
    }
    remove_one(versions->cli, versions->name, versions->removal, item->key, item->key_length, &op);
}

static bool goes_on(struct versions *versions)
{
    return failure_of(versions->removal) == CATENA_OK && !interrupt_seen();
}

static unsigned refused_in_the_end(struct removal *removal)
{
    pool_drain(&removal->pool);
    return removal->refused;
}

/* Puts a delete marker above the newest version, unless somebody has written meanwhile. */
static void cover_newest(struct versions *versions)
{
    struct cli *cli = versions->cli;
    const char *bucket = versions->name->bucket;
    struct slice key = slice_of(versions->newest.key, versions->newest.key_length);
    struct catena_op_options op = update_options(cli, bucket, key, NULL);
    struct catena_info info = {0};
    enum catena_status status = catena_stat(cli->client, bucket, key.data, key.length, NULL, &info);
    op.condition = CATENA_IF_VERSION;
    op.version = info.version;
    op.bypass_governance = false;
    if (status == CATENA_OK && versions_equal(catena_info_id(&info, NULL), versions->newest.id))
        status = catena_delete(cli->client, bucket, key.data, key.length, &op, NULL);
    if (status != CATENA_OK && status != CATENA_NO_KEY && status != CATENA_CONDITION_FAILED)
        note_failure(versions->removal, status);
    catena_info_release(&info);
}

static void remove_newest(struct versions *versions)
{
    /* An older version that stays must not become the object. */
    if (versions->awaits_older &&
        refused_in_the_end(versions->removal) > versions->refused_before) {
        if (versions->newest.is_marker || !goes_on(versions))
            return;
        if (!preview_is_on(versions->cli))
            cover_newest(versions);
    }
    if (versions->newest.key != NULL && goes_on(versions))
        remove_version(versions, &versions->newest);
}

static bool take_version(void *context, const struct catena_version_item *item)
{
    struct versions *versions = context;
    if (item->is_newest) {
        remove_newest(versions);
        versions->awaits_older = false;
        versions->newest = *item;
        versions->newest.key = memcpy(versions->key, item->key, item->key_length);
    } else {
        if (versions->removal->has_object_lock && !versions->awaits_older &&
            versions->newest.key != NULL) {
            versions->awaits_older = true;
            versions->refused_before = refused_in_the_end(versions->removal);
        }
        remove_version(versions, item);
    }
    return goes_on(versions);
}

enum cli_exit remove_versions(struct cli *cli, const struct name *name, bool is_tree,
                              uint64_t *ret_removed)
{
    struct removal removal = {.status = CATENA_OK};
    struct versions versions = {.cli = cli, .name = name, .removal = &removal};
    pool_open(&removal.pool, &(struct pool_setup){.cli = cli, .count_max = IN_FLIGHT_MAX});
    (void)pthread_mutex_init(&removal.mutex, NULL);
    interrupt_catch();
    struct catena_object_lock lock;
    enum catena_status status = protection_of_bucket(cli, name->bucket, &lock);
    removal.has_object_lock = lock.is_on;
    if (status == CATENA_OK)
        status = versions_walk_tree(cli, name, is_tree, take_version, &versions);
    if (status != CATENA_OK)
        note_failure(&removal, status);
    remove_newest(&versions);
    return finish(cli, name, &removal, "versions", ret_removed);
}

/* ---- objects ---- */

enum cli_exit remove_tree(struct cli *cli, const struct name *name, uint64_t *ret_removed)
{
    struct removal removal = {.status = CATENA_OK};
    struct name below = *name;
    char *key = NULL;
    pool_open(&removal.pool, &(struct pool_setup){.cli = cli, .count_max = IN_FLIGHT_MAX});
    (void)pthread_mutex_init(&removal.mutex, NULL);
    interrupt_catch();
    name_make_directory(&below, &key);
    if (key != NULL)
        remove_top(cli, name, &removal);
    /* A key of full length has nothing below it. */
    if (below.key_length <= NAME_KEY_BYTES_MAX && failure_of(&removal) == CATENA_OK) {
        struct below all = {cli, &below, &removal};
        enum catena_status status = walk_keys(cli, &below, remove_item, &all);
        if (status != CATENA_OK)
            note_failure(&removal, status);
    }
    enum cli_exit exit = finish(cli, name, &removal, "objects", ret_removed);
    free(key);
    return exit;
}
