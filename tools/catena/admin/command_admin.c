/* admin: what an operator does to a cluster. */
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/daemon/args.h"
#include "tools/catena/admin/admin_backup.h"
#include "tools/catena/admin/admin_coding.h"
#include "tools/catena/admin/admin_damaged.h"
#include "tools/catena/admin/admin_drain.h"
#include "tools/catena/admin/admin_key.h"
#include "tools/catena/admin/admin_quota.h"
#include "tools/catena/admin/admin_rekey.h"
#include "tools/catena/admin/admin_rescue.h"
#include "tools/catena/admin/admin_restore.h"
#include "tools/catena/admin/admin_scrub.h"
#include "tools/catena/admin/admin_split.h"
#include "tools/catena/admin/moves_view.h"
#include "tools/catena/admin/node_set.h"
#include "tools/catena/admin/stop.h"
#include "tools/catena/common/commands.h"
#include "tools/catena/common/operation.h"
#include "tools/shared/cluster_view.h"
#include "tools/shared/drain_view.h"
#include "tools/shared/host_change.h"

enum { NOTICED_MS = 2500, LOOK_MS = 250 };

enum { ADMIN_CHAINS, ADMIN_REPLICAS, ADMIN_YES, ADMIN_GRANT };

static const struct cli_option options[] = {
    {"chains", 0, "NUMBER", "init: number of chains (default 64)"},
    {"replicas", 0, "NUMBER", "init: replicas per chain (default 3)"},
    {"yes", 'y', NULL,
     "chain-restart-from, give-up, discard: do it, although writes may be lost\n"
     "set: turn tls-only on, although clients still connect in plaintext\n"
     "rekey, restore-confirm, restore-discard: make the change"},
    {"grant", 0, "BUCKET:RIGHT", "key create: grant a right; may be repeated"},
    {"secret-stdin", 0, NULL, "key create: read the secret from the first line of standard input"},
    {"keep-old", 0, NULL, "key rotate: the old secret stays valid until the next rotation"},
    {"wait", 'w', NULL,
     "node-drain: wait until the node is empty\n"
     "split-chains: wait until the split is done\n"
     "scrub: wait until all data is verified, and print a verdict for each disk\n"
     "bucket-coding: wait until the bucket has no backlog"},
    {"stop", 0, NULL, "scrub: stop the running scrub"},
    {"rate", 0, "BYTES", "scrub: rate limit per node, in bytes per second, such as 50MiB"},
    {"dry-run", 'n', NULL,
     "node-drain, chain-restart-from, give-up, recover, discard, rekey, bucket-coding: only show "
     "what would "
     "be done"},
    {"objects", 0, "NUMBER",
     "bucket-quota, key quota: maximum number of objects; 0 or none: no limit"},
    {"suffix", 0, "TEXT",
     "recover, discard: lost objects of BUCKET go to BUCKET + TEXT (default -recovered)"},
    {"force", 0, NULL,
     "discard: also delete copies that are corrupt or were not recovered\n"
     "recover: do not check the free space"},
    {"fragments", 0, NULL,
     "discard: delete no copies, but the erasure-coded fragments of what the restart lost"},
    {"policy", 0, "FILE", "key create, key set: the key's policy (- = standard input), or none"},
    {"expires", 0, "TIME",
     "key create, key set: a duration (90d), a date (2030-01-31), now or never"},
    {"admin", 0, "on|off", "key create, key set: whether the key may use the admin API"},
    {"source-ip", 0, "ADDRESS", "key explain: the address that the request comes from"},
    {"https", 0, NULL, "key explain: the request arrives over TLS"},
    {"key-file", 0, "FILE", "rekey: the gateways' encryption keys, the current one first"},
    {"unblock", 0, NULL, "rekey: accept new versions under all keys of the file again"},
    {"after", 0, "TIME", "bucket-coding: code objects once they are this old (at first 1h)"},
    {"min-size", 0, "SIZE", "bucket-coding: code objects of at least this size (at first 1MiB)"},
};

