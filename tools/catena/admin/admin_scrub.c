/* admin scrub: nodes read and verify all that they have, now. Begins, or stops, or begins and waits
 * until all is read and what was found is repaired. */
#include "tools/catena/admin/admin_scrub.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/daemon/args.h"
#include "tools/catena/admin/scrub_view.h"
#include "tools/catena/common/progress.h"
#include "tools/shared/cluster_view.h"
#include "tools/shared/status_document.h"

/* Another member has to read its rows before the damaged copy goes. If nothing comes of it for so
 * long, the damage is told as not repaired. */
enum { POLL_MS = 200, REPAIR_BEGINS_MS = 600000 };

/* A compaction can take a disk below its reserve for a moment. After this long it counts as full.
 */
enum { SCRUB_FULL_MS = 10000 };

/* A node's pass that is waited for: over when a later one than before is the last complete one. A
 * node that has lost its disk reports none. */
struct pass {
    uint32_t node;
    uint64_t before_ms; /* last_begun_ms before it was asked for */
    bool is_known;      /* the node has reported its scrub, so that and corrupt_before are set */
    bool is_over;
    bool had_damage;         /* when the node last reported its end */
    uint64_t full_since_ms;  /* since when it has waited for disk space; 0: it does not */
    uint64_t corrupt_before; /* fragments that the node had found earlier */
    bool has_bad_fragments;  /* it has found more since */
    bool is_audited;         /* the comparison of slots that follows the pass is over */
};

struct waiting {
    struct cli *cli;
    struct pass *passes;
    size_t pass_count;
    struct catena_cluster *cluster; /* the newest state */
    size_t found;                   /* damages of these passes, repaired or not */
    bool has_given_up;              /* one of them was given up instead */
    size_t open;
    uint64_t open_fragments;
    uint32_t unverified_node; /* one that could not verify everything; 0: none */
    uint32_t full_node;       /* one whose full disk holds up its pass; 0: none */
    bool is_hopeful;          /* others have those chains */
    uint64_t stuck_since_ms; /* nothing but damage whose repair has not begun is left; 0: more is */
};

static enum cli_exit get_cluster(struct cli *cli, struct catena_cluster **cluster)
{
    struct catena_cluster *newer = NULL;
    enum catena_status status = catena_cluster_get(cli->client, &newer);
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "admin scrub: cannot get the cluster's state");
    catena_cluster_free(*cluster);
    *cluster = newer;
    return CLI_OK;
}

static enum cli_exit check_node(const struct waiting *waiting, uint32_t node)
{
    const struct catena_node *found = view_node(waiting->cluster, node);
    if (node == 0)
        return CLI_OK;
    if (found == NULL)
        return cli_error(waiting->cli, CLI_NOT_FOUND, "admin scrub: there is no node %" PRIu32,
                         node);
    if (!view_node_is_alive(found))
        return cli_error(waiting->cli, CLI_UNREACHABLE,
                         "admin scrub: node %" PRIu32 " is %s; no scrub was started", node,
                         found->state);
    return CLI_OK;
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

static void note_before(const struct catena_cluster *cluster, const struct catena_scrub *scrub,
                        uint64_t before_ms, struct pass *pass)
{
    pass->is_known = true;
    pass->before_ms = before_ms;
    pass->corrupt_before = cluster->fragment_scrubs[scrub - cluster->scrubs].corrupt;
}

/* Before the order: a small node is done before we look. */
static void note_passes(struct waiting *waiting, uint32_t node)
{
    const struct catena_cluster *cluster = waiting->cluster;
    waiting->passes = cli_alloc((cluster->node_count + 1) * sizeof *waiting->passes);
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct catena_node *found = &cluster->nodes[i];
        if ((node != 0 && node != found->node) || !view_node_is_alive(found))
            continue;
        const struct catena_scrub *scrub = view_scrub(cluster, found->node);
        struct pass *pass = &waiting->passes[waiting->pass_count++];
        *pass = (struct pass){.node = found->node};
        if (scrub != NULL)
            note_before(cluster, scrub, scrub->last_begun_ms, pass);
    }
}

/* A replica of the chain has lost something. If that is a record, no resync from it can finish. */
static bool has_loss(const struct catena_cluster *cluster, uint32_t chain)
{
    for (size_t i = 0; i < cluster->scrub_count; i++) {
        const struct catena_scrub *scrub = &cluster->scrubs[i];
        for (size_t k = 0; k < scrub->damage_count; k++)
            if (scrub->damages[k].chain == chain &&
                view_repair(cluster, scrub->node, &scrub->damages[k]) == VIEW_LOST)
                return true;
    }
    return false;
}

