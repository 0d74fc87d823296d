/* The chain node's core: the replication protocol of protocol.md (R1-R27, R36) for all chains of
 * one node.
 *
 * What it is: a deterministic machine that owns every protocol decision and the meaning of every
 * row on disk. What it is not: a network, a disk, a clock, or the path of bulk payload (chunk reads
 * are the driver's: chunks are immutable). One thread steps it.
 *
 * Driver contract: events in order; effects run in array order; each STORE is reported by
 * one STORED, in order; FLUSH ends each drained batch of events and is when the core emits the
 * STORE and the coalesced marks and acks of the batch; `now_us` is read *after* the events of a
 * batch were received, so that a pause of the process before the clock was read ends the lease, and
 * a pause after it is harmless (R14). Messages of nodes and masters may come twice, late and out of
 * order; a PUT or DELETE of a client as often as the client has sent it, over whatever connection,
 * and no more: what is refused before it is ordered leaves no trace that could tell a second copy
 * (cl_core.h). The core asks for nothing between steps: after every batch of
 * events, and after a TICK, send FLUSH. Effects point into the core's memory until its next step.
 * After HALT every step does nothing. */
#ifndef CATENA_CHAINNODE_CORE_CN_CORE_H
#define CATENA_CHAINNODE_CORE_CN_CORE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/kv.h"
#include "base/trace.h"
#include "wire/messages.h"
#include "wire/spare.h"
#include "wire/sync_form.h"

struct cn_core;
struct cn_fragment_name; /* chainnode/core/format/fragment_record.h */
struct cn_work;          /* chainnode/core/format/work.h */
struct cn_verified;      /* chainnode/core/integrity/verify.h */
struct salvage_store;    /* chainnode/core/salvage/store.h */

/* Families of the node's store. Every key but META's begins with the chain (u32, big-endian). */
enum cn_family {
    CN_FAMILY_META,     /* node identity (the driver's), chain member states ("c/" + chain u32),
                           their content sums ("s/" + chain u32), the number of objects of each
                           bucket ("b/" + chain u32, bucket u64), the masters' map ("m/...",
                           stored_map.h), corrupt chunks ("d/", chunk_record.h), gaps ("g/", gaps.h),
                           key logs ("j/", "k/", key_log.h), doubts ("u/", catch_up_target.h) */
    CN_FAMILY_OBJECTS,  /* chain, bucket u64, key -> committed object record (+ inline value);
                           versions: rows_version.h (D47); locks and history: spaces.h */
    CN_FAMILY_CHUNKS,   /* chain, upload high u64, low u64, index u32 -> wire/chunk_blocks.h;
 fragments, and their records in META ("f/"): fragment_record.h */
    CN_FAMILY_UPLOADS,  /* chain, upload -> open upload */
    CN_FAMILY_SESSIONS, /* chain, session u64 [, seq u64] -> session row [, outcome] (R11) */
    CN_FAMILY_PENDING,  /* chain, lsn u64 -> entry accepted and not yet applied (R13) */
    CN_FAMILY_PURGE, /* chain, upload -> chunks no longer referenced, to be deleted after a grace */
    CN_FAMILY_MULTI, /* chain, bucket u64, key, id [, number] -> multipart upload [, part] (D18) */
    CN_FAMILY_TOKENS, /* chain, token, key's hash, lsn -> outcome; chain, lsn -> token (D19) */
    CN_FAMILY_COUNT
};

