/* Reading all of one chain's rows, and what they prove.
 *
 * A verifier walks one consistent snapshot of the store in small steps and computes the content sum
 * of the rows that it finds (base/content_sum.h), to be compared with the one that the core keeps
 * with every applied entry, and counts the chunks: each name has its chunk, each chunk its name.
 * With values it reads every family and verifies each chunk; without, the values of chunks are not
 * looked at and need not be there. It goes on behind a corrupt block, and says where the gap is.
 *
 * Pure: no clock, thread or disk of its own. The node's driver steps one in a thread beside the
 * core (CN_EFFECT_VERIFY, scrubs), the simulator and tests steps theirs. Nothing here decides what
 * follows from a result: the core does, when CN_EVENT_VERIFIED brings it. */
#ifndef CATENA_CHAINNODE_CORE_VERIFY_H
#define CATENA_CHAINNODE_CORE_VERIFY_H

#include "base/kv.h"
#include "chainnode/core/types/verified.h"

struct cn_verifier;

/* `kv` is one snapshot of all families, and stays until the verifier is freed. */
struct cn_verifier *cn_verifier_new(const struct kv *kv, const struct uuid *cluster, uint32_t chain,
                                    enum cn_depth depth);
/* Reads up to `rows_max` more rows (at least one). What is damaged is a finding, not an error:
 * ERR_OK, and the walk goes on behind it. Any error is of the moment (no descriptors, no memory):
 * the walk is over without a result, and may be tried again. */
enum err cn_verifier_step(struct cn_verifier *verifier, uint32_t rows_max, bool *ret_done);
/* What was read so far, keys and values. */
void cn_verifier_progress(const struct cn_verifier *verifier, uint64_t *ret_rows,
                          uint64_t *ret_bytes);
/* After *ret_done; valid until the verifier is freed. */
const struct cn_verified *cn_verifier_result(const struct cn_verifier *verifier);
void cn_verifier_free(struct cn_verifier *verifier); /* NULL is allowed */

/* Every record can be read, and they are those that the core has counted, if it has. Chunks may be
 * corrupt or missing. */
bool cn_verified_has_records(const struct cn_verified *verified);
/* A record of OBJECTS or MULTI can be decoded, and an inline value matches its checksum. */
bool cn_record_is_intact(unsigned family, struct slice key, struct slice value);
/* It is the record of an object that was stored without its value (R145). */
bool cn_record_is_placeholder(unsigned family, struct slice value);
/* The writer's checksum, for values that a sweep reads instead of a verifier (D83). A chunk carries
 * it, and is checked by the sweep. An object's record has it, and is compared with the checksum of
 * the rest of its value. */
bool cn_swept_value_is_intact(unsigned family, struct slice value);
bool cn_swept_value_matches(unsigned family, struct slice head, uint64_t checksum);
/* Nothing is damaged or missing, and the rows are those that the core has counted, if it has. */
bool cn_verified_is_whole(const struct cn_verified *verified);

#endif
