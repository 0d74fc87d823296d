#include "chainnode/io/settings.h"

#include <stdlib.h>
#include <string.h>

#include "base/contract.h"
#include "wire/admin.h"

#define HOUR_US 3600000000ull

/* clang-format off */
static const char footer[] =
    "The directory is created on the first start and then belongs to one node of one cluster.\n"
    "A supervisor process reports the death of the worker to the masters, so that failover is\n"
    "immediate. Signals: SIGTERM and SIGINT stop cleanly; SIGUSR1 stops it as failed;\n"
    "SIGHUP reloads log-level, certificate and tls, and reopens the log file.\n"
    "Exit status: 0 stopped cleanly, 1 failed, 2 bad options, 128+N killed by signal N.";
/* clang-format on */

static const struct service_kind kind = {
    .program = "catena-node",
    .id_help = "id of this node, unique in the cluster",
    .listen_initial = "127.0.0.1:0",
    .listen_help = "address to listen on; port 0 picks a free one",
    .cluster_help = "refuse to join any other cluster; default: the directory's\n"
                    "cluster, or on the first start the masters'",
    .ready_help = "write one line to this descriptor when registered\n"
                  "(also written to the file DIR/ready)",
    .connections_max = 1000000,
};

enum { OPTIONS_MAX = 40 };

