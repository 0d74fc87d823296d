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
    CM_CANDIDATES = 8,
    CM_SWAPS = 4,  /* chains that change their order at the same time */
    CM_MOVES = 32, /* chains that exchange a member at the same time */
    CM_MOVES_PLANNED = 64,
    CM_MOVES_AWAY_US = 300000000,  /* so long nothing is evened out without a node that is away */
    CM_DELETE_AFTER_SECONDS = 600, /* so long nodes keep what they have of chains that they left */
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

/* ---- core.c ---- */
/* Releases the map and frees its values. */
void cm_map_free(struct map *map);

/* ---- effects.c ---- */
/* Appends an effect. The array may move: the result is valid only until the next effect is emitted,
 * by any of these functions. */
struct cm_effect *cm_emit(struct cm_core *core, enum cm_effect_kind kind);
/* An empty message of that type to a connection, to be filled. */
struct wire_message *cm_emit_message(struct cm_core *core, uint64_t conn, enum wire_type type);
/* Memory that lives as long as the message. */
void *cm_message_alloc(struct wire_message *message, size_t bytes);
struct slice cm_message_format(struct wire_message *message, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* REFUSED with NOT_LEADER and who to ask. */
void cm_refuse_not_leader(struct cm_core *core, uint64_t conn, uint64_t request);
/* Proposes the entry in the writer (released); returns its id. */
uint64_t cm_propose(struct cm_core *core, struct cm_writer *writer);
uint64_t cm_propose_item(struct cm_core *core, const struct cm_item *item);

/* ---- detector.c ---- */
struct cm_live *cm_live(struct cm_core *core, uint32_t node);     /* NULL when unknown */
struct cm_live *cm_live_add(struct cm_core *core, uint32_t node); /* NULL when there are too many */
/* Clock drift allowed for: the longest that `us` on another machine's clock can last on ours. */
uint64_t cm_with_drift(const struct cm_core *core, uint64_t us);
bool cm_is_alive(const struct cm_core *core, uint32_t node);
/* A heartbeat came: how long the node let us wait for it belongs to its ways. */
void cm_live_heard(struct cm_core *core, struct cm_live *live);
/* Since when this process is silent, if nothing else speaks against it; else 0. Who was alive for
 * the leader before us and was never heard by us is silent since we lead. */
uint64_t cm_silent_since_us(const struct cm_core *core, struct wire_member member);
/* Judges every node; changed verdicts mark chains. is_tick: silence is judged too. */
void cm_detector_judge(struct cm_core *core, bool is_tick);
void cm_detector_judge_node(struct cm_core *core, const struct cm_node *node, bool is_tick);
/* Another incarnation beats from now on: what was granted to the older ones is kept apart. */
void cm_live_begin(struct cm_live *live, uint64_t incarnation);
/* Its registration is applied: the heartbeat that asked for it was its first. */
void cm_detector_registered(struct cm_core *core, const struct cm_node *node);
/* A node was removed; called on every master. */
void cm_detector_removed(struct cm_core *core, uint32_t node);
void cm_detector_refused(struct cm_core *core, uint32_t node);
/* It leaves a chain because its rows are damaged (R39): a failure, though it lives. */
void cm_detector_damaged(struct cm_core *core, uint32_t node);
void cm_detector_disconnected(struct cm_core *core, uint32_t node, uint64_t conn);
void cm_detector_obituary(struct cm_core *core, uint64_t conn,
                          const struct wire_obituary *obituary);
void cm_links_accuse(struct cm_core *core, uint32_t from, const struct wire_link_report *report);
/* R35: reported now. */
bool cm_link_is_cut(const struct cm_core *core, uint32_t a, uint32_t b);
/* R35: cut before, and its growing delay is not over. */
bool cm_link_is_remembered(const struct cm_core *core, uint32_t a, uint32_t b);
/* The link at that position of bad_links has failed now; returns what its failures weigh. */
uint32_t cm_link_struck(struct cm_core *core, uint32_t link);
uint64_t cm_detector_deadline_us(const struct cm_core *core);
/* Forgets what belongs to a term. */
void cm_detector_reset(struct cm_core *core);
/* The instant after which no lease of that member can be valid (R29, R31). */
uint64_t cm_lease_end_us(const struct cm_core *core, struct wire_member member);
/* R4, R29: the highest incarnation, up to that of the member, which is proven dead. */
uint64_t cm_dead_through(const struct cm_core *core, struct wire_member member);

/* ---- disks.c ---- */
/* A heartbeat says how its node's disk does. */
void cm_disk_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat);
/* Whether this node has to show that its disk works. */
bool cm_disk_is_asked(const struct cm_core *core, const struct cm_live *live);
/* R43: whether the member, or joiner, has to go for the sake of the others in that row. */
bool cm_disk_gives_way(const struct cm_core *core, const struct plan_row *row,
                       struct wire_member member);
