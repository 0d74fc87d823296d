/* The background job that finds the snapshots which have lost something in this node's chains, for
 * the heartbeats (R141). It stores nothing. It reads nothing either until something is lost, and
 * then repeats its pass only when the losses or the cluster map have changed. */
#ifndef CATENA_CHAINNODE_CORE_SNAPSHOT_SURVEY_H
#define CATENA_CHAINNODE_CORE_SNAPSHOT_SURVEY_H

#include "chainnode/core/types/cn_internal.h"

uint64_t cn_survey_due_us(const struct cn_core *core);
void cn_survey_tick(struct cn_core *core);
void cn_survey_report(struct cn_core *core, struct wire_heartbeat *beat);
void cn_survey_free(struct cn_core *core);

#endif
