#include "config_master/io/settings.h"

#include <stdlib.h>
#include <string.h>

#include "base/contract.h"
#include "base/features.h"
#include "wire/transport/address.h"

#define HOUR_US 3600000000ull
#define REPLACE_AFTER_US 300000000ull
#define RETURN_WAIT_US 600000000ull

_Static_assert(FEATURES_KNOWN == 10, "the default of --features-max is what this build knows");

/* clang-format off */
static const char footer[] =
    "New cluster: start each initial master once with --bootstrap, the same --cluster UUID\n"
    "and the same --masters. Additional master: start it with --join and --cluster on an empty\n"
    "directory, then run `catena admin master-add`. Later starts need none of these options.\n"
    "If the current directories of a majority of the masters are lost, start one with --restore\n"
    "on an empty directory, then add others. Only without a backup, use --rebuild.\n"
    "Signals: SIGTERM and SIGINT stop cleanly; SIGHUP reloads log-level, certificate\n"
    "and tls, and reopens the log file.\n"
    "Exit status: 0 stopped cleanly, 1 failed, 2 bad options.";
/* clang-format on */

static const struct service_kind kind = {
    .program = "catena-master",
    .id_help = "id of this master, unique in the cluster",
    .listen_initial = "127.0.0.1:7000",
    .listen_help = "address to listen on",
    .cluster_help = "UUID of the cluster, which the first start needs unless the certificate\n"
                    "names it; a directory of another cluster is refused",
    .ready_help = "write one line to this descriptor when listening\n"
                  "(also written to the file DIR/ready)",
    .connections_max = 16000,
};

static size_t fill_founding(struct master_settings *s, struct args_option *options)
{
    /* clang-format off */
    const struct args_option table[] = {
        {.name = "masters", .kind = ARGS_STRING, .value = &s->masters_text, .initial = "",
         .maximum = BOUND_MASTERS * (BOUND_ADDRESS_BYTES + 12), .value_name = "ID=HOST:PORT,...",
         .help = "with --bootstrap: the initial masters, including this one;\n"
                 "later: the new addresses of masters that have moved"},
        {.name = "bootstrap", .kind = ARGS_BOOL, .value = &s->bootstrap, .initial = "false",
         .help = "create a new cluster if the directory is empty"},
        {.name = "join", .kind = ARGS_BOOL, .value = &s->join, .initial = "false",
         .help = "wait to be added to the cluster if the directory is empty"},
        {.name = "restore", .kind = ARGS_STRING, .value = &s->restore, .initial = "",
         .maximum = 4096, .value_name = "FILE",
         .help = "if the directory is empty, replace lost masters from this backup\n"
                 "(catena admin backup) and the state of the nodes"},
        {.name = "rebuild", .kind = ARGS_BOOL, .value = &s->rebuild, .initial = "false",
         .help = "replace lost or rolled-back masters from the nodes, without a backup;\n"
                 "S3 stays closed until catena admin restore-confirm"},
        {.name = "without", .kind = ARGS_STRING, .value = &s->without_text, .initial = "",
         .maximum = 8192, .value_name = "NODE,...",
         .help = "with --restore or --rebuild: do not wait for these nodes, which are lost"},
    };
    /* clang-format on */
    memcpy(options, table, sizeof table);
    return ARRAY_COUNT(table);
}

static struct args_option duration(const char *name, uint64_t *value, const char *initial,
                                   const char *help)
{
    return (struct args_option){.name = name,
                                .kind = ARGS_DURATION,
                                .value = value,
                                .initial = initial,
                                .minimum = 1000,
                                .maximum = HOUR_US,
                                .help = help};
}

