/* Large objects that live long enough to be coded and rebuilt. Keys with low numbers are replaced
 * often, and the others rarely. The history judges whole reads; the worker judges ranges. */
#include <stdlib.h>
#include <string.h>

#include "base/features.h"
#include "base/system/clock.h"
#include "tools/chaos/workload/load.h"

enum {
    KEYS = 12,
    REST_US = 150000,
    BYTES_MIN = 66000,
    BYTES_MAX = 2200000,
    RANGE_BYTES_MAX = 300000,
    WRITE_ONCE_IN = 5,
    DELETE_ONCE_IN = 5, /* of the writes */
};

static void put(struct worker *worker, const char *key)
{
    uint64_t most = prng_between(&worker->prng, BYTES_MIN, BYTES_MAX);
    worker_put(worker, key, prng_between(&worker->prng, BYTES_MIN, most), CATENA_ALWAYS);
}

/* `whole` is the value of the version that the worker saw last. */
static void check_range(struct worker *worker, const char *key, struct slice whole)
{
    void *bytes = NULL;
    size_t length = 0;
    struct catena_info info = {0};
    size_t offset = prng_below(&worker->prng, whole.length);
    size_t asked = prng_between(&worker->prng, 1, RANGE_BYTES_MAX);
    size_t left = whole.length - offset;
    struct slice wanted = slice_of(whole.data + offset, asked < left ? asked : left);
    uint64_t call_us = clock_monotonic_us();
    enum catena_status status =
        catena_get_range(worker->load->client, load_bucket, key, strlen(key), offset, asked, NULL,
                         &bytes, &length, &info);
    if (status == CATENA_OK && info.version.epoch == worker->seen.epoch &&
        info.version.lsn == worker->seen.lsn)
        (void)worker_expect(
            worker, PROMISE_CODED, key, slice_equal(slice_of(bytes, length), wanted),
            "the range of %zu bytes at %zu differs from the whole object", asked, offset);
    worker_note_call(worker, call_us, status);
    catena_info_release(&info);
    free(bytes);
}

static void read_or_create(struct worker *worker, const char *key)
{
    void *bytes = NULL;
    size_t length = 0;
    if (worker_get_bytes(worker, key, &bytes, &length) == CATENA_NO_KEY)
        put(worker, key);
    else if (worker->outcome == RECORD_DONE)
        check_range(worker, key, slice_of(bytes, length));
    free(bytes);
}

static void step(struct worker *worker)
{
    char key[LOAD_KEY_BYTES];
    bool writes = prng_once_in(&worker->prng, WRITE_ONCE_IN);
    uint64_t keys = writes ? prng_between(&worker->prng, 1, KEYS) : KEYS;
    (void)text_format(key, sizeof key, "coding-%u", (unsigned)prng_below(&worker->prng, keys));
    if (!writes)
        read_or_create(worker, key);
    else if (prng_once_in(&worker->prng, DELETE_ONCE_IN))
        worker_delete(worker, key);
    else
        put(worker, key);
    worker_pause(worker, prng_below(&worker->prng, 2 * (uint64_t)REST_US));
}

const struct workload work_coding = {
    .name = "coding",
    .what = "erasure-coded objects are read, whole and in ranges, and now and then replaced",
    .workers = 2,
    .level = FEATURES_CODING,
    .needs_coding = true,
    .step = step,
};
