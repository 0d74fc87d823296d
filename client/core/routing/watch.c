#include "client/core/routing/watch.h"

#include "client/core/state/effects.h"
#include "client/core/state/map.h"
#include "client/core/state/peer.h"

enum {
    CL_WATCH_GAP_US = 100000, /* least time between polls of one master that bring nothing */
    CL_FETCH_US = 1000000, /* a first, complete map is asked of another master after this at most */
};

/* How long a poll may make no progress before it is replaced. */
static uint64_t poll_us(const struct cl_core *core)
{
    return (uint64_t)core->options.watch_ms * 1000u + 2u * CL_FETCH_US;
}

static void poll_master(struct cl_core *core, struct peer *peer)
{
    struct cl_effect *effect = effect_push(core, CL_EFFECT_SEND);
    effect->peer = peer->id;
    effect->message.type = WIRE_WATCH;
    effect->message.u.watch.request = core->next_request;
    effect->message.u.watch.have_version = core->map.is_installed ? core->map.version : 0;
    /* A master without a map ends a first poll with an empty one. So that is replaced earlier. */
    effect->message.u.watch.wait_ms =
        core->map.is_installed ? core->options.watch_ms : (uint32_t)(2 * poll_us(core) / 1000u);
    peer->is_watch_late = false;
    peer->watch_request = core->next_request++;
    peer->watch_sent_us = core->now_us;
    peer->watch_have = effect->message.u.watch.have_version;
}

/* When the poll's answer last came nearer, or else when it was sent. */
static uint64_t progress_us(const struct cl_core *core, const struct peer *peer)
{
    uint64_t since_us = peer->watch_sent_us;
    if (core->pages_request == peer->watch_request && core->pages_us > since_us)
        since_us = core->pages_us;
    return peer->slow_link_us > since_us ? peer->slow_link_us : since_us;
}

/* A master without a map (removed, or refused after it lost its disk) does not answer, so the next
 * is soon asked as well. */
static uint64_t late_us(const struct cl_core *core, const struct peer *peer)
{
    uint32_t doublings = core->fetches_in_vain < 3 ? core->fetches_in_vain : 3;
    bool is_coming = core->pages_count > 0;
    return progress_us(core, peer) +
           (is_coming ? CL_FETCH_US : (uint64_t)CL_FETCH_US >> (3 - doublings));
}

static bool is_fetching(const struct cl_core *core)
{
    for (uint32_t i = 0; i < core->masters_count; i++) {
        const struct peer *peer = core->masters[i];
        if (peer->is_up && peer->watch_request != 0 && !peer->is_watch_late)
            return true;
    }
    return false;
}

/* While operations wait for the first map, the masters take turns. Otherwise one that has no map
 * would be the first choice again after each pause. */
static void pass_turn(struct cl_core *core, const struct peer *peer)
{
    if (core->map.is_installed || core->ops_count == 0)
        return;
    core->master_cursor = (peer->id & ~CL_PEER_MASTER) + 1;
}

static void look_at_poll(struct cl_core *core, struct peer *peer)
{
    if (!core->map.is_installed && !peer->is_watch_late) {
        peer->is_watch_late = core->now_us >= late_us(core, peer);
        if (!peer->is_watch_late) {
            timer_note(core, late_us(core, peer));
            return;
        }
        core->fetches_in_vain++;
        pass_turn(core, peer);
        if (core->map_refusal_by == peer->id)
            core->map_refusal[0] = '\0'; /* that master no longer refuses */
    }
    uint64_t until_us = progress_us(core, peer) + poll_us(core);
    if (core->now_us < until_us) {
        timer_note(core, until_us);
        return;
    }
    if (core->pages_request == peer->watch_request)
        map_drop_pages(core);
    peer->watch_request = 0;
    peer->watch_next_us = core->now_us + CL_WATCH_GAP_US;
}

bool watch_keeps_pages(const struct cl_core *core)
{
    for (uint32_t i = 0; core->pages_count > 0 && i < core->masters_count; i++)
        if (core->masters[i]->watch_request == core->pages_request)
            return core->now_us < progress_us(core, core->masters[i]) + CL_FETCH_US;
    return false;
}

void watch_tick(struct cl_core *core)
{
    for (uint32_t i = 0; i < core->masters_count; i++) {
        (void)peer_want(core, core->masters[i]);
        if (core->masters[i]->is_up && core->masters[i]->watch_request != 0)
            look_at_poll(core, core->masters[i]);
    }
    for (uint32_t i = 0; i < core->masters_count; i++) {
        struct peer *peer = core->masters[(core->master_cursor + i) % core->masters_count];
        if (!peer->is_up || peer->watch_request != 0)
            continue;
        if (core->now_us < peer->watch_next_us) {
            timer_note(core, peer->watch_next_us);
            continue;
        }
        if (!core->map.is_installed && is_fetching(core))
            continue;
        poll_master(core, peer);
        look_at_poll(core, peer);
    }
}

void watch_answered(struct cl_core *core, struct peer *peer, bool was_news)
{
    uint64_t quiet_us = core->now_us - peer->watch_sent_us;
    bool was_outdated = peer->watch_have < core->map.version;
    peer->watch_request = 0;
    peer->watch_next_us = core->now_us;
    if (!was_news && !was_outdated && quiet_us < CL_WATCH_GAP_US)
        peer->watch_next_us = core->now_us + CL_WATCH_GAP_US;
    timer_note(core, peer->watch_next_us);
    pass_turn(core, peer);
}
