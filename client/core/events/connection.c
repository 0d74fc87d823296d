#include "client/core/events/connection.h"

#include "base/contract.h"
#include "base/text.h"
#include "client/core/outcome/chunk_search.h"
#include "client/core/outcome/retry.h"
#include "client/core/state/effects.h"
#include "client/core/state/map.h"
#include "client/core/state/peer.h"
#include "client/core/state/scan.h"

static bool waits_for(const struct cl_core *core, const struct op *op, const struct peer *peer)
{
    if (op_asks_list(op) && op->state == OP_WAIT_ANSWER && (peer->id & CL_PEER_MASTER) == 0)
        return scan_has_open(op);
    if (op->in.kind == CL_OP_CHUNK && op->state == OP_WAIT_ANSWER)
        return chunk_wants(core, op, peer);
    if (op->state != OP_WAIT_PEER)
        return false;
    if (op->target != 0)
        return op->target == peer->id;
    return op_asks_leader(op) == ((peer->id & CL_PEER_MASTER) != 0);
}

void connection_up(struct cl_core *core, uint32_t id, uint32_t features, bool is_local)
{
    struct peer *peer = peer_find(core, id);
    if (peer == NULL || peer->is_up)
        return;
    peer->is_up = true;
    peer->features = features;
    peer->is_local = is_local;
    peer->has_failed = false;
    peer->down_text[0] = '\0';
    LIST_FOREACH (node, &core->ops) {
        struct op *op = CONTAINER_OF(node, struct op, node);
        if (waits_for(core, op, peer))
            op_wake(core, op);
    }
    if ((id & CL_PEER_MASTER) != 0) {
        peer->watch_request = 0;
        peer->watch_next_us = core->now_us;
        timer_note(core, core->now_us);
    }
}

static void lose_requests(struct cl_core *core, struct peer *peer, enum err err)
{
    while (!list_is_empty(&peer->requests))
        retry_lost(core, CONTAINER_OF(peer->requests.next, struct request, by_peer), err);
}

static void wake_fetches(struct cl_core *core, const struct peer *peer)
{
    LIST_FOREACH (node, &core->ops) {
        struct op *op = CONTAINER_OF(node, struct op, node);
        if (op->in.kind == CL_OP_FRAGMENT && op->target == peer->id)
            op_wake(core, op);
    }
}

void connection_down(struct cl_core *core, uint32_t id, enum err err, const char *text)
{
    struct peer *peer = peer_find(core, id);
    if (peer == NULL)
        return;
    peer->is_up = false;
    peer->has_failed = true;
    text_format(peer->down_text, sizeof peer->down_text, "%s",
                text != NULL && text[0] != '\0' ? text : err_text(err));
    if (core->leader == peer)
        core->leader = NULL;
    if (peer->watch_request != 0) {
        if (core->pages_request == peer->watch_request)
            map_drop_pages(core);
        peer->watch_request = 0;
        timer_note(core, core->now_us); /* another master is asked at once */
    }
    lose_requests(core, peer, err);
    peer_drop_debts(peer);
    if (core->fetches_count > 0)
        wake_fetches(core, peer);
}

void connection_follow_addresses(struct cl_core *core)
{
    size_t cursor = 0;
    struct peer *peer;
    while ((peer = map_next(&core->peers, &cursor, NULL)) != NULL) {
        const struct cl_node *info = map_get(&core->map.nodes, peer->id);
        const char *address = info == NULL ? "" : info->address;
        if (strcmp(peer->address, address) == 0)
            continue;
        text_format(peer->address, sizeof peer->address, "%s", address);
        bool was_dialed = peer->is_dialed;
        peer->is_dialed = was_dialed && address[0] != '\0';
        if (was_dialed) {
            peer_announce(core, peer);
            connection_down(core, peer->id, ERR_UNREACHABLE, "the node has moved");
        }
    }
}
