/* Bucket names -> ids. Known names come with the map; an unknown one is asked of the leading master
 * (linearizable), once for all operations that wait for it.
 *
 * "BUCKET@NAME" is such a name too, and resolves to the ids of the bucket and of the snapshot. It
 * is in no map. If its entry is stale, a node answers NO_BUCKET, and the operation starts over. */
#ifndef CATENA_CLIENT_CORE_ROUTING_BUCKET_H
#define CATENA_CLIENT_CORE_ROUTING_BUCKET_H

#include "base/snapshot_name.h"
#include "client/core/state/op.h"

struct bucket {
    char name[SNAPSHOT_REF_BYTES + 1];
    uint64_t id;
    uint64_t snapshot_id; /* 0: the bucket itself */
    uint64_t version;
    struct bucket *next; /* same hash */
};

/* NULL: the name is not cached. */
struct bucket *bucket_find(const struct cl_core *core, struct slice name);
/* Caches the id, unless the cached one is from a map newer than `version`. */
void bucket_put(struct cl_core *core, struct slice name, uint64_t id, uint64_t version);
/* Forgets the name, unless its entry is from a map newer than `version`. */
void bucket_remove(struct cl_core *core, struct slice name, uint64_t version);
/* Drops what a complete map of `version` replaces. Call it before adding that map's buckets. */
void bucket_drop_older(struct cl_core *core, uint64_t version);
void bucket_release_all(struct cl_core *core);
/* Sets op->bucket_id. False: the operation waits for a look-up, which is started if necessary. */
bool bucket_resolve(struct cl_core *core, struct op *op);
/* The operation waits for that look-up. */
bool bucket_is_awaited(const struct op *op, const struct op *lookup);
/* A look-up has ended: its waiters go on or retry. False: the leader has refused the name, and the
 * caller ends the waiters with `err`. */
bool bucket_answered(struct cl_core *core, const struct op *lookup, enum err err,
                     const struct wire_admin_reply *reply);

#endif
