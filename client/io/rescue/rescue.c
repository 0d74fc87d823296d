/* Recovers or discards a set-aside copy (R62). Both walk over its objects, the versions of a key
 * oldest first, and look for each in its own bucket and in the one that it is recovered to. */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/features.h"
#include "base/hash.h"
#include "base/system/clock.h"
#include "client/io/protection.h"
#include "client/io/rescue/rescue_bucket.h"
#include "client/io/status.h"
#include "wire/version_id.h"

enum { TASK_OBJECTS = 16 };

struct walk {
    struct catena_client *client;
    const struct catena_copy *copy;
    struct catena_recover_options options;
    struct rescue_link link;
    bool can_import;
    bool if_recovered;        /* a discard without force: the listed state may be outdated */
    bool checks_buckets;      /* the dry run of a recovery */
    _Atomic uint64_t time_ms; /* of the cluster (R55); 0: no bucket has object lock */
    _Atomic enum catena_status status; /* of the first task that has failed */

    /* These change only while no task runs, and so does bucket.name. */
    uint64_t bucket_id;                       /* of the objects that are being walked */
    char original[BOUND_BUCKET_NAME_MAX + 1]; /* its name; "": it was deleted */
    bool may_be_coded;                        /* that bucket has had a coding policy */

    pthread_mutex_t mutex; /* guards what follows, and changes of time_ms and status */
    struct failure failure;
    struct rescue_bucket bucket;
    struct catena_recovery result;
    uint64_t locked_safe;    /* versions with a protection that has ended, or holds elsewhere */
    uint64_t locked_missing; /* the others */
    char refused[BOUND_BUCKET_NAME_MAX + 1]; /* the first bucket that it has found in other use */
};

/* The versions of one key, which have to be written in their order. */
struct task {
    struct walk *walk;
    struct wire_message replies[TASK_OBJECTS];
    size_t count;
    struct rescue_key key;
    /* What the key has in its own bucket, compared with the object that is being recovered. */
    struct catena_version seen;
    bool has_newer;
};

/* ---- protection ---- */

static struct catena_protection in_force(const struct walk *walk,
                                         const struct wire_lost_object *object)
{
    struct catena_protection protection = protection_of(object->protection, object->retain_ms);
    if (protection.until_ms <= walk->time_ms)
        protection = (struct catena_protection){.legal_hold = protection.legal_hold};
    return protection;
}

static bool is_locked(struct catena_protection protection)
{
    return protection.mode != CATENA_RETENTION_NONE || protection.legal_hold;
}

static bool retains(struct catena_protection has, struct catena_protection wanted)
{
    return has.mode >= wanted.mode && has.until_ms >= wanted.until_ms;
}

static bool covers(struct catena_protection has, struct catena_protection wanted)
{
    return retains(has, wanted) && (has.legal_hold || !wanted.legal_hold);
}

static enum catena_status read_time(struct walk *walk)
{
    struct catena_cluster *cluster;
    enum catena_status status = catena_cluster_get(walk->client, &cluster);
    if (status != CATENA_OK)
        return status;
    if (cluster->time_ms > walk->time_ms)
        walk->time_ms = cluster->time_ms;
    catena_cluster_free(cluster);
    return CATENA_OK;
}

/* ---- is it lost? ---- */

enum presence { ABSENT, OTHER_META, UNREADABLE, PRESENT };
enum { CHECKED_RANGE_BYTES = 32 << 20 };

static bool may_be_coded(const struct walk *walk)
{
    struct catena_bucket_coding *codings;
    size_t count;
    enum catena_status status = catena_bucket_coding_list(walk->client, &codings, &count);
    if (status != CATENA_OK)
        return status != CATENA_UNSUPPORTED;
    bool is_listed = false;
    for (size_t i = 0; i < count; i++)
        is_listed = is_listed || strcmp(codings[i].bucket, walk->original) == 0;
    free(codings);
    return is_listed;
}

/* The restarted chain may have the object only as stubs whose fragments are gone (R102). Any
 * failure counts, because a needless recovery loses nothing. */
