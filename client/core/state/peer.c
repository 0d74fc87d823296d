#include "client/core/state/peer.h"

#include "base/contract.h"
#include "base/text.h"
#include "client/core/state/effects.h"

static struct peer *peer_new(const struct cl_core *core, uint32_t id, struct slice address)
{
    struct peer *peer = mem_calloc(1, sizeof *peer);
    peer->id = id;
    memcpy(peer->address, address.data, address.length);
    list_init(&peer->requests);
    for (unsigned kind = 0; kind < WINDOW_KINDS; kind++) {
        struct window *window = &peer->windows[kind];
        window->peer = peer;
        window->kind = (enum window_kind)kind;
        flow_init(&window->flow, core->options.window_bytes);
        if (kind == WINDOW_VALUES_OUT || kind == WINDOW_VALUES_IN)
            window->flow.usual_us = FLOW_VALUES_US;
        if (kind == WINDOW_CHUNKS_OUT && core->options.begins_small)
            window->flow.window_bytes = FLOW_LEAST_BYTES;
        list_init(&window->debts);
        list_init(&window->ops);
        list_init(&window->node);
    }
    return peer;
}

struct peer *peer_find(const struct cl_core *core, uint32_t id)
{
    if ((id & CL_PEER_MASTER) != 0) {
        uint32_t slot = id & ~CL_PEER_MASTER;
        return slot < core->masters_count ? core->masters[slot] : NULL;
    }
    return map_get(&core->peers, id);
}

void peer_announce(struct cl_core *core, struct peer *peer)
{
    struct cl_effect *effect = effect_push(core, CL_EFFECT_PEER);
    effect->peer = peer->id;
    effect->address = peer->address;
}

static bool is_listed(const struct cl_core *core, const struct peer *peer)
{
    for (uint32_t i = 0; i < core->map.masters_count; i++)
        if (strcmp(core->map.masters[i].address, peer->address) == 0)
            return true;
    return false;
}

/* Masters that move again and again leave their former addresses behind. Those of the options
 * stay. */
static struct peer *reuse_master(struct cl_core *core, struct slice address)
{
    for (uint32_t i = core->options.masters_count; i < core->masters_count; i++) {
        struct peer *peer = core->masters[i];
        if (peer->is_up || !peer->has_failed || is_listed(core, peer))
            continue;
        memcpy(peer->address, address.data, address.length);
        peer->address[address.length] = '\0';
        peer->has_failed = false;
        peer_announce(core, peer);
        return peer;
    }
    return NULL;
}

struct peer *peer_master_at(struct cl_core *core, struct slice address)
{
    if (address.length == 0 || address.length > BOUND_ADDRESS_BYTES)
        return NULL;
    for (uint32_t i = 0; i < core->masters_count; i++)
        if (slice_equal(slice_of_text(core->masters[i]->address), address))
            return core->masters[i];
    if (core->masters_count == CL_MASTERS_MAX)
        return reuse_master(core, address);
    struct peer *peer = peer_new(core, CL_PEER_MASTER | core->masters_count, address);
    core->masters[core->masters_count++] = peer;
    core->deadline_us = 0; /* the next tick dials it */
    return peer;
}

bool peer_has_master(const struct cl_core *core)
{
    for (uint32_t i = 0; i < core->masters_count; i++)
        if (core->masters[i]->is_up)
            return true;
    return false;
}

struct peer *peer_node(struct cl_core *core, uint32_t node)
{
    struct peer *peer = map_get(&core->peers, node);
    if (peer != NULL)
        return peer;
    const struct cl_node *info = map_get(&core->map.nodes, node);
    if (info == NULL)
        return NULL;
    peer = peer_new(core, node, slice_of_text(info->address));
    (void)map_put(&core->peers, node, peer);
    return peer;
}

bool peer_want(struct cl_core *core, struct peer *peer)
{
    if (!peer->is_dialed && peer->address[0] != '\0') {
        peer->is_dialed = true;
        peer_announce(core, peer);
    }
    return peer->is_up;
}

char *peer_describe(const struct cl_core *core, uint32_t id, char *text, size_t size)
{
    const struct peer *peer = peer_find(core, id);
    const char *address = peer == NULL ? "address unknown" : peer->address;
    if ((id & CL_PEER_MASTER) != 0)
        return text_format(text, size, "master %s", address);
    return text_format(text, size, "node %u (%s)", id, address);
}

char *cl_core_masters_text(const struct cl_core *core, char *text, size_t size,
                           bool *ret_all_failed)
{
    struct text all;
    text_init(&all);
    bool all_failed = true;
    for (uint32_t i = 0; i < core->masters_count; i++) {
        const struct peer *peer = core->masters[i];
        const char *what = peer->is_up        ? "connected"
                           : peer->has_failed ? peer->down_text
                                              : "no answer yet";
        all_failed = all_failed && !peer->is_up && peer->has_failed;
        text_append(&all, "%s%s: %s", i == 0 ? "" : "; ", peer->address, what);
    }
    text_format(text, size, "%s", text_cstr(&all));
    text_release(&all);
    *ret_all_failed = all_failed;
    return text;
}

void peer_note_slow_link(struct cl_core *core, const struct cl_slow_link *link)
{
    struct peer *peer = peer_find(core, link->peer);
    if (link->seen_us > core->slow_link_us)
        core->slow_link_us = link->seen_us;
    if (peer != NULL && link->seen_us > peer->slow_link_us)
        peer->slow_link_us = link->seen_us;
}

void peer_drop_debt(struct window *window, struct window_debt *debt)
{
    window->used -= debt->bytes;
    list_remove(&debt->node);
    mem_free(debt);
}

void peer_drop_debts(struct peer *peer)
{
    for (struct window *window = peer->windows; window < peer->windows + WINDOW_KINDS; window++)
        LIST_FOREACH_SAFE (node, &window->debts)
            peer_drop_debt(window, CONTAINER_OF(node, struct window_debt, node));
}

void peer_release_all(struct cl_core *core)
{
    for (uint32_t i = 0; i < core->masters_count; i++)
        mem_free(core->masters[i]);
    size_t cursor = 0;
    struct peer *peer;
    while ((peer = map_next(&core->peers, &cursor, NULL)) != NULL) {
        peer_drop_debts(peer);
        mem_free(peer);
    }
    map_release(&core->peers);
}