static size_t fill_times(struct master_settings *s, struct args_option *options)
{
    size_t count = 0;
    options[count++] =
        duration("heartbeat", &s->heartbeat_us, "100ms",
                 "expected heartbeat interval of the nodes (set it on each node too)");
    options[count++] = duration("silence", &s->silence_us, "400ms",
                                "heartbeat timeout, after which a node's chains fail over; up to\n"
                                "five times longer for a node whose recent heartbeats were late");
    options[count++] = duration("last-copies", &s->last_copies_us, "5s",
                                "how long missed heartbeats are tolerated before a chain is\n"
                                "reduced to one replica");
    options[count++] = duration("lease", &s->lease_us, "1s",
                                "how long a node may serve reads without hearing from a master");
    options[count++] = duration("election-min", &s->election_min_us, "300ms",
                                "minimum Raft election timeout; must be shorter than the lease");
    options[count++] =
        duration("election-max", &s->election_max_us, "600ms", "maximum Raft election timeout");
    options[count++] = duration("raft-heartbeat", &s->raft_heartbeat_us, "60ms",
                                "interval of the leader's heartbeats to the other masters");
    options[count++] = duration("restart-grace", &s->restart_grace_us, "500ms",
                                "how long to wait for more replicas before a chain that is down\n"
                                "starts again");
    options[count++] = duration("readmit-min", &s->readmit_min_us, "500ms",
                                "delay before a failed node that has returned is resynced;\n"
                                "it doubles with each failure");
    options[count++] = duration("readmit-max", &s->readmit_max_us, "60s",
                                "maximum delay before a returning node is resynced");
    options[count++] =
        duration("settle", &s->settle_us, "5s",
                 "how long the cluster must be healthy and quiet before rebalancing\n"
                 "(admin set rebalance) and role balancing (admin set rebalance-roles)");
    options[count++] = (struct args_option){
        .name = "features-settle",
        .kind = ARGS_DURATION,
        .value = &s->features_settle_us,
        .initial = "1h",
        .minimum = 0,
        .maximum = 30 * 24 * HOUR_US,
        .help = "delay between the upgrade of the last server and the new feature\n"
                "level; until then each server can be rolled back"};
    options[count++] = (struct args_option){
        .name = "features-max",
        .kind = ARGS_U32,
        .value = &s->features_max,
        .initial = "10",
        .maximum = 1000,
        .value_name = "LEVEL",
        .help = "highest feature level that the cluster may enable; the lowest value\n"
                "among the masters applies (0: the formats of the first release)"};
    options[count++] =
        (struct args_option){.name = "drift-ppm",
                             .kind = ARGS_U32,
                             .value = &s->drift_ppm,
                             .initial = "1000",
                             .maximum = 100000,
                             .help = "clock drift that leases allow for, in parts per million"};
    options[count++] =
        (struct args_option){.name = "joins-per-node",
                             .kind = ARGS_U32,
                             .value = &s->joins_per_node,
                             .initial = "4",
                             .minimum = 1,
                             .maximum = 65536,
                             .help = "maximum concurrent full resyncs to or from one node; "
                                     "as many returning replicas can catch up besides"};
    options[count++] = (struct args_option){.name = "snapshot-entries",
                                            .kind = ARGS_U32,
                                            .value = &s->snapshot_entries,
                                            .initial = "10000",
                                            .minimum = 16,
                                            .maximum = 10000000,
                                            .help = "Raft log entries between two snapshots"};
    return count;
}

enum { OPTIONS_MAX = 40 };

static size_t fill(struct master_settings *s, struct args_option options[OPTIONS_MAX])
{
    service_options(&kind, &s->own, options);
    size_t count = fill_founding(s, options + SERVICE_OPTIONS) + SERVICE_OPTIONS;
    count += fill_times(s, options + count);
    PRE(count <= OPTIONS_MAX);
    return count;
}

static enum args_outcome parse_table(int argc, char *const *argv, struct master_settings *s,
                                     struct text *text)
{
    struct args_option options[OPTIONS_MAX];
    size_t count = fill(s, options);
    const struct args_spec spec = {
        .program = kind.program,
        .summary = "configuration master of a Catena cluster",
        .footer = footer,
        .has_config = true,
        .options = options,
        .option_count = count,
    };
    return args_parse(&spec, argc, argv, &s->args, text);
}

