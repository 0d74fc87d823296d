/* The leader's record of each node, and questions to it. The verdicts in it are made by
 * detector.c. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_LIVE_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_LIVE_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/job_progress.h"
#include "config_master/core/state/cm_state.h"

/* A node or link that has behaved for so many times its last delay begins anew. */
enum { CM_EVIDENCE_AGE = 10 };

/* Each kind has its own limit per node, so that long resyncs do not hold up short ones. */
enum cm_resync_kind {
    CM_RESYNC_RETURN, /* a repair to a node that has a complete stale replica */
    CM_RESYNC_FULL,   /* any other repair */
    CM_RESYNC_MOVE,   /* rebalancing (D31) */
    CM_RESYNC_KINDS,
};

/* The resyncs of one kind that have a node at either end. */
struct cm_resyncs {
    uint32_t count;
    uint64_t advanced_us; /* when one of them last began or made progress */
};

/* Another process that claims a node's id while the known one may live. */
struct cm_pretender {
    uint64_t incarnation; /* 0: none */
    struct uuid disk;
    uint64_t last_us;
    uint64_t challenge; /* new when this one was first heard */
    bool is_refused;    /* told so */
};

/* What a node's heartbeats say about its disk (disks.c). */
struct cm_disk {
    uint64_t since_us;      /* the oldest thing that waits for it has waited since then, 0: none */
    uint64_t wait_us;       /* so long, as it said last */
    uint64_t done_us;       /* it stored something then, 0: nobody knows */
    uint64_t well_since_us; /* nothing has waited for long since then */
    uint64_t batch_us;      /* what a batch takes lately, 0: there was none */
    uint64_t slow_since_us; /* far slower than those of the others since then, 0: it is not */
    bool is_logged_bad;     /* the last event `disk-state` said that it hangs or is slow */
};

/* A node's disk space in bytes (space.c). */
struct cm_space {
    /* From its latest heartbeat. */
    bool is_known;
    uint64_t free;
    uint64_t reserve;
    bool is_records_disk_low;
    uint64_t reclaiming_until_us; /* it has deleted a stale replica, whose space returns slowly */
    uint64_t size_lags_until_us;  /* its reported size may lack a replica that it has just got */
    /* As of the latest survey of coding groups. */
    uint64_t fragments;          /* the part of its data that belongs to no chain */
    uint64_t fragments_incoming; /* of slots that it is rebuilding */
    /* As of the latest cm_space_count(). */
    uint64_t used;            /* by replicas and fragments, including stale ones */
    uint64_t usable;          /* `used`, plus the free space above the reserve */
    uint64_t incoming;        /* the chains that are being copied to it */
    uint32_t members;         /* chains in which it serves */
    uint32_t members_planned; /* the same once all running resyncs and moves are done */
};

/* The latest process that was refused under the id of a node (node_start.c). */
struct cm_refusal {
    const char *why; /* a constant; NULL if this leader has refused no process of the node */
    uint64_t at_us;
};

/* A server's time of day beside the median of the masters'. Nothing is decided by it. */
struct cm_clock_error {
    uint64_t off_ms; /* 0 also where the median is not known */
    bool is_ahead;
};

/* How the list of retired copies compares with a node's reports (retired/inventory.c). */
struct cm_inventory {
    bool is_listed[WIRE_RETIRED_KINDS]; /* the list has every such copy that is on the disk */
    bool is_outdated;                   /* its stale replicas are to be compared again */
    uint64_t compared_us;               /* when they last were */
    uint32_t old_copies;                /* as of its latest heartbeat */
};

/* Reports of other nodes that they cannot connect to a node (reach.c). A time of 0 means never. */
struct cm_reach {
    uint32_t by;              /* one of those nodes */
    uint64_t by_us;           /* when it last reported it */
    uint64_t also_us;         /* when another node last did */
    uint32_t witness;         /* one of them that reaches all other hosts */
    uint64_t witness_us;      /* when it last reported it */
    uint64_t closed_since_us; /* witnesses on two hosts have agreed since then, */
    uint64_t closed_until_us; /* and the node counts as failed until then */
};