static bool is_readable(const struct walk *walk, const struct wire_lost_object *object,
                        struct catena_version id)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.id = id;
    for (uint64_t offset = 0; offset < object->size; offset += CHECKED_RANGE_BYTES) {
        void *bytes;
        size_t length;
        if (catena_get_range(walk->client, walk->original, object->key.data, object->key.length,
                             offset, CHECKED_RANGE_BYTES, &options, &bytes, &length,
                             NULL) != CATENA_OK)
            return false;
        free(bytes);
    }
    return true;
}

static enum catena_status look_in(const struct walk *walk, const char *bucket,
                                  const struct wire_lost_object *object, struct catena_version id,
                                  struct catena_info *ret_info)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.id = id;
    *ret_info = (struct catena_info){0};
    return catena_stat(walk->client, bucket, object->key.data, object->key.length, &options,
                       ret_info);
}

static enum catena_status look_at_original(const struct walk *walk,
                                           const struct wire_lost_object *object,
                                           enum presence *ret_presence)
{
    struct catena_info info;
    bool is_marker = false;
    *ret_presence = ABSENT;
    if (walk->original[0] == '\0')
        return CATENA_OK;
    bool is_null = (object->version_kind & WIRE_VERSION_NULL) != 0;
    struct catena_version id = is_null ? CATENA_ID_NULL : version_of(object->made);
    enum catena_status status = look_in(walk, walk->original, object, id, &info);
    (void)catena_info_id(&info, &is_marker);
    if ((object->version_kind & WIRE_VERSION_MARKER) != 0)
        *ret_presence = is_marker ? PRESENT : ABSENT;
    else if (status == CATENA_OK && info.size == object->size && info.checksum == object->checksum)
        *ret_presence = slice_equal(slice_of(info.meta, info.meta_length), object->meta) &&
                                covers(catena_info_protection(&info), in_force(walk, object))
                            ? PRESENT
                            : OTHER_META;
    bool may_begin_with_it =
        status == CATENA_OK && info.size > object->size && catena_info_is_appended(&info);
    catena_info_release(&info);
    if ((*ret_presence != ABSENT || may_begin_with_it) && walk->may_be_coded &&
        !is_readable(walk, object, id))
        *ret_presence = UNREADABLE;
    return status == CATENA_NO_KEY || status == CATENA_NO_BUCKET ? CATENA_OK : status;
}

/* Such a copy was set aside only for its chunks (R102): the chain has all its updates. */
static bool is_behind_restart(const struct catena_copy *copy)
{
    return !copy->is_incomplete &&
           origin_compare(origin_of(copy->position), origin_of(copy->restart_position)) <= 0;
}

/* An absent object is wanted even if the restarted chain once had its value. It may have been
 * deleted on purpose, but a later restart may have lost it as well (D57). What the chain cannot
 * read is wanted from any copy, because a newer one may have deleted it. */
static enum catena_status is_wanted(const struct walk *walk, const struct wire_lost_object *object,
                                    bool *ret_wanted)
{
    enum presence presence;
    bool has_lock = is_locked(in_force(walk, object));
    bool is_outdated = (walk->options.is_superseded && !has_lock) || is_behind_restart(walk->copy);
    *ret_wanted = false;
    if (is_outdated && !walk->may_be_coded)
        return CATENA_OK;
    enum catena_status status = look_at_original(walk, object, &presence);
    *ret_wanted = presence == UNREADABLE || (presence != PRESENT && !is_outdated);
    return status;
}

/* Versions grow across a restart, so no clock decides this (D249). A lost change of an old version
 * does not make that version the newest, hence the two comparisons. */
static enum catena_status look_for_newer(struct task *task, const struct wire_lost_object *object)
{
    const struct walk *walk = task->walk;
    struct catena_versions now = {0};
    enum catena_status status = CATENA_NO_BUCKET;
    if (walk->original[0] != '\0')
        status = catena_key_versions(walk->client, walk->original, object->key.data,
                                     object->key.length, 1, false, &now);
    struct origin changed = origin_is_none(object->version) ? object->made : object->version;
    task->seen = now.count > 0 ? now.items->version : (struct catena_version){0};
    task->has_newer =
        now.count > 0 && (task->seen.epoch >= walk->copy->restart_epoch ||
                          origin_compare(origin_of(now.items->place), object->made) > 0 ||
                          origin_compare(origin_of(task->seen), changed) > 0);
    catena_versions_release(&now);
    return status == CATENA_NO_BUCKET ? CATENA_OK : status;
}

