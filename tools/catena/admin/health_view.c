#include "tools/catena/admin/health_view.h"

#include <inttypes.h>
#include <stdio.h>

#include "tools/catena/admin/groups_view.h"
#include "tools/catena/admin/moves_view.h"
#include "tools/shared/cluster_view.h"
#include "tools/shared/survival.h"

enum { HOSTS_LISTED_MAX = 4 };

/* Names every way in which clients fail. */
static void print_degraded(const struct catena_cluster *cluster, const struct view_health *health)
{
    struct text text = {0};
    size_t below_floor = view_chains_below_floor(cluster);
    if (health->chains_down > 0)
        text_append(&text, "; the data of %zu of %zu chains is unavailable", health->chains_down,
                    cluster->chain_count);
    if (cluster->stop == CATENA_STOP_NONE && cluster->coding != NULL &&
        cluster->coding->groups_unreadable > 0)
        text_append(&text, "; some erasure-coded objects are UNREADABLE");
    if (below_floor > 0)
        text_append(&text, "; %zu of %zu chains refuse writes", below_floor, cluster->chain_count);
    (void)printf("DEGRADED%s%s\n", text.length > 0 ? ":" : "",
                 text_cstr(&text) + (text.length > 0));
    text_release(&text);
}

static void print_verdict(const struct catena_cluster *cluster, const struct view_health *health)
{
    uint32_t to_move = cluster->moves.under_way + cluster->moves.left;
    (void)printf("health   ");
    if (view_is_healthy(health) && to_move > 0)
        (void)printf("uneven: every chain is fully replicated, %" PRIu32 " are still to move\n",
                     to_move);
    else if (view_is_healthy(health))
        (void)printf("good: every chain is fully replicated\n");
    else if (view_is_rolled_back(cluster))
        (void)printf("NOT SERVING: the masters were rolled back, so the data is unavailable\n");
    else if (!health->has_leader)
        (void)printf("NOT SERVING: the masters have no leader, so the data is unavailable; start "
                     "a majority of them\n         " VIEW_RESTORE_ADVICE "\n");
    else if (!health->has_chains)
        (void)printf("NOT SERVING: there are no chains yet; start the nodes, then run catena admin "
                     "init [--chains N] [--replicas N]\n");
    else if (health->chains_down == cluster->chain_count)
        (void)printf("NOT SERVING: every chain is down, so the data is unavailable\n");
    else
        print_degraded(cluster, health);
}

static void print_masters(const struct catena_cluster *cluster, const struct view_health *health)
{
    if (health->masters_unreachable == 0)
        return;
    const char *joint = ":";
    (void)printf("         %zu master(s) unreachable", health->masters_unreachable);
    for (size_t i = 0; i < cluster->master_count; i++) {
        if (cluster->masters[i].is_reachable)
            continue;
        (void)printf("%s master %" PRIu32 " at %s", joint, cluster->masters[i].master,
                     cluster->masters[i].address);
        joint = ",";
    }
    (void)printf("\n");
    for (size_t i = 0; health->has_leader && i < cluster->master_count; i++)
        if (!cluster->masters[i].is_reachable)
            (void)printf("           start master %" PRIu32 "; if its host is gone permanently, "
                         "add another, then: catena admin master-remove %" PRIu32 "\n",
                         cluster->masters[i].master, cluster->masters[i].master);
}

static void print_nodes(const struct catena_cluster *cluster, const struct view_health *health)
{
    struct text text = {0};
    size_t hosts = 0;
    if (health->nodes_not_alive == 0)
        return;
    (void)printf("         %zu node(s) %s", health->nodes_not_alive,
                 health->has_leader ? "not alive" : "cannot serve without a leader");
    for (size_t a = 0; a < cluster->node_count; a++) {
        text_clear(&text);
        if (view_is_first_of_host(cluster, a) && view_absent_nodes(cluster, a, &text) != NULL &&
            hosts++ < HOSTS_LISTED_MAX)
            (void)printf("%s %s", hosts == 1 && health->has_leader ? ":" : ";", text_cstr(&text));
    }
    (void)printf("%s\n", hosts > HOSTS_LISTED_MAX ? "; and more" : "");
    text_release(&text);
}

static void print_chain_counts(const struct catena_cluster *cluster,
                               const struct view_health *health)
{
    if (health->chains_down > 0)
        (void)printf("         %zu chain(s) down, waiting for %s\n", health->chains_down,
                     health->has_leader ? "a replica or for failover" : "a leader");
    if (health->chains_short > 0)
        (void)printf("         %zu chain(s) under-replicated, %zu resyncing\n",
                     health->chains_short, health->chains_joining);
    if (health->chains_frozen > 0 && cluster->stop == CATENA_STOP_NONE)
        (void)printf("         %zu chain(s) quiesced for role balancing or a split\n",
                     health->chains_frozen);
    if (health->copies_damaged > 0)
        (void)printf("         %zu replica(s) corrupt: see under scrub\n", health->copies_damaged);
}

void view_print_health(const struct catena_cluster *cluster)
{
    static const char *const stops[] = {"", "BEING STOPPED", "STOPPED", "BEING STARTED"};
    const struct view_health health = view_health(cluster);
    struct survival survival;
    if (cluster->stop != CATENA_STOP_NONE)
        (void)printf("cluster  %s: %s\n", stops[cluster->stop], cluster->stop_text);
    print_verdict(cluster, &health);
    print_masters(cluster, &health);
    print_nodes(cluster, &health);
    if (health.has_alarms)
        (void)printf("ALARM    %s\n", cluster->alarms);
    if (cluster->notices[0] != '\0')
        (void)printf("NOTICE   %s\n", cluster->notices);
    if (view_is_rolled_back(cluster))
        return; /* the rest would describe the old copy */
    print_chain_counts(cluster, &health);
    view_print_troubles(cluster);
    if (cluster->stop == CATENA_STOP_NONE)
        view_print_coding_trouble(cluster->coding);
    if (!survival_of(cluster, &survival))
        return;
    (void)printf("survives %s\n", survival.text);
    if (survival.advice[0] != '\0')
        (void)printf("         %s\n", survival.advice);
}
