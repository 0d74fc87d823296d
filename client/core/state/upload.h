/* The chunks (STAGE operations) of one upload are sent in the order of their indexes, because the
 * head refuses a gap. Its commit, the PUT that names it, follows the last of them without waiting
 * for their answers (R181). */
#ifndef CATENA_CLIENT_CORE_STATE_UPLOAD_H
#define CATENA_CLIENT_CORE_STATE_UPLOAD_H

#include "client/core/state/op.h"

enum commit_phase {
    COMMIT_FOLLOWS, /* it may be sent as soon as the last chunk was */
    COMMIT_EARLY,   /* a copy with its present number was sent before all chunks were staged */
    COMMIT_WAITS,   /* the head has found chunks missing, so it waits until all have ended */
};

struct upload {
    uint64_t key;
    struct id128 id;
    struct list_node ops; /* struct op.upload_node: STAGE, in index order */
    struct op *commit;    /* NULL unless one was submitted while chunks were pending */
    enum commit_phase phase;
};

/* Adds a STAGE to its upload. Indexes must be submitted in ascending order. */
void upload_enter(struct cl_core *core, struct op *op);
/* Makes a PUT the commit of its upload, if chunks of that are pending. */
void upload_follow(struct cl_core *core, struct op *op);
/* The operation has ended with `err`. The failure of a chunk becomes its commit's `verdict`. */
void upload_leave(struct cl_core *core, struct op *op, enum err err);
/* True if no earlier chunk is pending, or the one before was sent to the same node. */
bool upload_may_send(const struct op *op, uint32_t target);
/* It waits for the chunk before it. As after a wait for the window, a chunk's timeout then begins
 * when it is sent. */
void upload_wait_in_order(struct op *op);
/* A STAGE has failed: those behind it wait for it again. One that is in flight is sent again only
 * once the head has refused it, too. */
void upload_hold_later_stages(struct op *op);
/* A chunk or the commit was sent: what follows it may go. */
void upload_sent(struct cl_core *core, struct op *op);
/* The chunk that the operation follows; NULL if all before it have ended. */
struct op *upload_chunk_before(const struct op *op);

#endif
