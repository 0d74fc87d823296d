#include "client/io/locks/lease.h"

#include "base/contract.h"
#include "base/system/clock.h"
#include "client/io/call.h"
#include "client/io/engine.h"

enum {
    DRIFT_PARTS = 50,      /* one of them is given away */
    SLEW_PARTS = 8,        /* NTP can slow the engine's clock by less than one of these */
    DUE_PARTS = 4,         /* a lease is renewed when one of them is used */
    LOOK_PARTS = 10,       /* and looked at after each of these, */
    LOOK_US_MAX = 1000000, /* or sooner: timers stand still while the host sleeps */
};

void lease_init(struct lease *lease, struct catena_client *client, uint32_t ttl_ms)
{
    *lease = (struct lease){.client = client, .ttl_us = (uint64_t)ttl_ms * 1000u, .is_over = true};
    pthread_mutex_init(&lease->mutex, NULL);
    pthread_cond_init(&lease->has_stopped, NULL);
}

void lease_release(struct lease *lease)
{
    pthread_cond_destroy(&lease->has_stopped);
    pthread_mutex_destroy(&lease->mutex);
}

void lease_begin(struct lease *lease, uint64_t asked_us)
{
    lease->since_us = asked_us;
    lease->is_over = false;
}

bool lease_is_due(const struct lease *lease)
{
    return clock_boot_us() - lease->since_us >= lease->ttl_us / DUE_PARTS;
}

/* With the mutex. 0: it is over. */
static uint64_t left_us(struct lease *lease)
{
    uint64_t end_us = lease->since_us + lease->ttl_us - lease->ttl_us / DRIFT_PARTS;
    uint64_t now_us = clock_boot_us();
    lease->is_over = lease->is_over || now_us >= end_us;
    return lease->is_over ? 0 : end_us - now_us;
}

/* With the mutex. So long on the engine's clock, the lease lasts for certain. */
static uint64_t wait_us(struct lease *lease)
{
    uint64_t us = left_us(lease);
    return us - us / SLEW_PARTS;
}

uint64_t lease_deadline_us(struct lease *lease)
{
    uint64_t now_us = engine_now_us();
    pthread_mutex_lock(&lease->mutex);
    uint64_t deadline_us = now_us + wait_us(lease);
    pthread_mutex_unlock(&lease->mutex);
    return deadline_us;
}

bool lease_holds(struct lease *lease)
{
    pthread_mutex_lock(&lease->mutex);
    bool holds = left_us(lease) > 0;
    pthread_mutex_unlock(&lease->mutex);
    return holds;
}

/* With the mutex. No call outlasts the lease, so its end is noticed when it comes. Timers end at
 * whole multiples of their period: those of a thousand locks are one round of the engine. */
static void go_on(struct lease *lease, bool may_renew)
{
    uint64_t now_us = engine_now_us();
    uint64_t deadline_us = now_us + wait_us(lease);
    if (may_renew && lease_is_due(lease)) {
        lease->call.submit = lease->renewal;
    } else {
        uint64_t period_us = lease->ttl_us / LOOK_PARTS;
        if (period_us > LOOK_US_MAX)
            period_us = LOOK_US_MAX;
        uint64_t look_us = now_us - now_us % period_us + period_us;
        deadline_us = look_us < deadline_us ? look_us : deadline_us;
        lease->call.submit = (struct cl_submit){.kind = CL_OP_TIMER};
    }
    lease->call.submit.deadline_us = deadline_us;
    lease->asked_us = clock_boot_us();
    call_start(lease->client, &lease->call);
}

static void call_ended(struct call *call, const struct call_end *end)
{
    struct lease *lease = CONTAINER_OF(call, struct lease, call);
    enum err err = end->result->err;
    pthread_mutex_lock(&lease->mutex);
    bool is_closed = err == ERR_CANCELLED && !lease->is_stopping; /* the client is */
    if (err == ERR_FENCED || err == ERR_NO_BUCKET || is_closed)
        lease->is_over = true;
    else if (err == ERR_OK && call->submit.kind == CL_OP_LOCK && left_us(lease) > 0)
        lease->since_us = lease->asked_us;
    if (!lease->is_stopping && left_us(lease) > 0) {
        /* A refusal that came at once would come again at once. */
        go_on(lease, err == ERR_OK || engine_now_us() >= call->submit.deadline_us);
        pthread_mutex_unlock(&lease->mutex);
        return;
    }
    if (!lease->is_stopping && lease->lost != NULL) {
        pthread_mutex_unlock(&lease->mutex);
        lease->lost(lease->context);
        pthread_mutex_lock(&lease->mutex);
    }
    lease->is_kept = false;
    pthread_cond_signal(&lease->has_stopped);
    pthread_mutex_unlock(&lease->mutex);
}

void lease_keep(struct lease *lease, const struct cl_submit *renewal, void (*lost)(void *context),
                void *context)
{
    pthread_mutex_lock(&lease->mutex);
    lease->renewal = *renewal;
    lease->lost = lost;
    lease->context = context;
    lease->call.done = call_ended;
    lease->is_kept = true;
    lease->is_stopping = false;
    go_on(lease, true);
    pthread_mutex_unlock(&lease->mutex);
}

void lease_stop(struct lease *lease)
{
    pthread_mutex_lock(&lease->mutex);
    lease->is_stopping = true;
    if (lease->is_kept)
        call_cancel(lease->client, &lease->call);
    while (lease->is_kept)
        pthread_cond_wait(&lease->has_stopped, &lease->mutex);
    pthread_mutex_unlock(&lease->mutex);
}
