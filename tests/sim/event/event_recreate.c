/* A bucket is emptied, deleted and created again under the same name, each step through any
 * client, so that clients and nodes with an older map meet the new bucket.
 *
 * Between two such events the bucket is in use: one key is written and read back. A read shows the
 * latest acknowledged value, never one of the deleted bucket, and never "no such key". Then a lock
 * is taken and never released. It has one holder at a time and its tokens grow, in whichever bucket
 * of that name (R57). */
#include <string.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/features.h"
#include "base/hash.h"
#include "tests/sim/event/events.h"
#include "tests/sim/workload/workload.h"

enum { AGAIN_US = 100000, VALUE_BYTES = 8, READS = 3, TTL_MS_MAX = 1500 };

enum step {
    STEP_IDLE,
    STEP_DELETE_KEY,
    STEP_DELETE_BUCKET,
    STEP_CREATE,
    STEP_PUT,
    STEP_GET,
    STEP_CLAIM
};

static struct {
    struct world *world;
    enum step step;
    uint64_t generation; /* of the bucket; it is the key's value */
    struct buf *value;
    uint64_t put_us; /* when the latest put was submitted */
    uint32_t reads;
    bool is_deleted;        /* and no put into its successor has been acknowledged yet */
    uint32_t ttl_ms;        /* of the claim in progress */
    uint64_t claimed_us;    /* when it was submitted */
    struct origin token;    /* of the latest holder */
    uint64_t held_since_us; /* when it submitted its claim */
    uint64_t held_until_us; /* its lease surely lasts so long */
} recreate;

static void take_step(struct world *world, void *subject, uint64_t number);

static void go_to(enum step step, uint64_t pause_max_us)
{
    recreate.step = step;
    if (step != STEP_IDLE)
        world_plan(recreate.world, events_draw(1, pause_max_us), take_step, NULL, 0);
}

static struct place place(void)
{
    return place_of("again", slice_of_text("key"));
}

static void judge_read(const struct cl_effect *done)
{
    struct slice value = buf_slice(done->message.payload);
    if (done->result.err == ERR_NO_KEY)
        judge_fail(recreate.world, place(), recreate.put_us,
                   "the re-created bucket lacks an acknowledged object");
    else if (value.length != VALUE_BYTES || bytes_get_u64(value.data) != recreate.generation)
        world_fail(recreate.world, "the re-created bucket shows an object of the deleted one");
}

static void judge_holder(struct origin token)
{
    struct world *world = recreate.world;
    if (world->now_us < recreate.held_until_us)
        judge_fail(world, place(), recreate.held_since_us,
                   "the lock of a re-created bucket has two holders");
    if (origin_compare(token, recreate.token) <= 0)
        world_fail(world, "the token of a re-created bucket's lock went back");
    recreate.token = token;
    recreate.held_since_us = recreate.claimed_us;
    recreate.held_until_us =
        recreate.claimed_us + (uint64_t)recreate.ttl_ms * (1000000 - 2 * SIM_DRIFT_PPM) / 1000;
}

/* Below the newest level, tokens begin again with the bucket. */
static bool wants_lock(void)
{
    return recreate.world->founding_level == FEATURES_KNOWN && events_once_in(2);
}

/* STEP_IDLE: the same step again. */
static enum step step_after(enum err err)
{
    switch (recreate.step) {
    case STEP_DELETE_KEY:
        return err == ERR_OK || err == ERR_NO_KEY || err == ERR_NO_BUCKET ? STEP_DELETE_BUCKET
                                                                          : STEP_IDLE;
    case STEP_DELETE_BUCKET: /* a put whose outcome was unknown may have come late */
        return err == ERR_OK || err == ERR_NO_BUCKET ? STEP_CREATE : STEP_DELETE_KEY;
    case STEP_CREATE:
        return err == ERR_OK || err == ERR_BUCKET_EXISTS ? STEP_PUT : STEP_IDLE;
    case STEP_PUT: /* so may a deletion of the bucket */
        return err == ERR_OK ? STEP_GET : err == ERR_NO_BUCKET ? STEP_CREATE : STEP_IDLE;
    case STEP_GET:
    case STEP_CLAIM:
    case STEP_IDLE:
        break;
    }
    return STEP_IDLE;
}

