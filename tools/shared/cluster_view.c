#include "tools/shared/cluster_view.h"

#include <string.h>

#include "base/features.h"
#include "base/given_up.h"

static bool is_joiner(const struct catena_member *member)
{
    return strcmp(member->role, "joiner") == 0;
}

size_t view_serving_count(const struct catena_chain *chain)
{
    size_t count = 0;
    for (size_t i = 0; i < chain->member_count; i++)
        count += !is_joiner(&chain->members[i]);
    return count;
}

bool view_has_joiner(const struct catena_chain *chain)
{
    return view_serving_count(chain) < chain->member_count;
}

const struct catena_node *view_node(const struct catena_cluster *cluster, uint32_t node)
{
    for (size_t i = 0; i < cluster->node_count; i++)
        if (cluster->nodes[i].node == node)
            return &cluster->nodes[i];
    return NULL;
}

const struct catena_master *view_master(const struct catena_cluster *cluster, uint32_t master)
{
    for (size_t i = 0; i < cluster->master_count; i++)
        if (cluster->masters[i].master == master)
            return &cluster->masters[i];
    return NULL;
}

bool view_awaits_first_features(const struct catena_cluster *cluster)
{
    return cluster->features == 0 && cluster->features_text != NULL &&
           cluster->features_text[0] != '\0';
}

bool view_is_from_leader(const struct catena_cluster *cluster)
{
    return cluster->host_count > 0 || cluster->features < FEATURES_HOSTS;
}

/* The masters tell it only in their alarm. */
bool view_is_rolled_back(const struct catena_cluster *cluster)
{
    return cluster->alarms != NULL &&
           strstr(cluster->alarms, "The masters were ROLLED BACK") != NULL;
}

bool view_node_is_alive(const struct catena_node *node)
{
    return view_node_is_confirmed(node) || strcmp(node->state, "suspect") == 0;
}

bool view_node_is_confirmed(const struct catena_node *node)
{
    return strcmp(node->state, "alive") == 0;
}

bool view_chain_serves(const struct catena_cluster *cluster, const struct catena_chain *chain)
{
    for (size_t i = 0; i < chain->member_count; i++) {
        const struct catena_member *member = &chain->members[i];
        const struct catena_node *node = view_node(cluster, member->node);
        if (is_joiner(member))
            continue;
        if (node == NULL || !view_node_is_confirmed(node) ||
            node->incarnation != member->incarnation)
            return false;
    }
    return view_serving_count(chain) > 0 && !view_is_rolled_back(cluster);
}

bool view_chain_lives(const struct catena_cluster *cluster, const struct catena_chain *chain)
{
    for (size_t i = 0; i < chain->member_count; i++) {
        const struct catena_member *member = &chain->members[i];
        const struct catena_node *node = view_node(cluster, member->node);
        if (!is_joiner(member) && node != NULL && view_node_is_alive(node) &&
            node->incarnation == member->incarnation)
            return true;
    }
    return false;
}

bool view_has_dead_chain(const struct catena_cluster *cluster)
{
    for (size_t i = 0; i < cluster->chain_count; i++)
        if (!view_chain_lives(cluster, &cluster->chains[i]))
            return true;
    return false;
}

