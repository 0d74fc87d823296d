/* The way back from a coded run to replicas (R102). */
#ifndef CATENA_CHAINNODE_CORE_CODING_DECODE_H
#define CATENA_CHAINNODE_CORE_CODING_DECODE_H

#include "chainnode/core/coding/coder.h"

/* Whether the chain has all its replicas, and room on them. */
bool cn_decode_is_possible(const struct cn_core *core, const struct cn_chain *chain);
/* `coded` has no backing if it stands for a single stub whose record was given up (R64). */
void cn_decode_begin(struct cn_core *core, struct cn_coding_task *task,
                     const struct cn_attempt_record *coded);
/* ERR_BUSY: it goes on. ERR_OK: all chunks are ordered. Otherwise the run stays coded. */
enum err cn_decode_step(struct cn_core *core, struct cn_coding_task *task);

#endif
