/* Uploads that nobody goes on with, or whose bucket is gone, are dropped by the head. */
#ifndef CATENA_CHAINNODE_CORE_UPLOAD_H
#define CATENA_CHAINNODE_CORE_UPLOAD_H

#include "chainnode/core/types/cn_internal.h"

uint64_t cn_uploads_due_us(const struct cn_core *core);
void cn_uploads_tick(struct cn_core *core);
void cn_uploads_free(struct cn_core *core);
enum err cn_multi_watch(struct cn_core *core, struct cn_chain *chain);

#endif
