#include "config_master/core/admin/op_masters.h"

#include "base/contract.h"
#include "base/planted.h"
#include "config_master/core/admin/context.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"

static const struct wire_master_info *find_master(const struct cm_core *core, uint64_t id)
{
    for (uint32_t i = 0; i < core->masters_count; i++) {
        if (core->masters[i].master == id)
            return &core->masters[i];
    }
    return NULL;
}

static struct cm_effect *start_change(struct cm_core *core, struct cm_request *request,
                                      enum cm_effect_kind kind)
{
    struct cm_effect *effect = cm_emit(core, kind);
    effect->id = core->next_id++;
    effect->target = (uint32_t)request->a;
    request->id = effect->id;
    request->phase = CM_PHASE_CHANGING;
    return effect;
}

static void remember(struct cm_core *core, const struct cm_request *request)
{
    struct cm_order *oldest = core->admin->orders;
    for (struct cm_order *order = core->admin->orders; order < core->admin->orders + CM_ORDERS;
         order++)
        oldest = order->id < oldest->id ? order : oldest;
    *oldest = (struct cm_order){.nonce = request->nonce, .id = request->id};
}

/* A change can take longer than a client waits before it asks again. That copy gets the outcome of
 * the first: else it would be refused because of its own success. */
static bool follows_first_copy(struct cm_core *core, struct cm_request *request)
{
    for (struct cm_order *order = core->admin->orders; order < core->admin->orders + CM_ORDERS;
         order++) {
        if (order->nonce != request->nonce)
            continue;
        request->id = order->id;
        request->phase = CM_PHASE_CHANGING;
        if (order->is_done)
            cm_request_reply(core, request, ERR_OK, 0, 0, "%s", "");
        return true;
    }
    return false;
}

void cm_op_master_add(struct cm_core *core, struct cm_request *request)
{
    if (follows_first_copy(core, request))
        return;
    struct slice address = cm_request_text(request);
    if (request->a == 0 || request->a > UINT32_MAX) {
        cm_request_reply(core, request, ERR_INVALID, 0, 0, "a master's id is 1 to 4294967295");
    } else if (address.length == 0 || memchr(address.data, ':', address.length) == NULL) {
        cm_request_reply(
            core, request, ERR_INVALID, 0, 0,
            "a master's address must be the HOST:PORT at which the other masters reach it");
    } else if (find_master(core, request->a) != NULL) {
        cm_request_reply(core, request, ERR_EXISTS, 0, 0,
                         "master %llu is a member already; remove it first if its disk is lost",
                         (unsigned long long)request->a);
    } else if (core->masters_count == BOUND_MASTERS) {
        cm_request_reply(core, request, ERR_TOO_LARGE, 0, 0,
                         "the cluster has %u masters, which is the limit", BOUND_MASTERS);
    } else {
        struct cm_effect *effect = start_change(core, request, CM_EFFECT_MASTERS_CHANGE);
        remember(core, request);
        effect->add = true;
        effect->address = address; /* the request lives until CHANGED */
        core->joining = (struct cm_joining){
            .id = effect->id, .master = effect->target, .since_us = core->now_us};
        memcpy(core->joining.address, address.data, address.length);
    }
}

/* A copy of an order that comes late, when that master was removed and added again, means the disk
 * of before. */
void cm_op_master_remove(struct cm_core *core, struct cm_request *request)
{
    if (follows_first_copy(core, request))
        return;
    const struct wire_master_info *master = find_master(core, request->a);
    if (master == NULL) {
        cm_request_reply(core, request, ERR_NOT_FOUND, 0, 0, "master %llu is not a member",
                         (unsigned long long)request->a);
    } else if (request->b != 0 && request->b != uuid_tag(&master->disk) &&
               !PLANTED(R32_LATE_ORDER_OBEYED)) {
        cm_request_reply(
            core, request, ERR_CONDITION, 0, 0,
            "the disk of master %llu has changed since the request; check its state and try again",
            (unsigned long long)request->a);
    } else if (core->masters_count == 1) {
        cm_request_reply(core, request, ERR_INVALID, 0, 0,
                         "master %llu is the only one; add another first",
                         (unsigned long long)request->a);
    } else {
        start_change(core, request, CM_EFFECT_MASTERS_CHANGE);
        remember(core, request);
    }
}

void cm_op_transfer_leader(struct cm_core *core, struct cm_request *request)
{
    if (request->a != 0 && find_master(core, request->a) == NULL) {
        cm_request_reply(core, request, ERR_NOT_FOUND, 0, 0, "master %llu is not a member",
                         (unsigned long long)request->a);
    } else if (request->a == core->options.id) {
        cm_request_reply(core, request, ERR_OK, 0, 0, "master %u is the leader already",
                         core->options.id);
    } else {
        start_change(core, request, CM_EFFECT_TRANSFER);
    }
}

static void answer_change(struct cm_core *core, struct cm_request *request, enum err err)
{
    if (request->op == WIRE_ADMIN_MASTER_REMOVE && err == ERR_UNREACHABLE)
        cm_request_reply(core, request, err, 0, 0,
                         "without master %llu the reachable masters would have no quorum; bring "
                         "the others back, or first remove those that are gone",
                         (unsigned long long)request->a);
    else if (request->op == WIRE_ADMIN_MASTER_ADD && err == ERR_TIMEOUT)
        cm_request_reply(core, request, err, 0, 0, "master %llu at %.*s did not catch up",
                         (unsigned long long)request->a, (int)request->text_length,
                         (const char *)request->text);
    else
        cm_request_reply(core, request, err, 0, 0, "%s", err == ERR_OK ? "" : err_text(err));
}

void cm_op_masters_changed(struct cm_core *core, uint64_t id, enum err err)
{
    if (core->joining.id == id)
        core->joining = (struct cm_joining){0};
    for (struct cm_order *order = core->admin->orders; order < core->admin->orders + CM_ORDERS;
         order++) {
        if (order->id == id && err == ERR_OK)
            order->is_done = true;
        else if (order->id == id)
            *order = (struct cm_order){0}; /* a copy may try again */
    }
    LIST_FOREACH_SAFE (link, &core->admin->requests) {
        struct cm_request *request = CONTAINER_OF(link, struct cm_request, link);
        if (request->id == id && request->phase == CM_PHASE_CHANGING)
            answer_change(core, request, err);
    }
}
