/* Erasure coding in a simulated world: an operator, faults of fragments, and the checks.
 *
 * Coding has no workload of its own, because it has to be invisible to all the others. In a world
 * without options.coding_width, nothing here draws a random number or writes a trace line. */
#ifndef CATENA_TESTS_SIM_CODING_CODING_H
#define CATENA_TESTS_SIM_CODING_CODING_H

#include "chainnode/core/cn_core.h"
#include "tests/sim/sim.h"

/* ---- operator.c ---- */

/* Sets and changes the policies of the workloads' buckets until the faults end. */
void coding_operator_begin(struct world *world);
/* Lets former holders delete their fragments without a grace period. */
void coding_end_grace(struct world *world);
/* Switches coding off where the hosts have changed so that the shape no longer fits. */
void coding_drop_unfit_policies(struct world *world);
/* Removes the donors that the masters have admitted (R148). Fails if any other removed node is
 * listed. */
void coding_remove_donors(struct world *world);
/* Switches coding off for every bucket that has a policy. */
void coding_switch_off(struct world *world);
bool coding_is_off(struct world *world);

/* ---- fault_holders.c ---- */

void coding_faults_begin(struct world *world);
/* Whether every stripe would survive the loss of any one more disk. */
bool coding_has_margin(struct world *world);
/* Whether every stripe would survive the loss of this node's disk. */
bool coding_can_spare(const struct sim_process *node);
/* Corrupts fragments of one stripe, within its margin. A world without a budget goes beyond that
 * for the archive. False: the stripe has no margin. */
bool coding_corrupt_fragments(struct world *world);
/* Whether some node lists a coded object with this key as lost or unreadable (R206). */
bool coding_is_reported(struct world *world, struct slice key);

/* ---- stripes.c ---- */

void stripes_init(struct world *world);
void stripes_release(void);
/* Checks the effects of a node's step, before they run. */
void stripes_observe(struct sim_process *node, const struct cn_effects *effects);
/* The node's disk is about to be wiped or rolled back. */
void stripes_note_disk_loss(const struct sim_process *node);
/* A store hides records of fragments from scans for a while. */
void stripes_note_hidden_records(void);
/* Whether `record` is a stub of these bytes, and the disks have enough of its fragments. */
bool stripes_can_restore(struct slice record, struct slice bytes);
/* How many stubs have been committed. */
uint64_t stripes_coded(void);
/* Whether a fault has done something to fragments that only a scrub is sure to find. */
bool stripes_need_scrub(void);

/* ---- check_coding.c ---- */

/* Notes the chains in which a restart has brought back a stub whose fragments the lost history had
 * deleted, because it had released or decoded the chunk (D124). */
void coding_note_outdated_stubs(struct world *world);
/* Whether all stripes are whole, all policies are carried out, no fragment is left over, and the
 * leader's figures are true. The chains are quiet. Otherwise the text has the first flaw. */
bool coding_is_at_rest(struct world *world, struct text *ret_flaw);

#endif
