#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/system/clock.h"
#include "tools/chaos/workload/load.h"
#include "tools/chaos/workload/value.h"

const char load_bucket[] = "chaos";

void worker_pause(const struct worker *worker, uint64_t us)
{
    crew_pause(&worker->load->crew, worker->number, us);
}

bool worker_goes_on(const struct worker *worker)
{
    return !atomic_load(&worker->load->crew.is_stopping);
}

struct origin worker_origin(struct catena_version version)
{
    return (struct origin){version.epoch, version.lsn};
}

static enum record_outcome outcome_of(enum linear_kind kind, enum catena_status status)
{
    switch ((int)status) {
    case CATENA_OK:
        return RECORD_DONE;
    case CATENA_CONDITION_FAILED:
        return RECORD_REFUSED;
    case CATENA_NO_KEY:
        return kind == LINEAR_READ ? RECORD_DONE : RECORD_MISSING;
    case CATENA_OUTCOME_UNKNOWN:
        return RECORD_UNKNOWN;
    case CATENA_CORRUPT:
        return RECORD_GARBLED;
    default:
        return RECORD_FAILED;
    }
}

bool worker_expects_corruption(const struct worker *worker)
{
    return atomic_load(&worker->load->crew.progress->has_corrupt_records);
}

void worker_return(struct worker *worker, const char *key, struct record *record,
                   enum catena_status status, struct catena_info *info)
{
    record->worker = worker->number;
    record->version = worker_origin(info->version);
    if (status == CATENA_CORRUPT && worker_expects_corruption(worker))
        record->outcome = RECORD_FAILED; /* counts as a wait, which has its own limit */
    else if (record->outcome != RECORD_GARBLED)
        record->outcome = outcome_of(record->kind, status);
    if (record->outcome == RECORD_DONE)
        worker->seen = info->version;
    worker->outcome = record->outcome;
    crew_return(&worker->load->crew, key, record);
    catena_info_release(info);
}

enum catena_status worker_get_bytes(struct worker *worker, const char *key, void **ret_bytes,
                                    size_t *ret_length)
{
    void *bytes = NULL;
    size_t length = 0;
    struct catena_info info = {0};
    struct record record = {.kind = LINEAR_READ, .call_us = clock_monotonic_us()};
    enum catena_status status = catena_get(worker->load->client, load_bucket, key, strlen(key),
                                           NULL, &bytes, &length, &info);
    if (status == CATENA_OK) {
        record.value = value_parse(bytes, length);
        record.outcome = record.value == 0 ? RECORD_GARBLED : RECORD_DONE;
    }
    worker_return(worker, key, &record, status, &info);
    *ret_bytes = bytes;
    *ret_length = length;
    return status;
}

enum catena_status worker_get(struct worker *worker, const char *key)
{
    void *bytes = NULL;
    size_t length = 0;
    enum catena_status status = worker_get_bytes(worker, key, &bytes, &length);
    free(bytes);
    return status;
}

void worker_note(struct worker *worker, const char *key, uint64_t call_us,
                 enum catena_status status)
{
    struct catena_info info = {0};
    struct record record = {.kind = LINEAR_READ, .call_us = call_us};
    worker_return(worker, key, &record, status, &info);
}

void worker_note_call(struct worker *worker, uint64_t call_us, enum catena_status status)
{
    worker_note(worker, worker->workload->name, call_us,
                status == CATENA_CONDITION_FAILED ? CATENA_OK : status);
}

bool worker_expect(struct worker *worker, enum promise promise, const char *key, bool holds,
                   const char *format, ...)
{
    history_write_judged(&worker->load->crew.history, promise);
    if (holds)
        return true;
    struct finding finding = {.promise = promise, .at_us = clock_monotonic_us()};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(finding.why, sizeof finding.why, format, arguments);
    va_end(arguments);
    (void)text_format(finding.key, sizeof finding.key, "%s", key);
    history_write_finding(&worker->load->crew.history, &finding);
    return false;
}

uint32_t worker_next_value(struct worker *worker)
{
    return crew_next_value(&worker->load->crew);
}

void worker_put(struct worker *worker, const char *key, size_t length,
                enum catena_condition condition)
{
    static const enum wire_condition conditions[] = {
        [CATENA_ALWAYS] = WIRE_CONDITION_NONE,
        [CATENA_IF_ABSENT] = WIRE_CONDITION_ABSENT,
        [CATENA_IF_VERSION] = WIRE_CONDITION_MATCH,
        [CATENA_IF_EXISTS] = WIRE_CONDITION_EXISTS,
    };
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.condition = condition;
    struct record record = {
        .kind = LINEAR_PUT, .condition = conditions[condition], .value = worker_next_value(worker)};
    if (condition == CATENA_IF_VERSION) {
        options.version = worker->seen;
        record.expected = worker_origin(worker->seen);
    }
    uint8_t *bytes = mem_alloc(length);
    value_fill(record.value, bytes, length);
    struct catena_info info = {0};
    crew_call(&worker->load->crew, worker->number, key, &record);
    enum catena_status status = catena_put(worker->load->client, load_bucket, key, strlen(key),
                                           bytes, length, &options, &info);
    worker_return(worker, key, &record, status, &info);
    mem_free(bytes);
}

void worker_delete(struct worker *worker, const char *key)
{
    struct catena_info info = {0};
    struct record record = {.kind = LINEAR_DELETE};
    crew_call(&worker->load->crew, worker->number, key, &record);
    enum catena_status status =
        catena_delete(worker->load->client, load_bucket, key, strlen(key), NULL, &info);
    worker_return(worker, key, &record, status, &info);
}
