/* What a drain would do to the spread of replicas. Pure. */
#ifndef CATENA_TOOLS_SHARED_DRAIN_VIEW_H
#define CATENA_TOOLS_SHARED_DRAIN_VIEW_H

#include "base/text.h"
#include "client/include/catena.h"

/* True if too few nodes would be left without the host; `out` then says so. The masters check only
 * single nodes. */
bool view_drain_refusal(const struct catena_cluster *cluster, const char *host, struct text *out);
/* True if the cluster has two hosts, and the loss of one can take a chain below the write floor;
 * `out` then says so. */
bool view_floor_warning(const struct catena_cluster *cluster, struct text *out);
/* True if that would be so without these nodes, or replicas would have to share a host or zone;
 * `out` then says so. */
bool view_drain_warning(const struct catena_cluster *cluster, const uint32_t *nodes, uint32_t count,
                        struct text *out);

#endif
