/* catena: the command-line tool. Finds the subcommand, parses its options, runs it. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/catena/common/commands.h"
#include "tools/catena/common/operation.h"
#include "tools/catena/common/similar.h"
#include "tools/catena/common/update.h"
#include "tools/shared/key_ring.h"

static const struct cli_command *const commands[] = {
    &command_server,    &command_health,  &command_up,      &command_down,       &command_mb,
    &command_rb,        &command_ls,      &command_put,     &command_get,        &command_cat,
    &command_stat,      &command_rm,      &command_cp,      &command_mv,         &command_sync,
    &command_du,        &command_uploads, &command_presign, &command_status,     &command_locate,
    &command_admin,     &command_version, &command_cert,    &command_versioning, &command_restore,
    &command_retention, &command_hold,    &command_lock,    &command_append,     &command_tail,
    &command_watch,     &command_mirror,  &command_import,  &command_mount,      &command_snapshot,
    &command_txn,       &command_salvage,
};

enum { COMMAND_COUNT = sizeof commands / sizeof commands[0] };

/* Options of every command. */
enum {
    OPTION_MASTERS = 1,
    OPTION_CERTIFICATE,
    OPTION_TIMEOUT,
    OPTION_JSON,
    OPTION_QUIET,
    OPTION_HELP,
    OPTION_OWN
};

static const struct cli_option common[] = {
    {"masters", 0, "HOST:PORT,...", "addresses of the masters; default: CATENA_MASTERS"},
    {"certificate", 0, "FILE",
     "connect with TLS and this certificate; default: CATENA_CERTIFICATE"},
    {"timeout", 0, "TIME", "deadline of each operation: 30, 2.5, 500ms, 1m (default 30 s)"},
    {"json", 0, NULL, "print JSON; errors too, on standard error"},
    {"quiet", 'q', NULL, "print only results and errors: no progress bar, no remarks"},
    {"help", 'h', NULL, "show this help"},
};
enum { COMMON_COUNT = sizeof common / sizeof common[0] };

/* `only`: show what it means for that operation; may be NULL. */
static void print_option(FILE *out, const struct cli_option *option,
                         const struct cli_operation *only)
{
    char left[64];
    char letter[8] = "    ";
    if (option->letter != 0)
        (void)snprintf(letter, sizeof letter, "-%c, ", option->letter);
    (void)snprintf(left, sizeof left, "%s--%s%s%s", letter, option->name,
                   option->value != NULL ? " " : "", option->value != NULL ? option->value : "");
    struct slice help =
        only != NULL ? operation_option_help(only, option) : slice_of_text(option->help);
    (void)fprintf(out, "  %-28s  ", left);
    for (size_t i = 0; i < help.length; i++)
        if (help.data[i] == '\n')
            (void)fprintf(out, ";\n%32s", "");
        else
            (void)fputc(help.data[i], out);
    (void)fputc('\n', out);
}

static void print_help(FILE *out)
{
    (void)fputs("usage: catena COMMAND [OPTION...] [ARGUMENT...]\n\n"
                "Stores objects in a Catena cluster and administers the cluster.\n\n",
                out);
    for (size_t i = 0; i < COMMAND_COUNT; i++)
        (void)fprintf(out, "  %-10s %s\n", commands[i]->name, commands[i]->summary);
    (void)fputs("\nOptions of every command:\n", out);
    for (size_t i = 0; i < COMMON_COUNT; i++)
        print_option(out, &common[i], NULL);
    (void)fputs("\n"
                "Objects are written BUCKET/KEY. `catena COMMAND --help` describes a command; "
                "`catena --version` prints the version.\n"
                "What is marked (beta) is tested less than the rest.\n"
                "Exit status: 0 done, 1 failed, 2 usage, 3 not found, 4 condition did not hold,\n"
                "5 outcome unknown, 6 unreachable or timed out, 7 no space, 8 corrupt, 9 degraded "
                "(status --check),\n"
                "10 under retention or legal hold, 11 lock is held, 12 lock was lost, 13 changes "
                "have expired, 130 interrupted.\n",
                out);
}

static const struct cli_command *find_command(const char *name)
{
    for (size_t i = 0; i < COMMAND_COUNT; i++)
        if (strcmp(commands[i]->name, name) == 0)
            return commands[i];
    return NULL;
}

static _Noreturn void unknown_command(const struct cli *cli, const char *name)
{
    const char *best = NULL;
    unsigned distance = SIMILAR_FAR;
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        unsigned here = similar_distance(name, commands[i]->name);
        if (here < distance) {
            distance = here;
            best = commands[i]->name;
        }
    }
    cli_usage(cli, "unknown command \"%s\"%s%s%s (see catena --help)", name,
              best == NULL ? "" : ": did you mean ", best == NULL ? "" : best,
              best == NULL ? "" : "?");
}

