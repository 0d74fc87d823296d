/* mirror: keeps a copy of a bucket in another cluster or at a server of S3. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/bucket_name.h"
#include "base/daemon/daemon.h"
#include "base/system/clock.h"
#include "tools/catena/common/commands.h"
#include "tools/catena/common/deletions.h"
#include "tools/catena/common/preview.h"
#include "tools/catena/common/protection.h"
#include "tools/catena/common/s3_options.h"
#include "tools/catena/common/snapshots.h"
#include "tools/catena/common/update.h"
#include "tools/catena/mirror/mirror.h"

/* Those from TO_MASTERS on are for a cluster, those from ENDPOINT on for S3. */
enum {
    OPTION_STATE,
    OPTION_ONCE,
    OPTION_DELETE,
    OPTION_MAX_DELETE,
    OPTION_JOBS,
    OPTION_DRY_RUN,
    OPTION_METRICS_LISTEN,
    OPTION_TO_MASTERS,
    OPTION_TO_CERTIFICATE,
    OPTION_FENCE,
    OPTION_SET_ASIDE,
    OPTION_VERSIONS, /* the next three need it */
    OPTION_FAILBACK,
    OPTION_ADOPT_BEFORE,
    OPTION_BYPASS,
    OPTION_ENDPOINT
};
enum { MIRROR_JOBS_DEFAULT = 16, MIRROR_JOBS_MAX = 256 };

static const struct cli_option options[] = {
    {"state", 0, "FILE",
     "file that stores the position, so that the next run need not compare everything"},
    {"once", 0, NULL, "exit when the target has everything that existed at the start"},
    {"delete", 0, NULL, "remove from the target what the source does not have"},
    {"max-delete", 0, "N",
     "hold deletions back rather than remove more than N objects in this run"},
    {"jobs", 'j', "N", "objects copied concurrently (default 16)"},
    PREVIEW_OPTION,
    {"metrics-listen", 0, "HOST:PORT", "export the lag and other metrics for Prometheus"},
    {"to-masters", 0, "LIST", "mirror to the cluster with these masters"},
    {"to-certificate", 0, "FILE", "certificate for TLS with the target cluster"},
    UPDATE_FENCE,
    {"set-aside", 0, "BUCKET",
     "first save replaced and removed objects in this bucket of the target cluster"},
    {"versions", 0, NULL, "copy all versions and delete markers, with their times and locks"},
    {"failback", 0, NULL, "copy on top of versions that only the target has, and list those"},
    {"adopt-before", 0, "TIME",
     "treat versions written at the target up to this second (UTC) as copies"},
    UPDATE_BYPASS,
    {"endpoint", 0, "URL", "mirror to this S3 server"},
    S3_OPTION_REGION,
    S3_OPTION_ACCESS_KEY,
    S3_OPTION_CREDENTIALS,
    S3_OPTION_PROFILE,
    S3_OPTION_CA_BUNDLE,
    UNSEAL_KEY_FILE,
};

static enum cli_exit parse_options(struct cli *cli, struct mirror_plan *plan)
{
    uint64_t jobs = MIRROR_JOBS_DEFAULT;
    bool is_s3 = cli->values[OPTION_ENDPOINT] != NULL;
    if (!is_s3 &&
        (cli->values[OPTION_TO_MASTERS] == NULL || cli->values[OPTION_TO_MASTERS][0] == '\0'))
        return cli_error(cli, CLI_USAGE,
                         "no target given: use --to-masters HOST:PORT,... or --endpoint URL");
    if (is_s3 && cli->values[OPTION_VERSIONS] != NULL)
        return cli_error(cli, CLI_USAGE,
                         "--versions needs a Catena cluster as the target (--to-masters): S3 "
                         "cannot store the time or origin of a version");
    for (size_t i = OPTION_TO_MASTERS; i < cli->command->option_count; i++)
        if (cli->values[i] != NULL && (i >= OPTION_ENDPOINT) != is_s3)
            return cli_error(cli, CLI_USAGE, "--%s and --%s exclude each other", options[i].name,
                             is_s3 ? "endpoint" : "to-masters");
    if (cli->values[OPTION_JOBS] != NULL &&
        (!cli_parse_u64(cli->values[OPTION_JOBS], MIRROR_JOBS_MAX, &jobs) || jobs == 0))
        return cli_error(cli, CLI_USAGE, "--jobs %s: 1 to %d is required", cli->values[OPTION_JOBS],
                         MIRROR_JOBS_MAX);
    plan->jobs = (unsigned)jobs;
    plan->is_once = cli->values[OPTION_ONCE] != NULL || cli->values[OPTION_DRY_RUN] != NULL;
    plan->rules.deletes = cli->values[OPTION_DELETE] != NULL;
    plan->rules.is_failback = cli->values[OPTION_FAILBACK] != NULL;
    return deletions_parse(cli, &(uint64_t){0});
}

