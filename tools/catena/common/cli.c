#include "tools/catena/common/cli.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "tools/catena/common/server_socket.h"
#include "tools/shared/json.h"

enum { NEW_CERTIFICATE_MS = 10000, ASK_AGAIN_MS = 100 };

void *cli_realloc(void *old, size_t bytes)
{
    void *memory = realloc(old, bytes == 0 ? 1 : bytes);
    if (memory == NULL) {
        (void)fprintf(stderr, "catena: out of memory (%zu bytes wanted)\n", bytes);
        _exit(CLI_FAILED);
    }
    return memory;
}

void *cli_alloc(size_t bytes)
{
    return cli_realloc(NULL, bytes);
}

static char *format_v(const char *format, va_list arguments)
{
    va_list copy;
    va_copy(copy, arguments);
    int length = vsnprintf(NULL, 0, format, copy);
    va_end(copy);
    size_t size = length < 0 ? 1 : (size_t)length + 1;
    char *text = cli_alloc(size);
    text[0] = '\0';
    (void)vsnprintf(text, size, format, arguments);
    return text;
}

char *cli_format(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text = format_v(format, arguments);
    va_end(arguments);
    return text;
}

/* Keys and paths in a message must not reach a terminal as control characters. */
static void print_message(const char *prefix, const char *text)
{
    struct text line = {0};
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
        bool is_control = (*at < ' ' && *at != '\n' && *at != '\t') || *at == 0x7f;
        text_append(&line, is_control ? "\\x%02x" : "%c", *at);
    }
    (void)fprintf(stderr, "catena: %s%s\n", prefix, text_cstr(&line));
    text_release(&line);
}

static void print_error(const struct cli *cli, const char *code, const char *text)
{
    (void)fflush(stdout);
    if (cli->is_json) {
        struct json json;
        json_begin(&json, stderr);
        json_object(&json, "error");
        json_text(&json, "code", code);
        json_text(&json, "message", text);
        json_end(&json);
        json_finish(&json);
    } else {
        print_message("", text);
    }
}

static const char *const exit_names[] = {
    [CLI_OK] = "ok",
    [CLI_FAILED] = "failed",
    [CLI_USAGE] = "usage",
    [CLI_NOT_FOUND] = "not-found",
    [CLI_CONDITION] = "condition",
    [CLI_UNKNOWN] = "outcome-unknown",
    [CLI_UNREACHABLE] = "unreachable",
    [CLI_NO_SPACE] = "no-space",
    [CLI_CORRUPT] = "corrupt",
    [CLI_DEGRADED] = "degraded",
    [CLI_PROTECTED] = "protected",
    [CLI_HELD] = "held",
    [CLI_FENCED] = "fenced",
    [CLI_HISTORY_GONE] = "history-gone",
    [CLI_INTERRUPTED] = "interrupted",
};

enum cli_exit cli_error(const struct cli *cli, enum cli_exit exit, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text = format_v(format, arguments);
    va_end(arguments);
    print_error(cli, exit_names[exit], text);
    free(text);
    return exit;
}

/* If `text` is "[transaction: ]VERB NAME: REASON" for this name, returns REASON; otherwise NULL. */
static const char *reason_after(const char *text, const char *name, size_t length)
{
    static const char prefix[] = "transaction: ";
    if (strncmp(text, prefix, strlen(prefix)) == 0 && strncmp(name, prefix, length) != 0)
        text += strlen(prefix);
    const char *verb_end = text + strspn(text, "abcdefghijklmnopqrstuvwxyz ");
    for (const char *at = text; at <= verb_end; at++) {
        bool starts_word = at == text || at[-1] == ' ';
        if (starts_word && strncmp(at, name, length) == 0 && strncmp(at + length, ": ", 2) == 0)
            return at + length + 2;
    }
    return NULL;
}

char *cli_failure_line(const char *what, const char *text)
{
    /* A key may contain spaces, so the name may start after any of them. */
    for (const char *space = strchr(what, ' '); space != NULL; space = strchr(space + 1, ' ')) {
        const char *name = space + 1;
        size_t length = strlen(name);
        const char *reason = length == 0 ? NULL : reason_after(text, name, length);
        if (reason == NULL && length > 1 && name[length - 1] == '/') /* "BUCKET/" is the bucket */
            reason = reason_after(text, name, length - 1);
        if (reason != NULL)
            return cli_format("%s: %s", what, reason);
    }
    return cli_format("%s: %s", what, text);
}