/* ---- recovering one object ---- */

static enum catena_status protect(struct walk *walk, const struct wire_lost_object *object,
                                  struct catena_version id, struct catena_protection has)
{
    struct catena_protection wanted = in_force(walk, object);
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct slice key = object->key;
    enum catena_status status = CATENA_OK;
    options.id = id;
    options.bypass_governance = has.mode < wanted.mode; /* to make it compliance */
    if (!retains(has, wanted))
        status = catena_retention_set(
            walk->client, walk->bucket.name, key.data, key.length,
            has.mode > wanted.mode ? has.mode : wanted.mode,
            has.until_ms > wanted.until_ms ? has.until_ms : wanted.until_ms, &options, NULL);
    options.bypass_governance = false;
    if (status == CATENA_OK && wanted.legal_hold && !has.legal_hold)
        status = catena_legal_hold_set(walk->client, walk->bucket.name, key.data, key.length, true,
                                       &options, NULL);
    return status;
}

static enum catena_status write_object(struct task *task, const struct rescue_value *value)
{
    const struct wire_lost_object *object = value->object;
    char lost[CATENA_VERSION_TEXT_SIZE];
    char seen[CATENA_VERSION_TEXT_SIZE];
    char source_id[sizeof CATENA_RECOVERED_PREFIX + sizeof lost + sizeof seen];
    const struct catena_import import = {
        .struct_size = sizeof import,
        .mtime_ms = object->mtime_ms != 0 ? object->mtime_ms : clock_wall_ms(),
        .source_id =
            text_format(source_id, sizeof source_id, CATENA_RECOVERED_PREFIX "%s:%s",
                        catena_version_format(version_of(object->made), lost),
                        task->has_newer ? "newer" : catena_version_format(task->seen, seen)),
        .after = task->key.newest};
    struct catena_protection protection = in_force(task->walk, object);
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_info info = {0};
    bool is_marker = (object->version_kind & WIRE_VERSION_MARKER) != 0;
    options.imported = task->walk->can_import ? &import : NULL;
    options.protection = is_locked(protection) ? &protection : NULL;
    enum catena_status status =
        is_marker ? catena_delete(task->walk->client, value->bucket, object->key.data,
                                  object->key.length, &options, &info)
                  : rescue_value_write(value, options, &info);
    if (status == CATENA_OK)
        task->key.newest = info.version;
    catena_info_release(&info);
    return is_marker && status == CATENA_NO_KEY ? CATENA_OK : status;
}

/* A dry run lists all objects, and reports the refusal at its end. */
static enum catena_status check_bucket(struct walk *walk)
{
    if (!walk->checks_buckets || walk->bucket.is_prepared || walk->refused[0] != '\0')
        return CATENA_OK;
    enum catena_status status = rescue_bucket_check(walk->client, walk->bucket.name);
    if (status == CATENA_BUCKET_EXISTS)
        memcpy(walk->refused, walk->bucket.name, sizeof walk->refused);
    walk->bucket.is_prepared = status == CATENA_OK;
    return status == CATENA_BUCKET_EXISTS ? CATENA_OK : status;
}

static enum catena_status prepare_bucket(struct walk *walk, bool has_lock)
{
    (void)pthread_mutex_lock(&walk->mutex);
    enum catena_status status = walk->options.is_dry_run
                                    ? check_bucket(walk)
                                    : rescue_bucket_prepare(walk->client, &walk->bucket, has_lock);
    if (status == CATENA_OK && has_lock && !walk->options.is_dry_run)
        status = read_time(walk); /* the head refuses a date that has passed */
    (void)pthread_mutex_unlock(&walk->mutex);
    return status;
}