struct view_health view_health(const struct catena_cluster *cluster)
{
    struct view_health health = {.has_chains = cluster->chain_count > 0};
    for (size_t i = 0; i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        health.chains_down += !view_chain_serves(cluster, chain);
        health.chains_short += view_serving_count(chain) < chain->replicas;
        health.chains_joining += view_has_joiner(chain);
        /* For a moment: it is no trouble. */
        bool is_split = cluster->split.wanted != 0 && cluster->split.chain == chain->chain;
        /* One that could not resume after a planned stop is simply down. */
        bool is_left = cluster->stop == CATENA_STOP_NONE && !view_chain_lives(cluster, chain);
        health.chains_frozen += chain->is_frozen && !is_split && !is_left;
    }
    for (size_t i = 0; i < cluster->node_count; i++)
        health.nodes_not_alive += !view_node_is_confirmed(&cluster->nodes[i]);
    for (size_t i = 0; i < cluster->master_count; i++) {
        health.masters_unreachable += !cluster->masters[i].is_reachable;
        health.has_leader = health.has_leader || cluster->masters[i].is_leader;
    }
    health.is_stopped = cluster->stop != CATENA_STOP_NONE && health.chains_frozen > 0;
    health.has_alarms = cluster->alarms != NULL && cluster->alarms[0] != '\0';
    for (size_t i = 0; i < cluster->scrub_count; i++)
        health.copies_damaged += cluster->scrubs[i].damaged;
    if (cluster->coding != NULL)
        health.groups_degraded = cluster->coding->groups_degraded;
    return health;
}

bool view_is_healthy(const struct view_health *health)
{
    return health->chains_down + health->chains_short + health->nodes_not_alive +
                   health->masters_unreachable + health->copies_damaged + health->groups_degraded ==
               0 &&
           health->has_leader && health->has_chains && !health->has_alarms && !health->is_stopped;
}

bool view_share_host(const struct catena_cluster *cluster, size_t a, size_t b)
{
    const char *host = cluster->placements[a].host;
    return a == b || (host[0] != '\0' && strcmp(host, cluster->placements[b].host) == 0);
}

bool view_is_first_of_host(const struct catena_cluster *cluster, size_t a)
{
    size_t b = 0;
    while (!view_share_host(cluster, a, b))
        b++;
    return a == b;
}

const struct catena_node *view_absent_nodes(const struct catena_cluster *cluster, size_t a,
                                            struct text *text)
{
    const char *host = cluster->placements[a].host;
    const struct catena_node *first = NULL;
    size_t count = 0;
    bool is_planned = true;
    struct text ids = {0};
    for (size_t b = a; b < cluster->node_count; b++) {
        const struct catena_node *node = &cluster->nodes[b];
        if (view_node_is_alive(node) || !view_share_host(cluster, a, b))
            continue;
        first = first == NULL ? node : first;
        is_planned = is_planned && view_maintenance_ms(cluster, node->node) > 0;
        text_append(&ids, "%s%u", count++ == 0 ? "" : ", ", node->node);
    }
    if (count > 0)
        text_append(text, "%s %s%s%s %s down%s", count == 1 ? "node" : "nodes", text_cstr(&ids),
                    host[0] != '\0' ? " on host " : "", host, count == 1 ? "is" : "are",
                    is_planned ? " for maintenance" : "");
    text_release(&ids);
    return first;
}

size_t view_chains_below_floor(const struct catena_cluster *cluster)
{
    size_t count = 0;
    for (size_t i = 0; i < cluster->chain_count; i++)
        count += view_serving_count(&cluster->chains[i]) < cluster->write_floor;
    return count;
}

const struct catena_drain *view_drain(const struct catena_cluster *cluster, uint32_t node)
{
    for (size_t i = 0; i < cluster->drain_count; i++)
        if (cluster->drains[i].node == node)
            return &cluster->drains[i];
    return NULL;
}

uint32_t view_drain_slots(const struct catena_cluster *cluster, const struct catena_drain *drain)
{
    return cluster->drain_slots[drain - cluster->drains];
}

const struct catena_trouble *view_trouble(const struct catena_cluster *cluster, uint32_t chain)
{
    for (size_t i = 0; i < cluster->trouble_count; i++)
        if (cluster->troubles[i].chain == chain)
            return &cluster->troubles[i];
    return NULL;
}

uint64_t view_until_ms(const struct catena_cluster *cluster, const struct catena_trouble *trouble)
{
    return cluster->trouble_until_ms[trouble - cluster->troubles];
}

