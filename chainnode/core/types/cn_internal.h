/* Inside the chain node's core: its state.
 *
 * Not an interface: only files of this directory include it, and what each of them does with the
 * state stands in the header of its name. Positions of a chain, always in this order (cn_core_check
 * asserts it):
 *
 *   trimmed <= settled <= apply_emitted <= committed <= durable <= written <= applied
 *
 * Entries in (trimmed, applied] are in memory. `settled` is what the store reported applied to the
 * objects family; `written` has left in a batch; `durable` was reported stored. A serving member
 * trims up to settled; the tail keeps more while its joiner may need it again (R21). */
#ifndef CATENA_CHAINNODE_CORE_CN_INTERNAL_H
#define CATENA_CHAINNODE_CORE_CN_INTERNAL_H

#include "base/contract.h"
#include "base/list.h"
#include "base/map.h"
#include "base/planted.h"
#include "base/prng.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/types/changes.h"
#include "chainnode/core/types/cn_rows.h"
#include "chainnode/core/types/repair_state.h"
#include "wire/proof.h"

enum {
    CN_STORES_MAX = 2,             /* batches in flight: more only makes groups smaller */
    CN_SYNC_WINDOW = 4,            /* ranges under way to a joiner */
    CN_SYNC_RANGE_BYTES = 524288,  /* rows of one range; one larger row travels alone */
    CN_SYNC_HANDOVER_ENTRIES = 64, /* lag of the joiner at which phase 2 begins */
    CN_SYNC_RETAIN_ENTRIES = 8192, /* a joiner that lags more starts its copy again */
    CN_SYNC_RETAIN_BYTES = 33554432,
    CN_SYNC_FULL_PAUSE_US = 2000000, /* before each resync that only deletes, at least */
    CN_SYNC_FULL_PAUSE_TIMES = 10,   /* ... plus this many times the duration of the last one */
    CN_LOG_ENTRIES_MAX = 16384,      /* in memory per chain, above what any head admits */
    CN_BEATS = 64,                   /* heartbeats whose send time is remembered (R30) */
    CN_CONFIG_PAGES = 512,
    CN_UPLOADS_WATCHED = 65536,
    CN_DROPPED_MAX = 256, /* changes that one entry drops from a history (R56) */
    CN_SPLITS_MAX = 16,   /* of one chain that became BOUND_CHAINS */
};

/* A copy of a wire row that owns its arrays. */
struct cn_row {
    uint64_t epoch; /* 0: not known */
    uint64_t version;
    struct wire_member members[BOUND_CHAIN_MEMBERS];
    uint32_t members_count;
    struct wire_member serving[BOUND_CHAIN_MEMBERS];
    uint32_t serving_count;
    struct wire_member joiner;
    bool frozen;
    bool any_replica;
    uint32_t write_floor;
    uint32_t replicas;
    uint32_t splits;                              /* R50 */
    struct wire_restart restarts[BOUND_RESTARTS]; /* R62 */
    uint32_t restarts_count;
};

/* Who waits for an entry to commit. */
struct cn_waiter {
    struct cn_waiter *next;
    uint64_t conn;
    uint64_t request;
};

enum cn_index_kind {
    CN_INDEX_KEY,
    CN_INDEX_UPLOAD,
    CN_INDEX_SESSION,
    CN_INDEX_MULTI,
    CN_INDEX_TOKEN,
    CN_INDEX_VERSION,
    CN_INDEX_HISTORY,
    CN_INDEX_COUNT
};

/* Objects and their bytes: more, or fewer. */
struct cn_amount {
    int64_t objects;
    int64_t bytes;
};

/* One update: as it travels (`f`, its slices point behind the struct) and what is known of it. */
struct cn_entry {
    struct wire_forward f;
    struct buf *payload;                    /* inline value or chunk */
    uint32_t bytes;                         /* counted against the bounds */
    uint64_t digest;                        /* of the history up to here; set when committed */
    struct cn_waiter *waiters;              /* owned */
    struct cn_entry *older[CN_INDEX_COUNT]; /* next in the index with the same hash */
    uint64_t hash[CN_INDEX_COUNT];
    bool is_indexed[CN_INDEX_COUNT];
    struct cn_entry *next_dead;
    struct cn_amount adds; /* at the head that took it, if a quota concerns the bucket (R51) */
};

