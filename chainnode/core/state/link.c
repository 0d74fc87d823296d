#include "chainnode/core/state/link.h"

enum { LOADED_US = 1000000, RESEND_QUEUED_US = 5000000, CLIENTS_US = 5000000 };
enum { SLOW_TRANSFER_US = 50000, NARROW_US = 5000000, REST_FACTOR = 2, REST_US_MAX = 2000000 };

static void note(const struct cn_core *core, uint64_t *at_us, uint64_t ago_us)
{
    if (ago_us < core->now_us && core->now_us - ago_us > *at_us)
        *at_us = core->now_us - ago_us;
}

static uint64_t ago(const struct cn_core *core, uint64_t at_us)
{
    return at_us == 0 ? UINT64_MAX : core->now_us - at_us;
}

void cn_recv_link(struct cn_core *core, const struct cn_event *event)
{
    note(core, &core->behind_us, event->link->behind_ago_us);
    struct cn_peer *peer = map_get(&core->peers, event->node);
    if (peer == NULL)
        return;
    note(core, &peer->heard_us, event->link->heard_ago_us);
    note(core, &peer->behind_us, event->link->behind_ago_us);
    note(core, &peer->backlog_us, event->link->backlog_ago_us);
    note(core, &core->backlog_us, event->link->backlog_ago_us);
}

uint64_t cn_link_heard_ago_us(const struct cn_core *core, uint32_t node)
{
    const struct cn_peer *peer = map_get(&core->peers, node);
    return ago(core, peer == NULL ? 0 : peer->heard_us);
}

uint64_t cn_link_behind_ago_us(const struct cn_core *core, uint32_t node)
{
    const struct cn_peer *peer = map_get(&core->peers, node);
    return ago(core, peer == NULL ? 0 : peer->behind_us);
}

bool cn_is_loaded(const struct cn_core *core)
{
    return ago(core, core->behind_us) < LOADED_US;
}

bool cn_has_had_clients(const struct cn_core *core)
{
    return ago(core, core->client_us) < CLIENTS_US;
}

bool cn_links_are_contended(const struct cn_core *core)
{
    return cn_has_had_clients(core) &&
           (cn_is_loaded(core) || ago(core, core->backlog_us) < LOADED_US ||
            ago(core, core->narrow_us) < NARROW_US);
}

void cn_link_note_transfer(struct cn_core *core, uint64_t took_us)
{
    if (took_us < SLOW_TRANSFER_US || !cn_links_are_contended(core))
        return;
    uint64_t rest_us = REST_FACTOR * took_us < REST_US_MAX ? REST_FACTOR * took_us : REST_US_MAX;
    core->narrow_us = core->now_us;
    if (core->now_us + rest_us > core->rest_until_us)
        core->rest_until_us = core->now_us + rest_us;
}

bool cn_link_may_resend(const struct cn_core *core, uint32_t node, struct cn_resend *last,
                        uint64_t lsn)
{
    if (last->lsn == lsn && ago(core, last->at_us) < RESEND_QUEUED_US &&
        cn_link_behind_ago_us(core, node) < LOADED_US)
        return false;
    *last = (struct cn_resend){.lsn = lsn, .at_us = core->now_us};
    return true;
}

bool cn_link_may_hold(const struct cn_core *core, uint32_t node, uint64_t sent_us)
{
    if (core->now_us >= sent_us + CN_QUEUED_US)
        return false;
    if (node == 0)
        return cn_is_loaded(core) || ago(core, core->backlog_us) < LOADED_US;
    const struct cn_peer *peer = map_get(&core->peers, node);
    return peer != NULL &&
           (ago(core, peer->behind_us) < LOADED_US || ago(core, peer->backlog_us) < LOADED_US);
}
