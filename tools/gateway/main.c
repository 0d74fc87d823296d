/* catena-gateway: S3 over HTTP and HTTPS for a Catena cluster. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "base/daemon/daemon.h"
#include "base/daemon/log.h"
#include "base/system/allowance.h"
#include "base/system/clock.h"
#include "base/system/listener.h"
#include "base/system/typed_file.h"
#include "base/tls/tls.h"
#include "tools/gateway/admin/capacity.h"
#include "tools/gateway/admin/overview.h"
#include "tools/gateway/admin/readiness.h"
#include "tools/gateway/api/api.h"
#include "tools/gateway/api/operator.h"
#include "tools/gateway/federation/federation.h"
#include "tools/gateway/lifecycle/lifecycle_worker.h"
#include "tools/gateway/notify/notifier.h"
#include "tools/gateway/object/encryption.h"
#include "tools/gateway/options.h"
#include "tools/gateway/response/early.h"
#include "tools/gateway/service.h"
#include "tools/gateway/state/alarms.h"
#include "tools/gateway/state/audit.h"
#include "tools/gateway/state/bucket_usage.h"
#include "tools/gateway/state/file_watch.h"
#include "tools/gateway/state/key_tables.h"
#include "tools/gateway/state/key_uses.h"
#include "tools/gateway/state/keys_refresh.h"
#include "tools/gateway/state/known.h"
#include "tools/gateway/state/memory.h"
#include "tools/gateway/text/encode.h"
#include "tools/shared/endpoint.h"

enum {
    ADMIN_THREADS = 1,
    ADMIN_WORKERS = 8,
    API_WORKERS = 4,
    ADMIN_CONNECTIONS = 64,
    FILES_KEPT = 2048, /* for connections to nodes and masters */
    BUFFERS_PART = 16,
    MD5_PART = 16,
    PROVIDERS_PART = 4, /* a quarter of the workers may wait for identity providers */
    WEBSITE_PART = 4,   /* websites get a quarter of --connections */
    TURNS_PART = 4,     /* of the workers: so many large uploads are worked on at a time */
};

struct daemon {
    struct options options;
    struct gateway gateway;
    char machine[256]; /* its own name */
    struct gw_known *known;
    struct gw_keys_refresh *keys_refresh;
    struct gw_pool *pool;
    struct gw_pool *bulk_pool;
    struct gw_pool *turn_pool;
    struct gw_pool *admin_pool;
    struct gw_pool *api_pool;
    struct http_server *server;
    struct http_server *admin;
    struct http_server *website; /* NULL without --website-listen */
    struct http_proxies proxies;
    struct gw_file_watch https_files; /* --tls-cert and --tls-key */
};

/* Clients must not take the descriptors with which the gateway reaches the cluster. */
static void bound_connections(struct options *options)
{
    uint32_t bound = daemon_connections_bound(options->connections, FILES_KEPT);
    if (bound == options->connections)
        return;
    log_warning("connections_lowered",
                "from=%u to=%u text=\"the limit of open files is too low for more: raise it "
                "(LimitNOFILE, ulimit -Hn)\"",
                options->connections, bound);
    options->connections = bound;
}

static void set_memory(struct options *options)
{
    uint64_t usual = allowance_memory_bytes() / 4;
    if (options->memory == 0)
        options->memory = usual < MEMORY_LEAST ? MEMORY_LEAST : usual;
}

struct pems {
    struct buf *certificate;
    struct buf *private_key;
};

static const char *text_of_pem(const struct buf *pem)
{
    return pem == NULL ? NULL : (const char *)pem->data;
}

static bool read_pems(struct daemon *daemon, struct pems *pems, struct text *error)
{
    const struct options *options = &daemon->options;
    *pems = (struct pems){0};
    if (options->certificate[0] == '\0')
        return true;
    daemon->https_files.paths[0] = options->certificate;
    daemon->https_files.paths[1] = options->private_key;
    gw_file_watch_reset(&daemon->https_files);
    pems->certificate = typed_file_read_pem(options->certificate, TYPED_FILE_ANY, error);
    if (pems->certificate != NULL)
        pems->private_key = typed_file_read_pem(options->private_key, TYPED_FILE_ANY, error);
    return pems->private_key != NULL;
}