static size_t fill(struct node_settings *s, struct args_option options[OPTIONS_MAX])
{
    /* clang-format off */
    const struct args_option table[] = {
        {.name = "masters", .kind = ARGS_STRING, .value = &s->masters_text, .minimum = 1,
         .maximum = BOUND_MASTERS * (BOUND_ADDRESS_BYTES + 1), .is_required = true,
         .value_name = "HOST:PORT,...", .help = "addresses of the configuration masters"},
        {.name = "values-dir", .kind = ARGS_STRING, .value = &s->values_dir, .initial = "",
         .maximum = 1024, .value_name = "DIR",
         .help = "existing directory for the value log, such as a hard disk;\n"
                 "records and the WAL stay in --dir"},
        {.name = "zone", .kind = ARGS_STRING, .value = &s->zone, .initial = "",
         .maximum = BOUND_NAME_BYTES, .value_name = "NAME",
         .help = "failure domain: replicas of a chain are placed in different zones"},
        {.name = "host", .kind = ARGS_STRING, .value = &s->host, .initial = "",
         .maximum = BOUND_NAME_BYTES, .value_name = "NAME",
         .help = "name of this machine, the failure domain below the zone;\n"
                 "default: the host in the advertised address"},
        {.name = "weight", .kind = ARGS_STRING, .value = &s->weight_text, .initial = "auto",
         .value_name = "N",
         .help = "share of the data relative to other nodes, 1 to 1000000;\n"
                 "auto: the disk's capacity, scaled to a mean of 100"},
        {.name = "cache", .kind = ARGS_SIZE, .value = &s->cache_bytes, .initial = "64MiB",
         .minimum = 1 << 20, .maximum = 1ull << 40, .help = "memory for the block cache and "
                                                            "recently written records"},
        {.name = "write-buffers", .kind = ARGS_SIZE, .value = &s->write_buffer_bytes,
         .initial = "96MiB", .minimum = 4 << 20, .maximum = 1ull << 40,
         .help = "memory for write buffers (memtables) of all column families"},
        {.name = "pending", .kind = ARGS_SIZE, .value = &s->pending_bytes, .initial = "64MiB",
         .minimum = 4 << 20, .maximum = 1ull << 40,
         .help = "memory for uncommitted writes of all chains"},
        {.name = "reserve", .kind = ARGS_SIZE, .value = &s->reserve_bytes, .initial = "0",
         .maximum = 1ull << 50,
         .help = "free space below which puts are refused (deletes still work);\n"
                 "0: the smaller of 256 MiB and 2 % of the file system;\n"
                 "the node raises it to what its next compaction needs"},
        {.name = "heartbeat", .kind = ARGS_DURATION, .value = &s->heartbeat_us, .initial = "100ms",
         .minimum = 1000, .maximum = 60000000,
         .help = "interval of heartbeats to the leader"},
        {.name = "idle", .kind = ARGS_DURATION, .value = &s->idle_us, .initial = "100ms",
         .minimum = 1000, .maximum = 60000000,
         .help = "keepalive interval between the replicas of an idle chain"},
        {.name = "neighbour", .kind = ARGS_DURATION, .value = &s->neighbour_us, .initial = "400ms",
         .minimum = 10000, .maximum = 60000000,
         .help = "how long a neighbouring replica may fail to answer before it is\n"
                 "reported to the masters"},
        {.name = "upload-idle", .kind = ARGS_DURATION, .value = &s->upload_idle_us,
         .initial = "24h", .minimum = 100000, .maximum = 8760 * HOUR_US,
         .help = "how long an upload may send no chunk before it is dropped"},
        {.name = "purge-grace", .kind = ARGS_DURATION, .value = &s->purge_grace_us,
         .initial = "60s", .maximum = 8760 * HOUR_US,
         .help = "how long the chunks of a replaced object stay after its last download"},
        {.name = "readers", .kind = ARGS_U32, .value = &s->readers, .initial = "2", .minimum = 1,
         .maximum = 64, .help = "threads that read chunks; as many again do erasure coding"},
        {.name = "scrub-rate", .kind = ARGS_STRING, .value = &s->scrub_rate_text,
         .initial = "auto", .value_name = "BYTES",
         .help = "rate limit of the background scrub in bytes per second, reduced\n"
                 "under client load; auto: 10MiB, or what a pass needs to finish in\n"
                 "its period; 0: scrub only on request (catena admin scrub)"},
        {.name = "scrub-every", .kind = ARGS_DURATION, .value = &s->scrub_every_us,
         .initial = "168h", .minimum = 1000000, .maximum = 8760 * HOUR_US,
         .help = "interval between the starts of two background scrubs"},
        {.name = "encrypt-local", .kind = ARGS_BOOL, .value = &s->encrypts_locally,
         .initial = "false",
         .help = "with TLS, also encrypt the connections of this user's processes\n"
                 "on this host; by default they are unencrypted"},
        {.name = "stand-by", .kind = ARGS_BOOL, .value = &s->stands_by, .initial = "true",
         .help = "if the node was drained and removed, wait until a repair needs\n"
                 "its data; false: exit unless one needs it now"},
        {.name = "foreground-single", .kind = ARGS_BOOL, .value = &s->foreground_single,
         .initial = "false",
         .help = "run without a supervisor; after a crash, failover waits for the lease"},
    };
    /* clang-format on */
    _Static_assert(SERVICE_OPTIONS + ARRAY_COUNT(table) <= OPTIONS_MAX, "there is room for all");
    service_options(&kind, &s->own, options);
    memcpy(options + SERVICE_OPTIONS, table, sizeof table);
    return SERVICE_OPTIONS + ARRAY_COUNT(table);
}

static enum args_outcome parse_table(int argc, char *const *argv, struct node_settings *s,
                                     struct text *text)
{
    struct args_option options[OPTIONS_MAX];
    size_t count = fill(s, options);
    const struct args_spec spec = {
        .program = kind.program,
        .summary = "storage node of a Catena cluster",
        .footer = footer,
        .has_config = true,
        .options = options,
        .option_count = count,
    };
    return args_parse(&spec, argc, argv, &s->args, text);
}

static bool split_masters(struct node_settings *s, struct text *text)
{
    const char *at = s->masters_text;
    for (;;) {
        size_t length = strcspn(at, ",");
        if (s->master_count == BOUND_MASTERS) {
            text_append(text, "catena-node: --masters: more than %u addresses", BOUND_MASTERS);
            return false;
        }
        char *address = s->masters[s->master_count];
        if (length > BOUND_ADDRESS_BYTES)
            length = BOUND_ADDRESS_BYTES;
        memcpy(address, at, length);
        address[length] = '\0';
        if (!service_is_address(address)) {
            text_append(text, "catena-node: --masters: \"%s\" is not HOST:PORT", address);
            return false;
        }
        s->master_count++;
        if (at[length] != ',')
            return true;
        at += length + 1;
    }
}