uint64_t view_maintenance_ms(const struct catena_cluster *cluster, uint32_t node)
{
    for (size_t i = 0; i < cluster->maintenance_count; i++)
        if (cluster->maintenances[i].node == node)
            return cluster->maintenances[i].left_ms;
    return 0;
}

uint64_t view_moves_seconds_left(const struct catena_moves *moves)
{
    uint64_t chains = (uint64_t)moves->under_way + moves->left;
    return moves->done == 0 ? 0 : chains * moves->elapsed_ms / moves->done / 1000;
}

const struct catena_scrub *view_scrub(const struct catena_cluster *cluster, uint32_t node)
{
    for (size_t i = 0; i < cluster->scrub_count; i++)
        if (cluster->scrubs[i].node == node)
            return &cluster->scrubs[i];
    return NULL;
}

uint64_t view_split_seconds_left(const struct catena_cluster *cluster)
{
    const struct catena_split *split = &cluster->split;
    if (split->done == 0 || split->wanted <= cluster->chain_count)
        return 0;
    return (split->wanted - cluster->chain_count) * split->elapsed_ms / split->done / 1000;
}

enum view_repair view_repair(const struct catena_cluster *cluster, uint32_t node,
                             const struct catena_damage *damage)
{
    if (damage->repaired_ms != 0)
        return given_up_is_marked(damage->text) ? VIEW_GIVEN_UP : VIEW_REPAIRED;
    if (damage->is_unverified)
        return VIEW_UNVERIFIED;
    if (damage->is_set_aside)
        return VIEW_SET_ASIDE;
    if (damage->is_fetching || damage->is_lost)
        return damage->is_lost ? VIEW_LOST : VIEW_FETCHING;
    if (damage->chain >= cluster->chain_count)
        return VIEW_WAITING;
    const struct catena_chain *chain = &cluster->chains[damage->chain];
    for (size_t i = 0; i < chain->member_count; i++)
        if (chain->members[i].node == node && strcmp(chain->members[i].role, "joiner") != 0)
            return view_serving_count(chain) > 1 ? VIEW_WAITING : VIEW_ALONE;
    return VIEW_COPYING;
}

bool view_is_displaced(const struct catena_cluster *cluster, uint32_t node, uint32_t chain_id)
{
    if (chain_id >= cluster->chain_count)
        return false;
    const struct catena_chain *chain = &cluster->chains[chain_id];
    for (size_t i = 0; i < chain->member_count; i++)
        if (chain->members[i].node == node)
            return false;
    bool is_any_down = false;
    for (size_t i = 0; i < cluster->node_count; i++)
        is_any_down = is_any_down || !view_node_is_alive(&cluster->nodes[i]);
    for (size_t i = 0; i < cluster->trouble_count && is_any_down; i++)
        if (cluster->troubles[i].chain == chain_id && cluster->trouble_until_ms[i] > 0)
            return true;
    return view_has_joiner(chain) && chain->member_count == chain->replicas;
}

uint64_t view_scrub_seconds_left(const struct catena_scrub *scrub)
{
    return scrub->bytes_per_second == 0 || scrub->bytes < scrub->bytes_done
               ? 0
               : (scrub->bytes - scrub->bytes_done) / scrub->bytes_per_second;
}

void view_json_members(struct json *json, const struct catena_chain *chain)
{
    json_array(json, "members");
    for (size_t i = 0; i < chain->member_count; i++) {
        const struct catena_member *member = &chain->members[i];
        json_object(json, NULL);
        json_number(json, "node", member->node);
        json_text(json, "role", member->role);
        json_text(json, "address", member->address);
        json_number(json, "pid", member->pid);
        json_number(json, "incarnation", member->incarnation);
        json_end(json);
    }
    json_end(json);
}

size_t view_certificates_ending(const struct catena_cluster *cluster, uint64_t now_s, unsigned days)
{
    size_t count = 0;
    for (size_t i = 0; i < cluster->certificate_count; i++)
        count += cluster->certificates[i].until_s <= now_s + (uint64_t)days * 86400;
    return count;
}
