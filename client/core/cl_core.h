/* The client's core: routing, retries, sessions and the map cache of libcatena.
 *
 * What it is: a deterministic machine that turns operations (put this, list that) into messages for
 * the right server, repeats them when servers fail, and says at the end what is known about the
 * outcome. What it is not: a network, a clock, a thread, a cutter of large values into chunks
 * (client/io/ does that with STAGE and CHUNK operations). One thread steps it; the same object code
 * runs under client/io/ and in the simulator.
 *
 * Promises
 *  - Every submitted operation ends with exactly one DONE.
 *  - Every copy of an update carries the same (session, seq): it runs at most once (R11, D4).
 *  - An update that ends with anything but OK, OUTCOME_UNKNOWN or a committed outcome (CONDITION,
 *    NO_KEY ...) did not happen and never will: each copy that was ever sent was refused before
 *    admission. A copy that was lost with its connection was not: it may still be in an inbox of
 *    the server, and run later.
 *  - A read is never answered from an epoch older than one this client has seen (R19), a listing
 *    covers every chain once or fails (R18).
 *  - A slow answer is accepted, and does not make the request travel twice to its server (R120).
 *  - What a server is too old to understand is not sent to it: the operation is UNSUPPORTED.
 *
 * Driver contract: call step with a TICK right after cl_core_new and then at every deadline;
 * effects run in array order; a message in an effect is valid until the next step, and the event's
 * message must stay valid until the effects of its step are executed (results point into it). SEND
 * may be lost when the peer is not connected any more. After PEER_DOWN no message of the old
 * connection is reported.
 *
 * The server gets each SEND at most once, if late: one byte stream carries it, and no driver sends
 * it again. This core makes all further copies of an update and counts them; what it reports as
 * "did not happen" rests on that count. */
#ifndef CATENA_CLIENT_CORE_CL_CORE_H
#define CATENA_CLIENT_CORE_CL_CORE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/trace.h"
#include "client/core/cl_map.h"
#include "wire/chunk_blocks.h"
#include "wire/excerpt.h"
#include "wire/messages.h"

struct cl_core;

/* Peers are numbered: a node by its id, a master by this bit and its slot. */
#define CL_PEER_MASTER 0x80000000u

enum { CL_MASTERS_MAX = 24, CL_TEXT_BYTES = 1024, CL_WINDOW_BYTES = 16 << 20 };
enum { CL_RESEND_US = 60000000 };

struct cl_options {
    const struct slice *masters; /* addresses, copied; at least one */
    uint32_t masters_count;
    uint32_t ops_max;         /* operations in flight; more end at once with BUSY; 0 = 65,536 */
    uint64_t attempt_us;      /* an answer is late after this (outcome/late.h); 0 = 1 s */
    uint64_t attempt_bulk_us; /* the same for STAGE and CHUNK; 0 = 3 s */
    uint64_t resend_us; /* without progress, a request is sent again; doubles; 0 = CL_RESEND_US */
    uint64_t backoff_min_us;     /* 0 = 2 ms */
    uint64_t backoff_max_us;     /* 0 = 200 ms */
    uint32_t retries_per_second; /* refill of the retry budget; 0 = 500 */
    uint32_t retries_burst;      /* its size; 0 = 2,000 */
    uint64_t window_bytes;       /* in each window of one server, at most (flow.h); 0 =
                                    CL_WINDOW_BYTES */
    bool begins_small;           /* windows for uploads begin with FLOW_LEAST_BYTES (R189) */
    uint32_t reads_lead; /* reads that a tail has more than others before these get some; 0 = 512 */
    bool knows_sealed;   /* objects that are stored encrypted are read too (base/sealed.h) */
    uint32_t watch_ms;   /* a long poll is answered after this long at the latest; 0 = 10 s */
    uint64_t fail_fast_us; /* how long a chain that is down is waited for (outcome/outage.h); 0 =
                              for ever */
    struct trace trace;
};

