/* What the subcommands of `catena` share: options, errors, exit codes.
 *
 * A subcommand is one struct cli_command (main.c lists them): its options are a table, from which
 * parsing and --help are made. It runs once in a process, may leave memory to the operating system
 * at exit, and returns only if it has succeeded (see cli_end). It knows of Catena only what
 * client/include/catena.h says.
 */
#ifndef CATENA_TOOLS_CATENA_CLI_H
#define CATENA_TOOLS_CATENA_CLI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/include/catena.h"
#include "tools/shared/json.h"

/* Documented in docs/reference/cli.md and catena(1): never change a number. */
enum cli_exit {
    CLI_OK = 0,
    CLI_FAILED = 1,      /* anything that has no number of its own */
    CLI_USAGE = 2,       /* wrong options or arguments; nothing was done */
    CLI_NOT_FOUND = 3,   /* no such bucket, key, directory */
    CLI_CONDITION = 4,   /* a condition did not hold; a bucket exists or is not empty */
    CLI_UNKNOWN = 5,     /* the update may or may not have happened */
    CLI_UNREACHABLE = 6, /* no server answered in time; nothing happened */
    CLI_NO_SPACE = 7,
    CLI_CORRUPT = 8,
    CLI_DEGRADED = 9,      /* status --check: serving, but not as it should be */
    CLI_PROTECTED = 10,    /* a version is under retention or legal hold */
    CLI_HELD = 11,         /* somebody else has the lock */
    CLI_FENCED = 12,       /* the lock was lost */
    CLI_HISTORY_GONE = 13, /* the changes since a position are not kept */
    CLI_INTERRUPTED = 130, /* Ctrl-C: nothing half-done is visible */
};

struct cli_option {
    const char *name;  /* long form, without the dashes */
    char letter;       /* short form, 0 = none */
    const char *value; /* name of its value in --help; NULL: a flag */
    const char *help;  /* for operations: a line "OPERATION, ...: meaning" for each meaning */
};

/* What --help says about one operation of a command that has several (operation.h). */
struct cli_operation {
    const char *name;    /* one or two words */
    const char *usage;   /* its operands, and every option that it takes */
    const char *help;    /* the first line is its summary */
    const char *example; /* the arguments after its name */
};

enum { CLI_OPTIONS_MAX = 32 };
enum { CLI_TIMEOUT_DEFAULT_MS = 30000 }; /* the library's */
/* What the masters take. */
enum { CLI_REPLICAS_MAX = 7, CLI_CHAINS_DEFAULT = 64, CLI_CHAINS_MAX = 65536 };

/* One use of one of the command's options. */
struct cli_given {
    const struct cli_option *option;
    const char *value;
};

struct cli {
    const struct cli_command *command;
    const char *masters;  /* --masters, else the environment's CATENA_MASTERS; may be NULL */
    uint32_t timeout_ms;  /* 0 = the library's */
    bool may_lack_quorum; /* for cli_open, as in struct catena_options */
    bool is_json;
    bool is_quiet;
    const char *values[CLI_OPTIONS_MAX]; /* of the command's options, in its order; flags: "" */
    struct cli_given *given; /* the same in the order of the command line, with repetitions */
    size_t given_count;
    char **operands;
    int operand_count;
    int literal_count;            /* of the operands: the last ones, which stood behind "--" */
    struct update *update;        /* update.h; NULL: the command changes no objects */
    struct catena_client *client; /* after cli_open() */
    struct key_ring *ring;        /* after unseal_init() with a key file */
    struct snapshots_pin *pins;   /* the snapshots that were looked up (snapshots.h) */
    char *done; /* what cannot be undone, in words: said if its result cannot be printed */
};

struct cli_command {
    const char *name;
    const char *operands; /* as the usage shows them */
    const char *summary;  /* one line */
    const char *details;  /* paragraphs of --help */
    int operands_min;
    int operands_max; /* -1 = any number */
    const struct cli_option *options;
    size_t option_count;
    uint32_t list_options; /* bits: options that may be given often, joined with commas */
    const struct cli_operation *operations;
    size_t operation_count;
    void (*run)(struct cli *cli);
};

