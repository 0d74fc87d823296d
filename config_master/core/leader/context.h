/* The core's inside: the replicated state, and the leader's own books beside it.
 *
 * Everything here but `state`, the obituaries and when members left is forgotten when leadership
 * changes. The parts:
 * detector.c (who is alive), beat.c (heartbeats, registration, leases), planner.c (facts ->
 * chain_plan -> commands), publish.c (maps to nodes and watchers), admin.c and op_*.c
 * (administrative requests), core.c (events). Internal to config_master/core. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_CONTEXT_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_CONTEXT_H

#include "base/map.h"
#include "base/prng.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/leader/committed_time.h"
#include "config_master/core/leader/node_start.h"
#include "config_master/core/leader/split.h"
#include "config_master/core/leader/stop.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/trust.h"
#include "config_master/core/status/jobs.h"
#include "placement/placement.h"

enum {
    CM_WATCHES = 4096,
    CM_REQUESTS = 1024,
    CM_ORDERS = 8,
    CM_ACCUSATIONS = 4096,
    CM_PAGE_ROWS = 512,
    CM_PAGE_NODES = 256,
    CM_PAGE_BUCKETS = 512,
    CM_PAGES_PER_STEP = 32,
    CM_KEYS_PAGE_BYTES = 524288, /* of access keys in one reply */
    CM_SEEN = BOUND_CHAIN_MEMBERS + 2,
    CM_SWAPS = 4,  /* chains that change their order at the same time */
    CM_MOVES = 32, /* chains that exchange a member at the same time */
    CM_MOVES_PLANNED = 64,
    CM_MOVES_AWAY_US = 300000000, /* so long nothing is evened out without a node that is away */
};

/* Another process that claims a node's id while the known one may live. */
struct cm_pretender {
    uint64_t incarnation; /* 0: none */
    struct uuid disk;
    uint64_t last_us;
    uint64_t challenge; /* new when this one was first heard */
    bool is_refused;    /* told so */
};

/* What the leader knows about one node. */
struct text;

/* What a node's heartbeats say about its disk (disks.c). */
struct cm_disk {
    uint64_t since_us;      /* the oldest thing that waits for it has waited since then, 0: none */
    uint64_t wait_us;       /* so long, as it said last */
    uint64_t done_us;       /* it stored something then, 0: nobody knows */
    uint64_t well_since_us; /* nothing has waited for long since then */
    uint64_t batch_us;      /* what a batch takes lately, 0: there was none */
    uint64_t slow_since_us; /* far slower than those of the others since then, 0: it is not */
};

