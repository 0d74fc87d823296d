/* An audit compares a slot with its siblings, page by page, to find the fragments that it lacks and
 * those that may be left over (R105, R109). A rebuild is the audit of an incomplete slot.
 *
 * It reads only keys. It stores no progress: after a restart it passes over what is there. */
#ifndef CATENA_CHAINNODE_CORE_HOLDER_AUDIT_H
#define CATENA_CHAINNODE_CORE_HOLDER_AUDIT_H

#include "chainnode/core/holder/slots.h"

/* The slot is held. Names are compared if it is incomplete, or its sum is doubted or differs. A
 * running audit that has already compared some names is followed by another: the reason for this
 * call may concern one of those. */
void cn_audit_begin(struct cn_core *core, struct cn_slot *slot);
/* Records of the slot may have vanished. Its names are compared, or only recounted while it is not
 * held, whatever interrupts that. */
void cn_audit_doubt_sum(struct cn_core *core, struct cn_slot *slot);
void cn_audit_cancel(struct cn_slot *slot);
/* Forgets the answers for the current page, because the group has changed. */
void cn_audit_ask_again(struct cn_slot *slot);
void cn_audit_step(struct cn_core *core, struct cn_slot *slot);
/* A slot that is not held has no audit, and may stay for long. If its sum is doubted, this counts
 * one more page of its own records, and corrects the sum after the last. */
void cn_audit_recount_former(struct cn_core *core, struct cn_slot *slot);
void cn_recv_fragment_listed(struct cn_core *core, const struct cn_event *event);

/* The stripes of the last page that the slot lacks. The audit goes on when all have been taken. */
bool cn_audit_has_missing(const struct cn_slot *slot);
struct wire_stripe cn_audit_take_missing(struct cn_slot *slot);

#endif
