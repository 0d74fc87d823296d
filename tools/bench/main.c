#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text.h"
#include "tools/bench/bench.h"
#include "tools/bench/s3.h"

enum { RESULTS_MAX = 24, PUT_LARGE_INFLIGHT = 8, LARGE_KEYS = 32 };

static const uint64_t FILL_US_MAX = 3600000000u;

uint64_t bench_now_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

void *bench_alloc(size_t bytes)
{
    void *memory = calloc(1, bytes);
    if (memory == NULL) {
        (void)fprintf(stderr, "catena-bench: out of memory (%zu bytes)\n", bytes);
        exit(1);
    }
    return memory;
}

struct bench {
    struct bench_settings settings;
    struct catena_client *client;
    struct s3_server server;
    struct bench_result results[RESULTS_MAX];
    uint32_t count;
    FILE *plot; /* opened before the measurements: not to fail after an hour */
};

/* NULL: not asked for. */
static struct bench_result *next_result(struct bench *bench, const char *name, const char *what)
{
    if (!bench_is_wanted(&bench->settings, name))
        return NULL;
    struct bench_result *result = &bench->results[bench->count++];
    *result = (struct bench_result){.name = name, .what = what};
    if (!bench->settings.json)
        (void)fprintf(stderr, "running %s: %s\n", name, what);
    return result;
}

static void run_machine(struct bench *bench)
{
    struct bench_result *result;
    if ((result = next_result(bench, "disk-write", "sequential write, fdatasync at the end")))
        bench_disk_sequential(&bench->settings, result);
    if ((result = next_result(bench, "disk-sync", "append 64 KiB, fdatasync each")))
        bench_disk_sync(&bench->settings, result);
    if ((result = next_result(bench, "tcp-echo", "64 bytes over loopback, one at a time")))
        bench_tcp_echo(&bench->settings, result);
}

/* Each load through the gateway comes right after the same load through the library. */
static void run_s3(struct bench *bench, const struct bench_settings *s, const char *name,
                   const char *what, enum bench_operation operation, uint64_t size_bytes,
                   uint32_t inflight, uint32_t *existing)
{
    struct bench_result *result;
    if (s->s3[0] == '\0' || (operation == BENCH_GET && *existing == 0))
        return;
    if ((result = next_result(bench, name, what)))
        s3_load(s, &bench->server, operation, size_bytes, inflight, existing, result);
}

/* Keys that are wanted unequally must all be there before: each is put once, unmeasured. */
static void fill(struct bench *bench, uint32_t *existing, uint32_t *s3_existing)
{
    struct bench_settings once = bench->settings;
    struct bench_result ignored = {0};
    if (once.keys_kind != KEYS_ZIPF || once.filled)
        return;
    once.keys_kind = KEYS_UNIFORM;
    once.rate = 0;
    once.once = true;
    once.duration_us = FILL_US_MAX;
    if (bench_is_wanted(&once, "put"))
        bench_load(&once, bench->client, BENCH_PUT, once.size_bytes, once.inflight, existing,
                   &ignored);
    if (once.s3[0] != '\0' && bench_is_wanted(&once, "s3-put"))
        s3_load(&once, &bench->server, BENCH_PUT, once.size_bytes, once.inflight, s3_existing,
                &ignored);
}

static void run_small(struct bench *bench)
{
    const struct bench_settings *s = &bench->settings;
    struct bench_settings unpaced = *s;
    struct bench_result *result;
    uint32_t existing = s->filled ? s->keys : 0;
    uint32_t s3_existing = existing;
    unpaced.rate = 0;
    fill(bench, &existing, &s3_existing);
    if ((result = next_result(bench, "put", "puts, durable on every replica")))
        bench_load(s, bench->client, BENCH_PUT, s->size_bytes, s->inflight, &existing, result);
    run_s3(bench, s, "s3-put", "the same through the gateway", BENCH_PUT, s->size_bytes,
           s->inflight, &s3_existing);
    if (existing > 0 && (result = next_result(bench, "get", "gets of what was put")))
        bench_load(s, bench->client, BENCH_GET, s->size_bytes, s->inflight, &existing, result);
    run_s3(bench, s, "s3-get", "the same through the gateway", BENCH_GET, s->size_bytes,
           s->inflight, &s3_existing);
    if ((result = next_result(bench, "list", "keys listed, with metadata, in pages of 1,000")))
        bench_list(s, bench->client, result);
    if (s->s3[0] != '\0' &&
        (result = next_result(bench, "s3-list", "the same through the gateway")))
        s3_list(s, &bench->server, result);
    if ((result = next_result(bench, "put-single", "puts, one at a time")))
        bench_load(&unpaced, bench->client, BENCH_PUT, s->size_bytes, 1, &existing, result);
    if (existing > 0 && (result = next_result(bench, "get-single", "gets, one at a time")))
        bench_load(&unpaced, bench->client, BENCH_GET, s->size_bytes, 1, &existing, result);
}