static enum cli_exit parse_rules(struct mirror_plan *plan)
{
    const struct cli *cli = plan->cli;
    const char *adopt = cli->values[OPTION_ADOPT_BEFORE];
    bool has_versions = cli->values[OPTION_VERSIONS] != NULL;
    time_t time = 0;
    for (size_t i = OPTION_FAILBACK; i <= OPTION_BYPASS; i++)
        if (cli->values[i] != NULL && !has_versions)
            return cli_error(cli, CLI_USAGE, "--%s needs --versions", options[i].name);
    if (has_versions && cli->values[OPTION_SET_ASIDE] != NULL)
        return cli_error(cli, CLI_USAGE, "--set-aside and --versions exclude each other");
    if (adopt != NULL && plan->rules.is_failback)
        return cli_error(cli, CLI_USAGE, "--adopt-before and --failback exclude each other");
    if (adopt != NULL && (!protection_parse_date(adopt, &time) || time < 0 ||
                          (uint64_t)time > clock_wall_ms() / 1000))
        return cli_error(
            cli, CLI_USAGE,
            "--adopt-before %s: a past time in UTC is required, such as 2024-01-31T12:00:00Z",
            adopt);
    plan->rules.adopt_before_ms = adopt != NULL ? ((uint64_t)time + 1) * 1000 : 0;
    return CLI_OK;
}

static enum cli_exit parse_directory(struct cli *cli, const char *text, bool is_source,
                                     struct name *ret_name, char **ret_key)
{
    enum cli_exit exit = is_source ? snapshots_parse_source(cli, text, false, ret_name)
                                   : name_parse(cli, text, false, ret_name);
    if (exit != CLI_OK)
        return exit;
    if (name_snapshot(ret_name) == NULL &&
        !bucket_name_is_possible(slice_of_text(ret_name->bucket)))
        return cli_error(cli, CLI_USAGE, "\"%s\": a bucket's name is " BUCKET_NAME_RULE,
                         ret_name->bucket);
    name_make_directory(ret_name, ret_key);
    return CLI_OK;
}

/* A wrong address, secret or bucket is an error now, not an outage that is waited out for ever. */
static enum cli_exit check_target(const struct mirror_plan *plan)
{
    struct mirror_target *target = plan->target;
    const struct name *to = target->name;
    struct name live = name_of_live(plan->from);
    struct mirror_page page = {0};
    bool feeds_itself = false;
    enum cli_exit exit = CLI_OK;
    void *link = target->link_open(target);
    struct mirror_result result = target->list(link, &page);
    if (result.outcome == MIRROR_DONE && name_overlaps(&live, to))
        result = target->is_source(link, &feeds_itself);
    if (result.why != NULL)
        exit = cli_error(plan->cli, result.exit, "cannot mirror to %s/%s: %s", to->bucket, to->key,
                         result.why);
    else if (feeds_itself)
        exit = cli_error(plan->cli, CLI_USAGE,
                         "%s/%s and %s/%s are in the same cluster, and one is inside the other",
                         plan->from->bucket, plan->from->key, to->bucket, to->key);
    free(result.why);
    mirror_page_release(&page);
    target->link_close(link);
    return exit;
}

