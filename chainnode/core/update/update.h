/* An update: what one entry of a chain's log does. It has a header that all kinds share and one
 * body for each kind. The head decides every field, so that all replicas apply the same (R2).
 *
 * CN_UPDATE_KINDS, below, is the one table of the kinds. The flat form in which an update is sent
 * and stored is in update_wire.h; state/entry.h keeps updates in the log. */
#ifndef CATENA_CHAINNODE_CORE_UPDATE_UPDATE_H
#define CATENA_CHAINNODE_CORE_UPDATE_UPDATE_H

#include "base/err.h"
#include "wire/manifest.h"

/* No log gets this far. A record or a peer that names a higher lsn is refused, so that adding one
 * never overflows. */
#define CN_LSN_MAX (UINT64_MAX >> 1)

enum { CN_DROPPED_MAX = 256 }; /* changes that one update drops from a change feed (R56) */

/* ---- the bodies ---- */

/* The value of an object or of a version. Its bytes are in one of three places:
 *
 *   part_count is not 0   in the parts that the entry's payload lists, as a manifest
 *   upload is not none    in the chunks of that upload
 *   otherwise             in the entry's payload */
struct cn_value {
    uint64_t size;
    uint64_t checksum; /* of the bytes; with parts, of the manifest */
    struct slice meta;
    struct id128 upload;
    uint32_t chunk_count;
    uint32_t chunk_bytes; /* the size of every chunk but the last */
    uint32_t part_count;
    struct id128 multi; /* the multipart upload that had the parts; or see WIRE_APPENDED */
    struct origin made; /* with versions: the update that made the value; none: this one */
    uint8_t protection; /* object lock: WIRE_PROTECT_* (R54) */
    uint64_t retain_ms; /* when the retention ends */
    /* If it takes over chunks that a snapshot may show: the position of their first record (R89).
     */
    struct origin born;
};

/* What an append adds besides its new manifest (R58). */
struct cn_append {
    struct id128 record;       /* the staged upload that is appended; none: the bytes came inline */
    struct slice spill;        /* bytes that leave the object's inline suffix and become chunks */
    struct id128 spill_upload; /* the upload that gets those chunks */
    uint32_t spill_index;      /* the index of the first of those chunks */
    uint64_t spill_checksum;   /* of all of `spill` */
};

/* Names a kept record among those of the update's key. */
struct cn_kept_name {
    struct origin id;    /* of the version whose record it was; none: it was the key's record */
    struct origin ended; /* the update that ended it */
};

/* PUT: the key shows `value` from now on. A value with parts ends its multipart upload. */
struct cn_put_body {
    struct cn_value value;
    struct cn_append append;   /* all zero unless the put is an append */
    struct cn_kept_name taken; /* all zero unless it takes over the value of this record (R177) */
};

/* DELETE has no body: the key shows nothing from now on. With a version id it makes a delete
 * marker. */

/* STAGE: the entry's payload becomes the next chunk of an upload. The upload's record follows from
 * its newest STAGE alone. */
struct cn_stage_body {
    struct id128 upload;
    uint32_t index;
    uint64_t checksum;        /* of this chunk */
    uint32_t chunk_bytes;     /* the size of the upload's first chunk */
    uint64_t staged_bytes;    /* of the upload so far, including this chunk */
    struct slice block_table; /* stored with the chunk (R67); may be empty */
};

/* ABORT: an upload that was never published is deleted with its chunks. */
struct cn_abort_body {
    struct id128 upload;
};

/* EXPIRE_SESSION: a session and its outcomes are forgotten, and the session floor rises (R11). */
struct cn_expire_body {
    uint64_t session;
};

/* NOTE changes no object. It orders what its header says: a refusal (R10), an answer about a lock
 * (R57), or the trimming of a change feed (R56). */
struct cn_note_body {
    uint32_t pruned_splits; /* not 0: what this many splits gave away is deleted here (R50) */
};

/* OPEN: a multipart upload begins (D18). */
struct cn_open_body {
    struct id128 multi;
    struct slice meta;
    uint64_t map_version; /* the head's: if a map this new lacks the bucket, the bucket is gone */
};

/* PART: a staged upload becomes a part of a multipart upload, in place of any with its number. */
struct cn_part_body {
    struct id128 multi;
    struct wire_part item; /* the part as a manifest will list it; it has no tail */
};

/* CLOSE: a multipart upload is deleted with its parts. A payload is a manifest of the parts whose
 * chunks stay, because an object has them (R163). */
struct cn_close_body {
    struct id128 multi;
    uint64_t checksum; /* of the payload, if there is one */
};

/* REMOVE has no body: a version that is not the newest of its key is deleted (D47). */

/* UNCOVER: the newest version is deleted, and the key shows the next one. */
struct cn_uncover_body {
    uint8_t next;          /* WIRE_VERSION_* of the next version; 0: there is none */
    struct cn_value value; /* of the next version; of a delete marker only `made` counts */
};

/* AMEND: a version that is not the newest gets other metadata or another protection. */
struct cn_amend_body {
    struct cn_value value;
};

