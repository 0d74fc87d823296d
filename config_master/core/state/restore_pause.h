/* What a restore pauses in the state, and what status says of it (base/paused.h, D56). The masters
 * only begin a pause. `catena admin restore-confirm` ends it, with ordinary changes of
 * configurations and keys. */
#ifndef CATENA_CONFIG_MASTER_CORE_RESTORE_PAUSE_H
#define CATENA_CONFIG_MASTER_CORE_RESTORE_PAUSE_H

#include "config_master/core/state/cm_state.h"

struct prng;
struct text;

/* For the founding state, at its index. A policy stays in force if its stand-in would exceed the
 * size limit of configurations; keys stay valid if the table of keys is full. */
void cm_pause_configs(struct cm_state *state, uint64_t index);
void cm_pause_keys(struct cm_state *state, struct prng *prng, uint64_t index);
/* R155. The bucket gets `config`, closed; one that exceeds a size limit changes nothing. Call
 * cm_pause_configs() afterwards. */
void cm_close_bucket(struct cm_state *state, struct cm_bucket *bucket, struct slice config,
                     uint64_t index);
/* R155: closes the requests that name no bucket. */
void cm_close_s3(struct cm_state *state, struct prng *prng, uint64_t index);

bool cm_keys_are_paused(const struct cm_state *state);
/* The set of kinds (base/paused.h) that are paused in the bucket. */
unsigned cm_bucket_paused(const struct cm_bucket *bucket);
/* Appends an alarm; nothing if nothing is paused. */
void cm_pause_print(const struct cm_state *state, struct text *text);

#endif
