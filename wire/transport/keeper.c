/* The thread that watches the time: connections, dials, listeners. */
#include <time.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "wire/transport/forks.h"
#include "wire/transport/internal.h"

/* Ends it, or says something, if it is time. */
static void conn_look(struct conn *conn, uint64_t now_us)
{
    pthread_mutex_lock(&conn->lock);
    if (conn->state == CONN_OPEN)
        conn_secure_look(conn, now_us);
    if (conn->state != CONN_ENDED) {
        uint64_t behind_us = atomic_load(&conn->transport->behind_us);
        conn->patience.is_eager =
            conn->is_of_server && behind_us != 0 && now_us < behind_us + PATIENCE_EAGER_US;
        switch (patience_judge(&conn->patience, now_us)) {
        case PATIENCE_WAITS:
            break;
        case PATIENCE_SPEAKS:
            conn_queue_hello(conn);
            conn_send(conn);
            break;
        case PATIENCE_NO_HELLO:
            conn_end(conn, ERR_TIMEOUT, "no hello from the peer in time");
            break;
        case PATIENCE_SILENT:
            conn_end(conn, ERR_TIMEOUT, "the peer has stopped responding");
            break;
        case PATIENCE_STUCK:
            conn_end(conn, ERR_TIMEOUT, "the peer does not read");
            break;
        case PATIENCE_LINGERED:
            conn_end(conn, ERR_OK, "");
            break;
        }
    }
    pthread_mutex_unlock(&conn->lock);
}

/* Of all connections, each with a reference. */
static struct conn **list_conns(struct transport *transport, size_t *ret_count)
{
    size_t count = 0;
    size_t cursor = 0;
    uint64_t id;
    pthread_mutex_lock(&transport->lock);
    struct conn **conns = mem_alloc((transport->conns.count + 1) * sizeof(struct conn *));
    for (struct conn *conn; (conn = map_next(&transport->conns, &cursor, &id)) != NULL;)
        conns[count++] = conn_ref(conn);
    pthread_mutex_unlock(&transport->lock);
    *ret_count = count;
    return conns;
}

/* False: there is none to look at. */
static bool look_at_conns(struct transport *transport, uint64_t now_us)
{
    size_t count;
    forks_block();
    tls_watch_expiry(transport->tls, (int64_t)time(NULL));
    forks_unblock();
    transport->replaced_clients = 0;
    struct conn **conns = list_conns(transport, &count);
    for (size_t i = 0; i < count; i++) {
        conn_look(conns[i], now_us);
        conn_unref(conns[i]);
    }
    mem_free(conns);
    return count > 0;
}

/* Returns when to come again, by the transport's clock. */
static uint64_t look(struct transport *transport, uint64_t now_us)
{
    uint64_t next_us = UINT64_MAX;
    pthread_mutex_lock(&transport->lock);
    for (struct dial *dial = transport->dials; dial != NULL; dial = dial->next) {
        uint64_t due_us = dial_step(dial, now_us);
        next_us = due_us < next_us ? due_us : next_us;
    }
    for (struct listener *at = transport->listeners; at != NULL; at = at->next)
        listener_resume(at);
    char text[320];
    bool has_trouble = troubles_tell(transport, now_us, text, sizeof text);
    pthread_mutex_unlock(&transport->lock);
    if (has_trouble && transport->trouble != NULL)
        transport->trouble(transport->trouble_context, text);
    uint64_t again_us = now_us + PATIENCE_LOOK_US;
    return look_at_conns(transport, now_us) && again_us < next_us ? again_us : next_us;
}

static void *keep(void *argument)
{
    (void)pthread_setname_np(pthread_self(), "keeper");
    struct transport *transport = argument;
    struct keeper *keeper = &transport->keeper;
    thread_ignores_signals();
    pthread_mutex_lock(&keeper->lock);
    while (!keeper->is_stopping) {
        uint64_t now_us = clock_monotonic_us();
        if (!keeper->is_woken && now_us < keeper->due_us) {
            (void)condition_wait_until(&keeper->changed, &keeper->lock, keeper->due_us);
            continue;
        }
        /* Late by much: this process did not run, and has heard nobody for that reason. */
        atomic_fetch_add(&transport->lost_us, patience_lost_us(keeper->due_us, now_us));
        keeper->due_us = UINT64_MAX;
        keeper->is_woken = false;
        pthread_mutex_unlock(&keeper->lock);
        uint64_t next_us = look(transport, transport_now_us(transport));
        pthread_mutex_lock(&keeper->lock);
        if (next_us != UINT64_MAX)
            next_us += atomic_load(&transport->lost_us);
        if (next_us < keeper->due_us)
            keeper->due_us = next_us;
    }
    pthread_mutex_unlock(&keeper->lock);
    return NULL;
}

void keeper_start(struct transport *transport)
{
    struct keeper *keeper = &transport->keeper;
    int failed = pthread_mutex_init(&keeper->lock, NULL);
    (void)pthread_cond_init(&keeper->changed, NULL);
    keeper->due_us = UINT64_MAX;
    failed |= pthread_create(&keeper->thread, NULL, keep, transport);
    INVARIANT(failed == 0);
}

void keeper_stop(struct transport *transport)
{
    struct keeper *keeper = &transport->keeper;
    pthread_mutex_lock(&keeper->lock);
    keeper->is_stopping = true;
    pthread_cond_signal(&keeper->changed);
    pthread_mutex_unlock(&keeper->lock);
    (void)pthread_join(keeper->thread, NULL);
}

void keeper_release(struct transport *transport)
{
    struct keeper *keeper = &transport->keeper;
    pthread_cond_destroy(&keeper->changed);
    pthread_mutex_destroy(&keeper->lock);
}
