/* Choosing, among records that other nodes offer, those that a replica has lost (R60).
 *
 * The replica knows the sum of what it lacks. Stale replicas also offer records that were replaced
 * or deleted since, so an offer proves nothing by itself; a set with just that sum does. Pure. */
#ifndef CATENA_CHAINNODE_CORE_RECORD_MATCH_H
#define CATENA_CHAINNODE_CORE_RECORD_MATCH_H

#include "base/content_sum.h"

/* `changes[i]` is what taking offer i would add to the replica's sum. Finds a set of offers whose
 * changes add up to `deficit`: all of them but at most two, or one unbroken run. Sets is_chosen[i]
 * for each i and returns true if there is such a set. */
bool cn_record_match(const struct content_sum *changes, uint32_t count,
                     const struct content_sum *deficit, bool *is_chosen);

#endif
