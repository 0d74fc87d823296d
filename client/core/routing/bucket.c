#include "client/core/routing/bucket.h"

#include "base/contract.h"
#include "base/hash.h"
#include "client/core/state/backoff.h"

enum { CL_SNAPSHOTS_CACHED = 4096 };

static uint64_t hash_of(struct slice name)
{
    return hash_bytes(name, 0);
}

static bool has_name(const struct bucket *bucket, struct slice name)
{
    return slice_equal(slice_of_text(bucket->name), name);
}

struct bucket *bucket_find(const struct cl_core *core, struct slice name)
{
    for (struct bucket *b = map_get(&core->buckets, hash_of(name)); b != NULL; b = b->next)
        if (has_name(b, name))
            return b;
    return NULL;
}

static void put(struct cl_core *core, struct slice name, uint64_t id, uint64_t snapshot_id,
                uint64_t version)
{
    if (name.length == 0 || name.length > SNAPSHOT_REF_BYTES || id == 0 ||
        snapshot_is_named(name) != (snapshot_id != 0))
        return;
    struct bucket *bucket = bucket_find(core, name);
    if (bucket == NULL) {
        bucket = mem_calloc(1, sizeof *bucket);
        memcpy(bucket->name, name.data, name.length);
        bucket->next = map_get(&core->buckets, hash_of(name));
        (void)map_put(&core->buckets, hash_of(name), bucket);
    } else if (version < bucket->version) {
        return;
    }
    bucket->id = id;
    bucket->snapshot_id = snapshot_id;
    bucket->version = version;
}

void bucket_put(struct cl_core *core, struct slice name, uint64_t id, uint64_t version)
{
    put(core, name, id, 0, version);
}

static void unlink_bucket(struct cl_core *core, struct bucket *bucket)
{
    uint64_t hash = hash_of(slice_of_text(bucket->name));
    struct bucket *first = map_get(&core->buckets, hash);
    if (first == bucket) {
        if (bucket->next == NULL)
            (void)map_remove(&core->buckets, hash);
        else
            (void)map_put(&core->buckets, hash, bucket->next);
    } else {
        while (first->next != bucket)
            first = first->next;
        first->next = bucket->next;
    }
    mem_free(bucket);
}

void bucket_remove(struct cl_core *core, struct slice name, uint64_t version)
{
    struct bucket *bucket = bucket_find(core, name);
    if (bucket != NULL && bucket->version <= version)
        unlink_bucket(core, bucket);
}

void bucket_drop_older(struct cl_core *core, uint64_t version)
{
    struct map old = core->buckets;
    map_init(&core->buckets);
    size_t cursor = 0;
    struct bucket *bucket;
    while ((bucket = map_next(&old, &cursor, NULL)) != NULL) {
        while (bucket != NULL) {
            struct bucket *next = bucket->next;
            /* Keeps the buckets that were learnt from the leader after that map. */
            if (bucket->version > version && bucket->snapshot_id == 0)
                bucket_put(core, slice_of_text(bucket->name), bucket->id, bucket->version);
            mem_free(bucket);
            bucket = next;
        }
    }
    map_release(&old);
    core->snapshots_cached = 0;
}

void bucket_release_all(struct cl_core *core)
{
    bucket_drop_older(core, UINT64_MAX);
    map_release(&core->buckets);
}

static bool is_being_asked(const struct cl_core *core, struct slice name)
{
    LIST_FOREACH (node, &core->ops) {
        const struct op *op = CONTAINER_OF(node, struct op, node);
        if (op->internal == OP_INTERNAL_BUCKET && op->state != OP_ENDED &&
            slice_equal(op->in.bucket, name))
            return true;
    }
    return false;
}

bool bucket_resolve(struct cl_core *core, struct op *op)
{
    struct bucket *bucket = bucket_find(core, op->in.bucket);
    if (bucket != NULL) {
        op->bucket_id = bucket->id;
        op->bucket_version = bucket->version;
        op->snapshot_id = bucket->snapshot_id;
        return true;
    }
    op_wait(op, OP_WAIT_BUCKET);
    op_note_reason(op, ERR_NO_LEADER, "the masters have not answered whether the bucket exists");
    if (!is_being_asked(core, op->in.bucket)) {
        struct cl_submit ask = {
            .kind = CL_OP_ADMIN,
            .bucket = op->in.bucket,
            .admin_op = WIRE_ADMIN_BUCKET_GET,
            .deadline_us = core->now_us + CL_INTERNAL_US,
        };
        (void)op_start_internal(core, OP_INTERNAL_BUCKET, &ask);
    }
    return false;
}

bool bucket_is_awaited(const struct op *op, const struct op *lookup)
{
    return op->state == OP_WAIT_BUCKET && slice_equal(op->in.bucket, lookup->in.bucket);
}

/* No map removes the entry of a deleted snapshot, so all snapshots are dropped now and then. */
static void remember(struct cl_core *core, struct slice name, const struct wire_admin_reply *reply)
{
    uint64_t snapshot_id = reply->snapshots_count == 1 ? reply->snapshots[0].id : 0;
    if (snapshot_id != 0 && ++core->snapshots_cached > CL_SNAPSHOTS_CACHED)
        bucket_drop_older(core, 0);
    put(core, name, reply->value, snapshot_id, reply->version);
}

bool bucket_answered(struct cl_core *core, const struct op *lookup, enum err err,
                     const struct wire_admin_reply *reply)
{
    if (err == ERR_NO_BUCKET || err == ERR_INVALID || err == ERR_ACCESS)
        return false;
    if (err == ERR_OK && reply != NULL)
        remember(core, lookup->in.bucket, reply);
    LIST_FOREACH_SAFE (node, &core->ops) {
        struct op *op = CONTAINER_OF(node, struct op, node);
        if (!bucket_is_awaited(op, lookup))
            continue;
        if (err == ERR_OK) {
            op_wake(core, op);
            continue;
        }
        op_note_reason(op, err, "%s", text_cstr(&lookup->last_reason));
        backoff_begin(core, op, true);
    }
    return true;
}
