/* Who holds the slots of a group (R111): completion, replacement and moves.
 *
 *     A complete --assign--> B incomplete, A outgoing --B reports--> B complete
 *         ^                        |        |
 *         +-- reinstate, call off -+        +--assign--> C incomplete, A outgoing
 *
 * A group takes no stripes while a slot is incomplete, so the outgoing holder stays complete, and
 * it counts towards the margin whenever it runs. A move therefore costs no margin.
 *
 * Each function reads the latest survey, changes `next`, which starts as a copy of the group, and
 * returns whether it has. */
#ifndef CATENA_CONFIG_MASTER_CORE_CODING_SLOTS_H
#define CATENA_CONFIG_MASTER_CORE_CODING_SLOTS_H

#include "config_master/core/coding/context.h"

/* Acts on completed rebuilds, and on holders that have failed, returned or are being drained. */
bool cm_slots_repair(struct cm_core *core, struct cm_group_book *book, struct cm_group *next);
/* Sets is_wanted_back of each slot, and returns whether any is. Only before the group is changed.
 */
bool cm_slots_find_returns(struct cm_core *core, struct cm_group_book *book);
/* Moves those slots to their former holders, which copy only what they lack (R157). */
bool cm_slots_give_back(struct cm_core *core, struct cm_group_book *book, struct cm_group *next);
/* Moves at most one slot: off a full disk, to spread the group, or to even out the load. */
bool cm_slots_balance(struct cm_core *core, struct cm_group_book *book, struct cm_group *next);

#endif
