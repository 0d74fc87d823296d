/* Joins the replicated groups with the failure detector's verdicts and the nodes' reports.
 * Planning, status and the checks of requests all read the result, so they agree on every margin.
 */
#ifndef CATENA_CONFIG_MASTER_CORE_CODING_SURVEY_H
#define CATENA_CONFIG_MASTER_CORE_CODING_SURVEY_H

#include "config_master/core/coding/context.h"

/* Fills the survey's fields in core->coding. Only for the leader. */
void cm_coding_survey(struct cm_core *core);

static inline bool cm_holder_runs(const struct cm_coding_node *node)
{
    return node != NULL && node->is_running;
}

/* Whether it runs, is not being drained, and its disk is neither slow nor at its reserve. */
bool cm_holder_is_fit(const struct cm_core *core, const struct cm_coding_node *node);
/* The holder's report if it is of the group's epoch, else NULL. */
const struct wire_slot_report *cm_slot_report(const struct cm_group_facts *facts, uint32_t slot);
/* What the holder of an incomplete slot has yet to store. */
uint64_t cm_slot_bytes_left(const struct cm_group_book *book, uint32_t slot);
/* The holders of all slots but `except`, which may be BOUND_FRAGMENTS. */
struct pl_group cm_group_members(const struct cm_group_facts *facts, uint32_t except);
/* A running holder other than `except` that has sent this leader no report yet, or 0. While there
 * is one, margins may be too high. */
uint32_t cm_unreported_holder(const struct cm_coding *coding, uint32_t except);

#endif