static void answered(void *context, const struct cl_effect *done)
{
    (void)context;
    enum err err = done->result.err;
    world_trace(recreate.world, "event: recreate step %d: %s", (int)recreate.step, err_name(err));
    if (recreate.step == STEP_GET) {
        if (err == ERR_OK || err == ERR_NO_KEY)
            judge_read(done);
        go_to(++recreate.reads < READS ? STEP_GET : wants_lock() ? STEP_CLAIM : STEP_IDLE, 1000);
        return;
    }
    if (recreate.step == STEP_CLAIM) {
        if (err == ERR_OK && !origin_is_none(done->result.token))
            judge_holder(done->result.token);
        go_to(STEP_IDLE, 0);
        return;
    }
    if (recreate.step == STEP_DELETE_BUCKET && err == ERR_OK) {
        recreate.is_deleted = true;
        recreate.generation++;
        events_note(COVERAGE_BUCKET_RECREATED);
    }
    if (recreate.step == STEP_PUT && err == ERR_OK)
        recreate.is_deleted = false;
    recreate.reads = 0;
    enum step next = step_after(err);
    go_to(next == STEP_IDLE ? recreate.step : next,
          next == STEP_IDLE || events_once_in(3) ? 3 * AGAIN_US : 1000);
}

static void take_step(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    static const enum cl_op_kind kinds[] = {[STEP_DELETE_KEY] = CL_OP_DELETE,
                                            [STEP_DELETE_BUCKET] = CL_OP_BUCKET_DELETE,
                                            [STEP_CREATE] = CL_OP_BUCKET_CREATE,
                                            [STEP_PUT] = CL_OP_PUT,
                                            [STEP_GET] = CL_OP_GET,
                                            [STEP_CLAIM] = CL_OP_LOCK};
    struct cl_submit submit = {.kind = kinds[recreate.step],
                               .bucket = slice_of_text("again"),
                               .key = slice_of_text("key"),
                               .wall_ms = 1};
    if (recreate.step == STEP_PUT) {
        recreate.put_us = world->now_us;
        buf_unref(recreate.value);
        submit.payload = recreate.value = buf_new(VALUE_BYTES);
        bytes_put_u64(recreate.value->data, recreate.generation);
        submit.size = VALUE_BYTES;
        submit.checksum = checksum_bytes(buf_slice(recreate.value));
    }
    if (recreate.step == STEP_CLAIM) {
        submit.lock_step = WIRE_LOCK_CLAIM;
        submit.owner = (struct id128){.high = 1, .low = events_draw(1, UINT64_MAX)};
        submit.ttl_ms = recreate.ttl_ms = (uint32_t)events_draw(BOUND_LOCK_TTL_MS_MIN, TTL_MS_MAX);
        recreate.claimed_us = world->now_us;
    }
    events_submit(submit, answered, NULL);
}

static void init(struct world *world)
{
    recreate.world = world;
    recreate.step = STEP_CREATE;
    world_plan(world, 3000000, take_step, NULL, 0);
}

static bool is_busy(void)
{
    return recreate.step != STEP_IDLE;
}

static bool begin(struct world *world)
{
    (void)world;
    if (is_busy())
        return false;
    go_to(STEP_DELETE_KEY, 1);
    return true;
}

static bool is_over(struct world *world)
{
    (void)world;
    return !recreate.is_deleted;
}

static void release(void)
{
    buf_unref(recreate.value);
    memset(&recreate, 0, sizeof recreate);
}

const struct event_kind event_recreate = {
    .begin = begin, .is_over = is_over, .init = init, .is_busy = is_busy, .release = release};
