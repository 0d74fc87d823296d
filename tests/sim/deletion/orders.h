/* The orders to delete that have been committed in a world. They are remembered, because a node may
 * still be obeying one that the masters have let lapse. An order ends when its copy has a role
 * again. */
#ifndef CATENA_TESTS_SIM_DELETION_ORDERS_H
#define CATENA_TESTS_SIM_DELETION_ORDERS_H

#include "config_master/core/state/cm_state.h"
#include "tests/sim/sim.h"

struct order {
    uint64_t proposed_us; /* the evidence for it is older */
    uint32_t successors;  /* the set of the replicas or holders since it was committed */
};

void orders_init(struct world *world);
void orders_release(void);
/* After each step of a master. */
void orders_observe_master(const struct server *server);
/* Notes the DEAD records that the node applies (R99), and the roles that it takes. A disk numbers
 * its batches from 1. */
void orders_observe_batch(const struct sim_process *node, const struct kv_batch *batch,
                          uint64_t number);
/* An operator has told the node to discard this set-aside copy. */
void orders_note_discard(const struct sim_process *node, uint32_t number);
/* A crash or a rollback has left only the first `kept` batches on the node's disk. It has no trace
 * of the roles whose first entry came later. */
void orders_note_lost_batches(const struct sim_process *node, uint64_t kept);

/* The newest committed configuration, also while the masters have no leader. NULL: there is no such
 * chain. */
const struct plan_row *orders_chain(uint32_t chain);
/* The highest feature level that was committed. */
uint32_t orders_features(void);
/* Whether `older` has, or had before a split, the keys of `heir`. */
bool orders_is_ancestor(uint32_t older, uint32_t heir);
/* Whether later splits make `heir` from the keys that `chain` has now. An older ancestor has given
 * those keys away, and its restarts since then do not concern them. */
bool orders_will_split_off(uint32_t chain, uint32_t heir);
/* The chain that had the keys of `heir` after that many splits. */
uint32_t orders_ancestor(uint32_t heir, uint32_t splits);

uint32_t orders_chain_of_stripe(const struct wire_stripe *stripe);
/* Whether a record of this bucket and key belongs to the chain now. */
bool orders_has_record(uint32_t chain, uint64_t bucket, struct slice key);
/* Whether the node has ever stored an entry of the chain on its present disk, unless the disk has
 * lost the batch with the first one. */
bool orders_had_role(const struct sim_process *node, uint32_t chain);

/* Each of these returns NULL if there is no such order. The pointer is valid until the next call.
 * Below feature level 10 the masters commit none for a copy, and then every copy has one. */
const struct order *order_for_copy(const struct sim_process *node, struct wire_retired name);
const struct order *order_for_attempt(const struct wire_stripe *stripe);
const struct order *order_for_group(uint64_t group);
const struct order *order_for_history(const struct wire_stripe *stripe);
/* The masters did not commit it: the feature level was too low. */
bool order_is_implied(const struct order *order);
bool orders_have_discard(const struct sim_process *node, uint32_t number);

#endif
