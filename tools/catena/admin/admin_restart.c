/* admin chain-restart-from: shows what the live nodes have of the chains, and restarts them. */
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "tools/catena/admin/admin_rescue.h"
#include "tools/catena/admin/copies_view.h"
#include "tools/catena/common/name.h"
#include "tools/catena/common/progress.h"
#include "tools/catena/common/versions.h"
#include "tools/shared/cluster_view.h"

enum { LOOK_MS = 200, ACTIVATION_MS = 5000, LEVEL_SET_ASIDE = 6, LEVEL_FEEDS = 10 };

struct restart {
    struct cli *cli;
    const char *list; /* the operand */
    uint32_t node;    /* 0: not given */
    bool takes_best;  /* in place of one node for all chains */
    struct catena_cluster *cluster;
    bool *is_chosen; /* by chain */
    size_t chosen_count;
    struct catena_copies copies;
};

static void choose_chains(struct restart *restart)
{
    const struct catena_cluster *cluster = restart->cluster;
    bool is_all = strcmp(restart->list, "all") == 0;
    uint32_t chain = 0;
    for (const char *list = is_all ? NULL : restart->list; list != NULL;)
        if (chain_list_next(&list, &chain) && chain >= cluster->chain_count)
            cli_fatal(restart->cli, CLI_NOT_FOUND,
                      "admin chain-restart-from: there is no chain %" PRIu32, chain);
    restart->is_chosen = cli_alloc(cluster->chain_count + 1);
    for (chain = 0; chain < cluster->chain_count; chain++) {
        restart->is_chosen[chain] = is_all ? !view_chain_lives(cluster, &cluster->chains[chain])
                                           : chain_list_has(restart->list, chain);
        restart->chosen_count += restart->is_chosen[chain] ? 1 : 0;
    }
}

/* What is set aside already cannot restart a chain. */
static bool is_candidate(const struct restart *restart, const struct catena_copy *copy)
{
    return copy->chain < restart->cluster->chain_count && restart->is_chosen[copy->chain] &&
           copy->number == copy->chain;
}

static bool is_splitting(const struct restart *restart)
{
    for (size_t i = 0; i < restart->copies.count; i++) {
        const struct catena_copy *copy = &restart->copies.items[i];
        if (is_candidate(restart, copy) && copy->state == CATENA_COPY_SPLITTING &&
            !copy->lacks_space && (restart->node == 0 || copy->node == restart->node))
            return true;
    }
    return false;
}

/* What a copy from before a split has of a chain is known only when its node has split it. */
static void get_candidates(struct restart *restart)
{
    copies_get(restart->cli, &restart->copies);
    uint32_t timeout_ms =
        restart->cli->timeout_ms != 0 ? restart->cli->timeout_ms : CLI_TIMEOUT_DEFAULT_MS;
    for (uint64_t ms = 0; ms < timeout_ms && is_splitting(restart); ms += LOOK_MS) {
        if (ms == 5 * LOOK_MS && !restart->cli->is_json)
            cli_note(restart->cli, "waiting for nodes to split their copies from before a split");
        (void)poll(NULL, 0, LOOK_MS);
        catena_copies_release(&restart->copies);
        copies_get(restart->cli, &restart->copies);
    }
}

static bool was_asked(const struct restart *restart, uint32_t node)
{
    for (size_t i = 0; i < restart->copies.silent_count; i++)
        if (restart->copies.silent_nodes[i] == node)
            return false;
    return view_node(restart->cluster, node) != NULL;
}

static bool is_newer(const struct catena_copy *a, const struct catena_copy *b)
{
    if (a->is_incomplete != b->is_incomplete)
        return b->is_incomplete;
    return versions_before(b->position, a->position);
}

/* NULL: there is none, or one is still being split and may turn out better. */
static const struct catena_copy *best_copy(const struct restart *restart, uint32_t chain)
{
    const struct catena_copy *best = NULL;
    for (size_t i = 0; i < restart->copies.count; i++) {
        const struct catena_copy *copy = &restart->copies.items[i];
        if (copy->chain != chain || !is_candidate(restart, copy))
            continue;
        if (restart->takes_best && copy->state == CATENA_COPY_SPLITTING)
            return NULL;
        best = best == NULL || is_newer(copy, best) ? copy : best;
    }
    return best;
}

/* The node from which the chain is to restart; 0: none. */
static uint32_t node_for(const struct restart *restart, uint32_t chain)
{
    const struct catena_copy *best = restart->takes_best ? best_copy(restart, chain) : NULL;
    return best != NULL ? best->node : restart->node;
}

