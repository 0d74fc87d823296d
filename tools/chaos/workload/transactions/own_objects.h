/* Objects that only one worker puts, appends to and deletes. So it knows their exact state, and a
 * copy of this struct says what a snapshot that it takes must show. */
#ifndef CATENA_TOOLS_CHAOS_OWN_OBJECTS_H
#define CATENA_TOOLS_CHAOS_OWN_OBJECTS_H

#include "tools/chaos/workload/load.h"

enum { OWN_OBJECTS = 6, OWN_PIECES_MAX = 4 };

/* All zeros: there are no objects. */
struct own_objects {
    uint32_t prefix; /* The keys are "own-PREFIX/INDEX". */
    struct own_object {
        uint32_t count; /* of pieces; 0: the key is absent */
        struct {
            uint32_t value; /* value.h */
            uint32_t length;
        } pieces[OWN_PIECES_MAX];
    } objects[OWN_OBJECTS];
};

/* Makes one random change. After an unknown outcome it starts over under a new prefix. */
void own_objects_change(struct worker *worker, const char *bucket, struct own_objects *own);
/* Lists and reads the objects in a snapshot, and reports any difference as a broken promise.
 * Returns the status of the first request that failed. */
enum catena_status own_objects_compare(struct worker *worker, const char *pinned,
                                       const struct own_objects *own);

#endif
