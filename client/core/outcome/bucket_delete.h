/* Deleting a bucket in three steps (R37).
 *
 *   MARK    the master marks it *deleting* and answers when the head of every chain has that map
 *           and all earlier puts of the bucket are decided: from now on nothing can be added
 *   LOOK    a listing over all tails
 *   FINISH  empty: removed;  REVERT  not empty: the mark is taken back
 *
 * Each step has a nonce of its own, so that its retries are recognised and it is not taken for the
 * step before. When the master says that what we know is void (a chain has another head, another
 * master leads, somebody reverted), the deletion begins again. */
#ifndef CATENA_CLIENT_CORE_OUTCOME_BUCKET_DELETE_H
#define CATENA_CLIENT_CORE_OUTCOME_BUCKET_DELETE_H

#include "client/core/state/op.h"

/* The leader has accepted MARK, FINISH or REVERT. */
void bucket_delete_answered(struct cl_core *core, struct op *op,
                            const struct wire_admin_reply *reply);
/* The listing of LOOK is complete. */
void bucket_delete_listed(struct cl_core *core, struct op *op, bool is_empty);
/* The leader says that the steps so far are void (NOT_READY). */
void bucket_delete_void(struct cl_core *core, struct op *op);
/* The deadline has come. True: the bucket may be marked, and the caller advances the operation once
 * more to send a REVERT. */
bool bucket_delete_give_up(struct cl_core *core, struct op *op);

#endif