struct option_table {
    struct option options[COMMON_COUNT + CLI_OPTIONS_MAX + 1];
    char letters[2 * (COMMON_COUNT + CLI_OPTIONS_MAX) + 2];
};

/* A command may give a common option's name another meaning (up --masters 3). */
static bool is_overridden(const struct cli_command *command, const struct cli_option *option)
{
    for (size_t i = 0; command != NULL && i < command->option_count; i++)
        if (strcmp(command->options[i].name, option->name) == 0)
            return true;
    return false;
}

static void print_overview(FILE *out, const struct cli_command *command)
{
    (void)fprintf(out, "usage: catena %s [OPTION...]%s%s\n\n%s.\n\n%s", command->name,
                  command->operands[0] != '\0' ? " " : "", command->operands, command->summary,
                  command->details);
    if (command->operation_count > 0)
        (void)fputs("\nOperations (each has its own --help):\n", out);
    for (size_t i = 0; i < command->operation_count; i++) {
        const char *help = command->operations[i].help;
        (void)fprintf(out, "  %-18s  %.*s\n", command->operations[i].name,
                      (int)strcspn(help, "\n") - 1, help);
    }
}

static void print_command_help(FILE *out, const struct cli_command *command,
                               const struct cli_operation *only)
{
    if (only == NULL)
        print_overview(out, command);
    else
        (void)fprintf(out, "usage: catena %s %s%s%s\n\n%s\n\nExample: catena %s %s%s%s\n",
                      command->name, only->name, only->usage[0] != '\0' ? " " : "", only->usage,
                      only->help, command->name, only->name, only->example[0] != '\0' ? " " : "",
                      only->example);
    (void)fputs("\nOptions:\n", out);
    for (size_t i = 0; i < command->option_count; i++)
        if (only == NULL || operation_takes(only, &command->options[i]))
            print_option(out, &command->options[i], only);
    for (size_t i = 0; i < COMMON_COUNT; i++)
        if (!is_overridden(command, &common[i]))
            print_option(out, &common[i], NULL);
}

/* What getopt_long wants, for the common options and those of the command (may be NULL). */
static void build_table(struct option_table *table, const struct cli_command *command)
{
    size_t count = 0;
    char *letter = table->letters;
    size_t own = command == NULL ? 0 : command->option_count;
    if (command == NULL)
        *letter++ = '+'; /* before the command's name: stop at it */
    *letter++ = ':';
    for (size_t i = 0; i < COMMON_COUNT + own; i++) {
        const struct cli_option *from =
            i < COMMON_COUNT ? &common[i] : &command->options[i - COMMON_COUNT];
        if (i < COMMON_COUNT && is_overridden(command, from))
            continue;
        table->options[count++] = (struct option){
            .name = from->name,
            .has_arg = from->value != NULL ? required_argument : no_argument,
            .val = (int)i + 256,
        };
        if (from->letter != 0) {
            *letter++ = from->letter;
            if (from->value != NULL)
                *letter++ = ':';
        }
    }
    table->options[count] = (struct option){0};
    *letter = '\0';
}

/* Index of the option with that letter, as build_table() numbered it. */
static int number_of_letter(const struct cli_command *command, int letter)
{
    for (int i = 0; i < COMMON_COUNT; i++)
        if (common[i].letter == letter)
            return i + 256;
    for (int i = 0; command != NULL && i < (int)command->option_count; i++)
        if (command->options[i].letter == letter)
            return i + 256 + COMMON_COUNT;
    return '?';
}

/* One of the command's options. Values of lists are copies, which stay to the end. */
static void take_own(struct cli *cli, int index, const char *value)
{
    const char *before = cli->values[index];
    bool is_list = (cli->command->list_options & 1u << index) != 0;
    cli->given = cli_realloc(cli->given, (cli->given_count + 1) * sizeof *cli->given);
    cli->given[cli->given_count++] = (struct cli_given){&cli->command->options[index], value};
    if (!is_list) {
        cli->values[index] = value;
        return;
    }
    cli->values[index] =
        before == NULL ? cli_format("%s", value) : cli_format("%s,%s", before, value);
    free((void *)(uintptr_t)before);
}

