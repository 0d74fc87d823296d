/* Whether a full disk has space for deletions that copy a value (R142). A chain has the smallest
 * of its replicas'. */
#ifndef CATENA_WIRE_SPARE_H
#define CATENA_WIRE_SPARE_H

enum wire_spare {
    WIRE_SPARE_NONE = 0, /* also what an older release says */
    WIRE_SPARE_SOON = 1, /* it is used up, and being reclaimed */
    WIRE_SPARE_SOME = 2,
};

#endif