/* Prints "catena: ..." (with --json an object) to standard error. Returns exit, for `return`. */
enum cli_exit cli_error(const struct cli *cli, enum cli_exit exit, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same for a failed call of the library; `text` is its error text, NULL = that of the last
 * call. Chooses the exit code. */
enum cli_exit cli_status_error(const struct cli *cli, enum catena_status status, const char *text,
                               const char *format, ...) __attribute__((format(printf, 4, 5)));

/* A failure after which the command has nothing left to do or to print ends the process, so a
 * function that takes a struct cli and returns no status has succeeded if it returns. Work on many
 * objects, which goes on or prints a summary, passes its status up instead. The next five are for
 * the main thread, with no stream, watch or pool open. */

/* For an error that is printed already. */
_Noreturn void cli_end(const struct cli *cli, enum cli_exit exit);
/* The same, unless `exit` is CLI_OK. */
static inline void cli_check(const struct cli *cli, enum cli_exit exit)
{
    if (exit != CLI_OK)
        cli_end(cli, exit);
}
/* Prints the error as cli_error() does, and ends. */
_Noreturn void cli_fatal(const struct cli *cli, enum cli_exit exit, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same with CLI_USAGE. */
_Noreturn void cli_usage(const struct cli *cli, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* The same for cli_status_error(). */
_Noreturn void cli_status_fatal(const struct cli *cli, enum catena_status status, const char *text,
                                const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Unless the library's last call returned CATENA_OK, prints as cli_status_error() does, and ends.
 */
void cli_require(const struct cli *cli, enum catena_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Joins what failed ("cannot store a/b") and the library's error text ("put a/b: REASON") so that
 * the name appears once. The caller frees the result. */
char *cli_failure_line(const char *what, const char *text);
/* A remark for people, on standard error; nothing with --quiet. */
void cli_note(const struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Asks a question if a person is at the terminal. True without one, or with --quiet or --json. */
bool cli_may_go_on(const struct cli *cli, const char *question);
/* A warning on standard error that --quiet does not suppress; JSON with --json. */
void cli_warn(const struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
enum cli_exit cli_exit_of(enum catena_status status);

/* An update happened ("bucket photos was created"): if standard output takes no more, the error
 * says that it did. The last one counts. */
void cli_done(struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Writes out what was printed. A full disk or a closed pipe behind standard output is a failure
 * like any other: prints the error, after a success. */
enum cli_exit cli_flush(struct cli *cli, enum cli_exit exit);
/* The result of a change: with --json {KIND: SUBJECT, "result": RESULT}, else the line, unless
 * --quiet. line NULL: "SUBJECT: RESULT". */
void cli_result(const struct cli *cli, const char *kind, const char *subject, const char *result,
                const char *line);
/* Only with --json: begins a document with the array `key`, after the bucket (may be NULL). */
void cli_list_begin(const struct cli *cli, struct json *json, const char *bucket, const char *key);
/* Ends that document, for a listing that may break off. */
void cli_list_end(const struct cli *cli, struct json *json, bool is_complete);

/* Of the command's option with that name; NULL: it was not given, or there is none. */
const char *cli_value(const struct cli *cli, const char *name);
/* Servers are away or busy: the same call may succeed later. */
bool cli_is_outage(enum catena_status status);

/* If no masters are given, takes those of this host's `catena server`, and its certificate. It is
 * no error if none runs. */
void cli_find_server(struct cli *cli);
/* Connects, once. */
void cli_open(struct cli *cli);

/* Memory that ends the process with a line when there is none. */
void *cli_alloc(size_t bytes);
void *cli_realloc(void *old, size_t bytes);
char *cli_format(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Decimal number, the whole text, at most `maximum`. */
bool cli_parse_u64(const char *text, uint64_t maximum, uint64_t *ret_value);
/* The command's option `index`, from 1 to `maximum`; `initial` if it is not given. */
void cli_number_option(const struct cli *cli, int index, uint32_t initial, uint32_t maximum,
                       uint32_t *ret_value);
/* "30", "2.5", "500ms", "2s", "1m", "1h", "7d" in milliseconds; a bare number counts seconds. */
bool cli_parse_duration_ms(const char *text, uint32_t *ret_ms);

/* Ctrl-C and SIGTERM: the first sets a flag (and ends a blocked read), the second exits at once.
 * `partial` is removed by that exit; NULL = none. */
void interrupt_catch(void);
bool interrupt_seen(void);
void interrupt_partial_file(const char *partial);

#endif