struct cn_session {
    uint64_t id;
    struct cn_session_state applied;
    struct cn_session_state accepted;
};

struct cn_sync_message {
    struct wire_sync_items items; /* from, to point into `bounds` */
    struct buf *payload;          /* the rows */
    uint8_t *bounds;
    uint64_t sent_as; /* at the source: `items_sent` when something of it left last */
    bool is_asked;    /* at the joiner: these are its own, and the source is to tell what differs */
    bool is_own;      /* at the joiner: chunks that it has just read from its own disk */
};

/* At the tail: the copy to the joiner. */
struct cn_source {
    bool is_begun;
    bool is_accepted; /* the joiner has answered the BEGIN */
    uint64_t sync;
    struct origin base;
    uint64_t base_digest;
    uint64_t session_floor;
    struct cn_sync_message window[CN_SYNC_WINDOW]; /* by number % CN_SYNC_WINDOW */
    uint64_t next_number;
    uint64_t acked_number;
    uint64_t items_sent; /* messages, in whatever form and however often */
    unsigned step;       /* index in the order of families */
    uint8_t cursor[CN_KEY_BYTES_MAX];
    size_t cursor_length;
    bool is_all_sent;
    bool is_bulk_durable;
    bool is_handover;      /* phase 2: nothing commits that the joiner does not hold (R21) */
    bool is_synced;        /* cannot be taken back (R23) */
    bool is_full;          /* the joiner reached its reserve: it gets no new data before handover */
    bool only_deletes;     /* this resync frees space at a full joiner, and never completes (D21) */
    bool is_damaged;       /* the copy ended at a row that cannot be read here: `step`, `cursor` */
    bool is_proving;       /* no copy before this member has shown its sum (R40) */
    bool has_sums;         /* the copy brings sums: proof.ranges are current */
    bool is_comparing;     /* ranges are offered to the joiner (R45) */
    bool is_echoed;        /* the joiner tells what was lost: nothing is repeated by the clock */
    bool is_joiner_proven; /* it has come to the sum of this member */
    uint32_t range;        /* of proof.ranges: the next to be sent */
    uint32_t probe;        /* the one that is being read; beyond `range` while a large one is cut */
    uint64_t sent;         /* lsn forwarded live */
    struct origin acked;
    uint64_t durable;
    uint64_t progress_us; /* its position advanced, or nothing was owed */
    uint64_t range_us;    /* a range was acknowledged, or was sent again */
    uint64_t begun_us;
    uint64_t again_us; /* if the joiner is still full then, a resync that only deletes begins */
    uint64_t marked_committed;
};

enum cn_target_state {
    CN_TARGET_NONE,
    CN_TARGET_SETTLING, /* own earlier batches are still under way */
    CN_TARGET_READY,    /* announced, no copy begun */
    CN_TARGET_COPYING,
    CN_TARGET_DONE, /* every row is durable here */
};

/* At the joiner. */
struct cn_target {
    enum cn_target_state state;
    uint64_t sync;
    uint64_t given_up; /* the last copy that was dropped in this epoch, or 0 */
    uint64_t received; /* number handed to the store */
    uint64_t durable;  /* number durable */
    uint64_t as_of;    /* live entries above are not applied yet */
    struct cn_sync_message queue[CN_SYNC_WINDOW];
    bool is_queued[CN_SYNC_WINDOW];
    bool is_range_in_flight;
    bool is_last_received;
    bool is_unreadable; /* the rows here: no range is taken any more (D26) */
    unsigned step;      /* what is copied: the families before this one, and of it the keys below */
    struct cn_key cursor;
    bool has_sums;     /* the copy brings sums (R40) */
    bool only_deletes; /* as in struct cn_source */
    bool is_comparing; /* there are rows here: ranges may be offered (R45) */
    bool is_same;      /* the sum here, counted row by row, has been the tail's */
    bool is_proven;    /* ... and these rows are there, with their chunks, and no others */
    bool is_different; /* they had another one: the copy begins again */
    uint64_t sum_next; /* 0, or the tail's rows had `sum` before this entry */
    struct content_sum sum;
    uint64_t told_committed;
    uint64_t told_items; /* `items_sent` of the last mark */
    uint64_t again_us;   /* it asks for no copy before */
    bool ack_due;
};

