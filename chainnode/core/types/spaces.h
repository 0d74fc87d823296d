/* What lies in the family OBJECTS beside objects and versions. Such rows have the form of an inline
 * object, under their bucket's number with some high bits; so copies, sums, scrubs and splits treat
 * them like any other (D48).
 *
 *   space    bucket  key            value
 *   LOCKS    its own the lock's     claims (wire/claims.h)
 *   FENCES   its own the lock's     the newest token
 *   LEDGERS  0       bucket, u64    which changes are kept (history.h)
 *   CHANGES  its own number, u64    one change
 *   CUTS     its own "cuts"         where its snapshots lie in the log (format/cut_list.h)
 *
 * TRANSACTIONS has the transaction records (format/txn_record.h), under bucket 0 and their ids.
 * CHANGES also has the chain's loss record (format/loss_record.h), under bucket 0.
 * CODING has the coding records (format/coding_record.h), with their kind in place of a bucket.
 * The shadow of CUTS, which is the highest range of all, has the kept records (format/kept_key.h).
 */
#ifndef CATENA_CHAINNODE_CORE_SPACES_H
#define CATENA_CHAINNODE_CORE_SPACES_H

#include "base/bytes.h"
#include "chainnode/core/cn_core.h"

enum cn_space {
    CN_SPACE_OBJECTS,
    CN_SPACE_LOCKS,
    CN_SPACE_FENCES,
    CN_SPACE_LEDGERS,
    CN_SPACE_CHANGES,
    CN_SPACE_TRANSACTIONS,
    CN_SPACE_CODING,
    CN_SPACE_CUTS,
};

/* Marks the range of a bucket's versions (format/rows_version.h). No bucket has this bit. */
#define CN_SHADOW_BIT ((uint64_t)1 << 63)

enum { CN_SPACE_SHIFT = 60, CN_SPACE_MASK = 7 }; /* below CN_SHADOW_BIT */

#define CN_TXN_BUCKET ((uint64_t)CN_SPACE_TRANSACTIONS << CN_SPACE_SHIFT)
#define CN_LOSS_BUCKET ((uint64_t)CN_SPACE_CHANGES << CN_SPACE_SHIFT)
enum { CN_TXN_KEY_BYTES = 16, CN_TXN_RECORD_BYTES_MAX = BOUND_CHUNK_BYTES };

/* The only kind of coding record that belongs to no key. */
#define CN_CODING_PASS_BUCKET ((uint64_t)CN_SPACE_CODING << CN_SPACE_SHIFT | (uint64_t)4 << 56)

static inline uint64_t cn_in_space(enum cn_space space, uint64_t bucket)
{
    return bucket | (uint64_t)space << CN_SPACE_SHIFT;
}

static inline unsigned cn_space_of(uint64_t bucket)
{
    return (unsigned)(bucket >> CN_SPACE_SHIFT) & CN_SPACE_MASK;
}

static inline uint64_t cn_without_space(uint64_t bucket)
{
    return bucket & ~((uint64_t)CN_SPACE_MASK << CN_SPACE_SHIFT);
}

static inline uint64_t cn_kept_bucket(uint64_t bucket)
{
    return cn_in_space(CN_SPACE_CUTS, bucket) | CN_SHADOW_BIT;
}

static inline bool cn_is_kept(uint64_t bucket)
{
    return bucket >= cn_kept_bucket(0);
}

/* Such rows are the chain's, not a key's: both halves of a split get them (R50). */
static inline bool cn_is_chain_wide(uint64_t bucket)
{
    return cn_space_of(bucket) >= CN_SPACE_FENCES && !cn_is_kept(bucket) &&
           (cn_space_of(bucket) != CN_SPACE_CODING || bucket == CN_CODING_PASS_BUCKET);
}

static inline bool cn_row_is_chain_wide(unsigned family, struct slice key)
{
    return family == CN_FAMILY_OBJECTS && key.length >= 12 &&
           cn_is_chain_wide(bytes_get_u64(key.data + 4));
}

#endif
