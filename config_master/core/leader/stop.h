/* A planned stop of the whole cluster (R49): its states and what the other parts ask. Internal to
 * config_master/core. */
#ifndef CATENA_CONFIG_MASTER_CORE_STOP_H
#define CATENA_CONFIG_MASTER_CORE_STOP_H

#include "config_master/core/cm_core.h"
#include "config_master/plan/chain_plan.h"
#include "wire/admin.h"

void cm_stop_reset(struct cm_core *core);
/* The setting has changed. */
void cm_stop_changed(struct cm_core *core);
void cm_stop_tick(struct cm_core *core);
uint64_t cm_stop_deadline_us(const struct cm_core *core);
void cm_stop_proposed(struct cm_core *core, uint64_t id);
bool cm_stop_is_draining(const struct cm_core *core);
/* What chain_plan has to know of a stop, and which of the nodes have the same history. */
void cm_stop_facts(const struct cm_core *core, uint32_t chain, struct plan_input *input,
                   struct plan_node *nodes);
/* How long returners are gathered before a chain starts without the others (R33). */
uint64_t cm_stop_grace_us(const struct cm_core *core, uint32_t chain);
/* Into an ADMIN_REPLY. */
void cm_stop_status(struct cm_core *core, struct wire_message *message);
/* Called before a new stop is ordered: proposes the end of a former one whose chains have gone
 * on. False: the cluster is still starting. */
bool cm_stop_end_former(struct cm_core *core);

#endif
