/* A holder's tasks: rebuilding a fragment (R106), and asking for an attempt's fate (R107).
 *
 * They come from audits and from marks. A task gives up after a few tries, and leaves a mark if it
 * has failed, so that a lost stripe or an unavailable chain holds up nothing else. */
#ifndef CATENA_CHAINNODE_CORE_HOLDER_TASKS_H
#define CATENA_CHAINNODE_CORE_HOLDER_TASKS_H

#include "chainnode/core/holder/slots.h"

/* Whether a fetch has ended that cn_tasks_step has not seen. */
bool cn_tasks_have_news(const struct cn_holder *holder);
void cn_tasks_step(struct cn_core *core);
/* Starts as many as the windows and `repair-rate` allow, those with the least margin first. */
void cn_tasks_start(struct cn_core *core);
void cn_tasks_cancel(struct cn_core *core, const struct cn_slot *slot);
void cn_recv_fate(struct cn_core *core, uint32_t node, const struct wire_fate *answer);
/* A FRAGMENT_DONE with request 0 confirms a hint. */
void cn_recv_hint_done(struct cn_core *core, const struct wire_fragment_done *done);

#endif
