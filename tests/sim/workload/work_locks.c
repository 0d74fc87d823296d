/* Locks (R57). Holders raise counters without conditions, oversleep their leases, and vanish.
 *
 * Nobody gets a lock while another one's lease lasts, tokens grow in the order of arrival, a
 * counter under a fence is exact in whatever chain it lies, and an ephemeral object is there for as
 * long as its lease. */
#include <string.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/workload/topic.h"
#include "tests/sim/workload/workload.h"

enum { HOLDERS = 4, COUNTERS = 4, COUNTER_BYTES = 8, TTL_MS_MAX = 1200, AGAIN_US = 100000 };

enum lock {
    LOCK_OWN,       /* of counter 0, whose key it has */
    LOCK_BUCKET,    /* guards the other counters, by fences in all chains */
    LOCK_EPHEMERAL, /* its object goes with it */
    LOCKS,
};

struct claim {
    struct claim *older; /* of the same lock */
    struct id128 owner;
    bool is_shared;
    uint32_t ttl_ms;
    uint64_t called_us;
    uint64_t queued_us;  /* it surely had its place */
    struct origin token; /* none: it never heard that it holds */
    uint64_t from_us;    /* it heard so */
    uint64_t until_us;   /* its lease surely lasts so long, and it has not begun to release it */
};

struct holder {
    struct actor actor;
    enum lock lock;
    struct claim *claim;
    actor_step *when_renewed;
    uint64_t fence_called_us; /* LOCK_BUCKET: when it began to raise its fences */
    uint32_t counter;
    uint64_t value; /* of the counter: at least, while it is read; then what it is to become */
    bool has_put;   /* the ephemeral object */
};

static struct {
    struct claim *claims[LOCKS];
    struct map raised[COUNTERS]; /* acknowledged value -> the claim under which it was written */
    uint64_t highest[COUNTERS];
    uint64_t highest_us[COUNTERS]; /* when its writer asked for the lock */
} all;

static void claim_lock(void *self);

static struct slice key_of(enum lock lock)
{
    if (lock == LOCK_OWN)
        return topic_key(0);
    return slice_of_text(lock == LOCK_BUCKET ? "bucket" : "ephemeral");
}

static void report(enum lock lock, const struct claim *claim, const char *what)
{
    struct slice key = key_of(lock);
    world_fail(topic_world(), "the holder %llu.%llu of lock %.*s %s",
               (unsigned long long)claim->token.epoch, (unsigned long long)claim->token.lsn,
               (int)key.length, (const char *)key.data, what);
}

static void fail(enum lock lock, const struct claim *claim, const char *what)
{
    if (!restarted_since(topic_place(key_of(lock)), claim->called_us))
        report(lock, claim, what);
}

static bool surely_holds(const struct holder *holder)
{
    return topic_world()->now_us < holder->claim->until_us;
}

static struct cl_submit request(const struct holder *holder, enum wire_lock_step step)
{
    bool is_for_all = step == WIRE_LOCK_FENCE || step == WIRE_LOCK_UNFENCE;
    return (struct cl_submit){.kind = is_for_all ? CL_OP_FENCE : CL_OP_LOCK,
                              .lock_step = step,
                              .key = key_of(holder->lock),
                              .owner = holder->claim->owner,
                              .fence = holder->claim->token};
}

/* ---- giving it up ---- */

static void released(void *self, const struct cl_effect *effect)
{
    (void)effect;
    actor_rest(self, claim_lock);
}

static void unfenced(void *self, const struct cl_effect *effect)
{
    (void)effect;
    struct holder *holder = self;
    if (surely_holds(holder))
        holder->claim->until_us = topic_world()->now_us;
    struct cl_submit submit = request(holder, WIRE_LOCK_RELEASE);
    actor_submit(self, &submit, released);
}

static void leave(void *self)
{
    const struct holder *holder = self;
    struct cl_submit unfence = request(holder, WIRE_LOCK_UNFENCE);
    if (topic_once_in(12))
        actor_rest(self, claim_lock); /* its process has died */
    else if (holder->lock == LOCK_BUCKET && !holder->claim->is_shared &&
             !origin_is_none(holder->claim->token))
        actor_submit(self, &unfence, unfenced);
    else
        unfenced(self, NULL);
}

