/* A record is appended (R58): the head makes the whole new value, a manifest with a tail
 * (wire/manifest.h), and the entry is a PUT of that. */
#ifndef CATENA_CHAINNODE_CORE_RECV_APPEND_H
#define CATENA_CHAINNODE_CORE_RECV_APPEND_H

#include "chainnode/core/objects/structs.h"

/* admission->update names the record, as a put names its value. ERR_OK: it names the object with
 * the record now, and *ret_manifest, the caller's, is its payload. */
enum err cn_decide_append(struct cn_core *core, const struct cn_chain *chain,
                          struct cn_admission *admission, const struct cn_object_state *newest,
                          struct buf **ret_manifest);

#endif
