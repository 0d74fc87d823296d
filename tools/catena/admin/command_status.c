/* status: masters, nodes, chains, and what is not as it should be. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/tls/certificate.h"
#include "tools/catena/admin/admin_quota.h"
#include "tools/catena/admin/admin_split.h"
#include "tools/catena/admin/groups_view.h"
#include "tools/catena/admin/health_view.h"
#include "tools/catena/admin/layout_view.h"
#include "tools/catena/admin/moves_view.h"
#include "tools/catena/admin/scrub_view.h"
#include "tools/catena/common/commands.h"
#include "tools/catena/common/name.h"
#include "tools/catena/common/protection.h"
#include "tools/shared/cluster_view.h"
#include "tools/shared/drain_view.h"
#include "tools/shared/status_document.h"

enum { STATUS_CHAINS, STATUS_CHECK, STATUS_GROUPS };
enum { DEGRADED_LISTED_MAX = 8 };

static const struct cli_option options[] = {
    {"chains", 'c', NULL, "list every chain, not only those that are degraded"},
    {"check", 0, NULL,
     "exit status 9 when anything is degraded, a job is stuck, a scrub is overdue, there are no "
     "chains yet, or a certificate expires within a week"},
    {"groups", 0, NULL, "also list the coding groups that are not degraded"},
};

static void print_chain(const struct catena_cluster *cluster, const struct catena_chain *chain)
{
    (void)printf("  %5" PRIu32 "  epoch %-6" PRIu64, chain->chain, chain->epoch);
    for (size_t i = 0; i < chain->member_count; i++) {
        const struct catena_member *member = &chain->members[i];
        (void)printf("  %s %" PRIu32, member->role, member->node);
    }
    if (!view_chain_serves(cluster, chain))
        (void)printf("  -- down: a replica is not alive");
    else if (view_serving_count(chain) < chain->replicas)
        (void)printf("  -- %zu of %" PRIu32 " replicas", view_serving_count(chain),
                     chain->replicas);
    const char *exposure = view_exposure(cluster, chain);
    if (exposure != NULL)
        (void)printf("  -- %s", exposure);
    if (chain->is_frozen)
        (void)printf(cluster->stop == CATENA_STOP_NONE ? "  -- quiesced" : "  -- stopped");
    (void)printf("\n");
}

/* One absent node degrades many chains alike. Those that are down or exposed are never left out. */
static void print_chains(const struct catena_cluster *cluster, bool all_chains)
{
    size_t degraded = 0;
    (void)printf("chains   %zu\n", cluster->chain_count);
    for (size_t i = 0; i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        bool is_listed = all_chains || !view_chain_serves(cluster, chain) ||
                         view_exposure(cluster, chain) != NULL;
        if (!is_listed && (chain->is_frozen || view_serving_count(chain) < chain->replicas))
            is_listed = ++degraded <= DEGRADED_LISTED_MAX;
        if (is_listed)
            print_chain(cluster, chain);
    }
    if (degraded > DEGRADED_LISTED_MAX)
        (void)printf("         and %zu more degraded chain(s): catena status --chains lists all\n",
                     degraded - DEGRADED_LISTED_MAX);
}

/* With the command that helps: a process that finds a new file uses it. */
static void print_certificates(const struct catena_cluster *cluster)
{
    uint64_t now_s = (uint64_t)time(NULL);
    if (view_certificates_ending(cluster, now_s, VIEW_CERTIFICATE_DAYS) == 0)
        return;
    (void)printf("certificates that expire\n");
    for (size_t i = 0; i < cluster->certificate_count; i++) {
        const struct catena_certificate *certificate = &cluster->certificates[i];
        char when[32];
        char name[48];
        if (certificate->until_s > now_s + VIEW_CERTIFICATE_DAYS * 86400ull)
            continue;
        if (certificate->number == 0)
            (void)snprintf(name, sizeof name, "%s", certificate->role);
        else
            (void)snprintf(name, sizeof name, "%s-%" PRIu32, certificate->role,
                           certificate->number);
        (void)printf("  %-11s  %s %s%s: catena cert renew %s.pem, then SIGHUP\n", name,
                     certificate->until_s <= now_s ? "ENDED on" : "expires on",
                     certificate_time_format((int64_t)certificate->until_s, when),
                     certificate->is_own ? " (this program's own)" : "", name);
    }
}

static void print_drain(const struct catena_cluster *cluster, const struct catena_drain *drain)
{
    uint32_t slots = view_drain_slots(cluster, drain);
    if (slots > 0)
        (void)printf("  draining: %" PRIu32 " chains and %" PRIu32 " coding groups to go",
                     drain->chains, slots);
    else if (drain->chains > 0)
        (void)printf("  draining: %" PRIu32 " chains to go", drain->chains);
    else
        (void)printf("  drained: catena admin node-remove %" PRIu32, drain->node);
}