/* DROP_KEPT: a kept record of the key is deleted, with the chunks that it owns (R92). */
struct cn_drop_kept_body {
    struct origin id; /* these two are as in struct cn_kept_name */
    struct origin ended;
    bool spares_chunks; /* a later record owns them too, after a chain restart (R177) */
};

/* DECODED: the entry's payload replaces the stub of a coded chunk (R102). It has the body of a
 * STAGE, without the upload's sizes. The payload lies in the pending record until the entry is
 * applied. */

/* LOSS: the entry's payload changes the chain's loss record (format/loss_record.h). */
struct cn_loss_body {
    uint64_t checksum; /* of the payload */
};

/* ---- the header ---- */

enum cn_answer_kind {
    CN_ANSWER_VERSION,
    CN_ANSWER_PROTECTION,
    CN_ANSWER_LOCK_TOKEN,
    CN_ANSWER_APPEND_OFFSET,
    CN_ANSWER_COMMIT, /* a transaction has committed, and this entry makes no version (R78) */
};

/* Why object lock forbids an update (R54). */
struct cn_protection {
    uint8_t flags;      /* the WIRE_PROTECT_* of the version that forbid it */
    uint64_t retain_ms; /* when the version's retention ends */
};

/* What the client is told besides the outcome. All zero: nothing. */
struct cn_answer {
    enum cn_answer_kind kind;
    union {
        struct origin version;           /* with ERR_CONDITION: the one that is there, or none */
        struct cn_protection protection; /* with ERR_PROTECTED */
        struct origin lock_token;        /* the claim's fencing token; none unless it holds (R57) */
        uint64_t append_offset;          /* where the appended bytes begin in the object (R58) */
    };
};

/* What an update does to the change feed of its bucket (R56). */
struct cn_feed_step {
    uint64_t first;   /* the feed has the changes [first, next) afterwards; 0: it is not touched */
    uint64_t next;    /* a change that the update adds has the number next - 1 */
    uint64_t bytes;   /* of the records of [first, next) */
    uint32_t dropped; /* how many changes before `first` the update deletes */
    uint8_t change;   /* enum wire_change_kind of the change that it adds; NONE: it adds none */
    uint8_t cause;    /* enum wire_change_cause of that change */
    bool has_details; /* the change is recorded with its cause, checksum and ETag */
    bool is_end;      /* the bucket is gone, and the feed's last record is deleted */
};

/* An update does not own the bytes of its slices. */
struct cn_update {
    enum wire_entry_kind kind;
    uint32_t chain;
    struct origin origin;   /* its position in the log */
    struct origin previous; /* the position of the update before it */

    uint64_t bucket;
    struct slice key;
    /* The version that it makes, changes or deletes, with the bit of a delete marker (D47). None in
     * a bucket without versions, and unless the outcome is ERR_OK. */
    struct origin version_id;
    uint64_t mtime_ms;      /* of what it writes; that of an older value if it carries one */
    struct slice source_id; /* likewise; empty unless that version was imported (R73) */

    enum err outcome; /* only a NOTE has another one than ERR_OK (R10) */
    struct cn_answer answer;

    uint64_t session;       /* of the client (R11); 0: the update needs no deduplication */
    uint64_t seq;           /* its number in that session */
    uint64_t seq_floor;     /* the client has the outcomes of all lower numbers */
    uint64_t session_owner; /* not 0: the session belongs to this client from now on (R63) */

    struct id128 token;   /* the idempotency key (D19), or none */
    uint64_t token_floor; /* not 0: the idempotency keys of lower lsns are forgotten */
    uint64_t decided_ms;  /* the head's clock; set only with an idempotency key or a change */

    uint64_t cluster_time_ms; /* the committed time for object lock (R55); 0 in other buckets */
    bool bypasses_governance; /* a retention in governance mode does not bind it (R54) */

    struct cn_feed_step feed;
    struct origin cut;   /* records that it ends are kept if they are older than this (R89) */
    bool ends_ephemeral; /* those records are marked as ephemeral (R179) */

    union {
        struct cn_put_body put;
        struct cn_stage_body stage;
        struct cn_abort_body abort;
        struct cn_expire_body expire;
        struct cn_note_body note;
        struct cn_open_body open;
        struct cn_part_body part;
        struct cn_close_body close;
        struct cn_uncover_body uncover;
        struct cn_amend_body amend;
        struct cn_drop_kept_body drop_kept;
        struct cn_loss_body loss;
    };
};

/* ---- the kinds ---- */

enum cn_trait {
    CN_CHANGES_KEY = 1u << 0,     /* it changes what its key shows, and is indexed by the key */
    CN_ADDS_OBJECT = 1u << 1,     /* its bucket is not empty afterwards (R37) */
    CN_VERSIONED = 1u << 2,       /* it may have a version id, and is then indexed by that */
    CN_REMOVES_VERSION = 1u << 3, /* the version with that id is gone afterwards */
    CN_ENDS_MULTIPART = 1u << 4,  /* the multipart upload that it refers to is gone afterwards */
    CN_CARRIES_CHUNK = 1u << 5,   /* its payload is stored as a chunk, not in its pending record */
    CN_ANY_KEY = 1u << 6,         /* whatever its key, a split applies it to both halves (R50) */
};

