/* cert: the authority of a cluster and the certificates of its processes. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/grants.h"
#include "base/system/file.h"
#include "base/system/home.h"
#include "base/system/host.h"
#include "base/tls/issue.h"
#include "tools/catena/cert/cert_replace.h"
#include "tools/catena/cert/cert_revoke.h"
#include "tools/catena/common/commands.h"
#include "tools/catena/common/operation.h"
#include "tools/catena/local_cluster/local_certificates.h"
#include "tools/shared/json.h"

enum { CERT_AUTHORITY, CERT_CLUSTER, CERT_DAYS, CERT_DIR, CERT_GRANT, CERT_TRUST };
enum { DAY_S = 86400, DAYS_DEFAULT = 1825, DAYS_MAX = 36500, PATH_BYTES = 4096 };

static const struct cli_option options[] = {
    {"authority", 0, "FILE",
     "issue, renew, replace-authority: the authority's file (default: authority.pem, or that of "
     "catena up)"},
    {"cluster", 0, "UUID",
     "authority: UUID of the cluster; default: the cluster at CATENA_MASTERS, or a new UUID"},
    {"days", 0, "NUMBER", "issue, renew: validity in days (default 1825)"},
    {"dir", 0, "DIR", "issue: output directory (default: the current one)"},
    {"grant", 0, "BUCKET:RIGHT[,...]",
     "issue, renew: restrict a client to reading, writing or owning these buckets, like an access "
     "key; default: owner of all buckets"},
    {"trust", 0, "FILE",
     "issue, renew, replace-authority: also trust this authority, while one replaces the other"},
    {"yes", 0, NULL,
     "revoke: do not ask before revoking a certificate that a server uses\n"
     "replace-authority: with finish, lock out whoever is not ready"},
};

static int64_t now_s(void)
{
    return (int64_t)time(NULL);
}

/* With a private key: only its user reads it. Whoever owned a file that is replaced owns the new
 * one. */
static void write_file(const struct cli *cli, const char *path, struct text *pem)
{
    struct stat former;
    bool was_there = stat(path, &former) == 0;
    local_write_pem(cli, path, pem);
    if (was_there && former.st_uid != geteuid() && lchown(path, former.st_uid, former.st_gid) != 0)
        cli_fatal(cli, CLI_FAILED, "%s is new, but its owner is not the former one: %s", path,
                  strerror(errno));
}

static enum cli_exit must_be_new(const struct cli *cli, const char *path, const char *advice)
{
    struct stat there;
    if (lstat(path, &there) != 0)
        return CLI_OK;
    return cli_error(cli, CLI_CONDITION, "%s exists already and was not changed (%s)", path,
                     advice);
}

/* Of the cluster that this user's `catena up` made, if the masters are its; else NULL. */
static const char *known_authority(const struct cli *cli, char path[HOME_PATH_SIZE])
{
    return cli->masters == NULL ? NULL : home_authority(cli->masters, path);
}

/* ---- one line, or one object, for each file ---- */

static void print_certificate(struct json *json, const char *path,
                              const struct certificate *certificate)
{
    char who[CERTIFICATE_NAME_SIZE];
    char when[32];
    char serial[CERTIFICATE_SERIAL_SIZE];
    struct slice grants = buf_slice(certificate->grants);
    bool is_authority = certificate->name.role == CERTIFICATE_AUTHORITY;
    certificate_time_format(certificate->ends_s, when);
    if (json == NULL) {
        (void)printf("%s: %s, ", path, certificate_name_format(&certificate->name, who));
        if (is_authority) {
            (void)printf("no expiry\n");
            return;
        }
        (void)printf("%s %s, serial %s",
                     certificate->ends_s <= now_s() ? "EXPIRED on" : "valid until", when,
                     certificate_serial_format(certificate->name.serial, serial));
        if (certificate->grants != NULL)
            (void)printf(", grants %.*s", (int)grants.length, (const char *)grants.data);
        (void)printf("\n");
        return;
    }
    json_object(json, NULL);
    json_text(json, "file", path);
    json_text(json, "cluster", uuid_format(&certificate->name.cluster, who));
    json_text(json, "role", certificate_role_name(certificate->name.role));
    json_number(json, "number", certificate->name.number);
    json_number(json, "from_s", (uint64_t)certificate->begins_s);
    json_number(json, "until_s", (uint64_t)certificate->ends_s);
    json_text(json, "serial", certificate_serial_format(certificate->name.serial, serial));
    if (certificate->grants != NULL)
        json_bytes(json, "grants", grants.data, grants.length);
    json_end(json);
}