/* The neighbour below, in this epoch. */
struct cn_successor {
    bool is_known; /* it told its position in this epoch (R20) */
    struct origin acked;
    uint64_t sent;
    uint64_t marked_stable;
    uint64_t heard_us;
    uint64_t progress_us; /* acked advanced, or nothing was owed */
    bool is_full;
    uint32_t full_node; /* with is_full: the node whose disk it is; 0 if that was not reported */
    uint64_t sum_next;  /* 0, or its rows had `sum` before this entry */
    struct content_sum sum;
    bool is_same;      /* it had this member's when they were compared last */
    bool is_different; /* it had another one (R41) */
};

/* The neighbour above. */
struct cn_predecessor {
    uint64_t heard_us;
    uint64_t owed_since_us; /* 0: owes nothing */
    uint64_t acked_committed;
    uint64_t acked_durable; /* joiner only */
    bool acked_full;
    uint32_t acked_full_node;
    uint64_t resend_lsn;
    uint64_t resend_us;
    uint64_t sum_told_lsn; /* it knows the sum here after this entry */
    bool is_rotten;        /* it says so */
};

/* The sum of the rows here as of `apply_emitted` (R38). */
struct cn_content {
    struct content_sum sum;
    bool is_relative;      /* of the changes since a beginning that was never counted */
    bool is_provisional;   /* counted here, and no neighbour has had the same */
    bool is_loss_accepted; /* lost records are given up; the rest is not counted yet (R64) */
    uint64_t copied_lsn; /* rows may be newer than the entries up to here: they were copied (R25) */
};

/* How many objects each bucket has in the rows here, as of `apply_emitted` (R46). */
struct cn_counts {
    uint64_t id;        /* what the rows of this copy name; 0: nobody has counted from the first */
    bool is_new;        /* no row of them has been written */
    bool is_complete;   /* `buckets` has all: what it has not has no objects */
    struct map buckets; /* bucket -> struct cn_count: at least those of batches under way */
    struct cn_count *changed; /* not in a row yet */
};

enum cn_tally_kind {
    CN_TALLY_EVEN,  /* the keys that the chain has after an even number of splits */
    CN_TALLY_ODD,   /* the keys that it has after an odd number */
    CN_TALLY_ALL,   /* all records, for a replica without counts */
    CN_TALLY_PARTS, /* the parts of open multipart uploads, which stored counts leave out */
    CN_TALLY_KINDS
};

/* Does this member have the rows that it has counted? (R40, R41) */
struct cn_proof {
    bool is_wanted;
    bool is_running;
    bool is_proven;       /* in this epoch, and since the neighbours' sums differed */
    bool is_rotten;       /* rows are missing here, or cannot be read */
    bool is_lossy;        /* ... of objects: what this member says of them may be wrong */
    bool is_disputed;     /* a neighbour's sum differs, or its rows are rotten */
    bool is_outdated;     /* the newest walk has missed something that a repair waits for or did */
    bool has_read_values; /* the walk that set `is_proven` has verified every chunk */
    bool needs_values;    /* chunks make it rotten: only a walk that reads them can end that */
    uint64_t again_us;    /* no walk begins before */
    uint64_t pause_us;    /* after the last one that found damage */
    uint64_t paused_us;   /* when that pause began */
    struct cn_changes changes; /* since the walk was asked for */
    struct cn_ranges ranges;   /* current sums, while the chain is copied from here */
};