/* Chunks [first, end) of an upload. They are stored in the batch that stores the entry (R12), so a
 * resync, a split and a scan have to know them before the entry is applied. */
struct cn_chunk_span {
    struct id128 upload;
    uint32_t first;
    uint32_t end;
    struct slice bytes; /* of all of them; empty if the entry's payload is the one chunk */
    uint64_t checksum;  /* of those bytes, or of that payload */
};

/* What identifies a multipart upload within its chain. */
struct cn_multi_name {
    uint64_t bucket;
    struct slice key;
    struct id128 id;
};

/* What an update refers to, for code that does not care about its kind. */
struct cn_update_refs {
    const struct cn_value *value; /* the value that it carries, inside the update; or NULL */
    struct id128 upload; /* the upload that it stages, publishes or deletes; indexed unless none */
    struct id128 multi;  /* the multipart upload that it changes; indexed unless none */
    struct cn_chunk_span chunks;
};

/* One row for each value of enum wire_entry_kind; objects/apply.c does not compile without it.
 *
 *   check   update.c: is the body of an update from a peer or from the disk well formed?
 *   refs    update.c: fills struct cn_update_refs, for the indexes, reads, resyncs and scans
 *   apply   objects/apply.c: writes the records of the body
 *   traits  enum cn_trait, for the indexes, the store and splits
 *
 * Each file expands only its own columns, so that nothing here depends on the code above it. */
/* clang-format off */
#define CN_UPDATE_KINDS(X)                                                                         \
    /* kind           check          refs          apply             traits */                     \
    X(PUT,            check_put,     put_refs,     apply_put,        CN_CHANGES_KEY | CN_VERSIONED \
                                                             | CN_ADDS_OBJECT | CN_ENDS_MULTIPART) \
    X(DELETE,         check_nothing, no_refs,      apply_delete,     CN_CHANGES_KEY | CN_VERSIONED)\
    X(STAGE,          check_stage,   stage_refs,   apply_stage,      CN_CARRIES_CHUNK)             \
    X(ABORT,          check_nothing, abort_refs,   apply_abort,      CN_ANY_KEY)                   \
    X(EXPIRE_SESSION, check_nothing, no_refs,      apply_expire,     0)                            \
    X(NOTE,           check_nothing, no_refs,      apply_note,       0)                            \
    X(OPEN,           check_open,    open_refs,    apply_open,       0)                            \
    X(PART,           check_part,    part_refs,    apply_part,       0)                            \
    X(CLOSE,          check_close,   close_refs,   end_multi,        CN_ENDS_MULTIPART)            \
    X(REMOVE,         check_remove,  no_refs,      cn_apply_version, CN_VERSIONED                  \
                                                             | CN_REMOVES_VERSION)                 \
    X(UNCOVER,        check_uncover, uncover_refs, cn_apply_version, CN_CHANGES_KEY | CN_VERSIONED \
                                                             | CN_REMOVES_VERSION)                 \
    X(AMEND,          check_amend,   amend_refs,   cn_apply_version, CN_VERSIONED) \
    X(DROP_KEPT,      check_drop,    no_refs,      cn_apply_drop_kept, 0) \
    X(DECODED,        check_stage,   no_refs,      cn_apply_decoded, 0) \
    X(LOSS,           check_nothing, no_refs,      cn_apply_loss,    0)
/* clang-format on */

/* Whether the table has a row for this number. */
bool cn_update_kind_is_known(unsigned kind);
bool cn_update_has(const struct cn_update *update, enum cn_trait trait);
/* The result points into `update`. */
struct cn_update_refs cn_update_refs_of(const struct cn_update *update);
/* The multipart upload that the update changes. Its key points where that of the update does. */
struct cn_multi_name cn_update_multi_name(const struct cn_update *update);

/* Whether an update from a peer or from the disk can be indexed and applied. */
bool cn_update_is_sound(const struct cn_update *update);
/* Whether the payload has the length and the form that the update describes. */
bool cn_update_fits_payload(const struct cn_update *update, struct slice payload);
/* Whether the bytes that travel with the update match their checksums. */
bool cn_update_is_intact(const struct cn_update *update, struct slice payload);

static inline bool cn_update_has_version(const struct cn_update *update)
{
    return !origin_is_none(update->version_id);
}

/* Whether the update is a restore by reference (R177). */
static inline bool cn_update_takes_over(const struct cn_update *update)
{
    return update->kind == WIRE_ENTRY_PUT && !origin_is_none(update->put.taken.ended);
}

/* Whether the update makes a delete marker. */
static inline bool cn_update_makes_marker(const struct cn_update *update)
{
    return update->kind == WIRE_ENTRY_DELETE && cn_update_has_version(update);
}

#endif
