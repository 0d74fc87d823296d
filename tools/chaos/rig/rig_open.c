#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "base/system/host.h"
#include "base/text.h"
#include "tools/chaos/host/disk.h"
#include "tools/chaos/rig/rig.h"

enum { START_LIMIT_US = 60000000, OPEN_TIMEOUT_MS = 10000 };

_Static_assert(RIG_HOSTS_MAX + 1 <= HOSTS_MAX, "the network needs a port for each host");

/* "1=HOST:PORT,2=..." for the founders, without the numbers for everybody else. */
static void list_masters(const struct rig *rig, bool with_numbers, struct text *list)
{
    for (uint32_t i = 0; i < RIG_MASTERS; i++) {
        char address[ADDRESS_BYTES];
        network_address(&rig->network, i, address);
        text_append(list, i == 0 ? "" : ",");
        if (with_numbers)
            text_append(list, "%u=", i + 1);
        text_append(list, "%s", address);
    }
}

void rig_set_server_command(struct rig *rig, struct host *host, const char *program,
                            const char *const more[RIG_MORE_OPTIONS])
{
    char id[16];
    char listen[ADDRESS_BYTES];
    char advertise[ADDRESS_BYTES];
    (void)text_format(id, sizeof id, "%u", host->id);
    network_listen_address(&rig->network, host->index, listen);
    network_address(&rig->network, host->index, advertise);
    const char *const arguments[] = {program,   "--id",      id,           "--dir",
                                     host->dir, "--listen",  listen,       "--advertise",
                                     advertise, "--cluster", rig->cluster, more[0],
                                     more[1],   more[2],     more[3],      NULL};
    host_set_command(host, arguments);
}

static void set_server_command(struct rig *rig, struct host *host, const char *founders)
{
    char program[HOST_PATH_BYTES + 16];
    bool is_master = host->kind == HOST_MASTER;
    const char *const of_master[] = {"--masters", founders, "--bootstrap", NULL};
    /* By capacity, a small disk would get no replica. */
    const char *const of_node[] = {"--masters", rig->masters, "--purge-grace=5s", "--weight=100"};
    (void)text_format(program, sizeof program, "%s/%s",
                      rig->older[0] == '\0' ? rig->bin : rig->older,
                      is_master ? "catena-master" : "catena-node");
    rig_set_server_command(rig, host, program, is_master ? of_master : of_node);
}

struct host *rig_prepare_clone(struct rig *rig, const struct host *node)
{
    struct host *clone = &rig->hosts[rig->host_count];
    clone->kind = HOST_NODE;
    clone->id = node->id;
    clone->index = rig->host_count;
    (void)text_format(clone->name, sizeof clone->name, "clone");
    (void)text_format(clone->dir, sizeof clone->dir, "%s/clone", rig->dir);
    (void)text_format(clone->certificate, sizeof clone->certificate, "%s", node->certificate);
    set_server_command(rig, clone, "");
    host_set_program(clone, node->argv[0]);
    return clone;
}

void rig_change_release(struct rig *rig, struct host *host)
{
    char program[HOST_PATH_BYTES + 16];
    bool is_older = strncmp(host->argv[0], rig->older, strlen(rig->older)) == 0;
    (void)text_format(program, sizeof program, "%s/%s", is_older ? rig->bin : rig->older,
                      host->kind == HOST_MASTER ? "catena-master" : "catena-node");
    host_set_program(host, program);
}

static void name_hosts(struct rig *rig)
{
    static const char *const kinds[] = {"master", "node", "gateway", "client"};
    rig->nodes = rig->with_coding ? RIG_NODES_MAX : RIG_NODES_DEFAULT;
    rig->servers = RIG_MASTERS + rig->nodes;
    rig->host_count = rig->servers + RIG_GATEWAYS + RIG_CLIENTS;
    const uint32_t firsts[] = {0, RIG_MASTERS, rig->servers, rig->servers + RIG_GATEWAYS,
                               rig->host_count};
    for (uint32_t i = 0, kind = 0; i < rig->host_count; i++) {
        struct host *host = &rig->hosts[i];
        kind += i == firsts[kind + 1];
        host->index = i;
        host->kind = (enum host_kind)kind;
        host->id = 1 + i - firsts[kind];
        host->is_server = rig->with_server && i < rig->servers;
        host->master_id = host->kind == HOST_MASTER ? host->id : 0;
        host->node_id = host->kind == HOST_NODE ? host->id : 0;
        (void)text_format(host->name, sizeof host->name, "%s-%u",
                          host->is_server ? "server" : kinds[host->kind],
                          host->is_server ? i + 1 : host->id);
        (void)text_format(host->dir, sizeof host->dir, "%s/%s", rig->dir, host->name);
    }
}

static bool open_client(struct rig *rig)
{
    struct catena_options options = CATENA_OPTIONS_INIT;
    uint64_t until_us = clock_monotonic_us() + START_LIMIT_US;
    options.masters = rig->masters;
    options.timeout_ms = OPEN_TIMEOUT_MS;
    while (catena_open(&options, &rig->client) != CATENA_OK) {
        if (!rig_wait(rig, 100000) || clock_monotonic_us() > until_us) {
            if (!rig->is_broken)
                text_append(&rig->trouble, "the masters do not serve: %s", catena_error_text());
            return false;
        }
    }
    return true;
}

