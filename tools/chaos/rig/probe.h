/* Objects that a nemesis writes and reads itself, to see what its fault does to them. They are in
 * buckets of their own, and not in the history. Everything here retries while the cluster is
 * unavailable, and starts hosts that have ended. */
#ifndef CATENA_TOOLS_CHAOS_PROBE_H
#define CATENA_TOOLS_CHAOS_PROBE_H

#include "tools/chaos/rig/rig.h"

enum { PROBE_LIMIT_US = 60000000, PROBE_META_BYTES = 64 };

struct probe {
    const char *bucket;
    char key[48];
    uint32_t value; /* names its bytes and its metadata (value.h) */
    size_t length;
    bool has_long_meta;       /* its metadata is as long as allowed */
    struct catena_version id; /* in a bucket with versions, once it is written */
};

/* An object with a key that begins with `name`, and with bytes that no other object has. */
struct probe probe_new(const char *bucket, const char *name, size_t length);
/* The same key with other bytes. */
struct probe probe_replacing(const struct probe *probe);
/* Changes the end of its key so that it lies on that chain. False if the masters do not answer. */
bool probe_move_to(struct rig *rig, struct probe *probe, uint32_t chain);
/* The chain of its key, and the nodes of that chain's replicas. Returns how many there are, or 0 if
 * the masters do not answer. */
size_t probe_locate(struct rig *rig, const struct probe *probe, uint32_t *ret_chain,
                    uint32_t ret_nodes[RIG_NODES_MAX]);

/* One attempt each. A read that returns other bytes is CATENA_INTERNAL. */
enum catena_status probe_try_put(struct catena_client *client, struct probe *probe);
enum catena_status probe_try_get(struct catena_client *client, const struct probe *probe);
/* The first status that is an answer of the store, or the last one after PROBE_LIMIT_US. */
enum catena_status probe_put(struct rig *rig, struct probe *probe);
enum catena_status probe_get(struct rig *rig, const struct probe *probe);
/* Removes the version `id` if there is one. It is no failure if the object is gone already. */
enum catena_status probe_delete(struct rig *rig, const struct probe *probe);
/* Whether another attempt may have another outcome. */
bool probe_is_transient(enum catena_status status);

/* It is no failure if the bucket exists. */
bool probe_make_bucket(struct rig *rig, const char *bucket);
/* Removes all objects and versions. Returns the first answer that was no success. */
enum catena_status probe_empty_bucket(struct rig *rig, const char *bucket);
/* Declines (rig_decline) because the last call of the library failed. Returns false. */
bool probe_decline(struct rig *rig);

#endif
