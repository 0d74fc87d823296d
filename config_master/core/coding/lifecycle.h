/* Which groups there are, and which take new stripes: creation, opening and closing, the release of
 * former holders (R112), and retirement (R113). All functions read the latest survey. */
#ifndef CATENA_CONFIG_MASTER_CORE_CODING_LIFECYCLE_H
#define CATENA_CONFIG_MASTER_CORE_CODING_LIFECYCLE_H

#include "config_master/core/coding/context.h"

/* Changes `next`, which starts as a copy of the group, and returns whether it has. */
bool cm_group_advance(struct cm_core *core, struct cm_group_book *book, struct cm_group *next);
/* How many groups of the shape to create now. A cluster that has grown gets more only once it is
 * balanced: otherwise the new nodes would get all the empty groups, and none of the data. */
uint32_t cm_groups_missing(const struct cm_core *core, struct cm_shape shape, bool is_balanced);
/* False if the nodes cannot carry another group. */
bool cm_group_create(struct cm_core *core, struct cm_shape shape, struct cm_group *ret_group);
/* Finds a group that a node stores and that restored masters have missed (R114). */
bool cm_group_adopt(const struct cm_core *core, struct cm_group *ret_group);

#endif
