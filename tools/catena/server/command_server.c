/* server: runs everything that a host needs, in the foreground (D87). */
#include <stdlib.h>
#include <unistd.h>

#include "base/daemon/daemon.h"
#include "base/daemon/log.h"
#include "tools/catena/common/commands.h"
#include "tools/catena/local_cluster/local_start.h"
#include "tools/catena/server/preflight.h"
#include "tools/catena/server/report.h"
#include "tools/catena/server/supervisor.h"

static enum cli_exit serve(const struct cli *cli, struct server *server, struct text *error)
{
    const struct server_settings *settings = &server->settings;
    struct admin_port *port = NULL;
    bool has_gateway = settings->values[SERVER_S3_LISTEN] != NULL;
    local_find_binaries(cli, has_gateway, &server->binaries);
    if (!preflight_settings(settings, server->binaries, error))
        return cli_error(cli, CLI_USAGE, "%s", text_cstr(error));
    const char *peers = settings->values[SERVER_PEERS];
    bool has_other_hosts = peers != NULL && strchr(peers, ',') != NULL;
    const struct volumes_options disks = {
        .directories = &settings->directories,
        .values_directories = &settings->values_directories,
        .allows_same_disk = settings->allows_same_disk,
        .has_other_hosts = has_other_hosts,
        .uses_markers = !has_other_hosts,
    };
    bool can_start =
        volumes_open(&server->volumes, &disks, error) && preflight_ports(settings, error);
    if (can_start && settings->values[SERVER_HEALTH_LISTEN] != NULL) {
        port = report_open_port(server, error);
        can_start = port != NULL;
    }
    if (!can_start)
        return cli_error(cli, CLI_FAILED, "%s", text_cstr(error));
    bool has_stopped = supervisor_run(server);
    enum cli_exit exit = CLI_OK;
    if (server->exit != CLI_OK)
        exit = cli_error(cli, server->exit, "%s", text_cstr(&server->failure));
    if (!has_stopped)
        _exit((int)cli_error(cli, CLI_FAILED,
                             "the shutdown took longer than --stop-timeout, so the remaining "
                             "processes are killed; acknowledged writes are safe"));
    admin_port_close(port);
    if (exit == CLI_OK)
        log_event(LOG_LEVEL_INFO, "server_stopped");
    return exit;
}

static void run(struct cli *cli)
{
    struct server server = {0};
    struct text error;
    supervisor_prepare();
    daemon_arenas_bound();
    text_init(&error);
    /* They may be for another cluster. */
    (void)unsetenv("CATENA_MASTERS");
    (void)unsetenv("CATENA_CERTIFICATE");
    if (!server_settings_read(cli, &server.settings, &error))
        cli_usage(cli, "%s", text_cstr(&error));
    declared_publish(&server.settings.declared);
    server_init(&server);
    enum cli_exit exit = serve(cli, &server, &error);
    server_release(&server);
    server_settings_release(&server.settings);
    text_release(&error);
    cli_check(cli, exit);
}

const struct cli_command command_server = {
    .name = "server",
    .operands = "DIR...",
    .summary = "Run everything that this host needs, in the foreground",
    .details =
        "Runs one storage node for each DIR (one per disk), an S3 gateway, and a master if the "
        "cluster needs one here.\n"
        "Restarts processes that die, logs to standard error, and shuts down gracefully on SIGTERM "
        "or Ctrl-C.\n"
        "Other catena commands on this host find the server by themselves.\n"
        "\n"
        "Each option --NAME can also be set by the variable CATENA_NAME, or by a file that "
        "CATENA_NAME_FILE names.\n"
        "Secrets: CATENA_ROOT_SECRET, CATENA_ACCESS_KEYS, CATENA_CLUSTER_SECRET. Directories: "
        "CATENA_DIRS.\n"
        "Options of the daemons: CATENA_MASTER_OPTIONS, CATENA_NODE_OPTIONS, "
        "CATENA_GATEWAY_OPTIONS.\n"
        "\n"
        "    CATENA_ROOT_KEY=admin CATENA_ROOT_SECRET=a-long-secret CATENA_BUCKETS=uploads catena "
        "server /data\n",
    .operands_min = 0,
    .operands_max = -1,
    .options = server_options,
    .option_count = SERVER_OPTIONS,
    .list_options =
        1U << SERVER_BUCKETS | 1U << SERVER_PEERS | 1U << SERVER_JOIN | 1U << SERVER_VALUES_DIRS,
    .run = run,
};