struct cn_options {
    uint32_t node;
    uint64_t incarnation; /* grows at every start; persisted by the driver before the core starts */
    struct uuid cluster;
    struct uuid disk;
    struct uuid boot;
    struct slice address; /* advertised; copied */
    struct slice zone;
    uint32_t weight;
    uint32_t pid;
    uint64_t heartbeat_us;      /* 100 ms */
    uint64_t idle_us;           /* marks and acks repeated this often when idle (R9): 100 ms */
    uint64_t neighbour_us;      /* a neighbour owing an answer for this long is reported: 400 ms */
    uint64_t upload_idle_us;    /* an upload without a new chunk for this long is aborted: 24 h */
    uint64_t purge_grace_us;    /* unreferenced chunks stay readable this long: 60 s */
    uint64_t pending_bytes_max; /* per node; BOUND_NODE_PENDING_BYTES */
    uint32_t sessions_max;      /* per chain; 0 = BOUND_SESSIONS_PER_CHAIN */
    uint64_t token_keep_ms;     /* a token is remembered this long (D19); 0 = an hour */
    uint64_t history_keep_ms;   /* R56; 0 = BOUND_HISTORY_MS */
    uint64_t history_bytes_max; /* per chain; 0 = BOUND_HISTORY_BYTES */
    uint32_t block_bytes;       /* of the block tables that it builds (R67); 0 = WIRE_BLOCK_BYTES */
    uint32_t run_chunks;        /* coded by one attempt (R98); 0 = CN_RUN_CHUNKS_MAX */
    uint64_t key_log_bytes_max; /* per node (R65); 0 = CN_KEY_LOG_BYTES */
    uint32_t stripes_listed_max; /* in one page (R105); 0 = WIRE_STRIPES_LISTED_MAX */
    uint32_t scan_work;          /* records in one slice of a scan (R122); 0 = the default */
    bool has_met_corruption;     /* the process restarted because of a corrupt record */
    bool has_lost_values; /* the store has found files missing, and does not know of which chains */
    /* The folders of preserved copies that are on the disk (R62). Only cn_core_new reads them. */
    const uint32_t *folders;
    uint32_t folders_count;
    /* Lets the driver load the values of a resync into memory before the core reads them. */
    struct cn_read_ahead {
        /* Whether [from, to), or a message's worth of it, can be read without waiting for the disk.
         * The resync `stream` will go on until `end`. It never blocks. NULL: it always can. */
        bool (*is_ready)(void *context, uint64_t stream, unsigned family, struct slice from,
                         struct slice to, struct slice end);
        /* The same for the values that a batch wants. It takes the batch; NULL asks again. */
        bool (*has_values)(void *context, uint64_t stream, struct kv_batch *wanted);
        void *context;
    } read_ahead;
    /* If not NULL: a monotonic clock that also advances during a step. It only limits how long the
     * reads of resyncs and background jobs hold up the node (D269). */
    uint64_t (*clock_us)(void);
    /* If not NULL: whether the store may now answer ERR_CORRUPT from its memory of a failed read
     * that it has not yet tried again (R200). Nothing is declared lost on such an answer. */
    bool (*has_unconfirmed_failures)(void);
    struct trace trace;
    struct trace alarm; /* what a person must hear of; in the trace too */
    /* If not NULL, `call` hears of each resync to this node that begins. */
    struct {
        void (*call)(void *context, uint32_t chain, uint32_t source,
                     enum wire_resync_reason reason);
        void *context;
    } on_resync;
    /* If not NULL, `call` hears when work on a slot of a coding group begins or ends. */
    struct {
        void (*call)(void *context, uint64_t group, unsigned slot, const char *what,
                     uint64_t bytes);
        void *context;
    } on_slot;
};

enum { CN_SLOW_DISK_US = 30000 }; /* a disk with a longer disk wait (R194) is slow */

enum cn_event_kind {
    CN_EVENT_TICK,
    CN_EVENT_RECEIVE_NODE,   /* node, incarnation (of the sender's hello), message */
    CN_EVENT_RECEIVE_CLIENT, /* conn, message: PUT, DELETE, STAGE, ABORT, GET, LIST,
                                PARTS_LIST, LOCK, CHANGES, DAMAGE_LIST, TXN, CHUNK_GET of a stub */
    CN_EVENT_RECEIVE_MASTER, /* message: BEAT_REPLY, CONFIG, DECIDED, REFUSED */
    CN_EVENT_CLIENT_GONE,    /* conn */
    CN_EVENT_NODE_UP,        /* node: our connection to it is established (resend marks, R9) */
    CN_EVENT_NODE_DOWN,      /* node; refused: its host refused the connection */
    CN_EVENT_STORED, /* token, err: OK; NO_SPACE (nothing of the batch was applied); else HALT
                        follows */
    CN_EVENT_SPACE,  /* space_total, space_free, is_full: reserve reached, refuse puts */
    CN_EVENT_FLUSH,
    CN_EVENT_VERIFIED, /* chain, token (0: nobody asked, a scrub found it), verified; or err: it
                          came to no result (no descriptors, no memory) */
    /* chain, upload, index: the driver could not read or verify this chunk. With a conn that is not
     * 0, the core refuses the client's request, whose number is in token. */
    CN_EVENT_CHUNK_CORRUPT,
    CN_EVENT_WORKED,             /* work: it has run */
    CN_EVENT_FRAGMENT_CORRUPT,   /* fragment: a reader or a scrub could not read or verify it */
    CN_EVENT_FRAGMENTS_SCRUBBED, /* a scrub has read them all: the core looks for missing ones */
    /* node, link: what the connections with it show; node 0: all connections, also of clients.
     * About once per heartbeat for each node that is connected. */
    CN_EVENT_LINK,
    CN_EVENT_FOLDER, /* folder, err, store: the end of a CN_EFFECT_FOLDER */
};

