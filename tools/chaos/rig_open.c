#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "base/text.h"
#include "tools/chaos/disk.h"
#include "tools/chaos/load.h"
#include "tools/chaos/rig.h"

enum { START_LIMIT_US = 60000000, OPEN_TIMEOUT_MS = 10000, REQUEST_TIMEOUT_MS = 2000 };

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

static void set_server_command(struct rig *rig, struct host *host, const char *founders)
{
    char program[HOST_PATH_BYTES + 16];
    char id[16];
    char listen[ADDRESS_BYTES];
    char advertise[ADDRESS_BYTES];
    bool is_master = host->kind == HOST_MASTER;
    (void)text_format(program, sizeof program, "%s/%s",
                      rig->older[0] == '\0' ? rig->bin : rig->older,
                      is_master ? "catena-master" : "catena-node");
    (void)text_format(id, sizeof id, "%u", host->id);
    network_listen_address(&rig->network, host->index, listen);
    network_address(&rig->network, host->index, advertise);
    const char *const arguments[] = {
        program,
        "--id",
        id,
        "--dir",
        host->dir,
        "--listen",
        listen,
        "--advertise",
        advertise,
        "--cluster",
        rig->cluster,
        "--masters",
        is_master ? founders : rig->masters,
        is_master ? "--bootstrap" : "--purge-grace=5s",
        NULL,
    };
    host_set_command(host, arguments);
}

void rig_change_release(struct rig *rig, struct host *host)
{
    char program[HOST_PATH_BYTES + 16];
    bool is_older = strncmp(host->argv[0], rig->older, strlen(rig->older)) == 0;
    (void)text_format(program, sizeof program, "%s/%s", is_older ? rig->bin : rig->older,
                      host->kind == HOST_MASTER ? "catena-master" : "catena-node");
    host_set_program(host, program);
}

static bool read_uuid(char *uuid)
{
    int fd = open("/proc/sys/kernel/random/uuid", O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && read(fd, uuid, 36) == 36;
    uuid[is_read ? 36 : 0] = '\0';
    if (fd >= 0)
        (void)close(fd);
    return is_read;
}

static void name_hosts(struct rig *rig)
{
    static const char *const kinds[] = {"master", "node", "client"};
    for (uint32_t i = 0; i < RIG_HOSTS; i++) {
        struct host *host = &rig->hosts[i];
        host->index = i;
        host->kind = i < RIG_MASTERS               ? HOST_MASTER
                     : i < RIG_MASTERS + RIG_NODES ? HOST_NODE
                                                   : HOST_CLIENT;
        host->id = 1 + i -
                   (host->kind == HOST_MASTER ? 0
                    : host->kind == HOST_NODE ? RIG_MASTERS
                                              : RIG_MASTERS + RIG_NODES);
        (void)text_format(host->name, sizeof host->name, "%s-%u", kinds[host->kind], host->id);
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
            text_append(&rig->trouble, "the masters do not serve: %s", catena_error_text());
            return false;
        }
    }
    return true;
}

static uint32_t count_alive(struct rig *rig)
{
    struct catena_cluster *cluster = NULL;
    uint32_t alive = 0;
    if (catena_cluster_get(rig->client, &cluster) != CATENA_OK)
        return 0;
    for (size_t i = 0; i < cluster->node_count; i++)
        alive += strcmp(cluster->nodes[i].state, "alive") == 0;
    catena_cluster_free(cluster);
    return alive;
}

static bool make_chains(struct rig *rig)
{
    uint64_t until_us = clock_monotonic_us() + START_LIMIT_US;
    while (count_alive(rig) < RIG_NODES) {
        if (!rig_wait(rig, 50000) || clock_monotonic_us() > until_us) {
            text_append(&rig->trouble, "the nodes do not register, see %s/node-*.log", rig->dir);
            return false;
        }
    }
    if (catena_admin_init_chains(rig->client, RIG_CHAINS, RIG_REPLICAS) != CATENA_OK) {
        text_append(&rig->trouble, "the chains cannot be made: %s", catena_error_text());
        return false;
    }
    struct text why;
    text_init(&why);
    bool is_whole = rig_wait_whole(rig, 0, START_LIMIT_US, &why) != 0;
    if (!is_whole)
        text_append(&rig->trouble, "the new cluster does not become whole: %s", text_cstr(&why));
    text_release(&why);
    return is_whole;
}