/* Takes `what`. */
static enum cli_exit print_status_error(const struct cli *cli, enum catena_status status,
                                        const char *text, char *what)
{
    if (text == NULL)
        text = catena_error_text();
    if (text[0] == '\0')
        text = catena_status_text(status);
    char *line = cli_failure_line(what, text);
    print_error(cli, catena_status_name(status), line);
    free(line);
    free(what);
    return cli_exit_of(status);
}

enum cli_exit cli_status_error(const struct cli *cli, enum catena_status status, const char *text,
                               const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *what = format_v(format, arguments);
    va_end(arguments);
    return print_status_error(cli, status, text, what);
}

/* Only a coverage build has it. */
extern void gcov_dump(void) __asm__("__gcov_dump") __attribute__((weak));

/* Not by exit(): the callers' memory is still allocated, and a second client may have threads. */
void cli_end(const struct cli *cli, enum cli_exit exit)
{
    (void)fflush(NULL);
    catena_close(cli->client);
    if (gcov_dump != NULL)
        gcov_dump();
    _exit((int)exit);
}

void cli_fatal(const struct cli *cli, enum cli_exit exit, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_error(cli, exit_names[exit], format_v(format, arguments));
    va_end(arguments);
    cli_end(cli, exit);
}

void cli_usage(const struct cli *cli, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_error(cli, exit_names[CLI_USAGE], format_v(format, arguments));
    va_end(arguments);
    cli_end(cli, CLI_USAGE);
}

void cli_status_fatal(const struct cli *cli, enum catena_status status, const char *text,
                      const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *what = format_v(format, arguments);
    va_end(arguments);
    cli_end(cli, print_status_error(cli, status, text, what));
}

void cli_require(const struct cli *cli, enum catena_status status, const char *format, ...)
{
    if (status == CATENA_OK)
        return;
    va_list arguments;
    va_start(arguments, format);
    char *what = format_v(format, arguments);
    va_end(arguments);
    cli_end(cli, print_status_error(cli, status, NULL, what));
}

void cli_note(const struct cli *cli, const char *format, ...)
{
    if (cli->is_quiet)
        return;
    va_list arguments;
    va_start(arguments, format);
    char *text = format_v(format, arguments);
    va_end(arguments);
    print_message("", text);
    free(text);
}

bool cli_may_go_on(const struct cli *cli, const char *question)
{
    char answer[16];
    if (cli->is_quiet || cli->is_json || isatty(STDIN_FILENO) != 1 || isatty(STDERR_FILENO) != 1)
        return true;
    (void)fprintf(stderr, "%s [y/N] ", question);
    return fgets(answer, sizeof answer, stdin) != NULL && (answer[0] == 'y' || answer[0] == 'Y');
}

void cli_warn(const struct cli *cli, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text = format_v(format, arguments);
    va_end(arguments);
    if (cli->is_json) {
        struct json json;
        json_begin(&json, stderr);
        json_text(&json, "warning", text);
        json_finish(&json);
    } else {
        print_message("warning: ", text);
    }
    free(text);
}

void cli_done(struct cli *cli, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    free(cli->done);
    cli->done = format_v(format, arguments);
    va_end(arguments);
    /* A reader that has gone away would end us before the error is printed. */
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    (void)sigaction(SIGPIPE, &ignore, NULL);
}

enum cli_exit cli_flush(struct cli *cli, enum cli_exit exit)
{
    bool is_lost = fflush(stdout) != 0 || ferror(stdout) != 0;
    if (is_lost && exit == CLI_OK)
        exit = cli_error(
            cli, CLI_FAILED, "cannot write to standard output%s%s",
            cli->done == NULL ? "" : ", but this was done: ", cli->done == NULL ? "" : cli->done);
    free(cli->done);
    cli->done = NULL;
    return exit;
}

void cli_result(const struct cli *cli, const char *kind, const char *subject, const char *result,
                const char *line)
{
    if (cli->is_json) {
        struct json json;
        json_begin(&json, stdout);
        json_text(&json, kind, subject);
        json_text(&json, "result", result);
        json_finish(&json);
    } else if (!cli->is_quiet && line != NULL) {
        (void)puts(line);
    } else if (!cli->is_quiet) {
        (void)printf("%s: %s\n", subject, result);
    }
}

void cli_list_begin(const struct cli *cli, struct json *json, const char *bucket, const char *key)
{
    if (!cli->is_json)
        return;
    json_begin(json, stdout);
    if (bucket != NULL)
        json_text(json, "bucket", bucket);
    json_array(json, key);
}

void cli_list_end(const struct cli *cli, struct json *json, bool is_complete)
{
    if (!cli->is_json)
        return;
    json_end(json);
    json_bool(json, "is_complete", is_complete);
    json_finish(json);
}

