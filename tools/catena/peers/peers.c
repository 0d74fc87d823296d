/* A single host, on loopback. */
#include "tools/catena/peers/peers.h"

#include <stdlib.h>

#include "base/system/host.h"
#include "tools/catena/common/cli.h"

enum { FIRST_ID = 101, REPLICAS = 3 };

struct peers {
    const struct peers_options *options;
    char master[32];
    char numbered_master[48];
};

struct peers *peers_open(const struct peers_options *options, struct text *why)
{
    if (options->peers != NULL || options->secret != NULL || options->restore != NULL ||
        (options->has_served && !options->has_master)) {
        text_append(why, "only a single host that has its master is supported");
        return NULL;
    }
    struct peers *peers = cli_alloc(sizeof *peers);
    peers->options = options;
    text_format(peers->master, sizeof peers->master, "127.0.0.1:%u", options->port);
    text_format(peers->numbered_master, sizeof peers->numbered_master, "%d=%s", FIRST_ID,
                peers->master);
    return peers;
}

enum peers_outcome peers_plan(struct peers *peers, struct peers_plan *plan, struct text *why)
{
    const struct peers_options *options = peers->options;
    uint32_t next = FIRST_ID;
    (void)why;
    *plan = (struct peers_plan){
        .cluster = uuid_is_zero(&options->cluster) ? uuid_random() : options->cluster,
        .host = options->host,
        .masters = peers->master,
        .operator_certificate = "",
        .master = {.id = FIRST_ID,
                   .arguments = {"--listen", peers->master, "--masters", peers->numbered_master,
                                 options->has_served ? NULL : "--bootstrap"}},
    };
    for (size_t i = 0; i < options->disk_count; i++)
        next = options->disks[i].node_id >= next ? options->disks[i].node_id + 1 : next;
    for (size_t i = 0; i < options->disk_count; i++)
        plan->nodes[i] = (struct peers_process){
            .id = options->disks[i].node_id != 0 ? options->disks[i].node_id : next++,
            .arguments = {"--masters", peers->master}};
    return PEERS_OK;
}

enum peers_outcome peers_step(struct peers *peers, struct catena_client *client,
                              const struct catena_cluster *view, struct peers_plan *plan,
                              struct text *why)
{
    const struct peers_options *options = peers->options;
    uint32_t replicas = options->disk_count < REPLICAS ? (uint32_t)options->disk_count : REPLICAS;
    (void)plan;
    if (view == NULL || view->chain_count > 0 || view->node_count < options->disk_count ||
        catena_admin_init_chains(
            client, options->chains != 0 ? options->chains : CLI_CHAINS_DEFAULT,
            options->replicas != 0 ? options->replicas : replicas) == CATENA_OK)
        return PEERS_OK;
    text_append(why, "the chains to be created (%s)", catena_error_text());
    return PEERS_WAITING;
}

void peers_close(struct peers *peers)
{
    free(peers);
}
