/* Inside the chain node's core: the state of a node and of each of its chains that all floors
 * share.
 *
 * Not an interface: only files of the core include it. What a higher floor adds is in the structs.h
 * of its folder (see CN_CORE_FLOOR). Positions of a chain, always in this order
 * (cn_core_check asserts it):
 *
 *   trimmed <= settled <= apply_emitted <= committed <= durable <= written <= applied
 *
 * Entries in (trimmed, applied] are in memory. `settled` is what the store reported applied to the
 * objects family; `written` has left in a batch; `durable` was reported stored. A serving member
 * trims up to settled; the tail keeps more while its joiner may need it again (R21). */
#ifndef CATENA_CHAINNODE_CORE_CN_INTERNAL_H
#define CATENA_CHAINNODE_CORE_CN_INTERNAL_H

#include "base/blocked_keys.h"
#include "base/contract.h"
#include "base/list.h"
#include "base/map.h"
#include "base/planted.h"
#include "base/prng.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/types/changes.h"
#include "chainnode/core/types/cluster.h"
#include "chainnode/core/types/cn_rows.h"
#include "chainnode/core/types/log_entry.h"
#include "chainnode/core/types/neighbours.h"
#include "chainnode/core/types/soundness.h"
#include "chainnode/core/types/txn.h"
#include "wire/proof.h"

struct cn_chain_coding {
    struct cn_coding_head *head; /* owned; only at a head, and only for one epoch */
    uint64_t changed_lsn;        /* of the last applied entry that changed a coding record */
    bool has_unqueued;           /* lost records may have kept objects out of the queue (R97) */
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

    struct cn_trust trust;
    bool was_member;    /* the row before this one named this node, in whichever incarnation */
    bool is_held_back;  /* the row gives this node a role, which waits for rescue.c (R62) */
    bool is_blocked;    /* corruption or a full disk stops the work that any role would wait for */
    bool is_replaying;  /* rescue.c has loaded the log of this stale copy, to apply it */
    bool is_log_broken; /* that log could not be read to its end */

    struct cn_entry **ring; /* entry of lsn at lsn & (capacity - 1) */
    uint32_t ring_capacity;
    uint64_t generation; /* completions from before a reset are ignored (R3) */
    struct origin trimmed;
    struct origin settled;
    uint64_t settled_digest;
    uint64_t apply_emitted;
    uint64_t takeover_lsn; /* of the last restore that this process has applied (R177) */
    uint64_t committed;
    uint64_t digest; /* at committed */
    uint64_t durable;
    uint64_t written;
    struct origin applied;
    struct cn_content content;
    struct cn_proof proof;
    struct cn_lost_records lost;
    struct cn_block_wait block_wait;
    struct cn_losses losses;
    struct cn_loss_lsns loss_lsns;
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
    struct cn_chain_txns txns;
    struct cn_chain_coding coding;
    uint64_t sweep_us; /* at the head: when locks, history and fences are looked through next */
    struct cn_sweep *sweep; /* owned: one that is under way */
    uint64_t upload_round;  /* at the head: the last round that has looked for abandoned uploads */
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

/* The batch that a background job writes into (jobs.h), and what the job says about its writes. */
struct cn_job_batch {
    struct kv_batch *batch;
    uint64_t token;         /* the number of the batch */
    bool needs_sync;        /* set by the job if the batch must be synced */
    struct cn_chain *chain; /* set by the job if this chain must learn when the batch is stored */
};

struct cn_arena;

struct cn_core {
    struct cn_options options;
    uint8_t *strings; /* copies of address and zone */
    struct kv kv;
    enum err read_failure;  /* of a read of `kv`: the node halts at the end of the step (R132) */
    const bool *has_missed; /* not NULL while a GET is tried: `kv` then answers only from memory */
    struct kv whole_kv;     /* the store itself, meanwhile */
    uint64_t content_seed;
    struct prng prng;
    bool is_dead; /* a HALT was emitted */
    uint64_t now_us;
    uint64_t wall_ms;
    struct cn_effects *effects; /* of the running step */
    struct cn_arena *arena;     /* what emitted messages point at; emptied by the next step */
    struct cn_entry *dead;      /* entries freed by the next step */

    struct map chains;  /* id -> struct cn_chain */
    size_t chain_bytes; /* of a chain with the parts of all floors */
    struct list_node active;
    struct list_node dirty;
    struct map keys[CN_INDEX_COUNT]; /* hash -> newest struct cn_entry */
    uint64_t bytes;                  /* of all entries in memory */

