/* The nodes that a restore gives up. They may have gone on with a chain after the newest
 * configuration that the others know, so the restore records a restart of that chain (R164). */
#ifndef CATENA_CONFIG_MASTER_CORE_RESTORE_WITHOUT_H
#define CATENA_CONFIG_MASTER_CORE_RESTORE_WITHOUT_H

#include "base/map.h"
#include "config_master/core/state/cm_state.h"

struct cm_without {
    uint32_t nodes[BOUND_NODES];
    uint32_t count;
    struct map reports; /* node -> the positions of its replicas */
};

void cm_without_init(struct cm_without *without, const uint32_t *nodes, uint32_t count);
void cm_without_release(struct cm_without *without);
bool cm_without_has(const struct cm_without *without, uint32_t node);
/* Takes the positions from a heartbeat. True: the node's full report is still needed. */
bool cm_without_heard(struct cm_without *without, const struct wire_heartbeat *beat);
/* Adds the restarts to a restored state. `known` has the row from which each chain was restored.
 * If cursors cannot show a restart, all change feeds begin again at `index` (R158). */
void cm_without_restart(const struct cm_without *without, const struct plan_row *known,
                        struct cm_state *state, uint64_t index);

#endif