static _Noreturn void unknown_option(const struct cli *cli, const char *typed)
{
    const char *best = NULL;
    unsigned distance = SIMILAR_FAR;
    size_t own = cli->command == NULL ? 0 : cli->command->option_count;
    for (size_t i = 0; i < COMMON_COUNT + own && strncmp(typed, "--", 2) == 0; i++) {
        const char *name =
            i < COMMON_COUNT ? common[i].name : cli->command->options[i - COMMON_COUNT].name;
        unsigned here = similar_distance(typed + 2, name);
        if (here < distance) {
            distance = here;
            best = name;
        }
    }
    bool is_archive =
        strcmp(typed, "-a") == 0 || strcmp(typed, "--archive") == 0; /* as in rsync and cp */
    for (size_t i = 0; i < own && is_archive; i++)
        if (strcmp(cli->command->options[i].name, "preserve") == 0)
            best = "preserve";
    cli_usage(cli, "unknown option %s%s%s%s (see catena%s%s --help)", typed,
              best == NULL ? "" : ": did you mean --", best == NULL ? "" : best,
              best == NULL ? "" : "?", cli->command == NULL ? "" : " ",
              cli->command == NULL ? "" : cli->command->name);
}

/* One option found by getopt. *ret_help: --help was asked for. */
static void take_option(struct cli *cli, int number, char **argv, bool *ret_help)
{
    /* Of several letters in one argument getopt names the one that it means. */
    const char letter[] = {'-', (char)optopt, '\0'};
    bool is_letter = (number == '?' || number == ':') && optopt > 0 && optopt < 256;
    if (number == ':')
        cli_usage(cli, "%s needs a value", is_letter ? letter : argv[optind - 1]);
    if (number > 0 && number < 256 && number != '?')
        number = number_of_letter(cli->command, number);
    if (number == '?')
        unknown_option(cli, is_letter ? letter : argv[optind - 1]);
    switch (number - 256 + 1) {
    case OPTION_MASTERS:
        cli->masters = optarg;
        return;
    case OPTION_CERTIFICATE:
        /* Every client that a command opens, and catena-mount, read the environment. */
        if (setenv("CATENA_CERTIFICATE", optarg, 1) != 0)
            cli_fatal(cli, CLI_FAILED, "--certificate: out of memory");
        return;
    case OPTION_TIMEOUT:
        if (!cli_parse_duration_ms(optarg, &cli->timeout_ms))
            cli_usage(cli, "--timeout %s: not a time (30, 2.5, 500ms, 2s, 1m; not zero)", optarg);
        return;
    case OPTION_JSON:
        cli->is_json = true;
        return;
    case OPTION_QUIET:
        cli->is_quiet = true;
        return;
    case OPTION_HELP:
        *ret_help = true;
        return;
    default:
        take_own(cli, number - 256 - COMMON_COUNT, optarg != NULL ? optarg : "");
        return;
    }
}

static void parse(struct cli *cli, int argc, char **argv, bool *ret_help)
{
    struct option_table table;
    build_table(&table, cli->command);
    opterr = 0;
    int number;
    while ((number = getopt_long(argc, argv, table.letters, table.options, NULL)) != -1)
        take_option(cli, number, argv, ret_help);
}

static void run(struct cli *cli, int argc, char **argv)
{
    bool wants_help = false;
    /* So that an error in the options themselves is JSON too. */
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        if (strcmp(argv[i], "--json") == 0)
            cli->is_json = true;
    parse(cli, argc, argv, &wants_help);
    if (!wants_help && optind < argc && strcmp(argv[optind], "help") == 0) {
        wants_help = true;
        optind++;
    }
    if (optind >= argc) {
        print_help(wants_help ? stdout : stderr);
        if (!wants_help)
            cli_end(cli, CLI_USAGE);
        return;
    }
    const char *name = argv[optind];
    cli->command = find_command(name);
    if (cli->command == NULL)
        unknown_command(cli, name);
    argc -= optind;
    argv += optind;
    for (int i = argc - 1; i > 0; i--)
        if (strcmp(argv[i], "--") == 0)
            cli->literal_count = argc - 1 - i;
    optind = 0; /* getopt starts afresh */
    parse(cli, argc, argv, &wants_help);
    cli->operands = argv + optind;
    cli->operand_count = argc - optind;
    if (wants_help) {
        print_command_help(stdout, cli->command, operation_of(cli));
        return;
    }
    int most = cli->command->operands_max;
    if (cli->operand_count < cli->command->operands_min || (most >= 0 && cli->operand_count > most))
        cli_usage(cli, "usage: catena %s [OPTION...]%s%s (see catena %s --help)",
                  cli->command->name, cli->command->operands[0] != '\0' ? " " : "",
                  cli->command->operands, cli->command->name);
    update_prepare(cli);
    cli->command->run(cli);
}

int main(int argc, char **argv)
{
    static struct cli cli;
    cli.masters = getenv("CATENA_MASTERS");
    if (argc > 1 && strcmp(argv[1], "--version") == 0) {
        version_print_own();
        return CLI_OK;
    }
    run(&cli, argc, argv);
    catena_close(cli.client);
    key_ring_free(cli.ring);
    return (int)cli_flush(&cli, CLI_OK);
}
