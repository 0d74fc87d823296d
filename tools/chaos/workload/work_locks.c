/* Counters that are raised under locks: read, wait, write without a condition, with the fence only.
 *
 * A counter is exact if each write replaces what its writer has read. That is what compare and set
 * promises, so the history has the writes as such, and its judges do the rest, also for holders
 * that were killed. Workers pause while they hold a lock, so that is where faults find them. */
#include <stdlib.h>
#include <string.h>

#include "base/features.h"
#include "base/system/clock.h"
#include "tools/chaos/workload/load.h"
#include "tools/chaos/workload/value.h"

enum { LOCKS = 3, TTL_MS = 2000, HOLD_US = 150000 };

/* *ret_value 0: there is none yet. */
static bool read_counter(struct worker *worker, const char *key, uint32_t *ret_value,
                         struct catena_version *ret_token)
{
    void *bytes = NULL;
    size_t length = 0;
    struct catena_info info = {0};
    struct record record = {.kind = LINEAR_READ};
    crew_call(&worker->load->crew, worker->number, key, &record);
    enum catena_status status = catena_get(worker->load->client, load_bucket, key, strlen(key),
                                           NULL, &bytes, &length, &info);
    if (status == CATENA_OK) {
        record.value = value_parse(bytes, length);
        if (record.value == 0 || info.meta_length != sizeof *ret_token)
            record.outcome = RECORD_GARBLED;
        else
            memcpy(ret_token, info.meta, sizeof *ret_token);
    }
    worker_return(worker, key, &record, status, &info);
    free(bytes);
    *ret_value = record.value;
    return record.outcome == RECORD_DONE;
}

/* The writer's token goes into the metadata, for the next one to compare. */
static bool write_counter(struct worker *worker, const char *key, uint32_t former,
                          const struct catena_fence *fence)
{
    uint8_t bytes[VALUE_BYTES_MIN];
    struct catena_info info = {0};
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct record record = {.kind = LINEAR_PUT,
                            .value = worker_next_value(worker),
                            .condition = former == 0 ? WIRE_CONDITION_ABSENT : WIRE_CONDITION_MATCH,
                            .expected_value = former};
    options.fence = fence;
    options.meta = &fence->token;
    options.meta_length = sizeof fence->token;
    value_fill(record.value, bytes, sizeof bytes);
    crew_call(&worker->load->crew, worker->number, key, &record);
    enum catena_status status = catena_put(worker->load->client, load_bucket, key, strlen(key),
                                           bytes, sizeof bytes, &options, &info);
    worker_return(worker, key, &record, status, &info);
    return status == CATENA_OK;
}

/* Never asks whether it still holds the lock: the fence alone has to keep a late write out. */
static void raise_counter(struct worker *worker, const char *key, const struct catena_fence *fence,
                          uint64_t hold_us)
{
    uint32_t value = 0;
    struct catena_version former = {0, 0};
    bool is_read = read_counter(worker, key, &value, &former);
    worker_pause(worker, hold_us);
    if (is_read && write_counter(worker, key, value, fence))
        (void)worker_expect(worker, PROMISE_TOKENS, key,
                            origin_compare(worker_origin(fence->token), worker_origin(former)) > 0,
                            "it was written with a token that is not greater than the one before");
}

/* The first lock guards the whole bucket, and its counter is another key. */
static void step(struct worker *worker)
{
    char key[LOAD_KEY_BYTES];
    char other[LOAD_KEY_BYTES];
    struct catena_lock *lock = NULL;
    struct catena_lock_options options = CATENA_LOCK_OPTIONS_INIT;
    options.ttl_ms = TTL_MS;
    options.wait_ms = LOAD_TIMEOUT_MS;
    options.guards_bucket = worker->index == 0;
    (void)text_format(key, sizeof key, "lock-%u", worker->index);
    (void)text_format(other, sizeof other, "lock-%u/lease", worker->index);
    const char *name = options.guards_bucket ? other : key;
    uint64_t call_us = clock_monotonic_us();
    enum catena_status status =
        catena_lock_acquire(worker->load->client, load_bucket, name, strlen(name), &options, &lock);
    worker_note(worker, other, call_us, status);
    if (status != CATENA_OK) {
        worker_pause(worker, HOLD_US);
        return;
    }
    raise_counter(worker, key, catena_lock_fence(lock), prng_below(&worker->prng, HOLD_US));
    (void)catena_lock_release(lock);
}

const struct workload work_locks = {
    .name = "lock",
    .what = "counters raised under locks, with a fence and no condition: no update is lost",
    .workers = LOCKS,
    .level = FEATURES_LOCKS,
    .step = step,
};