static enum cli_exit show(const struct cli *cli, char **paths, int count)
{
    struct json json;
    enum cli_exit exit = CLI_OK;
    cli_list_begin(cli, &json, NULL, "certificates");
    for (int i = 0; i < count; i++) {
        struct text error;
        text_init(&error);
        struct certificate *certificate = certificate_read(paths[i], &error);
        if (certificate == NULL) {
            exit = cli_error(cli, CLI_FAILED, "%s", text_cstr(&error));
            text_release(&error);
            continue;
        }
        print_certificate(cli->is_json ? &json : NULL, paths[i], certificate);
        if (certificate->ends_s <= now_s())
            exit = CLI_FAILED;
        certificate_free(certificate);
    }
    if (cli->is_json)
        json_finish(&json);
    return exit;
}

static void tell(const struct cli *cli, char *path)
{
    if (!cli->is_quiet)
        cli_check(cli, show(cli, &path, 1));
}

/* ---- authority ---- */

static void choose_cluster(struct cli *cli, struct uuid *ret_cluster, bool *ret_is_new)
{
    const char *wanted = cli->values[CERT_CLUSTER];
    *ret_is_new = false;
    if (wanted != NULL) {
        if (!uuid_parse(wanted, ret_cluster) || uuid_is_zero(ret_cluster))
            cli_usage(cli, "--cluster %s: a UUID is required", wanted);
        return;
    }
    if (cli->masters == NULL || cli->masters[0] == '\0') {
        *ret_cluster = uuid_random();
        *ret_is_new = true;
        return;
    }
    struct catena_cluster *cluster = NULL;
    cli_open(cli);
    cli_require(cli, catena_cluster_get(cli->client, &cluster),
                "cannot ask the cluster for its UUID");
    bool is_known = uuid_parse(cluster->cluster, ret_cluster);
    catena_cluster_free(cluster);
    if (!is_known)
        cli_fatal(cli, CLI_FAILED, "the cluster has no UUID yet");
}

static void run_authority(struct cli *cli)
{
    char *path = cli->operand_count > 1 ? cli->operands[1] : "authority.pem";
    struct uuid cluster;
    struct text pem;
    struct text error;
    bool is_new;
    char known[HOME_PATH_SIZE];
    if (cli->operand_count > 2)
        cli_usage(cli, "cert authority: one file is required");
    if (cli->values[CERT_CLUSTER] == NULL && known_authority(cli, known) != NULL)
        cli_fatal(cli, CLI_CONDITION,
                  "the cluster of these masters has an authority, which catena cert issue "
                  "finds: %s (for another one: --cluster UUID)",
                  known);
    cli_check(cli,
              must_be_new(cli, path, "a new authority would require new certificates everywhere"));
    choose_cluster(cli, &cluster, &is_new);
    text_init(&pem);
    text_init(&error);
    if (!issue_authority(&cluster, now_s(), &pem, &error))
        cli_fatal(cli, CLI_FAILED, "%s", text_cstr(&error));
    write_file(cli, path, &pem);
    tell(cli, path);
    if (is_new)
        cli_note(cli, "next: catena cert issue master 1 2 3, and likewise for nodes; certificates "
                      "name the cluster, so servers need no --cluster");
    cli_note(cli,
             "anyone who has %s can impersonate any process of the cluster: do not keep it on "
             "a server",
             path);
}

/* ---- issue and renew ---- */

static void add_trust(const struct cli *cli, struct certificate *authority)
{
    const char *path = cli->values[CERT_TRUST];
    if (path == NULL)
        return;
    struct certificate *other = local_read_pem(cli, path, "");
    if (!uuid_equal(&other->name.cluster, &authority->name.cluster))
        cli_fatal(cli, CLI_FAILED,
                  "--trust %s is for another cluster than the authority: make it with "
                  "catena cert authority --cluster UUID",
                  path);
    certificate_trust(authority, other);
    certificate_free(other);
}

static struct certificate *open_authority(const struct cli *cli, int64_t *ret_valid_s)
{
    const char *path = cli->values[CERT_AUTHORITY];
    uint32_t days = 0;
    char known[HOME_PATH_SIZE];
    cli_number_option(cli, CERT_DAYS, DAYS_DEFAULT, DAYS_MAX, &days);
    *ret_valid_s = (int64_t)days * DAY_S;
    if (path == NULL && access("authority.pem", F_OK) != 0)
        path = known_authority(cli, known);
    struct certificate *authority = local_read_pem(
        cli, path == NULL ? "authority.pem" : path,
        " (give --authority the cluster's authority.pem, or DIR/host/state of a catena server)");
    add_trust(cli, authority);
    return authority;
}