static void release_pems(struct pems *pems)
{
    buf_unref(pems->certificate);
    buf_unref(pems->private_key);
}

static bool open_cluster(struct daemon *daemon, struct text *error)
{
    const struct options *options = &daemon->options;
    struct catena_options client = CATENA_OPTIONS_INIT;
    client.masters = options->masters[0] == '\0' ? NULL : options->masters;
    client.certificate = options->identity[0] == '\0' ? NULL : options->identity;
    client.timeout_ms = (uint32_t)(options->timeout_us / 1000);
    client.fail_fast_ms = client.timeout_ms;
    client.window_bytes = (uint32_t)options->window;
    client.requests_max = options->requests + 2 * options->workers; /* copies use two */
    client.memory_bytes = options->memory / 2;
    client.round_ended = gateway_round_ended;
    client.knows_encrypted = true;
    client.reads_directly = options->reads_directly;
    daemon->known = gw_known_new(options->state, options->masters);
    if (gw_known_open(daemon->known, &client, &daemon->gateway.client) == CATENA_OK) {
        const char *remark = catena_remark(daemon->gateway.client);
        if (remark[0] != '\0')
            log_warning("other_cluster", "text=\"%s\"", remark);
        gw_known_follow(daemon->known, daemon->gateway.client);
        return true;
    }
    text_append(error, "%s", catena_error_text());
    return false;
}

/* As catena_options.certificate takes it. */
static const char *identity_path(const struct options *options)
{
    return options->identity[0] == '\0' ? getenv("CATENA_CERTIFICATE") : options->identity;
}

static bool open_api(struct daemon *daemon, struct text *error)
{
    const struct options *options = &daemon->options;
    const char *path = options->admin_certificate;
    if (!options->has_admin_api)
        return true;
    daemon->gateway.api = api_operator_new(path[0] == '\0' ? identity_path(options) : path,
                                           (uint32_t)(options->timeout_us / 1000), error);
    return daemon->gateway.api != NULL;
}

/* The library has its own, and reads it again by itself: this one tells people about the file. */
static bool open_identity(struct daemon *daemon, struct text *error)
{
    const char *path = identity_path(&daemon->options);
    if (path == NULL || path[0] == '\0')
        return true;
    daemon->gateway.identity = tls_new(path, TLS_DIAL, error);
    return daemon->gateway.identity != NULL;
}

static bool reload_identity(struct daemon *daemon, struct text *error)
{
    return tls_reload(daemon->gateway.identity, TLS_DIAL, error);
}

static bool load_keys(struct daemon *daemon, struct text *error)
{
    struct gw_keys *keys = NULL;
    if (daemon->options.keys[0] == '\0')
        return true; /* those of the masters alone */
    if (!gw_keys_load(daemon->options.keys, &keys, error))
        return false;
    gateway_keys_replace(&daemon->gateway, GW_KEYS_OF_FILE, keys);
    return true;
}

static bool load_ring(struct daemon *daemon, struct text *error)
{
    struct key_ring *ring = NULL;
    if (daemon->options.encryption_keys[0] == '\0')
        return true;
    if (!key_ring_load(daemon->options.encryption_keys, &ring, error))
        return false;
    gateway_ring_replace(&daemon->gateway, ring);
    return true;
}

static bool load_targets(struct daemon *daemon, struct text *error)
{
    const char *path = daemon->options.notify_targets;
    return path[0] == '\0' || gw_targets_load(daemon->gateway.targets, path, error);
}

static bool load_options(struct daemon *daemon, struct text *error)
{
    return options_check(&daemon->options, error) &&
           http_proxies_parse(daemon->options.trusted_proxies, &daemon->proxies, error) &&
           load_keys(daemon, error) && load_ring(daemon, error) && load_targets(daemon, error);
}

