/* admin scrub: nodes read and verify all that they have, now. Begins, or stops, or begins and waits
 * until all is read and what was found is repaired. */
#include "tools/catena/admin/admin_scrub.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/daemon/args.h"
#include "tools/catena/admin/scrub_view.h"
#include "tools/catena/admin/scrub_watch.h"
#include "tools/catena/common/progress.h"
#include "tools/shared/cluster_view.h"
#include "tools/shared/status_document.h"

enum { POLL_MS = 200 };

struct waiting {
    struct cli *cli;
    uint32_t node;                  /* 0: all nodes, and the masters */
    struct catena_cluster *cluster; /* the newest state */
    struct scrub_watch watch;
};

static void get_cluster(struct cli *cli, struct catena_cluster **cluster)
{
    struct catena_cluster *newer = NULL;
    enum catena_status status = catena_cluster_get(cli->client, &newer);
    if (interrupt_seen())
        cli_fatal(cli, CLI_INTERRUPTED,
                  "interrupted: the scrub continues; catena admin scrub --stop ends it");
    cli_require(cli, status, "admin scrub: cannot get the cluster's state");
    catena_cluster_free(*cluster);
    *cluster = newer;
}

static void check_node(const struct waiting *waiting, uint32_t node)
{
    const struct catena_node *found = view_node(waiting->cluster, node);
    if (node == 0)
        return;
    if (found == NULL)
        cli_fatal(waiting->cli, CLI_NOT_FOUND, "admin scrub: there is no node %" PRIu32, node);
    if (!view_node_is_alive(found))
        cli_fatal(waiting->cli, CLI_UNREACHABLE,
                  "admin scrub: node %" PRIu32 " is %s; no scrub was started", node, found->state);
}

static void warn_of_absent_nodes(const struct waiting *waiting)
{
    for (size_t i = 0; i < waiting->cluster->node_count; i++) {
        const struct catena_node *node = &waiting->cluster->nodes[i];
        if (!view_node_is_alive(node))
            cli_warn(waiting->cli,
                     "admin scrub: node %" PRIu32
                     " is %s and is left out; scrub it when it is back",
                     node->node, node->state);
    }
}

static void wait_for_end(struct waiting *waiting)
{
    struct scrub_watch *watch = &waiting->watch;
    struct progress progress;
    progress_init(&progress, waiting->cli, "scrub");
    interrupt_catch();
    bool is_done = false;
    while (!is_done) {
        get_cluster(waiting->cli, &waiting->cluster);
        is_done = scrub_watch_look(watch, waiting->cluster, clock_ms());
        progress_update(&progress, watch->bytes_done,
                        watch->bytes == 0 ? PROGRESS_UNKNOWN : watch->bytes, 0);
        if (!is_done)
            (void)poll(NULL, 0, POLL_MS);
    }
    progress_clear(&progress);
}

/* ---- the verdicts ---- */

/* Each follows "node N ". */
static const char *const gap_texts[] = {
    [SCRUB_GAP_NONE] = NULL,
    [SCRUB_GAP_DOWN] = "is down: scrub it when it is back, or remove it",
    [SCRUB_GAP_STOPPED] = "was stopped in its scrub, or has lost its data: see its log",
    [SCRUB_GAP_FULL] = "has a full disk, so its scrub waits: delete objects or free space there",
    [SCRUB_GAP_UNREAD] = "could not verify everything: check its log and disk",
    [SCRUB_GAP_UNAUDITED] = "could not check that it has all its fragments: see catena status",
    [SCRUB_GAP_CHAIN_DOWN] = "has a replica of a chain that is down: see catena status",
    [SCRUB_GAP_REBUILDING] = "is being resynced: scrub it again when its chains are healthy",
    [SCRUB_GAP_OLD] = "may hide damage while it or the leading master runs 0.6.0 or older: scrub "
                      "it again after the upgrade",
};

/* `json` is NULL for text. `kind` is "node" or "master". */
static void print_verdict(struct json *json, const char *kind, uint32_t id, bool has_damage,
                          enum scrub_gap gap)
{
    const char *verdict = has_damage              ? "damaged"
                          : gap != SCRUB_GAP_NONE ? "not verified"
                                                  : "intact";
    if (json != NULL) {
        json_object(json, NULL);
        json_number(json, kind, id);
        json_text(json, "verdict", verdict);
        json_text(json, "reason", gap_texts[gap]);
        json_end(json);
    } else if (gap == SCRUB_GAP_NONE) {
        (void)printf("%s %" PRIu32 ": %s\n", kind, id, verdict);
    } else {
        (void)printf("%s %" PRIu32 ": %s; it %s\n", kind, id, verdict, gap_texts[gap]);
    }
}

/* A master that runs has answered the order with its result, and damage there has failed it. */
static bool is_left_out(const struct waiting *waiting, const struct catena_master *master)
{
    return waiting->node == 0 && !master->is_reachable;
}

static void print_verdicts(const struct waiting *waiting, struct json *json)
{
    for (size_t i = 0; i < waiting->watch.disk_count; i++) {
        const struct scrub_disk *disk = &waiting->watch.disks[i];
        print_verdict(json, "node", disk->node, disk->has_damage, disk->gap);
    }
    for (size_t i = 0; i < waiting->cluster->master_count; i++)
        if (is_left_out(waiting, &waiting->cluster->masters[i]))
            print_verdict(json, "master", waiting->cluster->masters[i].master, false,
                          SCRUB_GAP_DOWN);
}