static void count_damages(struct waiting *waiting, const struct catena_scrub *scrub,
                          bool *is_moving)
{
    size_t open = 0;
    for (size_t i = 0; i < scrub->damage_count; i++) {
        enum view_repair repair = view_repair(waiting->cluster, scrub->node, &scrub->damages[i]);
        if (repair == VIEW_UNVERIFIED) {
            waiting->unverified_node = scrub->node;
            continue;
        }
        bool is_open = scrub->damages[i].repaired_ms == 0;
        bool is_found = is_open || scrub->damages[i].found_ms >= scrub->last_begun_ms;
        waiting->found += is_found;
        waiting->has_given_up = waiting->has_given_up || (is_found && repair == VIEW_GIVEN_UP);
        open += is_open;
        *is_moving = *is_moving || (repair == VIEW_COPYING &&
                                    !has_loss(waiting->cluster, scrub->damages[i].chain));
        waiting->is_hopeful =
            waiting->is_hopeful || repair == VIEW_WAITING || repair == VIEW_FETCHING;
    }
    waiting->open += scrub->damaged > open ? scrub->damaged : open;
}

static void count_fragments(struct waiting *waiting, struct pass *pass,
                            const struct catena_scrub *scrub)
{
    const struct catena_cluster *cluster = waiting->cluster;
    const struct catena_fragment_scrub *now = &cluster->fragment_scrubs[scrub - cluster->scrubs];
    if (cluster->coding == NULL)
        return;
    if (now->corrupt > pass->corrupt_before || now->lacking > 0)
        pass->has_bad_fragments = true;
    pass->corrupt_before = now->corrupt; /* a restart resets it */
    pass->is_audited = pass->is_audited || (pass->is_over && !now->is_auditing);
    waiting->found += pass->has_bad_fragments;
    waiting->open_fragments += now->lacking;
    if (pass->is_over && (!pass->is_audited || now->lacking > 0) &&
        cluster->coding->groups_unreadable == 0)
        waiting->is_hopeful = true;
}

static bool is_held_by_full_disk(struct pass *pass, const struct catena_scrub *scrub)
{
    if (pass->is_over || !scrub->is_waiting)
        pass->full_since_ms = 0;
    else if (pass->full_since_ms == 0)
        pass->full_since_ms = clock_ms();
    return pass->full_since_ms != 0 && clock_ms() >= pass->full_since_ms + SCRUB_FULL_MS;
}

/* *ret_done: nothing is left to wait for. */
static enum cli_exit look(struct waiting *waiting, struct progress *progress, bool *ret_done)
{
    uint64_t done = 0;
    uint64_t total = 0;
    bool is_moving = false;
    waiting->found = 0;
    waiting->open = 0;
    waiting->open_fragments = 0;
    waiting->is_hopeful = false;
    waiting->full_node = 0;
    waiting->unverified_node = 0;
    for (size_t i = 0; i < waiting->pass_count; i++) {
        struct pass *pass = &waiting->passes[i];
        const struct catena_scrub *scrub = view_scrub(waiting->cluster, pass->node);
        if (scrub == NULL) { /* the node is away, or the masters elect: it goes on later */
            is_moving = true;
            continue;
        }
        if (!pass->is_known) /* it has the order by now: that pass runs, or was the last */
            note_before(waiting->cluster, scrub, scrub->is_running ? scrub->last_begun_ms : 0,
                        pass);
        bool has_ended = scrub->last_begun_ms > pass->before_ms;
        pass->is_over = pass->is_over || has_ended;
        if (!pass->is_over && !scrub->is_running)
            return cli_error(
                waiting->cli, CLI_FAILED,
                "admin scrub: the scrub of node %" PRIu32
                " was stopped, or the node has lost its data: see catena status and its log",
                pass->node);
        done += pass->is_over ? scrub->last_bytes : scrub->bytes_done;
        total += pass->is_over ? scrub->last_bytes : scrub->bytes;
        bool is_node_moving = !pass->is_over;
        size_t found = waiting->found;
        count_damages(waiting, scrub, &is_node_moving);
        if (has_ended)
            pass->had_damage = waiting->found > found;
        else /* the node may have forgotten it since */
            waiting->found += pass->had_damage;
        count_fragments(waiting, pass, scrub);
        if (is_held_by_full_disk(pass, scrub))
            waiting->full_node = pass->node; /* a resync to it waits too */
        else
            is_moving = is_moving || is_node_moving;
    }
    progress_update(progress, done, total == 0 ? PROGRESS_UNKNOWN : total, 0);
    if (is_moving || (waiting->open == 0 && !waiting->is_hopeful))
        waiting->stuck_since_ms = 0;
    else if (waiting->stuck_since_ms == 0)
        waiting->stuck_since_ms = clock_ms();
    *ret_done = !is_moving &&
                (!waiting->is_hopeful || clock_ms() >= waiting->stuck_since_ms + REPAIR_BEGINS_MS);
    return CLI_OK;
}

static enum cli_exit wait_for_end(struct waiting *waiting)
{
    struct progress progress;
    progress_init(&progress, waiting->cli, "scrub");
    interrupt_catch();
    bool is_done = false;
    enum cli_exit exit = CLI_OK;
    while (exit == CLI_OK && !is_done) {
        exit = get_cluster(waiting->cli, &waiting->cluster);
        if (exit == CLI_OK)
            exit = look(waiting, &progress, &is_done);
        if (exit == CLI_OK && !is_done)
            (void)poll(NULL, 0, POLL_MS);
        if (interrupt_seen())
            exit = cli_error(waiting->cli, CLI_INTERRUPTED,
                             "interrupted: the scrub continues; catena admin scrub --stop ends it");
    }
    progress_clear(&progress);
    return exit;
}