/* What the leader knows about one node. */
struct cm_live {
    uint32_t node;
    uint64_t obituary;           /* this incarnation is proven dead; kept across terms (R29) */
    uint64_t incarnation;        /* that beats */
    uint64_t conn;               /* 0: none */
    uint64_t beat;               /* the number of that process's newest heartbeat */
    uint64_t beat_us;            /* newest heartbeat in this term, 0: none */
    uint64_t heard_us;           /* another node last received a byte from it; 0: unknown */
    uint64_t accused_us;         /* since when it is `accused` */
    uint64_t wait_us;            /* the longest between two of them lately; fades */
    uint64_t lease_end_us;       /* no lease of that incarnation can be valid after this */
    uint64_t older_lease_end_us; /* the same for all older ones */
    uint64_t map_version;        /* installed, as it says */
    uint64_t stored_map;         /* version of the newest map on its disk */
    uint64_t needed_version;     /* its leases need at least this map (R96, R183) */
    uint64_t offers_due_us;      /* snapshots that it offers are not looked at again before */
    uint64_t echo;               /* highest challenge that it has heard, as it says */
    uint64_t quotas_heard;       /* this leader's quotas up to this change, as it says (R51) */
    uint64_t quotas_used;        /* and it has told what its chains have of those up to this one */
    uint64_t behind_since_us;    /* it lacks a map that was pushed, 0: no */
    bool refused;                /* its host refused a connection since the newest heartbeat */
    bool accused;                /* most of its neighbours hear nothing from it */
    bool was_alive;              /* the verdict at the last judgement */
    bool was_inherited;          /* ... of the leader before us: alive */
    bool is_known;               /* it has reported to this leader, or registered with it */
    bool is_reported;            /* a full report has come in */
    bool has_chains;             /* its disk had some then */
    uint32_t failures;
    uint32_t stalls;       /* how many of the latest failures were stalls of its disk (R43) */
    uint64_t failed_reads; /* as of its latest heartbeat */
    uint64_t alive_since_us;
    uint64_t readmit_us;         /* no new copies there before this */
    uint64_t maintenance_end_us; /* as this master has seen it begin; kept across terms */
    uint64_t maintenance_due_us; /* what is left of it is not written down again before */
    uint64_t down_us;       /* when this master learnt that the node is down; kept across terms */
    uint64_t stopped;       /* this incarnation was stopped cleanly; kept across terms (R156) */
    uint64_t return_due_us; /* whether it is expected back is not proposed again before */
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
    uint64_t state_proposal;                    /* proposal id of a NODE_STATE, 0: none */
    struct cm_resyncs resyncs[CM_RESYNC_KINDS]; /* scratch of the planner */
    uint32_t load;                              /* memberships (scratch of the planner) */
    struct cm_pretender pretender;
    bool was_removed;          /* this master has seen a removal of this id; kept across terms */
    uint64_t return_challenge; /* a removed node registers again once it echoes this (R148) */
    bool obeys_others;         /* masters that were restored later (R47) */
    struct cm_disk disk;
    struct cm_space space;
    struct cm_node_profile profile; /* from its latest heartbeat, if has_profile */
    bool has_profile;
    uint64_t profile_due_us;         /* it is not proposed again before */
    uint32_t auto_weight;            /* as of the latest cm_topology_weigh(); 0: it has none */
    struct wire_set_aside set_aside; /* as the node said last (R62) */
    uint64_t set_aside_version;      /* of the map under which it said so */
    uint64_t rescued_version; /* of the last map under which it had nothing to recover (R100) */
    uint64_t obeyed_version;  /* it needs no deletion record up to this version (R150) */
    uint64_t obeyed_map;      /* the map under which it said so */
    struct cm_inventory inventory;
    uint64_t stands_by_us; /* when a removed disk last asked under this id (R148); 0: never */
    uint64_t inspected;    /* the incarnation on that disk whose full report was last seen */
    bool is_invited;       /* an operator wants that disk back, or it has lost objects */
    struct cm_refusal refusal;
    struct cm_reach reach;
    struct cm_node_jobs jobs;
    uint64_t wall_ms;     /* the node's time of day in its latest heartbeat; 0 if it sends none */
    uint64_t scrub_order; /* an operator's, which the node has not heard yet; 0: none */
    uint64_t scrub_rate;
    bool scrub_stop;
    struct wire_scrub scrub; /* as it said last; points to what follows */
    struct wire_damage damages[BOUND_DAMAGES];
    uint8_t damage_texts[BOUND_DAMAGES][BOUND_DAMAGE_BYTES];
};

struct cm_live *cm_live(struct cm_core *core, uint32_t node);     /* NULL when unknown */
struct cm_live *cm_live_add(struct cm_core *core, uint32_t node); /* NULL when there are too many */
/* Another incarnation beats from now on: what was granted to the older ones is kept apart. */
void cm_live_begin(struct cm_live *live, uint64_t incarnation);
/* Records a heartbeat, and the gap since the last one for the node's adaptive timeout. */
void cm_live_heard(struct cm_core *core, struct cm_live *live);
/* The detector's latest verdict; the published state if this master has no record of the node. */
bool cm_is_alive(const struct cm_core *core, uint32_t node);
/* R162: the map calls the node alive, but it has sent this leader no full report, or the verdict
 * that it is down is not committed yet. For status only: nothing is decided by it. */
bool cm_is_suspect(const struct cm_core *core, const struct cm_node *node);
/* Whether this incarnation is the node's registered one, and is believed to be alive. */
bool cm_member_is_alive(const struct cm_core *core, struct wire_member member);
bool cm_has_live_member(const struct cm_core *core, const struct plan_row *row);
/* The adaptive timeout: how long this node may send no heartbeat before it is judged down. */
uint64_t cm_silence_allowed_us(const struct cm_core *core, const struct cm_live *live);
/* Records what a heartbeat says of the load (R118), and of the nodes that its sender hears. */
void cm_live_peers_heard(struct cm_core *core, const struct wire_heartbeat *beat);
/* R118: some node has reported a full link in the last seconds. */
bool cm_is_loaded(const struct cm_core *core);
/* R118: how long a fault is tolerated that load could explain. */
uint64_t cm_load_patience_us(const struct cm_core *core);
/* R168: other hosts cannot connect to it, so it counts as failed. */
bool cm_live_is_closed(const struct cm_core *core, const struct cm_live *live);
/* R117: its heartbeats are overdue, and no other node hears it either. */
bool cm_live_is_silent(const struct cm_core *core, const struct cm_live *live);
/* Since when this process is silent or accused, if nothing proves it dead; else 0. Who was alive
 * for the leader before us and was never heard by us is silent since we lead. */
uint64_t cm_silent_since_us(const struct cm_core *core, struct wire_member member);
/* How long a node or link with that many recent failures is avoided. */
uint64_t cm_readmit_delay_us(const struct cm_core *core, uint32_t failures);
/* Whether the node has echoed that challenge (cm_challenge_new()), or a later one of its term. */
bool cm_has_answered(const struct cm_live *live, uint64_t challenge);

#endif
