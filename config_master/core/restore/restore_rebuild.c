#include "config_master/core/restore/restore_rebuild.h"

#include "base/planted.h"
#include "config_master/core/state/restore_pause.h"

static void adopt_keys(struct cm_state *state, const struct cm_state *former, uint64_t index)
{
    for (uint32_t i = 0; i < former->key_count; i++) {
        struct wire_access_key key;
        cm_key_read(&former->keys[i], &key);
        if (cm_state_put_key(state, &key, index))
            *cm_state_key_quota(state, key.id) = former->keys[i].quota;
    }
}

/* A master that was rolled back may have given the same name and id to another bucket. */
static void adopt_bucket(struct cm_state *state, struct cm_bucket *bucket,
                         const struct cm_state *former, uint64_t index)
{
    const struct cm_bucket *old = cm_state_bucket(former, slice_of_text(bucket->name));
    if (old == NULL || old->id != bucket->id || old->created_ms != bucket->created_ms)
        return;
    bucket->quota = old->quota;
    cm_close_bucket(state, bucket, slice_of(old->config, old->config_length), index);
}

/* For nodes that know no committed time. The clock of one new master could end every retention at
 * once (R55), so the time goes on from the last moment that the lost masters are known to have
 * seen. */
static uint64_t last_known_ms(const struct cm_state *state, const struct cm_state *former,
                              uint64_t now_ms)
{
    uint64_t known_ms = 0;
    for (uint32_t i = 0; i < state->bucket_count; i++)
        if (state->buckets[i]->created_ms > known_ms)
            known_ms = state->buckets[i]->created_ms;
    if (former->time_ms != 0)
        known_ms = former->time_ms;
    return known_ms < now_ms ? known_ms : now_ms;
}

void cm_rebuild_adopt(struct cm_state *state, const struct cm_state *former, struct prng *prng,
                      uint64_t now_ms, uint64_t index)
{
    if (former->features > state->features)
        state->features = former->features;
    state->quotas_version = former->quotas_version;
    state->time_ms = last_known_ms(state, former, now_ms);
    adopt_keys(state, former, index);
    cm_pause_keys(state, prng, index);
    if (PLANTED(R155_S3_LEFT_OPEN))
        return;
    cm_close_s3(state, prng, index);
    /* All of them first, so that no configuration takes the space that closing another needs. */
    for (uint32_t i = 0; i < state->bucket_count; i++)
        cm_close_bucket(state, state->buckets[i], slice_of(NULL, 0), index);
    for (uint32_t i = 0; i < state->bucket_count; i++)
        adopt_bucket(state, state->buckets[i], former, index);
}