struct cm_live {
    uint32_t node;
    uint64_t obituary;           /* this incarnation is proven dead; kept across terms (R29) */
    uint64_t incarnation;        /* that beats */
    uint64_t conn;               /* 0: none */
    uint64_t beat_us;            /* newest heartbeat in this term, 0: none */
    uint64_t wait_us;            /* the longest between two of them lately; fades */
    uint64_t lease_end_us;       /* no lease of that incarnation can be valid after this */
    uint64_t older_lease_end_us; /* the same for all older ones */
    uint64_t map_version;        /* installed, as it says */
    uint64_t echo;               /* highest challenge that it has heard, as it says */
    uint64_t quotas_heard;       /* this leader's quotas up to this change, as it says (R51) */
    uint64_t quotas_used;        /* and it has told what its chains have of those up to this one */
    uint64_t behind_since_us;    /* it lacks a map that was pushed, 0: no */
    bool refused;                /* its host refused a connection since the newest heartbeat */
    bool accused;                /* most of its neighbours hear nothing from it */
    bool was_alive;              /* the verdict at the last judgement */
    bool was_inherited;          /* ... of the leader before us: alive */
    bool is_reported;            /* a full report has come in */
    bool has_chains;             /* its disk had some then */
    uint32_t failures;
    uint64_t alive_since_us;
    uint64_t readmit_us;         /* no new copies there before this */
    uint64_t rejoined_us;        /* it became a member again of a chain that missed it */
    uint64_t maintenance_end_us; /* as this master has seen it begin; kept across terms */
    uint64_t maintenance_due_us; /* what is left of it is not written down again before */
    uint64_t space_total;
    uint64_t space_free;
    uint64_t data_bytes;         /* of all its chains, as it says; 0: not known */
    uint32_t old_copies;         /* of chains that it has left, as it says (R44) */
    bool is_full;                /* it refuses puts */
    uint32_t features;           /* what its build knows (base/features.h) */
    uint8_t tls;                 /* WIRE_TLS_*, as it says */
    uint64_t certificate_end_s;  /* as it says; 0: it has none */
    struct id128 certificate;    /* its serial number; none: not told */
    struct cm_clock_error clock; /* at the last heartbeat that told it */
    uint64_t space_due_us;       /* not written down again before */
    bool was_full;               /* when it was written down last */
    uint64_t registering;        /* proposal id of its registration, 0: none */
    uint64_t registering_incarnation;
    uint64_t state_proposal; /* proposal id of a NODE_STATE, 0: none */
    uint32_t joins;          /* copies with this node at either end (scratch of the planner) */
    uint32_t moves;          /* the same for moves (D31) */
    uint32_t load;           /* memberships (scratch of the planner) */
    struct cm_pretender pretender;
    bool obeys_others; /* masters that were restored later (R47) */
    struct cm_disk disk;
    struct wire_set_aside set_aside; /* as the node said last (R62) */
    struct cm_refusal refusal;
    struct cm_node_jobs jobs;
    uint64_t wall_ms;     /* the node's time of day in its latest heartbeat; 0 if it sends none */
    uint64_t scrub_order; /* an operator's, which the node has not heard yet; 0: none */
    uint64_t scrub_rate;
    bool scrub_stop;
    struct wire_scrub scrub; /* as it said last; points to what follows */
    struct wire_damage damages[BOUND_DAMAGES];
    uint8_t damage_texts[BOUND_DAMAGES][BOUND_DAMAGE_BYTES];
};

/* What one node last said about one chain. */
struct cm_seen {
    struct wire_member member; /* node 0: free */
    uint64_t epoch;            /* entered: acknowledges that row (R29) */
    uint32_t flags;            /* WIRE_REPORT_* */
    uint64_t applied;          /* lsn: end of what its disk holds */
    uint64_t committed;
    uint64_t digest;
    uint64_t twin; /* a hash of both halves when it is to be split (R50), 0: not told */
};

/* The leader's book of one chain. */
struct cm_chain_book {
    uint64_t proposal;          /* id of the change under way, 0: none */
    uint64_t gather_since_us;   /* the first returner was seen (R33), 0: none */
    uint64_t decided_challenge; /* new when the newest decision was made; 0: this leader found it */
    uint64_t decided_version;   /* no map of before that decision is newer */
    bool is_dirty;              /* in the planner's queue, ... */
    bool wants_room_only;       /* ... only because some node may have room for another copy */
    bool was_refused;           /* the log did not take its change: planned again a little later */
    bool spares_silent;         /* its last copies: looked at again when their time is over */
    bool awaits_beat;           /* the decided row waits for a heartbeat of one of its members */
    uint32_t leaver;            /* of the chain, before its newest change (D31) */
    uint64_t unsound_us;        /* its row changed then, or a member was damaged or halted (R44) */
    uint64_t short_since_us;    /* it has too few members, as far as this leader knows; 0: no */
    uint64_t told;              /* newest committed position that a member told this leader (R34) */
    uint64_t told_digest;
    uint64_t told_epoch;
    char alarm[128];       /* why a member halted the chain, or whose history differs (R27) */
    bool is_alarm_of_halt; /* `alarm` is the reason of a halt, and ends with it */
    struct cm_seen seen[CM_SEEN];
    struct cm_chain_jobs jobs;
};

/* A member of a chain, and when this master saw it leave; 0: it is there. Node 0: it left before
 * this master started. */
struct cm_absence {
    struct wire_member member;
    uint64_t left_us;
};

struct cm_absences {
    struct cm_absence places[BOUND_CHAIN_MEMBERS];
    uint32_t count;
};

