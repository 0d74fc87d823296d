/* Whether a listing could be short because records are lost (R42, R144). */
#ifndef CATENA_CHAINNODE_CORE_READ_LIST_LOSSES_H
#define CATENA_CHAINNODE_CORE_READ_LIST_LOSSES_H

#include "chainnode/core/types/cn_internal.h"

/* `message` is a LIST or a PARTS_LIST. All keys with its prefix after its start count, also those
 * beyond the page. */
bool cn_list_meets_loss(const struct cn_chain *chain, const struct wire_message *message);

#endif
