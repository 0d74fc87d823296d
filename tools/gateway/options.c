#include "tools/gateway/options.h"

#include "tools/gateway/http/http.h"
#include "tools/gateway/s3/sigv2.h"
#include "tools/gateway/state/audit.h"
#include "tools/shared/endpoint.h"

enum args_outcome options_read(struct options *options, int argc, char **argv, struct args *args,
                               struct text *text)
{
    const struct args_option table[] = {
        {"masters", ARGS_STRING, &options->masters, "", 0, 4096, false, "HOST:PORT,...",
         "addresses of the masters; default: CATENA_MASTERS"},
        {"state", ARGS_STRING, &options->state, "", 0, 4096, false, "DIR",
         "directory in which to remember the masters' current addresses; default: STATE_DIRECTORY, "
         "or ~/.local/state/catena"},
        {"certificate", ARGS_STRING, &options->identity, "", 0, 4096, false, "FILE",
         "this gateway's cluster certificate (catena cert issue); default: CATENA_CERTIFICATE"},
        {"keys", ARGS_STRING, &options->keys, "", 0, 4096, false, "FILE",
         "file of access keys in addition to the masters'; mode 0600 or 0440"},
        {"encryption-keys", ARGS_STRING, &options->encryption_keys, "", 0, 4096, false, "FILE",
         "file of keys for encryption at rest (SSE-S3), one per line; the first encrypts new "
         "objects, the others decrypt older ones"},
        {"keys-max-age", ARGS_DURATION, &options->keys_max_age_us, "60s", 2000000, 3600000000,
         false, NULL,
         "how long cached access keys stay valid while the masters are unreachable; after that, "
         "requests get 503"},
        {"listen", ARGS_STRING, &options->listen, "127.0.0.1:8333", 1, 255, false, "HOST:PORT",
         "address for S3 clients; port 0 picks a free one"},
        {"admin-listen", ARGS_STRING, &options->admin_listen, "127.0.0.1:8334", 0, 255, false,
         "HOST:PORT",
         "admin port for the console, health checks and metrics, without authentication; empty: "
         "none"},
        {"admin-host", ARGS_STRING, &options->admin_hosts, "", 0, 1024, false, "NAME,...",
         "additional host names for the console, such as a proxy's; *: any"},
        {"admin-tls", ARGS_BOOL, &options->is_admin_tls, "false", 0, 0, false, NULL,
         "use HTTPS on the admin port too, with the certificate of --tls-cert"},
        {"admin-api", ARGS_BOOL, &options->has_admin_api, "false", 0, 0, false, NULL,
         "serve the admin API on the admin port, to access keys with the admin right"},
        {"admin-certificate", ARGS_STRING, &options->admin_certificate, "", 0, 4096, false, "FILE",
         "operator's certificate for --admin-api; required if the gateway uses a cluster "
         "certificate"},
        {"public-url", ARGS_STRING, &options->public_url, "", 0, 255, false, "URL",
         "address at which users reach S3, such as a proxy's; the console uses it for share links"},
        {"tls-cert", ARGS_STRING, &options->certificate, "", 0, 4096, false, "FILE",
         "certificate chain (PEM) to serve HTTPS instead of HTTP; reloaded when it changes"},
        {"tls-key", ARGS_STRING, &options->private_key, "", 0, 4096, false, "FILE",
         "private key (PEM) for --tls-cert"},
        {"trusted-proxy", ARGS_STRING, &options->trusted_proxies, "", 0, 4096, false, "CIDR,...",
         "reverse proxies whose X-Forwarded-For and X-Forwarded-Proto headers are trusted"},
        {"region", ARGS_STRING, &options->region, "us-east-1", 1, 64, false, "NAME",
         "region name reported to clients"},
        {"region-strict", ARGS_BOOL, &options->is_region_strict, "false", 0, 0, false, NULL,
         "refuse signatures for another region"},
        {"domain", ARGS_STRING, &options->domain, "", 0, 255, false, "NAME",
         "domain for virtual-hosted-style requests: the host BUCKET.NAME names a bucket"},
        {"website-listen", ARGS_STRING, &options->website_listen, "", 0, 255, false, "HOST:PORT",
         "address at which buckets are served as static websites, to anonymous visitors; empty: "
         "none"},
        {"website-domain", ARGS_STRING, &options->website_domain, "", 0, 255, false, "NAME",
         "on --website-listen, the host BUCKET.NAME is the website of that bucket"},
        {"acl-mode", ARGS_STRING, &options->acl_mode, "ignore", 1, 16, false,
         "ignore|reject|owners",
         "canned ACLs: ignore (accept them but grant nothing), reject (all but private and "
         "bucket-owner-full-control), or owners (a bucket's owners may make it public-read)"},
        {"sigv2", ARGS_STRING, &options->sigv2, "presigned", 1, 16, false, "off|presigned|all",
         "where signature version 2 is accepted: nowhere, in presigned URLs and forms, or also in "
         "the Authorization header"},
        {"access-log", ARGS_BOOL, &options->is_access_logged, "true", 0, 0, false, NULL,
         "log each request to standard error"},
        {"audit-log", ARGS_STRING, &options->audit_log, "", 0, 4096, false, "FILE",
         "file for the audit log, one JSON line per request; `syslog` logs to syslog; empty: none"},
        {"audit-required", ARGS_BOOL, &options->is_audit_required, "false", 0, 0, false, NULL,
         "answer requests with 503 while the audit log cannot be written"},
        {"notify-targets", ARGS_STRING, &options->notify_targets, "", 0, 4096, false, "FILE",
         "file of webhooks for bucket notifications, one `target NAME URL` per line; must be "
         "of mode 0600 or 0440"},
        {"sts-roles", ARGS_STRING, &options->sts_roles, "", 0, 4096, false, "FILE",
         "JSON file of OpenID Connect providers and of the roles that their users may assume; "
         "reloaded when it changes"},
        {"direct-reads", ARGS_BOOL, &options->reads_directly, "true", 0, 0, false, NULL,
         "read large values directly from the files of a node with the same host and user"},
        {"workers", ARGS_U32, &options->workers, "64", 1, 1024, false, NULL,
         "threads for requests to the cluster"},
        {"threads", ARGS_U32, &options->threads, "0", 0, 64, false, NULL,
         "threads that serve sockets; 0: one per two CPUs"},
        {"connections", ARGS_U32, &options->connections, "12000", 8, 1000000, false, NULL,
         "maximum number of client connections"},
        {"requests", ARGS_U32, &options->requests, "4096", 1, 1000000, false, NULL,
         "maximum number of requests in flight; more get 503 SlowDown"},
        {"head-max", ARGS_SIZE, &options->head_bytes, "32KiB", 4096, HTTP_HEAD_BYTES_MAX, false,
         NULL, "maximum size of the request line and headers together"},
        {"window", ARGS_SIZE, &options->window, "16MiB", 1048576, 67108864, false, NULL,
         "maximum bytes in flight to the cluster per large object; over 4 MiB only for distant "
         "nodes or slow disks"},
        {"memory", ARGS_SIZE, &options->memory, "0", 0, 0, false, NULL,
         "memory for values in transit, in both directions; 0: a quarter of the machine's or the "
         "cgroup's memory"},
        {"timeout", ARGS_DURATION, &options->timeout_us, "10s", 100000, 0, false, NULL,
         "timeout of each operation on the cluster; the request then fails with 503 or 500"},
        {"idle", ARGS_DURATION, &options->idle_us, "120s", 1000000, 3600000000, false, NULL,
         "how long a connection may be idle before it is closed"},
        {"drain", ARGS_DURATION, &options->drain_us, "30s", 0, 3600000000, false, NULL,
         "how long requests in flight may take to finish after SIGTERM"},
        {"lifecycle-interval", ARGS_DURATION, &options->lifecycle_interval_us, "1h", 0, 0, false,
         NULL, "interval between lifecycle passes over all buckets; 0: this gateway runs none"},
        {"lifecycle-rate", ARGS_U64, &options->lifecycle_rate, "20000", 100, 100000000, false, NULL,
         "maximum entries that lifecycle scans list per second; 100 or more"},
        {"lifecycle-day", ARGS_DURATION, &options->lifecycle_day_us, "24h", 1000000, 86400000000,
         false, NULL, "length of a day in lifecycle rules; shorten it only in tests"},
        {"usage-interval", ARGS_DURATION, &options->usage_interval_us, "1m", 0, 0, false, NULL,
         "interval between measurements for the metrics of each bucket; 0: no such metrics"},
        {"answer-after", ARGS_DURATION, &options->answer_after_us, "20s", 0, 60000000, false, NULL,
         "a copy that takes longer than this gets status 200 early, and its outcome in the body"},
        {"ready-fd", ARGS_U32, &options->ready_fd, "0", 0, 1024, false, "FD",
         "write one line to this descriptor when ready to serve; 0: none"},
        {"ready-repeat", ARGS_BOOL, &options->repeats_ready, "false", 0, 0, false, NULL,
         "write to --ready-fd each second: serving if requests succeed, else answering if any is "
         "answered"},
    };
    const struct args_spec spec = {
        .program = "catena-gateway",
        .summary = "serves a Catena cluster over S3",
        .has_config = true,
        .footer = "SIGHUP reloads keys, targets and certificates, and reopens the audit log.\n"
                  "SIGTERM and SIGINT finish the requests in flight and exit.\n"
                  "Exit status: 0 stopped cleanly, 1 failed or aborted requests, 2 bad options.",
        .options = table,
        .option_count = sizeof table / sizeof table[0],
    };
    return args_parse(&spec, argc, argv, args, text);
}