/* The upper half of a chain's range as a chain of its own, before it is one (R50). */
struct cn_twin {
    struct cn_chain *half;
    uint64_t begun_lsn; /* chunks of entries up to this one may be in the old chain alone */
    bool is_swept;      /* what an earlier attempt has left is gone */
    unsigned step;      /* what is copied: the families before this one, and of it the keys up to */
    struct cn_key cursor;
    bool has_value;          /* chunks of the row at the cursor are being copied: */
    uint32_t value;          /* of so many uploads that it names all are there, */
    struct cn_key chunk;     /* and of the next one those before this key */
    struct content_sum seen; /* of all rows of the chain that were passed, the lower half's too */
    bool is_following;       /* the entry that is written is one of the upper half */
    bool is_whole;
    uint64_t whole_token; /* of the first batch that said so, 0: none yet */
    uint64_t token;       /* of the newest batch with something of it */
    uint64_t told;        /* hash that the masters were told, */
    uint64_t told_epoch;  /* and the frozen epoch in which */
    uint32_t failures;    /* of these epochs: as many ended without a split */
    uint64_t due_us;
    uint64_t batches;  /* written so far: its progress, for the masters */
    uint64_t again_us; /* not 0: rows were missing, and then it is begun anew */
};

/* At the head: the leases of the claims to its locks, in this epoch (R57). */
struct cn_claim_leases {
    struct map by_hash; /* struct cn_claim_lease */
    uint64_t due_us;    /* none of them needs a look before */
};

/* How far a head has looked through the locks, fences and ledgers of a chain. */
struct cn_sweep {
    struct cn_key cursor;
    uint64_t bytes;   /* of the histories so far */
    uint64_t largest; /* the bucket with the most of them */
    uint64_t largest_bytes;
};

/* Which history the copy of a chain on this disk belongs to (R62). */
struct cn_lineage {
    bool is_known;          /* false: the copy was last written before feature level 6 */
    uint64_t restart_epoch; /* the copy has nothing that this restart or an earlier one lost */
    uint32_t splits;        /* the copy has the keys that the chain had after this many splits */
};

struct cn_chain {
    uint32_t id;
    struct cn_row row;  /* newest active one */
    uint64_t row_token; /* of the batch that stores it */
    uint64_t epoch;     /* entered, or left by DECIDED: never goes back (R5) */
    enum cn_role role;
    bool has_served; /* in this incarnation */
    bool is_halted;
    const char *halt_why; /* static text, for the alarm */
    bool is_load_wanted;  /* named as a member, earlier batches still under way */
    bool is_log_kept;     /* left by DECIDED, and no row says yet who stays (R28) */

    bool is_on_disk; /* a state row exists or is being written */
    bool is_complete;
    bool is_syncing;
    bool is_state_dirty;
    bool is_reset_wanted; /* drop the pending rows in the next batch (R24) */
    bool is_undeletable;  /* rows of an old copy cannot be read (R44) */
    struct cn_twin *twin; /* NULL: none is being made of it here */
    bool is_half;         /* it is the twin of another chain, and no chain yet */
    uint32_t pruned;      /* splits after which no row of another chain's keys is left here (R50) */
    uint64_t pruned_epoch; /* in which this head has told the others so */
    uint32_t prune_tries;  /* walks that found none, while entries were applied */

    struct cn_lineage lineage;
    bool is_held_back;  /* the row gives this node a role, which waits for rescue.c (R62) */
    bool is_replaying;  /* rescue.c has loaded the log of this stale copy, to apply it */
    bool is_log_broken; /* that log could not be read to its end */

