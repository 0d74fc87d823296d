/* What a walk over all rows of a chain has found (verify.h). */
#ifndef CATENA_CHAINNODE_CORE_VERIFIED_H
#define CATENA_CHAINNODE_CORE_VERIFIED_H

#include "base/buf.h"
#include "base/content_sum.h"
#include "chainnode/core/cn_core.h"
#include "wire/messages.h"

enum {
    CN_VERIFIED_KEY_BYTES = 2048,
    /* What one range sum covers, until there are more than CN_RANGES_MAX: then each covers more. */
    CN_RANGE_ROWS = 1000,
    CN_RANGE_BYTES = 262144,
    CN_RANGES_MAX = 32768,
    CN_GAPS_MAX = 256,
    /* Further lost values wait for the next round of repair. It exceeds BOUND_DAMAGED_RANGES, so
     * the list of damage then says that it is incomplete. */
    CN_VALUE_GAPS_MAX = 192,
};

/* The rows of one family from `from` to where the next range begins. */
struct cn_range_sum {
    unsigned family;
    struct slice from;
    struct content_sum sum;
};

/* The records of [from, to) cannot be read. */
struct cn_gap {
    unsigned family;
    struct buf *from;
    struct buf *to;
    bool is_table; /* a block of a table is corrupt; false: a single record is */
    bool is_value; /* of that record only the value is lost, which no replica checksum covers */
};

/* What names a chunk. In a buffer, followed by the bytes of the object's key. */
struct cn_owner {
    uint8_t kind; /* enum wire_damaged_kind */
    bool is_kept; /* only snapshots still show it (R89) */
    uint64_t bucket;
    struct origin version;
    struct origin id; /* of the version; none in a bucket without versions */
};

struct cn_found_chunk {
    struct id128 upload;
    uint32_t index;
    bool is_new;       /* found corrupt or missing; false: only listed as corrupt (bad_chunks.h) */
    bool is_missing;   /* a record names it, and its key was not found */
    struct buf *owner; /* a struct cn_owner; NULL: no record names the chunk */
};

struct cn_verified {
    uint32_t chain;
    bool has_values;                   /* what was asked for */
    bool has_skipped_values;           /* CN_DEPTH_RECORDS has left out the value of an object */
    bool has_chain;                    /* there is a state row */
    bool is_syncing;                   /* half-copied: there is nothing to prove */
    struct origin position;            /* the last entry applied to these rows */
    bool has_kept;                     /* the core's sum for this position stands beside it */
    bool is_kept_relative;             /* ... only of the changes since an unknown beginning */
    struct content_sum kept;           /* by the core, entry by entry */
    struct content_sum computed;       /* from the rows */
    struct content_sum intact;         /* of those rows that are not damaged */
    const struct cn_range_sum *ranges; /* ascending by family and key; they cover everything */
    uint32_t ranges_count;
    uint64_t rows; /* read, of all families */
    uint64_t chunks;
    uint64_t bytes; /* keys and values read */

    /* Rows that cannot be read or decoded, or whose value has another checksum. */
    uint64_t damaged;
    uint64_t damaged_chunks; /* how many of them are chunks whose bytes alone are corrupt */
    uint64_t lost_values;    /* how many are intact records of objects without their values */
    uint64_t placeholders;   /* how many of these were stored without a value (R145) */
    bool has_bad_table;      /* a block of a table is corrupt: see chainnode/io/rebuild.h */
    unsigned damaged_family; /* of the first */
    size_t damaged_key_length;
    uint8_t damaged_key[CN_VERIFIED_KEY_BYTES];

    /* Of the first upload that lacks chunks, and the first that nobody names. */
    uint64_t chunks_missing;
    struct id128 missing;
    uint64_t chunks_unnamed;
    struct id128 unnamed;
    uint64_t chunks_shared; /* two records own them (R163, R177) */

    const struct cn_found_chunk *bad_chunks; /* sorted; a chunk may appear twice */
    uint32_t bad_chunks_count;
    bool has_more_bad_chunks;
    const struct cn_gap *gaps; /* where the damaged rows are that are not chunks */
    uint32_t gaps_count;
    bool has_more_gaps;
    /* One part of each multipart upload whose own record is absent; at most CN_GAPS_MAX. */
    const struct cn_gap *orphans;
    uint32_t orphans_count;

    /* If records are missing and the replica has counts (integrity/shortfall.h). */
    bool has_shortfall;
    const uint64_t *short_buckets; /* ascending; they have fewer records than were counted */
    uint32_t short_buckets_count;
    bool lacks_multi; /* so has the family MULTI */
    bool has_surplus; /* a bucket or that family has more */
};

#endif
