/* The newest state of an upload: staged chunks that are in memory, then its row. */
#ifndef CATENA_CHAINNODE_CORE_UPLOAD_STATE_H
#define CATENA_CHAINNODE_CORE_UPLOAD_STATE_H

#include "chainnode/core/types/cn_internal.h"

enum err cn_check_upload(struct cn_core *core, const struct cn_chain *chain,
                         const struct wire_forward *f);
enum err cn_upload_state(struct cn_core *core, const struct cn_chain *chain, struct id128 id,
                         struct cn_upload_state *ret_state);
void cn_upload_state_release(struct cn_upload_state *state);

#endif