static enum catena_status recover(struct task *task, const struct rescue_value *value,
                                  bool *ret_lost)
{
    struct walk *walk = task->walk;
    const struct wire_lost_object *object = value->object;
    struct catena_protection has = {0};
    struct catena_version id;
    enum catena_status status = is_wanted(walk, object, ret_lost);
    if (status != CATENA_OK || !*ret_lost)
        return status;
    status = rescue_bucket_find(&task->key, value, &id);
    bool is_there = !origin_is_none(origin_of(id));
    if (status == CATENA_OK && is_there && is_locked(in_force(walk, object))) {
        struct catena_info info;
        status = look_in(walk, walk->bucket.name, object, id, &info);
        has = catena_info_protection(&info);
        catena_info_release(&info);
    }
    *ret_lost = !is_there || !covers(has, in_force(walk, object));
    if (status != CATENA_OK || !*ret_lost)
        return status;
    status = look_for_newer(task, object);
    if (status == CATENA_OK)
        status = prepare_bucket(walk, is_locked(in_force(walk, object)));
    if (status != CATENA_OK || walk->options.is_dry_run)
        return status;
    return is_there ? protect(walk, object, id, has) : write_object(task, value);
}

static uint64_t fingerprint_of(const struct wire_lost_object *object)
{
    const uint64_t numbers[] = {object->bucket, object->version_kind & WIRE_VERSION_MARKER,
                                object->size, object->checksum};
    uint64_t hash = hash_bytes(slice_of(numbers, sizeof numbers), 0);
    return hash_bytes(object->meta, hash_bytes(object->key, hash));
}

/* With the mutex. A corrupt object is counted and passed: another copy may have it. Other errors
 * end the walk. */
static enum catena_status count_object(const struct task *task,
                                       const struct wire_lost_object *object,
                                       enum catena_status status, bool is_lost)
{
    struct walk *walk = task->walk;
    if (status != CATENA_OK && status != CATENA_CORRUPT)
        return status;
    bool has_failed = status != CATENA_OK;
    bool has_lock = is_locked(in_force(walk, object));
    if (has_lock && (has_failed || (is_lost && walk->options.is_dry_run)))
        walk->locked_missing++;
    else if (object->protection != 0)
        walk->locked_safe++;
    if (!has_failed && !is_lost) {
        walk->result.skipped++;
        return CATENA_OK;
    }
    walk->result.failed += has_failed ? 1 : 0;
    walk->result.recovered += has_failed ? 0 : 1;
    walk->result.bytes += has_failed ? 0 : object->size;
    const struct catena_lost_object told = {
        .bucket = walk->bucket.name,
        .key = object->key.data,
        .key_length = object->key.length,
        .size = object->size,
        .is_marker = (object->version_kind & WIRE_VERSION_MARKER) != 0,
        .is_locked = has_lock,
        .error = has_failed ? catena_error_text() : NULL,
        .fingerprint = fingerprint_of(object),
        .mtime_ms = object->mtime_ms,
        .has_newer = task->has_newer,
    };
    if (walk->options.on_object != NULL && !walk->options.on_object(walk->options.context, &told))
        return fail_text(CATENA_CANCELLED, "the recovery was stopped; run it again to continue");
    return CATENA_OK;
}

/* ---- the walk ---- */

/* Empties the task. */
static void take_objects(struct task *task)
{
    struct walk *walk = task->walk;
    for (size_t i = 0; i < task->count && walk->status == CATENA_OK; i++) {
        const struct rescue_value value = {.link = &walk->link,
                                           .object = &task->replies[i].u.rescued.object,
                                           .payload = buf_slice(task->replies[i].payload),
                                           .bucket = walk->bucket.name};
        bool is_lost = false;
        enum catena_status status = recover(task, &value, &is_lost);
        (void)pthread_mutex_lock(&walk->mutex);
        status = count_object(task, value.object, status, is_lost);
        if (status != CATENA_OK && walk->status == CATENA_OK) {
            failure_save(&walk->failure);
            walk->status = status;
        }
        (void)pthread_mutex_unlock(&walk->mutex);
    }
    while (task->count > 0)
        wire_message_release(&task->replies[--task->count]);
}

static void run_task(void *argument)
{
    struct task *task = argument;
    take_objects(task);
    mem_free(task->key.versions);
    mem_free(task);
}