enum cl_op_kind {
    CL_OP_PUT,    /* bucket, key, token, lock, fence; by `step` (D18):
                     VALUE    condition, match, meta, size, checksum; payload, or upload and chunks;
                              protection, retain_ms
                     OPEN     multi, meta
                     PART     multi, part, meta, size, checksum; upload and chunks, none if empty
                     COMPLETE multi, condition, match, meta; payload = choices (wire/manifest.h),
                              part = how many, checksum of the payload, size 0; protection, retain_ms
                     RESTAMP  condition, match, meta, keep_mtime, id
                     PROTECT  condition, match, id, protection, retain_ms, bypass
                     REWRAP   condition, match, id, meta = the wrap
                     APPEND   as VALUE, without protection -> offset, size */
    CL_OP_DELETE, /* bucket, key, condition, match; multi not zero: drops that multipart upload; id
                     not none: that version; bypass, lock, fence */
    CL_OP_STAGE, /* bucket, key, upload, index, payload, checksum; submitted in index order. The PUT
                    may be submitted right behind the last one, and fails if one does (R181) */
    CL_OP_ABORT, /* bucket, key, upload */
    CL_OP_GET,   /* bucket, key, id, tell_marker; want_lock: the claims instead (wire/claims.h) */
    CL_OP_STAT,  /* bucket, key, id, tell_marker */
    CL_OP_CHUNK, /* chain, upload, index, size = bytes that the chunk must have, range, coded */
    CL_OP_LIST,  /* bucket, key = prefix, start_after, delimiter, limit, want_meta; `uploads`: of
                    multipart uploads by (key, id), after (start_after, after_multi);
                    `versions`: the same of all versions */
    CL_OP_PARTS_LIST,    /* bucket, key, multi, part = list those after this number, limit */
    CL_OP_BUCKET_CREATE, /* bucket, wall_ms */
    CL_OP_BUCKET_DELETE, /* bucket, wall_ms: marks, looks, then finishes or reverts (R37) */
    CL_OP_ADMIN,   /* admin_op, a, b, bucket = name, text, wall_ms, payload: one call to the leading
                      master */
    CL_OP_MAP,     /* done when a map of at least `version` is installed */
    CL_OP_LOCK,    /* bucket, key, owner; by `lock_step` (R57):
                      CLAIM    claim_flags, ttl_ms, text = note -> token
                      RENEW    wait_ms, which the deadline has to leave room for -> token;
                               fence = the token so far, if any: FENCED unless it still holds
                      RELEASE */
    CL_OP_FENCE,   /* bucket, key, owner, fence = token, lock_step FENCE or UNFENCE: in every chain.
                      After any failure it may have happened in some */
    CL_OP_CHANGES, /* bucket, bucket_id, history, key = prefix, cursors, chain_count, limit, wait_ms
                      -> changed. WRONG_EPOCH: these chains have different tails, or there are more
                      chains by now. cl_feed.h makes these operations */
    CL_OP_TIMER,   /* done at its deadline */
    CL_OP_HOLD,    /* chain, upload: keeps its object's chunks until it is cancelled (R188) */
    /* members (PUT with step VALUE or COMPLETE and perhaps an mtime_ms, DELETE, STAT = a check),
     * index = the home key among them, token, wall_ms = its age (R82), owner = a reservation that
     * it takes over -> members, is_repetition. only_asks: nothing but the token is looked up.
     * checksum = the digest of the request, or 0; INVALID if the token has another one (R86) */
    CL_OP_TRANSACTION,
    /* members (GET, STAT), wall_ms -> members. With an owner, the keys are reserved under that id
     * first and stay so for a transaction; txn_step UNRESERVE only ends that reservation */
    CL_OP_MULTI_GET,
    CL_OP_TXN_STEP, /* only the core submits it (state/group.h) */
    CL_OP_FRAGMENT, /* only the core submits it (state/stripe.h); part = the fragment's number */
};
enum { CL_OP_KINDS = CL_OP_FRAGMENT + 1 };