static bool start_notifier(struct daemon *daemon)
{
    struct gateway *gateway = &daemon->gateway;
    if (daemon->options.notify_targets[0] == '\0')
        return true;
    gateway->notifier = gw_notifier_new(gateway->client, gateway->buckets, gateway->targets,
                                        gateway->config.region);
    return gateway->notifier != NULL;
}

static bool start_admin_threads(struct daemon *daemon)
{
    struct gateway *gateway = &daemon->gateway;
    if (daemon->options.admin_listen[0] == '\0')
        return true;
    gateway->capacity = gw_capacity_start(gateway->client, gw_known_directory(daemon->known));
    daemon->api_pool = gw_pool_new(API_WORKERS);
    return gateway->capacity != NULL && daemon->api_pool != NULL;
}

static bool open_federation(struct daemon *daemon, struct text *error)
{
    const char *path = daemon->options.sts_roles;
    if (path[0] != '\0')
        daemon->gateway.federation = sts_federation_new(
            path, (daemon->options.workers + PROVIDERS_PART - 1) / PROVIDERS_PART, error);
    return path[0] == '\0' || daemon->gateway.federation != NULL;
}

static bool reload_roles(struct daemon *daemon, struct text *error)
{
    return sts_federation_reload(daemon->gateway.federation, error);
}

static bool open_audit(struct daemon *daemon, struct text *error)
{
    const char *path = daemon->options.audit_log;
    if (path[0] != '\0')
        daemon->gateway.audit = gw_audit_open(path, error);
    return path[0] == '\0' || daemon->gateway.audit != NULL;
}

static bool reopen_audit(struct daemon *daemon, struct text *error)
{
    return gw_audit_reopen(daemon->gateway.audit, error);
}

/* Tries again to write what waits, and says when that begins and ends. */
static void tend_audit(struct gw_audit *audit, int *trouble)
{
    int before = *trouble;
    gw_audit_tend(audit);
    *trouble = gw_audit_trouble(audit);
    if (*trouble != 0 && before == 0)
        log_error("audit_log_waits", "%s", strerror(*trouble));
    else if (*trouble == 0 && before != 0)
        log_event(LOG_LEVEL_INFO, "audit_log_written");
}

static void init_gateway(struct daemon *daemon)
{
    struct gateway *gateway = &daemon->gateway;
    const struct options *options = &daemon->options;
    if (gethostname(daemon->machine, sizeof daemon->machine - 1) != 0)
        daemon->machine[0] = '\0';
    gateway->config = (struct gw_config){
        .region = options->region,
        .hosts = {.domain = options->domain[0] == '\0' ? NULL : options->domain,
                  .machine = daemon->machine},
        .admin_hosts = options->admin_hosts,
        .website_domain = options->website_domain[0] == '\0' ? NULL : options->website_domain,
        .is_region_strict = options->is_region_strict,
        .answer_after_us = options->answer_after_us,
        .queue_delay_max_us = options->timeout_us,
        .is_acl_rejected = strcmp(options->acl_mode, "reject") == 0,
        .is_public_allowed = strcmp(options->acl_mode, "owners") == 0,
        .keys_max_age_us = options->keys_max_age_us,
        .is_access_logged = options->is_access_logged,
        .is_audit_required = options->is_audit_required,
        .is_admin_tls = options->is_admin_tls,
        .is_tls = options->certificate[0] != '\0',
    };
    (void)sigv2_mode_parse(options->sigv2, &gateway->config.sigv2); /* checked before */
    struct endpoint endpoint;
    if (endpoint_parse(options->public_url, &endpoint) == NULL)
        text_format(gateway->config.public_url, GW_URL_SIZE, "%s://%s", endpoint.scheme,
                    endpoint.host);
    uint64_t uploads = options->memory / GW_UPLOAD_BYTES;
    gateway->requests.most = options->requests;
    gateway->uploads.most = uploads < INT32_MAX ? (uint32_t)uploads : INT32_MAX;
    pthread_mutex_init(&gateway->keys_mutex, NULL);
    gateway->targets = gw_targets_new();
    gateway->metrics = gw_metrics_new();
    gateway->md5_pool =
        md5_pool_new(md5_vectors_best(), md5_lanes_suit_sha256(), options->memory / MD5_PART);
    gateway->bucket_configs = gw_bucket_configs_new();
    static const struct catena_key_table none = {0};
    for (unsigned source = 0; source < GW_KEY_SOURCES; source++) /* until they are known */
        gateway_keys_replace(gateway, (enum gw_key_source)source, gw_keys_of_masters(&none, NULL));
    (void)getrandom(&gateway->id_base, sizeof gateway->id_base, 0);
}

