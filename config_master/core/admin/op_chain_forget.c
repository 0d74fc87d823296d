#include "config_master/core/admin/op_chain_forget.h"

#include "base/features.h"
#include "base/planted.h"
#include "base/text.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/corruption.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/state/apply_chains.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/restarts.h"

void cm_op_chain_forget(struct cm_core *core, struct cm_request *request)
{
    if (request->a >= core->state->chain_count) {
        cm_request_reply(core, request, ERR_NOT_FOUND, 0, 0, "there is no chain %llu",
                         (unsigned long long)request->a);
        return;
    }
    const struct cm_chain *chain = &core->state->chains[request->a];
    const struct cm_node *node =
        request->b > UINT32_MAX ? NULL : cm_state_node(core->state, (uint32_t)request->b);
    if (node == NULL || !cm_is_alive(core, node->id)) {
        cm_request_reply(core, request, ERR_NOT_FOUND, 0, 0, "node %llu is not alive",
                         (unsigned long long)request->b);
        return;
    }
    for (uint32_t i = 0; i < chain->active.members_count; i++) {
        struct wire_member member = chain->active.members[i];
        const struct cm_node *known = cm_state_node(core->state, member.node);
        bool is_corrupt = core->state->features >= FEATURES_RESCUE &&
                          cm_corruption_lacks_records(core, (uint32_t)request->a, member);
        if (known != NULL && known->incarnation == member.incarnation && !is_corrupt &&
            cm_is_alive(core, member.node) && !PLANTED(R64_LIVE_CHAIN_RESTARTED)) {
            cm_request_reply(core, request, ERR_BUSY, 0, 0,
                             "chain %llu has a live replica on node %u and needs no restart",
                             (unsigned long long)request->a, member.node);
            return;
        }
    }
    /* Without its report, an intact replica would count as incomplete (R62), and every older
     * snapshot as lost (R90). Clients retry BUSY. */
    const struct cm_live *live = map_get(&core->lives, node->id);
    if (live == NULL || !live->is_reported || live->incarnation != node->incarnation) {
        cm_request_reply(core, request, ERR_BUSY, 0, 0,
                         "node %u has not reported its replicas yet; try again", node->id);
        return;
    }
    struct cm_item item = {.kind = CM_ITEM_CHAIN_FORGET};
    struct cm_change *change = &item.u.chain_forget;
    if (core->state->features >= FEATURES_RESCUE) {
        item.kind = CM_ITEM_CHAIN_RESTART;
        item.u.chain_restart.position = cm_rescue_position(core, node, (uint32_t)request->a);
        change = &item.u.chain_restart.change;
    }
    change->kind = CM_CHANGE_DECIDE;
    change->chain = (uint32_t)request->a;
    change->expected_epoch = chain->active.epoch;
    change->expected_decided = chain->has_decided ? chain->decided.epoch : 0;
    change->row = chain->active;
    change->row.epoch = (chain->has_decided ? chain->decided.epoch : chain->active.epoch) + 1;
    memset(change->row.members, 0, sizeof change->row.members);
    change->row.members[0] =
        (struct wire_member){.node = node->id, .incarnation = node->incarnation};
    change->row.members_count = 1;
    change->row.joiner = (struct wire_member){0};
    change->row.frozen = false;
    TRACE(&core->options.trace, "chain-forget chain=%u node=%u epoch=%llu", change->chain, node->id,
          (unsigned long long)change->row.epoch);
    cm_request_propose(core, request, &item);
}

void cm_apply_chain_forget(struct cm_apply *apply, const struct cm_item *item,
                           struct cm_answer *answer)
{
    bool is_remembered = item->kind == CM_ITEM_CHAIN_RESTART;
    struct cm_change order = is_remembered ? item->u.chain_restart.change : item->u.chain_forget;
    order.row.epoch = cm_restarts_unique_epoch(apply->state, order.chain, order.row.epoch);
    const struct cm_change *change = &order;
    if (change->kind != CM_CHANGE_DECIDE || !cm_apply_change(apply, change)) {
        cm_answer_refuse(answer, ERR_NOT_READY,
                         "the chain has changed meanwhile; check its state and try again");
        return;
    }
    /* What the lost members had committed is given up: it is nobody's rollback (R34). */
    struct cm_chain *chain = &apply->state->chains[change->chain];
    chain->mark = 0;
    chain->mark_digest = 0;
    chain->mark_since = change->row.epoch;
    if (is_remembered)
        cm_restarts_add(&chain->decided, item->u.chain_restart.position);
    answer->value = change->row.epoch;
    text_format(answer->text, sizeof answer->text,
                "chain %u restarts from node %u; writes that only its lost replicas had are %s",
                change->chain, change->row.members[0].node,
                is_remembered ? "missing until one of them returns" : "gone");
}
