/* Why a retired copy is still needed: the one predicate behind every deletion of a stale replica or
 * of a former holder's slot, the end of a drain, the removal of a drained node, and the return of a
 * removed disk (R146).
 *
 * It rests on what the successors have told this leader. Whatever they have not told it is a reason
 * to keep the copy, so a new leader begins by keeping everything. */
#ifndef CATENA_CONFIG_MASTER_CORE_RETIRED_NEED_H
#define CATENA_CONFIG_MASTER_CORE_RETIRED_NEED_H

#include "base/text.h"
#include "config_master/core/leader/live.h"

/* In ascending order of weight. Only the heaviest reason is returned. */
enum cm_need {
    CM_NEED_NONE,
    CM_NEED_GRACE,      /* all is well, but not for long enough */
    CM_NEED_SUCCESSORS, /* one of them is down or incomplete; a set-aside copy has none */
    CM_NEED_REPORTS,    /* one of them has not confirmed its data to this leader */
    CM_NEED_REPAIR,     /* data is corrupt, missing, or on no running node */
};

/* For the copies of a chain or of a coding group, which has to exist. `owner` is the node that has
 * the copy, or NULL for any node. A group is judged by the latest survey. */
enum cm_need cm_retired_need(const struct cm_core *core, enum wire_retired_kind kind,
                             uint64_t subject, const struct cm_live *owner);

/* What needs a node's retired copies. The grace period does not count. */
struct cm_blocker {
    enum cm_need need; /* the heaviest reason, or CM_NEED_NONE */
    enum wire_retired_kind kind;
    uint64_t subject;                    /* the first chain or group with that reason */
    uint32_t counts[WIRE_RETIRED_KINDS]; /* of the chains and groups with any reason */
};

/* A node may have a copy of anything, unless this leader has compared its reports with the list.
 * NULL stands for such a node. */
struct cm_blocker cm_retired_blocker(const struct cm_core *core, const struct cm_node *node);
/* Appends the reason as a clause: "chain 3 has ...". */
void cm_blocker_print(const struct cm_blocker *blocker, struct text *text);

#endif
