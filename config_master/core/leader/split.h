/* The leader's part in splitting chains (R50). That chains are split, and which one is next, is
 * in the replicated state. Internal to config_master/core. */
#ifndef CATENA_CONFIG_MASTER_CORE_SPLIT_H
#define CATENA_CONFIG_MASTER_CORE_SPLIT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"
#include "config_master/core/cm_core.h"
#include "config_master/plan/chain_plan.h"

bool cm_split_is_running(const struct cm_core *core);
/* This chain is split now, or waits for it as the next one. */
bool cm_split_is_of(const struct cm_core *core, uint32_t chain);
void cm_split_reset(struct cm_core *core);
/* An operator wants more chains. */
void cm_split_ordered(struct cm_core *core);
void cm_split_row_changed(struct cm_core *core, uint32_t chain, unsigned change_kind);
/* A member said something new of a chain. */
void cm_split_told(struct cm_core *core, uint32_t chain);
void cm_split_tick(struct cm_core *core);
uint64_t cm_split_deadline_us(const struct cm_core *core);
/* What chain_plan has to know about the members. */
void cm_split_facts(const struct cm_core *core, uint32_t chain, struct plan_input *input,
                    struct plan_node *nodes);
/* Whether the running split waits for a stop to end, for a copy, or for a node that is away. */
bool cm_split_is_queued(const struct cm_core *core);
/* Appends what the running split does or waits for. */
void cm_split_print(const struct cm_core *core, struct text *text);
/* Into an ADMIN_REPLY. */
void cm_split_status(const struct cm_core *core, struct wire_message *message);

#endif