static void print_write_floor(const struct catena_cluster *cluster)
{
    struct text warning = {0};
    if (cluster->write_floor > 1 && cluster->chain_count > 0)
        (void)printf("writes   need %" PRIu32 " of %" PRIu32 " replicas (write-floor)\n",
                     cluster->write_floor, cluster->chains[0].replicas);
    if (view_floor_warning(cluster, &warning))
        (void)printf("         %s\n", text_cstr(&warning));
    text_release(&warning);
}

static void print_text(const struct cli *cli, const struct catena_cluster *cluster,
                       const char *plain_clients)
{
    (void)printf("cluster  %s, map version %" PRIu64 ", term %" PRIu64 "\n", cluster->cluster,
                 cluster->version, cluster->term);
    view_print_health(cluster);
    print_certificates(cluster);
    view_print_quotas(cluster);
    bool has_text = cluster->features_text != NULL && cluster->features_text[0] != '\0';
    (void)printf("features level %" PRIu32 "%s%s\n", cluster->features, has_text ? "; " : "",
                 has_text ? cluster->features_text : "");
    print_write_floor(cluster);
    protection_print_time(cluster->time_ms);
    if (cluster->tls_only)
        (void)printf("tls      only: plaintext connections are refused\n");
    else if (cluster->plain_text != NULL && cluster->plain_text[0] != '\0')
        (void)printf("tls      plaintext connections from other hosts are accepted by %s\n",
                     cluster->plain_text);
    if (plain_clients[0] != '\0')
        (void)printf("tls      plaintext clients, which tls-only would cut off: %s\n",
                     plain_clients);
    view_print_layout(cluster);
    view_print_coding(cluster->coding);
    view_print_moves(cluster);
    view_print_split(cluster);
    (void)printf("masters\n");
    for (size_t i = 0; i < cluster->master_count; i++) {
        const struct catena_master *master = &cluster->masters[i];
        (void)printf("  %5" PRIu32 "  %-21s  pid %-7" PRIu32 "  %s\n", master->master,
                     master->address, master->pid,
                     master->is_leader ? "leads"
                                       : (master->is_reachable ? "follows" : "UNREACHABLE"));
    }
    (void)printf("nodes\n");
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct catena_node *node = &cluster->nodes[i];
        char total[SHOW_SIZE];
        char available[SHOW_SIZE];
        const struct catena_drain *drain = view_drain(cluster, node->node);
        (void)printf("  %5" PRIu32 "  %-21s  pid %-7" PRIu32 "  %-7s  %s of %s free%s%s",
                     node->node, node->address, node->pid, node->state,
                     show_bytes(node->space_free, available), show_bytes(node->space_total, total),
                     node->zone[0] != '\0' ? "  zone " : "", node->zone);
        view_print_placement(cluster, i);
        if (drain != NULL)
            print_drain(cluster, drain);
        char end[SHOW_CLOCK_SIZE];
        uint64_t maintenance_ms = view_maintenance_ms(cluster, node->node);
        if (maintenance_ms > 0)
            (void)printf("  maintenance until %s", show_clock_in(maintenance_ms, end));
        (void)printf("\n");
    }
    view_print_scrubs(cluster);
    print_chains(cluster, cli->values[STATUS_CHAINS] != NULL);
    view_print_groups(cluster->coding, cli->values[STATUS_GROUPS] != NULL);
}

static void run(struct cli *cli)
{
    struct catena_cluster *cluster = NULL;
    cli->may_lack_quorum = true;
    cli_open(cli);
    cli_require(cli, catena_cluster_get(cli->client, &cluster), "cannot get the cluster's state");
    char *plain_clients = NULL;
    bool has_map = cluster->version != 0; /* a master reads its own only once there is a leader */
    if (has_map)
        cli_require(cli, catena_plain_clients_get(cli->client, &plain_clients),
                    "cannot list the clients that connect without TLS");
    struct view_health health = view_health(cluster);
    if (cli->is_json)
        status_document_write(stdout, cluster, plain_clients);
    else if (has_map)
        print_text(cli, cluster, plain_clients);
    else
        view_print_health(cluster);
    free(plain_clients);
    bool is_urgent =
        view_certificates_ending(cluster, (uint64_t)time(NULL), VIEW_CERTIFICATE_URGENT_DAYS) > 0;
    catena_cluster_free(cluster);
    if (cli->values[STATUS_CHECK] != NULL && (!view_is_healthy(&health) || is_urgent))
        cli_end(cli, CLI_DEGRADED);
    if (!has_map)
        cli_end(cli, CLI_UNREACHABLE);
}

const struct cli_command command_status = {
    .name = "status",
    .operands = "",
    .summary = "Show masters, nodes, chains, and what is degraded",
    .details = "Lists the chains that are down or badly spread, and the first few degraded ones; "
               "--chains lists all.\n",
    .operands_min = 0,
    .operands_max = 0,
    .options = options,
    .option_count = sizeof options / sizeof options[0],
    .run = run,
};