static void run_large(struct bench *bench)
{
    struct bench_settings s = bench->settings;
    struct bench_result *result;
    s.keys = LARGE_KEYS;
    uint32_t existing = s.filled ? s.keys : 0;
    uint32_t s3_existing = existing;
    s.rate = 0;
    s.keys_kind = KEYS_UNIFORM;
    if ((result = next_result(bench, "put-large", "large puts, 8 at once")))
        bench_load(&s, bench->client, BENCH_PUT, s.large_bytes, PUT_LARGE_INFLIGHT, &existing,
                   result);
    run_s3(bench, &s, "s3-put-large", "the same through the gateway", BENCH_PUT, s.large_bytes,
           PUT_LARGE_INFLIGHT, &s3_existing);
    if (existing > 0 && (result = next_result(bench, "get-large", "large gets, 8 at once")))
        bench_load(&s, bench->client, BENCH_GET, s.large_bytes, PUT_LARGE_INFLIGHT, &existing,
                   result);
    run_s3(bench, &s, "s3-get-large", "the same through the gateway", BENCH_GET, s.large_bytes,
           PUT_LARGE_INFLIGHT, &s3_existing);
    if ((result = next_result(bench, "stream-put", "files streamed in")))
        bench_stream_put(&bench->settings, bench->client, result);
    if ((result = next_result(bench, "stream-get", "the same files streamed out, compared")))
        bench_stream_get(&bench->settings, bench->client, result);
}

/* These need feature level 9, so they run only if --only names them. */
static void run_transactions(struct bench *bench)
{
    struct bench_result *result;
    if (bench->settings.only[0] == '\0')
        return;
    if ((result = next_result(bench, "txn", "transactions of two puts in two chains")))
        bench_transactions(&bench->settings, bench->client, result);
    if ((result = next_result(bench, "txn-contended", "16 writers increment 2 of 10 counters")))
        bench_contention(&bench->settings, bench->client, result);
    if ((result = next_result(bench, "snapshot", "snapshots created, with pauses between them")))
        bench_snapshots(&bench->settings, bench->client, result);
}

static void on_interrupt(int number)
{
    (void)number;
    workload_interrupt();
}

static void run_mixed_load(struct bench *bench, const struct bench_settings *s, bool is_s3,
                           struct bench_result *result)
{
    uint32_t existing = 0;
    if (is_s3)
        s3_load(s, &bench->server, BENCH_MIXED, s->size_bytes, s->inflight, &existing, result);
    else
        bench_load(s, bench->client, BENCH_MIXED, s->size_bytes, s->inflight, &existing, result);
}

/* Unless the load only puts, each key is put once before, unmeasured. */
static void run_mixed(struct bench *bench, bool is_s3)
{
    const struct bench_settings *s = &bench->settings;
    if (s->mix.total == 0 || (is_s3 && s->s3[0] == '\0'))
        return;
    struct bench_result *result = next_result(bench, is_s3 ? "s3-mixed" : "mixed", s->mix_text);
    if (result == NULL)
        return;
    const struct sigaction action = {.sa_handler = on_interrupt, .sa_flags = (int)SA_RESETHAND};
    (void)sigaction(SIGINT, &action, NULL);
    if (!s->filled && s->mix.weights[BENCH_PUT] != s->mix.total) {
        struct bench_settings puts = *s;
        struct bench_result filled = *result;
        puts.mix = (struct bench_mix){.weights[BENCH_PUT] = 1, .total = 1};
        puts.rate = puts.skip = puts.operations = 0;
        puts.once = true;
        puts.duration_us = FILL_US_MAX;
        puts.seed++;
        run_mixed_load(bench, &puts, is_s3, &filled);
        if (filled.errors > 0) {
            *result = filled;
            return;
        }
    }
    run_mixed_load(bench, s, is_s3, result);
}

static bool open_s3_bucket(struct bench *bench)
{
    struct text error;
    text_init(&error);
    bool exists = s3_ensure_bucket(&bench->server, &error);
    if (!exists)
        (void)fprintf(stderr, "catena-bench: %s\n", text_cstr(&error));
    text_release(&error);
    return exists;
}