/* The operand after the operation. */
static uint32_t id_operand(const struct cli *cli, const char *what, uint64_t minimum)
{
    uint64_t value = 0;
    if (cli->operand_count < 2)
        cli_usage(cli, "admin %s: the %s is missing", cli->operands[0], what);
    if (!cli_parse_u64(cli->operands[1], UINT32_MAX, &value) || value < minimum)
        cli_usage(cli, "admin %s: %s is not a valid %s", cli->operands[0], cli->operands[1], what);
    return (uint32_t)value;
}

/* What an operation names, to tell why it was refused: ids and numbers that must be there (0 and
 * false: none), or must not. */
struct named {
    uint32_t master;
    uint32_t node;
    bool is_new_master; /* `master` must not be there */
    bool is_new_chains; /* there must be no chains */
    bool is_split;      /* no chain must be split */
};

/* To the library all that the masters refuse is CATENA_INVALID; the cluster's state tells what it
 * was, so that the exit status is the one that the same thing has elsewhere. */
static enum cli_exit exit_of_refusal(struct cli *cli, const struct named *named)
{
    struct catena_cluster *cluster = NULL;
    enum cli_exit exit = CLI_USAGE;
    if (catena_cluster_get(cli->client, &cluster) != CATENA_OK)
        return exit;
    bool has_master = named->master != 0 && view_master(cluster, named->master) != NULL;
    if ((named->is_new_master && has_master) ||
        (named->is_new_chains && cluster->chain_count > 0) ||
        (named->is_split && cluster->split.wanted != 0))
        exit = CLI_CONDITION;
    else if ((named->master != 0 && !named->is_new_master && !has_master) ||
             (named->node != 0 && view_node(cluster, named->node) == NULL))
        exit = CLI_NOT_FOUND;
    catena_cluster_free(cluster);
    return exit;
}

static _Noreturn void fail_because(struct cli *cli, enum catena_status status, const char *why,
                                   const struct named *named)
{
    char *text = cli_format("%s", why); /* the next call has another */
    enum cli_exit refusal = status == CATENA_INVALID ? exit_of_refusal(cli, named) : CLI_OK;
    if (refusal == CLI_NOT_FOUND || refusal == CLI_CONDITION)
        cli_fatal(cli, refusal, "admin %s: %s", cli->operands[0], text);
    cli_status_fatal(cli, status, text, "admin %s", cli->operands[0]);
}

static _Noreturn void fail(struct cli *cli, enum catena_status status, const struct named *named)
{
    fail_because(cli, status, catena_error_text(), named);
}

static void finish(struct cli *cli, enum catena_status status, struct named named)
{
    if (status != CATENA_OK)
        fail(cli, status, &named);
    cli_done(cli, "admin %s", cli->operands[0]);
    cli_result(cli, "operation", cli->operands[0], "done", "done");
}

static void run_init(struct cli *cli)
{
    uint32_t chains = 0;
    uint32_t replicas = 0;
    cli_number_option(cli, ADMIN_CHAINS, CLI_CHAINS_DEFAULT, CLI_CHAINS_MAX, &chains);
    cli_number_option(cli, ADMIN_REPLICAS, 3, CLI_REPLICAS_MAX, &replicas);
    cli_open(cli);
    finish(cli, catena_admin_init_chains(cli->client, chains, replicas),
           (struct named){.is_new_chains = true});
}

static void run_master_add(struct cli *cli)
{
    uint32_t id = id_operand(cli, "master id", 1);
    if (cli->operand_count < 3)
        cli_usage(cli, "admin master-add: the address (HOST:PORT) is missing");
    cli_open(cli);
    finish(cli, catena_admin_master_add(cli->client, id, cli->operands[2]),
           (struct named){.master = id, .is_new_master = true});
}

static void run_on_master(struct cli *cli, const char *what, uint32_t minimum,
                          enum catena_status (*call)(struct catena_client *, uint32_t))
{
    uint32_t id = id_operand(cli, what, minimum);
    cli_open(cli);
    finish(cli, call(cli->client, id), (struct named){.master = id});
}

static void run_master_remove(struct cli *cli)
{
    run_on_master(cli, "master id", 1, catena_admin_master_remove);
}

static void run_transfer_leader(struct cli *cli)
{
    run_on_master(cli, "master id (0 = any)", 0, catena_admin_transfer_leader);
}