/* As masters judge it: they ignore a node that breaks the rule, and it would wait for ever. */
static bool check_domain(const char *option, const char *name, struct text *text)
{
    bool is_clean = true;
    for (const char *at = name; *at != '\0'; at++)
        is_clean = is_clean && (unsigned char)*at > ' ' && *at != 0x7f;
    if (is_clean && strlen(name) <= BOUND_NAME_BYTES)
        return true;
    text_append(text, "catena-node: --%s: \"%s\" is longer than %u bytes, or has a blank in it",
                option, name, BOUND_NAME_BYTES);
    return false;
}

static bool parse_weight(struct node_settings *s, struct text *text)
{
    s->is_weight_auto = strcmp(s->weight_text, "auto") == 0;
    s->weight = WIRE_WEIGHT_DEFAULT; /* for masters that know no capacities */
    if (s->is_weight_auto)
        return true;
    bool is_number = s->weight_text[strspn(s->weight_text, "0123456789")] == '\0';
    unsigned long weight = is_number ? strtoul(s->weight_text, NULL, 10) : 0;
    s->weight = (uint32_t)weight;
    if (weight >= 1 && weight <= WIRE_WEIGHT_MAX)
        return true;
    text_append(text, "catena-node: --weight: \"%s\" is neither auto nor a number from 1 to %u",
                s->weight_text, WIRE_WEIGHT_MAX);
    return false;
}

static bool parse_scrub_rate(struct node_settings *s, struct text *text)
{
    s->is_scrub_paced = strcmp(s->scrub_rate_text, "auto") == 0;
    s->scrub_rate = 10 << 20;
    if (s->is_scrub_paced ||
        (args_parse_size(s->scrub_rate_text, &s->scrub_rate) && s->scrub_rate <= 1ull << 40))
        return true;
    text_append(text, "catena-node: --scrub-rate: \"%s\" is neither auto nor a size of up to 1TiB",
                s->scrub_rate_text);
    return false;
}

enum args_outcome node_settings_parse(int argc, char *const *argv, struct node_settings *settings,
                                      struct text *text)
{
    *settings = (struct node_settings){.own = {.argc = argc, .argv = argv}};
    enum args_outcome outcome = parse_table(argc, argv, settings, text);
    if (outcome == ARGS_RUN &&
        !(split_masters(settings, text) && check_domain("zone", settings->zone, text) &&
          check_domain("host", settings->host, text) && parse_weight(settings, text) &&
          parse_scrub_rate(settings, text) && service_check(&kind, &settings->own, text)))
        outcome = ARGS_BAD;
    return outcome;
}

bool node_settings_certify(struct node_settings *settings, struct text *text)
{
    return service_certify(&kind, CERTIFICATE_NODE, &settings->own, text);
}

void node_settings_release(struct node_settings *settings)
{
    tls_free(settings->own.tls);
    args_release(&settings->args);
}

void node_settings_reload(const struct node_settings *settings)
{
    struct node_settings running = *settings;
    struct node_settings now;
    struct text text;
    text_init(&text);
    if (node_settings_parse(settings->own.argc, settings->own.argv, &now, &text) == ARGS_RUN) {
        struct args_option before[OPTIONS_MAX];
        struct args_option after[OPTIONS_MAX];
        size_t count = fill(&running, before);
        (void)fill(&now, after);
        service_reload(&settings->own, &now.own, before, after, count);
    } else {
        service_reload_refused(text_cstr(&text));
    }
    node_settings_release(&now);
    text_release(&text);
}

void node_settings_follow(const struct node_settings *settings)
{
    struct node_settings now;
    struct text unused; /* the worker's log says what is wrong */
    if (settings->own.tls == NULL)
        return;
    text_init(&unused);
    if (node_settings_parse(settings->own.argc, settings->own.argv, &now, &unused) == ARGS_RUN)
        (void)tls_reload(settings->own.tls, now.own.tls_use, &unused);
    node_settings_release(&now);
    text_release(&unused);
}
