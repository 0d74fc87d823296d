/* Cluster generations, and the ids that restored masters cannot know (R47, R91). */
#ifndef CATENA_WIRE_GENERATION_H
#define CATENA_WIRE_GENERATION_H

#include "wire/messages.h"

/* A restore advances the log index by at least this: 1,000 entries a second for 34 years. */
#define WIRE_GENERATION_STEP ((uint64_t)1 << 40)

/* Every id from before the last restore is below this. 0 if there was no restore before `index`. */
static inline uint64_t wire_generation_start(uint64_t index)
{
    return index - index % WIRE_GENERATION_STEP;
}

/* Whether masters at `index` may have missed the snapshot or coding group `id`. A restore below
 * feature level 9 records no gap, but the nodes that it left out may have reached that level. */
static inline bool wire_is_in_gap(const struct wire_snapshot_gap *gaps, uint32_t count,
                                  uint64_t index, uint64_t id)
{
    for (uint32_t i = 0; i < count; i++)
        if (id > gaps[i].after && id < gaps[i].before)
            return true;
    return count == 0 && id < wire_generation_start(index);
}

#endif