/* It lives and is no drained one. One that was just stopped is alive for its masters for up to two
 * seconds more. */
static bool is_in_use(struct cli *cli, uint32_t id)
{
    bool is_in_use = true;
    for (int i = 0; i < NOTICED_MS / LOOK_MS && is_in_use; i++) {
        struct catena_cluster *cluster = NULL;
        if (i > 0)
            (void)poll(NULL, 0, LOOK_MS);
        if (catena_cluster_get(cli->client, &cluster) != CATENA_OK)
            return false; /* the removal will say what is wrong */
        const struct catena_node *node = view_node(cluster, id);
        is_in_use = node != NULL && view_node_is_alive(node) && view_drain(cluster, id) == NULL;
        catena_cluster_free(cluster);
    }
    return is_in_use;
}

static void warn_about_floor(struct cli *cli)
{
    struct catena_cluster *cluster = NULL;
    struct text warning = {0};
    if (catena_cluster_get(cli->client, &cluster) == CATENA_OK &&
        view_floor_warning(cluster, &warning))
        cli_warn(cli, "%s", text_cstr(&warning));
    text_release(&warning);
    catena_cluster_free(cluster);
}

static void run_node_remove(struct cli *cli)
{
    uint32_t node = id_operand(cli, "node id", 1);
    cli_open(cli);
    if (is_in_use(cli, node))
        cli_fatal(
            cli, CLI_UNREACHABLE,
            "admin node-remove: node %" PRIu32
            " is alive; stop its process first, or drain it: catena admin node-drain %" PRIu32,
            node, node);
    enum catena_status status = catena_admin_node_remove(cli->client, node);
    if (status == CATENA_OK)
        warn_about_floor(cli);
    finish(cli, status, (struct named){.node = node});
}

/* Starts maintenance on all the nodes, or with 0 seconds a drain. */
static void start_change(struct cli *cli, const struct node_set *set, uint64_t maintenance_s)
{
    const struct host_change change = {set->nodes, set->count, maintenance_s};
    bool is_partial = false;
    struct text why;
    text_init(&why);
    enum catena_status status = host_change_start(cli->client, &change, &why, &is_partial);
    if (status != CATENA_OK)
        fail_because(cli, status, text_cstr(&why), &(struct named){.node = set->nodes[0]});
    text_release(&why);
}

static void run_node_drain(struct cli *cli)
{
    struct node_set set;
    node_set_open(cli, &set);
    admin_drain_check(cli, &set);
    struct catena_drain_plan plans[BOUND_NODES] = {0};
    enum catena_status status = admin_drain_plan(cli, &set, plans);
    /* All nodes are drained before any is waited for, so that no replica moves between them. */
    if (status == CATENA_OK && cli_value(cli, "dry-run") == NULL)
        start_change(cli, &set, 0);
    if (status == CATENA_OK)
        status = admin_drain_report(cli, &set, plans);
    if (status != CATENA_OK)
        fail(cli, status, &(struct named){.node = set.nodes[0]});
}

/* Calls `call` for the node that the first operand names, or for each node of that host. */
static void run_on_nodes(struct cli *cli, uint64_t value,
                         enum catena_status (*call)(struct catena_client *, uint32_t, uint64_t))
{
    struct node_set set;
    node_set_open(cli, &set);
    enum catena_status status = CATENA_OK;
    for (uint32_t i = 0; i < set.count && status == CATENA_OK; i++)
        status = call(cli->client, set.nodes[i], value);
    finish(cli, status, (struct named){.node = set.nodes[0]});
}

static enum catena_status undrain(struct catena_client *client, uint32_t node, uint64_t unused)
{
    (void)unused;
    return catena_admin_node_undrain(client, node);
}

static void run_node_undrain(struct cli *cli)
{
    run_on_nodes(cli, 0, undrain);
}

enum { CLI_DELETE_AFTER_MAX = 30 * 86400, CLI_AWAY_MAX = 7 * 86400, CLI_WEIGHT_MAX = 1000000 };

static enum catena_status set_weight(struct catena_client *client, uint32_t node, uint64_t weight)
{
    return catena_admin_node_weight(client, node, (uint32_t)weight);
}

