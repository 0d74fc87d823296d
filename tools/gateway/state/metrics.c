#include "tools/gateway/state/metrics.h"

#include <stdlib.h>

#include "base/daemon/metrics.h"
#include "tools/gateway/text/encode.h"

enum { CLASSES = 6 };

static const uint64_t bounds_us[METRICS_BUCKETS] = {
    500, 1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 1000000, 5000000, 30000000};

struct counters {
    atomic_uint_fast64_t by_class[CLASSES]; /* status / 100; 0 = no answer */
    struct metrics_times times;
};

struct gw_metrics {
    struct counters operations[GW_OPERATION_COUNT];
    atomic_uint_fast64_t bytes_in;
    atomic_uint_fast64_t bytes_out;
};

struct gw_metrics *gw_metrics_new(void)
{
    struct gw_metrics *metrics = gw_zalloc(sizeof *metrics);
    for (unsigned i = 0; i < GW_OPERATION_COUNT; i++)
        metrics->operations[i].times.bounds_us = bounds_us;
    return metrics;
}

void gw_metrics_free(struct gw_metrics *metrics)
{
    free(metrics);
}

void gw_metrics_note(struct gw_metrics *metrics, enum gw_operation operation, unsigned status,
                     uint64_t duration_us, uint64_t bytes_in, uint64_t bytes_out)
{
    struct counters *counters = &metrics->operations[operation];
    unsigned class = status / 100 < CLASSES ? status / 100 : 0;
    atomic_fetch_add(&counters->by_class[class], 1);
    metrics_times_note(&counters->times, duration_us);
    atomic_fetch_add(&metrics->bytes_in, bytes_in);
    atomic_fetch_add(&metrics->bytes_out, bytes_out);
}

static void print_requests(const struct gw_metrics *metrics, struct text *out)
{
    static const char *const classes[CLASSES] = {"none", "1xx", "2xx", "3xx", "4xx", "5xx"};
    const char *name = "catena_gateway_requests_total";
    metrics_begin(
        out, name, "counter",
        "S3 requests by operation and status class; none means that no response was sent.");
    for (unsigned i = 0; i < GW_OPERATION_COUNT; i++) {
        for (unsigned j = 0; j < CLASSES; j++) {
            uint64_t count = atomic_load(&metrics->operations[i].by_class[j]);
            if (count > 0)
                metrics_add(out, name, count, "operation=\"%s\",status=\"%s\"",
                            gw_operation_name((enum gw_operation)i), classes[j]);
        }
    }
}

static void print_times(const struct gw_metrics *metrics, struct text *out)
{
    const char *name = "catena_gateway_request_seconds";
    metrics_begin(out, name, "histogram",
                  "Latency of S3 requests, from the request line to the end of the response.");
    for (unsigned i = 0; i < GW_OPERATION_COUNT; i++) {
        char labels[80];
        const struct metrics_times *times = &metrics->operations[i].times;
        if (metrics_times_count(times) > 0)
            metrics_add_times(out, name, times,
                              text_format(labels, sizeof labels, "operation=\"%s\"",
                                          gw_operation_name((enum gw_operation)i)));
    }
}

void gw_metrics_print(const struct gw_metrics *metrics, uint32_t in_flight, struct text *out)
{
    print_requests(metrics, out);
    print_times(metrics, out);
    metrics_one(out, "catena_gateway_received_bytes_total", "counter",
                atomic_load(&metrics->bytes_in), "Bytes of S3 request bodies received.");
    metrics_one(out, "catena_gateway_sent_bytes_total", "counter", atomic_load(&metrics->bytes_out),
                "Bytes of S3 response bodies sent.");
    metrics_one(out, "catena_gateway_requests_in_flight", "gauge", in_flight,
                "S3 requests in flight.");
}