/* One "3=host:port" of --masters, already cut out. */
static bool add_founder(struct raft_configuration *founders, char *entry)
{
    char *equals = strchr(entry, '=');
    if (equals == NULL)
        return false;
    *equals = '\0';
    uint64_t id = 0;
    const char *address = equals + 1;
    if (!args_parse_u64(entry, &id) || id == 0 || id > 1000000 || !service_is_address(address) ||
        strlen(address) > BOUND_ADDRESS_BYTES)
        return false;
    /* Ascending: every founder writes the same configuration. */
    uint32_t at = founders->count;
    while (at > 0 && founders->servers[at - 1].id >= id) {
        if (founders->servers[at - 1].id == id)
            return false;
        founders->servers[at] = founders->servers[at - 1];
        at--;
    }
    founders->servers[at] = (struct raft_server){.id = (uint32_t)id};
    memcpy(founders->servers[at].address, address, strlen(address) + 1);
    founders->count++;
    return true;
}

bool master_settings_split(const char *at, struct raft_configuration *masters, struct text *text)
{
    while (*at != '\0') {
        char entry[BOUND_ADDRESS_BYTES + 16];
        size_t length = strcspn(at, ",");
        if (masters->count == BOUND_MASTERS) {
            text_append(text, "catena-master: --masters: more than %u masters", BOUND_MASTERS);
            return false;
        }
        bool fits = length < sizeof entry;
        memcpy(entry, at, fits ? length : 0);
        entry[fits ? length : 0] = '\0';
        if (!fits || !add_founder(masters, entry)) {
            text_append(text,
                        "catena-master: --masters: \"%.*s\" is not ID=HOST:PORT with a unique id",
                        (int)length, at);
            return false;
        }
        at += length;
        if (*at == ',')
            at++;
    }
    return true;
}

static bool split_without(struct master_settings *s, struct text *text)
{
    const char *at = s->without_text;
    while (*at != '\0') {
        char entry[16];
        uint64_t node = 0;
        size_t length = strcspn(at, ",");
        text_format(entry, sizeof entry, "%.*s", (int)length, at);
        if (length >= sizeof entry || !args_parse_u64(entry, &node) || node == 0 ||
            node > UINT32_MAX || s->without_count == BOUND_NODES) {
            text_append(text, "catena-master: --without: \"%.*s\" is not the id of a node",
                        (int)length, at);
            return false;
        }
        s->without[s->without_count++] = (uint32_t)node;
        at += length;
        if (*at == ',')
            at++;
    }
    return true;
}

static bool check_founding(const struct master_settings *s, struct text *text)
{
    bool has_self = raft_configuration_find(&s->founders, s->own.id) != NULL;
    const char *why = NULL;
    bool restores = s->restore[0] != '\0' || s->rebuild;
    if (s->rebuild && (s->bootstrap || s->join || s->restore[0] != '\0'))
        why = "--rebuild excludes --bootstrap, --join and --restore";
    else if (s->bootstrap + s->join + restores > 1)
        why = "--bootstrap, --join and --restore exclude each other";
    else if (s->without_count > 0 && !restores)
        why = "--without needs --restore or --rebuild";
    else if (restores && s->founders.count > 0 && !has_self)
        why = "--masters does not name this master's --id";
    else if (restores && s->founders.count == 0 && s->own.advertise[0] == '\0' &&
             address_is_any(s->own.listen))
        why = s->rebuild
                  ? "--rebuild needs --advertise: the address at which others reach this master"
                  : "--restore needs --advertise: the address at which others reach this master";
    else if ((s->bootstrap || s->join) && s->own.cluster_text[0] == '\0' &&
             s->own.certificate[0] == '\0')
        why = "--bootstrap and --join need --cluster UUID";
    else if (s->bootstrap && s->founders.count == 0)
        why = "--bootstrap needs --masters with the initial masters";
    else if (s->bootstrap && !has_self)
        why = "--masters does not name this master's --id";
    if (why != NULL)
        text_append(text, "catena-master: %s", why);
    return why == NULL;
}

