/* Disks that clients fill with objects, and empty again. */
#ifndef CATENA_TOOLS_CHAOS_FILLING_H
#define CATENA_TOOLS_CHAOS_FILLING_H

#include "tools/chaos/rig/rig.h"

/* Puts objects until the small disks of the nodes from `first_node` on are full, and judges that
 * the refusal names a node, that everything can be read and deleted, and that puts then resume. The
 * second fault of a pair comes while the disks are full. */
void filling_run(struct rig *rig, uint32_t first_node);

#endif