/* True: it has failed, and the holder leaves. */
static bool gives_up(struct holder *holder, enum err err)
{
    if (err == ERR_FENCED && surely_holds(holder))
        fail(holder->lock, holder->claim, "is fenced while its lease lasts");
    if (err == ERR_OK || err == ERR_NO_KEY)
        return false;
    leave(holder);
    return true;
}

/* ---- keeping it ---- */

static void renew(struct holder *holder, actor_step *next);

/* Of a CLAIM too. The head's clock may be faster than the world's. */
static void renewed(void *self, const struct cl_effect *effect)
{
    struct holder *holder = self;
    struct claim *claim = holder->claim;
    if (gives_up(holder, effect->result.err))
        return;
    if (claim->queued_us == 0)
        claim->queued_us = topic_world()->now_us;
    if (origin_is_none(claim->token)) {
        claim->token = effect->result.token;
        claim->from_us = topic_world()->now_us;
    } else if (origin_compare(claim->token, effect->result.token) != 0) {
        report(holder->lock, claim, "is told another token");
    }
    if (origin_is_none(claim->token)) {
        renew(holder, holder->when_renewed);
        return;
    }
    /* A restart may bring back a claim that had ended, so a later renewal does not show that the
     * lease has lasted in between. */
    if (!restarted_since(topic_place(key_of(holder->lock)), claim->called_us))
        claim->until_us = holder->actor.called_us +
                          (uint64_t)claim->ttl_ms * (1000000 - 2 * SIM_DRIFT_PPM) / 1000;
    holder->when_renewed(holder);
}

static void renew(struct holder *holder, actor_step *next)
{
    struct cl_submit submit = request(holder, WIRE_LOCK_RENEW);
    submit.wait_ms = origin_is_none(holder->claim->token) ? holder->claim->ttl_ms / 2 : 0;
    holder->when_renewed = next;
    actor_submit(&holder->actor, &submit, renewed);
}

/* ---- using it ---- */

static void dawdle(struct holder *holder, actor_step *next)
{
    actor_pause(&holder->actor, topic_once_in(8) ? (uint64_t)holder->claim->ttl_ms * 3000 : 30000,
                next);
}

static void put_fenced(struct holder *holder, struct slice key, sim_done *done)
{
    struct buf *value = buf_new(COUNTER_BYTES);
    bytes_put_u64(value->data, holder->value);
    struct cl_submit submit = topic_put(key, value);
    submit.lock = key_of(holder->lock);
    submit.fence = holder->claim->token;
    actor_submit(&holder->actor, &submit, done);
}

static void read_counter(void *self);

/* A restart of the counter's chain loses its value, and the fence that guards it. */
static uint64_t highest_of(uint32_t counter)
{
    bool is_lost = restarted_since(topic_place(topic_key(counter)), all.highest_us[counter]);
    return is_lost ? 0 : all.highest[counter];
}

static void counter_raised(void *self, const struct cl_effect *effect)
{
    struct holder *holder = self;
    struct place place = topic_place(topic_key(holder->counter));
    if (effect->result.err == ERR_FENCED && holder->lock == LOCK_BUCKET &&
        excused(EXCUSE_RESTART_FENCE, restarted_since(place, holder->fence_called_us))) {
        leave(holder); /* the counter's chain may have lost the fence */
        return;
    }
    if (gives_up(holder, effect->result.err))
        return;
    const struct claim *other = map_put(&all.raised[holder->counter], holder->value, holder->claim);
    if (other != NULL && !restarted_since(place, holder->claim->called_us))
        judge_fail(topic_world(), place, other->called_us, "counter k%u was raised to %llu twice",
                   holder->counter, (unsigned long long)holder->value);
    if (holder->value > highest_of(holder->counter)) {
        all.highest[holder->counter] = holder->value;
        all.highest_us[holder->counter] = holder->claim->called_us;
    }
    if (topic_once_in(3))
        renew(holder, read_counter);
    else
        leave(holder);
}