    struct cn_entry **ring; /* entry of lsn at lsn & (capacity - 1) */
    uint32_t ring_capacity;
    uint64_t generation; /* completions from before a reset are ignored (R3) */
    struct origin trimmed;
    struct origin settled;
    uint64_t settled_digest;
    uint64_t apply_emitted;
    uint64_t committed;
    uint64_t digest; /* at committed */
    uint64_t durable;
    uint64_t written;
    struct origin applied;
    struct cn_content content;
    struct cn_counts counts;
    struct cn_tally *tallies[CN_TALLY_KINDS]; /* owned or NULL (tally.h) */
    struct cn_proof proof;
    struct cn_bad_chunks bad;
    struct cn_lost_records lost;
    uint64_t hollow_lsn; /* entries up to here may lack their corrupt chunk: none is forwarded */
    uint64_t inherited;
    uint64_t predecessor_stable; /* learnt in this epoch (R7) */
    uint64_t uncommitted_bytes;
    uint64_t bytes; /* of all entries in memory */

    struct map sessions;        /* id -> struct cn_session */
    uint32_t sessions_accepted; /* count of accepted.exists */
    bool are_sessions_accepted; /* `accepted` states are maintained: the head */
    uint64_t token_floor;       /* at the head: chosen so far (D19) */
    uint64_t session_floor;     /* applied */
    uint64_t session_floor_accepted;
    uint64_t floor_check_beat; /* not 0: its reply shows whether the floor is too high (R63) */
    struct cn_claim_leases claim_leases;
    uint64_t sweep_us; /* at the head: when locks, history and fences are looked through next */
    struct cn_sweep *sweep; /* owned: one that is under way */
    uint64_t changed_lsn;   /* of the newest committed entry that a history has (R56) */

    struct cn_successor successor;
    struct cn_predecessor predecessor;
    struct cn_source source;
    struct cn_target target;
    bool mark_due;
    bool ack_due;
    bool resend_due;
    uint64_t quiet_beats; /* idle rounds since something was said */
    uint64_t push_us;     /* newer row sent to a stale peer */
    uint64_t ask_us;      /* row asked for */

    uint32_t stores_in_flight;
    struct list_node parked; /* struct cn_read */
    struct list_node active; /* in core->active while it has a role */
    struct list_node dirty;  /* in core->dirty while FLUSH has work */

    uint64_t report_version;
    uint64_t report_sent;
    uint64_t report_sent_beat;
    uint64_t report_acked;
};

struct cn_read {
    struct list_node node;
    uint64_t conn;
    struct wire_message message; /* copy */
};

/* A listing waits until what was committed at its arrival is settled in every chain (D2). */
struct cn_list {
    struct list_node node;
    uint64_t conn;
    struct wire_message message; /* LIST or PARTS_LIST */
    const struct wire_chain_at *chains;
    uint32_t chains_count;
    struct wire_chain_at one; /* the chain of a PARTS_LIST */
    uint64_t *targets;        /* lsn for each chain */
};

struct cn_store_chain {
    struct cn_chain *chain;
    uint64_t generation;
    uint64_t written;
    uint64_t apply_emitted;
    uint64_t sync_number; /* range in this batch, 0 = none */
};

struct cn_store {
    uint64_t token;
    uint64_t since_us; /* handed to the driver */
    bool is_sync;
    bool has_map;
    uint64_t founding; /* remembered when it is stored */
    struct cn_store_chain *chains;
    uint32_t count;
    uint32_t capacity;
};

struct cn_peer {
    uint32_t node;
    uint64_t incarnation;
    uint8_t *address;
    size_t address_length;
    bool is_alive; /* as the masters say */
    bool is_wanted;
    bool is_announced;
    bool is_up;
    bool is_refused;
};

struct cn_bucket {
    uint64_t bucket;
    uint8_t state;
    uint8_t versioning; /* enum wire_versioning */
    bool has_object_lock;
    uint8_t retention; /* mode of the default (R54) */
    uint32_t retention_days;
    uint64_t history; /* not 0: it is kept (R56) */
    uint8_t name_length;
    uint8_t name[BOUND_BUCKET_NAME_MAX]; /* an id has one name for good */
};