/* Whom a short chain waits for before another node gets a copy (D35); count 0: for nobody. */
struct cm_wait {
    uint32_t nodes[BOUND_CHAIN_MEMBERS];
    uint32_t count;
    uint64_t until_us;    /* the first of them is given up then */
    bool is_anybody_back; /* and may join */
};

/* `from` hears nothing from `to`, its neighbour in a chain (cases 14 and 15). */
struct cm_accusation {
    uint32_t from;
    uint32_t to;
    uint64_t first_us;
    uint64_t last_us;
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
};

/* A map on its way to one connection, page by page. */
struct cm_stream {
    bool is_open;
    uint64_t request; /* of the watch; 0 = push */
    uint64_t version;
    uint32_t page; /* next */
    uint32_t next_chain;
    uint32_t last_node;                          /* sent; ids and names, not positions: */
    char last_bucket[BOUND_BUCKET_NAME_MAX + 1]; /* elements may go meanwhile */
};

struct cm_conn {
    uint64_t conn;
    enum wire_role role;
    uint32_t id;
    uint64_t incarnation;
    uint32_t features;     /* what its build knows */
    bool is_node;          /* its heartbeats are accepted: gets pushes */
    uint64_t sent_version; /* the newest map sent */
    struct cm_stream stream;
    uint64_t gateway_end_s; /* it is a gateway, whose certificate ends then; 0: it is not */
    uint32_t gateway;
    struct id128 certificate; /* the gateway's serial number; none: not told */
};

struct cm_watch {
    uint64_t conn;
    uint64_t request;
    uint64_t have_version;
    uint64_t deadline_us;
};

enum cm_request_phase {
    CM_PHASE_START,
    CM_PHASE_PROPOSED, /* waits for PROPOSED */
    CM_PHASE_READING,  /* waits for READ_READY */
    CM_PHASE_CHANGING, /* waits for CHANGED */
    CM_PHASE_HEADS,    /* a bucket has changed; waits for all heads (R37) */
    CM_PHASE_TELLING,  /* waits until nodes have heard of it */
    CM_PHASE_QUOTA,    /* the same of a quota (R51) */
};

/* An administrative request under way. */
struct cm_request {
    struct list_node link;
    uint64_t id;
    uint64_t conn;
    uint64_t request;
    enum wire_admin_op op;
    uint64_t a;
    uint64_t b;
    uint64_t nonce;
    uint64_t wall_ms;
    enum cm_request_phase phase;
    uint64_t deadline_us;
    uint64_t bucket;         /* HEADS */
    uint64_t marked_version; /* HEADS */
    bool is_occupied;        /* HEADS: a head has versions of the bucket (R54) */
    bool is_locked;          /* HEADS: is_occupied is set because a head has a lock (R57) */
    struct buf *payload;     /* owned; may hold a secret */
    uint32_t name_length;
    uint32_t text_length;
    uint8_t name[BOUND_NAME_BYTES + 1];
    uint8_t text[BOUND_ADDRESS_BYTES + 1];
};

/* A change of the masters that was handed to Raft and has not failed. The log keeps no answer. */
struct cm_order {
    uint64_t nonce; /* 0: none */
    uint64_t id;
    bool is_done;
};

/* A master that is to be added and has not caught up. */
struct cm_joining {
    uint64_t id; /* of the MASTERS_CHANGE, 0: none */
    uint32_t master;
    uint64_t since_us;
    char address[BOUND_ADDRESS_BYTES + 1];
};

/* A bucket in state deleting, as the leader sees it. */
struct cm_deletion {
    uint64_t bucket;
    uint64_t marked_version;
    uint64_t revert_us;      /* its client has vanished by then */
    uint64_t agreed_version; /* map version when all heads had acknowledged, 0: not yet */
    uint64_t proposal;
    bool has_object_lock;
    struct map testimonies; /* then: node id -> whether it has called the bucket vacant (R54) */
};

