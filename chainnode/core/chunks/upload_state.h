/* The newest state of an upload: staged chunks that are in memory, then its row. */
#ifndef CATENA_CHAINNODE_CORE_UPLOAD_STATE_H
#define CATENA_CHAINNODE_CORE_UPLOAD_STATE_H

#include "chainnode/core/chunks/structs.h"

/* An upload as the client that publishes it describes it. */
struct cn_staged {
    struct id128 upload;
    uint32_t chunk_count;
    uint32_t chunk_bytes;
    uint64_t size;
};

/* Whether the upload is open for the key of `update`, and has exactly those chunks. */
enum err cn_check_upload(struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_update *update, const struct cn_staged *staged);
enum err cn_upload_state(struct cn_core *core, const struct cn_chain *chain, struct id128 id,
                         struct cn_upload_state *ret_state);
void cn_upload_state_release(struct cn_upload_state *state);

#endif
