/* catena-bench: how fast a cluster is, beside what the machine can do in the same minute.
 *
 * Each measurement fills one `struct bench_result`; report.c prints them. Uses the public client
 * library only. */
#ifndef CATENA_TOOLS_BENCH_BENCH_H
#define CATENA_TOOLS_BENCH_BENCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/daemon/args.h"
#include "base/text.h"
#include "client/include/catena.h"
#include "tools/bench/histogram.h"
#include "tools/bench/keys.h"
#include "tools/bench/pace.h"
#include "tools/bench/values.h"

/* A curve has the latency at 1 - 10^(-i/8) of the operations, i = 0, 1, ... */
enum { BENCH_STREAMS_MAX = 64, BENCH_CURVE_STEPS = 8, BENCH_CURVE_POINTS = 5 * 8 + 1 };
enum { BENCH_RESULTS_MAX = 24 };

/* A load consists of puts, of gets, or is mixed. */
enum bench_operation { BENCH_PUT, BENCH_GET, BENCH_RANGE, BENCH_DELETE, BENCH_MIXED };

/* How often a mixed load draws each operation. */
struct bench_mix {
    uint32_t weights[BENCH_MIXED];
    uint32_t total; /* 0: there is no mixed load */
};

struct bench_settings {
    struct catena_client *client; /* NULL until a measurement needs it */
    struct s3_server *server;     /* s3.h */
    const char *masters;
    const char *bucket;
    const char *only; /* comma-separated names of measurements; "" = all */
    const char *directory;
    const char *s3; /* [http[s]://]HOST:PORT of an S3 server; "" = none */
    const char *s3_ca;
    bool is_s3_unsigned;
    const char *distribution;
    const char *plot; /* file for the SVG; "" = none */
    enum keys_kind keys_kind;
    uint64_t size_bytes;
    uint64_t stream_bytes;
    uint64_t large_bytes;
    uint64_t file_bytes;
    uint64_t duration_us;
    uint32_t inflight;
    uint32_t rate; /* of put and get: operations in a second; 0 = as fast as they go */
    uint32_t keys;
    uint32_t streams;
    bool json;
    bool once;   /* puts end when each key was put */
    bool filled; /* an earlier run has put each key: gets need no put before */

    /* For mixed loads only. */
    const char *mix_text;
    struct bench_mix mix;
    uint64_t range_bytes;
    uint64_t seed; /* differs between runs, so that one run does not warm the caches for the next */
    uint32_t first_key;
    uint32_t generation;
    uint32_t skip;
    uint32_t operations; /* 0 = no limit */
};

struct bench_result {
    const char *name;
    const char *what; /* one phrase for the table */
    uint64_t size_bytes;
    uint32_t inflight;
    uint64_t operations;
    uint64_t errors;
    uint64_t missing;     /* operations that found their key deleted */
    uint64_t moved_bytes; /* of values */
    double seconds;
    double operations_per_second;
    double megabytes_per_second; /* 10^6 bytes */
    double p50_us;
    double p99_us;
    double maximum_us;
    double p999_us;
    uint32_t rate;                       /* asked for; 0 = as fast as it goes */
    uint64_t not_begun;                  /* due, and not begun when the time was over */
    uint64_t samples;                    /* latencies of the curve */
    double curve_us[BENCH_CURVE_POINTS]; /* see above */
    uint32_t writers;                    /* that contended for keys; 0 in other measurements */
    uint64_t fewest_commits;             /* of any of these writers */
    char first_error[256];
};

uint64_t bench_now_ns(void);
/* Prints the line, and ends the program. */
_Noreturn void bench_fatal(int status, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Memory, or the end of the program with a clear line. */
void *bench_alloc(size_t bytes);

/* ---- wanted.c ---- */

/* Ends the program if settings->only names something that does not exist or cannot be measured
 * alone. */
void bench_check_only(const struct bench_settings *settings);
/* Connects if need be, and returns the number of results. */
uint32_t bench_run(struct bench_settings *settings, struct bench_result results[BENCH_RESULTS_MAX]);

/* Load of single operations (load.c). `existing`: how many of the keys exist afterwards. */
void bench_load(const struct bench_settings *settings, enum bench_operation operation,
                uint32_t *existing, struct bench_result *result);

/* All keys of the bucket, again and again, in pages of 1,000; an operation is a key. */
void bench_list(const struct bench_settings *settings, struct bench_result *result);
/* Rates and quantiles of what has ended now; operations and moved_bytes are set. */
void bench_finish(const struct histogram *histogram, uint64_t started_ns,
                  struct bench_result *result);

/* Streams of large values (stream.c): several at once, each of stream_bytes. */
void bench_stream_put(const struct bench_settings *settings, struct bench_result *result);
void bench_stream_get(const struct bench_settings *settings, struct bench_result *result);

/* transaction_load.c, contention.c and snapshots.c. */
void bench_transactions(const struct bench_settings *settings, struct bench_result *result);
void bench_contention(const struct bench_settings *settings, struct bench_result *result);
void bench_snapshots(const struct bench_settings *settings, struct bench_result *result);

/* The machine (baseline.c). */
void bench_disk_sequential(const struct bench_settings *settings, struct bench_result *result);
void bench_disk_sync(const struct bench_settings *settings, struct bench_result *result);
void bench_tcp_echo(const struct bench_settings *settings, struct bench_result *result);

/* plot.c: latency over the share of operations, one line for each result that has latencies. */
void bench_plot(const struct bench_result *results, uint32_t count, struct text *svg);

/* report.c */
void bench_report_text(const struct bench_result *results, uint32_t count, struct text *text);
void bench_report_json(const struct bench_settings *settings, const struct bench_result *results,
                       uint32_t count, struct text *text);

#endif
