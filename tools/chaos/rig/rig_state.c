/* What the cluster says about itself. */
#include <string.h>

#include "base/system/clock.h"
#include "base/text.h"
#include "tools/chaos/rig/rig.h"
#include "tools/chaos/workload/progress.h"
#include "tools/shared/cluster_view.h"

enum { SCRUB_LIMIT_US = 60000000, SCRUB_RATE = 200 << 20 };

const struct catena_cluster *rig_ask(struct rig *rig)
{
    catena_cluster_free(rig->answer);
    if (catena_cluster_get(rig->client, &rig->answer) == CATENA_OK)
        rig_learn_ids(rig, rig->answer);
    else
        rig->answer = NULL;
    return rig->answer;
}

bool rig_is_split_done(struct rig *rig, void *unused)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    (void)unused;
    return cluster != NULL && cluster->chains_wanted <= cluster->chain_count;
}

static bool chain_is_whole(const struct catena_chain *chain, struct text *why)
{
    size_t serving = view_serving_count(chain);
    if (serving == chain->replicas && serving == chain->member_count && !chain->is_frozen)
        return true;
    text_append(why, "chain %u has %zu of %u replicas", chain->chain, serving, chain->replicas);
    return false;
}

static bool cluster_is_whole(const struct catena_cluster *cluster, uint32_t nodes, struct text *why)
{
    if (cluster->master_count != RIG_MASTERS || cluster->node_count != nodes) {
        text_append(why, "there are %zu masters and %zu nodes", cluster->master_count,
                    cluster->node_count);
        return false;
    }
    for (size_t i = 0; i < cluster->master_count; i++) {
        if (!cluster->masters[i].is_reachable) {
            text_append(why, "master-%u does not answer", cluster->masters[i].master);
            return false;
        }
    }
    for (size_t i = 0; i < cluster->node_count; i++) {
        if (strcmp(cluster->nodes[i].state, "alive") != 0) {
            text_append(why, "node-%u is %s", cluster->nodes[i].node, cluster->nodes[i].state);
            return false;
        }
    }
    for (size_t i = 0; i < cluster->chain_count; i++) {
        if (!chain_is_whole(&cluster->chains[i], why))
            return false;
        if (!view_chain_serves(cluster, &cluster->chains[i])) {
            text_append(why, "chain %zu names a process that is gone", i);
            return false;
        }
    }
    if (cluster->coding != NULL &&
        (!cluster->coding->is_known || cluster->coding->groups_degraded > 0)) {
        text_append(why, "%u coding group(s) lack fragments%s", cluster->coding->groups_degraded,
                    cluster->coding->is_known ? "" : ", and not all nodes have reported");
        return false;
    }
    if (cluster->alarms != NULL && cluster->alarms[0] != '\0') {
        text_append(why, "an alarm: %s", cluster->alarms);
        return false;
    }
    return cluster->chain_count > 0;
}

bool rig_is_whole(struct rig *rig, struct text *why)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    if (cluster == NULL) {
        text_append(why, "the masters do not answer: %s", catena_error_text());
        return false;
    }
    return cluster_is_whole(cluster, rig_node_count(rig), why);
}

static bool clients_are_served(const struct rig *rig, uint64_t since_us, struct text *why)
{
    for (uint32_t i = 0; i < RIG_CLIENTS; i++) {
        if (rig->progress[i] == NULL)
            continue;
        atomic_store(&rig->progress[i]->asked_us, since_us);
        if (why->length == 0 && !progress_since(rig->progress[i], since_us))
            text_append(why, "client-%u still waits for answers", i + 1);
    }
    return why->length == 0;
}

static uint64_t note_whole(struct rig *rig)
{
    for (uint32_t i = 0; i < rig->host_count; i++) {
        rig->hosts[i].is_expected_to_end = false;
        rig->hosts[i].has_bad_disk = false;
        rig->hosts[i].is_new = false;
    }
    return clock_monotonic_us();
}

