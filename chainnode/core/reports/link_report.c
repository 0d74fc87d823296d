#include "chainnode/core/reports/link_report.h"

#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/link.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"

enum {
    LINKS_MAX = 1024,
    /* In units of options.neighbour_us. */
    HEARD_PATIENCE = 10,  /* for a neighbour whose bytes still arrive */
    QUEUE_PATIENCE = 300, /* no queue explains a longer wait */
};

/* How long a neighbour has owed an answer; 0 = it owes none. */
static uint64_t successor_silence(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_successor *successor = &chain->successor;
    if (cn_is_quiet(chain) || chain->committed == chain->applied.lsn)
        return successor->is_known ? 0 : core->now_us - successor->heard_us;
    uint64_t silence = core->now_us - successor->heard_us;
    if (successor->is_known && successor->acked.lsn < successor->sent &&
        core->now_us - successor->progress_us > silence)
        silence = core->now_us - successor->progress_us;
    return silence;
}

static uint64_t predecessor_silence(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_predecessor *predecessor = &chain->predecessor;
    if (chain->committed == chain->applied.lsn || predecessor->owed_since_us == 0)
        return 0;
    uint64_t since = predecessor->heard_us > predecessor->owed_since_us
                         ? predecessor->heard_us
                         : predecessor->owed_since_us;
    return core->now_us - since;
}

static uint64_t joiner_silence(const struct cn_core *core, const struct cn_chain *chain)
{
    bool owes = chain->source.is_handover && chain->source.durable < chain->applied.lsn;
    return owes ? core->now_us - chain->source.progress_us : 0;
}

enum direction { TOWARDS_TAIL, TOWARDS_HEAD };

/* R117. Entries and STABLE messages travel towards the tail in one queue for all chains, so a wait
 * counts only from when that queue last moved. The sender sees that in its receipts, and the
 * receiver in the bytes that arrive. */
static bool is_overdue(const struct cn_core *core, uint32_t node, enum direction direction,
                       uint64_t silence_us)
{
    uint64_t limit_us = core->options.neighbour_us;
    if (silence_us < limit_us)
        return false;
    if (silence_us >= QUEUE_PATIENCE * limit_us || PLANTED(R117_QUEUE_IS_SILENCE))
        return true;
    uint64_t heard_ago_us = cn_link_heard_ago_us(core, node);
    uint64_t moved_ago_us =
        direction == TOWARDS_TAIL ? cn_link_behind_ago_us(core, node) : heard_ago_us;
    if (heard_ago_us < limit_us)
        limit_us *= HEARD_PATIENCE;
    return silence_us >= limit_us && moved_ago_us >= limit_us;
}

struct complaints {
    struct wire_link_report *items;
    uint32_t count;
};

static void complain(struct cn_core *core, const struct cn_chain *chain,
                     const struct wire_member *member, enum direction direction,
                     uint64_t silence_us, struct complaints *complaints)
{
    if (member == NULL || complaints->count == LINKS_MAX)
        return;
    const struct cn_peer *peer = cn_peer(core, member->node);
    bool is_refused = peer != NULL && peer->is_refused && !peer->is_up;
    if (!is_refused && !is_overdue(core, member->node, direction, silence_us))
        return;
    complaints->items[complaints->count++] = (struct wire_link_report){
        .chain = chain->id,
        .epoch = chain->epoch,
        .peer = member->node,
        .silent_ms = silence_us / 1000,
        .refused = is_refused,
    };
}

static void report_complaints(struct cn_core *core, struct wire_heartbeat *beat)
{
    struct complaints all = {.items = cn_arena_alloc(core, LINKS_MAX * sizeof *all.items)};
    LIST_FOREACH (node, &core->active) {
        const struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (chain->is_halted)
            continue;
        complain(core, chain, cn_successor_of(core, chain), TOWARDS_TAIL,
                 successor_silence(core, chain), &all);
        complain(core, chain, cn_predecessor_of(core, chain), TOWARDS_HEAD,
                 predecessor_silence(core, chain), &all);
        if (cn_is_tail(chain) && chain->row.joiner.node != 0)
            complain(core, chain, &chain->row.joiner, TOWARDS_TAIL, joiner_silence(core, chain),
                     &all);
    }
    beat->links = all.items;
    beat->links_count = all.count;
}

/* If more nodes are heard than fit, the list begins after this node's own id, so that the lists of
 * all nodes together leave nobody out. */
static void report_heard(struct cn_core *core, struct wire_heartbeat *beat)
{
    struct wire_peer_heard *list = cn_arena_alloc(core, BOUND_PEERS_HEARD * sizeof *list);
    uint32_t self = core->options.node;
    uint32_t count = 0;
    size_t cursor = 0;
    for (const struct cn_peer *peer; (peer = map_next(&core->peers, &cursor, NULL)) != NULL;) {
        if (peer->heard_us == 0 || core->now_us - peer->heard_us >= core->options.neighbour_us)
            continue;
        uint32_t at = count < BOUND_PEERS_HEARD ? count++ : count;
        for (; at > 0 && list[at - 1].node - self > peer->node - self; at--)
            if (at < BOUND_PEERS_HEARD)
                list[at] = list[at - 1];
        if (at < BOUND_PEERS_HEARD)
            list[at] = (struct wire_peer_heard){
                .node = peer->node, .ago_ms = (uint32_t)((core->now_us - peer->heard_us) / 1000)};
    }
    beat->heard = list;
    beat->heard_count = count;
}

void cn_links_report(struct cn_core *core, struct wire_heartbeat *beat)
{
    report_complaints(core, beat);
    report_heard(core, beat);
    beat->is_loaded = cn_is_loaded(core);
}
