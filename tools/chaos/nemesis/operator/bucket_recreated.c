#include <stdlib.h>
#include <string.h>

#include "tools/chaos/nemesis/nemesis.h"
#include "tools/chaos/rig/probe.h"

enum { OBJECTS = 2 * RIG_CHAINS, BYTES = 100, LOCK_TTL_MS = 20000 };

static const char bucket[] = "chaos-recreated";
static const char name[] = "name"; /* of the lock, of the appended object and of the upload */

/* Of the bucket that is deleted. */
static struct catena_lock *former_lock; /* NULL once it is released */
static struct catena_fence former_fence = {.key = name, .key_length = sizeof name - 1};
static struct catena_upload_id former_upload;
static struct catena_snapshot former_snapshot;

static enum catena_status acquire(struct rig *rig, struct catena_lock **ret_lock)
{
    struct catena_lock_options options = CATENA_LOCK_OPTIONS_INIT;
    options.ttl_ms = LOCK_TTL_MS;
    options.guards_bucket = true;
    return catena_lock_acquire(rig->client, bucket, name, strlen(name), &options, ret_lock);
}

static bool put_objects(struct rig *rig)
{
    for (size_t i = 0; i < OBJECTS; i++) {
        struct probe probe = probe_new(bucket, "object", BYTES);
        if (probe_put(rig, &probe) != CATENA_OK)
            return false;
    }
    return true;
}

/* A rename is a transaction. */
static bool rename_and_take_snapshot(struct rig *rig)
{
    const struct catena_key source = {bucket, name, strlen(name)};
    const struct catena_key target = {bucket, "renamed", strlen("renamed")};
    (void)catena_snapshot_delete(rig->client, bucket, name); /* of a round that was declined */
    return catena_rename(rig->client, &source, &target, NULL, NULL, NULL) == CATENA_OK &&
           catena_snapshot_create(rig->client, bucket, name, 0, &former_snapshot) == CATENA_OK;
}

/* The bucket is empty by now, but its snapshot is not. */
static bool delete_snapshot(struct rig *rig)
{
    (void)rig_expect(rig, PROMISE_SNAPSHOTS, catena_bucket_delete(rig->client, bucket) != CATENA_OK,
                     "a bucket was deleted although it had a snapshot");
    return catena_snapshot_delete(rig->client, bucket, name) == CATENA_OK;
}

/* Uses the features that tools/chaos/nemesis/events.c counts for this event. */
static bool prepare(struct rig *rig)
{
    struct catena_client *client = rig->client;
    const struct catena_object_lock object_lock = {.is_on = true};
    bool is_ready =
        probe_make_bucket(rig, bucket) &&
        catena_append(client, bucket, name, strlen(name), "x", 1, NULL, NULL, NULL) == CATENA_OK &&
        catena_bucket_history_set(client, bucket, true) == CATENA_OK &&
        catena_bucket_versioning_set(client, bucket, CATENA_VERSIONING_ON) == CATENA_OK &&
        catena_bucket_object_lock_set(client, bucket, &object_lock) == CATENA_OK &&
        put_objects(rig) && rename_and_take_snapshot(rig) &&

        catena_multipart_create(client, bucket, name, strlen(name), NULL, &former_upload) ==
            CATENA_OK &&
        catena_quota_set(client, false, bucket, 0, 1) == CATENA_OK &&
        probe_empty_bucket(rig, bucket) == CATENA_OK && delete_snapshot(rig) &&
        acquire(rig, &former_lock) == CATENA_OK;
    if (is_ready)
        former_fence.token = catena_lock_fence(former_lock)->token;
    return is_ready || probe_decline(rig);
}

static void release_former_lock(void)
{
    if (former_lock != NULL)
        (void)catena_lock_release(former_lock);
    former_lock = NULL;
}

/* First with the lock held, which the cluster may refuse. */
static bool is_deleted(struct rig *rig, void *unused)
{
    enum catena_status status = catena_bucket_delete(rig->client, bucket);
    (void)unused;
    if (status == CATENA_BUCKET_NOT_EMPTY)
        release_former_lock();
    return status == CATENA_OK || status == CATENA_NO_BUCKET;
}

static void run(struct rig *rig)
{
    rig_say(rig, "%s", bucket);
    rig_defer_beside(rig, true);
    bool is_gone = rig_until(rig, PROBE_LIMIT_US, is_deleted, NULL);
    rig_defer_beside(rig, false);
    (void)rig_expect(rig, PROMISE_ORDERS, is_gone, "an empty bucket was not deleted: %s",
                     catena_error_text());
    rig_strike_beside(rig);
    (void)rig_expect(rig, PROMISE_ORDERS, probe_make_bucket(rig, bucket),
                     "a bucket was not created again: %s", catena_error_text());
}

/* Each of these returns what is left of the former bucket, "" if nothing is, or NULL if the cluster
 * did not answer. */