/* It hangs, or is far too slow: no copies go there. */
bool cm_disk_is_bad(const struct cm_core *core, const struct cm_live *live);
/* Something waits for it for longer than usual: that explains why its neighbours wait. */
bool cm_disk_is_late(const struct cm_live *live);
void cm_disks_tick(struct cm_core *core);
/* For people; nothing if the disk is well. */
void cm_disk_print(const struct cm_core *core, const struct cm_live *live, struct text *text);

/* ---- beat.c ---- */
/* A number that nobody has seen: who echoes it has heard from this leader since, and so was alive.
 * A heartbeat's arrival shows less: it may have been under way for long. */
uint64_t cm_challenge_new(struct cm_core *core);
bool cm_has_answered(const struct cm_live *live, uint64_t challenge);
void cm_beat(struct cm_core *core, struct cm_conn *conn, const struct wire_heartbeat *beat);

/* ---- planner.c ---- */
/* Each of these queues chains, if this master leads. They are planned at the end of the step. */
void cm_replan_chain(struct cm_core *core, uint32_t chain);
/* The chains that name this node. */
void cm_replan_node(struct cm_core *core, uint32_t node);
void cm_replan_all(struct cm_core *core);
/* Chains that lack members: something may have become possible. */
void cm_replan_short(struct cm_core *core);
/* The same when nothing has changed for them but how many copies each node makes. */
void cm_replan_room(struct cm_core *core);
/* Asks for a tick at that time, which queues all chains that wait for a time. */
void cm_replan_at(struct cm_core *core, uint64_t when_us);
void cm_replan_tick(struct cm_core *core);
/* Empties the queue. */
void cm_replan_reset(struct cm_core *core);
/* Records one report of a heartbeat, and queues its chain if that may change the plan. */
void cm_reports_record(struct cm_core *core, struct wire_member sender,
                       const struct wire_chain_report *report);
/* Empty books for the chains of the state. */
void cm_books_reset(struct cm_core *core);
/* There are more chains, or there is to be room for more. Pointers to books become invalid. */
void cm_books_grow(struct cm_core *core);
/* What that node last said about the chain, under whatever incarnation; NULL: nothing. */
const struct cm_seen *cm_seen_find(const struct cm_core *core, uint32_t chain, uint32_t node);
/* The epoch of the chain that this member has acknowledged in this term, 0: none. */
uint64_t cm_acknowledged_epoch(const struct cm_core *core, uint32_t chain,
                               struct wire_member member);
/* A decision for this chain has just been applied. */
void cm_activation_decided(struct cm_core *core, uint32_t chain);
/* A heartbeat of that member came: decided rows that it is to serve in may wait for it. */
void cm_activation_heard(struct cm_core *core, struct wire_member member);
/* Plans the queued chains and proposes what follows, with the detector's changed verdicts. */
void cm_planner_run(struct cm_core *core);
/* The outcome of a proposal is known: the chains that it concerned are planned again. */
void cm_planner_proposed(struct cm_core *core, uint64_t id, enum err err);
/* Forgets the proposals in flight. */
void cm_planner_reset(struct cm_core *core);
/* As a member, as the joiner or in the serving set, under whatever incarnation. */
bool cm_row_names_node(const struct plan_row *row, uint32_t node);
/* Whether this incarnation is the node's registered one, and is believed to be alive. */
bool cm_member_is_alive(const struct cm_core *core, struct wire_member member);

