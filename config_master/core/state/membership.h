/* Questions about whom a chain's rows name. They need nothing but the rows. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATE_MEMBERSHIP_H
#define CATENA_CONFIG_MASTER_CORE_STATE_MEMBERSHIP_H

#include "config_master/core/state/cm_state.h"

/* As a member, as the joiner or in the serving set, under whatever incarnation. */
bool cm_row_names_node(const struct plan_row *row, uint32_t node);
/* As a member or as the joiner, under this very incarnation. */
bool cm_row_names_process(const struct plan_row *row, struct wire_member member);
/* In the active row or in the decided one. */
bool cm_chain_names_node(const struct cm_chain *chain, uint32_t node);
/* The chain is under-replicated, and neither a joiner nor a decided removal is in progress. */
bool cm_chain_is_short(const struct cm_chain *chain);

#endif
