/* Erasure coding in a run with --coding. The buckets of all workloads are coded as 4+2, so every
 * workload that writes chunks reads fragments. */
#ifndef CATENA_TOOLS_CHAOS_RIG_RIG_CODING_H
#define CATENA_TOOLS_CHAOS_RIG_RIG_CODING_H

#include "tools/chaos/rig/rig.h"

enum { RIG_CODING_K = 4, RIG_CODING_M = 2, RIG_CODING_LIMIT_US = 120000000 };
#define RIG_SHAPE ((struct catena_shape){RIG_CODING_K, RIG_CODING_M})
#define RIG_SHAPE_OFF ((struct catena_shape){0, 0})

/* One attempt to set a policy for all objects that have chunks. A NULL bucket means all buckets. */
bool rig_try_coding(struct rig *rig, const char *bucket, struct catena_shape shape,
                    uint32_t after_s);
/* Retries that, and judges that it succeeds. */
bool rig_set_coding(struct rig *rig, const char *bucket, struct catena_shape shape,
                    uint32_t after_s);

/* These two are for after the clients have ended. Each judges that its wait ends in time. */
/* Waits until nothing is coded, rebuilt or deleted any more. */
bool rig_await_coding_idle(struct rig *rig);
/* Switches coding off everywhere, discards the fragments that a chain restart has lost, and waits
 * until the holders report no fragments. */
bool rig_end_coding(struct rig *rig);

#endif
