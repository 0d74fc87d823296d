/* struct cm_core: the replicated state, and beside it what this master has learnt or plans as
 * the leader. Every function of leader/ and above takes it. Each group of fields names the file
 * that maintains it.
 *
 * Unless a field says otherwise, the leader's part is forgotten when leadership changes. The
 * parts of status/ and admin/ are incomplete types here, so that leader/ cannot use them.
 * Internal to config_master/core. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_CONTEXT_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_CONTEXT_H

#include "base/map.h"
#include "base/prng.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/cm_state.h"
#include "placement/placement.h"

struct cm_absences;
struct cm_admin;
struct cm_chain_book;
struct cm_coding;
struct cm_quota_owner;
struct cm_status;

enum {
    CM_WATCHES = 4096,
    CM_ACCUSATIONS = 4096,
    CM_SWAPS = 4,  /* chains that change their order at the same time */
    CM_MOVES = 32, /* chains that exchange a member at the same time */
    CM_MOVES_PLANNED = 64,
};

/* `from` hears nothing from `to`, its neighbour in a chain (cases 14 and 15). */
struct cm_accusation {
    uint32_t from;
    uint32_t to;
    uint64_t first_us;
    uint64_t last_us;
    bool may_be_load; /* the cluster was loaded at some time since it began (R118) */
};

/* What the strikes against a link are worth: they are replicated, their age is not (R35). */
struct cm_link_evidence {
    uint32_t weight;    /* strikes that count: of this term, or one for all before */
    uint64_t learnt_us; /* when the last one was seen */
};

/* A chain whose members change roles: frozen, drained, permuted (R36). */
struct cm_swap {
    uint32_t chain;
    uint32_t order[BOUND_CHAIN_MEMBERS]; /* wanted, head first */
    uint32_t order_count;
    uint64_t since_us;
};

/* A chain that is to exchange a member. */
struct cm_move {
    uint32_t chain;
    uint32_t from;
    uint32_t to;
};

/* Moves, as far as they are not in the log (D31). */
struct cm_moves {
    bool is_due; /* something has changed: there may be something to move */
    uint64_t look_us;
    uint64_t calm_since_us;                /* no node came or went since */
    struct pl_step plan[CM_MOVES_PLANNED]; /* to be begun, in this order */
    uint32_t plan_count;
    struct cm_move ordered[CM_MOVES]; /* told to the planner */
    uint32_t ordered_count;
    uint32_t under_way;    /* chains with a leaver */
    uint32_t left;         /* chains that are to move after those */
    uint32_t done;         /* since begun_us */
    uint64_t begun_us;     /* 0: nothing moves */
    const char *waits_for; /* why nothing is begun, for people; NULL: nothing keeps it */
    bool is_drain_blocked; /* a drained node has replicas that no other node can take */
};

struct cm_watch {
    uint64_t conn;
    uint64_t request;
    uint64_t have_version;
    uint64_t deadline_us;
};

/* A master that is to be added and has not caught up. */
struct cm_joining {
    uint64_t id; /* of the MASTERS_CHANGE, 0: none */
    uint32_t master;
    uint64_t since_us;
    char address[BOUND_ADDRESS_BYTES + 1];
};

/* What the leader knows of quotas (R51, quotas.c). */
struct cm_quotas {
    struct map books;              /* bucket -> struct cm_quota_book: those that a quota concerns */
    struct list_node order;        /* the same, by their last change */
    uint64_t changes;              /* of any room */
    uint64_t state_changes;        /* quotas_changes of the state that the books were made from */
    uint32_t unknown;              /* books to which some node has not told what it has */
    bool is_due;                   /* somebody told something new */
    uint64_t due_us;               /* it is not looked at before */
    struct cm_quota_owner *owners; /* access keys with a quota, by id */
    uint32_t owner_count;
};

/* A planned stop, as far as it is not in the log (R49, stop.c). */
struct cm_stop_book {
    bool is_ordered; /* this leader was asked for it; else it is a former one's */
    uint64_t
        since_us; /* chains are being drained since then; 0: they are not, or for a former one */
    uint64_t ends_us; /* when this leader ends a host's stop (R166); 0: not set yet */
    uint64_t look_us;
    uint64_t proposal; /* id of a change of the state, 0: none. Nothing is planned meanwhile */
};

