#include "tools/catena/server/settings.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/daemon/args.h"
#include "base/daemon/log.h"
#include "base/system/typed_file.h"
#include "tools/catena/common/similar.h"
#include "tools/catena/peers/peers.h"
#include "tools/catena/server/directory_list.h"

const struct cli_option server_options[SERVER_OPTIONS] = {
    {"s3-listen", 0, "HOST:PORT",
     "address for S3 clients, or off; :PORT means all addresses (default :8333)"},
    {"root-key", 0, "ID", "access key that owns all buckets (default admin)"},
    {"root-secret-file", 0, "FILE",
     "secret of the root key, 8 to 128 characters; default: generated, and printed once"},
    {"buckets", 0, "NAME,...", "buckets to create: NAME, NAME:versioning or NAME:object-lock"},
    {"access-keys-file", 0, "FILE", "more access keys, one `ID SECRET BUCKET:RIGHT,...` per line"},
    {"sts-roles", 0, "FILE", "OpenID Connect providers, and the roles that their users may assume"},
    {"peers", 0, "HOST,...", "hosts of the cluster; default: only this one"},
    {"cluster-secret-file", 0, "FILE",
     "secret that all hosts of the cluster share, at least 16 characters"},
    {"cluster-port", 0, "PORT",
     "port of the master; hosts join at the next one, and nodes use those after it (default 7000)"},
    {"advertise", 0, "HOST",
     "name or address at which other hosts reach this one; default: detected"},
    {"host", 0, "NAME", "name of this host as a failure domain"},
    {"zone", 0, "NAME", "failure domain above the host, such as a rack"},
    {"chains", 0, "NUMBER", "chains of a new cluster; default: 16 per disk, from 64 to 256"},
    {"replicas", 0, "NUMBER",
     "replicas of a new cluster; default: up to 3, as the hardware allows"},
    {"admin-listen", 0, "HOST:PORT",
     "the gateway's console and metrics, or off (default 127.0.0.1:8334)"},
    {"health-listen", 0, "HOST:PORT",
     "health checks and the server's metrics, or off (default 127.0.0.1:8335)"},
    {"metrics-listen", 0, "HOST:PORT",
     "metrics of the master; the nodes use the following ports (default off)"},
    {"log-level", 0, "LEVEL",
     "error, warning, info or debug; does not apply to the gateway (default info)"},
    {"stop-timeout", 0, "TIME", "how long a graceful shutdown may take (default 25s)"},
    {"allow-same-disk", 0, NULL, "accept new directories that share a disk, for tests"},
    {"values-dirs", 0, "DIR,...",
     "for each DIR on an SSD, in the same order, a directory on a hard disk for its values"},
    {"restore", 0, "FILE", "restore lost masters from this backup; in a cluster, on one host only"},
    {"rebuild-masters", 0, NULL,
     "replace lost or rolled-back masters from the nodes, without a backup"},
    {"join", 0, "HOST:PORT,...", "masters of a cluster that was set up by hand or by catena up"},
    {"join-authority", 0, "FILE", "certificate authority (authority.pem) of the cluster in --join"},
    {"master-option", 0, "NAME=VALUE", "an option of catena-master; may be repeated"},
    {"node-option", 0, "NAME=VALUE", "an option of catena-node; may be repeated"},
    {"gateway-option", 0, "NAME=VALUE", "an option of catena-gateway; may be repeated"},
};

static const char *const defaults[SERVER_OPTIONS] = {
    [SERVER_S3_LISTEN] = ":8333",
    [SERVER_CLUSTER_PORT] = "7000",
    [SERVER_ADMIN_LISTEN] = "127.0.0.1:8334",
    [SERVER_HEALTH_LISTEN] = "127.0.0.1:8335",
    [SERVER_METRICS_LISTEN] = "off",
    [SERVER_LOG_LEVEL] = "info",
    [SERVER_STOP_TIMEOUT] = "25s",
    [SERVER_ALLOW_SAME_DISK] = "false",
    [SERVER_REBUILD_MASTERS] = "false",
};

enum { VARIABLE_SIZE = 64 };

/* ---- sources ---- */

/* Other users can read a command line, so the option of a secret names a file. */
static bool is_secret(enum server_option option)
{
    return strstr(server_options[option].name, "-file") != NULL;
}

