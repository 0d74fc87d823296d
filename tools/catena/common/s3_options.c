#include "tools/catena/common/s3_options.h"

#include <stdlib.h>

/* The first variable that is there and not empty. */
static const char *first_of(const char *const *names)
{
    for (; *names != NULL; names++) {
        const char *value = getenv(*names);
        if (value != NULL && value[0] != '\0')
            return value;
    }
    return NULL;
}

void s3_options_endpoint(const struct cli *cli, struct endpoint *ret_endpoint)
{
    static const char *const names[] = {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", NULL};
    const char *url = cli_value(cli, "endpoint");
    if (url == NULL)
        url = first_of(names);
    if (url == NULL)
        cli_usage(cli, "no gateway given: use --endpoint http://HOST:PORT or set AWS_ENDPOINT_URL "
                       "(catena up prints the line for it)");
    const char *wrong = endpoint_parse(url, ret_endpoint);
    if (wrong != NULL)
        cli_usage(cli, "the gateway \"%s\": %s", url, wrong);
}

enum cli_exit s3_options_signer(const struct cli *cli, struct credentials *ret_credentials,
                                const char **ret_region)
{
    static const char *const names[] = {"AWS_REGION", "AWS_DEFAULT_REGION", NULL};
    struct text error;
    text_init(&error);
    const struct credentials_source source = {.access_key = cli_value(cli, "access-key"),
                                              .file = cli_value(cli, "credentials"),
                                              .profile = cli_value(cli, "profile")};
    enum credentials_result result = credentials_load(source, ret_credentials, &error);
    const char *region = cli_value(cli, "region");
    if (region == NULL)
        region = first_of(names);
    if (region == NULL)
        region = ret_credentials->region[0] != '\0' ? ret_credentials->region : "us-east-1";
    *ret_region = region;
    enum cli_exit exit = CLI_OK;
    if (!s3_region_is_valid(slice_of_text(region)))
        exit =
            cli_error(cli, CLI_USAGE,
                      "the region \"%s\": 1 to 64 letters, digits, - and _ are required", region);
    else if (result != CREDENTIALS_FOUND)
        exit = cli_error(cli, result == CREDENTIALS_UNREADABLE ? CLI_FAILED : CLI_USAGE, "%s",
                         text_cstr(&error));
    text_release(&error);
    return exit;
}

enum cli_exit s3_options_target(const struct cli *cli, const char *url, const char *bucket,
                                struct s3_target *target)
{
    struct text why = {0};
    struct http_server *server = &target->server;
    const char *ca = cli_value(cli, "ca-bundle");
    if (ca == NULL)
        ca = getenv("AWS_CA_BUNDLE");
    enum cli_exit exit = CLI_OK;
    if (!s3_target_init(target, url, bucket, cli_value(cli, "virtual-host") != NULL,
                        ca != NULL ? ca : "", &why) ||
        !http_proxy_find(server->tls != NULL, server->name, server->port, &server->proxy, &why))
        exit = cli_error(cli, CLI_USAGE, "%s", text_cstr(&why));
    text_release(&why);
    target->server.timeout_ms = cli->timeout_ms != 0 ? cli->timeout_ms : CLI_TIMEOUT_DEFAULT_MS;
    target->server.is_patient = true;
    target->retry_ms = target->server.timeout_ms;
    target->is_cancelled = interrupt_seen;
    return exit == CLI_OK ? s3_options_signer(cli, &target->credentials, &target->region) : exit;
}
