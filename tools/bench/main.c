#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text.h"
#include "tools/bench/bench.h"
#include "tools/bench/s3.h"

uint64_t bench_now_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

void bench_fatal(int status, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)fputs("catena-bench: ", stderr);
    (void)vfprintf(stderr, format, arguments);
    (void)fputc('\n', stderr);
    va_end(arguments);
    exit(status);
}

void *bench_alloc(size_t bytes)
{
    void *memory = calloc(1, bytes);
    if (memory == NULL)
        bench_fatal(EXIT_FAILURE, "out of memory (%zu bytes)", bytes);
    return memory;
}

static enum args_outcome parse(int argc, char *const *argv, struct bench_settings *s,
                               struct args *args, struct text *text)
{
    const struct args_option options[] = {
        {.name = "masters",
         .kind = ARGS_STRING,
         .value = &s->masters,
         .initial = "",
         .value_name = "HOST:PORT,...",
         .help = "addresses of the masters; default: CATENA_MASTERS"},
        {.name = "bucket",
         .kind = ARGS_STRING,
         .value = &s->bucket,
         .initial = "bench",
         .help = "bucket to use; created when missing"},
        {.name = "only",
         .kind = ARGS_STRING,
         .value = &s->only,
         .initial = "",
         .value_name = "NAME,...",
         .help = "measurements to run, from:\n"
                 "disk-write disk-sync tcp-echo put get put-single get-single\n"
                 "put-large get-large stream-put stream-get list;\n"
                 "with --s3 s3-put s3-get s3-put-large s3-get-large s3-list;\n"
                 "with --mix mixed s3-mixed;\n"
                 "only if named: txn txn-contended snapshot"},
        {.name = "s3",
         .kind = ARGS_STRING,
         .value = &s->s3,
         .initial = "",
         .value_name = "HOST:PORT",
         .help = "an S3 server to compare with; https://HOST:PORT for HTTPS;\n"
                 "keys: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"},
        {.name = "s3-unsigned",
         .kind = ARGS_BOOL,
         .value = &s->is_s3_unsigned,
         .initial = "false",
         .help = "do not sign the bodies of PUTs, as most clients over HTTPS"},
        {.name = "s3-ca",
         .kind = ARGS_STRING,
         .value = &s->s3_ca,
         .initial = "",
         .value_name = "FILE",
         .help = "certificates (PEM) to trust for HTTPS; default: those of the system"},
        {.name = "size",
         .kind = ARGS_SIZE,
         .value = &s->size_bytes,
         .initial = "1KiB",
         .maximum = 256u << 20,
         .help = "value size for put and get"},
        {.name = "inflight",
         .kind = ARGS_U32,
         .value = &s->inflight,
         .initial = "64",
         .minimum = 1,
         .maximum = 65536,
         .help = "operations in flight for put and get"},
        {.name = "seconds",
         .kind = ARGS_DURATION,
         .value = &s->duration_us,
         .initial = "5s",
         .minimum = 100000,
         .maximum = 3600000000u,
         .help = "duration of each measurement"},
        {.name = "rate",
         .kind = ARGS_U32,
         .value = &s->rate,
         .initial = "0",
         .maximum = 10000000,
         .help = "operations per second that put and get start, regardless of the\n"
                 "answers (at most --inflight in flight); latency counts from when\n"
                 "each was due. 0: as fast as possible"},
        {.name = "distribution",
         .kind = ARGS_STRING,
         .value = &s->distribution,
         .initial = "uniform",
         .value_name = "NAME",
         .help = "key distribution: uniform, zipf (a few keys very often), hot (one key)"},
        {.name = "keys",
         .kind = ARGS_U32,
         .value = &s->keys,
         .initial = "10000",
         .minimum = 1,
         .maximum = 100000000,
         .help = "number of distinct keys for put and get"},
        {.name = "large-size",
         .kind = ARGS_SIZE,
         .value = &s->large_bytes,
         .initial = "4MiB",
         .minimum = 1,
         .maximum = 256u << 20,
         .help = "value size for put-large and get-large"},
        {.name = "stream-size",
         .kind = ARGS_SIZE,
         .value = &s->stream_bytes,
         .initial = "1GiB",
         .minimum = 1,
         .help = "file size for stream-put and stream-get"},
        {.name = "streams",
         .kind = ARGS_U32,
         .value = &s->streams,
         .initial = "1",
         .minimum = 1,
         .maximum = BENCH_STREAMS_MAX,
         .help = "files streamed concurrently"},
        {.name = "dir",
         .kind = ARGS_STRING,
         .value = &s->directory,
         .initial = ".",
         .minimum = 1,
         .help = "directory in which to measure the disk"},
        {.name = "file-size",
         .kind = ARGS_SIZE,
         .value = &s->file_bytes,
         .initial = "512MiB",
         .minimum = 1 << 20,
         .help = "bytes written by disk-write"},
        {.name = "once",
         .kind = ARGS_BOOL,
         .value = &s->once,
         .initial = "false",
         .help = "end each put measurement once every key has been put;\n"
                 "a mixed load visits every key once, in scattered order"},
        {.name = "filled",
         .kind = ARGS_BOOL,
         .value = &s->filled,
         .initial = "false",
         .help = "skip the puts that gets need: an earlier run with --once, the same\n"
                 "sizes and --keys has put every key"},
        {.name = "mix",
         .kind = ARGS_STRING,
         .value = &s->mix_text,
         .initial = "",
         .value_name = "NAME=WEIGHT,...",
         .help = "add a mixed load of put, get, range and delete, such as put=1,get=9;\n"
                 "it verifies the bytes that it reads"},
        {.name = "range-size",
         .kind = ARGS_SIZE,
         .value = &s->range_bytes,
         .initial = "4KiB",
         .minimum = 1,
         .help = "mixed load: length of a range, which begins at a random offset"},
        {.name = "first-key",
         .kind = ARGS_U32,
         .value = &s->first_key,
         .initial = "0",
         .maximum = 1000000000,
         .help = "mixed load: number of the first of its --keys keys"},
        {.name = "generation",
         .kind = ARGS_U32,
         .value = &s->generation,
         .initial = "0",
         .maximum = VALUES_GENERATION_MAX,
         .help = "mixed load: put and expect the values of this generation;\n"
                 "reading a value of another one is an error"},
        {.name = "operations",
         .kind = ARGS_U32,
         .value = &s->operations,
         .initial = "0",
         .help = "mixed load: end after this many operations; 0: no limit"},
        {.name = "skip",
         .kind = ARGS_U32,
         .value = &s->skip,
         .initial = "0",
         .help = "mixed load with --once: continue after this many operations"},
        {.name = "plot",
         .kind = ARGS_STRING,
         .value = &s->plot,
         .initial = "",
         .value_name = "FILE",
         .help = "plot the latencies to this SVG file"},
        {.name = "json",
         .kind = ARGS_BOOL,
         .value = &s->json,
         .initial = "false",
         .help = "print one JSON object"},
    };
    const struct args_spec spec = {
        .program = "catena-bench",
        .summary = "measures the throughput and latency of a Catena cluster and of this machine",
        .options = options,
        .option_count = sizeof options / sizeof options[0],
        .footer = "Exit status: 0 all measured, 1 an operation failed, 2 bad options.",
    };
    return args_parse(&spec, argc, argv, args, text);
}