/* A folder holds a preserved copy of the whole store (R62). Its number is not 0. */
enum cn_folder_op {
    /* It gets every batch that was emitted before this effect, and no later one. After ERR_OK it is
     * durable. After an error there is no such folder, and a crash leaves all of it or nothing. */
    CN_FOLDER_MAKE,
    /* After ERR_OK, the core may read the event's `store` until it orders the folder's removal or
     * is freed. A read of it that fails does not stop the node. */
    CN_FOLDER_OPEN,
    CN_FOLDER_REMOVE, /* a crash leaves all of it or nothing */
};

/* Signs of life (R117). UINT64_MAX: never. */
struct cn_link {
    uint64_t heard_ago_us;   /* the last byte from the node arrived, on any connection */
    uint64_t behind_ago_us;  /* the connection to it was moving, but what we sent had to queue */
    uint64_t backlog_ago_us; /* its bytes were arriving, but had to queue as well */
};

struct cn_event {
    enum cn_event_kind kind;
    uint64_t now_us;  /* clock_boot_us() */
    uint64_t wall_ms; /* for mtime only, never for an order */
    uint32_t node;
    uint64_t incarnation;
    uint64_t conn;
    const struct wire_message *message;
    bool refused;
    uint64_t token;
    enum err err;
    uint32_t disk_wait_us; /* STORED: how long a chunk may wait for this disk (R194); 0: unknown */
    uint64_t space_total;
    uint64_t space_free;
    uint64_t data_bytes;   /* SPACE: of all chains, about */
    uint64_t pinned_bytes; /* SPACE: what the removal of all folders would free */
    bool is_full;
    enum wire_spare spare; /* with is_full */
    uint32_t chain;
    uint32_t folder;
    union {                                 /* borrowed for the step */
        const struct cn_verified *verified; /* of one snapshot */
        const struct cn_work *work;
        const struct cn_fragment_name *fragment;
        const struct cn_link *link;
        const struct salvage_store *store; /* see CN_FOLDER_OPEN */
    };
    struct id128 upload;
    uint32_t index;
};

enum cn_effect_kind {
    CN_EFFECT_SEND_NODE,   /* node, message */
    CN_EFFECT_SEND_MASTER, /* message: to whichever master leads */
    CN_EFFECT_REPLY,       /* conn, message */
    CN_EFFECT_STORE,       /* token, batch, sync */
    CN_EFFECT_PEER, /* node, address: where it can be reached (new or changed; empty = gone) */
    CN_EFFECT_HALT, /* err, text: say so and exit. is_corrupt: a record could not be read, most
                       likely of `chain`; a restart and a resync replace it */
    CN_EFFECT_LEAVE_BEHIND, /* chain: others have it, and its rows on this disk can be neither read
                               nor replaced: a store without them is wanted, and a new start */
    CN_EFFECT_WORK,         /* work: run it on another thread. Answered by one WORKED */
    CN_EFFECT_VERIFY,       /* chain, token, depth: walk a snapshot of the store that has every
                               batch emitted before this one, and perhaps later ones (verify.h). Answered
                               by one VERIFIED; until then there is no other. Somebody waits for it: it
                               goes before scrubs */
    CN_EFFECT_FOLDER, /* folder, folder_op. Answered by one FOLDER; until then there is no other for
                         that folder */
};

