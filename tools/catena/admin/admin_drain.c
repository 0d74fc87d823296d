#include "tools/catena/admin/admin_drain.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "tools/catena/admin/moves_view.h"
#include "tools/catena/common/name.h"
#include "tools/shared/cluster_view.h"
#include "tools/shared/json.h"

/* What a copy takes where nothing else is known: a disk and a network of today do more. */
enum { POLL_MS = 200, ASSUMED_MIB_PER_SECOND = 50 };

static uint64_t seconds_for(uint64_t bytes)
{
    return 1 + (bytes >> 20) / ASSUMED_MIB_PER_SECOND;
}

static void print_plan(const struct cli *cli, uint32_t node, uint32_t chains, uint64_t bytes,
                       bool is_done)
{
    char amount[SHOW_SIZE];
    char time[SHOW_DURATION_SIZE];
    if (cli->is_json) {
        struct json json;
        json_begin(&json, stdout);
        json_text(&json, "operation", "node-drain");
        json_text(&json, "result", is_done ? "done" : "planned");
        json_number(&json, "node", node);
        json_number(&json, "chains", chains);
        json_number(&json, "bytes", bytes);
        json_number(&json, "seconds", chains == 0 ? 0 : seconds_for(bytes));
        json_finish(&json);
        return;
    }
    if (cli->is_quiet)
        return;
    if (chains == 0) {
        (void)printf("node %" PRIu32 " is in no chain: catena admin node-remove %" PRIu32 "\n",
                     node, node);
        return;
    }
    (void)printf("%" PRIu32 " chains %s away from node %" PRIu32, chains,
                 is_done ? "move" : "would move", node);
    if (bytes > 0)
        (void)printf(": about %s, roughly %s", show_bytes(bytes, amount),
                     show_duration(seconds_for(bytes), time));
    (void)printf("%s\n", is_done ? "; catena status shows the progress" : "");
}

static enum catena_status wait_until_empty(struct cli *cli, uint32_t node)
{
    bool is_noted = false;
    for (;;) {
        struct catena_cluster *cluster = NULL;
        enum catena_status status = catena_cluster_get(cli->client, &cluster);
        if (status != CATENA_OK)
            return status;
        const struct catena_drain *drain = view_drain(cluster, node);
        bool is_over = drain == NULL || drain->chains == 0;
        if (!is_over)
            view_note_alarms(cli, cluster, &is_noted);
        catena_cluster_free(cluster);
        if (is_over)
            return CATENA_OK;
        (void)poll(NULL, 0, POLL_MS);
    }
}

enum cli_exit admin_drain_check(struct cli *cli, const struct node_set *set)
{
    if (set->host == NULL)
        return CLI_OK; /* the masters check each single node */
    struct catena_cluster *cluster = NULL;
    enum catena_status status = catena_cluster_get(cli->client, &cluster);
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "cannot get the cluster's state");
    uint32_t replicas = cluster->chain_count == 0 ? 0 : cluster->chains[0].replicas;
    uint32_t left = 0;
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct catena_node *node = &cluster->nodes[i];
        if (strcmp(cluster->placements[i].host, set->host) != 0 && view_node_is_alive(node) &&
            view_drain(cluster, node->node) == NULL)
            left++;
    }
    catena_cluster_free(cluster);
    if (left >= replicas)
        return CLI_OK;
    return cli_error(cli, CLI_USAGE,
                     "admin node-drain: without host %s, %" PRIu32
                     " node(s) would be left for chains of %" PRIu32 " replicas: add nodes first",
                     set->host, left, replicas);
}

static bool is_in_set(const struct node_set *set, uint32_t node)
{
    for (uint32_t i = 0; set != NULL && i < set->count; i++)
        if (set->nodes[i] == node)
            return true;
    return false;
}

/* The hosts or zones that can take replicas, up to the replication factor. `without` may be NULL.
 */
static uint32_t count_domains(const struct catena_cluster *cluster, bool of_zones,
                              const struct node_set *without)
{
    const char *names[BOUND_NODES];
    uint32_t count = 0;
    for (size_t i = 0; i < cluster->node_count && count < cluster->chains[0].replicas; i++) {
        const struct catena_node *node = &cluster->nodes[i];
        const char *name = of_zones ? node->zone : cluster->placements[i].host;
        bool is_new = view_node_is_alive(node) && view_drain(cluster, node->node) == NULL &&
                      !is_in_set(without, node->node);
        for (uint32_t j = 0; j < count && is_new && name[0] != '\0'; j++)
            is_new = strcmp(names[j], name) != 0;
        if (is_new)
            names[count++] = name;
    }
    return count;
}

static bool warn_about_domains(const struct cli *cli, const struct catena_cluster *cluster,
                               bool of_zones, const struct node_set *set)
{
    const char *kind = of_zones ? "zone" : "host";
    uint32_t left = count_domains(cluster, of_zones, set);
    if (left == count_domains(cluster, of_zones, NULL))
        return false;
    cli_warn(cli,
             "this drain leaves %" PRIu32 " %s(s) for %" PRIu32
             " replicas, so the failure of one %s would take %s replicas of a chain: add a %s, or "
             "keep this one (node-undrain cancels a drain)",
             left, kind, cluster->chains[0].replicas, kind, left == 1 ? "all" : "several", kind);
    return true;
}

static enum catena_status warn_about_spread(struct cli *cli, const struct node_set *set)
{
    struct catena_cluster *cluster = NULL;
    enum catena_status status = catena_cluster_get(cli->client, &cluster);
    if (status == CATENA_OK && cluster->chain_count > 0 &&
        !warn_about_domains(cli, cluster, false, set))
        (void)warn_about_domains(cli, cluster, true, set);
    catena_cluster_free(cluster);
    return status;
}

/* All nodes are drained before any is waited for, so that no replica moves between them. */
enum catena_status admin_drain_run(struct cli *cli, const struct node_set *set,
                                   const struct admin_drain_options *options)
{
    uint32_t chains[BOUND_NODES] = {0};
    uint64_t bytes[BOUND_NODES] = {0};
    enum catena_status status = CATENA_OK;
    for (uint32_t i = 0; i < set->count && status == CATENA_OK; i++)
        status = catena_admin_node_drain_ask(cli->client, set->nodes[i], &chains[i], &bytes[i]);
    if (status == CATENA_OK)
        status = warn_about_spread(cli, set);
    for (uint32_t i = 0; i < set->count && status == CATENA_OK && !options->asks; i++) {
        status = catena_admin_node_drain(cli->client, set->nodes[i]);
        if (status == CATENA_OK)
            cli_done(cli, "node %" PRIu32 " is being drained", set->nodes[i]);
    }
    for (uint32_t i = 0; i < set->count && status == CATENA_OK; i++) {
        if (options->waits && !options->asks) {
            status = wait_until_empty(cli, set->nodes[i]);
            chains[i] = 0;
            bytes[i] = 0;
        }
        if (status == CATENA_OK)
            print_plan(cli, set->nodes[i], chains[i], bytes[i], !options->asks);
    }
    return status;
}
