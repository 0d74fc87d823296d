/* Who has left each chain, and how long a node that is away is waited for (R198, R156, D35). Chains
 * and the slots of coding groups wait for `replace-after`, and longer for a node that is in
 * maintenance, was stopped cleanly, or has left with its whole host.
 *
 * Each master notes for itself when it saw a member leave its chain, whoever leads at the time. So
 * a new leader goes on with the times that it has seen, and one that has started since counts from
 * its start. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_ABSENCES_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_ABSENCES_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/cm_state.h"

/* What a node is to an under-replicated chain of which it is no member. */
struct cm_absence {
    bool is_former;    /* it has left since the chain was last fully replicated */
    bool has_served;   /* it did so with its present disk */
    uint64_t until_us; /* the chain waits for it before this time */
};

/* The state has other chains: the times that were noted mean nothing. */
void cm_absences_reset(struct cm_core *core, bool is_founding);
/* On every master, whoever leads. */
void cm_absences_row_changed(struct cm_core *core, uint32_t chain);
/* There are more chains, or there is to be room for more. */
void cm_absences_grow(struct cm_core *core);
/* A node's maintenance began, goes on or ended; on every master. */
void cm_absences_maintained(struct cm_core *core, uint32_t id);
/* The leader has proposed a change of it, which the countdown must not overwrite. */
void cm_absences_maintenance_proposed(struct cm_core *core, uint32_t id);
/* The node's published state has changed; on every master. */
void cm_absences_node_changed(struct cm_core *core, const struct cm_node *node);
void cm_absences_tick(struct cm_core *core);

uint64_t cm_replace_after_us(const struct cm_core *core);
/* 0: it is in none. */
uint64_t cm_maintenance_end_us(const struct cm_core *core, const struct cm_node *node);
/* Until when it is expected back from a clean stop, or with its host; 0: it is not. */
uint64_t cm_return_end_us(const struct cm_core *core, const struct cm_node *node);
/* The later of those two. */
uint64_t cm_expected_until_us(const struct cm_core *core, const struct cm_node *node);
/* When other nodes may get the data of a node that is missed since then. Urgency shortens the wait
 * to seconds, unless the node is expected back. */
uint64_t cm_awaited_until_us(const struct cm_core *core, const struct cm_node *node,
                             uint64_t since_us, bool is_urgent);
struct cm_absence cm_absence_of(const struct cm_core *core, const struct plan_row *row,
                                const struct cm_node *node);

#endif