static const char *variable_of(enum server_option option, char variable[VARIABLE_SIZE])
{
    const char *name = server_options[option].name;
    size_t length = strlen(name) - (is_secret(option) ? strlen("-file") : 0);
    text_format(variable, VARIABLE_SIZE, "CATENA_%.*s%s", (int)length, name,
                option >= SERVER_MASTER_OPTION ? "S" : "");
    for (char *at = variable; *at != '\0'; at++)
        *at = (char)(*at == '-' ? '_' : toupper((unsigned char)*at));
    return variable;
}

/* Kubernetes sets these for each Service of the namespace. One named catena-cluster even yields
 * CATENA_CLUSTER_PORT=tcp://ADDRESS:PORT. */
static bool is_service_link(const char *name, const char *value)
{
    return fnmatch("*_SERVICE_HOST", name, 0) == 0 || fnmatch("*_SERVICE_PORT*", name, 0) == 0 ||
           fnmatch("*_PORT_[0-9]*_*", name, 0) == 0 ||
           (fnmatch("*_PORT", name, 0) == 0 && strstr(value, "://") != NULL);
}

static const char *get_variable(const char *name)
{
    const char *value = getenv(name);
    return value == NULL || value[0] == '\0' || is_service_link(name, value) ? NULL : value;
}

/* The value may be a secret, so it is not logged. */
static void warn_if_unknown(const char *name, const struct words *known)
{
    char quoted[2 * VARIABLE_SIZE];
    const char *nearest = "none";
    unsigned least = SIMILAR_FAR;
    for (size_t i = 0; i < known->count; i++) {
        unsigned distance = similar_distance(strchr(name, '_'), strchr(known->items[i], '_'));
        if (strcmp(name, known->items[i]) == 0)
            return;
        if (distance < least) {
            least = distance;
            nearest = known->items[i];
        }
    }
    log_warning("unknown_variable", "name=%s similar=%s",
                log_quote(slice_of_text(name), quoted, sizeof quoted), nearest);
}

static void warn_about_variables(void)
{
    char name[VARIABLE_SIZE];
    struct words known = {0};
    words_split(&known, "CATENA_DIRS CATENA_DIRS_FILE CATENA_SERVER CATENA_FENCE CATENA_IMAGE",
                " ");
    for (enum server_option option = 0; option < SERVER_OPTIONS; option++) {
        words_add(&known, "%s", variable_of(option, name));
        words_add(&known, "%s_FILE", name);
    }
    for (char **entry = environ; *entry != NULL; entry++) {
        char *given = cli_format("%.*s", (int)strcspn(*entry, "="), *entry);
        if (fnmatch("CATENA_*", given, 0) == 0 && get_variable(given) != NULL)
            warn_if_unknown(given, &known);
        free(given);
    }
    words_release(&known);
}

/* Hosts compare the cluster secret byte for byte with those of older releases, so it is cleaned
 * later (base/tls/shared_key.h). */
static bool is_literal(const char *variable)
{
    return strcmp(variable, "CATENA_CLUSTER_SECRET") == 0;
}

static char *value_of_variable(const char *variable, const char *value)
{
    if (is_literal(variable))
        return cli_format("%s", value);
    struct buf *text = typed_clean(slice_of_text(value));
    while (text->length > 0 && text->data[text->length - 1] == '\n')
        text->data[--text->length] = '\0';
    const char *start = (const char *)text->data + strspn((const char *)text->data, "\n");
    char *clean = *start == '\0' ? NULL : cli_format("%s", start);
    buf_unref(text);
    return clean;
}

static bool read_file(const char *variable, const char *path, bool is_private, char **ret_value,
                      struct text *error)
{
    enum typed_file_kind kind = is_private ? TYPED_FILE_SECRET : TYPED_FILE_ANY;
    struct buf *file = is_literal(variable) ? typed_file_read_literal(path, error)
                                            : typed_file_read(path, kind, error);
    if (file == NULL)
        return false;
    struct slice value = is_literal(variable) ? buf_slice(file) : typed_trim(buf_slice(file));
    *ret_value = cli_format("%.*s", (int)value.length, (const char *)value.data);
    buf_unref(file);
    return true;
}

static bool read_environment(const char *variable, bool is_private, char **ret_value,
                             struct text *error)
{
    char file_variable[VARIABLE_SIZE];
    const char *value = get_variable(variable);
    const char *path = get_variable(text_format(file_variable, VARIABLE_SIZE, "%s_FILE", variable));
    if (value != NULL && path != NULL)
        return fail_because(error, "%s and %s are both set: unset one", variable, file_variable);
    if (value != NULL)
        *ret_value = value_of_variable(variable, value);
    return path == NULL || read_file(variable, path, is_private, ret_value, error);
}