/* A backup that is being fetched. */
struct cm_backup {
    struct buf *file; /* NULL: none */
    uint64_t id;      /* its reader's */
    uint64_t until_us;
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

struct cm_core {
    struct cm_options options;
    struct prng prng;
    struct cm_state *state;
    struct cm_effects *effects; /* of the step under way */
    uint64_t now_us;
    uint64_t lease_until_us;
    uint64_t last_step_us;
    uint64_t last_tick_us;
    bool is_leader;
    bool is_halted;
    uint32_t leader;
    uint64_t term;
    uint32_t challenges; /* of this term, see cm_challenge_new() */
    uint64_t since_us;
    uint64_t grace_until_us;     /* silence is not judged before (case 34) */
    uint64_t next_id;            /* of proposals and reads: never reused */
    struct map lives;            /* node id -> struct cm_live */
    struct map conns;            /* conn -> struct cm_conn */
    struct cm_chain_book *books; /* [state->chain_capacity] */
    uint32_t book_count;
    struct cm_absences *absences; /* [state->chain_capacity]; kept across terms */
    uint32_t absence_count;
    uint32_t dirty_count;
    uint32_t *dirty;           /* chains in the planner's queue */
    bool short_due;            /* short chains have to be looked at again */
    bool room_due;             /* they may find a node that has room for a copy now */
    bool nodes_dirty;          /* a verdict differs from the published node state */
    uint64_t plan_wake_us;     /* some chain waits for this instant; UINT64_MAX: none */
    uint32_t inflight;         /* planner proposals under way */
    bool heads_due;            /* some head may have acknowledged a newer map (R37) */
    struct pl_step *swap_plan; /* changes of order that are still to be made, or NULL */
    uint32_t swap_plan_count;
    uint32_t swap_plan_next;
    struct cm_swap swaps[CM_SWAPS];
    uint32_t swap_count;
    uint32_t swap_failures;  /* frozen chains that did not drain, since the last one that did */
    uint64_t quiet_since_us; /* nothing but swaps has changed since */
    struct cm_moves moves;
    struct cm_stop_book stop;
    struct cm_split_book split;
    struct cm_jobs jobs;
    struct cm_quotas quotas;
    struct map stale_copies; /* node << 32 | chain -> how far that copy goes (rescue.c) */
    struct cm_time_book time;
    uint64_t marks_due_us;   /* marks are not written down again before (R34) */
    uint32_t marks_next;     /* chain to begin with */
    uint64_t marks_proposal; /* id, 0: none */
    struct cm_accusation accusations[CM_ACCUSATIONS];
    uint32_t accusation_count;
    uint64_t disk_doubt_us; /* a disk is heard to hang: others are asked for their own until then */
    uint64_t disk_proof_us; /* what they stored before this proves nothing */
    uint64_t disk_usual_us; /* what a batch takes on half of the disks at most */
    struct cm_link_evidence link_evidence[CM_BAD_LINKS]; /* of state->bad_links */
    struct cm_watch watches[CM_WATCHES];
    uint32_t watch_count;
    struct cm_rejection rejections[CM_REJECTIONS]; /* the latest; kept across terms */
    struct cm_joining joining;
    struct cm_order orders[CM_ORDERS]; /* the newest; kept across terms */
    struct list_node requests;
    uint32_t request_count;
    struct cm_backup backup;
    struct cm_deletion *deletions;
    uint32_t deletion_count;
    uint32_t deletion_capacity;
    uint64_t features_since_us; /* everybody knows more than is switched on, 0: not so */
    uint64_t features_proposal; /* id, 0: none */
    uint64_t founded_us;        /* this leader saw the chains being created, 0: it did not */
    bool streams_open;
    bool push_due;
    uint64_t watch_due_us; /* some parked watch is due then */
    struct wire_master_info masters[BOUND_MASTERS];
    char master_addresses[BOUND_MASTERS][BOUND_ADDRESS_BYTES + 1];
    uint32_t masters_count;
};

/* Releases the map and frees its values. */
void cm_map_free(struct map *map);
/* Clock drift allowed for: the longest that `us` on another machine's clock can last on ours. */
uint64_t cm_with_drift(const struct cm_core *core, uint64_t us);
/* A number that nobody has seen: who echoes it has heard from this leader since, and so was alive.
 * A heartbeat's arrival shows less: it may have been under way for long. */
uint64_t cm_challenge_new(struct cm_core *core);

#endif