/* The other half is for the library's threads and the workers: more of ours would only make more
 * changes between threads. */
static uint32_t usual_threads(void)
{
    uint32_t processors = allowance_cpus();
    if (processors < 4)
        return 1;
    return processors < 128 ? processors / 2 : 64;
}

static uint32_t port_of(const struct http_server *server)
{
    const char *colon = strrchr(http_server_address(server), ':');
    return colon == NULL ? 0 : (uint32_t)strtoul(colon + 1, NULL, 10);
}

/* http: as the service has them. */
static bool start_admin(struct daemon *daemon, struct http_options http, struct text *error)
{
    const struct options *options = &daemon->options;
    if (options->admin_listen[0] == '\0')
        return true;
    daemon->gateway.port = port_of(daemon->server);
    daemon->gateway.address = http_server_address(daemon->server);
    http.address = options->admin_listen;
    http.callbacks = &gw_api;
    http.pool = daemon->admin_pool;
    http.bulk_pool = daemon->api_pool;
    http.turn_pool = NULL;
    http.threads = ADMIN_THREADS;
    http.connections_max = ADMIN_CONNECTIONS;
    if (!options->is_admin_tls) {
        http.certificate = NULL;
        http.private_key = NULL;
    }
    daemon->admin = http_server_new(&http, error);
    if (daemon->admin != NULL)
        atomic_store(&daemon->gateway.admin_port, port_of(daemon->admin));
    return daemon->admin != NULL;
}

static uint32_t website_connections(const struct options *options)
{
    return options->website_listen[0] == '\0' ? 0 : options->connections / WEBSITE_PART;
}

/* http: the options of the S3 listener. */
static bool start_website(struct daemon *daemon, struct http_options http, struct text *error)
{
    if (daemon->options.website_listen[0] == '\0')
        return true;
    http.address = daemon->options.website_listen;
    http.callbacks = &gw_website_service;
    http.turn_pool = NULL;
    http.connections_max = website_connections(&daemon->options);
    daemon->website = http_server_new(&http, error);
    return daemon->website != NULL;
}