/* Everything is copied (payload: referenced). Fields that a kind does not name are ignored. */
struct cl_submit {
    enum cl_op_kind kind;
    uint64_t op; /* the caller's number: not 0, not in use */
    uint64_t deadline_us;
    struct slice bucket; /* name; GET, STAT and LIST also take a snapshot (base/snapshot_name.h) */
    struct slice key;
    enum wire_condition condition;
    struct origin match;
    struct slice meta;
    struct buf *payload;
    uint64_t size;     /* bytes */
    uint64_t checksum; /* XXH3-64 */
    struct id128 upload;
    uint32_t chunk_count;
    uint32_t chunk_bytes;
    uint32_t index;
    struct wire_chunk_range range; /* CHUNK: the payload has at least these bytes; length 0: all */
    uint32_t following;            /* CHUNK: this many next chunks will be asked for too */
    struct wire_selection selection; /* GET: the parts of a manifest that are wanted; zero: all */
    uint32_t chain;
    enum wire_put_step step;
    struct id128 multi;
    uint32_t part;
    bool keep_mtime;
    struct id128 token; /* both zero: none (D19) */
    struct slice start_after;
    struct slice delimiter;
    uint32_t limit;
    bool want_meta;
    bool want_usage;
    bool is_partial;      /* LIST of a snapshot: leaves out what is lost (R140) */
    bool may_lack_quorum; /* MAP: also done if a master has none, for lack of a quorum */
    bool is_one_chain;    /* LIST: only the chain that holds the prefix as a key */
    bool uploads;
    bool versions;
    struct origin id;         /* of a version (wire/version_id.h); none: the newest */
    bool if_older;            /* DELETE with an id: only while it is not the newest version */
    bool tell_marker;         /* NO_KEY comes with the id of the delete marker, if there is one */
    struct id128 after_multi; /* both zero: after all uploads of start_after */
    uint32_t admin_op;        /* enum wire_admin_op */
    uint64_t a;
    uint64_t b;
    struct slice text;
    uint64_t wall_ms;
    uint64_t version;
    uint8_t protection; /* WIRE_PROTECT_* */
    uint64_t retain_ms;
    bool bypass;
    uint8_t cause; /* PUT, DELETE: enum wire_change_cause */
    /* PUT (VALUE, COMPLETE), DELETE: not empty in an import, with `match` and the next two (R73) */
    struct slice source_id;
    uint64_t mtime_ms;
    bool is_null;
    bool want_lock;
    bool is_probe;     /* STAT of no bucket: NO_BUCKET proves that the key's chain serves (R168) */
    bool want_absence; /* set by the core for the reads of a multi-get */
    bool knows_sealed; /* GET, STAT: as in cl_options, for this read */
    bool only_asks;    /* CHUNK: a coded chunk is not read; the result has `coded` */
    bool takes_spans;  /* CHUNK: the result may have `spans` instead of a payload */
    uint8_t txn_step;  /* enum wire_txn_step */
    struct slice lock; /* not empty: only while the lock of this key is held with `fence` */
    struct origin fence;
    enum wire_lock_step lock_step;
    struct id128 owner;
    uint8_t claim_flags; /* WIRE_CLAIM_* */
    uint32_t ttl_ms;
    uint32_t wait_ms; /* the server may keep the answer back for so long */
    uint32_t members_count;
    const struct cl_submit *members;
    uint64_t bucket_id;
    uint64_t history;
    const struct wire_cursor *cursors; /* in the order of their chains; epochs are filled in */
    uint32_t cursors_count;
    uint32_t chain_count; /* that the cursors are for */
    /* CHUNK: not NULL: read the fragments of this stub, and do not ask the chain */
    const struct wire_coded_chunk *coded;
};

enum cl_event_kind {
    CL_EVENT_TICK,
    CL_EVENT_PEER_UP,   /* peer, features, is_local: a connection to it is established */
    CL_EVENT_PEER_DOWN, /* peer, err, text: it ended, or an attempt failed. message, or NULL: the
                           hello of another server that has answered there */
    CL_EVENT_RECEIVE,   /* peer, message */
    CL_EVENT_SUBMIT,    /* submit */
    CL_EVENT_CANCEL, /* op: ends with CANCELLED or OUTCOME_UNKNOWN; unknown numbers are ignored */
};

/* The connection to this peer was last seen to carry bytes more slowly than one side queued them.
 */
struct cl_slow_link {
    uint32_t peer;
    uint64_t seen_us;
};

struct cl_event {
    enum cl_event_kind kind;
    uint64_t now_us; /* monotonic */
    uint32_t peer;
    uint32_t features; /* of the peer's HELLO (base/features.h) */
    bool is_local;     /* the peer runs on this host */
    enum err err;
    const char *text; /* may be NULL */
    const struct wire_message *message;
    const struct cl_submit *submit;
    uint64_t op;
    /* Any kind. They matter only for timers, so a driver may leave them out until one is due. */
    const struct cl_slow_link *slow_links;
    uint32_t slow_links_count;
};

/* As struct catena_reason. */
struct cl_reason {
    enum {
        CL_REASON_NONE,
        CL_REASON_WRITE_FLOOR,
        CL_REASON_CHAIN_DOWN,
        CL_REASON_FRAGMENTS,
        CL_REASON_KEY_BLOCKED,
        CL_REASON_DISK_FULL,
    } kind;
    uint32_t node;
};