/* Every host has its disk, and one node a small one, where that may be mounted. */
static bool make_disks(struct rig *rig, bool with_namespaces)
{
    char options[32];
    for (uint32_t i = 0; i < RIG_MASTERS + RIG_NODES; i++) {
        struct host *host = &rig->hosts[i];
        host->disk = disk_open(host);
        if (host->disk == NULL) {
            text_append(&rig->trouble, "%s.disk cannot be made: %s", host->dir, strerror(errno));
            return false;
        }
    }
    struct host *node = rig_node(rig, RIG_NODES);
    (void)text_format(options, sizeof options, "size=%um", RIG_SMALL_DISK_MIB);
    if (with_namespaces && mkdir(node->dir, 0777) == 0 &&
        mount("tmpfs", node->dir, "tmpfs", 0, options) == 0)
        rig->small = node;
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
    prng_init(&rig->prng, seed);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    name_hosts(rig);
    find_layer(rig);
    if (!with_namespaces && rig->layer[0] == '\0') {
        text_append(&rig->trouble, "%s/../lib/catena/chaos-layer.so is missing", rig->bin);
        return false;
    }
    if (!make_disks(rig, with_namespaces))
        return false;
    if (!network_open(&rig->network, RIG_HOSTS, with_namespaces, &rig->trouble))
        return false;
    if (!read_uuid(rig->cluster)) {
        text_append(&rig->trouble, "no UUID: %s", strerror(errno));
        return false;
    }
    text_init(&founders);
    text_init(&masters);
    list_masters(rig, true, &founders);
    list_masters(rig, false, &masters);
    (void)text_format(rig->masters, sizeof rig->masters, "%s", text_cstr(&masters));
    for (uint32_t i = 0; i < RIG_MASTERS + RIG_NODES && !rig->is_broken; i++) {
        set_server_command(rig, &rig->hosts[i], text_cstr(&founders));
        rig_start(rig, &rig->hosts[i]);
    }
    text_release(&founders);
    text_release(&masters);
    return !rig->is_broken && open_client(rig) && make_chains(rig);
}

bool rig_start_clients(struct rig *rig, const char *history, uint32_t pace)
{
    for (uint32_t i = RIG_MASTERS + RIG_NODES; i < RIG_HOSTS && !rig->is_broken; i++) {
        struct host *host = &rig->hosts[i];
        char program[HOST_PATH_BYTES + 16];
        char number[16];
        char seed[32];
        char percent[16];
        char progress[HOST_PATH_BYTES + 16];
        (void)text_format(program, sizeof program, "%s/catena-chaos", rig->bin);
        (void)text_format(number, sizeof number, "%u", host->id);
        (void)text_format(seed, sizeof seed, "%llu",
                          (unsigned long long)(prng_next(&rig->prng) >> 16));
        (void)text_format(progress, sizeof progress, "%s.progress", host->dir);
        rig->progress[host->id - 1] = progress_open(progress);
        const char *const arguments[] = {
            program,      "load",
            "--masters",  rig->masters,
            "--history",  history,
            "--progress", progress,
            "--client",   number,
            "--seed",     seed,
            "--pace",     text_format(percent, sizeof percent, "%u", pace),
            NULL};
        host_set_command(host, arguments);
        rig_start(rig, host);
    }
    return !rig->is_broken;
}

bool rig_stop_clients(struct rig *rig)
{
    bool is_good = true;
    for (uint32_t i = RIG_MASTERS + RIG_NODES; i < RIG_HOSTS; i++) {
        rig->hosts[i].is_expected_to_end = true;
        if (rig->hosts[i].pid > 0)
            (void)kill(rig->hosts[i].pid, SIGTERM);
    }
    for (uint32_t i = RIG_MASTERS + RIG_NODES; i < RIG_HOSTS; i++) {
        rig_stop(rig, &rig->hosts[i]);
        is_good = is_good && rig->hosts[i].status == 0;
    }
    return is_good;
}