static bool start(struct daemon *daemon, struct text *error)
{
    const struct options *options = &daemon->options;
    struct pems pems;
    if (!load_options(daemon, error) || !open_federation(daemon, error) ||
        !open_audit(daemon, error) || !open_api(daemon, error) || !open_cluster(daemon, error) ||
        !open_identity(daemon, error))
        return false;
    daemon->gateway.buckets = gw_bucket_table_new(daemon->gateway.client);
    daemon->admin_pool = gw_pool_new(ADMIN_WORKERS);
    daemon->gateway.readiness = gw_readiness_new(&daemon->gateway, daemon->admin_pool);
    daemon->gateway.overview = gw_overview_new(&daemon->gateway);
    daemon->gateway.usage = gw_bucket_usage_new(daemon->gateway.client, daemon->gateway.buckets,
                                                options->usage_interval_us);
    daemon->gateway.key_uses = gw_key_uses_start(&daemon->gateway);
    daemon->keys_refresh = gw_keys_refresh_start(&daemon->gateway);
    daemon->pool = gw_pool_new(options->workers);
    daemon->bulk_pool = gw_pool_new(options->workers);
    daemon->turn_pool = gw_pool_new(1 + options->workers / TURNS_PART);
    daemon->gateway.lifecycle =
        gw_lifecycle_worker_new(&daemon->gateway, options->lifecycle_interval_us,
                                options->lifecycle_day_us / 1000, options->lifecycle_rate);
    if (daemon->pool == NULL || daemon->bulk_pool == NULL || daemon->turn_pool == NULL ||
        daemon->admin_pool == NULL || daemon->keys_refresh == NULL ||
        daemon->gateway.key_uses == NULL || daemon->gateway.lifecycle == NULL ||
        !gw_bucket_configs_start(&daemon->gateway) || daemon->gateway.usage == NULL ||
        !start_notifier(daemon) || !start_admin_threads(daemon)) {
        text_append(error, "cannot start its threads: raise the limit "
                           "(TasksMax of the service, pids.max, ulimit -u)");
        return false;
    }
    struct http_options http = {
        .address = options->listen,
        .callbacks = &gw_service,
        .context = &daemon->gateway,
        .pool = daemon->pool,
        .bulk_pool = daemon->bulk_pool,
        .turn_pool = daemon->turn_pool,
        .buffers_bytes = options->memory / BUFFERS_PART,
        .threads = options->threads == 0 ? usual_threads() : options->threads,
        .connections_max = options->connections - website_connections(options),
        .head_bytes_max = (uint32_t)options->head_bytes,
        .idle_seconds = (uint32_t)(options->idle_us / 1000000),
        .proxies = &daemon->proxies,
    };
    if (read_pems(daemon, &pems, error)) {
        http.certificate = text_of_pem(pems.certificate);
        http.private_key = text_of_pem(pems.private_key);
        daemon->server = http_server_new(&http, error);
    }
    bool is_good = daemon->server != NULL && start_admin(daemon, http, error) &&
                   start_website(daemon, http, error);
    if (is_good && http.certificate != NULL)
        gw_alarms_note_certificate(&daemon->gateway, http.certificate);
    release_pems(&pems);
    return is_good;
}

static void warn_if_ipv4_only(const char *address, const struct http_server *server)
{
    const char *warning =
        server == NULL ? NULL : listener_warning(address, http_server_address(server));
    if (warning != NULL)
        log_warning("ipv4_only", "address=%s text=\"%s\"", http_server_address(server), warning);
}

static void announce(struct daemon *daemon)
{
    struct text line;
    text_init(&line);
    warn_if_ipv4_only(daemon->options.listen, daemon->server);
    warn_if_ipv4_only(daemon->options.admin_listen, daemon->admin);
    warn_if_ipv4_only(daemon->options.website_listen, daemon->website);
    text_append(&line, "role=gateway pid=%ld address=%s scheme=%s admin=%s", (long)getpid(),
                http_server_address(daemon->server),
                daemon->options.certificate[0] == '\0' ? "http" : "https",
                daemon->admin == NULL ? "none" : http_server_address(daemon->admin));
    if (daemon->website != NULL)
        text_append(&line, " website=%s", http_server_address(daemon->website));
    log_info("ready", "%s", text_cstr(&line));
    if (daemon->options.ready_fd != 0) {
        (void)dprintf((int)daemon->options.ready_fd, "ready %s\n", text_cstr(&line));
        if (!daemon->options.repeats_ready)
            (void)close((int)daemon->options.ready_fd);
    }
    text_release(&line);
}

static bool reload_certificate(struct daemon *daemon, struct text *error)
{
    struct pems pems;
    bool is_good = read_pems(daemon, &pems, error) &&
                   http_server_renew(daemon->server, text_of_pem(pems.certificate),
                                     text_of_pem(pems.private_key), error);
    if (is_good)
        gw_alarms_note_certificate(&daemon->gateway, text_of_pem(pems.certificate));
    if (is_good && daemon->website != NULL)
        is_good = http_server_renew(daemon->website, text_of_pem(pems.certificate),
                                    text_of_pem(pems.private_key), error);
    if (is_good && daemon->admin != NULL && daemon->options.is_admin_tls)
        is_good = http_server_renew(daemon->admin, text_of_pem(pems.certificate),
                                    text_of_pem(pems.private_key), error);
    release_pems(&pems);
    if (!is_good) {
        text_append(error, " (--tls-cert %s, --tls-key %s); the old certificate stays in use",
                    daemon->options.certificate, daemon->options.private_key);
        gw_file_watch_retry(&daemon->https_files);
    }
    return is_good;
}

