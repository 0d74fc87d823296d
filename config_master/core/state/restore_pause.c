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

void cm_close_bucket(struct cm_state *state, struct cm_bucket *bucket, struct slice config,
                     uint64_t index)
{
    struct text closed;
    text_init(&closed);
    paused_close(config, bucket->name, &closed);
    if (closed.length <= BOUND_BUCKET_CONFIG_BYTES)
        (void)cm_state_set_bucket_config(state, bucket, slice_of(closed.data, closed.length),
                                         index);
    text_release(&closed);
}

static void put_flag(struct cm_state *state, const char *id, struct prng *prng, uint64_t index)
{
    char secret[33];
    unsigned long long high = prng_next(prng);
    text_format(secret, sizeof secret, "%016llx%016llx", high, (unsigned long long)prng_next(prng));
    const struct wire_access_key key = {.id = slice_of_text(id), .secret = slice_of_text(secret)};
    (void)cm_state_put_key(state, &key, index);
}

void cm_pause_keys(struct cm_state *state, struct prng *prng, uint64_t index)
{
    if (state->key_count > 0)
        put_flag(state, PAUSED_KEYS_ID, prng, index);
}

void cm_close_s3(struct cm_state *state, struct prng *prng, uint64_t index)
{
    put_flag(state, PAUSED_S3_ID, prng, index);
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
    uint32_t closed = 0;
    for (uint32_t i = 0; state->founding != 0 && i < state->bucket_count; i++) {
        unsigned kinds = cm_bucket_paused(state->buckets[i]);
        buckets += (kinds & ~(1u << PAUSED_S3)) != 0 ? 1 : 0;
        closed += (kinds & 1u << PAUSED_S3) != 0 ? 1 : 0;
    }
    if (closed > 0 || cm_state_key(state, slice_of_text(PAUSED_S3_ID)) != NULL)
        text_append(text,
                    "S3 is closed since the masters were rebuilt (%u of %u buckets): set access "
                    "keys, policies and default encryption again, then open it with `catena admin "
                    "restore-confirm`. ",
                    closed, state->bucket_count);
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
