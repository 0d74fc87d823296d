#include "tools/catena/server/launch.h"

static void add_option(struct child *child, const char *name, const char *value)
{
    if (value != NULL)
        words_add(&child->arguments, "--%s=%s", name, value);
}

static void begin(const struct server *server, struct child *child)
{
    words_release(&child->arguments);
    words_add(&child->arguments, "%s/catena-%s", server->binaries, local_role_name(child->role));
    words_add(&child->arguments, "--ready-fd=" SPAWN_READY_FD);
}

/* The value of the master's option --without; NULL for any other option. */
static const char *lost_nodes_in(const char *option)
{
    static const char prefix[] = "--without=";
    return strncmp(option, prefix, strlen(prefix)) == 0 ? option + strlen(prefix) : NULL;
}

/* The master takes a single list, and only together with --restore or --rebuild. */
static void add_lost_nodes(const struct server *server, const struct peers_plan *plan,
                           struct child *child)
{
    const struct words *options = &server->settings.daemon_options[LOCAL_MASTER];
    struct words nodes = {0};
    struct text list;
    text_init(&list);
    words_split(&nodes, plan->lost_nodes, ",");
    for (size_t i = 0; i < options->count; i++)
        words_split(&nodes, lost_nodes_in(options->items[i]), ",");
    for (size_t i = 0; i < nodes.count; i++)
        text_append(&list, "%s%s", i == 0 ? "" : ",", nodes.items[i]);
    if (nodes.count > 0)
        add_option(child, "without", text_cstr(&list));
    text_release(&list);
    words_release(&nodes);
}

/* The user's options come last, and so override ours. */
static void finish(const struct server *server, struct child *child)
{
    const struct words *options = &server->settings.daemon_options[child->role];
    for (size_t i = 0; i < options->count; i++)
        if (child->role != LOCAL_MASTER || lost_nodes_in(options->items[i]) == NULL)
            words_add(&child->arguments, "%s", options->items[i]);
}

static void add_metrics_port(const struct server_settings *settings, struct child *child,
                             size_t offset)
{
    const char *address = settings->values[SERVER_METRICS_LISTEN];
    if (address != NULL)
        words_add(&child->arguments, "--admin-listen=%.*s:%zu",
                  (int)(strrchr(address, ':') - address), address,
                  settings->metrics_port == 0 ? 0 : settings->metrics_port + offset);
}

/* A master or a node. */
static void plan_daemon(const struct server *server, const struct peers_plan *plan,
                        struct child *child, const struct peers_process *process,
                        const struct volume *disk)
{
    char cluster[UUID_TEXT_SIZE];
    char name[sizeof child->name] = "";
    bool is_node = child->role == LOCAL_NODE;
    const char *role = local_role_name(child->role);
    child->is_wanted = process->id != 0;
    child->restarts_wanted = process->restarts + (is_node ? 0 : server->volumes.home_changes);
    if (!child->is_wanted)
        return;
    text_format(name, sizeof name, "%s-%u", role, process->id);
    if (!is_node && strcmp(name, child->name) != 0)
        child->failures = 0; /* they were those of the master that this one replaces */
    memcpy(child->name, name, sizeof name);
    begin(server, child);
    words_add(&child->arguments, "--id=%u", process->id);
    words_add(&child->arguments, "--dir=%s/%s", disk->directory, role);
    add_option(child, "cluster", uuid_format(&plan->cluster, cluster));
    add_option(child, "log-level", server->settings.values[SERVER_LOG_LEVEL]);
    add_metrics_port(&server->settings, child, is_node ? 1 + disk->slot : 0);
    if (is_node) {
        add_option(child, "values-dir", disk->values_directory);
        add_option(child, "host", plan->host);
        add_option(child, "stand-by", "false"); /* the server itself tries again */
        add_option(child, "zone", server->settings.values[SERVER_ZONE]);
    } else if (server->settings.values[SERVER_CLUSTER_SECRET] == NULL) {
        /* No other master can join, so a random election timeout would only delay the start. */
        add_option(child, "election-max", "320ms");
    }
    for (size_t i = 0; process->arguments[i] != NULL; i++)
        words_add(&child->arguments, "%s", process->arguments[i]);
    if (!is_node && plan->is_restoring)
        add_lost_nodes(server, plan, child);
    finish(server, child);
}

static void plan_gateway(const struct server *server, const struct peers_plan *plan,
                         struct child *child)
{
    const struct server_settings *settings = &server->settings;
    const char *admin = settings->values[SERVER_ADMIN_LISTEN];
    text_format(child->name, sizeof child->name, "gateway");
    child->restarts_wanted = server->volumes.home_changes;
    begin(server, child);
    words_add(&child->arguments, "--state=%s/gateway",
              server->volumes.items[server->volumes.home].directory);
    words_add(&child->arguments, "--drain=%ums", settings->stop_timeout_ms / 2);
    add_option(child, "ready-repeat", "true");
    add_option(child, "masters", plan->masters);
    add_option(child, "certificate", plan->gateway_certificate);
    add_option(child, "listen", settings->values[SERVER_S3_LISTEN]);
    add_option(child, "admin-listen", admin == NULL ? "" : admin);
    if (admin != NULL) {
        add_option(child, "admin-api", "true");
        add_option(child, "admin-certificate", plan->operator_certificate);
    }
    finish(server, child);
}

void launch_plan(struct server *server, const struct peers_plan *plan, bool with_gateway)
{
    const struct volumes *volumes = &server->volumes;
    const struct peers_process *node = plan->nodes;
    plan_daemon(server, plan, &server->children[SERVER_MASTER], &plan->master,
                &volumes->items[volumes->home]);
    for (size_t i = 0; i < volumes->listed; i++) {
        const struct volume *disk = &volumes->items[i];
        if (i < volumes->count || i >= volumes->own)
            plan_daemon(server, plan, &server->children[SERVER_NODES + disk->slot], node++, disk);
    }
    struct child *gateway = &server->children[SERVER_GATEWAY];
    gateway->is_wanted = with_gateway && server->settings.values[SERVER_S3_LISTEN] != NULL;
    if (gateway->is_wanted)
        plan_gateway(server, plan, gateway);
}