enum cli_exit cli_exit_of(enum catena_status status)
{
    switch (status) {
    case CATENA_OK:
        return CLI_OK;
    case CATENA_INVALID:
    case CATENA_TOO_LARGE:
        return CLI_USAGE;
    case CATENA_NO_KEY:
    case CATENA_NO_BUCKET:
    case CATENA_NO_UPLOAD:
    case CATENA_NO_PART:
    case CATENA_NO_ACCESS_KEY:
        return CLI_NOT_FOUND;
    case CATENA_CONDITION_FAILED:
    case CATENA_BUCKET_EXISTS:
    case CATENA_BUCKET_NOT_EMPTY:
    case CATENA_EXISTS:
        return CLI_CONDITION;
    case CATENA_OUTCOME_UNKNOWN:
        return CLI_UNKNOWN;
    case CATENA_TIMEOUT:
    case CATENA_UNREACHABLE:
    case CATENA_BUSY:
        return CLI_UNREACHABLE;
    case CATENA_NO_SPACE:
    case CATENA_QUOTA:
        return CLI_NO_SPACE;
    case CATENA_CORRUPT:
        return CLI_CORRUPT;
    case CATENA_PROTECTED:
        return CLI_PROTECTED;
    case CATENA_HELD:
        return CLI_HELD;
    case CATENA_FENCED:
        return CLI_FENCED;
    case CATENA_HISTORY_GONE:
        return CLI_HISTORY_GONE;
    case CATENA_CANCELLED:
    case CATENA_WRONG_CLUSTER:
    case CATENA_IO:
    case CATENA_UNSUPPORTED:
    case CATENA_INTERNAL:
        return CLI_FAILED;
    }
    return CLI_FAILED;
}

bool cli_is_outage(enum catena_status status)
{
    return cli_exit_of(status) == CLI_UNREACHABLE || status == CATENA_OUTCOME_UNKNOWN;
}

const char *cli_value(const struct cli *cli, const char *name)
{
    for (size_t i = 0; i < cli->command->option_count; i++)
        if (strcmp(cli->command->options[i].name, name) == 0)
            return cli->values[i];
    return NULL;
}

/* 0 if the certificate that the server names can be read, or is not needed; else the errno. */
static int certificate_problem(const struct text *report)
{
    const char *path = server_report_get(report, "certificate");
    char byte;
    if (getenv("CATENA_CERTIFICATE") != NULL || path == NULL || path[0] == '\0')
        return 0;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int problem = fd < 0 || read(fd, &byte, 1) < 0 ? errno : 0;
    if (fd >= 0)
        (void)close(fd);
    return problem;
}

/* When the disk with the certificate fails, the server issues one on another disk. */
static enum server_search ask_server(const struct cli *cli, struct text *report, int *ret_problem)
{
    bool is_hurried = cli->timeout_ms != 0 && cli->timeout_ms < NEW_CERTIFICATE_MS;
    uint64_t deadline_us =
        clock_deadline_us((is_hurried ? cli->timeout_ms : NEW_CERTIFICATE_MS) * UINT64_C(1000));
    for (;; (void)poll(NULL, 0, ASK_AGAIN_MS)) {
        enum server_search search = server_socket_ask(report);
        *ret_problem = search == SERVER_FOUND ? certificate_problem(report) : 0;
        if (*ret_problem == 0 || *ret_problem == EACCES || clock_monotonic_us() >= deadline_us)
            return search;
    }
}

static void use_server(struct cli *cli, const struct text *report, int problem)
{
    const char *unready = server_report_get(report, "ready");
    const char *masters = server_report_get(report, "masters");
    const char *certificate = server_report_get(report, "certificate");
    const char *warning = server_report_get(report, "warning");
    if (warning != NULL && warning[0] != '\0' && !cli->is_quiet && !cli->is_json)
        cli_warn(cli, "%s", warning);
    if (masters == NULL || masters[0] == '\0' || certificate == NULL)
        cli_fatal(cli, CLI_UNREACHABLE,
                  "the server on this host has no cluster yet: catena health says why");
    if (problem == EACCES)
        cli_fatal(cli, CLI_FAILED,
                  "cannot read %s: run this command as the server's user or as root, or "
                  "use --certificate",
                  certificate);
    bool is_unready = unready != NULL && unready[0] != '\0';
    if (problem != 0)
        cli_fatal(cli, is_unready ? CLI_UNREACHABLE : CLI_FAILED,
                  "cannot read %s (%s): check that disk, and run this command on another "
                  "host or with --certificate%s%s",
                  certificate, strerror(problem), is_unready ? ". The server is not ready: " : "",
                  is_unready ? unready : "");
    if (setenv("CATENA_MASTERS", masters, 1) != 0 ||
        setenv("CATENA_CERTIFICATE", certificate, 0) != 0)
        cli_fatal(cli, CLI_FAILED, "out of memory");
    cli->masters = getenv("CATENA_MASTERS");
}

