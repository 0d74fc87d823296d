/* Inside the chain node's core: the meaning of every row on disk, as cn_core.h lists the families.
 * How they are written and read stands in the headers rows_*.h. */
#ifndef CATENA_CHAINNODE_CORE_CN_ROWS_H
#define CATENA_CHAINNODE_CORE_CN_ROWS_H

#include "base/content_sum.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/update/update.h"
#include "wire/manifest.h"

struct cn_entry;

/* The longest row key: of a kept version (format/kept_key.h). */
enum { CN_KEY_BYTES_MAX = 12 + 1 + BOUND_KEY_BYTES + 2 + 16 + 16 };

/* What a session row says, in memory. `applied` as the rows on disk (and batches under way) say;
 * `accepted` with every pending entry on top, kept at the head only. */
struct cn_session_state {
    bool exists;
    uint64_t floor;
    uint64_t last_lsn;
    uint64_t max_seq;
    uint64_t owner; /* the only client that may use the session (R63); 0: not bound yet */
};

struct cn_key {
    /* gcc aligns a local of this size to 16 bytes. Unless the type is aligned as strictly, a
     * function cannot build a key in the place of its result, and copies a kilobyte on return. */
    _Alignas(max_align_t) uint8_t bytes[CN_KEY_BYTES_MAX];
    size_t length;
};

/* What decides whether a replica may catch up (R66). All false below feature level 7. */
struct cn_trust {
    bool is_unverified; /* only a full resync will do, until the replica has served again */
    bool is_damaged;    /* it had corrupt records, so a resync has to read its values too */
    bool is_resumable;  /* it is incomplete only because a catch-up has not ended */
    bool has_doubts;    /* chunks of dropped entries are listed (catch_up_target.h) */
};

struct cn_state_row {
    struct origin committed;
    uint64_t digest;
    uint64_t session_floor;
    uint64_t epoch;
    bool is_complete;
    bool is_syncing;
    struct cn_trust trust;
};

struct cn_object_row {
    struct origin version;
    uint64_t size;
    uint64_t checksum;
    uint64_t mtime_ms;
    struct id128 upload;
    uint32_t chunk_count;
    uint32_t chunk_bytes;
    uint32_t part_count; /* not zero: the value is a manifest */
    struct id128 multi;
    struct slice meta;
    size_t value_offset; /* of the inline value or manifest in the row */
    uint8_t kind;        /* CN_VERSION_*; 0: an object of a bucket without versions */
    struct origin made;  /* kind not 0: by this entry */
    uint8_t protection;  /* WIRE_PROTECT_* (R54) */
    uint64_t retain_ms;
    struct slice source_id; /* empty unless it was imported (R73) */
    struct origin born;     /* as in struct cn_value */
    uint8_t marks;          /* CN_KEPT_* */
};

/* Rows of buckets with versions (D47). The bucket's own row of a key shows its newest version, as
 * readers and listings want it. The versions themselves, the newest one too, and the delete markers
 * lie in the bucket's shadow, each in a row that names its chunks. */
enum {
    CN_VERSION_HAS = 1u,
    CN_VERSION_NULL = 2u,   /* it has no id */
    CN_VERSION_MARKER = 4u, /* a delete marker */
    CN_VERSION_SHOWN = 8u,  /* of the bucket's own row, or a kept one: another row has its chunks */
};

/* Marks of kept records. They are stored in the byte of the kind. */
enum {
    CN_KEPT_GIVEN = 16u,     /* it was the owner, until a restore took its value over (R177) */
    CN_KEPT_EPHEMERAL = 32u, /* its object had to end with a lock (R179) */
    CN_KEPT_MARKS = CN_KEPT_GIVEN | CN_KEPT_EPHEMERAL,
};

/* The key of a row of the family OBJECTS. */
struct cn_object_key {
    uint64_t bucket;
    struct slice name; /* points into the row's key, or into name_bytes */
    bool is_version;
    struct origin id;    /* is_version: WIRE_ID_NULL or the entry that made it */
    struct origin ended; /* not none: a kept record, which this entry ended (R89) */
    uint8_t name_bytes[BOUND_KEY_BYTES];
};

struct cn_multi_key {
    uint64_t bucket;
    struct slice name; /* points into name_bytes */
    struct id128 id;
    uint32_t number; /* 0: the upload itself */
    uint8_t name_bytes[BOUND_KEY_BYTES];
};

struct cn_multi_row {
    struct origin version; /* of the OPEN */
    uint64_t mtime_ms;
    uint64_t map_version; /* of the head that took it */
    struct slice meta;
};

struct cn_part {
    struct wire_part part;
    struct origin version;
    uint64_t mtime_ms;
};

/* The parts of one upload by number; in the core's arena. */
struct cn_parts {
    uint32_t highest; /* the highest number among them; 0: there is none */
    const struct cn_part *items[BOUND_PARTS + 1];
};

struct cn_upload_row {
    uint64_t bucket;
    struct slice key;
    uint32_t count; /* chunks staged */
    uint32_t chunk_bytes;
    uint64_t bytes;
    uint64_t lsn;
};

/* The content sum of the rows beside a state row of the same position and epoch (R38); beside
 * another one it says nothing: a release without sums has written there. */
struct cn_sum_row {
    struct origin at;
    uint64_t epoch;
    struct content_sum sum;
    bool is_relative;      /* of the changes since a beginning that nobody has counted yet */
    bool is_provisional;   /* counted here, and no neighbour has had the same */
    bool is_loss_accepted; /* an operator has given up the records that this copy lacks (R64) */
    bool is_prefix;      /* a recovery has lost no object record, or only the last writes (R136) */
    bool has_unqueued;   /* as in struct cn_chain_coding */
    uint64_t counts;     /* 0, or what the rows below have to name */
    uint32_t pruned;     /* splits after which no row of another chain's keys is left (R50) */
    uint64_t written_ms; /* as in struct cn_content */
};

/* How many objects a bucket has in the rows here (R46), and how large they are. No row: none. */
struct cn_count_row {
    uint64_t counts; /* one of another copy says nothing */
    uint64_t rows;
    uint64_t lsn;   /* at which `rows` has changed last */
    uint64_t bytes; /* of their values */
};

/* What of a row its chain's content sum and counts take in. */
struct cn_row_facts {
    struct origin version;
    uint64_t checksum;
    uint64_t bytes; /* of an object's value, or of a part */
};

struct cn_outcome_row {
    uint32_t outcome;
    struct origin version;
    struct origin current;
};

struct cn_token_age {
    uint64_t lsn;
    uint64_t ms;
    struct id128 token;
    uint64_t key_hash;
};

static inline struct slice cn_key_slice(const struct cn_key *key)
{
    return slice_of(key->bytes, key->length);
}

#endif