static const char *find_settings(struct rig *rig)
{
    enum catena_versioning versioning = CATENA_VERSIONING_ON;
    struct catena_object_lock object_lock = {0};
    bool has_history = false;
    if (catena_bucket_versioning_get(rig->client, bucket, &versioning) != CATENA_OK ||
        catena_bucket_object_lock_get(rig->client, bucket, &object_lock) != CATENA_OK ||
        catena_bucket_history_get(rig->client, bucket, &has_history) != CATENA_OK)
        return NULL;
    return versioning == CATENA_VERSIONING_ON || object_lock.is_on || has_history
               ? "has the versioning, object lock or history of the deleted one"
               : "";
}

static const char *find_upload(struct rig *rig)
{
    struct catena_parts parts = {0};
    enum catena_status status = catena_multipart_parts(rig->client, bucket, name, strlen(name),
                                                       former_upload, 0, 0, &parts);
    catena_parts_release(&parts);
    return status == CATENA_NO_UPLOAD ? ""
           : status == CATENA_OK      ? "has an upload of the deleted one"
                                      : NULL;
}

static const char *find_second_holder(struct rig *rig)
{
    struct catena_lock *lock = NULL;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    enum catena_status status = acquire(rig, &lock);
    if (status != CATENA_OK) /* the lock may outlive its bucket: then it still has one holder */
        return status == CATENA_HELD ? "" : NULL;
    bool is_held_twice = former_lock != NULL && catena_lock_is_held(former_lock);
    options.fence = &former_fence;
    status = catena_put(rig->client, bucket, name, strlen(name), "x", 1, &options, NULL);
    (void)catena_lock_release(lock);
    if (is_held_twice)
        return "gives out a lock that is still held in the deleted one";
    if (status == CATENA_OK)
        return "takes a write from the former holder of a lock that another client holds";
    return probe_is_transient(status) ? NULL : "";
}

static const char *find_quota(struct rig *rig)
{
    struct catena_quota *quotas = NULL;
    size_t count = 0;
    const char *found =
        catena_quotas_get(rig->client, false, &quotas, &count) == CATENA_OK ? "" : NULL;
    for (size_t i = 0; i < count; i++) {
        if (strcmp(quotas[i].name, bucket) == 0 && quotas[i].objects != 0)
            found = "has the quota of the deleted one";
    }
    free(quotas);
    return found;
}

static const char *find_objects(struct rig *rig)
{
    const struct catena_versions_options all = CATENA_VERSIONS_OPTIONS_INIT;
    struct catena_versions versions = {0};
    if (catena_versions_list(rig->client, bucket, &all, &versions) != CATENA_OK)
        return NULL;
    size_t count = versions.count;
    catena_versions_release(&versions);
    return count == 0 ? "" : "is not empty";
}

static const char *find_snapshot(struct rig *rig)
{
    struct catena_list list = {0};
    uint64_t objects = 0;
    uint64_t bytes = 0;
    enum catena_status status =
        catena_list(rig->client, former_snapshot.pinned, "", 0, "", 0, "", 0, &list);
    catena_list_release(&list);
    if (status == CATENA_OK)
        return "has a snapshot of the deleted one";
    if (status != CATENA_NO_BUCKET ||
        catena_snapshot_usage(rig->client, bucket, &objects, &bytes) != CATENA_OK)
        return NULL;
    return objects == 0 ? "" : "keeps objects for a snapshot of the deleted one";
}

struct search {
    const char *(*find)(struct rig *rig);
    const char *found;
};

static bool is_answered(struct rig *rig, void *context)
{
    struct search *search = context;
    search->found = search->find(rig);
    return search->found != NULL;
}

static void check(struct rig *rig)
{
    struct search searches[] = {{find_objects, NULL},  {find_settings, NULL},
                                {find_upload, NULL},   {find_quota, NULL},
                                {find_snapshot, NULL}, {find_second_holder, NULL}};
    for (size_t i = 0; i < sizeof searches / sizeof *searches; i++) {
        bool is_known = rig_until(rig, PROBE_LIMIT_US, is_answered, &searches[i]);
        if (!rig_expect(rig, PROMISE_RECREATED, is_known && searches[i].found[0] == '\0',
                        "the re-created bucket %s%s", is_known ? "" : "cannot be used: ",
                        is_known ? searches[i].found : catena_error_text()))
            break;
    }
    release_former_lock();
    (void)rig_expect(rig, PROMISE_RECREATED, put_objects(rig),
                     "the re-created bucket takes no objects: %s", catena_error_text());
    (void)probe_empty_bucket(rig, bucket);
}

const struct nemesis nemesis_bucket_recreated = {
    .name = "bucket-recreated",
    .harm = "a bucket with versions, object lock, a history, a quota, an upload and a held lock is "
            "deleted and created again",
    .survival = "the new bucket has none of these, and the lock does not get two holders",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 10000,
    .lasts_ms = 3000,
    .needs = NEEDS_CURRENT | NEEDS_EVENT,
    .prepare = prepare,
    .run = run,
    .check = check,
};