/* ---- swap.c ---- */
/* The order that the chain is to get, or NULL. */
const uint32_t *cm_swap_order(const struct cm_core *core, uint32_t chain, uint32_t *ret_count);
/* A row is decided or active: a swap has made a step, or something else goes on. */
void cm_swap_row_changed(struct cm_core *core, uint32_t chain, bool is_decided);
/* The cluster changes: what is frozen is unfrozen, the rest is planned anew when it is quiet. */
void cm_swap_disturbed(struct cm_core *core);
void cm_swap_tick(struct cm_core *core);
void cm_swap_reset(struct cm_core *core);

/* ---- moves.c ---- */
void cm_moves_tick(struct cm_core *core);
void cm_moves_reset(struct cm_core *core);
/* A setting: look again. */
void cm_moves_changed(struct cm_core *core);
/* A node came or went: what was planned is forgotten, and calm begins anew. */
void cm_moves_disturbed(struct cm_core *core);
void cm_moves_row_changed(struct cm_core *core, uint32_t chain);
/* The node whose place in the chain a joiner takes, 0: none. *ret_to: who is to join, 0: it has. */
uint32_t cm_moves_leaver(const struct cm_core *core, uint32_t chain, uint32_t *ret_to);
bool cm_moves_are_on(const struct cm_core *core);
/* About how many chains will move, as long as it is not planned yet: after cm_candidates_begin().
 */
uint32_t cm_moves_expected(const struct cm_core *core);
/* Some are planned or under way. */
bool cm_moves_are_pending(const struct cm_core *core);

/* ---- patience.c ---- */
/* The state has other chains: the times that were noted mean nothing. */
void cm_patience_reset(struct cm_core *core, bool is_founding);
/* On every master, whoever leads. */
void cm_patience_row_changed(struct cm_core *core, uint32_t chain);
/* There are more chains, or there is to be room for more. */
void cm_patience_grow(struct cm_core *core);
/* A node was removed; on every master. If it registers again, no chain waits for it. */
void cm_patience_removed(struct cm_core *core, uint32_t node);
/* A node's maintenance began, goes on or ended; on every master. */
void cm_patience_maintained(struct cm_core *core, uint32_t node);
void cm_patience_tick(struct cm_core *core);
/* 0: it is in none. */
uint64_t cm_maintenance_end_us(const struct cm_core *core, const struct cm_node *node);
struct cm_wait cm_patience(const struct cm_core *core, uint32_t chain);
/* When a short chain for which nothing can be done now is looked at again. */
uint64_t cm_patience_again_us(const struct cm_core *core, uint32_t chain);
bool cm_patience_is_for(const struct cm_wait *wait, uint32_t node);

/* ---- old_copies.c ---- */
/* A member said something of the chain. */
void cm_old_copies_told(struct cm_core *core, const struct wire_chain_report *report);
/* Answers what the node asks in its heartbeat. */
void cm_old_copies_order(struct cm_core *core, const struct wire_heartbeat *beat,
                         struct wire_beat_reply *reply);

/* ---- quotas.c ---- */
void cm_quotas_begin(struct cm_core *core); /* a new core */
void cm_quotas_reset(struct cm_core *core);
/* A heartbeat tells what its node's chains have; the answer tells what is left. */
void cm_quotas_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat);
void cm_quotas_order(struct cm_core *core, const struct wire_heartbeat *beat,
                     struct wire_message *message);
/* Quotas of buckets or keys after a name, as far as there is room; at_least: in per mille. */
uint32_t cm_quotas_list(struct cm_core *core, bool is_key, struct slice after, uint32_t at_least,
                        struct wire_quota *quotas, uint32_t most);
void cm_quotas_status(struct cm_core *core, struct wire_message *message);
/* All nodes that are alive have heard of the change and of what came out of it. */
bool cm_quotas_are_heard(struct cm_core *core, uint64_t *change);

/* ---- marks.c ---- */
/* A member of the active row says how far it has committed. */
void cm_marks_told(struct cm_core *core, struct wire_member sender,
                   const struct wire_chain_report *report);
/* R34: what returned shows less than its chain had committed, or another history. */
bool cm_marks_is_rolled_back(const struct cm_core *core, uint32_t chain,
                             const struct cm_seen *seen);
void cm_marks_tick(struct cm_core *core);
void cm_marks_proposed(struct cm_core *core, uint64_t id);
void cm_marks_reset(struct cm_core *core);