static enum cli_exit run_plan(const struct mirror_plan *plan)
{
    struct position_file file;
    const struct name *to = plan->target->name;
    /* OpenSSL writes to sockets without MSG_NOSIGNAL. */
    daemon_ignore_write_signals();
    char deletes[80] = "";
    if (plan->rules.deletes)
        (void)text_format(deletes, sizeof deletes,
                          ", with --delete, of the bucket with created_ms %" PRIu64,
                          plan->created_ms);
    char *subject = cli_format("mirror %s/%s to %s/%s at %s%s%s", plan->from->bucket,
                               plan->from->key, to->bucket, to->key, plan->target->place, deletes,
                               plan->target->sync_versions != NULL ? ", with --versions" : "");
    /* A dry run compares everything: a position would start a watch, and would be saved. */
    const char *state = plan->target->is_dry_run ? NULL : plan->cli->values[OPTION_STATE];
    enum cli_exit exit = position_file_open(&file, plan->cli, state, subject);
    if (exit == CLI_OK)
        exit = check_target(plan);
    if (exit == CLI_OK) {
        struct mirror_metrics metrics;
        exit = mirror_metrics_open(&metrics, plan->cli, plan->cli->values[OPTION_METRICS_LISTEN]);
        if (exit == CLI_OK)
            exit = mirror_run(plan, &file, &metrics);
        mirror_metrics_close(&metrics);
    }
    position_file_close(&file);
    free(subject);
    return exit;
}

static enum cli_exit run(struct cli *cli)
{
    struct name from;
    struct name to;
    char *from_key = NULL;
    char *to_key = NULL;
    struct mirror_plan plan = {.cli = cli, .from = &from};
    enum cli_exit exit = parse_options(cli, &plan);
    if (exit == CLI_OK)
        exit = parse_rules(&plan);
    if (exit == CLI_OK)
        exit = parse_directory(cli, cli->operands[0], true, &from, &from_key);
    if (exit == CLI_OK && name_snapshot(&from) != NULL) {
        plan.is_once = true;
        if (cli->values[OPTION_STATE] != NULL)
            exit =
                cli_error(cli, CLI_USAGE, "a snapshot has no changes to follow: leave out --state");
    }
    if (exit == CLI_OK)
        exit = parse_directory(cli, cli->operands[1], false, &to, &to_key);
    if (exit == CLI_OK)
        exit = cli_open(cli);
    if (exit == CLI_OK && (plan.rules.deletes || cli->values[OPTION_VERSIONS] != NULL)) {
        struct mirror_result found =
            mirror_find_bucket(cli->client, from.bucket, "source", &plan.created_ms);
        if (found.why != NULL)
            exit = cli_error(cli, found.exit, "cannot mirror %s: %s", from.bucket, found.why);
        free(found.why);
    }
    if (exit == CLI_OK)
        exit = cli->values[OPTION_ENDPOINT] != NULL ? mirror_s3_new(cli, &to, &plan.target)
                                                    : mirror_cluster_new(&plan, &to, &plan.target);
    if (exit == CLI_OK) {
        plan.target->is_dry_run = preview_is_on(cli);
        exit = run_plan(&plan);
        plan.target->free(plan.target);
    }
    free(to_key);
    free(from_key);
    return exit;
}

const struct cli_command command_mirror = {
    .name = "mirror",
    .operands = "BUCKET[/DIR] TARGET-BUCKET[/DIR]",
    .summary = "Mirror a bucket to another cluster or to an S3 server",
    .details =
        "Copies what differs, with metadata and tags, then follows the changes until it is "
        "stopped. It\n"
        "survives outages of either side. The target's bucket has to exist.\n"
        "  catena mirror --state photos.state --to-masters far:7000 photos photos\n"
        "  catena mirror --once --endpoint https://s3.example.com photos/2023 backup/photos/2023\n"
        "Without --versions, only the newest version of each object is copied, without its lock.\n"
        "A snapshot as the source, BUCKET@NAME, implies --once.\n"
        "docs/guides/second-site.md explains failover and failback.\n",
    .operands_min = 2,
    .operands_max = 2,
    .options = options,
    .option_count = sizeof options / sizeof options[0],
    .run = run,
};