static enum cli_exit report(const struct waiting *waiting)
{
    bool is_damaged = waiting->open > 0 || waiting->open_fragments > 0;
    enum cli_exit exit = is_damaged ? CLI_CORRUPT : (waiting->found > 0 ? CLI_DEGRADED : CLI_OK);
    const char *result = exit == CLI_OK ? "whole" : (exit == CLI_DEGRADED ? "repaired" : "damaged");
    if (exit == CLI_DEGRADED && waiting->has_given_up)
        result = "given-up";
    if ((waiting->full_node != 0 || waiting->unverified_node != 0) && exit != CLI_CORRUPT) {
        exit = waiting->full_node != 0 ? CLI_NO_SPACE : CLI_FAILED;
        result = "incomplete";
    }
    if (waiting->cli->is_json) {
        struct json json;
        json_begin(&json, stdout);
        json_text(&json, "operation", "scrub");
        json_text(&json, "result", result);
        status_document_scrubs(&json, waiting->cluster);
        json_finish(&json);
        return exit;
    }
    if (exit != CLI_OK || !waiting->cli->is_quiet)
        view_print_scrubs(waiting->cluster);
    (void)fflush(stdout);
    view_warn_of_chains_down(waiting->cli, waiting->cluster);
    if (exit == CLI_NO_SPACE)
        return cli_error(waiting->cli, exit,
                         "admin scrub: the disk of node %" PRIu32
                         " is full, so its scrub waits. Delete objects or free space there, and it "
                         "resumes automatically",
                         waiting->full_node);
    if (exit == CLI_FAILED)
        return cli_error(waiting->cli, exit,
                         "admin scrub: node %" PRIu32
                         " could not verify everything: see above, and check its log and disk",
                         waiting->unverified_node);
    if (exit == CLI_CORRUPT && waiting->open == 0)
        return cli_error(
            waiting->cli, exit,
            "%" PRIu64
            " fragments are not rebuilt: start any node that is down, and see catena admin damaged",
            waiting->open_fragments);
    if (exit == CLI_CORRUPT)
        return cli_error(waiting->cli, exit,
                         "%zu corrupt replicas are not repaired: see above for what to do",
                         waiting->open);
    if (exit == CLI_DEGRADED)
        cli_note(waiting->cli, "corruption was found and %s: check the disks of these nodes",
                 waiting->has_given_up ? "given up" : "repaired");
    return exit;
}

static enum cli_exit finish(struct cli *cli, bool stops)
{
    cli_done(cli, "the scrub was %s", stops ? "stopped" : "begun");
    if (cli->is_json) {
        struct json json;
        json_begin(&json, stdout);
        json_text(&json, "operation", "scrub");
        json_text(&json, "result", stops ? "stopped" : "begun");
        json_finish(&json);
    } else if (!cli->is_quiet) {
        (void)printf(stops ? "stopped\n" : "begun; catena status shows the progress\n");
    }
    return CLI_OK;
}

static enum cli_exit order(struct waiting *waiting, const struct admin_scrub_options *options,
                           uint32_t node, uint64_t rate)
{
    struct cli *cli = waiting->cli;
    enum cli_exit exit = get_cluster(cli, &waiting->cluster);
    if (exit == CLI_OK)
        exit = check_node(waiting, node);
    if (exit != CLI_OK)
        return exit;
    note_passes(waiting, node);
    enum catena_status status = options->stops ? catena_admin_scrub_stop(cli->client, node)
                                               : catena_admin_scrub_start(cli->client, node, rate);
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "admin scrub");
    if (node == 0 && !options->stops)
        warn_of_absent_nodes(waiting);
    if (!options->waits)
        return finish(cli, options->stops);
    exit = wait_for_end(waiting);
    return exit == CLI_OK ? report(waiting) : exit;
}

enum cli_exit admin_scrub_run(struct cli *cli, const struct admin_scrub_options *options)
{
    uint64_t node = 0;
    uint64_t rate = 0;
    if (cli->operand_count > 1 &&
        (!cli_parse_u64(cli->operands[1], UINT32_MAX, &node) || node == 0))
        return cli_error(cli, CLI_USAGE, "admin scrub: %s is not a valid node id",
                         cli->operands[1]);
    if (options->rate != NULL && (!args_parse_size(options->rate, &rate) || rate == 0))
        return cli_error(cli, CLI_USAGE,
                         "admin scrub: --rate %s: bytes per second are required, such as 50MiB",
                         options->rate);
    if (options->stops && (options->waits || options->rate != NULL))
        return cli_error(cli, CLI_USAGE, "admin scrub: --stop goes with neither --wait nor --rate");
    enum cli_exit exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    struct waiting waiting = {.cli = cli};
    exit = order(&waiting, options, (uint32_t)node, rate);
    catena_cluster_free(waiting.cluster);
    free(waiting.passes);
    return exit;
}
