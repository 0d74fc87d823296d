/* From disk to memory: at startup, after a role ended, and when this node starts a chain (R33). */
#ifndef CATENA_CHAINNODE_CORE_LOAD_H
#define CATENA_CHAINNODE_CORE_LOAD_H

#include "chainnode/core/types/cn_internal.h"

/* Reads the state row and the end of the pending rows again: what the disk holds. */
enum err cn_load_summary(struct cn_core *core, struct cn_chain *chain);
/* Brings the pending rows into memory (R33). */
enum err cn_load_log(struct cn_core *core, struct cn_chain *chain);
enum err cn_load(struct cn_core *core);

#endif
