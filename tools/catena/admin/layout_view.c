#include "tools/catena/admin/layout_view.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/features.h"
#include "tools/catena/common/name.h"

static void print_hosts(const struct catena_cluster *cluster)
{
    size_t counts[CATENA_EXPOSURE_HOST + 1] = {0};
    for (size_t i = 0; i < cluster->chain_count; i++)
        counts[cluster->exposures[i]]++;
    (void)printf("hosts    %" PRIu32, cluster->host_count);
    if (counts[CATENA_EXPOSURE_HOST] > 0)
        (void)printf("; %zu chain(s) have all replicas on one host", counts[CATENA_EXPOSURE_HOST]);
    if (counts[CATENA_EXPOSURE_ZONE] > 0)
        (void)printf("; %zu chain(s) have all replicas in one zone", counts[CATENA_EXPOSURE_ZONE]);
    if (counts[CATENA_EXPOSURE_SHARED_HOST] > 0)
        (void)printf("; %zu chain(s) have several replicas on the same host",
                     counts[CATENA_EXPOSURE_SHARED_HOST]);
    if (counts[CATENA_EXPOSURE_NONE] < cluster->chain_count && cluster->host_count > 1 &&
        cluster->features < FEATURES_HOSTS)
        (void)printf("; they are spread from feature level %u on", FEATURES_HOSTS);
    (void)printf("\n");
    if (counts[CATENA_EXPOSURE_SHARED_HOST] > 0 && cluster->features >= FEATURES_HOSTS &&
        cluster->host_count >= cluster->chains[0].replicas && cluster->moves.is_on &&
        cluster->moves.under_way + cluster->moves.left == 0)
        (void)printf(
            "advice   they move only to a running node that stays within 85 %% of its space: "
            "if a host has no such node, add a disk to it, or delete objects\n");
}

void view_print_layout(const struct catena_cluster *cluster)
{
    char used[SHOW_SIZE];
    char usable[SHOW_SIZE];
    if (cluster->host_count > 0)
        print_hosts(cluster);
    if (cluster->usable_bytes > 0)
        (void)printf("capacity about %s used of %s usable, after replication\n",
                     show_bytes(cluster->used_bytes, used),
                     show_bytes(cluster->usable_bytes, usable));
    if (cluster->chains_advised > 0)
        (void)printf("advice   the cluster has outgrown its %zu chains, so disks fill unevenly: "
                     "double them up to %" PRIu32 " with catena admin split-chains\n",
                     cluster->chain_count, cluster->chains_advised);
}

void view_print_placement(const struct catena_cluster *cluster, size_t index)
{
    const struct catena_placement *placement = &cluster->placements[index];
    if (placement->host[0] != '\0')
        (void)printf("  host %s", placement->host);
    if (placement->weight > 0)
        (void)printf("  weight %" PRIu32 "%s", placement->weight,
                     placement->is_weight_set ? " (set)" : "");
    if (placement->used_percent > 0)
        (void)printf("  %" PRIu32 " %% full", placement->used_percent);
}

const char *view_exposure(const struct catena_cluster *cluster, const struct catena_chain *chain)
{
    if (cluster->host_count < 2 || chain->replicas < 2)
        return NULL;
    switch (cluster->exposures[chain->chain]) {
    case CATENA_EXPOSURE_HOST:
        return "all on one host";
    case CATENA_EXPOSURE_ZONE:
        return "all in one zone";
    case CATENA_EXPOSURE_SHARED_HOST:
        return cluster->host_count >= chain->replicas ? "several on the same host" : NULL;
    case CATENA_EXPOSURE_NONE:
        break;
    }
    return NULL;
}