static bool open_cluster(struct bench *bench)
{
    bool has_masters = bench->settings.masters[0] != '\0' || getenv("CATENA_MASTERS") != NULL;
    if (!has_masters && !bench_needs_library(&bench->settings))
        return open_s3_bucket(bench);
    struct catena_options options = CATENA_OPTIONS_INIT;
    options.masters = bench->settings.masters[0] == '\0' ? NULL : bench->settings.masters;
    options.requests_max = bench->settings.inflight + 64;
    if (catena_open(&options, &bench->client) != CATENA_OK) {
        (void)fprintf(stderr, "catena-bench: %s\n", catena_error_text());
        return false;
    }
    enum catena_status status = catena_bucket_create(bench->client, bench->settings.bucket);
    if (status != CATENA_OK && status != CATENA_BUCKET_EXISTS) {
        (void)fprintf(stderr, "catena-bench: %s\n", catena_error_text());
        return false;
    }
    return true;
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
        return s->first_key == 0 && s->operations == 0 && s->skip == 0
                   ? NULL
                   : "--first-key, --operations and --skip need --mix";
    if (!workload_mix_parse(s->mix_text, &s->mix))
        return "--mix takes put, get, range and delete with weights up to 1000000: put=1,get=9";
    if (s->mix.weights[BENCH_RANGE] > 0 && s->range_bytes > s->size_bytes)
        return "ranges need larger objects: raise --size, or lower --range-size";
    if (s->skip > 0 && (!s->once || s->skip >= s->keys))
        return "--skip needs --once, and must be less than --keys";
    return NULL;
}

/* What the table of options cannot see. 0, or the exit status after a message. */
static int prepare(struct bench *bench)
{
    struct bench_settings *s = &bench->settings;
    char complaint[160];
    struct text error;
    if (!bench_only_is_good(s, complaint, sizeof complaint)) {
        (void)fprintf(stderr, "catena-bench: %s\n", complaint);
        return ARGS_EXIT_USAGE;
    }
    const char *problem = prepare_mix(s);
    if (problem != NULL) {
        (void)fprintf(stderr, "catena-bench: %s\n", problem);
        return ARGS_EXIT_USAGE;
    }
    if (!keys_kind_parse(s->distribution, &s->keys_kind)) {
        (void)fprintf(stderr, "catena-bench: --distribution: \"%s\" is not uniform, zipf or hot\n",
                      s->distribution);
        return ARGS_EXIT_USAGE;
    }
    text_init(&error);
    bool is_good = s->s3[0] == '\0' || s3_server_init(&bench->server, s, &error);
    if (!is_good)
        (void)fprintf(stderr, "catena-bench: %s\n", text_cstr(&error));
    text_release(&error);
    if (!is_good)
        return ARGS_EXIT_USAGE;
    if (s->plot[0] != '\0' && (bench->plot = fopen(s->plot, "we")) == NULL) {
        (void)fprintf(stderr, "catena-bench: --plot: cannot write %s: %s\n", s->plot,
                      strerror(errno));
        return ARGS_EXIT_USAGE;
    }
    return 0;
}

/* False: the file does not have it. */
static bool write_plot(struct bench *bench)
{
    struct text svg;
    text_init(&svg);
    bench_plot(bench->results, bench->count, &svg);
    bool is_written = fputs(text_cstr(&svg), bench->plot) >= 0;
    is_written = fclose(bench->plot) == 0 && is_written;
    text_release(&svg);
    if (!is_written)
        (void)fprintf(stderr, "catena-bench: --plot: cannot write %s: %s\n", bench->settings.plot,
                      strerror(errno));
    return is_written;
}

static int run(struct bench *bench)
{
    int status = prepare(bench);
    if (status != 0)
        return status;
    if (bench->server.target.server.tls != NULL) /* OpenSSL writes without MSG_NOSIGNAL */
        (void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
    run_machine(bench);
    if (bench_needs_cluster(&bench->settings)) {
        if (!open_cluster(bench))
            return 1;
        run_small(bench);
        run_large(bench);
        run_transactions(bench);
        run_mixed(bench, false);
        run_mixed(bench, true);
        s3_server_release(&bench->server);
        catena_close(bench->client);
    }
    struct text text;
    text_init(&text);
    if (bench->settings.json)
        bench_report_json(&bench->settings, bench->results, bench->count, &text);
    else
        bench_report_text(bench->results, bench->count, &text);
    (void)fputs(text_cstr(&text), stdout);
    text_release(&text);
    uint64_t errors = 0;
    for (uint32_t i = 0; i < bench->count; i++)
        errors += bench->results[i].errors;
    if (bench->plot != NULL && !write_plot(bench))
        errors++;
    return errors == 0 ? 0 : 1;
}

int main(int argc, char **argv)
{
    static struct bench bench;
    struct args args;
    struct text text;
    text_init(&text);
    enum args_outcome outcome = parse(argc, argv, &bench.settings, &args, &text);
    int status = 0;
    if (outcome == ARGS_RUN) {
        status = run(&bench);
    } else {
        (void)fprintf(outcome == ARGS_HELP ? stdout : stderr, "%s\n", text_cstr(&text));
        status = outcome == ARGS_HELP ? 0 : ARGS_EXIT_USAGE;
    }
    args_release(&args);
    text_release(&text);
    return status;
}