static void raise_counter(void *self)
{
    struct holder *holder = self;
    put_fenced(holder, topic_key(holder->counter), counter_raised);
}

static void take_counter(void *self, const struct cl_effect *effect)
{
    struct holder *holder = self;
    uint64_t value =
        effect->result.err == ERR_OK ? bytes_get_u64(effect->message.payload->data) : 0;
    if (value < holder->value)
        judge_fail(topic_world(), topic_place(topic_key(holder->counter)), holder->actor.called_us,
                   "counter k%u went back from %llu to %llu", holder->counter,
                   (unsigned long long)holder->value, (unsigned long long)value);
    holder->value = value + 1;
}

static void counter_read(void *self, const struct cl_effect *effect)
{
    if (gives_up(self, effect->result.err))
        return;
    take_counter(self, effect);
    dawdle(self, raise_counter);
}

static struct cl_submit get_counter(struct holder *holder, uint32_t counter)
{
    holder->counter = counter;
    holder->value = highest_of(counter);
    return (struct cl_submit){.kind = CL_OP_GET, .key = topic_key(counter)};
}

static void read_counter(void *self)
{
    struct holder *holder = self;
    struct cl_submit get =
        get_counter(holder, holder->lock == LOCK_OWN ? 0 : (uint32_t)topic_draw(1, COUNTERS - 1));
    actor_submit(self, &get, counter_read);
}

/* Its fences may have been raised after a newer holder has come and gone. */
static void fenced(void *self, const struct cl_effect *effect)
{
    struct holder *holder = self;
    holder->fence_called_us = holder->actor.called_us;
    if (!gives_up(holder, effect->result.err))
        renew(holder, read_counter);
}

static void look_for_object(void *self);

static void object_put(void *self, const struct cl_effect *effect)
{
    struct holder *holder = self;
    holder->has_put = true;
    if (!gives_up(holder, effect->result.err))
        dawdle(holder, look_for_object);
}

/* Such a replica can have the object of a claim, and the lock record from after its end. */
static bool is_of_incomplete_replica(const struct cl_result *object)
{
    uint64_t whole_epoch = restarts_incomplete_epoch(topic_place(key_of(LOCK_EPHEMERAL)));
    return excused(EXCUSE_MIXED_RECORDS,
                   object->err == ERR_OK && object->version.epoch < whole_epoch);
}

static void object_seen(void *self, const struct cl_effect *effect)
{
    struct holder *holder = self;
    if (gives_up(holder, effect->result.err))
        return;
    if (surely_holds(holder) && (effect->result.err == ERR_OK) != holder->has_put &&
        !is_of_incomplete_replica(&effect->result))
        fail(holder->lock, holder->claim,
             holder->has_put ? "has lost its object" : "finds the object of a former one");
    if (holder->has_put)
        leave(holder);
    else
        put_fenced(holder, key_of(holder->lock), object_put);
}

static void look_for_object(void *self)
{
    actor_submit(self, &(struct cl_submit){.kind = CL_OP_STAT, .key = key_of(LOCK_EPHEMERAL)},
                 object_seen);
}

static void use_lock(void *self)
{
    struct holder *holder = self;
    struct cl_submit fence = request(holder, WIRE_LOCK_FENCE);
    if (holder->claim->is_shared)
        dawdle(holder, leave);
    else if (holder->lock == LOCK_OWN)
        read_counter(holder);
    else if (holder->lock == LOCK_BUCKET)
        actor_submit(self, &fence, fenced);
    else
        look_for_object(holder);
}