static bool read_value(const struct cli *cli, enum server_option option, char **value,
                       struct text *error)
{
    char variable[VARIABLE_SIZE];
    const char *given = cli->values[option];
    bool is_read = true;
    variable_of(option, variable);
    /* Daemon options from the command line add to those from the environment. */
    if (given == NULL || option >= SERVER_MASTER_OPTION)
        is_read = read_environment(variable, is_secret(option), value, error);
    else if (is_secret(option))
        is_read = read_file(variable, given, true, value, error);
    else if (server_options[option].value == NULL)
        *value = cli_format("true");
    else if (given[0] != '\0')
        *value = cli_format("%s", given);
    if (*value == NULL && defaults[option] != NULL)
        *value = cli_format("%s", defaults[option]);
    if (is_secret(option))
        (void)unsetenv(variable);
    return is_read;
}

/* ---- values ---- */

static bool refuse(const struct server_settings *settings, enum server_option option,
                   const char *required, struct text *error)
{
    char variable[VARIABLE_SIZE];
    return fail_because(error, "--%s (%s) is \"%s\": %s is required", server_options[option].name,
                        variable_of(option, variable), settings->values[option], required);
}

static bool parse_number(const struct server_settings *settings, enum server_option option,
                         uint32_t maximum, uint32_t *ret_number, struct text *error)
{
    char required[64];
    uint64_t number = 0;
    const char *value = settings->values[option];
    if (value != NULL && (!cli_parse_u64(value, maximum, &number) || number == 0))
        return refuse(settings, option,
                      text_format(required, sizeof required, "a number from 1 to %u", maximum),
                      error);
    *ret_number = (uint32_t)number;
    return true;
}

static bool parse_address(struct server_settings *settings, enum server_option option,
                          uint32_t port_max, uint32_t *ret_port, struct text *error)
{
    uint64_t port = 0;
    const char *colon = strrchr(settings->values[option], ':');
    if (strcmp(settings->values[option], "off") == 0) {
        free(settings->values[option]);
        settings->values[option] = NULL;
    } else if (colon == NULL || !cli_parse_u64(colon + 1, port_max, &port)) {
        return refuse(settings, option, "HOST:PORT, :PORT or off", error);
    }
    *ret_port = (uint32_t)port;
    return true;
}

static bool parse_values(struct server_settings *settings, struct text *error)
{
    char *const *values = settings->values;
    uint32_t first_port_max = UINT16_MAX - PEERS_PORT_NODES - (uint32_t)settings->directories.count;
    uint32_t port = 0;
    enum log_level level = LOG_LEVEL_INFO;
    if (!log_level_parse(values[SERVER_LOG_LEVEL], &level))
        return refuse(settings, SERVER_LOG_LEVEL, "error, warning, info or debug", error);
    log_set_level(level);
    if (!cli_parse_duration_ms(values[SERVER_STOP_TIMEOUT], &settings->stop_timeout_ms))
        return refuse(settings, SERVER_STOP_TIMEOUT, "a time such as 25s or 2m", error);
    if (!args_parse_bool(values[SERVER_ALLOW_SAME_DISK], &settings->allows_same_disk))
        return refuse(settings, SERVER_ALLOW_SAME_DISK, "true or false", error);
    if (!args_parse_bool(values[SERVER_REBUILD_MASTERS], &settings->wants_rebuild))
        return refuse(settings, SERVER_REBUILD_MASTERS, "true or false", error);
    if (settings->wants_rebuild && values[SERVER_RESTORE] != NULL)
        return fail_because(error, "--restore and --rebuild-masters exclude each other: prefer "
                                   "--restore if you have a recent backup");
    if ((values[SERVER_JOIN] == NULL) != (values[SERVER_JOIN_AUTHORITY] == NULL))
        return fail_because(error, "--join and --join-authority need each other: name the masters "
                                   "of the cluster, and its authority.pem");
    return parse_address(settings, SERVER_S3_LISTEN, UINT16_MAX, &port, error) &&
           parse_address(settings, SERVER_ADMIN_LISTEN, UINT16_MAX, &port, error) &&
           parse_address(settings, SERVER_HEALTH_LISTEN, UINT16_MAX, &port, error) &&
           parse_address(settings, SERVER_METRICS_LISTEN, first_port_max, &settings->metrics_port,
                         error) &&
           parse_number(settings, SERVER_CLUSTER_PORT, first_port_max, &settings->cluster_port,
                        error) &&
           parse_number(settings, SERVER_CHAINS, CLI_CHAINS_MAX, &settings->chains, error) &&
           parse_number(settings, SERVER_REPLICAS, CLI_REPLICAS_MAX, &settings->replicas, error);
}

