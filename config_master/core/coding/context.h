/* What the leader knows about erasure coding besides the replicated state: cm_core.coding. It is
 * forgotten when leadership changes, unless a field says otherwise. */
#ifndef CATENA_CONFIG_MASTER_CORE_CODING_CONTEXT_H
#define CATENA_CONFIG_MASTER_CORE_CODING_CONTEXT_H

#include "base/map.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/state/group_table.h"
#include "placement/groups.h"

/* A number that changes while a job works, and when it last did so or had no reason to. */
struct cm_coding_progress {
    uint64_t position;
    uint64_t advanced_us;
};

struct cm_coding_node {
    uint64_t away_since_us; /* 0 while it runs; kept across terms */

    /* Its latest report (reports.c). */
    struct wire_message message; /* owns the report; of type WIRE_NONE if there is none */
    uint64_t heard_us;

    /* As of the latest survey, and updated as changes are planned. */
    const struct cm_node *node;
    struct cm_live *live; /* not NULL if it is running */
    struct pl_holder *holder;
    const struct wire_coding_report *report; /* NULL unless its running process has sent one */
    bool is_running;                         /* it is alive, and its disk does not hang */
    uint32_t rebuilds;                       /* slots that it is filling */
    uint64_t stale_bytes;                    /* in slots that it no longer holds */
    struct cm_coding_progress backlog;
};

/* The nodes are NULL if the slot names none, or one that was removed or has another disk now. */
struct cm_slot_facts {
    struct cm_coding_node *holder;
    struct cm_coding_node *outgoing;
    struct cm_coding_node *former; /* of the other running nodes, the one that stores most of it */
    uint64_t former_bytes;
    bool is_wanted_back; /* `former` is to get the slot back, and so has to keep it (slots.c) */
    const struct wire_slot_report *report; /* the holder's, or NULL */
    const struct cm_coding_node *source;   /* the running node that is complete, or NULL */
    bool is_available; /* there is a source, and it knows of no missing fragment */
};

struct cm_group_facts {
    const struct cm_group *group;
    struct cm_slot_facts slots[BOUND_FRAGMENTS];
    uint32_t sources;
    int margin;
    bool has_lost;     /* some holder has found a stripe that cannot be decoded */
    bool is_short;     /* some stripe may be undecodable without the fragments of a former holder */
    bool is_confirmed; /* each running source has reported; a holder, in this epoch (R109) */
    bool is_readable;  /* k slots are available and confirmed, and no stripe is lost */
    bool is_used;      /* some chain has stripes in it */
    bool has_data;     /* it may have stripes */
    bool is_exposed;   /* it would not survive the loss of one of several hosts */
    uint64_t load;     /* what one slot counts for in balancing */
    bool is_changed;   /* a change of it has been planned from these facts */
};

struct cm_group_book {
    struct cm_group_facts facts;
    uint64_t surveyed_version; /* of the group that `facts` describe */
    uint64_t wanted_back_us;   /* when a pass last found a slot that is to return; 0: never */
    uint64_t slot_bytes;       /* the size of a slot, as last known */
    uint64_t unsound_us;       /* when it last lacked a slot, or a holder's confirmation */
    struct cm_coding_progress rebuild;
};

/* Pointers in the results of a survey are valid until the step ends. */
struct cm_coding {
    struct map nodes; /* node id -> struct cm_coding_node */
    struct map books; /* group id -> struct cm_group_book */
    uint64_t recount; /* the challenge that was new when a client last asked for a recount, or 0 */

    /* The latest survey (survey.c). */
    struct pl_holders holders;                            /* in the order of the state's nodes */
    struct cm_coding_node *by_position[BOUND_NODES];      /* in the same order */
    struct cm_group_book *by_margin[BOUND_CODING_GROUPS]; /* smallest first, empty groups last */
    uint32_t group_count;
    struct cm_shapes shapes;
    uint64_t shapes_version; /* of the state that they were collected from */
    bool is_usage_known;     /* the heads of all chains have reported */
    uint64_t growth;         /* the load of an empty slot that takes new stripes */
    uint32_t used_percent;   /* the mean over the running nodes */

    /* Planning (coding.c). */
    uint64_t pass_us;        /* when the next pass is due */
    uint64_t pass_version;   /* of the state at the last one */
    uint64_t first_proposal; /* the proposals of a pass have consecutive ids */
    uint64_t node_proposal;  /* of a drain or maintenance whose outcome is not known yet, or 0 */
    uint32_t proposals;
    uint32_t pending;         /* those whose outcome is not known yet */
    uint32_t balance_next;    /* position in by_margin */
    uint32_t balanced;        /* groups in a row that needed no move */
    uint32_t slots_homeless;  /* at the last pass: they need a new holder, and no node can be one */
    uint32_t slots_undrained; /* the same for slots on nodes that are being drained */
    uint32_t slots_without_space; /* homeless ones that some node could take if it had space */
};

#endif