/* ---- features.c ---- */
void cm_features_tick(struct cm_core *core);
void cm_features_proposed(struct cm_core *core, uint64_t id);
void cm_features_reset(struct cm_core *core);
void cm_features_set(struct cm_core *core, struct cm_request *request);
/* What the next level waits for; nothing when there is none. */
void cm_features_print(const struct cm_core *core, struct text *text);

/* ---- alarms.c ---- */
/* Records why a member has halted a chain. */
void cm_alarms_note_halted(struct cm_core *core, struct wire_member sender,
                           const struct wire_chain_report *report);
/* A member of the active row has halted the chain, or two of them differ (R27). */
bool cm_chain_is_halted(const struct cm_core *core, uint32_t chain);
/* What an operator has to know now, a sentence for each; nothing when all is well. */
void cm_alarms_print(const struct cm_core *core, struct text *text);

/* ---- outlook.c ---- */
/* A chain is short from now on, or not any more. */
void cm_books_row_changed(struct cm_core *core, uint32_t chain);
/* What moves, who is drained, and what becomes of chains that are not whole, into an ADMIN_REPLY.
 */
void cm_outlook_status(struct cm_core *core, struct wire_message *message);
/* What it takes to empty a node. */
void cm_outlook_drain(struct cm_core *core, const struct cm_node *node,
                      struct wire_message *message);

/* ---- publish.c ---- */
void cm_publish_changed(struct cm_core *core);
/* Tells those whom a decided row takes out; only_node 0: all of them. */
void cm_send_decided(struct cm_core *core, const struct cm_chain *chain, uint32_t only_node);
/* Chains came, or the state is another one: maps that are half sent begin again. */
void cm_publish_again(struct cm_core *core);
/* The list of the masters has changed, and the map may not for long: everybody is told now, or who
 * is there when the last master moves knows none. */
void cm_publish_masters(struct cm_core *core);
/* Puts the nodes' current free space into the answer to STATUS. A client's map has it only as of
 * each node's last change. */
void cm_publish_spaces(const struct cm_core *core, struct wire_message *message);
/* To a node that has the map. */
void cm_send_masters(struct cm_core *core, const struct cm_conn *conn);
void cm_publish_run(struct cm_core *core);
void cm_watch_start(struct cm_core *core, struct cm_conn *conn, const struct wire_watch *watch);
void cm_watch_forget(struct cm_core *core, uint64_t conn);
uint64_t cm_publish_deadline_us(const struct cm_core *core);

/* ---- admin.c ---- */
void cm_admin_start(struct cm_core *core, uint64_t conn, const struct wire_message *message);
/* Every request is forgotten without an answer: the core ends. */
void cm_admin_release(struct cm_core *core);
/* False: not the id of a request. */
bool cm_admin_proposed(struct cm_core *core, uint64_t id, enum err err);
void cm_admin_read_ready(struct cm_core *core, uint64_t id, enum err err);
void cm_admin_forget(struct cm_core *core, uint64_t conn);
/* Leadership is lost: every request is answered. */
void cm_admin_reset(struct cm_core *core);
void cm_admin_tick(struct cm_core *core);
uint64_t cm_admin_deadline_us(const struct cm_core *core);
struct slice cm_request_name(const struct cm_request *request);
struct slice cm_request_text(const struct cm_request *request);
/* Each of these answers or moves the request on; after a reply it is gone. */
void cm_request_reply(struct cm_core *core, struct cm_request *request, enum err err,
                      uint64_t value, uint64_t version, const char *format, ...)
    __attribute__((format(printf, 6, 7)));
/* Emits ADMIN_REPLY with that outcome for the caller to extend; the request is gone. */
struct wire_message *cm_request_answer(struct cm_core *core, struct cm_request *request);
void cm_request_answer_bucket(struct cm_core *core, struct cm_request *request,
                              const struct cm_bucket *bucket);
void cm_request_propose(struct cm_core *core, struct cm_request *request, struct cm_item *item);
void cm_request_read(struct cm_core *core, struct cm_request *request);

/* ---- heads.c ---- */
/* The change of a bucket is in the state: the heads have to hear of it. */
void cm_heads_await(struct cm_core *core, struct cm_request *request,
                    const struct cm_answer *answer);
/* Answers requests whose heads have all acknowledged. */
void cm_admin_check_heads(struct cm_core *core);

