/* The chunks (STAGE operations) of one upload are sent in the order of their indexes, because the
 * head refuses a gap. */
#ifndef CATENA_CLIENT_CORE_STATE_UPLOAD_H
#define CATENA_CLIENT_CORE_STATE_UPLOAD_H

#include "client/core/state/op.h"

struct upload {
    uint64_t key;
    struct id128 id;
    struct list_node ops; /* struct op.upload_node: STAGE, in index order */
};

/* Adds a STAGE to its upload. Indexes must be submitted in ascending order. */
void upload_enter(struct cl_core *core, struct op *op);
/* The operation has ended. Does nothing unless it is a STAGE. */
void upload_leave(struct cl_core *core, struct op *op);
/* True if no earlier chunk is pending, or the one before was sent to the same node. */
bool upload_may_stage(const struct op *op, uint32_t target);
/* A STAGE has failed: those behind it wait for it again. One that is in flight is sent again only
 * once the head has refused it, too. */
void upload_hold_later_stages(struct op *op);
/* A STAGE was sent or has ended: the next one may go. */
void upload_release_next_stage(struct cl_core *core, struct op *op);

#endif