struct cl_result {
    enum err err;
    struct cl_reason reason;
    const char *text; /* "" when OK: what happened, to which object, what to do */
    struct origin version;
    struct origin current; /* CONDITION: what was there */
    uint64_t size;
    uint64_t checksum;
    uint64_t mtime_ms;
    uint32_t replicas_durable;
    uint32_t chain;
    struct slice meta;
    struct id128 upload; /* both zero: inline */
    uint32_t chunk_count;
    uint32_t chunk_bytes;
    uint32_t
        part_count; /* GET, STAT: not zero: assembled; GET: the payload is a checked manifest */
    uint32_t round_trip_us; /* STAGE, CHUNK: how long a chunk takes there if it meets no queue */
    uint32_t round_bytes;   /* STAGE: not 0 while disks limit uploads (flow_round_bytes) */
    struct id128 multi;     /* the multipart upload that it came from */
    struct origin id;       /* of the version that was made, changed or read (wire/version_id.h) */
    const struct wire_list_item *items;
    uint32_t items_count;
    const struct wire_lost_range *lost; /* LIST with is_partial; in no order */
    uint32_t lost_count;
    const struct wire_part_item *parts; /* PARTS_LIST; meta and mtime_ms are the upload's */
    uint32_t parts_count;
    bool truncated;
    bool is_repetition; /* an earlier transaction has committed under the token */
    bool has_usage;     /* LIST with want_usage: objects, and size is that of all their values */
    uint64_t objects;
    uint64_t kept_objects; /* has_usage: what only snapshots still show */
    uint64_t kept_bytes;
    uint8_t protection; /* GET, STAT: of the version; PROTECTED: what forbids the update */
    uint64_t retain_ms;
    uint64_t offset;                    /* APPEND: where the record begins; `size` is where it ends.
                                           CHUNK: where the payload begins in the chunk.
                                           GET: where the selected parts begin in the object */
    uint64_t content_offset;            /* GET: the same in plaintext bytes (wire/excerpt.h) */
    struct origin token;                /* CLAIM, RENEW; none: the claim waits */
    const struct wire_changed *changed; /* CHANGES: checked against what was asked */
    const struct wire_admin_reply *admin; /* ADMIN, BUCKET_CREATE: the answer; else NULL. A payload
                                             that came with it is the effect's. */
    /* CHUNK: NULL, or the bytes in up to BOUND_DATA_FRAGMENTS consecutive buffers, followed by
     * NULL. They are borrowed. This spares a coded chunk one copy. */
    struct buf *const *spans;
    const struct wire_coded_chunk *coded; /* CHUNK with only_asks: checked and borrowed, or NULL */
    /* One for each member, or NULL if their number is invalid. Of a failed transaction, only the
     * member at fault has an error. */
    const struct cl_member_result *members;
};

struct cl_member_result {
    struct cl_result result;
    struct buf *payload; /* borrowed */
};

enum cl_effect_kind {
    CL_EFFECT_PEER, /* peer, address: connect and stay connected; empty address: forget it */
    CL_EFFECT_SEND, /* peer, message */
    CL_EFFECT_DONE, /* op, result; message.payload: the value or chunk (owned by the effect) */
};

struct cl_effect {
    enum cl_effect_kind kind;
    uint32_t peer;
    const char *address;
    struct wire_message message;
    uint64_t op;
    struct cl_result result;
};

struct cl_effects {
    struct cl_effect *items;
    uint32_t count;
    uint32_t capacity;
};

void cl_effects_init(struct cl_effects *effects);
void cl_effects_clear(struct cl_effects *effects);
void cl_effects_release(struct cl_effects *effects);

/* Counters, for tests and `status`. */
struct cl_stats {
    uint64_t sent;
    uint64_t retries;
    uint64_t budget_waits; /* retries put off because the budget was empty */
    uint64_t stale_reads;  /* answers refused by R19 */
    uint64_t nonsense;     /* messages that broke the protocol, ignored */
    uint64_t sessions;     /* opened */
};

struct cl_core *cl_core_new(const struct cl_options *options, uint64_t seed, uint64_t now_us);
void cl_core_free(struct cl_core *core);
void cl_core_step(struct cl_core *core, const struct cl_event *event, struct cl_effects *effects);
/* When the next TICK is wanted; may be earlier than needed, and later by at most CL_REST_US for
 * each full CL_REST_OPS operations under way. UINT64_MAX = never. */
enum { CL_REST_OPS = 256, CL_REST_US = 1000 };
uint64_t cl_core_deadline_us(const struct cl_core *core);
void cl_core_check(const struct cl_core *core);
const struct cl_map *cl_core_map(const struct cl_core *core);
const struct cl_stats *cl_core_stats(const struct cl_core *core);
/* "127.0.0.1:7001: connection refused; ..." for every master, for the error of a failed open.
 * Returns text. True in *ret_all_failed when no master is up and each was tried and failed. */
char *cl_core_masters_text(const struct cl_core *core, char *text, size_t size,
                           bool *ret_all_failed);

#endif
