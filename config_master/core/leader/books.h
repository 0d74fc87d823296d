/* The leader's record of each chain (its book), with what each replica last reported about it,
 * and questions to it. Reports are entered by reports.c. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_BOOKS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_BOOKS_H

#include "config_master/core/leader/context.h"

/* What that node last said about the chain, under whatever incarnation; NULL: nothing. */
const struct cm_seen *cm_seen_find(const struct cm_core *core, uint32_t chain, uint32_t node);
/* The epoch of the chain that this member has acknowledged in this term, 0: none. */
uint64_t cm_acknowledged_epoch(const struct cm_core *core, uint32_t chain,
                               struct wire_member member);
/* Whether the process that reported this is a member of the active row. */
bool cm_seen_is_member(const struct cm_core *core, uint32_t chain, const struct cm_seen *seen);
/* A member of the active row has halted the chain, or two of them differ (R27). */
bool cm_chain_is_halted(const struct cm_core *core, uint32_t chain);
/* Notes since when the chain is under-replicated, and clears the alarm of a halt that is over. */
void cm_books_row_changed(struct cm_core *core, uint32_t chain);
/* There are more chains, or there is to be room for more. Pointers to books become invalid. */
void cm_books_grow(struct cm_core *core);
/* Empty books for the chains of the state. */
void cm_books_reset(struct cm_core *core);

#endif
