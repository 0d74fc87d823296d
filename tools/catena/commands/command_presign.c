/* presign: an address that lets whoever has it fetch or store one object, for a time. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/bucket_name.h"
#include "tools/catena/common/commands.h"
#include "tools/catena/common/name.h"
#include "tools/catena/common/s3_options.h"
#include "tools/shared/json.h"
#include "tools/shared/signature.h"
#include "tools/shared/snapshot/alias.h"

enum { PRESIGN_PUT, PRESIGN_EXPIRES };
enum { EXPIRES_DEFAULT_S = 3600 };

static const struct cli_option options[] = {
    {"put", 0, NULL, "make a URL for storing the object instead of fetching it"},
    {"expires", 0, "TIME", "validity: 30m, 12h, at most 7d (default 1h)"},
    {"endpoint", 0, "URL", "URL of the gateway; default: AWS_ENDPOINT_URL_S3, or AWS_ENDPOINT_URL"},
    S3_OPTION_REGION,
    S3_OPTION_ACCESS_KEY,
    S3_OPTION_CREDENTIALS,
};

static void find_expires(const struct cli *cli, uint32_t *ret_seconds)
{
    const char *text = cli->values[PRESIGN_EXPIRES];
    uint32_t ms = EXPIRES_DEFAULT_S * 1000;
    if (text != NULL && !cli_parse_duration_ms(text, &ms))
        cli_usage(cli, "--expires %s: not a time (90, 30m, 12h, 7d; not zero)", text);
    *ret_seconds = ms / 1000 + (ms % 1000 != 0);
    if (*ret_seconds > SIGV4_EXPIRES_MAX)
        cli_usage(cli, "--expires %s: a presigned URL is valid for 7 days at most, as in S3", text);
}

/* Replaces BUCKET@NAME by the name that S3 has for that snapshot. */
static void find_name(const struct cli *cli, struct name *name)
{
    struct gw_snapshot snapshot;
    if (cli->values[PRESIGN_PUT] != NULL)
        name_parse(cli, cli->operands[0], true, name);
    else
        name_split(cli, cli->operands[0], true, name);
    if (gw_snapshot_parse_reference(name->bucket, &snapshot)) {
        if (strchr(name->bucket, '~') != NULL)
            cli_usage(cli, "%s: a URL follows the snapshot's name, not its id; write %s",
                      name->bucket, snapshot.reference);
        (void)text_format(name->bucket, sizeof name->bucket, "%s", snapshot.alias);
    }
    if (!bucket_name_is_possible(slice_of_text(name->bucket)))
        cli_usage(cli, "\"%s\": a bucket's name is " BUCKET_NAME_RULE, name->bucket);
}

static void print(const struct cli *cli, const char *url, const char *method, uint64_t until_s)
{
    struct json json;
    if (!cli->is_json) {
        (void)printf("%s\n", url);
        return;
    }
    json_begin(&json, stdout);
    json_text(&json, "method", method);
    json_text(&json, "url", url);
    json_number(&json, "expires_ms", until_s * 1000);
    json_finish(&json);
}

static void run(struct cli *cli)
{
    struct name name;
    struct endpoint endpoint;
    struct credentials credentials = {0};
    struct sigv4_address address = {.method = cli->values[PRESIGN_PUT] != NULL ? "PUT" : "GET"};
    time_t now = time(NULL);
    struct tm parts;
    char timestamp[17];
    find_name(cli, &name);
    find_expires(cli, &address.expires_s);
    s3_options_endpoint(cli, &endpoint);
    cli_check(cli, s3_options_signer(cli, &credentials, &address.region));
    if (gmtime_r(&now, &parts) == NULL ||
        strftime(timestamp, sizeof timestamp, "%Y%m%dT%H%M%SZ", &parts) != 16)
        cli_fatal(cli, CLI_FAILED, "this machine's clock has no date that can be signed");
    struct text url;
    char *path = cli_format("/%s/%s", name.bucket, name.key);
    address.scheme = endpoint.scheme;
    address.host = endpoint.host;
    address.path = slice_of_text(path);
    address.access_key = credentials.access_key;
    address.secret = credentials.secret;
    address.session_token = credentials.session_token;
    address.timestamp = timestamp;
    text_init(&url);
    sigv4_presign(&address, &url);
    print(cli, text_cstr(&url), address.method, (uint64_t)now + address.expires_s);
    text_release(&url);
    free(path);
    if (name_has_dots(name.key))
        cli_note(cli, "the key has a part \".\" or \"..\", which browsers remove from a URL "
                      "(curl leaves it with --path-as-is)");
    credentials_release(&credentials);
}

const struct cli_command command_presign = {
    .name = "presign",
    .operands = "BUCKET/KEY",
    .summary = "Make a presigned URL that lets others fetch or store an object",
    .details =
        "Anyone who has the URL can use it until it expires, without a key; the rights are those "
        "of the access key\n"
        "that signed it, and end with it. The cluster is not contacted: the object need not "
        "exist.\n"
        "  catena presign photos/cat.jpg                      curl -o cat.jpg 'URL'\n"
        "  catena presign --put --expires 10m photos/new.jpg  curl -T new.jpg 'URL'\n"
        "To fetch from a snapshot, write BUCKET@NAME/KEY.\n"
        "The key is the first that is given of: --credentials, AWS_ACCESS_KEY_ID, and the profile "
        "in\n"
        "~/.aws that AWS_PROFILE or AWS_DEFAULT_PROFILE names. Otherwise it is the profile "
        "`default`.\n"
        "The region is --region, AWS_REGION, AWS_DEFAULT_REGION, that of the profile, or "
        "us-east-1;\n"
        "with --credentials or AWS_ACCESS_KEY_ID, only the profile of AWS_PROFILE counts.\n"
        "FILE is an AWS credentials file, or the output of `catena admin key create`.\n"
        "There is no option for the secret, because other users can read command lines.\n",
    .operands_min = 1,
    .operands_max = 1,
    .options = options,
    .option_count = sizeof options / sizeof options[0],
    .run = run,
};