/* Takes the task, which may be NULL. */
static void start_task(const struct walk *walk, struct task *task, bool awaits_all)
{
    const struct catena_recover_options *options = &walk->options;
    if (task != NULL && options->start_task != NULL)
        options->start_task(options->context, run_task, task);
    else if (task != NULL)
        run_task(task);
    if (awaits_all && options->await_tasks != NULL)
        options->await_tasks(options->context);
}

static void enter_bucket(struct walk *walk, const struct wire_lost_object *object)
{
    walk->bucket_id = object->bucket;
    memset(walk->original, 0, sizeof walk->original);
    if (object->bucket_name.length > 0)
        memcpy(walk->original, object->bucket_name.data, object->bucket_name.length);
    walk->may_be_coded = may_be_coded(walk);
    rescue_bucket_choose(&walk->bucket, object, walk->options.suffix);
}

static enum catena_status walk_objects(struct walk *walk)
{
    struct wire_rescue ask = {.step = WIRE_RESCUE_NEXT};
    uint8_t key[BOUND_KEY_BYTES];
    struct wire_message reply;
    struct task *task = NULL;
    struct failure failure;
    enum catena_status status = CATENA_OK;
    while (walk->status == CATENA_OK &&
           (status = rescue_link_ask(&walk->link, ask, &reply)) == CATENA_OK) {
        const struct wire_lost_object *object = &reply.u.rescued.object;
        if (object->bucket == 0 || object->key.length == 0) {
            wire_message_release(&reply);
            break;
        }
        if (task == NULL || object->bucket != ask.bucket || !slice_equal(object->key, ask.key)) {
            start_task(walk, task, object->bucket != walk->bucket_id);
            task = mem_calloc(1, sizeof *task);
            task->walk = walk;
        }
        if (object->bucket != walk->bucket_id)
            enter_bucket(walk, object);
        memcpy(key, object->key.data, object->key.length);
        ask.bucket = object->bucket;
        ask.key = slice_of(key, object->key.length);
        ask.made = object->made;
        task->replies[task->count++] = reply;
        if (task->count == TASK_OBJECTS)
            take_objects(task);
    }
    failure_save(&failure);
    start_task(walk, task, true);
    if (walk->status != CATENA_OK)
        return fail_as(walk->status, &walk->failure);
    return status == CATENA_OK ? status : fail_as(status, &failure);
}

static enum catena_status dial(struct walk *walk)
{
    struct catena_cluster *cluster;
    enum catena_status status = catena_cluster_get(walk->client, &cluster);
    if (status != CATENA_OK)
        return status;
    walk->time_ms = cluster->time_ms;
    walk->can_import = cluster->features >= FEATURES_IMPORT;
    size_t i = 0;
    while (i < cluster->node_count && cluster->nodes[i].node != walk->copy->node)
        i++;
    status = i < cluster->node_count
                 ? rescue_link_dial(&walk->link, &cluster->nodes[i])
                 : fail_text(CATENA_INVALID, "the cluster knows no node %u", walk->copy->node);
    catena_cluster_free(cluster);
    return status;
}

/* End the walk whatever the outcome. */
static enum catena_status walk_begin(struct walk *walk)
{
    const struct catena_copy *copy = walk->copy;
    if (walk->client == NULL || copy == NULL)
        return fail_text(CATENA_INVALID, "client and copy must not be NULL");
    if (walk->options.suffix == NULL)
        walk->options.suffix = "-recovered";
    size_t length = strlen(walk->options.suffix);
    if (length == 0 || length > RESCUE_SUFFIX_MAX || walk->options.suffix[length - 1] == '-' ||
        strspn(walk->options.suffix, "abcdefghijklmnopqrstuvwxyz0123456789-") != length)
        return fail_text(
            CATENA_INVALID,
            "a suffix has 1 to %d of the characters a-z, 0-9 and -, and does not end with -",
            RESCUE_SUFFIX_MAX);
    enum catena_status status = rescue_link_open(walk->client, &walk->link);
    walk->link.copy = (struct wire_rescue){
        .number = copy->number, .chain = copy->chain, .restart_epoch = copy->restart_epoch};
    return status == CATENA_OK ? dial(walk) : status;
}

