#include "config_master/core/admin/op_node_maintenance.h"

#include "base/features.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/coding/checks.h"
#include "config_master/core/leader/absences.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/node_return.h"

enum { MAINTENANCE_MAX_S = 7 * 86400 };

void cm_op_node_maintenance(struct cm_core *core, struct cm_request *request)
{
    if (!cm_request_has_level(core, request, FEATURES_PATIENCE, "maintenance needs"))
        return;
    const struct cm_node *node = cm_request_node(core, request);
    if (node == NULL)
        return;
    if (request->b > MAINTENANCE_MAX_S) {
        cm_request_reply(
            core, request, ERR_INVALID, 0, 0,
            "maintenance lasts at most 7 days; drain a node that will be away for longer");
        return;
    }
    struct cm_why why;
    enum err err = request->b == 0 ? ERR_OK : cm_coding_check_maintenance(core, node, &why);
    if (err != ERR_OK) {
        cm_request_reply(core, request, err, 0, 0, "%s", why.text);
        return;
    }
    struct cm_item item = {.kind = CM_ITEM_NODE_MAINTENANCE};
    item.u.node_maintenance.node = node->id;
    item.u.node_maintenance.seconds = (uint32_t)request->b;
    cm_absences_maintenance_proposed(core, node->id);
    cm_request_propose(core, request, &item);
    cm_coding_await(core, request->id);
}

void cm_apply_node_maintenance(struct cm_apply *apply, const struct cm_item *item,
                               struct cm_answer *answer)
{
    struct cm_node *node = cm_state_node(apply->state, item->u.node_maintenance.node);
    if (node == NULL) {
        cm_answer_refuse(answer, ERR_NOT_FOUND, "the cluster has no node %u",
                         item->u.node_maintenance.node);
        return;
    }
    node->maintenance_s = item->u.node_maintenance.seconds;
    /* R156: only an operator ends the wait for the node. The leader's countdown has no nonce. */
    if (node->maintenance_s == 0 && item->nonce != 0)
        cm_return_raise(apply, node, CM_RETURN_GIVEN_UP);
    if (apply->observer != NULL && apply->observer->on_maintenance != NULL)
        apply->observer->on_maintenance(apply->observer->context, node->id);
}