/* Returns what is wrong with the options of the mixed load, or NULL. */
static const char *prepare_mix(struct bench_settings *s)
{
    s->seed = bench_now_ns();
    if (s->mix_text[0] == '\0')
        return s->first_key == 0 && s->generation == 0 && s->operations == 0 && s->skip == 0
                   ? NULL
                   : "--first-key, --generation, --operations and --skip need --mix";
    if (!workload_mix_parse(s->mix_text, &s->mix))
        return "--mix takes put, get, range and delete with weights up to 1000000: put=1,get=9";
    if (s->mix.weights[BENCH_RANGE] > 0 && s->range_bytes > s->size_bytes)
        return "ranges need larger objects: raise --size, or lower --range-size";
    if (s->skip > 0 && (!s->once || s->skip >= s->keys))
        return "--skip needs --once, and must be less than --keys";
    return NULL;
}

/* What the table of options cannot see. */
static void prepare(struct bench_settings *s)
{
    bench_check_only(s);
    const char *problem = prepare_mix(s);
    if (problem != NULL)
        bench_fatal(ARGS_EXIT_USAGE, "%s", problem);
    if (!keys_kind_parse(s->distribution, &s->keys_kind))
        bench_fatal(ARGS_EXIT_USAGE, "--distribution: \"%s\" is not uniform, zipf or hot",
                    s->distribution);
    if (s->s3[0] != '\0')
        s3_server_init(s->server, s);
    if (s->server->target.server.tls != NULL) /* OpenSSL writes without MSG_NOSIGNAL */
        (void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
}

static int run(struct bench_settings *s)
{
    static struct bench_result results[BENCH_RESULTS_MAX];
    struct text text = {0};
    FILE *plot = NULL; /* opened before the measurements: not to fail after an hour */
    prepare(s);
    if (s->plot[0] != '\0' && (plot = fopen(s->plot, "we")) == NULL)
        bench_fatal(ARGS_EXIT_USAGE, "--plot: cannot write %s: %s", s->plot, strerror(errno));
    uint32_t count = bench_run(s, results);
    s3_server_release(s->server);
    if (s->json)
        bench_report_json(s, results, count, &text);
    else
        bench_report_text(results, count, &text);
    (void)fputs(text_cstr(&text), stdout);
    if (plot != NULL) {
        text_clear(&text);
        bench_plot(results, count, &text);
        if (fputs(text_cstr(&text), plot) < 0 || fclose(plot) != 0)
            bench_fatal(EXIT_FAILURE, "--plot: cannot write %s: %s", s->plot, strerror(errno));
    }
    text_release(&text);
    uint64_t errors = 0;
    for (uint32_t i = 0; i < count; i++)
        errors += results[i].errors;
    return errors == 0 ? 0 : 1;
}

int main(int argc, char **argv)
{
    static struct s3_server server;
    static struct bench_settings settings = {.server = &server};
    struct args args;
    struct text text;
    text_init(&text);
    enum args_outcome outcome = parse(argc, argv, &settings, &args, &text);
    int status = 0;
    if (outcome == ARGS_RUN) {
        status = run(&settings);
    } else {
        (void)fprintf(outcome == ARGS_HELP ? stdout : stderr, "%s\n", text_cstr(&text));
        status = outcome == ARGS_HELP ? 0 : ARGS_EXIT_USAGE;
    }
    args_release(&args);
    text_release(&text);
    return status;
}
