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
    {"failback", 0, NULL,
     "copy on top of versions that only the target has, and list those (beta)"},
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

static void parse_options(struct cli *cli, struct mirror_plan *plan)
{
    uint64_t jobs = MIRROR_JOBS_DEFAULT;
    bool is_s3 = cli->values[OPTION_ENDPOINT] != NULL;
    if (!is_s3 &&
        (cli->values[OPTION_TO_MASTERS] == NULL || cli->values[OPTION_TO_MASTERS][0] == '\0'))
        cli_usage(cli, "no target given: use --to-masters HOST:PORT,... or --endpoint URL");
    if (is_s3 && cli->values[OPTION_VERSIONS] != NULL)
        cli_usage(cli, "--versions needs a Catena cluster as the target (--to-masters): S3 "
                       "cannot store the time or origin of a version");
    for (size_t i = OPTION_TO_MASTERS; i < cli->command->option_count; i++)
        if (cli->values[i] != NULL && (i >= OPTION_ENDPOINT) != is_s3)
            cli_usage(cli, "--%s and --%s exclude each other", options[i].name,
                      is_s3 ? "endpoint" : "to-masters");
    if (cli->values[OPTION_JOBS] != NULL &&
        (!cli_parse_u64(cli->values[OPTION_JOBS], MIRROR_JOBS_MAX, &jobs) || jobs == 0))
        cli_usage(cli, "--jobs %s: 1 to %d is required", cli->values[OPTION_JOBS], MIRROR_JOBS_MAX);
    plan->jobs = (unsigned)jobs;
    plan->is_once = cli->values[OPTION_ONCE] != NULL || cli->values[OPTION_DRY_RUN] != NULL;
    plan->rules.deletes = cli->values[OPTION_DELETE] != NULL;
    plan->rules.is_failback = cli->values[OPTION_FAILBACK] != NULL;
    deletions_parse(cli, &(uint64_t){0});
}

static void parse_rules(struct mirror_plan *plan)
{
    const struct cli *cli = plan->cli;
    const char *adopt = cli->values[OPTION_ADOPT_BEFORE];
    bool has_versions = cli->values[OPTION_VERSIONS] != NULL;
    time_t time = 0;
    for (size_t i = OPTION_FAILBACK; i <= OPTION_BYPASS; i++)
        if (cli->values[i] != NULL && !has_versions)
            cli_usage(cli, "--%s needs --versions", options[i].name);
    if (has_versions && cli->values[OPTION_SET_ASIDE] != NULL)
        cli_usage(cli, "--set-aside and --versions exclude each other");
    if (adopt != NULL && plan->rules.is_failback)
        cli_usage(cli, "--adopt-before and --failback exclude each other");
    if (adopt != NULL && (!protection_parse_date(adopt, &time) || time < 0 ||
                          (uint64_t)time > clock_wall_ms() / 1000))
        cli_usage(cli,
                  "--adopt-before %s: a past time in UTC is required, such as 2024-01-31T12:00:00Z",
                  adopt);
    plan->rules.adopt_before_ms = adopt != NULL ? ((uint64_t)time + 1) * 1000 : 0;
}

static void parse_directory(struct cli *cli, const char *text, bool is_source,
                            struct name *ret_name, char **ret_key)
{
    if (is_source)
        snapshots_parse_source(cli, text, false, ret_name);
    else
        name_parse(cli, text, false, ret_name);
    if (name_snapshot(ret_name) == NULL &&
        !bucket_name_is_possible(slice_of_text(ret_name->bucket)))
        cli_usage(cli, "\"%s\": a bucket's name is " BUCKET_NAME_RULE, ret_name->bucket);
    name_make_directory(ret_name, ret_key);
}

/* A wrong address, secret or bucket is an error now, not an outage that is waited out for ever. */
static void check_target(const struct mirror_plan *plan)
{
    struct mirror_target *target = plan->target;
    const struct name *to = target->name;
    struct name live = name_of_live(plan->from);
    struct mirror_page page = {0};
    bool feeds_itself = false;
    void *link = target->link_open(target);
    struct mirror_result result = target->list(link, &page);
    if (result.outcome == MIRROR_DONE && name_overlaps(&live, to))
        result = target->is_source(link, &feeds_itself);
    if (result.why != NULL)
        cli_fatal(plan->cli, result.exit, "cannot mirror to %s/%s: %s", to->bucket, to->key,
                  result.why);
    if (feeds_itself)
        cli_usage(plan->cli, "%s/%s and %s/%s are in the same cluster, and one is inside the other",
                  plan->from->bucket, plan->from->key, to->bucket, to->key);
    mirror_page_release(&page);
    target->link_close(link);
}

static void run_plan(const struct mirror_plan *plan)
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
    position_file_open(&file, plan->cli, state, subject);
    check_target(plan);
    struct mirror_metrics metrics;
    mirror_metrics_open(&metrics, plan->cli, plan->cli->values[OPTION_METRICS_LISTEN]);
    enum cli_exit exit = mirror_run(plan, &file, &metrics);
    mirror_metrics_close(&metrics);
    position_file_close(&file);
    free(subject);
    cli_check(plan->cli, exit);
}

static void run(struct cli *cli)
{
    struct name from;
    struct name to;
    char *from_key = NULL;
    char *to_key = NULL;
    struct mirror_plan plan = {.cli = cli, .from = &from};
    parse_options(cli, &plan);
    parse_rules(&plan);
    parse_directory(cli, cli->operands[0], true, &from, &from_key);
    if (name_snapshot(&from) != NULL) {
        plan.is_once = true;
        if (cli->values[OPTION_STATE] != NULL)
            cli_usage(cli, "a snapshot has no changes to follow: leave out --state");
    }
    parse_directory(cli, cli->operands[1], false, &to, &to_key);
    cli_open(cli);
    if (plan.rules.deletes || cli->values[OPTION_VERSIONS] != NULL) {
        struct mirror_result found =
            mirror_find_bucket(cli->client, from.bucket, "source", &plan.created_ms);
        if (found.why != NULL)
            cli_fatal(cli, found.exit, "cannot mirror %s: %s", from.bucket, found.why);
    }
    if (cli->values[OPTION_ENDPOINT] != NULL)
        mirror_s3_new(cli, &to, &plan.target);
    else
        mirror_cluster_new(&plan, &to, &plan.target);
    plan.target->is_dry_run = preview_is_on(cli);
    run_plan(&plan);
    plan.target->free(plan.target);
    free(to_key);
    free(from_key);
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
