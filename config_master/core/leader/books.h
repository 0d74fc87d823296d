/* The leader's record of each chain (its book), with what each replica last reported about it,
 * and questions to it. Reports are entered by reports.c. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_BOOKS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_BOOKS_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/job_progress.h"
#include "config_master/plan/join_plan.h"

enum {
    CM_SEEN = BOUND_CHAIN_MEMBERS + 2,
    /* Any of these in a report means that a retired copy may be needed for a repair (R146). */
    CM_REPORT_DAMAGE = WIRE_REPORT_ROTTEN | WIRE_REPORT_DAMAGED | WIRE_REPORT_HALTED |
                       WIRE_REPORT_CORRUPT | WIRE_REPORT_LOST | WIRE_REPORT_SEEKS,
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
    uint64_t changed_us;        /* its row changed then, or this leader began */
    uint64_t unsound_us;        /* its row changed then, or a member was damaged or halted (R44) */
    uint64_t short_since_us;    /* it has too few members, as far as this leader knows; 0: no */
    uint64_t told;              /* newest committed position that a member told this leader (R34) */
    uint64_t told_digest;
    uint64_t told_epoch;
    char alarm[128];       /* why a member halted the chain, or whose history differs (R27) */
    bool is_alarm_of_halt; /* `alarm` is the reason of a halt, and ends with it */
    uint64_t bytes_least;  /* a cancelled move has shown that the chain is this large (R72) */
    uint64_t bytes_least_until_us;
    uint64_t target_used; /* space used on the target when this leader ordered the latest move */
    uint32_t target;      /* that node; 0: none */
    uint32_t joiner;      /* of the active row, before its newest change; 0: none */
    enum join_copy joiner_copy; /* what the joiner had when this leader chose it for a repair */
    struct cm_seen seen[CM_SEEN];
    struct cm_chain_jobs jobs;
};

/* What that node last said about the chain, under whatever incarnation; NULL: nothing. */
const struct cm_seen *cm_seen_find(const struct cm_core *core, uint32_t chain, uint32_t node);
/* The epoch of the chain that this member has acknowledged in this term, 0: none. */
uint64_t cm_acknowledged_epoch(const struct cm_core *core, uint32_t chain,
                               struct wire_member member);
/* Whether the process that reported this is a member of the active row. */
bool cm_seen_is_member(const struct cm_core *core, uint32_t chain, const struct cm_seen *seen);
/* The chain's joiner, even if the change that adds it is not committed yet; 0: none. */
uint32_t cm_planned_joiner(const struct cm_core *core, uint32_t chain);
/* A member of the active row has halted the chain, or two of them differ (R27). */
bool cm_chain_is_halted(const struct cm_core *core, uint32_t chain);
/* Notes since when the chain is under-replicated, and clears the alarm of a halt that is over. */
void cm_books_row_changed(struct cm_core *core, uint32_t chain);
/* There are more chains, or there is to be room for more. Pointers to books become invalid. */
void cm_books_grow(struct cm_core *core);
/* Empty books for the chains of the state. */
void cm_books_reset(struct cm_core *core);

#endif