static uint32_t count_alive(struct rig *rig)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    uint32_t alive = 0;
    for (size_t i = 0; cluster != NULL && i < cluster->node_count; i++)
        alive += strcmp(cluster->nodes[i].state, "alive") == 0;
    return alive;
}

static bool make_chains(struct rig *rig)
{
    uint64_t until_us = clock_monotonic_us() + START_LIMIT_US;
    while (count_alive(rig) < rig->nodes) {
        if (!rig_wait(rig, 50000) || clock_monotonic_us() > until_us) {
            if (!rig->is_broken)
                text_append(&rig->trouble, "the nodes do not register, see %s/node-*.log",
                            rig->dir);
            return false;
        }
    }
    if (catena_admin_init_chains(rig->client, RIG_CHAINS, RIG_REPLICAS) != CATENA_OK) {
        text_append(&rig->trouble, "the chains cannot be made: %s", catena_error_text());
        return false;
    }
    return true;
}

static bool wait_until_whole(struct rig *rig)
{
    struct text why;
    text_init(&why);
    bool is_whole = rig_wait_whole(rig, 0, START_LIMIT_US, &why) != 0;
    if (!is_whole)
        text_append(&rig->trouble, "the new cluster does not become whole: %s", text_cstr(&why));
    text_release(&why);
    return is_whole;
}

/* A new cluster rises to the level that all its servers know a moment after it has chains. */
static bool wait_for_level(struct rig *rig)
{
    struct catena_process *processes = NULL;
    size_t count = 0;
    uint32_t known = 0;
    uint64_t until_us = clock_monotonic_us() + START_LIMIT_US;
    (void)catena_processes_get(rig->client, &processes, &count);
    for (size_t i = 0; i < count; i++)
        known = processes[i].features > known ? processes[i].features : known;
    free(processes);
    do {
        const struct catena_cluster *cluster = rig_ask(rig);
        if (cluster != NULL)
            rig->level = cluster->features;
    } while (rig->level < known && clock_monotonic_us() < until_us && rig_wait(rig, 100000));
    return !rig->is_broken;
}

/* Every host has its disk, and one node or each a small one, where that may be mounted. */
static bool make_disks(struct rig *rig, bool with_namespaces)
{
    char options[32];
    for (uint32_t i = 0; i < rig->servers; i++) {
        struct host *host = &rig->hosts[i];
        host->disk = disk_open(host);
        if (host->disk == NULL) {
            text_append(&rig->trouble, "%s.disk cannot be made: %s", host->dir, strerror(errno));
            return false;
        }
    }
    (void)text_format(options, sizeof options, "size=%um", RIG_SMALL_DISK_MIB);
    for (uint32_t id = rig->are_all_disks_small ? 1 : rig->nodes; id <= rig->nodes; id++) {
        struct host *node = rig_node(rig, id);
        if (with_namespaces && mkdir(node->dir, 0777) == 0 &&
            mount("tmpfs", node->dir, "tmpfs", 0, options) == 0)
            rig->small = node;
        else
            rig->are_all_disks_small = false;
    }
    return true;
}

/* Beside the programs, where it is built and where it is installed. */
static void find_layer(struct rig *rig)
{
    (void)text_format(rig->layer, sizeof rig->layer, "%s/../lib/catena/chaos-layer.so", rig->bin);
    if (access(rig->layer, R_OK) != 0)
        rig->layer[0] = '\0';
}

bool rig_open(struct rig *rig, const char *dir, const char *bin, uint64_t seed,
              bool with_namespaces)
{
    struct text founders;
    struct text masters;
    (void)text_format(rig->dir, sizeof rig->dir, "%s", dir);
    (void)text_format(rig->bin, sizeof rig->bin, "%s", bin);
    (void)text_format(rig->catena, sizeof rig->catena, "%s/catena", bin);
    prng_init(&rig->prng, seed);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    name_hosts(rig);
    find_layer(rig);
    if (!with_namespaces && rig->layer[0] == '\0') {
        text_append(&rig->trouble, "%s/../lib/catena/chaos-layer.so is missing", rig->bin);
        return false;
    }
    if (!make_disks(rig, with_namespaces && !rig->with_server))
        return false;
    if (!network_open(&rig->network, rig->host_count + 1, with_namespaces, &rig->trouble))
        return false;
    const struct uuid cluster = uuid_random();
    (void)uuid_format(&cluster, rig->cluster);
    if (rig->with_tls && !rig->with_server)
        rig_issue_certificates(rig);
    text_init(&founders);
    text_init(&masters);
    list_masters(rig, true, &founders);
    list_masters(rig, false, &masters);
    (void)text_format(rig->masters, sizeof rig->masters, "%s", text_cstr(&masters));
    for (uint32_t i = 0; i < rig->servers && !rig->with_server && !rig->is_broken; i++) {
        set_server_command(rig, &rig->hosts[i], text_cstr(&founders));
        rig_start(rig, &rig->hosts[i]);
    }
    text_release(&founders);
    text_release(&masters);
    bool is_formed = rig->with_server
                         ? rig_start_peers(rig) && open_client(rig) && rig_join_others(rig)
                         : !rig->is_broken && open_client(rig) && make_chains(rig);
    return is_formed && wait_until_whole(rig) && wait_for_level(rig);
}