static void issue(const struct cli *cli, const struct certificate *authority,
                  const struct certificate_name *name, struct slice grants, int64_t valid_s,
                  char *path)
{
    struct text pem;
    struct text error;
    text_init(&pem);
    text_init(&error);
    if (cli->values[CERT_GRANT] != NULL) {
        const char *problem = grants_problem(slice_of_text(cli->values[CERT_GRANT]));
        if (problem != NULL)
            cli_usage(cli, "--grant %s: %s", cli->values[CERT_GRANT], problem);
        if (name->role != CERTIFICATE_CLIENT)
            cli_usage(cli, "--grant is for clients: a %s gets its rights from its role",
                      certificate_role_name(name->role));
        grants = slice_of_text(cli->values[CERT_GRANT]);
    }
    if (!issue_certificate(authority, name, grants, now_s(), valid_s, &pem, &error))
        cli_fatal(cli, CLI_FAILED, "%s", text_cstr(&error));
    write_file(cli, path, &pem);
    tell(cli, path);
}

/* False: the file is there already, and that was printed. */
static bool issue_number(const struct cli *cli, const struct certificate *authority,
                         enum certificate_role role, const char *number, int64_t valid_s)
{
    char path[PATH_BYTES];
    const char *directory = cli->values[CERT_DIR] == NULL ? "." : cli->values[CERT_DIR];
    struct certificate_name name = {.cluster = authority->name.cluster, .role = role};
    uint64_t value = 0;
    if (number != NULL && (!cli_parse_u64(number, UINT32_MAX, &value) || value == 0))
        cli_usage(cli, "\"%s\" is not the number of a %s: write 1 2 3", number,
                  certificate_role_name(role));
    name.number = (uint32_t)value;
    bool is_here = strcmp(directory, ".") == 0;
    enum err err = is_here ? ERR_OK : directory_make(directory);
    if (err != ERR_OK)
        cli_fatal(cli, CLI_FAILED, "cannot make the directory %s: %s", directory, err_text(err));
    text_format(path, sizeof path, number == NULL ? "%s%s%s%.0s.pem" : "%s%s%s-%s.pem",
                is_here ? "" : directory, is_here ? "" : "/", certificate_role_name(role),
                number == NULL ? "" : number);
    if (must_be_new(cli, path, "catena cert renew replaces it") != CLI_OK)
        return false;
    issue(cli, authority, &name, slice_of(NULL, 0), valid_s, path);
    return true;
}

static void run_issue(struct cli *cli)
{
    enum certificate_role role = CERTIFICATE_AUTHORITY;
    int64_t valid_s;
    if (cli->operand_count < 2 || !certificate_role_parse(cli->operands[1], &role) ||
        role == CERTIFICATE_AUTHORITY)
        cli_usage(cli, "cert issue: the role must be master, node, gateway, operator or client");
    if (cli->operand_count == 2 && (role == CERTIFICATE_MASTER || role == CERTIFICATE_NODE))
        cli_usage(cli, "cert issue %s: its number (--id) is required", cli->operands[1]);
    struct certificate *authority = open_authority(cli, &valid_s);
    bool are_new = cli->operand_count > 2 || issue_number(cli, authority, role, NULL, valid_s);
    /* Those that are there already stay, and the others are made. */
    for (int i = 2; i < cli->operand_count; i++)
        are_new = issue_number(cli, authority, role, cli->operands[i], valid_s) && are_new;
    certificate_free(authority);
    cli_check(cli, are_new ? CLI_OK : CLI_CONDITION);
}

static void renew(const struct cli *cli, const struct certificate *authority, int64_t valid_s,
                  char *path)
{
    char cluster[UUID_TEXT_SIZE];
    char serial[CERTIFICATE_SERIAL_SIZE];
    struct certificate *former = local_read_pem(cli, path, "");
    const struct certificate_name *name = &former->name;
    if (name->role == CERTIFICATE_AUTHORITY)
        cli_usage(cli, "%s is an authority's file and does not expire", path);
    if (!uuid_equal(&name->cluster, &authority->name.cluster))
        cli_fatal(cli, CLI_FAILED, "%s is for cluster %s, but the authority is another cluster's",
                  path, uuid_format(&name->cluster, cluster));
    issue(cli, authority, name, buf_slice(former->grants), valid_s, path);
    if (former->ends_s > now_s()) /* no file tells its number any more */
        cli_note(cli,
                 "the old certificate stays valid unless it is revoked; if it may be compromised: "
                 "catena cert revoke %s",
                 certificate_serial_format(name->serial, serial));
    certificate_free(former);
}

