/* The command line, as scripts use it: a process for each operation, whose exit status is believed
 * as docs/reference/cli.md says. All clients create, replace, read, list and delete the same few
 * keys. */
#include <limits.h>
#include <string.h>

#include "base/buf.h"
#include "base/system/clock.h"
#include "tools/chaos/host/command.h"
#include "tools/chaos/workload/load.h"
#include "tools/chaos/workload/value.h"

enum { KEYS = 3, LISTED_MAX = 16, REST_US = 600000, BYTES_MAX = 200000 };
enum { EXIT_MISSING = 3, EXIT_REFUSED = 4, EXIT_UNKNOWN = 5, EXIT_CORRUPT = 8 };

struct command {
    const char *verb;
    const char *key;
    const char *more[2]; /* arguments behind it */
    struct slice input;
};

static int run(const struct worker *worker, const struct command *command, struct text *output)
{
    const struct load_options *options = worker->load->options;
    char program[PATH_MAX];
    char object[2 * LOAD_KEY_BYTES];
    char timeout[32];
    (void)text_format(program, sizeof program, "%s/catena", options->bin);
    (void)text_format(object, sizeof object, "%s/%s", load_bucket, command->key);
    (void)text_format(timeout, sizeof timeout, "--timeout=%dms", LOAD_TIMEOUT_MS);
    const char *const arguments[] = {program,          command->verb, "--quiet", "--masters",
                                     options->masters, timeout,       object,    command->more[0],
                                     command->more[1], NULL};
    return command_capture(arguments, command->input, output);
}

static enum record_outcome outcome_of(enum linear_kind kind, int status)
{
    switch (status) {
    case 0:
        return RECORD_DONE;
    case EXIT_MISSING:
        return kind == LINEAR_READ     ? RECORD_DONE
               : kind == LINEAR_DELETE ? RECORD_MISSING
                                       : RECORD_FAILED;
    case EXIT_REFUSED:
        return RECORD_REFUSED;
    case EXIT_CORRUPT:
        return RECORD_GARBLED;
    case EXIT_UNKNOWN:
    case -1:
        return RECORD_UNKNOWN;
    default:
        return RECORD_FAILED;
    }
}

static void operate(struct worker *worker, struct command command, struct record record)
{
    struct text output;
    text_init(&output);
    crew_call(&worker->load->crew, worker->number, command.key, &record);
    int status = run(worker, &command, &output);
    record.outcome = status == EXIT_CORRUPT && worker_expects_corruption(worker)
                         ? RECORD_FAILED
                         : outcome_of(record.kind, status);
    if (record.kind == LINEAR_READ && status == 0) {
        record.value = value_parse(output.data, output.length);
        record.outcome = record.value == 0 ? RECORD_GARBLED : RECORD_DONE;
    }
    crew_return(&worker->load->crew, command.key, &record);
    (void)worker_expect(worker, PROMISE_ALIVE, command.key, status >= 0 || !worker_goes_on(worker),
                        "catena %s ended without an exit status", command.verb);
    text_release(&output);
}

static void put(struct worker *worker, const char *key)
{
    size_t length = prng_between(&worker->prng, VALUE_BYTES_MIN, BYTES_MAX);
    uint8_t *bytes = mem_alloc(length);
    struct record record = {.kind = LINEAR_PUT, .value = worker_next_value(worker)};
    struct command command = {
        .verb = "put", .key = key, .more = {"-"}, .input = slice_of(bytes, length)};
    value_fill(record.value, bytes, length);
    if (prng_once_in(&worker->prng, 2)) {
        record.condition = WIRE_CONDITION_ABSENT;
        command.more[1] = "--if-none-match=*";
    }
    operate(worker, command, record);
    mem_free(bytes);
}

static void list(struct worker *worker, const char *prefix)
{
    const char *keys[LISTED_MAX];
    struct text output;
    struct command command = {.verb = "ls", .key = prefix, .more = {"--recursive"}};
    struct history_list list = {
        .prefix = prefix, .keys = keys, .worker = worker->number, .call_us = clock_monotonic_us()};
    text_init(&output);
    if (run(worker, &command, &output) == 0) {
        char *rest = output.data;
        while (rest != NULL && *rest != '\0' && list.count < LISTED_MAX)
            keys[list.count++] = strsep(&rest, "\n");
        crew_list(&worker->load->crew, &list);
    }
    text_release(&output);
}

static void step(struct worker *worker)
{
    char prefix[LOAD_KEY_BYTES];
    char key[LOAD_KEY_BYTES];
    (void)text_format(prefix, sizeof prefix, "cli-%u/", crew_season());
    (void)text_format(key, sizeof key, "%s%u", prefix, (unsigned)prng_below(&worker->prng, KEYS));
    switch (prng_below(&worker->prng, 5)) {
    case 0:
        list(worker, prefix);
        break;
    case 1:
        operate(worker, (struct command){.verb = "rm", .key = key},
                (struct record){.kind = LINEAR_DELETE});
        break;
    case 2:
        operate(worker, (struct command){.verb = "get", .key = key, .more = {"-"}},
                (struct record){.kind = LINEAR_READ});
        break;
    default:
        put(worker, key);
    }
    worker_pause(worker, prng_below(&worker->prng, REST_US));
}

const struct workload work_commands = {
    .name = "cli",
    .what = "catena put, get, ls and rm, a process each: exit statuses tell the truth",
    .workers = 1,
    .program = "catena",
    .step = step,
};
