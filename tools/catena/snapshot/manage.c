/* snapshot create, ls, rm and lock. */
#include <stdlib.h>

#include "base/system/clock.h"
#include "tools/catena/common/protection.h"
#include "tools/catena/snapshot/operations.h"

static enum cli_exit parse_until(const struct cli *cli, const char *text, uint64_t *ret_ms)
{
    const char *problem =
        text == NULL ? NULL : protection_parse_until(text, clock_wall_ms(), ret_ms);
    return problem == NULL
               ? CLI_OK
               : cli_error(cli, CLI_USAGE, "cannot lock until \"%s\": %s", text, problem);
}

enum cli_exit snapshot_create(const struct snapshot_request *request)
{
    struct cli *cli = request->cli;
    struct catena_snapshot snapshot;
    uint64_t until_ms = 0;
    enum cli_exit exit = parse_until(cli, cli_value(cli, "lock"), &until_ms);
    if (exit == CLI_OK)
        exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    enum catena_status status = catena_snapshot_create(
        cli->client, request->live.bucket, name_snapshot(&request->name), until_ms, &snapshot);
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "cannot create snapshot %s",
                                request->name.typed);
    cli_done(cli, "snapshot %s was created", request->name.typed);
    if (cli->is_json || !cli->is_quiet)
        snapshots_print(cli, request->live.bucket, &snapshot);
    return CLI_OK;
}

/* until_ms: 0 unless it was locked. */
static void print_done(const struct snapshot_request *request, const char *result,
                       uint64_t until_ms)
{
    struct cli *cli = request->cli;
    char time[SHOW_SIZE];
    cli_done(cli, "snapshot %s was %s", request->name.typed, result);
    if (cli->is_json) {
        struct json json;
        json_begin(&json, stdout);
        json_text(&json, "bucket", request->live.bucket);
        json_text(&json, "name", name_snapshot(&request->name));
        json_text(&json, "result", result);
        if (until_ms != 0)
            json_number(&json, "locked_until_ms", until_ms);
        json_finish(&json);
    } else if (!cli->is_quiet) {
        (void)printf("%s: %s%s%s\n", request->name.typed, result, until_ms != 0 ? " until " : "",
                     until_ms != 0 ? show_time(until_ms, time) : "");
    }
}

enum cli_exit snapshot_remove(const struct snapshot_request *request)
{
    struct cli *cli = request->cli;
    enum cli_exit exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    enum catena_status status =
        catena_snapshot_delete(cli->client, request->live.bucket, name_snapshot(&request->name));
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "cannot remove snapshot %s",
                                request->name.typed);
    print_done(request, "removed", 0);
    return CLI_OK;
}

enum cli_exit snapshot_lock(const struct snapshot_request *request)
{
    struct cli *cli = request->cli;
    uint64_t until_ms = 0;
    enum cli_exit exit = parse_until(cli, request->argument, &until_ms);
    if (exit == CLI_OK)
        exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    enum catena_status status = catena_snapshot_lock(cli->client, request->live.bucket,
                                                     name_snapshot(&request->name), until_ms);
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "cannot lock snapshot %s", request->name.typed);
    print_done(request, "locked", until_ms);
    return CLI_OK;
}

static enum catena_status list_bucket(struct cli *cli, const char *bucket, struct json *json)
{
    struct catena_snapshot *snapshots = NULL;
    size_t count = 0;
    enum catena_status status = catena_snapshot_list(cli->client, bucket, &snapshots, &count);
    for (size_t i = 0; i < count; i++) {
        if (cli->is_json) {
            json_object(json, NULL);
            snapshots_json(json, bucket, &snapshots[i]);
            json_end(json);
        } else {
            snapshots_print(cli, bucket, &snapshots[i]);
        }
    }
    free(snapshots);
    return status;
}

static enum catena_status list_all(struct cli *cli, struct json *json)
{
    struct catena_bucket *buckets = NULL;
    size_t count = 0;
    enum catena_status status = catena_bucket_list(cli->client, &buckets, &count);
    for (size_t i = 0; i < count && status == CATENA_OK; i++) {
        status = list_bucket(cli, buckets[i].name, json);
        if (status == CATENA_NO_BUCKET) /* deleted since it was listed */
            status = CATENA_OK;
    }
    free(buckets);
    return status;
}

enum cli_exit snapshot_list(const struct snapshot_request *request)
{
    struct cli *cli = request->cli;
    const char *bucket = request->live.bucket;
    bool is_all = bucket[0] == '\0';
    struct json json;
    enum cli_exit exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    if (cli->is_json) {
        json_begin(&json, stdout);
        json_array(&json, "snapshots");
    }
    enum catena_status status = is_all ? list_all(cli, &json) : list_bucket(cli, bucket, &json);
    if (cli->is_json) {
        json_end(&json);
        json_bool(&json, "is_complete", status == CATENA_OK);
        json_finish(&json);
    }
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "cannot list the snapshots of %s",
                                is_all ? "all buckets" : bucket);
    return CLI_OK;
}