/* What a chain has of a bucket that a quota concerns (R51). */
struct cn_usage {
    uint64_t epoch;       /* in which it was read last */
    struct cn_amount now; /* as of apply_emitted */
    bool is_current;      /* no record has changed since `now` was read */
    struct cn_amount told;
    struct cn_amount counted; /* what the masters' figure of the room includes */
    uint64_t told_beat;       /* with this heartbeat, 0: and the answer has come */
    uint8_t flags;            /* WIRE_USAGE_*: why these amounts are not exact */
    bool has_parts;           /* the amounts include the parts of open uploads */
    bool is_told;
};

/* What is left of a bucket's quotas, as the leading master said last. */
struct cn_quota {
    struct list_node stale; /* in core->quotas.stale: there may be something to tell */
    bool is_stale;
    uint64_t bucket;
    uint64_t term;             /* of the leader that named it last */
    struct cn_amount room;     /* after what was `counted` */
    uint8_t flags;             /* WIRE_ROOM_*; without KNOWN there is no limit yet */
    struct map usages;         /* chain -> struct cn_usage */
    uint32_t missing;          /* chains whose usage the leader did not know in its last reply */
    struct cn_amount withheld; /* estimate of their usage; `room` is less by so much */
    bool was_complete;         /* some reply has covered all chains */
    uint64_t hold_until_us;    /* until such a reply, additions wait this long; 0: none came yet */
};

/* An update that there is no room for, as far as is known: asked again when the masters have said
 * what others have deleted meanwhile. */
struct cn_quota_wait {
    struct list_node node; /* in core->quotas.waits: the oldest first */
    uint64_t conn;
    struct wire_message message; /* copy */
    uint64_t since_us;
    uint64_t beat; /* whose answer is awaited, 0: none yet */
};

struct cn_quotas {
    struct map buckets; /* bucket -> struct cn_quota */
    struct list_node stale;
    uint64_t term;
    uint64_t heard;     /* all changes of that leader up to this one */
    uint64_t used;      /* and what was told by then is told up to this one */
    uint64_t replied;   /* the newest heartbeat that a leader has answered */
    bool has_more;      /* than the last heartbeat had room for, or could tell */
    bool are_heads_new; /* of chains: what they have was told by others */
    bool has_leftovers; /* of a former leader */
    struct list_node waits;
    uint32_t waits_count;
    bool is_answer_due; /* of the update that is being decided: it has waited */
};

struct cn_purge {
    struct list_node node;
    uint32_t chain;
    struct id128 upload;
    uint64_t lsn; /* of the entry that gave the chunks away */
    uint64_t due_us;
};

/* The copy of a chain that was left and that is being deleted (R44). */
struct cn_old_copy {
    uint32_t asked; /* the masters were asked for this one last */
    uint32_t chain;
    bool is_given_up; /* by the masters; false: none is */
    bool is_marked;   /* as half a copy, on disk */
    unsigned step;    /* cn_sync_family */
    struct cn_key cursor;
    uint64_t due_us;
};

/* The rows of a chain that went to another one when it was split (R50). */
struct cn_prune {
    uint32_t chain;
    uint64_t epoch; /* 0: no chain is being looked through */
    unsigned step;
    struct cn_key cursor;
    bool has_found;
    uint64_t due_us;
    uint64_t begun_lsn; /* what the walk began with is in the store up to here */
    uint64_t seen;      /* rows that the content sum has too */
};

/* The background scans that count objects (tally.h). One chain is scanned at a time. */
struct cn_recount {
    struct cn_chain *chain; /* NULL: no scan is running */
    uint64_t step_us;       /* when it reads its next records */
    uint64_t plan_us;       /* when all chains are checked for work again */
};

