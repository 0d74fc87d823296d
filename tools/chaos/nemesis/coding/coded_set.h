/* A few objects in a bucket of their own, with which a nemesis observes erasure coding. They stay
 * for the rest of the run, so all later faults hit them too. Each function that returns false has
 * recorded a broken promise or has declined. */
#ifndef CATENA_TOOLS_CHAOS_NEMESIS_CODING_CODED_SET_H
#define CATENA_TOOLS_CHAOS_NEMESIS_CODING_CODED_SET_H

#include "tools/chaos/rig/probe.h"
#include "tools/chaos/rig/rig_coding.h"

enum { CODED_SET_OBJECTS = 4 };

struct coded_set {
    const char *bucket;
    struct probe objects[CODED_SET_OBJECTS];
    struct catena_shape shape; /* of the latest coded_set_convert() */
    bool is_written;
};

/* Creates the objects, or replaces them with other bytes. */
bool coded_set_write(struct rig *rig, struct coded_set *set);
/* Judges that every byte can be read. `when` completes the sentence "cannot be read ...". */
bool coded_set_read(struct rig *rig, const struct coded_set *set, const char *when);
/* Creates the objects if necessary, sets the shape, and waits until they all have it. */
bool coded_set_convert(struct rig *rig, struct coded_set *set, struct catena_shape shape);
/* After a fault: the objects reach RIG_SHAPE, every group is rebuilt, and they can be read. */
bool coded_set_expect_healed(struct rig *rig, struct coded_set *set);

/* Draws different holders of one group that has data, and names them in the report. */
bool coded_set_draw_holders(struct rig *rig, struct host *ret_holders[RIG_CODING_M]);

#endif
