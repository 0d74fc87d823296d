/* One attempt to code a run, from its BEGUN record to its CODED record (R98). */
#ifndef CATENA_CHAINNODE_CORE_CODING_ENCODE_H
#define CATENA_CHAINNODE_CORE_CODING_ENCODE_H

#include "chainnode/core/coding/coder.h"

/* Begins with the chunks of the task's span before `end`. False: no group takes stripes now. */
bool cn_encode_begin(struct cn_core *core, struct cn_coding_task *task, uint32_t end);
/* ERR_BUSY: it goes on. ERR_OK: the CODED record is ordered. Otherwise the attempt has failed. */
enum err cn_encode_step(struct cn_core *core, struct cn_coding_task *task);
void cn_encode_confirmed(struct cn_core *core, const struct wire_fragment_done *done);

#endif