static bool add_daemon_option(struct server_settings *settings, enum local_role role,
                              const char *text, struct text *error)
{
    static const char *const managed[] = {"id",       "dir",          "values-dir",  "cluster",
                                          "listen",   "advertise",    "masters",     "join",
                                          "restore",  "bootstrap",    "certificate", "tls",
                                          "ready-fd", "admin-listen", "rebuild"};
    text += strspn(text, "-");
    size_t length = strcspn(text, "=");
    if (role == LOCAL_NODE && strncmp(text, "values-dir=", strlen("values-dir=")) == 0)
        return fail_because(error, "--node-option values-dir: catena server manages this option "
                                   "itself; use --values-dirs");
    for (size_t i = 0; i < sizeof managed / sizeof managed[0]; i++)
        if (strlen(managed[i]) == length && strncmp(managed[i], text, length) == 0)
            return fail_because(error, "--%s-option %s: catena server manages this option itself",
                                local_role_name(role), managed[i]);
    words_add(&settings->daemon_options[role], "--%s", text);
    return true;
}

static bool read_daemon_options(const struct cli *cli, struct server_settings *settings,
                                enum local_role role, struct text *error)
{
    unsigned option = SERVER_MASTER_OPTION + (unsigned)role;
    struct words given = {0};
    bool is_valid = true;
    words_split(&given, settings->values[option], " \t\r\n");
    for (size_t i = 0; i < cli->given_count; i++)
        if (cli->given[i].option == &server_options[option])
            words_add(&given, "%s", cli->given[i].value);
    for (size_t i = 0; i < given.count && is_valid; i++)
        is_valid = add_daemon_option(settings, role, given.items[i], error);
    words_release(&given);
    return is_valid;
}

static bool read_directories(const struct cli *cli, struct server_settings *settings,
                             struct text *error)
{
    struct words *directories = &settings->directories;
    struct words *values = &settings->values_directories;
    char *list = NULL;
    for (int i = 0; i < cli->operand_count; i++)
        if (!directory_list_add_operand(directories, cli->operands[i], error))
            return false;
    if (directories->count == 0 && !read_environment("CATENA_DIRS", false, &list, error))
        return false;
    bool is_valid = directory_list_add(directories, list, error) &&
                    directory_list_add(values, settings->values[SERVER_VALUES_DIRS], error);
    free(list);
    if (is_valid && directories->count == 0)
        return fail_because(error, "a data directory is required: catena server DIR...");
    if (is_valid && values->count != 0 && values->count != directories->count)
        return fail_because(error,
                            "--values-dirs (CATENA_VALUES_DIRS) names %zu directories for %zu data "
                            "directories: name one for each. To keep values in a data directory, "
                            "name it again",
                            values->count, directories->count);
    return is_valid;
}

bool server_settings_read(const struct cli *cli, struct server_settings *settings,
                          struct text *error)
{
    char **values = settings->values;
    *settings = (struct server_settings){0};
    warn_about_variables(); /* first, because a misspelled one may explain an error */
    for (enum server_option option = 0; option < SERVER_OPTIONS; option++)
        if (!read_value(cli, option, &values[option], error))
            return false;
    if (values[SERVER_STS_ROLES] != NULL)
        words_add(&settings->daemon_options[LOCAL_GATEWAY], "--sts-roles=%s",
                  values[SERVER_STS_ROLES]);
    for (enum local_role role = LOCAL_MASTER; role <= LOCAL_GATEWAY; role++)
        if (!read_daemon_options(cli, settings, role, error))
            return false;
    return read_directories(cli, settings, error) && parse_values(settings, error) &&
           declared_parse_root(&settings->declared, values[SERVER_ROOT_KEY],
                               values[SERVER_ROOT_SECRET], error) &&
           declared_parse_keys(&settings->declared, values[SERVER_ACCESS_KEYS], error) &&
           declared_parse_buckets(&settings->declared, values[SERVER_BUCKETS], error);
}

void server_settings_release(struct server_settings *settings)
{
    for (size_t i = 0; i < SERVER_OPTIONS; i++)
        free(settings->values[i]);
    for (size_t i = 0; i <= LOCAL_GATEWAY; i++)
        words_release(&settings->daemon_options[i]);
    words_release(&settings->directories);
    words_release(&settings->values_directories);
    declared_release(&settings->declared);
}