/* All disks as one. Its gap is that of *ret_kind `node`: a full disk, or else the first. */
static struct scrub_disk sum_up(const struct waiting *waiting, const char **ret_kind)
{
    struct scrub_disk sum = {0};
    *ret_kind = "node";
    for (size_t i = 0; i < waiting->watch.disk_count; i++) {
        const struct scrub_disk *disk = &waiting->watch.disks[i];
        sum.has_damage = sum.has_damage || disk->has_damage;
        sum.has_given_up = sum.has_given_up || disk->has_given_up;
        sum.open += disk->open;
        sum.open_fragments += disk->open_fragments;
        if (sum.gap == SCRUB_GAP_NONE || disk->gap == SCRUB_GAP_FULL) {
            sum.gap = disk->gap;
            sum.node = disk->node;
        }
    }
    for (size_t i = 0; i < waiting->cluster->master_count && sum.gap == SCRUB_GAP_NONE; i++) {
        if (!is_left_out(waiting, &waiting->cluster->masters[i]))
            continue;
        sum.gap = SCRUB_GAP_DOWN;
        sum.node = waiting->cluster->masters[i].master;
        *ret_kind = "master";
    }
    return sum;
}

static enum cli_exit exit_of(const struct scrub_disk *sum, const char **ret_result)
{
    if (sum->open > 0 || sum->open_fragments > 0) {
        *ret_result = "damaged";
        return CLI_CORRUPT;
    }
    if (sum->gap != SCRUB_GAP_NONE) {
        *ret_result = "incomplete";
        return sum->gap == SCRUB_GAP_FULL ? CLI_NO_SPACE : CLI_FAILED;
    }
    *ret_result = !sum->has_damage ? "whole" : sum->has_given_up ? "given-up" : "repaired";
    return sum->has_damage ? CLI_DEGRADED : CLI_OK;
}

static void report(const struct waiting *waiting)
{
    const char *kind = NULL;
    const char *result = NULL;
    const struct scrub_disk sum = sum_up(waiting, &kind);
    enum cli_exit exit = exit_of(&sum, &result);
    if (waiting->cli->is_json) {
        struct json json;
        json_begin(&json, stdout);
        json_text(&json, "operation", "scrub");
        json_text(&json, "result", result);
        status_document_scrubs(&json, waiting->cluster);
        json_array(&json, "verdicts");
        print_verdicts(waiting, &json);
        json_finish(&json);
        cli_check(waiting->cli, exit);
        return;
    }
    if (exit != CLI_OK || !waiting->cli->is_quiet) {
        view_print_scrubs(waiting->cluster);
        print_verdicts(waiting, NULL);
    }
    (void)fflush(stdout);
    view_warn_of_chains_down(waiting->cli, waiting->cluster);
    if (exit == CLI_NO_SPACE || exit == CLI_FAILED)
        cli_fatal(waiting->cli, exit, "admin scrub: %s %" PRIu32 " %s", kind, sum.node,
                  gap_texts[sum.gap]);
    if (exit == CLI_CORRUPT && sum.open == 0)
        cli_fatal(
            waiting->cli, exit,
            "%" PRIu64
            " fragments are not rebuilt: start any node that is down, and see catena admin damaged",
            sum.open_fragments);
    if (exit == CLI_CORRUPT)
        cli_fatal(waiting->cli, exit,
                  "%zu corrupt replicas are not repaired: see above for what to do", sum.open);
    if (exit == CLI_DEGRADED)
        cli_note(waiting->cli, "corruption was found and %s: check the disks of these nodes",
                 sum.has_given_up ? "given up" : "repaired");
    cli_check(waiting->cli, exit);
}

/* ---- the order ---- */

static void finish(struct cli *cli, bool stops)
{
    cli_done(cli, "the scrub was %s", stops ? "stopped" : "begun");
    cli_result(cli, "operation", "scrub", stops ? "stopped" : "begun",
               stops ? "stopped" : "begun; catena status shows the progress");
}

static void order(struct waiting *waiting, uint64_t rate)
{
    struct cli *cli = waiting->cli;
    uint32_t node = waiting->node;
    bool stops = cli_value(cli, "stop") != NULL;
    get_cluster(cli, &waiting->cluster);
    check_node(waiting, node);
    scrub_watch_begin(&waiting->watch, waiting->cluster, node, clock_ms());
    enum catena_status status = stops ? catena_admin_scrub_stop(cli->client, node)
                                      : catena_admin_scrub_start(cli->client, node, rate);
    cli_require(cli, status, "admin scrub");
    if (node == 0 && !stops)
        warn_of_absent_nodes(waiting);
    if (cli_value(cli, "wait") == NULL) {
        finish(cli, stops);
        return;
    }
    wait_for_end(waiting);
    report(waiting);
}

void admin_scrub_run(struct cli *cli)
{
    uint64_t node = 0;
    uint64_t rate = 0;
    const char *rate_text = cli_value(cli, "rate");
    if (cli->operand_count > 1 &&
        (!cli_parse_u64(cli->operands[1], UINT32_MAX, &node) || node == 0))
        cli_usage(cli, "admin scrub: %s is not a valid node id", cli->operands[1]);
    if (rate_text != NULL && (!args_parse_size(rate_text, &rate) || rate == 0))
        cli_usage(cli, "admin scrub: --rate %s: bytes per second are required, such as 50MiB",
                  rate_text);
    if (cli_value(cli, "stop") != NULL && (cli_value(cli, "wait") != NULL || rate_text != NULL))
        cli_usage(cli, "admin scrub: --stop goes with neither --wait nor --rate");
    cli_open(cli);
    struct waiting waiting = {.cli = cli, .node = (uint32_t)node};
    order(&waiting, rate);
    catena_cluster_free(waiting.cluster);
    free(waiting.watch.disks);
}
