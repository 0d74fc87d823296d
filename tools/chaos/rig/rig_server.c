/* A cluster whose hosts all run the same `catena server` command. The first three hosts get a
 * master, and every host has a node. The cluster chooses the ids. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/chaos/host/command.h"
#include "tools/chaos/rig/rig.h"

enum { START_LIMIT_US = 60000000, PATH_BYTES = HOST_PATH_BYTES + 32 };

uint32_t rig_node_count(const struct rig *rig)
{
    return rig->with_server ? rig->servers : rig->nodes;
}

static bool is_at(const struct rig *rig, const struct host *host, const char *address)
{
    char own[ADDRESS_BYTES];
    network_address(&rig->network, host->index, own);
    return strncmp(own, address, strcspn(own, ":") + 1) == 0;
}

void rig_learn_ids(struct rig *rig, const struct catena_cluster *cluster)
{
    for (uint32_t h = 0; rig->with_server && h < rig->servers; h++) {
        struct host *host = &rig->hosts[h];
        host->master_id = 0;
        for (size_t i = 0; i < cluster->master_count; i++)
            if (is_at(rig, host, cluster->masters[i].address))
                host->master_id = cluster->masters[i].master;
        for (size_t i = 0; i < cluster->node_count; i++)
            if (is_at(rig, host, cluster->nodes[i].address) &&
                strcmp(cluster->nodes[i].state, "alive") == 0)
                host->node_id = cluster->nodes[i].node;
    }
}

static void start(struct rig *rig, struct host *host)
{
    char chains[32];
    const char *const arguments[] = {
        rig->catena,
        "server",
        host->dir,
        "--peers",
        rig->masters,
        text_format(chains, sizeof chains, "--chains=%d", RIG_CHAINS),
        "--node-option=purge-grace=5s",
        NULL,
    };
    host_set_command(host, arguments);
    rig_start(rig, host);
}

/* A copy, because the host may lose its disk. */
static bool copy_certificate(struct rig *rig, const char *role, char *path, size_t size)
{
    char from[PATH_BYTES];
    (void)text_format(from, sizeof from, "%s/host/%s.pem", rig->hosts[0].dir, role);
    (void)text_format(path, size, "%s/%s.pem", rig->dir, role);
    return access(from, R_OK) == 0 &&
           command_run((const char *[]){"cp", "-p", "--", from, path, NULL}, NULL, &rig->trouble);
}

static bool take_certificates(struct rig *rig, void *unused)
{
    char path[PATH_BYTES];
    (void)unused;
    for (uint32_t id = 1; id <= RIG_GATEWAYS; id++) {
        struct host *gateway = rig_gateway(rig, id);
        if (!copy_certificate(rig, "gateway", gateway->certificate, sizeof gateway->certificate))
            return false;
    }
    return copy_certificate(rig, "operator", path, sizeof path) &&
           setenv("CATENA_CERTIFICATE", path, 1) == 0;
}

bool rig_start_peers(struct rig *rig)
{
    (void)setenv("CATENA_CLUSTER_SECRET", rig->cluster, 1); /* any random text will do */
    for (uint32_t i = 0; i < RIG_MASTERS; i++)
        start(rig, &rig->hosts[i]);
    if (!rig_until(rig, START_LIMIT_US, take_certificates, NULL))
        rig_give_up(rig, "the hosts do not form a cluster, see their logs");
    return !rig->is_broken;
}

static bool has_all_masters(struct rig *rig, void *unused)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    (void)unused;
    return cluster != NULL && cluster->master_count == RIG_MASTERS;
}

bool rig_join_others(struct rig *rig)
{
    if (!rig_until(rig, START_LIMIT_US, has_all_masters, NULL))
        rig_give_up(rig, "the cluster does not reach three masters, see the hosts' logs");
    for (uint32_t i = RIG_MASTERS; i < rig->servers && !rig->is_broken; i++)
        start(rig, &rig->hosts[i]);
    return !rig->is_broken;
}