/* The one stale copy that is being split, set aside or discarded (R62). */
struct cn_rescue_job {
    enum { CN_JOB_NONE, CN_JOB_SPLIT, CN_JOB_SET_ASIDE, CN_JOB_DISCARD } kind;
    enum {
        CN_JOB_BEGIN,
        CN_JOB_DELETE,
        CN_JOB_RECORDS,
        CN_JOB_CHUNKS,
        CN_JOB_END,
        CN_JOB_DONE
    } phase;
    uint32_t from;           /* the chain whose records are read */
    uint32_t to;             /* the chain or set-aside copy that is written */
    uint32_t splits;         /* SPLIT: of `to` when the job began */
    bool is_incomplete;      /* some records or chunks were missing or unreadable */
    struct content_sum seen; /* SPLIT: of all records of `from` that were read */
    unsigned step;           /* index in the order of families */
    struct cn_key cursor;    /* the first key that the phase has not finished */
    uint32_t upload; /* CHUNKS: this many uploads of the record at the cursor are finished */
    uint32_t chunk;  /* CHUNKS: the next chunk of the next upload */
    uint64_t token;  /* the job goes on when this batch is stored */
    uint64_t due_us;
};

struct cn_rescue {
    struct cn_rescue_job job;
    struct map set_aside; /* number -> struct cn_set_aside */
    bool is_look_due;     /* a row or a stale copy has changed */
    bool has_dirty;       /* the record of some set-aside copy has to be written */
    uint32_t waiting;     /* stale copies that will be set aside */
};

struct cn_upload_watch {
    struct cn_upload_watch *next; /* same hash */
    uint32_t chain;
    struct id128 upload;
    uint64_t lsn;
    uint64_t since_us;
    uint64_t round;
};

struct cn_arena;

struct cn_core {
    struct cn_options options;
    uint8_t *strings; /* copies of address and zone */
    struct kv kv;
    uint64_t content_seed;
    struct prng prng;
    bool is_dead; /* a HALT was emitted */
    uint64_t now_us;
    uint64_t wall_ms;
    struct cn_effects *effects; /* of the running step */
    struct cn_arena *arena;     /* what emitted messages point at; emptied by the next step */
    struct cn_entry *dead;      /* entries freed by the next step */

    struct map chains; /* id -> struct cn_chain */
    struct list_node active;
    struct list_node dirty;
    struct map keys[CN_INDEX_COUNT]; /* hash -> newest struct cn_entry */
    uint64_t bytes;                  /* of all entries in memory */

    struct map peers;
    bool are_peers_stale;
    struct map buckets;
    uint32_t buckets_deleting;
    uint64_t map_version; /* installed */
    uint64_t map_version_reported;
    struct wire_message *pages; /* of a CONFIG that is not complete yet */
    uint32_t pages_count;
    struct kv_batch *map_batch; /* what changed in the stored map; NULL: nothing (stored_map.h) */
    bool is_map_wanted;         /* on the disk, at once */
    uint64_t map_due_us;        /* else it goes with the next batch, or at this time */
    uint64_t stored_map;        /* its version */
    uint64_t founding;          /* number of the masters that are obeyed (R47) */
    uint64_t founding_stored;
    uint32_t stored_level;   /* the highest feature level that this node was ever told */
    uint64_t summary_digest; /* of the level and summary that this process stored; 0: none yet */

    struct cn_store stores[CN_STORES_MAX]; /* oldest first */
    uint32_t stores_count;
    uint64_t next_token;
    uint64_t stored_token; /* of the newest batch that is stored */
    uint64_t synced_token; /* of the newest one that was synced */

    bool is_reading;        /* a copy has more to read at once */
    uint32_t proofs_wanted; /* chains that wait for a walk of the driver */
    bool is_proof_running;
    uint64_t proof_token;
    struct cn_repair repair;
    uint32_t updated_chain; /* the chain whose update was last decided or applied */

    uint64_t time_ms;       /* committed (R55); 0: not heard */
    uint64_t clock_ms;      /* of the masters, */
    uint64_t clock_us;      /* when the heartbeat left whose answer told both */
    uint32_t claims_count;  /* with a lease here */
    struct list_node polls; /* requests for changes that wait */
    uint32_t polls_count;
    uint32_t polls_left;   /* so many at the front still wait for their look */
    uint64_t polls_due_us; /* none of them needs a look before */

