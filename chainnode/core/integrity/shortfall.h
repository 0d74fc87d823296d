/* In which buckets a replica lacks records: its stored counts (R46) against what a scan has found.
 *
 * A corrupt block hides every key between its readable neighbours, which can be the whole rest of
 * the chain. The counts cut that down to the buckets that really had records there. Pure. */
#ifndef CATENA_CHAINNODE_CORE_INTEGRITY_SHORTFALL_H
#define CATENA_CHAINNODE_CORE_INTEGRITY_SHORTFALL_H

#include "base/kv.h"
#include "chainnode/core/types/soundness.h"

struct cn_shortfall;

struct cn_shortfall *cn_shortfall_new(void);
void cn_shortfall_free(struct cn_shortfall *shortfall);
/* Called for each record of a summed family whose key was read, in the order of the keys. */
void cn_shortfall_found(struct cn_shortfall *shortfall, unsigned family, struct slice key);
/* Compares with the counts of this id, and sets the fields of `verified` that say what it lacks.
 * They stay valid until the shortfall is freed. `verified->kept` is set before. */
void cn_shortfall_end(struct cn_shortfall *shortfall, const struct kv *kv, uint64_t counts,
                      struct cn_verified *verified);

/* Adds to `narrowed` those parts of the gaps in which records are missing. False, and `narrowed`
 * is empty: records are missing outside of the gaps too, or there are too many somewhere. */
bool cn_shortfall_narrow(const struct cn_verified *verified, const struct cn_gaps *gaps,
                         struct cn_gaps *narrowed);

#endif
