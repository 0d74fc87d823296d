/* up --rebuild-masters: the steps of docs/backup.md, "Rebuild the masters", for a local cluster. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/paused.h"
#include "base/text.h"
#include "tools/catena/common/progress.h"
#include "tools/catena/local_cluster/local_start.h"
#include "tools/catena/local_cluster/up.h"

enum { ADD_RETRY_US = 100000 };

static bool has_file(const struct local_process *master, const char *name)
{
    char path[PATH_MAX];
    return access(text_format(path, sizeof path, "%s/%s", master->dir, name), F_OK) == 0;
}

static bool has_state(const struct local_process *master)
{
    return has_file(master, "founded") && !has_file(master, "corrupt");
}

static enum cli_exit check(const struct up *up)
{
    const struct local_cluster *cluster = &up->cluster;
    if (!cluster->is_founded)
        return cli_error(up->cli, CLI_FAILED,
                         "--rebuild-masters: the cluster in %s has never served", cluster->dir);
    for (size_t i = 0; i < cluster->masters; i++) {
        if (local_process_is_alive(&cluster->processes[i]))
            return cli_error(up->cli, CLI_FAILED,
                             "--rebuild-masters: master %u still runs; first catena down --dir %s",
                             cluster->processes[i].id, cluster->dir);
        if (has_file(&cluster->processes[i], "rebuilt"))
            return cli_error(up->cli, CLI_FAILED,
                             "--rebuild-masters: the last start has rebuilt the masters in %s; "
                             "leave out the option",
                             cluster->dir);
    }
    return CLI_OK;
}

static enum cli_exit set_aside(const struct up *up, const struct local_process *master)
{
    char aside[PATH_MAX];
    unsigned number = 0;
    do
        text_format(aside, sizeof aside, "%s.before-rebuild-%u", master->dir, ++number);
    while (access(aside, F_OK) == 0);
    if (rename(master->dir, aside) == 0 || errno == ENOENT)
        return CLI_OK;
    return cli_error(up->cli, CLI_FAILED, "cannot move %s aside: %s", master->dir, strerror(errno));
}

static enum cli_exit join(struct up *up, struct local_process *master)
{
    size_t started = 0;
    master->is_held = false;
    master->options[0] = "--join";
    enum cli_exit exit = set_aside(up, master);
    if (exit == CLI_OK)
        exit = local_start_missing(up->cli, &up->cluster, up->binaries, &started);
    while (exit == CLI_OK) {
        enum catena_status status =
            catena_admin_master_add(up->cli->client, master->id, master->address);
        if (status == CATENA_OK)
            break;
        if (clock_ms() >= up->deadline_ms || interrupt_seen())
            return cli_status_error(up->cli, status, NULL, "cannot add master %u at %s", master->id,
                                    master->address);
        (void)usleep(ADD_RETRY_US);
    }
    return exit;
}

/* The first that still has access keys and bucket configuration, if any has. */
static struct local_process *choose(struct local_cluster *cluster)
{
    for (size_t i = 0; i < cluster->masters; i++)
        if (has_state(&cluster->processes[i]))
            return &cluster->processes[i];
    return &cluster->processes[0];
}

enum cli_exit up_rebuild_masters(struct up *up, const char *without)
{
    struct local_cluster *cluster = &up->cluster;
    struct local_process *first = choose(cluster);
    size_t started = 0;
    enum cli_exit exit = check(up);
    up->has_paused_keys = has_state(first);
    if (exit == CLI_OK && !up->has_paused_keys)
        exit = set_aside(up, first);
    if (exit != CLI_OK)
        return exit;
    for (size_t i = 0; i < cluster->masters; i++)
        cluster->processes[i].is_held = &cluster->processes[i] != first;
    first->options[0] = "--rebuild";
    first->options[1] = without == NULL ? NULL : "--without";
    first->options[2] = without;
    up_wait_for(up, "the master to be rebuilt from the nodes");
    exit = local_start_missing(up->cli, cluster, up->binaries, &started);
    if (exit == CLI_OK)
        exit = up_wait_for_leader(up);
    up_end_waiting_line(up);
    for (size_t i = 0; i < cluster->masters && exit == CLI_OK; i++)
        if (cluster->processes[i].is_held)
            exit = join(up, &cluster->processes[i]);
    if (exit != CLI_OK)
        return exit;
    cli_note(up->cli,
             "the masters are rebuilt, and S3 is closed. %s: %s. Then run catena admin "
             "restore-confirm%s",
             up->has_paused_keys ? "Check these, which are as old as the master's directory was"
                                 : "Set these again",
             PAUSED_NOT_ON_NODES, up->has_paused_keys ? ", and catena up for the gateway" : "");
    if (up->has_paused_keys)
        return CLI_OK;
    cluster->access_key[0] = '\0'; /* it is lost, so a new one is made */
    return local_cluster_write(up->cli, cluster);
}