/* The chain that is being split, as far as it is not in the log (R50, split.c). */
struct cm_split_book {
    uint64_t begun_us;   /* this leader looks on since then */
    uint32_t done;       /* splits since */
    uint64_t frozen_us;  /* the chain is frozen to be split since then; 0: it is not */
    bool is_ended;       /* ... for too long: it is to be unfrozen */
    uint64_t again_us;   /* not tried again before, 0: now */
    uint32_t failures;   /* of this chain */
    uint32_t extensions; /* how often the time limit of a freeze has doubled in this split */
    bool awaits_repair;  /* at the last tick, the chain waited for the repair of corrupt chunks */
};

/* How the committed time is advanced (R55, committed_time.c). */
struct cm_time_book {
    struct cm_clocks clocks; /* of the step under way */
    uint64_t applied_ms;     /* the committed time as this master has applied it */
    uint64_t applied_us;     /* when this master applied it */
    uint64_t running_ms;     /* the leader may commit this time; never below the committed one */
    uint64_t counted_us;     /* what has passed up to then is in running_ms */
    uint64_t inherited_ms;   /* passed between applied_us and the election, and not counted yet */
    uint64_t proposed_ms;    /* of this leader's last proposal */
    uint64_t proposal;       /* id, 0: none */
    uint64_t lag_ms;  /* of running_ms behind the clocks at the last tick; UINT64_MAX: not known */
    uint64_t jump_ms; /* the part of the lag that arose under a leader (R218) */
};

/* A snapshot that is being taken (R93, snapshots/holds.c). */
struct cm_hold {
    uint64_t snapshot;
    uint64_t deadline_us;
    uint64_t proposal;  /* id of the proposal of its end, 0: none */
    struct map reports; /* node id -> that node's latest report of its cuts */
};

/* How far the schedules of snapshots have been run (R95, snapshots/scheduler.c). */
struct cm_scheduler {
    uint64_t pass_us;     /* when the next pass over the buckets begins */
    uint32_t next_bucket; /* position in cm_state.buckets */
    struct map waiters;   /* by bucket id: those with a snapshot that is due */
};

/* What ties this leader to the masters' history (R152, R153, timeline.c). */
struct cm_timeline {
    bool is_elected;   /* Raft made this master the leader; it acts as one unless rolled back */
    uint64_t term_id;  /* that its commands carry; 0: the next command gets a new one */
    uint64_t heard_us; /* when a node was last heard; 0: not since the id was drawn in silence */
    uint64_t proposal; /* id of the proposal to declare the masters rolled back, 0: none */
};

/* Changes of the list of retired copies on their way to the log, and removed disks (retired/). */
struct cm_retired_book {
    struct codec changes;     /* for the next proposal */
    uint64_t proposal;        /* id, 0: none */
    uint64_t surveyed_us;     /* when the next two fields were computed; 0: never */
    uint64_t needed_since_us; /* some data has needed a repair since then (R148); 0: none does */
    bool may_need_donors;     /* some does, or reports are missing */
};

struct cm_core {
    struct cm_options options;
    struct prng prng;
    struct cm_state *state;
    struct cm_status *status; /* status/context.h */
    struct cm_admin *admin;   /* admin/context.h */
    struct cm_coding *coding; /* coding/context.h */

    /* The current step (core.c). */
    struct cm_effects *effects;
    uint64_t now_us;
    uint64_t lease_until_us;
    uint64_t last_step_us;
    uint64_t last_tick_us;
    bool is_halted;

    /* This master's role, its peers and its connections (core.c). */
    bool is_leader;
    uint32_t leader;
    uint64_t term;
    uint64_t since_us;   /* when this master became the leader */
    uint32_t challenges; /* of this term, see cm_challenge_new() */
    uint64_t next_id;    /* of proposals and reads: never reused */
    struct wire_master_info masters[BOUND_MASTERS];
    char master_addresses[BOUND_MASTERS][BOUND_ADDRESS_BYTES + 1];
    struct cm_master_store master_stores[BOUND_MASTERS];
    uint32_t masters_count;
    uint32_t masters_scrub_order; /* set by SCRUB */
    struct cm_joining joining;    /* set by MASTER_ADD */
    struct map conns;             /* conn -> struct cm_conn; kept across terms */