static void reload_part(struct daemon *daemon, const char *event,
                        bool (*load)(struct daemon *daemon, struct text *error))
{
    struct text error = {0};
    if (load(daemon, &error))
        log_event(LOG_LEVEL_INFO, event);
    else
        log_error("reload_failed", "%s", text_cstr(&error));
    text_release(&error);
}

/* In Kubernetes, nothing sends a signal when a mounted certificate is renewed. */
static void watch_files(struct daemon *daemon)
{
    if (daemon->options.certificate[0] != '\0' && gw_file_watch_poll(&daemon->https_files))
        reload_part(daemon, "certificate_reloaded", reload_certificate);
    if (sts_federation_poll(daemon->gateway.federation))
        reload_part(daemon, "sts_roles_reloaded", reload_roles);
}

/* Keys and certificate; each keeps its old state if the new one is not good. */
static void reload(struct daemon *daemon)
{
    if (daemon->options.keys[0] != '\0')
        reload_part(daemon, "keys_reloaded", load_keys);
    if (daemon->options.encryption_keys[0] != '\0')
        reload_part(daemon, "encryption_keys_reloaded", load_ring);
    if (daemon->options.certificate[0] != '\0')
        reload_part(daemon, "certificate_reloaded", reload_certificate);
    if (daemon->gateway.identity != NULL)
        reload_part(daemon, "cluster_certificate_reloaded", reload_identity);
    if (daemon->gateway.audit != NULL)
        reload_part(daemon, "audit_log_reopened", reopen_audit);
    if (daemon->gateway.notifier != NULL)
        reload_part(daemon, "notify_targets_reloaded", load_targets);
}

static bool has_requests(const struct daemon *daemon)
{
    return http_server_active(daemon->server) > 0 ||
           atomic_load(&daemon->gateway.api_changes) > 0 ||
           (daemon->website != NULL && http_server_active(daemon->website) > 0);
}

static void await_requests(struct daemon *daemon, uint64_t end_us)
{
    while (has_requests(daemon) && clock_monotonic_us() < end_us) {
        struct timespec pause = {.tv_nsec = 20 * 1000 * 1000};
        (void)nanosleep(&pause, NULL);
    }
}

/* An open connection cannot know of the drain, so it gets one more answer, which closes it. */
static void drain(struct daemon *daemon)
{
    uint64_t end = clock_monotonic_us() + daemon->options.drain_us;
    log_event(LOG_LEVEL_INFO, "draining");
    atomic_store(&daemon->gateway.is_draining, true);
    http_server_drain(daemon->server);
    if (daemon->website != NULL)
        http_server_drain(daemon->website);
    await_requests(daemon, end);
    atomic_store(&daemon->gateway.is_drained, true);
    await_requests(daemon, end); /* one may have started in between */
    if (has_requests(daemon)) {
        log_warning("drain_timeout", "requests in flight are aborted");
        _exit(1);
    }
}

/* For a supervisor whose checks cannot get a connection while all are in use. */
static void repeat_ready(const struct daemon *daemon)
{
    int fd = (int)daemon->options.ready_fd;
    if (!daemon->options.repeats_ready || fd == 0 || fcntl(fd, F_SETFL, O_NONBLOCK) != 0)
        return;
    bool has_answered = http_server_has_answered(daemon->server);
    if (gw_readiness_is_serving(daemon->gateway.readiness))
        (void)dprintf(fd, "serving\n");
    else if (has_answered)
        (void)dprintf(fd, "answering\n");
}