/* How much a verification reads. */
enum cn_depth {
    CN_DEPTH_OBJECTS, /* records and the values of small objects */
    CN_DEPTH_ALL,     /* also chunks, and the families that the replica checksum leaves out */
    CN_DEPTH_RECORDS, /* only records: nothing in the value log */
};

struct cn_effect {
    enum cn_effect_kind kind;
    uint32_t node;
    uint64_t conn;
    struct wire_message message;
    uint64_t token;
    struct kv_batch *batch; /* owned by the effect until the driver takes it and sets NULL */
    struct cn_work *work;   /* owned like the batch */
    bool sync;              /* fsync before STORED */
    struct slice address;
    enum err err;
    const char *text;
    uint32_t chain;
    enum cn_depth depth;
    uint32_t folder;
    enum cn_folder_op folder_op;
    bool is_corrupt;
};

struct cn_effects {
    struct cn_effect *items;
    uint32_t count;
    uint32_t capacity;
};

void cn_effects_init(struct cn_effects *effects);
void cn_effects_clear(struct cn_effects *effects);
void cn_effects_release(struct cn_effects *effects);

/* Loads chain states from kv. ERR_CORRUPT when a row cannot be decoded. */
enum err cn_core_new(const struct cn_options *options, uint64_t seed, uint64_t now_us,
                     const struct kv *kv, struct cn_core **ret_core);
void cn_core_free(struct cn_core *core);
void cn_core_step(struct cn_core *core, const struct cn_event *event, struct cn_effects *effects);
/* A step with a client's GET that reads `cached` instead of the store (R124). If one of those reads
 * sets *has_missed, the step has no effects and is as if the request had not arrived yet. */
void cn_core_try_get(struct cn_core *core, const struct cn_event *event, const struct kv *cached,
                     const bool *has_missed, struct cn_effects *effects);
uint64_t cn_core_deadline_us(const struct cn_core *core);
void cn_core_check(const struct cn_core *core);

/* Whether a driver should let this message to a node overtake a long queue: it is small, and
 * somebody waits for it. A MARK must not, because it reveals lost entries by arriving after them.
 */
static inline bool cn_may_overtake(enum wire_type type)
{
    return type == WIRE_ACK || type == WIRE_SYNC_ACK || type == WIRE_ROWS || type == WIRE_ROW_ASK ||
           type == WIRE_RESOLVE || type == WIRE_FRAGMENT_DONE;
}

/* The key of a chunk row, for the driver's chunk reads. key has CN_CHUNK_KEY_BYTES. The row's value
 * is the checksum (u64, big-endian) and then the bytes. */
enum { CN_CHUNK_KEY_BYTES = 24 };
void cn_chunk_key(uint32_t chain, struct id128 upload, uint32_t index, uint8_t *key);

/* Tells the map on the disk (R47) as CONFIG messages, page after page; one of version 0 if there is
 * none. Each lives until `tell` returns. Any thread may ask. */
enum err cn_core_tell_map(const struct kv *store, const struct uuid *cluster,
                          void (*tell)(void *context, const struct wire_message *page),
                          void *context);

/* Of the newest map; empty: it has no such bucket. Valid until the next step. */
struct slice cn_core_bucket_name(const struct cn_core *core, uint64_t bucket);

/* Read-only view of one chain, for oracles in tests and the simulator. */
enum cn_role {
    CN_ROLE_NONE,
    CN_ROLE_HEAD,
    CN_ROLE_MIDDLE,
    CN_ROLE_TAIL,
    CN_ROLE_SINGLE,
    CN_ROLE_JOINER
};

