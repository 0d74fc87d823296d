/* Parts that have outlived their multipart upload, because their records could not be read when it
 * ended (R60). The head ends such an upload again (R163). */
#ifndef CATENA_CHAINNODE_CORE_WRITE_ORPHAN_PARTS_H
#define CATENA_CHAINNODE_CORE_WRITE_ORPHAN_PARTS_H

#include "chainnode/core/types/cn_internal.h"

/* Takes a VERIFIED event. What cannot be ordered now is left to the next verification. */
void cn_orphan_parts_end(struct cn_core *core, const struct cn_event *event);

#endif