void cli_find_server(struct cli *cli)
{
    struct text report;
    if (cli->masters != NULL && cli->masters[0] != '\0')
        return;
    text_init(&report);
    int problem = 0;
    enum server_search search = ask_server(cli, &report, &problem);
    if (search == SERVER_FOUND)
        use_server(cli, &report, problem);
    else if (search == SERVER_UNUSABLE)
        cli_fatal(cli, CLI_UNREACHABLE, "%s", text_cstr(&report));
    text_release(&report);
}

void cli_open(struct cli *cli)
{
    if (cli->client != NULL)
        return;
    cli_find_server(cli);
    if (cli->masters == NULL || cli->masters[0] == '\0')
        cli_usage(cli, "no catena server found on this host, and no masters given: start catena "
                       "server, or use --masters HOST:PORT,... or CATENA_MASTERS");
    struct catena_options options = CATENA_OPTIONS_INIT;
    options.masters = cli->masters;
    options.timeout_ms = cli->timeout_ms;
    options.knows_encrypted = true;
    options.may_lack_quorum = cli->may_lack_quorum;
    cli_require(cli, catena_open(&options, &cli->client), "cannot connect to %s", cli->masters);
    if (catena_remark(cli->client)[0] != '\0')
        cli_note(cli, "%s", catena_remark(cli->client));
}

bool cli_parse_u64(const char *text, uint64_t maximum, uint64_t *ret_value)
{
    if (text[0] < '0' || text[0] > '9')
        return false;
    char *end = NULL;
    errno = 0;
    unsigned long long value = strtoull(text, &end, 10);
    if (errno != 0 || *end != '\0' || value > maximum)
        return false;
    *ret_value = value;
    return true;
}

void cli_number_option(const struct cli *cli, int index, uint32_t initial, uint32_t maximum,
                       uint32_t *ret_value)
{
    uint64_t value = initial;
    if (cli->values[index] != NULL &&
        (!cli_parse_u64(cli->values[index], maximum, &value) || value == 0))
        cli_usage(cli, "--%s %s: a number from 1 to %u is required",
                  cli->command->options[index].name, cli->values[index], maximum);
    *ret_value = (uint32_t)value;
}

bool cli_parse_duration_ms(const char *text, uint32_t *ret_ms)
{
    uint64_t whole = 0;
    uint64_t thousandths = 0;
    const char *at = text;
    if (*at < '0' || *at > '9')
        return false;
    for (; *at >= '0' && *at <= '9'; at++) {
        whole = whole * 10 + (uint64_t)(*at - '0');
        if (whole > UINT32_MAX)
            return false;
    }
    if (*at == '.') {
        uint64_t place = 100;
        if (at[1] < '0' || at[1] > '9')
            return false;
        for (at++; *at >= '0' && *at <= '9'; at++, place /= 10)
            thousandths += place * (uint64_t)(*at - '0');
    }
    uint64_t value = whole * 1000 + thousandths;
    if (strcmp(at, "ms") == 0)
        value /= 1000;
    else if (strcmp(at, "m") == 0)
        value *= 60;
    else if (strcmp(at, "h") == 0)
        value *= 3600;
    else if (strcmp(at, "d") == 0)
        value *= 86400;
    else if (strcmp(at, "") != 0 && strcmp(at, "s") != 0)
        return false;
    if (value == 0 || value > UINT32_MAX)
        return false;
    *ret_ms = (uint32_t)value;
    return true;
}

static atomic_int interrupts; /* threads ask too */
static char partial_path[4096];
static volatile sig_atomic_t has_partial;

static void on_interrupt(int number)
{
    (void)number;
    if (++interrupts < 2)
        return;
    if (has_partial)
        (void)unlink(partial_path);
    _exit(CLI_INTERRUPTED);
}

void interrupt_catch(void)
{
    /* No SA_RESTART: a read from a terminal or pipe ends with EINTR. */
    struct sigaction action = {.sa_handler = on_interrupt};
    (void)sigemptyset(&action.sa_mask);
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
}

bool interrupt_seen(void)
{
    return interrupts != 0;
}

void interrupt_partial_file(const char *partial)
{
    has_partial = 0;
    if (partial == NULL || strlen(partial) >= sizeof partial_path)
        return;
    memcpy(partial_path, partial, strlen(partial) + 1);
    has_partial = 1;
}