bool options_check(const struct options *options, struct text *error)
{
    bool has_certificate = options->certificate[0] != '\0';
    if (has_certificate != (options->private_key[0] != '\0'))
        text_append(error, "--tls-cert and --tls-key must be given together");
    else if (options->is_admin_tls && !has_certificate)
        text_append(error, "--admin-tls needs --tls-cert and --tls-key");
    else if (options->has_admin_api && options->admin_listen[0] == '\0')
        text_append(error, "--admin-api needs --admin-listen");
    else if (options->website_domain[0] != '\0' && options->website_listen[0] == '\0')
        text_append(error, "--website-domain needs --website-listen");
    else if (options->public_url[0] != '\0' &&
             endpoint_parse(options->public_url, &(struct endpoint){0}) != NULL)
        text_append(error, "--public-url must be http://HOST[:PORT] or https://HOST[:PORT]");
    else if (options->memory < MEMORY_LEAST)
        text_append(error, "--memory must be at least 16MiB");
    else if (strcmp(options->acl_mode, "ignore") != 0 && strcmp(options->acl_mode, "reject") != 0 &&
             strcmp(options->acl_mode, "owners") != 0)
        text_append(error, "--acl-mode must be ignore, reject or owners");
    else if (!sigv2_mode_parse(options->sigv2, &(enum sigv2_mode){SIGV2_OFF}))
        text_append(error, "--sigv2 must be off, presigned or all");
    else if (options->is_audit_required &&
             (options->audit_log[0] == '\0' || strcmp(options->audit_log, AUDIT_SYSLOG) == 0))
        text_append(
            error,
            "--audit-required needs a file for --audit-log: syslog does not report lost lines");
    return error->length == 0;
}
