#include "chainnode/core/integrity/donor.h"

#include "chainnode/core/state/link.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/membership.h"

enum { FIRST_WAIT_US = 100000, TRIES = 5 }; /* the wait doubles with each try */

static bool is_in_chain(const struct cn_row *row, uint32_t node)
{
    return cn_row_has_member(row, node) || row->joiner.node == node;
}

/* The lowest id above donor->node among the nodes of its kind; 0: there is none. */
static uint32_t lowest_after(const struct cn_core *core, const struct cn_chain *chain,
                             const struct map *skipped, const struct cn_donor *donor)
{
    uint32_t lowest = 0;
    size_t cursor = 0;
    const struct cn_peer *peer;
    while ((peer = map_next(&core->peers, &cursor, NULL)) != NULL) {
        if (peer->node <= donor->node || (lowest != 0 && peer->node > lowest) || !peer->is_alive ||
            is_in_chain(&chain->row, peer->node) == donor->is_outsider ||
            (skipped != NULL && map_get(skipped, peer->node) != NULL))
            continue;
        lowest = peer->node;
    }
    return lowest;
}

bool cn_donor_next(struct cn_core *core, const struct cn_chain *chain, const struct map *skipped,
                   struct cn_donor *donor)
{
    donor->node = lowest_after(core, chain, skipped, donor);
    if (donor->node == 0 && !donor->is_outsider && !PLANTED(R59_MEMBERS_ONLY)) {
        donor->is_outsider = true;
        donor->node = lowest_after(core, chain, skipped, donor);
    }
    donor->tries = 0;
    donor->due_us = core->now_us;
    cn_donor_connect(core, donor->node);
    return donor->node != 0;
}

bool cn_donor_is_due(const struct cn_core *core, struct cn_donor *donor)
{
    if (donor->due_us <= core->now_us && donor->tries > 0 &&
        cn_link_may_hold(core, donor->node, donor->sent_us))
        donor->due_us = core->now_us + CN_LINK_LOOK_US;
    return donor->due_us <= core->now_us;
}

bool cn_donor_try(const struct cn_core *core, struct cn_donor *donor)
{
    if (donor->tries == TRIES)
        return false;
    donor->sent_us = core->now_us;
    donor->due_us = core->now_us + ((uint64_t)FIRST_WAIT_US << donor->tries++);
    return true;
}

bool cn_own_disk_is_unasked(const struct cn_core *core)
{
    return core->options.has_unconfirmed_failures != NULL &&
           core->options.has_unconfirmed_failures();
}

void cn_donor_connect(struct cn_core *core, uint32_t node)
{
    struct cn_peer *peer = cn_peer(core, node);
    if (peer == NULL || peer->is_wanted)
        return;
    peer->is_wanted = true;
    core->are_peers_stale = true;
}
