/* How the disk does: how long batches wait for it, and proof that it works (R43). The masters take
 * a node whose disk hangs out of its chains, if the disk of another member works. */
#ifndef CATENA_CHAINNODE_CORE_DISK_HEALTH_H
#define CATENA_CHAINNODE_CORE_DISK_HEALTH_H

#include "chainnode/core/reports/structs.h"

void cn_disk_stored(struct cn_core *core, const struct cn_store *store);
void cn_disk_tell(const struct cn_core *core, struct wire_heartbeat *beat);
/* Another node's disk hangs, and this one has nothing to store that would show how it does. */
void cn_disk_prove(struct cn_core *core);

#endif
