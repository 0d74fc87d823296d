/* DAMAGE_LIST: what is corrupt in the chains that this node serves, by bucket, key and version. */
#ifndef CATENA_CHAINNODE_CORE_DAMAGE_LIST_H
#define CATENA_CHAINNODE_CORE_DAMAGE_LIST_H

#include "chainnode/core/types/cn_internal.h"

/* One page. Its items are valid until the next step. */
struct wire_damage_listed cn_damage_page(struct cn_core *core, const struct wire_damage_list *list);
void cn_recv_damage_list(struct cn_core *core, const struct cn_event *event);

#endif