    /* Nodes (live.c, detector.c, rescue.c). */
    struct map lives;        /* node id -> struct cm_live; see cm_detector_reset() */
    uint64_t grace_until_us; /* silence is not judged before (case 34) */
    bool nodes_dirty;        /* a verdict differs from the published node state */
    struct map stale_copies; /* node << 32 | chain -> how far that copy goes */

    uint64_t forget_due_us; /* obeyed deletion records are not looked for before (obedience.c) */

    /* Links (links.c). */
    struct cm_accusation accusations[CM_ACCUSATIONS];
    uint32_t accusation_count;
    uint64_t loaded_until_us; /* the cluster counts as loaded until then (R118) */
    struct cm_link_evidence link_evidence[CM_BAD_LINKS]; /* of state->bad_links */

    /* Disks (disks.c). */
    uint64_t disk_doubt_us; /* a disk is heard to hang: others are asked for their own until then */
    uint64_t disk_proof_us; /* what they stored before this proves nothing */
    uint64_t disk_usual_us; /* what a batch takes on half of the disks at most */

    /* Disk space (space.c). */
    uint64_t chain_bytes; /* mean size of a replica, as of the latest cm_space_count() */
    uint64_t space_due_us;
    uint64_t space_digest; /* of the limits that moves were last planned with */

    /* Chains (books.c, absences.c). */
    struct cm_chain_book *books; /* [state->chain_capacity] */
    uint32_t book_count;
    struct cm_absences *absences; /* [state->chain_capacity]; kept across terms */
    uint32_t absence_count;

    /* The planner's queue (replan.c), and its proposals (planner.c). */
    uint32_t *dirty; /* the queued chains; [state->chain_capacity] */
    uint32_t dirty_count;
    bool short_due;        /* short chains are queued at the end of the step */
    bool room_due;         /* the same, but only because a node may have room for a copy now */
    uint64_t plan_wake_us; /* some chain waits for this instant; UINT64_MAX: none */
    uint32_t inflight;     /* proposals whose outcome is not known yet */

    /* Changes of order (swap.c). */
    struct pl_step *swap_plan; /* those that are still to be made, or NULL */
    uint32_t swap_plan_count;
    uint32_t swap_plan_next;
    struct cm_swap swaps[CM_SWAPS];
    uint32_t swap_count;
    uint32_t swap_failures;  /* frozen chains that did not drain, since the last one that did */
    uint64_t quiet_since_us; /* nothing but swaps has changed since */

    /* Commit watermarks (R34, marks.c). */
    uint64_t marks_due_us;   /* they are not proposed again before */
    uint32_t marks_next;     /* chain to begin with */
    uint64_t marks_proposal; /* id, 0: none */

    /* The feature level (features.c). */
    uint64_t features_since_us; /* everybody knows more than is switched on, 0: not so */
    uint64_t features_proposal; /* id, 0: none */
    uint64_t founded_us;        /* this leader saw the chains being created, 0: it did not */

    /* Maps for nodes and watchers (publish.c); kept across terms. */
    struct cm_watch watches[CM_WATCHES];
    uint32_t watch_count;
    uint64_t watch_due_us; /* some parked watch is due then */
    bool streams_open;
    bool push_due;

    /* Parts with a struct of their own. */
    struct cm_moves moves;
    struct cm_stop_book stop;
    struct cm_split_book split;
    struct cm_quotas quotas;
    struct cm_time_book time;
    struct cm_retired_book retired;
    struct cm_timeline timeline;
    struct cm_hold holds[BOUND_SNAPSHOT_HOLDS];
    uint32_t hold_count;
    struct map snapshot_losses; /* node id -> its last report (snapshots/losses.h) */
    struct cm_scheduler scheduler;
};

/* Clock drift allowed for: the longest that `us` on another machine's clock can last on ours. */
uint64_t cm_with_drift(const struct cm_core *core, uint64_t us);
/* A number that nobody has seen: who echoes it has heard from this leader since, and so was alive.
 * A heartbeat's arrival shows less: it may have been under way for long. */
uint64_t cm_challenge_new(struct cm_core *core);

#endif