/* After a walk that went well, the node gets the order of that step. */
static enum catena_status walk_end(struct walk *walk, enum catena_status status,
                                   enum wire_rescue_step step, bool gives_order)
{
    struct wire_rescue ask = {
        .step = (uint8_t)step, .locked = walk->locked_safe, .if_recovered = walk->if_recovered};
    struct wire_message reply;
    if (status == CATENA_OK && gives_order &&
        (status = rescue_link_ask(&walk->link, ask, &reply)) == CATENA_OK)
        wire_message_release(&reply);
    rescue_link_close(&walk->link);
    return status == CATENA_OK ? succeed() : status;
}

enum catena_status catena_admin_recover(struct catena_client *client,
                                        const struct catena_copy *copy,
                                        const struct catena_recover_options *options,
                                        struct catena_recovery *ret_recovery)
{
    struct walk walk = {.client = client, .copy = copy, .mutex = PTHREAD_MUTEX_INITIALIZER};
    if (ret_recovery == NULL)
        return fail_text(CATENA_INVALID, "ret_recovery must not be NULL");
    *ret_recovery = walk.result;
    if (options != NULL &&
        options->struct_size < offsetof(struct catena_recover_options, start_task))
        return fail_text(CATENA_INVALID, "begin the options with CATENA_RECOVER_OPTIONS_INIT");
    if (options != NULL)
        memcpy(&walk.options, options,
               options->struct_size < sizeof *options ? options->struct_size : sizeof *options);
    if ((walk.options.start_task == NULL) != (walk.options.await_tasks == NULL))
        return fail_text(CATENA_INVALID, "set both start_task and await_tasks, or neither");
    walk.checks_buckets = walk.options.is_dry_run;
    enum catena_status status = walk_begin(&walk);
    if (status == CATENA_OK)
        status = walk_objects(&walk);
    uint64_t walked = walk.result.recovered + walk.result.skipped + walk.result.failed;
    if (status == CATENA_OK && walked < copy->objects)
        walk.result.failed += copy->objects - walked; /* the node's store has hidden them */
    if (status == CATENA_OK && walk.refused[0] != '\0')
        status = rescue_bucket_check(client, walk.refused);
    if (status == CATENA_OK && walk.result.failed > 0)
        status = fail_text(CATENA_CORRUPT,
                           "%llu objects are corrupt in this copy; once another copy has supplied "
                           "them, run this again. If none can, give them up: catena admin discard "
                           "CHAIN --yes --force",
                           (unsigned long long)walk.result.failed);
    *ret_recovery = walk.result;
    return walk_end(&walk, status, WIRE_RESCUE_RECOVERED, !walk.options.is_dry_run);
}

/* Locked versions are looked for each time: what was recovered may have been lost again. */
enum catena_status catena_admin_discard(struct catena_client *client,
                                        const struct catena_copy *copy, const char *suffix,
                                        bool is_forced)
{
    struct walk walk = {.client = client,
                        .copy = copy,
                        .options = {.suffix = suffix, .is_dry_run = true},
                        .mutex = PTHREAD_MUTEX_INITIALIZER,
                        .if_recovered = !is_forced};
    enum catena_status status = walk_begin(&walk);
    if (status == CATENA_OK && copy->locked > 0)
        status = walk_objects(&walk);
    if (status == CATENA_OK && walk.locked_missing > 0)
        status = fail_text(CATENA_PROTECTED,
                           "%llu of its versions are under retention or legal hold and were not "
                           "recovered; run catena admin recover first, and give discard the same "
                           "--suffix. If it cannot read them, "
                           "see \"A copy is corrupt\" in the troubleshooting guide",
                           (unsigned long long)walk.locked_missing);
    if (status == CATENA_OK && !is_forced && copy->state != CATENA_COPY_RECOVERED)
        status = fail_text(
            CATENA_PROTECTED,
            "%s; run catena admin recover first. To give up what that cannot "
            "recover, discard the copy with --force",
            copy->is_unreadable
                ? "some records of the copy cannot be read"
                : "the copy was not recovered completely, or a chain was restarted or lost "
                  "records since");
    return walk_end(&walk, status, WIRE_RESCUE_DISCARD, true);
}
