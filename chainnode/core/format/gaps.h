/* Gaps: ranges of keys whose records a replica lacks or cannot read (R60).
 *
 * When the store of a serving replica is rewritten without its corrupt blocks, the gaps stay in
 * META under "g/" and the chain, so the replica never takes a missing record for a deleted one:
 *
 *     u8 format, u8 tainted; for each gap: u8 family, u16 length, from, u16 length, to */
#ifndef CATENA_CHAINNODE_CORE_GAPS_H
#define CATENA_CHAINNODE_CORE_GAPS_H

#include "chainnode/core/repair/structs.h"

/* Copies the keys. */
void cn_gaps_add(struct cn_gaps *gaps, unsigned family, struct slice from, struct slice to,
                 bool is_table);
void cn_gaps_release(struct cn_gaps *gaps);
/* The gap that has this key, or NULL. */
const struct cn_gap *cn_gaps_find(const struct cn_gaps *gaps, unsigned family, struct slice key);
/* Whether an update of this object may depend on a record in a gap of a table. */
bool cn_gaps_hide(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket, struct slice key);
/* The same for the kept records of the key (R89). */
bool cn_gaps_hide_kept(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket,
                       struct slice key);
/* Whether an update of this object may replace or delete a single corrupt record. */
bool cn_gaps_may_close(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket,
                       struct slice key);

struct cn_key cn_key_gaps(uint32_t chain);
struct buf *cn_gaps_encode(const struct cn_gaps *gaps, bool is_tainted);
/* False: the record is malformed; *gaps may have some of its gaps. */
bool cn_gaps_decode(struct slice record, struct cn_gaps *gaps, bool *ret_tainted);

#endif