static bool check_times(const struct master_settings *s, struct text *text)
{
    const char *why = NULL;
    struct cm_options options;
    master_settings_cm(s, &options);
    options.cluster.bytes[0] = 1; /* not known yet */
    (void)cm_options_check(&options, &why);
    if (why == NULL && s->election_max_us < s->election_min_us)
        why = "--election-max is below --election-min";
    if (why == NULL && s->election_max_us >= s->lease_us)
        why = "--election-max must be shorter than --lease, or a leader change stops reads and "
              "writes";
    if (why == NULL && s->raft_heartbeat_us * 3 > s->election_min_us)
        why = "--election-min must be at least three times --raft-heartbeat";
    if (why != NULL)
        text_append(text, "catena-master: %s", why);
    return why == NULL;
}

static bool derive(struct master_settings *s, struct text *text)
{
    if (!service_check(&kind, &s->own, text))
        return false;
    if (s->own.cluster_text[0] != '\0' && uuid_is_zero(&s->own.cluster)) {
        text_append(text, "catena-master: --cluster: \"%s\" is not a UUID", s->own.cluster_text);
        return false;
    }
    return master_settings_split(s->masters_text, &s->founders, text) && split_without(s, text) &&
           check_founding(s, text) && check_times(s, text);
}

enum args_outcome master_settings_parse(int argc, char *const *argv,
                                        struct master_settings *settings, struct text *text)
{
    *settings = (struct master_settings){.own = {.argc = argc, .argv = argv}};
    enum args_outcome outcome = parse_table(argc, argv, settings, text);
    if (outcome == ARGS_RUN && !derive(settings, text))
        outcome = ARGS_BAD;
    return outcome;
}

void master_settings_reload(const struct master_settings *settings)
{
    struct master_settings running = *settings;
    struct master_settings now;
    struct text text;
    text_init(&text);
    if (master_settings_parse(settings->own.argc, settings->own.argv, &now, &text) == ARGS_RUN) {
        struct args_option before[OPTIONS_MAX];
        struct args_option after[OPTIONS_MAX];
        size_t count = fill(&running, before);
        (void)fill(&now, after);
        service_reload(&settings->own, &now.own, before, after, count);
    } else {
        service_reload_refused(text_cstr(&text));
    }
    master_settings_release(&now);
    text_release(&text);
}

bool master_settings_certify(struct master_settings *settings, struct text *text)
{
    return service_certify(&kind, CERTIFICATE_MASTER, &settings->own, text);
}

void master_settings_release(struct master_settings *settings)
{
    tls_free(settings->own.tls);
    args_release(&settings->args);
}

void master_settings_cm(const struct master_settings *settings, struct cm_options *ret_options)
{
    *ret_options = (struct cm_options){
        .id = settings->own.id,
        .cluster = settings->own.cluster,
        .heartbeat_us = settings->heartbeat_us,
        .silence_us = settings->silence_us,
        .last_copies_us = settings->last_copies_us,
        .lease_us = settings->lease_us,
        .election_min_us = settings->election_min_us,
        .drift_ppm = settings->drift_ppm,
        .restart_grace_us = settings->restart_grace_us,
        .replace_after_us = REPLACE_AFTER_US,
        .return_wait_us = RETURN_WAIT_US,
        .readmit_min_us = settings->readmit_min_us,
        .readmit_max_us = settings->readmit_max_us,
        .settle_us = settings->settle_us,
        .features_settle_us = settings->features_settle_us,
        .joins_per_node_max = settings->joins_per_node,
    };
}

void master_settings_raft(const struct master_settings *settings, struct raft_options *ret_options)
{
    *ret_options = (struct raft_options){
        .id = settings->own.id,
        .election_min_us = settings->election_min_us,
        .election_max_us = settings->election_max_us,
        .heartbeat_us = settings->raft_heartbeat_us,
        .append_entries_max = 256,
        .append_bytes_max = RAFT_APPEND_BYTES_MAX,
        .append_inflight_max = 16,
        .snapshot_chunk_bytes = 262144,
        .snapshot_after_entries = settings->snapshot_entries,
    };
}