static bool is_serving(const struct restart *restart, uint32_t number, uint32_t node)
{
    const struct catena_chain *chain = &restart->cluster->chains[number];
    for (size_t i = 0; i < chain->member_count; i++) {
        const struct catena_chain alone = {.members = &chain->members[i], .member_count = 1};
        if (chain->members[i].node == node && view_chain_lives(restart->cluster, &alone))
            return true;
    }
    return false;
}

/* A node that has answered and serves an intact replica of the chain; 0: there is none. Nodes list
 * a replica that serves only if it lacks records. */
static uint32_t intact_replica(const struct restart *restart, uint32_t number)
{
    const struct catena_chain *chain = &restart->cluster->chains[number];
    for (size_t i = 0; i < chain->member_count; i++) {
        uint32_t node = chain->members[i].node;
        bool is_intact = is_serving(restart, number, node) && was_asked(restart, node);
        for (size_t j = 0; j < restart->copies.count; j++) {
            const struct catena_copy *copy = &restart->copies.items[j];
            if (copy->chain == number && copy->node == node && is_candidate(restart, copy))
                is_intact = false;
        }
        if (is_intact)
            return node;
    }
    return 0;
}

/* Whether a chosen chain has a serving replica that lacks records. */
static bool gives_up_records(const struct restart *restart)
{
    for (size_t i = 0; i < restart->copies.count; i++) {
        const struct catena_copy *copy = &restart->copies.items[i];
        if (is_candidate(restart, copy) && is_serving(restart, copy->chain, copy->node))
            return true;
    }
    return false;
}

/* From when on the chain loses its writes if it restarts from the node; 0: at any time. */
static uint64_t lost_since_ms(const struct restart *restart, uint32_t chain)
{
    uint32_t node = node_for(restart, chain);
    for (size_t i = 0; i < restart->copies.count; i++) {
        const struct catena_copy *copy = &restart->copies.items[i];
        if (copy->chain == chain && copy->node == node && is_candidate(restart, copy))
            return catena_copies_written_ms(&restart->copies, i);
    }
    return 0;
}

static void print_loss(const struct restart *restart, uint32_t chain)
{
    char time[SHOW_SIZE];
    uint64_t since_ms = lost_since_ms(restart, chain);
    (void)printf("%5" PRIu32 "  may lose its writes, and its part of transactions, %s%s\n", chain,
                 since_ms != 0 ? "since " : "of any age",
                 since_ms != 0 ? show_time(since_ms, time) : "");
}

/* Prints the copies of one chain, which begin at *index, and what speaks against the node. */
static void print_chain(const struct restart *restart, uint32_t chain, size_t *index)
{
    const struct catena_copies *copies = &restart->copies;
    const struct catena_copy *best = best_copy(restart, chain);
    const struct catena_copy *own = NULL;
    uint32_t node = node_for(restart, chain);
    for (; *index < copies->count && copies->items[*index].chain <= chain; (*index)++) {
        const struct catena_copy *copy = &copies->items[*index];
        if (copy->chain != chain)
            continue;
        copies_print_line(copy,
                          is_candidate(restart, copy) && is_serving(restart, chain, copy->node));
        own = copy->node == node && is_candidate(restart, copy) ? copy : own;
    }
    if (intact_replica(restart, chain) != 0)
        (void)printf("%5" PRIu32 "  has a live replica and needs no restart\n", chain);
    else if (own == NULL && was_asked(restart, node))
        (void)printf("%5" PRIu32 "  node %" PRIu32
                     " has no copy: the chain would restart empty%s\n",
                     chain, node, best != NULL ? "; name `best` instead of a node" : "");
    else if (best == NULL)
        (void)printf("%5" PRIu32 "  no node that answered has a copy%s\n", chain,
                     restart->takes_best ? " ready: the chain stays down" : "");
    else if (own != NULL && is_newer(best, own))
        (void)printf("%5" PRIu32 "  node %" PRIu32 " has a better copy than node %" PRIu32 "\n",
                     chain, best->node, node);
    else if (restart->takes_best)
        (void)printf("%5" PRIu32 "  node %" PRIu32 " has the best copy\n", chain, node);
    if (intact_replica(restart, chain) == 0 && was_asked(restart, node))
        print_loss(restart, chain);
}

static void print_candidates(const struct restart *restart)
{
    size_t index = 0;
    if (restart->cli->is_json || restart->cli->is_quiet || restart->chosen_count == 0)
        return;
    copies_print_head();
    for (uint32_t chain = 0; chain < restart->cluster->chain_count; chain++)
        if (restart->is_chosen[chain])
            print_chain(restart, chain, &index);
    (void)fflush(stdout);
    copies_note_silent(restart->cli, &restart->copies);
}