    struct list_node lists;
    uint32_t parked_count;
    struct list_node purges; /* in the order they fall due */
    struct cn_old_copy old_copy;
    uint32_t chain_count;       /* of the installed map */
    uint32_t chains_founded;    /* 0: none was ever split */
    uint32_t chains_wanted;     /* 0: none is to be split */
    struct cn_chain *splitting; /* the one that has a twin */
    struct cn_prune prune;
    struct cn_recount recount;
    struct cn_rescue rescue;
    struct map upload_watches;
    uint32_t upload_watches_count;
    uint64_t upload_round;

    bool is_full;
    uint64_t space_total;
    uint64_t space_free;
    uint64_t data_bytes;
    uint64_t disk_done_us;  /* the last synced batch was stored then, 0: none yet */
    uint64_t disk_batch_us; /* what such a batch takes */

    uint64_t beat;
    uint64_t beat_sent_us[CN_BEATS];
    uint64_t challenge; /* highest of a master: each heartbeat echoes it */
    uint32_t features;  /* highest level that a master said is switched on (base/features.h) */
    bool is_full_report_wanted;
    bool is_beat_wanted;
    uint64_t lease_until_us; /* granted under a map that is installed */
    uint64_t lease_waiting_until_us;
    uint64_t lease_waiting_map;
    uint64_t next_beat_us;
    uint64_t last_beat_us;
    uint64_t next_idle_us;
    uint64_t next_uploads_us;
    uint64_t sync_counter;
    uint64_t counts_begun;
    uint64_t next_session;      /* the masters have issued only lower ids (R63); 0: unknown */
    uint64_t next_session_beat; /* the heartbeat whose reply said so */
    struct cn_quotas quotas;
    uint64_t dropped; /* messages refused as malformed or out of place */
};

/* An update that a head may take. */
struct cn_admission {
    uint64_t conn;
    uint64_t request;
    uint64_t epoch;
    uint64_t map_version;
    struct wire_forward f; /* being filled */
    uint8_t condition;
    struct origin match;
    struct origin seen;                 /* of the version `match`: its `version`; none: any */
    bool if_older;                      /* only while `match` is not the newest version */
    uint64_t mtime_ms;                  /* 0: now */
    struct buf *payload;                /* borrowed */
    const struct wire_message *message; /* that it came with, NULL: it cannot wait */
    struct cn_amount adds;
    uint8_t new_version;    /* WIRE_VERSION_*; 0, or the entry makes one that gets its id from it */
    uint8_t change;         /* enum wire_change_kind: what watchers are told if it succeeds */
    uint8_t cause;          /* enum wire_change_cause: recorded with that change */
    struct slice lock;      /* not empty: only while it is held */
    struct origin fence;    /* with this token (R57) */
    uint64_t session_owner; /* who sent it (R63) */
    bool has_corrupt_value; /* it would copy a stored value that fails its checksum */
};

struct cn_object_state {
    bool exists;
    struct origin version;
    uint64_t size;
    uint64_t checksum;
    uint64_t mtime_ms;
    struct id128 upload;
    uint32_t chunk_count;
    uint32_t chunk_bytes;
    uint32_t part_count;
    struct id128 multi;
    uint8_t kind;       /* CN_VERSION_*; 0: in a bucket without versions */
    struct origin made; /* kind not 0: by this entry */
    uint8_t protection; /* WIRE_PROTECT_* (R54) */
    uint64_t retain_ms;
    struct slice meta;   /* in the entry that it was read from, or in `row` */
    struct buf *payload; /* owned: inline value or manifest */
    struct buf *row;     /* owned or NULL */
};

struct cn_upload_state {
    bool is_open;
    bool is_published; /* by an update in memory */
    uint64_t bucket;
    struct slice key;
    uint32_t count;
    uint32_t chunk_bytes;
    uint64_t bytes;
    uint64_t lsn;
    struct buf *backing; /* owned: key may point into it */
};

#endif
