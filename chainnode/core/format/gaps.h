/* Gaps: ranges of keys whose records a replica lacks or cannot read (R60).
 *
 * When the store of a serving replica is rewritten without its corrupt blocks, the gaps stay in
 * META under "g/" and the chain, so the replica never takes a missing record for a deleted one:
 *
 *     u8 format, u8 tainted; for each gap: u8 family, u16 length, from, u16 length, to */
#ifndef CATENA_CHAINNODE_CORE_GAPS_H
#define CATENA_CHAINNODE_CORE_GAPS_H

#include "chainnode/core/types/soundness.h"

/* Copies the keys. */
void cn_gaps_add(struct cn_gaps *gaps, unsigned family, struct slice from, struct slice to,
                 bool is_table);
/* Adds the range that has only this key. */
void cn_gaps_add_key(struct cn_gaps *gaps, unsigned family, struct slice key);
void cn_gaps_add_all(struct cn_gaps *gaps, const struct cn_gap *others, uint32_t count);
void cn_gaps_release(struct cn_gaps *gaps);
/* The gap that has this key, or NULL. */
const struct cn_gap *cn_gaps_find(const struct cn_gaps *gaps, unsigned family, struct slice key);
/* Whether a gap has a key in [from, to). */
bool cn_gaps_meet(const struct cn_gaps *gaps, unsigned family, struct slice from, struct slice to);
/* Whether a gap has a key of that chain. */
bool cn_gaps_meet_chain(const struct cn_gaps *gaps, unsigned family, uint32_t chain);

/* The next four ask only gaps of tables. Whether one may have the record of this name, or of its
 * versions or uploads. */
bool cn_gaps_hide(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket, struct slice key);
/* The same for the kept records of the name (R89). */
bool cn_gaps_hide_kept(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket,
                       struct slice key);
/* The same for what an addition to the bucket's change feed reads and writes (R56). */
bool cn_gaps_hide_feed(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket);
/* The same for every record that applying the update reads or writes. */
bool cn_gaps_hide_update(const struct cn_gaps *gaps, const struct cn_update *update);
/* Whether the update may replace or delete a single corrupt record. */
bool cn_gaps_may_close(const struct cn_gaps *gaps, const struct cn_update *update);

/* The first key after all records of OBJECTS with this bucket field. */
struct cn_key cn_key_bucket_end(uint32_t chain, uint64_t bucket);

/* The key of a record of OBJECTS whose name is a number: a ledger or a change (types/spaces.h). */
struct cn_key cn_key_numbered(uint32_t chain, uint64_t bucket, uint64_t number);

struct cn_key cn_key_gaps(uint32_t chain);
struct buf *cn_gaps_encode(const struct cn_gaps *gaps, bool is_tainted);
/* False: the record is malformed; *gaps may have some of its gaps. */
bool cn_gaps_decode(struct slice record, struct cn_gaps *gaps, bool *ret_tainted);

#endif
