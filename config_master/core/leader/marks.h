/* How far each chain has committed, slowly replicated (R34, S13): so that a disk which went back in
 * time is recognised when it returns, also by a leader that never heard it before.
 *
 * One mark for a whole chain is enough, and says more than one for each member: what one member
 * knows committed was durable on every member of that row (R8), and who was appended since held it
 * too (R22). So each member of the serving set must show at least the mark, and the same digest
 * where it stands at the mark. Whoever shows less was restored from an older copy: it is never a
 * starter (R33), and joins like an empty disk.
 *
 * The window that remains: marks are written down every two seconds at most, so a disk that went
 * back by less than what was committed since the last mark of a leader that is gone too is not
 * recognised. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_MARKS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_MARKS_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/books.h"

/* A member of the active row says how far it has committed. */
void cm_marks_told(struct cm_core *core, struct wire_member sender,
                   const struct wire_chain_report *report);
/* R34: what returned shows less than its chain had committed, or another history. */
bool cm_marks_is_rolled_back(const struct cm_core *core, uint32_t chain,
                             const struct cm_seen *seen);
void cm_marks_tick(struct cm_core *core);
void cm_marks_proposed(struct cm_core *core, uint64_t id);
void cm_marks_reset(struct cm_core *core);

#endif