    struct cn_write_window write_window;
    uint64_t behind_us;     /* when any connection was last behind (state/link.h); 0: never */
    uint64_t backlog_us;    /* the latest cn_peer.backlog_us */
    uint64_t narrow_us;     /* when a background transfer last found the links slow; 0: never */
    uint64_t rest_until_us; /* no background transfer starts before */
    uint64_t client_us;     /* when a client's request or update last arrived */
    struct map peers;
    bool are_peers_stale;
    struct map buckets;
    uint32_t buckets_deleting;
    uint64_t map_version; /* installed */
    uint64_t map_version_reported;
    struct wire_message *pages; /* of a CONFIG that is not complete yet */
    uint32_t pages_count;
    uint32_t pages_entries;     /* what they count towards the limit on a map's size */
    struct kv_batch *map_batch; /* what changed in the stored map; NULL: nothing (stored_map.h) */
    bool is_map_wanted;         /* on the disk, at once */
    uint64_t map_due_us;        /* else it goes with the next batch, or at this time */
    uint64_t stored_map;        /* its version */
    uint64_t synced_map;        /* the version that is known to be on the disk */
    uint64_t map_at_start;      /* the version of the stored map that this process found */
    uint64_t founding;          /* number of the masters that are obeyed (R47) */
    uint64_t founding_stored;
    uint64_t term_id;        /* of `stored_map` (R152); 0: it has none */
    bool is_diverged;        /* the masters were rolled back: nothing is obeyed (R153) */
    uint32_t stored_level;   /* the highest feature level that this node was ever told */
    uint64_t summary_digest; /* of the level and summary that this process stored; 0: none yet */

    uint64_t next_token;
    uint64_t stored_token; /* of the newest batch that is stored */
    uint64_t synced_token; /* of the newest one that was synced */

    bool is_reading;        /* a copy or a listing has more to read at once */
    uint32_t proofs_wanted; /* chains that wait for a walk of the driver */
    bool is_proof_running;
    uint64_t proof_token;
    uint32_t updated_chain; /* the chain whose update was last decided or applied */
    bool may_skip;          /* the entry that is being applied takes a corrupt record for absent */
    bool has_skipped;       /* and it has met one */

    uint64_t time_ms;    /* committed (R55); 0: not heard */
    uint64_t running_ms; /* the leader would commit this time, at least time_ms (R128) */
    uint64_t awaited_ms; /* a request waits for the committed time to reach this date */
    uint64_t clock_ms;   /* of the masters, */
    uint64_t clock_us;   /* when the heartbeat left whose answer told both */

    uint64_t polls_due_us; /* no waiting request for changes needs a look before */
    uint64_t probes_begun; /* the last id of a probe of a count (integrity/counts.h) */
    uint32_t parked_count;
    struct list_node purges;      /* in the order they fall due */
    struct list_node held_purges; /* struct cn_purge: due, but the upload is coded (R99) */
    uint32_t chain_count;         /* of the installed map */
    uint32_t chains_founded;      /* 0: none was ever split */
    uint32_t chains_wanted;       /* 0: none is to be split */
    struct cn_chain *splitting;   /* the one that has a twin */

    bool is_full;
    uint8_t spare;         /* with is_full: enum wire_spare */
    uint32_t disk_wait_us; /* as in the latest STORED event */
    bool may_join_commit;  /* since the last batch, a chunk has arrived or a commit has ended */

    uint64_t beat;
    uint64_t challenge; /* highest of a master: each heartbeat echoes it */
    uint32_t features;  /* highest level that a master said is switched on (base/features.h) */
    bool is_beat_wanted;
    uint64_t lease_until_us; /* granted under a map that is installed */
    uint64_t lease_waiting_until_us;
    uint64_t lease_waiting_map;
    uint64_t next_idle_us;
    uint64_t next_uploads_us;
    uint64_t sync_counter;
    uint64_t resyncs[WIRE_RESYNC_REASON_COUNT];
    uint64_t key_log_bytes;
    uint64_t counts_begun;
    uint64_t next_session;      /* the masters have issued only lower ids (R63); 0: unknown */
    uint64_t next_session_beat; /* the heartbeat whose reply said so */
    struct cn_groups groups;
    struct cn_holder *holder; /* owned; NULL until the node knows of a group or a slot */
    struct cn_coder *coder;   /* owned; NULL until this node meets erasure coding */
    struct cn_txns txns;
    struct cn_hold holds[BOUND_SNAPSHOT_HOLDS];
    uint32_t holds_count;
    uint64_t dropped; /* messages refused as malformed or out of place */
};

/* A node is one allocation, and so is a chain. Each floor's struct begins with that of the floor
 * below, so its members lie at constant offsets from `core` or `chain`, and only a file that
 * includes the floor's structs.h can reach them. These convert the pointer and keep its const. */
#define CN_CORE_FLOOR(floor, core)                                                                 \
    _Generic((core), struct cn_core *: (struct cn_core_##floor *)(core), const struct cn_core *: (const struct cn_core_##floor *)(core))
#define CN_CHAIN_FLOOR(floor, chain)                                                               \
    _Generic((chain), struct cn_chain *: (struct cn_chain_##floor *)(chain), const struct cn_chain *: (const struct cn_chain_##floor *)(chain))

/* Handles a client's request. Code that has made one wait passes it here again. */
typedef void cn_client_receiver(struct cn_core *core, const struct cn_event *event);

#endif