static void run_renew(struct cli *cli)
{
    int64_t valid_s;
    if (cli->operand_count < 2)
        cli_usage(cli, "cert renew: the files are required");
    struct certificate *authority = open_authority(cli, &valid_s);
    for (int i = 1; i < cli->operand_count; i++)
        renew(cli, authority, valid_s, cli->operands[i]);
    certificate_free(authority);
}

static void run_replace(struct cli *cli)
{
    int64_t valid_s;
    if (cli->values[CERT_AUTHORITY] == NULL && cli->values[CERT_TRUST] == NULL) {
        cert_replace(cli);
        return;
    }
    if (cli->operand_count > 1)
        cli_usage(cli, "cert replace-authority %s takes no --authority or --trust",
                  cli->operands[1]);
    struct certificate *authority = open_authority(cli, &valid_s);
    cert_replace_check(cli, authority);
    certificate_free(authority);
}

static void run_show(struct cli *cli)
{
    if (cli->operand_count < 2)
        cli_usage(cli, "cert show: the files are required");
    cli_check(cli, show(cli, cli->operands + 1, cli->operand_count - 1));
}

static const struct action {
    const char *name;
    void (*run)(struct cli *cli);
} actions[] = {
    {"authority", run_authority},       {"issue", run_issue}, {"renew", run_renew},
    {"replace-authority", run_replace}, {"show", run_show},   {"revoke", cert_revoke},
    {"revoked", cert_revoked},
};

/* Who says how long an authority is valid must not believe that it ends then. */
static void check_options(const struct cli *cli, const struct action *action)
{
    for (size_t at = 0; at < sizeof options / sizeof options[0]; at++)
        if (cli->values[at] != NULL && !operation_takes(operation_of(cli), &options[at]))
            cli_usage(cli, "cert %s takes no --%s", action->name, options[at].name);
}

static void warn_of_repeated_grants(const struct cli *cli)
{
    size_t count = 0;
    for (size_t i = 0; i < cli->given_count; i++)
        count += cli->given[i].option == &options[CERT_GRANT];
    if (count > 1)
        cli_warn(cli, "only the last --grant counts (%s); separate several grants with commas",
                 cli->values[CERT_GRANT]);
}

static void run(struct cli *cli)
{
    const struct action *action = NULL;
    for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++)
        if (strcmp(cli->operands[0], actions[i].name) == 0)
            action = &actions[i];
    if (action != NULL)
        check_options(cli, action);
    warn_of_repeated_grants(cli);
    if (action == NULL)
        cli_usage(cli,
                  "unknown action \"%s\": authority, issue, renew, show, revoke, revoked or "
                  "replace-authority is required",
                  cli->operands[0]);
    action->run(cli);
}

static const struct cli_operation helps[] = {
    {"authority", "[FILE] [--cluster UUID]", "Make the cluster's authority (authority.pem).", ""},
    {"issue",
     "ROLE [NUMBER...] [--dir DIR] [--authority FILE] [--days NUMBER] [--grant BUCKET:RIGHT] "
     "[--trust FILE]",
     "Make certificates.\nROLE-NUMBER.pem has the certificate, its key and the authority's "
     "certificate.\nROLE is master, node, gateway, operator or client; NUMBER is the --id of a "
     "master or node.",
     "node 1 2 3"},
    {"renew", "FILE... [--authority FILE] [--days NUMBER] [--grant BUCKET:RIGHT] [--trust FILE]",
     "Reissue certificates with new keys.\nProcesses reload them automatically.", "node-1.pem"},
    {"show", "FILE...",
     "Show the holder and the expiry of certificates.\nExit status 1: one has expired.",
     "node-1.pem"},
    {"revoke", "FILE|SERIAL... [--yes]",
     "Revoke certificates, within two seconds.\nWarns if a server uses one, and asks first on a "
     "terminal.",
     "client-1.pem"},
    {"revoked", "", "List the revoked certificates.", ""},
    {"replace-authority", "[start|finish] [--yes] [--authority FILE] [--trust FILE]",
     "Replace the authority of a cluster of catena server.\nAlone, it lists what is left to do. "
     "With --authority and --trust, it lists who lacks a\ncertificate that was made with these "
     "options. Exit status 9: this step is not complete.",
     "start"},
};

const struct cli_command command_cert = {
    .name = "cert",
    .operands = "ACTION [ARGUMENT...]",
    .summary = "Create, renew and revoke the certificates of a cluster",
    .details =
        "Only renew replaces existing files. The files must be readable only by their owner.\n",
    .operands_min = 1,
    .operands_max = -1,
    .options = options,
    .option_count = sizeof options / sizeof options[0],
    .operations = helps,
    .operation_count = sizeof helps / sizeof helps[0],
    .run = run,
};
