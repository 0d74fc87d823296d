/* The copies that faults have destroyed, and whether the masters could know of that.
 *
 * No order can allow for a fault that comes later, or for damage that nobody has read yet. So a
 * destroyed copy still counts towards the margin, unless it was *known* three seconds before the
 * order was proposed; that is time enough for a report. A disk that is wiped, rolled back or taken
 * away is known at once. A corrupt or vanished chunk or fragment is known once its node has stored
 * a mark for it (R59, R109). A corrupt record leaves no mark, and always counts. */
#ifndef CATENA_TESTS_SIM_DELETION_LOSSES_H
#define CATENA_TESTS_SIM_DELETION_LOSSES_H

#include "tests/sim/deletion/orders.h"

void losses_init(struct world *world);
void losses_release(void);

/* For the faults. */
void losses_note_disk(const struct sim_process *node);
void losses_note_row(const struct sim_process *node, unsigned family, struct slice key);
/* Notes the marks. */
void losses_observe_batch(const struct sim_process *node, const struct kv_batch *batch,
                          uint64_t number);
/* A crash has lost the batches from number `first` on while the disk was still writing them, so
 * their marks were never stored. A mark that was written without a sync, and then lost, counts. */
void losses_note_interrupted(const struct sim_process *node, uint64_t first);

/* Fails the world if a chunk is repaired that nothing can have damaged. The repair would hide that
 * a replica had lost it. */
void losses_judge_alarm(const struct sim_process *node, const char *line);

/* Whether a fault has ever hit this row of the node's disk, in whichever half of a split. */
bool losses_have_row(const struct sim_process *node, unsigned family, struct slice key);
/* Whether a fault that the order could not know of explains that the node lacks the row. */
bool losses_excuse(const struct order *order, const struct sim_process *node, unsigned family,
                   struct slice key);

#endif