static void run_node_weight(struct cli *cli)
{
    uint64_t weight = 0;
    const char *text = cli->operand_count < 3 ? "" : cli->operands[2];
    if (strcmp(text, "default") != 0 &&
        (!cli_parse_u64(text, CLI_WEIGHT_MAX, &weight) || weight == 0))
        cli_usage(cli,
                  "admin node-weight: give a node or host, then a weight from 1 to %d or "
                  "\"default\"; to empty a node, use node-drain",
                  CLI_WEIGHT_MAX);
    run_on_nodes(cli, weight, set_weight);
}

static void start_maintenance(struct cli *cli, uint64_t seconds)
{
    struct node_set set;
    node_set_open(cli, &set);
    start_change(cli, &set, seconds);
    finish(cli, CATENA_OK, (struct named){.node = set.nodes[0]});
}

static void run_maintenance(struct cli *cli)
{
    uint32_t time_ms = 0;
    const char *time = cli->operand_count < 3 ? "0" : cli->operands[2];
    if (cli->operand_count == 2)
        cli_usage(cli, "admin maintenance: the duration is missing: for example 2h or 30m, or 0 "
                       "to end maintenance");
    if (strcmp(time, "0") != 0 && (!cli_parse_duration_ms(time, &time_ms) || time_ms < 1000 ||
                                   time_ms > CLI_AWAY_MAX * UINT64_C(1000)))
        cli_usage(cli,
                  "admin maintenance: %s: a time of 1s to 168h is required, such as 2h or "
                  "30m; 0 ends maintenance",
                  time);
    if (time_ms == 0)
        run_on_nodes(cli, 0, catena_admin_node_maintenance);
    else
        start_maintenance(cli, time_ms / 1000);
    if (cli->is_json)
        return;
    char end[SHOW_CLOCK_SIZE];
    if (time_ms == 0)
        cli_note(cli, "the maintenance of %s is over", cli->operands[1]);
    else
        cli_note(cli,
                 "the maintenance of %s lasts until %s; if you stop it, its chains wait that long "
                 "before they are re-replicated",
                 cli->operands[1], show_clock_in(time_ms, end));
}

/* What the masters take; NULL if `name` is none of these or `value` is in its range. */
static const char *setting_range(const char *name, uint64_t value)
{
    static const struct {
        const char *name;
        uint64_t least;
        uint64_t most;
        const char *range;
    } settings[] = {
        {"replicas", 1, CLI_REPLICAS_MAX, "not in its range, 1 to 7"},
        {"write-floor", 1, CLI_REPLICAS_MAX, "not in its range, 1 to 7"},
        {"rebalance-roles", 0, 1, "not in its range, 0 or 1"},
        {"rebalance", 0, 1, "not in its range, on or off"},
        {"any-replica", 0, 1, "not in its range, on or off"},
        {"tls-only", 0, 1, "not in its range, on or off"},
        {"delete-after", 0, CLI_DELETE_AFTER_MAX, "not in its range, 0 to 2592000 seconds"},
        {"replace-after", 0, CLI_AWAY_MAX, "not in its range, 0 to 604800 seconds"},
        {"coding-rate", 1 << 20, 1ULL << 40,
         "not in its range, 1MiB to 1TiB, or 0 for the default"},
        {"repair-rate", 1 << 20, 1ULL << 40, "not in its range, 1MiB to 1TiB, or 0 for no limit"},
    };
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++)
        if (strcmp(name, settings[i].name) == 0 &&
            (value < settings[i].least || value > settings[i].most))
            return settings[i].range;
    return NULL;
}

/* A number, or on and off. */
static bool parse_setting(const char *text, uint64_t *ret_value)
{
    if (strcmp(text, "on") != 0 && strcmp(text, "off") != 0)
        return cli_parse_u64(text, UINT32_MAX, ret_value);
    *ret_value = strcmp(text, "on") == 0;
    return true;
}