static void serve(struct daemon *daemon, const sigset_t *signals)
{
    struct gw_spare spare = {0};
    int audit_trouble = 0;
    for (;;) {
        struct timespec second = {.tv_sec = 1};
        int number = sigtimedwait(signals, NULL, &second);
        if (number == SIGHUP)
            reload(daemon);
        else if (number == SIGTERM || number == SIGINT)
            return;
        repeat_ready(daemon);
        watch_files(daemon);
        gw_memory_tend(&spare);
        tend_audit(daemon->gateway.audit, &audit_trouble);
    }
}

static void stop(struct daemon *daemon)
{
    struct gateway *gateway = &daemon->gateway;
    http_server_free(daemon->admin); /* first: it borrows the S3 listener's address */
    http_server_free(daemon->server);
    http_server_free(daemon->website);
    gw_pool_free(daemon->pool);
    gw_pool_free(daemon->bulk_pool);
    gw_pool_free(daemon->turn_pool);
    gw_pool_free(daemon->admin_pool);
    gw_key_uses_stop(gateway->key_uses);
    gw_pool_free(daemon->api_pool);
    api_operator_free(gateway->api);
    gw_keys_refresh_stop(daemon->keys_refresh);
    gw_bucket_configs_stop(gateway);
    gw_bucket_usage_free(gateway->usage);
    gw_lifecycle_worker_free(gateway->lifecycle);
    gw_notifier_free(gateway->notifier);
    sts_federation_free(gateway->federation);
    gw_targets_free(gateway->targets);
    gw_overview_free(gateway->overview);
    gw_readiness_free(gateway->readiness);
    gw_capacity_stop(gateway->capacity);
    gw_known_free(daemon->known);
    catena_close(gateway->client);
    for (unsigned source = 0; source < GW_KEY_SOURCES; source++)
        gateway_keys_drop(gateway->keys[source]);
    key_ring_free(gateway->ring);
    gw_metrics_free(gateway->metrics);
    md5_pool_free(gateway->md5_pool);
    gw_audit_close(gateway->audit);
    tls_free(gateway->identity);
    gw_bucket_configs_free(gateway->bucket_configs);
    gw_bucket_table_free(gateway->buckets);
}

/* --check-options: what can be checked without a cluster, a port or a write. */
static bool can_start(struct daemon *daemon, struct text *error)
{
    struct pems pems = {0};
    set_memory(&daemon->options);
    init_gateway(daemon);
    const char *roles = daemon->options.sts_roles;
    bool is_good = load_options(daemon, error) && read_pems(daemon, &pems, error) &&
                   (roles[0] == '\0' || sts_federation_check(roles, error));
    release_pems(&pems);
    return is_good;
}

int main(int argc, char **argv)
{
    static struct daemon daemon;
    struct args args;
    struct text text;
    sigset_t signals;
    text_init(&text);
    enum args_outcome outcome = options_read(&daemon.options, argc, argv, &args, &text);
    if (args.is_checked && !can_start(&daemon, &text))
        outcome = ARGS_BAD;
    if (outcome != ARGS_RUN) {
        (void)fprintf(outcome == ARGS_HELP ? stdout : stderr, "%s%s", text_cstr(&text),
                      outcome == ARGS_HELP ? "" : "\n");
        text_release(&text);
        args_release(&args);
        return outcome == ARGS_HELP ? 0 : ARGS_EXIT_USAGE;
    }
    /* Before any thread starts: only this one sees them. */
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)sigaddset(&signals, SIGHUP);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
    daemon_ignore_write_signals();
    daemon_files_limit_raise();
    bound_connections(&daemon.options);
    gw_memory_keep();
    set_memory(&daemon.options);
    init_gateway(&daemon);
    bool is_good = start(&daemon, &text);
    if (is_good) {
        announce(&daemon);
        serve(&daemon, &signals);
        drain(&daemon);
        stop(&daemon);
        log_event(LOG_LEVEL_INFO, "stopped");
    } else {
        (void)fprintf(stderr, "catena-gateway: %s\n", text_cstr(&text));
    }
    text_release(&text);
    args_release(&args);
    return is_good ? 0 : 1;
}
