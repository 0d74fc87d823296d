/* The records of coding groups in the stored map (replica/stored_map.h). */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_STORED_GROUP_H
#define CATENA_CHAINNODE_CORE_FORMAT_STORED_GROUP_H

#include "chainnode/core/types/cn_rows.h"

/* The third byte of their keys. */
enum { CN_STORED_GROUP = 'g' };

/* Deletes the record if the group is retired. */
void cn_stored_group_put(struct kv_batch *batch, const struct wire_group *group);
void cn_stored_groups_delete(struct kv_batch *batch);
/* The group points to `slots`, which has room for BOUND_FRAGMENTS. */
bool cn_stored_group_decode(struct slice key, struct slice value, struct wire_group_slot *slots,
                            struct wire_group *ret_group);

#endif
