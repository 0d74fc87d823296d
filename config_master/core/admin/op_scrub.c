#include "config_master/core/admin/op_scrub.h"

#include "base/contract.h"
#include "config_master/core/admin/context.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/status/master_stores.h"

enum { TOLD_WITHIN_US = 5000000 };

static bool is_waited_for(const struct cm_core *core, const struct cm_live *live, uint64_t order)
{
    return live->scrub_order == order && cm_is_alive(core, live->node);
}

static bool is_wanted(const struct cm_core *core, const struct cm_request *request,
                      const struct cm_live *live)
{
    return (request->a == 0 || request->a == live->node) && cm_is_alive(core, live->node);
}

static bool is_for_masters(const struct cm_request *request)
{
    return request->a == 0 && cm_request_name(request).length == 0;
}

/* NULL, or why the request cannot be done. */
static const char *what_is_wrong(const struct cm_core *core, const struct cm_request *request,
                                 enum err *ret_err, uint32_t *ret_node)
{
    uint32_t count = 0;
    size_t cursor = 0;
    const struct cm_live *live;
    *ret_err = ERR_INVALID;
    *ret_node = (uint32_t)request->a;
    struct slice name = cm_request_name(request);
    if (name.length > 0 && !slice_equal(name, slice_of_text("stop")))
        return "a scrub can only be started or stopped";
    if (request->a > UINT32_MAX ||
        (request->a != 0 && cm_state_node(core->state, (uint32_t)request->a) == NULL))
        return "there is no such node";
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        if (!is_wanted(core, request, live))
            continue;
        count++;
        if (live->scrub.state != WIRE_SCRUB_UNKNOWN)
            continue;
        *ret_err = live->is_reported ? ERR_UNSUPPORTED : ERR_BUSY; /* clients retry BUSY */
        *ret_node = live->node;
        return live->is_reported ? "it runs older software, which has no scrub: upgrade it first"
                                 : "the leader has not heard from it yet; try again";
    }
    *ret_err = ERR_NOT_READY;
    return count > 0 ? NULL : "it is not alive, or there are no nodes";
}

void cm_op_scrub(struct cm_core *core, struct cm_request *request)
{
    enum err err = ERR_OK;
    uint32_t node = 0;
    const char *why = what_is_wrong(core, request, &err, &node);
    if (why != NULL) {
        cm_request_reply(core, request, err, 0, 0, "node %u: %s", node, why);
        return;
    }
    size_t cursor = 0;
    struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        if (!is_wanted(core, request, live))
            continue;
        live->scrub_order = request->nonce;
        live->scrub_rate = request->b;
        live->scrub_stop = cm_request_name(request).length > 0;
    }
    if (is_for_masters(request))
        core->masters_scrub_order = (uint32_t)(request->nonce ^ request->nonce >> 32) | 1u << 31;
    request->phase = CM_PHASE_TELLING;
    request->deadline_us = core->now_us + TOLD_WITHIN_US;
}

void cm_scrub_order(const struct cm_live *live, struct wire_beat_reply *reply)
{
    reply->scrub_order = live->scrub_order;
    reply->scrub_rate = live->scrub_rate;
    reply->scrub_stop = live->scrub_stop;
}

/* A node that dies meanwhile is not waited for: status shows what runs. */
static bool waits_for_nodes(const struct cm_core *core, const struct cm_request *request)
{
    size_t cursor = 0;
    const struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL)
        if (is_waited_for(core, live, request->nonce))
            return true;
    return false;
}

static bool waits_for_masters(const struct cm_core *core, const struct cm_request *request)
{
    for (uint32_t i = 0; is_for_masters(request) && i < core->masters_count; i++)
        if (core->masters[i].reachable && core->master_stores[i].flags != 0 &&
            core->master_stores[i].scrub_order != core->masters_scrub_order)
            return true;
    return false;
}

static void answer(struct cm_core *core, struct cm_request *request)
{
    struct text damage;
    text_init(&damage);
    if (is_for_masters(request))
        cm_master_stores_print(core, &damage);
    cm_request_reply(core, request, damage.length > 0 ? ERR_CORRUPT : ERR_OK, 0, 0, "%s%s",
                     text_cstr(&damage),
                     damage.length > 0 ? "The nodes have begun their scrubs" : "");
    text_release(&damage);
}

void cm_scrub_answer(struct cm_core *core)
{
    LIST_FOREACH_SAFE (link, &core->admin->requests) {
        struct cm_request *request = CONTAINER_OF(link, struct cm_request, link);
        if (request->phase == CM_PHASE_TELLING && !waits_for_nodes(core, request) &&
            !waits_for_masters(core, request))
            answer(core, request);
    }
}

/* A slow master does not fail the request: status shows its result later. */
void cm_scrub_expired(struct cm_core *core, struct cm_request *request)
{
    if (waits_for_nodes(core, request))
        cm_request_reply(core, request, ERR_TIMEOUT, 0, 0,
                         "not every node has answered; `catena status` shows which scrubs run");
    else
        answer(core, request);
}

void cm_scrub_told(struct cm_core *core, struct cm_live *live, const struct wire_scrub *scrub)
{
    PRE(scrub->damages_count <= BOUND_DAMAGES);
    live->scrub = *scrub;
    live->scrub.node = live->node;
    live->scrub.damages = live->damages;
    for (uint32_t i = 0; i < scrub->damages_count; i++) {
        live->damages[i] = scrub->damages[i];
        struct slice text = scrub->damages[i].text;
        if (text.length > 0)
            memcpy(live->damage_texts[i], text.data, text.length);
        live->damages[i].text = slice_of(live->damage_texts[i], text.length);
    }
    if (live->scrub_order == 0 || scrub->order != live->scrub_order)
        return;
    live->scrub_order = 0; /* not again after a restart of the node */
    cm_scrub_answer(core);
}

void cm_scrub_status(const struct cm_core *core, struct wire_message *message)
{
    struct wire_scrub *scrubs = cm_message_alloc(message, (core->lives.count + 1) * sizeof *scrubs);
    uint32_t count = 0;
    for (uint32_t i = 0; core->is_leader && i < core->state->node_count; i++) {
        const struct cm_live *live = map_get(&core->lives, core->state->nodes[i]->id);
        if (live != NULL && live->scrub.state != WIRE_SCRUB_UNKNOWN)
            scrubs[count++] = live->scrub;
    }
    message->u.admin_reply.scrubs = scrubs;
    message->u.admin_reply.scrubs_count = count;
}
