/* KEY_CREATE, KEY_ROTATE, KEY_GRANT, KEY_UPDATE, KEY_REVOKE: the changes of the table of access
 * keys (D20).
 *
 * Each carries a record (wire/access_key.h) with what is new: a secret, grants, attributes. The
 * secret comes from the client, so that a repeated request (same nonce) finds its own success and
 * no answer that is kept holds a secret. No text here names more of a key than its id. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_KEY_CHANGE_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_KEY_CHANGE_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_key_change(struct cm_core *core, struct cm_request *request);
void cm_apply_key_change(struct cm_apply *apply, const struct cm_item *item,
                         struct cm_answer *answer);

#endif