struct cn_chain_view {
    enum cn_role role;
    uint64_t epoch;
    struct origin applied;
    uint64_t durable;       /* lsn */
    uint64_t stable;        /* lsn */
    uint64_t committed;     /* lsn */
    uint64_t inherited;     /* lsn */
    uint64_t digest;        /* of the committed history */
    uint64_t session_floor; /* R11 */
    uint32_t pending_count;
    uint32_t successor; /* the next replica's node; 0: there is none */
    bool is_halted;
    bool is_syncing;
    bool is_damaged; /* rows are missing here, or cannot be read (R41) */
    bool
        is_others; /* members that are alive serve it, and this node is none of them, or there is no
                      such chain yet (R50): what its disk has of it is nobody's last copy (R24) */
    bool has_bad_chunks; /* some are known to be corrupt, and not repaired yet (R59) */
    bool is_repairing;   /* corrupt chunks or records are being fetched from other nodes */
    bool has_lost;       /* no running node has an intact copy of a corrupt chunk or record */
    bool has_open_loss;  /* its checksum does not show that: the chain has declared it (R144) */
    bool is_giving_up;   /* an operator has given up its lost records; not verified since (R64) */
    bool is_restorable;  /* other nodes have the records that a rewrite of the store drops (R60) */
    bool is_tainted; /* an update has replaced a corrupt record, so the sum can verify no repair */
    bool is_alone;   /* it serves the chain, and no other node does */
    bool is_blocked; /* the stale copy cannot be preserved or split, as on a full disk */
};

bool cn_core_view(const struct cn_core *core, uint32_t chain, struct cn_chain_view *ret_view);

/* Corruption on this node, for status and metrics. */
enum { CN_CORRUPTION_CHAINS = 64 };
struct cn_corruption {
    bool is_repaired_in_place;             /* by the cluster's feature level */
    uint32_t chains[CN_CORRUPTION_CHAINS]; /* the first served chains that have corrupt chunks */
    uint32_t chains_count;
    uint64_t chunks;          /* known to be corrupt in served chains */
    uint64_t chunks_lost;     /* those of them that no running node has */
    uint64_t chunks_repaired; /* since the start */
    uint64_t records_repaired;
};

void cn_core_corruption(const struct cn_core *core, struct cn_corruption *ret_corruption);

/* Resyncs to this node that have begun since its start. */
struct cn_resyncs {
    uint64_t by_reason[WIRE_RESYNC_REASON_COUNT];
    uint64_t key_log_bytes; /* the current size of all key logs (R65) */
};

void cn_core_resyncs(const struct cn_core *core, struct cn_resyncs *ret_resyncs);
const char *cn_resync_kind_name(enum wire_resync_reason reason);
const char *cn_resync_reason_name(enum wire_resync_reason reason);

/* Transactions in the chains that this node heads. Counters are since its start. */
struct cn_transaction_counts {
    uint64_t committed; /* as their home */
    uint64_t aborted;   /* attempts, as their home */
    uint64_t waits;     /* writes and transactions that had to wait for a key */
    uint64_t open;      /* records that exist now */
    uint64_t oldest_us; /* the age of the oldest of them */
};
void cn_core_transactions(const struct cn_core *core, struct cn_transaction_counts *ret_counts);

/* The fragments on this node. Counters are since its start. */
struct cn_fragment_counts {
    uint64_t stored;
    uint64_t stored_bytes;
    uint64_t lacking;       /* known to be missing or corrupt */
    uint64_t unconfirmed;   /* attempts whose fate is still to be asked (R107) */
    uint64_t audits;        /* slots that are being rebuilt or compared with their siblings */
    uint64_t unsaved;       /* findings that a crash would forget: a scrub is not over before 0 */
    uint64_t rebuilt;       /* counter; copies included */
    uint64_t rebuilt_bytes; /* counter */
    uint64_t corrupt;       /* counter */
};
void cn_core_fragments(const struct cn_core *core, struct cn_fragment_counts *ret_counts);
/* How often keys of fragments could not be read. The driver then rebuilds the store (R205). */
uint64_t cn_core_fragment_index_failures(const struct cn_core *core);

/* A number for everything that decides what the core does next, disk excepted: for models that
 * explore states (tests/model). Equal states give equal numbers, whatever their history. Of clocks
 * it takes only whether the lease is valid now, so it tells states apart only where every timer and
 * gap has run out between two steps. Uploads, listings and the leases of locks are not in it. */
uint64_t cn_core_fingerprint(const struct cn_core *core, uint64_t seed);

#endif