static void claim_lock(void *self)
{
    struct holder *holder = self;
    struct claim *claim = holder->claim = topic_alloc(sizeof *claim);
    holder->lock = (enum lock)topic_draw(0, LOCKS - 1);
    holder->has_put = false;
    holder->when_renewed = use_lock;
    claim->owner = topic_draw_id();
    claim->is_shared = topic_once_in(4);
    claim->ttl_ms =
        (uint32_t)topic_draw(BOUND_LOCK_TTL_MS_MIN, topic_once_in(3) ? TTL_MS_MAX : 300);
    claim->called_us = topic_world()->now_us;
    claim->older = all.claims[holder->lock];
    all.claims[holder->lock] = claim;
    struct cl_submit submit = request(holder, WIRE_LOCK_CLAIM);
    submit.ttl_ms = claim->ttl_ms;
    submit.claim_flags = topic_once_in(6) ? 0 : WIRE_CLAIM_WAITS;
    if (claim->is_shared)
        submit.claim_flags |= WIRE_CLAIM_SHARED;
    else if (holder->lock == LOCK_EPHEMERAL)
        submit.claim_flags |= WIRE_CLAIM_EPHEMERAL;
    actor_submit(self, &submit, renewed);
}

/* ---- the whole ---- */

static void begin(void)
{
    for (unsigned i = 0; i < HOLDERS; i++)
        actor_rest(actor_new(sizeof(struct holder)), claim_lock);
}

static void await_free(void *self);

static void last_object_seen(void *self, const struct cl_effect *effect)
{
    (void)self;
    if (effect->result.err == ERR_OK && !is_of_incomplete_replica(&effect->result))
        world_fail(topic_world(), "an ephemeral object is left, and its lock is free");
}

static void claims_read(void *self, const struct cl_effect *effect)
{
    const struct holder *holder = self;
    if (effect->result.err == ERR_OK)
        actor_pause(self, AGAIN_US, await_free);
    else if (holder->lock == LOCK_EPHEMERAL)
        actor_insist(self, &(struct cl_submit){.kind = CL_OP_STAT, .key = key_of(holder->lock)},
                     last_object_seen);
}

/* Reads do not remind a head of a lock: it has to find the claims of the dead by itself. */
static void await_free(void *self)
{
    const struct holder *holder = self;
    const struct cl_submit get = {
        .kind = CL_OP_GET, .key = key_of(holder->lock), .want_lock = true};
    actor_insist(self, &get, claims_read);
}

static void read_all(void)
{
    for (enum lock lock = 0; lock < LOCKS; lock++) {
        struct holder *holder = actor_new(sizeof *holder);
        holder->lock = lock;
        await_free(holder);
    }
    for (uint32_t counter = 0; counter < COUNTERS; counter++) {
        struct holder *holder = actor_new(sizeof *holder);
        struct cl_submit get = get_counter(holder, counter);
        actor_insist(&holder->actor, &get, take_counter);
    }
}

/* Whether the lock's chain was restarted before both had their answers. */
static bool is_parted(enum lock lock, const struct claim *a, const struct claim *b)
{
    return restarted_between(topic_place(key_of(lock)),
                             a->called_us < b->called_us ? a->called_us : b->called_us,
                             a->from_us > b->from_us ? a->from_us : b->from_us);
}

static void check_pair(enum lock lock, const struct claim *first, const struct claim *second)
{
    int order = origin_compare(first->token, second->token);
    if (first == second || origin_is_none(first->token) || order > 0 ||
        is_parted(lock, first, second))
        return;
    if (order < 0 && second->queued_us < first->called_us)
        report(lock, first, "has passed one that came before it");
    if (!(first->is_shared && second->is_shared) &&
        (order == 0 || second->from_us < first->until_us))
        report(lock, second, "has got it while the lease of another lasted");
}

static void check(void)
{
    for (enum lock lock = 0; lock < LOCKS; lock++)
        for (const struct claim *a = all.claims[lock]; a != NULL; a = a->older)
            for (const struct claim *b = all.claims[lock]; b != NULL; b = b->older)
                check_pair(lock, a, b);
}

static void release(void)
{
    for (uint32_t counter = 0; counter < COUNTERS; counter++)
        map_release(&all.raised[counter]);
    memset(&all, 0, sizeof all);
}

const struct topic topic_locks = {"locks", begin, read_all, check, release};