/* They could not be told of it afterwards. */
static void check_plain_clients(struct cli *cli)
{
    char *names = NULL;
    cli_require(cli, catena_plain_clients_get(cli->client, &names),
                "cannot list the clients that connect without TLS");
    if (names[0] != '\0')
        cli_usage(cli,
                  "admin set tls-only: this would cut off clients that connect without TLS: "
                  "%s. Give each a certificate first (catena cert issue), or add --yes",
                  names);
    free(names);
}

static void run_set(struct cli *cli)
{
    uint64_t value = 0;
    if (cli->operand_count < 3)
        cli_usage(cli,
                  "admin set: a setting and its value are required (see catena admin set --help)");
    bool is_size = strcmp(cli->operands[1], "repair-rate") == 0 ||
                   strcmp(cli->operands[1], "coding-rate") == 0;
    if (is_size && !args_parse_size(cli->operands[2], &value))
        cli_usage(cli,
                  "admin set %s: \"%s\" is not a valid value; use bytes per second, such as "
                  "50MiB, or 0 for the default",
                  cli->operands[1], cli->operands[2]);
    bool is_floor = strcmp(cli->operands[1], "write-floor") == 0;
    if (!is_size && !parse_setting(cli->operands[2], &value))
        cli_usage(cli, "admin set %s: \"%s\" is not a valid value; use %s", cli->operands[1],
                  cli->operands[2],
                  is_floor || strcmp(cli->operands[1], "replicas") == 0
                      ? "a number of replicas, such as 2"
                      : "on, off or a number without a unit (times are in seconds), or check the "
                        "setting's name in catena admin set --help");
    if (is_floor && strcmp(cli->operands[2], "on") == 0)
        cli_warn(cli,
                 "write-floor is a number of replicas, and \"on\" means 1: a write may then be "
                 "acknowledged on a single disk");
    cli_open(cli);
    if (value == 1 && strcmp(cli->operands[1], "tls-only") == 0 && cli->values[ADMIN_YES] == NULL)
        check_plain_clients(cli);
    enum catena_status status = catena_admin_set(cli->client, cli->operands[1], value);
    const char *range = setting_range(cli->operands[1], value);
    if (status == CATENA_INVALID && range != NULL)
        cli_status_fatal(cli, status, range, "admin set %s %s", cli->operands[1], cli->operands[2]);
    if (status == CATENA_OK && is_floor)
        warn_about_floor(cli);
    finish(cli, status, (struct named){0});
}

static void run_key(struct cli *cli)
{
    if (cli->operand_count < 2 || strcmp(cli->operands[1], "quota") != 0)
        admin_key_run(cli);
    else if (cli->operand_count > 4)
        cli_usage(cli, "admin key quota: too many arguments");
    else
        admin_quota_run(cli);
}

static void run_split_chains(struct cli *cli)
{
    cli_open(cli);
    enum catena_status status = admin_split_run(cli, cli_value(cli, "wait") != NULL);
    if (status != CATENA_OK)
        fail(cli, status, &(struct named){.is_split = true});
}

static const struct {
    const char *name;
    int operands_max;
    void (*run)(struct cli *cli);
} operations[] = {
    {"init", 1, run_init},
    {"master-add", 3, run_master_add},
    {"master-remove", 2, run_master_remove},
    {"transfer-leader", 2, run_transfer_leader},
    {"node-drain", 2, run_node_drain},
    {"node-undrain", 2, run_node_undrain},
    {"node-weight", 3, run_node_weight},
    {"node-remove", 2, run_node_remove},
    {"maintenance", 3, run_maintenance},
    {"stop", 1, stop_run},
    {"start", 1, stop_run_start},
    {"chain-restart-from", 3, admin_restart_run},
    {"set-aside", 3, admin_set_aside_run},
    {"recover", 3, admin_recover_run},
    {"discard", 3, admin_discard_run},
    {"split-chains", 1, run_split_chains},
    {"set", 3, run_set},
    {"scrub", 2, admin_scrub_run},
    {"damaged", 1, admin_damaged_run},
    {"give-up", 2, admin_give_up_run},
    {"rekey", 2, admin_rekey_run},
    {"key", ADMIN_KEY_OPERANDS_MAX, run_key},
    {"bucket-public", 3, admin_bucket_public_run},
    {"bucket-quota", 3, admin_quota_run},
    {"bucket-owner", 3, admin_bucket_owner_run},
    {"bucket-coding", 3, admin_coding_run},
    {"backup", 2, admin_backup_run},
    {"backup-show", 2, admin_backup_show_run},
    {"restore-confirm", 3, admin_restore_run},
    {"restore-discard", 3, admin_restore_run},
};