static void print_json(const struct restart *restart, const char *result)
{
    struct json json;
    json_begin(&json, stdout);
    json_text(&json, "operation", "chain-restart-from");
    json_text(&json, "result", result);
    json_bool(&json, "sets_aside", restart->cluster->features >= LEVEL_SET_ASIDE);
    json_array(&json, "chains");
    for (uint32_t chain = 0; chain < restart->cluster->chain_count; chain++)
        if (restart->is_chosen[chain])
            json_number(&json, NULL, chain);
    json_end(&json);
    json_array(&json, "copies");
    for (size_t i = 0; i < restart->copies.count; i++)
        if (is_candidate(restart, &restart->copies.items[i]))
            copies_json_copy(&json, &restart->copies.items[i]);
    json_end(&json);
    json_array(&json, "losses");
    for (uint32_t chain = 0; chain < restart->cluster->chain_count; chain++) {
        if (!restart->is_chosen[chain] || node_for(restart, chain) == 0 ||
            intact_replica(restart, chain) != 0)
            continue;
        json_object(&json, NULL);
        json_number(&json, "chain", chain);
        json_number(&json, "node", node_for(restart, chain));
        json_number(&json, "since_ms", lost_since_ms(restart, chain));
        json_end(&json);
    }
    json_end(&json);
    copies_json_silent(&json, &restart->copies);
    json_finish(&json);
}

static const char *consequence(const struct restart *restart)
{
    return restart->cluster->features >= LEVEL_SET_ASIDE
               ? "If one of them returns, its newer objects are set aside for catena admin recover"
               : "Below feature level 6 nothing is set aside: a replica that returns is "
                 "overwritten, locked versions included. Keep such a node stopped";
}

/* The masters refuse such a chain as busy, and the library repeats the request until its deadline:
 * it would succeed if the replicas went away meanwhile. So it is not sent. */
static void refuse_intact_chains(const struct restart *restart)
{
    for (uint32_t chain = 0; chain < restart->cluster->chain_count; chain++) {
        uint32_t node = restart->is_chosen[chain] ? intact_replica(restart, chain) : 0;
        if (node != 0)
            cli_status_fatal(restart->cli, CATENA_BUSY,
                             "it needs no restart; no chain was restarted",
                             "admin chain-restart-from: chain %" PRIu32 " has a live replica on "
                             "node %" PRIu32,
                             chain, node);
    }
}

static void warn_of_consequences(const struct restart *restart)
{
    if (restart->cli->is_json)
        return;
    cli_note(restart->cli,
             "other chains keep their part of the transactions in that time, so those may be half "
             "applied, and snapshots from that time are damaged: see \"After a chain restart\" in "
             "docs/guides/troubleshooting.md");
    if (restart->cluster->features < LEVEL_FEEDS)
        cli_warn(restart->cli,
                 "below feature level 10, all watchers start over. If a master runs an older "
                 "release, they can miss changes instead: then run catena watch --history off "
                 "BUCKET for every watched bucket");
}

/* Whether the chosen chains from `first` to before `end` have a live replica by now. */
static bool live_now(const struct restart *restart, uint32_t first, size_t end)
{
    struct catena_cluster *cluster = NULL;
    bool all_live = catena_cluster_get(restart->cli->client, &cluster) == CATENA_OK &&
                    cluster->chain_count >= end;
    for (uint32_t chain = first; all_live && chain < end; chain++)
        all_live = !restart->is_chosen[chain] || view_chain_lives(cluster, &cluster->chains[chain]);
    catena_cluster_free(cluster);
    return all_live;
}

/* Until a restart is in the map, the next command would take its chain for one without a copy. */
static void await_restarts(const struct restart *restart)
{
    uint64_t deadline_ms = clock_ms() + ACTIVATION_MS;
    while (restart->chosen_count > 0 && !live_now(restart, 0, restart->cluster->chain_count) &&
           clock_ms() < deadline_ms)
        (void)poll(NULL, 0, LOOK_MS / 4);
}

static void restart_chain(struct restart *restart, uint32_t chain)
{
    struct cli *cli = restart->cli;
    uint32_t id = node_for(restart, chain);
    const struct catena_node *node = view_node(restart->cluster, id);
    enum catena_status status = catena_admin_chain_restart_from(cli->client, chain, id);
    if (status == CATENA_OK) {
        cli_done(cli, "chain %" PRIu32 " restarts from node %" PRIu32, chain, id);
        return;
    }
    if (status == CATENA_INVALID && node == NULL)
        cli_fatal(cli, CLI_NOT_FOUND, "admin chain-restart-from: %s", catena_error_text());
    if (status == CATENA_INVALID && !view_node_is_confirmed(node))
        cli_status_fatal(cli, status, "start it, or name a node that runs",
                         "admin chain-restart-from: node %" PRIu32 " is not alive", id);
    char *why = cli_format("%s", catena_error_text());
    if (status != CATENA_BUSY || strcmp(restart->list, "all") != 0 ||
        !live_now(restart, chain, chain + 1))
        cli_status_fatal(cli, status, why, "admin chain-restart-from");
    cli_note(cli, "chain %" PRIu32 " has a live replica by now and needs no restart", chain);
    restart->is_chosen[chain] = false;
    restart->chosen_count--;
    free(why);
}