/* ---- op_*.c ---- */
void cm_op_backup(struct cm_core *core, struct cm_request *request);
void cm_op_backup_ready(struct cm_core *core, struct cm_request *request);
void cm_backup_tick(struct cm_core *core);
void cm_backup_forget(struct cm_core *core);
/* JSON without secrets. */
void cm_state_describe(const struct cm_state *state, uint64_t wall_ms, struct text *out);
void cm_op_init_chains(struct cm_core *core, struct cm_request *request);
void cm_op_session_open(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_create(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_delete(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_marked(struct cm_core *core, struct cm_request *request,
                         const struct cm_answer *answer);
/* A bucket was marked, finished or reverted: keeps the book of deletions. */
void cm_op_bucket_delete_note(struct cm_core *core, uint64_t bucket);
/* A heartbeat, not a pulse, tells which marked buckets are vacant (R54). */
void cm_op_bucket_delete_told(struct cm_core *core, const struct wire_heartbeat *beat);
/* The heads of all chains have the map of that version. */
void cm_op_bucket_delete_heads(struct cm_core *core, struct cm_request *request,
                               uint64_t known_version);
void cm_op_bucket_delete_forget(struct cm_core *core);
/* Reverts deletions whose client has vanished. */
void cm_op_bucket_delete_tick(struct cm_core *core);
void cm_op_bucket_delete_reset(struct cm_core *core);
void cm_op_bucket_delete_proposed(struct cm_core *core, uint64_t id);
uint64_t cm_op_bucket_delete_deadline_us(const struct cm_core *core);
void cm_op_bucket_get(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_get_ready(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_list(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_list_ready(struct cm_core *core, struct cm_request *request);
void cm_op_status(struct cm_core *core, uint64_t conn, const struct wire_admin *admin);
void cm_op_master_add(struct cm_core *core, struct cm_request *request);
void cm_op_master_remove(struct cm_core *core, struct cm_request *request);
/* Raft says how a change or a transfer has ended. */
void cm_op_masters_changed(struct cm_core *core, uint64_t id, enum err err);
void cm_op_transfer_leader(struct cm_core *core, struct cm_request *request);
void cm_op_node_remove(struct cm_core *core, struct cm_request *request);
void cm_op_node_drain(struct cm_core *core, struct cm_request *request);
void cm_op_node_maintenance(struct cm_core *core, struct cm_request *request);
void cm_op_chain_forget(struct cm_core *core, struct cm_request *request);
void cm_op_chains_split(struct cm_core *core, struct cm_request *request);
void cm_op_setting_set(struct cm_core *core, struct cm_request *request);
void cm_op_quota_set(struct cm_core *core, struct cm_request *request);
/* It is in the log: answered when all nodes obey it. */
void cm_op_quota_ordered(struct cm_core *core, struct cm_request *request);
void cm_op_quota_heard(struct cm_core *core);
void cm_op_quota_list(struct cm_core *core, struct cm_request *request);
/* SETTING_SET of tls-only. False: it was refused, for somebody would be shut out. */
bool cm_tls_only_may(struct cm_core *core, struct cm_request *request);
/* Who takes plain connections, into an ADMIN_REPLY. */
void cm_tls_only_status(const struct cm_core *core, struct wire_message *message);
void cm_op_certificate_revoke(struct cm_core *core, struct cm_request *request);
void cm_op_certificate_list(struct cm_core *core, struct cm_request *request);
void cm_op_certificate_list_ready(struct cm_core *core, struct cm_request *request);
void cm_op_scrub(struct cm_core *core, struct cm_request *request);
/* What the node has to hear with the answer to its heartbeat. */
void cm_scrub_order(const struct cm_live *live, struct wire_beat_reply *reply);
/* A heartbeat told of the node's scrub. */
void cm_scrub_told(struct cm_core *core, struct cm_live *live, const struct wire_scrub *scrub);
/* The scrubs of all nodes, into an ADMIN_REPLY. */
void cm_scrub_status(const struct cm_core *core, struct wire_message *message);
void cm_op_key_change(struct cm_core *core, struct cm_request *request);
void cm_op_key_list(struct cm_core *core, struct cm_request *request);
void cm_op_key_list_ready(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_config_get(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_config_get_ready(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_config_put(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_versioning(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_object_lock(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_history(struct cm_core *core, struct cm_request *request);

#endif
