#include "config_master/core/state/restore_pause.h"

#include "base/paused.h"
#include "base/prng.h"

/* False: the result does not fit. */
static bool pause_config(struct cm_state *state, struct cm_bucket *bucket, unsigned kinds,
                         uint64_t index)
{
    struct text paused;
    text_init(&paused);
    bool fits =
        !paused_begin(slice_of(bucket->config, bucket->config_length), bucket->name, kinds,
                      &paused) ||
        (paused.length <= BOUND_BUCKET_CONFIG_BYTES &&
         cm_state_set_bucket_config(state, bucket, slice_of(paused.data, paused.length), index));
    text_release(&paused);
    return fits;
}

void cm_pause_configs(struct cm_state *state, uint64_t index)
{
    /* Only a paused policy makes the document longer. */
    for (uint32_t i = 0; i < state->bucket_count; i++)
        if (!pause_config(state, state->buckets[i], PAUSED_ALL, index))
            (void)pause_config(state, state->buckets[i], PAUSED_ALL & ~(1u << PAUSED_POLICY),
                               index);
}

void cm_pause_keys(struct cm_state *state, struct prng *prng, uint64_t index)
{
    char secret[33];
    if (state->key_count == 0)
        return;
    unsigned long long high = prng_next(prng);
    text_format(secret, sizeof secret, "%016llx%016llx", high, (unsigned long long)prng_next(prng));
    const struct wire_access_key key = {.id = slice_of_text(PAUSED_KEYS_ID),
                                        .secret = slice_of_text(secret)};
    (void)cm_state_put_key(state, &key, index);
}

bool cm_keys_are_paused(const struct cm_state *state)
{
    return cm_state_key(state, slice_of_text(PAUSED_KEYS_ID)) != NULL;
}

unsigned cm_bucket_paused(const struct cm_bucket *bucket)
{
    if (bucket->config_length == 0)
        return 0;
    return paused_kinds(slice_of(bucket->config, bucket->config_length));
}

void cm_pause_print(const struct cm_state *state, struct text *text)
{
    uint32_t buckets = 0;
    for (uint32_t i = 0; state->founding != 0 && i < state->bucket_count; i++)
        buckets += cm_bucket_paused(state->buckets[i]) != 0 ? 1 : 0;
    bool has_keys = cm_keys_are_paused(state);
    if (buckets == 0 && !has_keys)
        return;
    text_append(text, "Paused since the restore of the masters: %s%s",
                has_keys ? "all access keys" : "", has_keys && buckets > 0 ? ", and " : "");
    if (buckets > 0)
        text_append(text, "snapshot schedules, lifecycle rules or access settings of %u bucket%s",
                    buckets, buckets == 1 ? "" : "s");
    text_append(text, ". Review them with `catena admin restore-confirm`. ");
}
