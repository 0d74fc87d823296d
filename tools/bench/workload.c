#include "tools/bench/workload.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"

enum { ERRORS_MAX = 1000, WEIGHT_MAX = 1000000 };

static atomic_bool is_interrupted;

/* BENCH_MIXED if there is no such operation. */
static unsigned operation_named(struct slice name)
{
    static const char *const names[BENCH_MIXED] = {[BENCH_PUT] = "put",
                                                   [BENCH_GET] = "get",
                                                   [BENCH_RANGE] = "range",
                                                   [BENCH_DELETE] = "delete"};
    unsigned operation = 0;
    while (operation < BENCH_MIXED && !slice_equal(name, slice_of_text(names[operation])))
        operation++;
    return operation;
}

bool workload_mix_parse(const char *text, struct bench_mix *ret_mix)
{
    struct bench_mix mix = {0};
    do {
        size_t length = strcspn(text, "=,");
        unsigned operation = operation_named(slice_of(text, length));
        unsigned long weight = 1;
        text += length;
        if (*text == '=') {
            size_t digits = strspn(text + 1, "0123456789");
            if (digits == 0)
                return false;
            weight = strtoul(text + 1, NULL, 10);
            text += 1 + digits;
        }
        if (operation == BENCH_MIXED || mix.weights[operation] != 0 || weight > WEIGHT_MAX ||
            (*text != ',' && *text != '\0'))
            return false;
        mix.weights[operation] = (uint32_t)weight;
        mix.total += (uint32_t)weight;
    } while (*text++ == ',');
    if (mix.total == 0)
        return false;
    *ret_mix = mix;
    return true;
}

void workload_interrupt(void)
{
    is_interrupted = true;
}

static bool are_coprime(uint64_t a, uint64_t b)
{
    while (b != 0) {
        uint64_t rest = a % b;
        a = b;
        b = rest;
    }
    return a == 1;
}

/* A stride that is coprime to the count visits every key once. Near the golden ratio, it also
 * spreads the keys of any period over the whole range: ascending keys would spare an LSM tree most
 * of its compaction. */
static uint64_t scattering_stride(uint32_t count)
{
    uint64_t stride = (uint64_t)(count * 0.6180339887498949);
    while (!are_coprime(stride, count))
        stride++;
    return stride;
}

void workload_init(struct workload *workload, const struct bench_settings *settings,
                   enum bench_operation operation, uint64_t size_bytes, uint32_t existing,
                   struct bench_result *result)
{
    *workload = (struct workload){
        .settings = settings, .operation = operation, .limit = UINT64_MAX, .result = result};
    values_init(&workload->values, size_bytes);
    keys_init(&workload->keys, settings->keys_kind,
              operation == BENCH_GET ? existing : settings->keys);
    result->size_bytes = size_bytes;
    result->rate = settings->rate;
    if (operation == BENCH_PUT && settings->once)
        workload->limit = settings->keys;
    if (operation != BENCH_MIXED)
        return;
    workload->values.generation = settings->generation;
    workload->random = settings->seed;
    workload->keys.random = bench_random(&workload->random);
    workload->stride = scattering_stride(settings->keys);
    if (settings->once)
        workload->limit = settings->keys - settings->skip;
    if (settings->operations != 0 && settings->operations < workload->limit)
        workload->limit = settings->operations;
}

void workload_release(struct workload *workload)
{
    values_release(&workload->values);
}

bool workload_has_more(const struct workload *workload)
{
    return workload->begun < workload->limit && workload->result->errors < ERRORS_MAX &&
           !is_interrupted;
}

static enum bench_operation draw_operation(struct workload *workload)
{
    const struct bench_mix *mix = &workload->settings->mix;
    uint64_t draw = bench_random(&workload->random) % mix->total;
    unsigned operation = 0;
    while (draw >= mix->weights[operation])
        draw -= mix->weights[operation++];
    return (enum bench_operation)operation;
}

static void next_mixed(struct workload *workload, struct request *request)
{
    const struct bench_settings *settings = workload->settings;
    uint64_t size_bytes = workload->values.size_bytes;
    uint64_t turn = settings->skip + workload->begun;
    request->key = settings->once ? (uint32_t)(turn * workload->stride % settings->keys)
                                  : keys_next(&workload->keys);
    request->key += settings->first_key;
    request->operation = draw_operation(workload);
    if (request->operation == BENCH_PUT) {
        if (request->buffer == NULL)
            request->buffer = mem_alloc(size_bytes + 1);
        values_make(&workload->values, request->key, bench_random(&workload->random),
                    request->buffer);
        request->value = request->buffer;
    } else if (request->operation == BENCH_RANGE) {
        request->length = settings->range_bytes;
        request->offset = bench_random(&workload->random) % (size_bytes - request->length + 1);
    } else if (request->operation == BENCH_DELETE) {
        request->length = 0;
    }
}

void workload_next(struct workload *workload, struct request *request)
{
    request->offset = 0;
    request->length = workload->values.size_bytes;
    if (workload->operation == BENCH_MIXED) {
        next_mixed(workload, request);
    } else {
        bool takes_turns = workload->operation == BENCH_PUT && workload->keys.kind == KEYS_UNIFORM;
        request->operation = workload->operation;
        request->key = takes_turns ? (uint32_t)(workload->begun % workload->keys.count)
                                   : keys_next(&workload->keys);
        request->value = workload->values.pool;
    }
    request->name_length = values_name(workload->values.size_bytes, request->key, request->name);
    workload->begun++;
}

void request_release(struct request *request)
{
    mem_free(request->buffer);
}

void workload_succeeded(struct workload *workload, const struct request *request,
                        struct slice answer, uint64_t latency_ns)
{
    bool is_read = request->operation == BENCH_GET || request->operation == BENCH_RANGE;
    if (is_read && answer.length != request->length) {
        bench_note_error(workload->result, request->name, "the value has another length");
    } else if (is_read && workload->operation == BENCH_MIXED &&
               !values_match(&workload->values, request->key, request->offset, answer)) {
        bench_note_error(workload->result, request->name,
                         "the value is not what a mixed load has put");
    } else {
        histogram_add(&workload->histogram, latency_ns);
        workload->result->operations++;
        workload->result->moved_bytes += request->length;
    }
}

void workload_missed(struct workload *workload, const struct request *request, uint64_t latency_ns)
{
    const struct bench_settings *settings = workload->settings;
    if (workload->operation != BENCH_MIXED || settings->mix.weights[BENCH_DELETE] == 0 ||
        settings->once || request->operation == BENCH_PUT) {
        bench_note_error(workload->result, request->name, "there is no such key");
        return;
    }
    histogram_add(&workload->histogram, latency_ns);
    workload->result->operations++;
    workload->result->missing++;
}

void workload_count_waiting(struct workload *workload, struct pace *pace, uint64_t end_ns,
                            uint64_t now_ns)
{
    uint64_t until_ns = now_ns < end_ns ? now_ns : end_ns;
    for (; pace->count < workload->limit && pace_due_ns(pace) < until_ns; pace->count++) {
        histogram_add(&workload->histogram, until_ns - pace_due_ns(pace));
        workload->result->not_begun++;
    }
}

void bench_note_error(struct bench_result *result, const char *what, const char *detail)
{
    if (result->errors++ == 0)
        text_format(result->first_error, sizeof result->first_error, "%s: %s", what,
                    detail == NULL ? "" : detail);
}

bool bench_succeeded(struct bench_result *result, enum catena_status status)
{
    if (status != CATENA_OK)
        bench_note_error(result, catena_status_name(status), catena_error_text());
    return status == CATENA_OK;
}