/* Other options that do not apply are ignored, but this one promises that nothing changes. */
static void refuse_false_dry_run(struct cli *cli)
{
    const struct cli_operation *operation = operation_of(cli);
    const struct cli_option dry_run = {.name = "dry-run"};
    if (cli_value(cli, dry_run.name) != NULL && operation != NULL &&
        !operation_takes(operation, &dry_run))
        cli_usage(cli, "admin %s has no --dry-run; nothing was changed", operation->name);
}

static void run(struct cli *cli)
{
    refuse_false_dry_run(cli);
    for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++) {
        if (strcmp(operations[i].name, cli->operands[0]) != 0)
            continue;
        if (cli->operand_count > operations[i].operands_max)
            cli_usage(cli, "admin %s: too many arguments", cli->operands[0]);
        operations[i].run(cli);
        return;
    }
    cli_usage(cli, "admin: unknown operation \"%s\" (see catena admin --help)", cli->operands[0]);
}

static const struct cli_operation helps[] = {
    {"init", "[--chains NUMBER] [--replicas NUMBER]", "Create a new cluster's chains, once.",
     "--chains 128"},
    {"master-add", "ID HOST:PORT",
     "Add a master.\nStart it first, with --join on an empty directory.", "4 host4:7000"},
    {"master-remove", "ID", "Remove a master.", "2"},
    {"transfer-leader", "ID", "Make another master the leader (0: any).", "0"},
    {"node-drain", "ID|HOST [--wait] [--dry-run]",
     "Move all replicas of a node or host to other nodes.", "4 --wait"},
    {"node-undrain", "ID|HOST", "Let a drained node hold replicas again.", "4"},
    {"node-weight", "ID|HOST NUMBER|default", "Override a node's share of the data.", "4 default"},
    {"node-remove", "ID", "Remove a node that is down or drained.", "4"},
    {"maintenance", "ID|HOST TIME", "Plan an absence: delay re-replication for TIME (0 ends it).",
     "host2 2h"},
    {"stop", "", "Quiesce every chain before a shutdown of the cluster.", ""},
    {"start", "", "Resume after a stop, with the nodes that are up.", ""},
    {"chain-restart-from", "CHAIN [NODE|best] [--dry-run] [--yes]",
     "Restart a chain whose replicas are all lost.\nShows each live node's copy, and with "
     "--yes restarts the chain from that of NODE.\nWith `best`, each chain restarts from its best "
     "copy, and none restarts empty.\nCHAIN is a number, several (0,4,17), or all: every chain "
     "with no live replica.\nIt also gives up lost records that give-up cannot.",
     "all best --dry-run"},
    {"set-aside", "[CHAIN [NODE]]",
     "List the objects that a chain restart dropped and nodes have kept.", "17"},
    {"recover", "[CHAIN [NODE]] [--dry-run] [--suffix TEXT] [--force]",
     "Write set-aside objects to BUCKET-recovered.", "--dry-run"},
    {"discard", "CHAIN [NODE] [--fragments] [--suffix TEXT] [--force] [--dry-run] [--yes]",
     "Delete set-aside copies that were recovered.", "17 --yes"},
    {"split-chains", "[--wait]", "Double the number of chains, for more nodes.", "--wait"},
    {"scrub", "[NODE] [--wait] [--rate BYTES] [--stop]",
     "Verify all data on the nodes, and repair corruption.\nExit status with --wait: 0 intact, 9 "
     "repaired, 8 not repaired, 1 or 7 not all verified.",
     "--wait --rate 50MiB"},
    {"damaged", "", "List corrupt objects by bucket, key and version.", ""},
    {"give-up", "CHAIN [--dry-run] [--yes]", "Give up a chain's lost records.", "17 --dry-run"},
    {"rekey", "[BUCKET] --key-file FILE [--dry-run] [--yes] [--unblock]",
     "Re-wrap all data keys with the first encryption key.\nWith --dry-run, it only counts what "
     "needs each key.",
     "--key-file encryption-keys --yes"},
    {"set", "NAME VALUE [--yes]",
     "Change a setting of the cluster.\nreplicas and write-floor are 1 to 7.\nrebalance, "
     "rebalance-roles, any-replica and tls-only are on or off.\ndelete-after and replace-after are "
     "seconds.\nrepair-rate (0: no limit) and coding-rate (0: default) are bytes per second and "
     "node.\nfeatures is a feature level, and cannot be lowered again.",
     "write-floor 2"},
    {"key create",
     "ID [--grant BUCKET:RIGHT]... [--policy FILE] [--expires TIME] [--admin on|off] "
     "[--secret-stdin]",
     "Create an S3 access key, and print its secret.\nRIGHT is read, write, owner or none. BUCKET "
     "may be * or end with *.",
     "app --grant photos:write"},
    {"key list", "", "List the access keys.", ""},
    {"key rotate", "ID [--keep-old]", "Give an access key a new secret, and print it.", "app"},
    {"key grant", "ID BUCKET:RIGHT...",
     "Change an access key's rights on buckets.\nRIGHT is read, write, owner or none. BUCKET may "
     "be * or end with *.",
     "app 'logs-*:read'"},
    {"key set", "ID [--policy FILE] [--expires TIME] [--admin on|off]", "Change an access key.",
     "app --expires 90d"},
    {"key policy", "ID", "Print the policy of an access key.", "app"},
    {"key explain", "ID ACTION [BUCKET[/KEY]] [--source-ip ADDRESS] [--https]",
     "Say whether an access key may do something, and why.\nExit status 4: it may not.",
     "app s3:GetObject photos/cat.jpg"},
    {"key quota", "[ID [SIZE|none]] [--objects NUMBER]",
     "Set or show the quota of all buckets that an access key owns.", "app 1TiB"},
    {"key revoke", "ID", "Remove an access key.", "app"},
    {"key", "OPERATION [ARGUMENT...]",
     "Manage S3 access keys.\nOPERATION is create, list, rotate, grant, set, policy, explain, "
     "quota or revoke.",
     "create --help"},
    {"bucket-public", "BUCKET on|off", "Allow or forbid anonymous reads over S3.", "photos on"},
    {"bucket-quota", "[BUCKET [SIZE|none]] [--objects NUMBER]",
     "Set a bucket's quota, or show its usage.", "photos 10GiB"},
    {"bucket-owner", "BUCKET ID|none", "Set the access key whose quota a bucket counts toward.",
     "photos app"},
    {"bucket-coding", "[BUCKET [K+M|off]] [--after TIME] [--min-size SIZE] [--dry-run] [--wait]",
     "Set or show the erasure coding of a bucket.\nLarge objects become K data and M parity "
     "fragments; off turns them back into replicas.",
     "photos 4+2"},
    {"backup", "FILE", "Back up the masters' state, including secrets (-: standard output).",
     "masters.backup"},
    {"backup-show", "FILE", "Describe a backup file, without secrets.", "masters.backup"},
    {"restore-confirm", "[KIND [BUCKET]] [--yes]",
     "Show what a restore or rebuild has paused, or put it in force.\nKIND is all, lifecycle, "
     "policy, public, acls, schedules, keys or s3.",
     "lifecycle photos --yes"},
    {"restore-discard", "[KIND [BUCKET]] [--yes]",
     "Show what a restore or rebuild has paused, or remove it.\nKIND is all, lifecycle, policy, "
     "public, acls or schedules.",
     "policy photos --yes"},
};

const struct cli_command command_admin = {
    .name = "admin",
    .operands = "OPERATION [ARGUMENT...]",
    .summary = "Administer the cluster",
    .details = "Exit status 3: no such master, node, chain or access key; 4: it exists already.\n",
    .operands_min = 1,
    .operands_max = -1,
    .options = options,
    .option_count = sizeof options / sizeof options[0],
    .list_options = 1u << ADMIN_GRANT,
    .operations = helps,
    .operation_count = sizeof helps / sizeof helps[0],
    .run = run,
};