static void restart_chains(struct restart *restart)
{
    struct cli *cli = restart->cli;
    const struct catena_node *node = view_node(restart->cluster, restart->node);
    size_t left_count = 0;
    if (restart->takes_best || (node != NULL && view_node_is_alive(node)))
        refuse_intact_chains(restart);
    if (restart->chosen_count > 0 && restart->cluster->features < LEVEL_SET_ASIDE && !cli->is_json)
        cli_note(cli, "%s", consequence(restart));
    for (uint32_t chain = 0; chain < restart->cluster->chain_count; chain++) {
        if (restart->is_chosen[chain] && node_for(restart, chain) == 0) {
            restart->is_chosen[chain] = false;
            restart->chosen_count--;
            left_count++;
        } else if (restart->is_chosen[chain]) {
            restart_chain(restart, chain);
        }
    }
    await_restarts(restart);
    if (gives_up_records(restart) && !cli->is_json)
        cli_note(
            cli,
            "the unreadable records are given up. Next run catena admin recover and discard, and "
            "check buckets with versions: see \"Lost records\" in docs/guides/troubleshooting.md");
    if (restart->chosen_count > 0)
        warn_of_consequences(restart);
    if (cli->is_json)
        print_json(restart, left_count == 0 ? "done" : "incomplete");
    else if (!cli->is_quiet && left_count == 0)
        (void)printf("done\n");
    if (left_count > 0)
        cli_fatal(
            cli, CLI_NOT_FOUND,
            "admin chain-restart-from: %zu chain(s) were restarted, and %zu stay down because no "
            "running node has a copy ready. Start more nodes and run this again, or name a node to "
            "restart them empty",
            restart->chosen_count, left_count);
}

static void run(struct restart *restart)
{
    struct cli *cli = restart->cli;
    choose_chains(restart);
    if (restart->chosen_count == 0)
        cli_note(cli, "every chain has a live replica: nothing to restart. To give up lost "
                      "records, name their chain");
    else
        get_candidates(restart);
    print_candidates(restart);
    if (cli_value(cli, "dry-run") != NULL) {
        if (cli->is_json)
            print_json(restart, "planned");
        return;
    }
    if (restart->node == 0 && (!restart->takes_best || gives_up_records(restart)))
        cli_usage(cli, "admin chain-restart-from: the node id is missing%s",
                  gives_up_records(restart) ? ", which giving up records needs"
                                            : "; `best` takes each chain's best copy");
    if (restart->chosen_count == 0 && restart->node != 0 && cli_value(cli, "yes") != NULL &&
        view_node(restart->cluster, restart->node) == NULL)
        cli_fatal(cli, CLI_NOT_FOUND, "admin chain-restart-from: there is no node %" PRIu32,
                  restart->node);
    if (cli_value(cli, "yes") == NULL && restart->chosen_count == 0)
        cli_usage(cli, "admin chain-restart-from: nothing was done; to check only, use --dry-run");
    if (cli_value(cli, "yes") == NULL && gives_up_records(restart))
        cli_usage(cli,
                  "admin chain-restart-from gives up the records that node %" PRIu32
                  " cannot read; OBJECTS still counts them, and catena admin damaged lists "
                  "them. The other nodes set their copies aside. Start every node that is "
                  "down first; if that does not help, add --yes",
                  restart->node);
    if (cli_value(cli, "yes") == NULL)
        cli_usage(
            cli,
            "admin chain-restart-from gives up the lost replicas, and the writes that only they "
            "had. %s. Wait for one of them if it may still return; otherwise add --yes",
            consequence(restart));
    restart_chains(restart);
}

void admin_restart_run(struct cli *cli)
{
    struct restart restart = {.cli = cli};
    restart.takes_best = cli->operand_count > 2 && strcmp(cli->operands[2], "best") == 0;
    cli->operand_count -= restart.takes_best;
    copies_operands(cli, &restart.list, &restart.node);
    if (restart.list == NULL)
        cli_usage(cli, "admin chain-restart-from: the chain's number is missing");
    cli_open(cli);
    cli_require(cli, catena_cluster_get(cli->client, &restart.cluster), "admin chain-restart-from");
    run(&restart);
    catena_copies_release(&restart.copies);
    catena_cluster_free(restart.cluster);
    free(restart.is_chosen);
}