/* What still ends of the harm is started again, as a service manager does. */
uint64_t rig_wait_whole(struct rig *rig, uint64_t since_us, uint64_t limit_us, struct text *why)
{
    uint64_t until_us = clock_monotonic_us() + limit_us;
    for (;;) {
        text_clear(why);
        rig_start_missing(rig);
        if (clients_are_served(rig, since_us, why) && rig_is_whole(rig, why))
            return note_whole(rig);
        if (clock_monotonic_us() > until_us)
            break;
        if (!rig_wait(rig, 100000))
            return 0;
    }
    /* What the cluster lacks says more than that a client waits. */
    text_clear(why);
    return rig_is_whole(rig, why) && clients_are_served(rig, since_us, why) ? note_whole(rig) : 0;
}

bool rig_becomes_whole(struct rig *rig, uint64_t since_us, uint64_t limit_us)
{
    struct text why = {0};
    bool is_whole = rig_wait_whole(rig, since_us, limit_us, &why) != 0;
    text_release(&why);
    return is_whole;
}

bool rig_strike_beside_first(struct rig *rig)
{
    rig_strike_beside(rig);
    return !rig->is_pair || rig_becomes_whole(rig, 0, RIG_WHOLE_LIMIT_US);
}

struct host *rig_leader(struct rig *rig)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    struct host *leader = rig_master(rig, 1 + (uint32_t)prng_below(&rig->prng, RIG_MASTERS));
    for (size_t i = 0; cluster != NULL && i < cluster->master_count; i++) {
        for (uint32_t h = 0; cluster->masters[i].is_leader && h < rig->servers; h++)
            if (rig->hosts[h].master_id == cluster->masters[i].master)
                leader = &rig->hosts[h];
    }
    return leader;
}

/* With four nodes for three replicas, one that was away may serve nothing for a while. */
struct host *rig_any_node(struct rig *rig)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    uint32_t node = 1 + (uint32_t)prng_below(&rig->prng, rig->nodes);
    if (cluster != NULL && cluster->chain_count > 0) {
        const struct catena_chain *chain =
            &cluster->chains[prng_below(&rig->prng, cluster->chain_count)];
        if (chain->member_count > 0)
            node = chain->members[prng_below(&rig->prng, chain->member_count)].node;
    }
    return rig_host_of_node(rig, node);
}

void rig_any_link(struct rig *rig, struct host **ret_head, struct host **ret_next)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    *ret_head = rig_node(rig, 1);
    *ret_next = rig_node(rig, 2);
    if (cluster != NULL && cluster->chain_count > 0) {
        const struct catena_chain *chain =
            &cluster->chains[prng_below(&rig->prng, cluster->chain_count)];
        if (chain->member_count > 1) {
            size_t at = prng_below(&rig->prng, chain->member_count - 1);
            *ret_head = rig_host_of_node(rig, chain->members[at].node);
            *ret_next = rig_host_of_node(rig, chain->members[at + 1].node);
        }
    }
}

bool rig_has_scrubbed(const struct catena_scrub *scrub, uint64_t since_ms)
{
    return scrub->last_begun_ms >= since_ms && scrub->last_begun_ms <= clock_wall_ms();
}

/* A node that starts again has forgotten that it was asked. */
void rig_scrub(struct rig *rig, const struct host *node)
{
    uint64_t until_us = clock_monotonic_us() + SCRUB_LIMIT_US;
    uint64_t since_ms = clock_wall_ms();
    bool is_done = false;
    while (!is_done && clock_monotonic_us() < until_us && rig_wait(rig, 200000)) {
        const struct catena_cluster *cluster = rig_ask(rig);
        bool is_idle = false;
        rig_start_missing(rig);
        for (size_t i = 0; cluster != NULL && i < cluster->scrub_count; i++) {
            const struct catena_scrub *scrub = &cluster->scrubs[i];
            if (scrub->node != node->id || scrub->is_running)
                continue;
            is_idle = !rig_has_scrubbed(scrub, since_ms);
            is_done = !is_idle && scrub->damaged == 0;
        }
        if (is_idle)
            (void)catena_admin_scrub_start(rig->client, node->id, SCRUB_RATE);
    }
}
