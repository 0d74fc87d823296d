/* Listening, certificates, the beginning and the end of the HTTP engine. */
#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/system/listener.h"
#include "tools/gateway/http/engine.h"
#include "tools/gateway/text/encode.h"

enum { BACKLOG = 4096 };

static void server_free(struct http_server *server)
{
    for (uint32_t i = 0; i < server->loop_count; i++)
        http_loop_stop(&server->loops[i]);
    /* The workers finish what was cut; others may still be about to wake a loop. */
    while (atomic_load(&server->active) > 0 || atomic_load(&server->wakes_due) > 0) {
        struct timespec pause = {.tv_nsec = 1000000};
        (void)nanosleep(&pause, NULL);
    }
    for (uint32_t i = 0; i < server->loop_count; i++)
        pthread_mutex_destroy(&server->loops[i].mutex);
    if (server->fd >= 0)
        (void)close(server->fd);
    http_tls_free(server->tls);
    pthread_mutex_destroy(&server->mutex);
    free(server);
}

static bool start(struct http_server *server, struct text *error)
{
    const struct http_options *options = &server->options;
    server->fd = listener_open(options->address, BACKLOG, error);
    if (server->fd < 0)
        return false;
    (void)listener_address(server->fd, server->address, sizeof server->address);
    if (options->certificate != NULL) {
        server->tls = http_tls_new(options->certificate, options->private_key, error);
        if (server->tls == NULL)
            return false;
    }
    /* The accepting loop deals out to all: they must exist before it begins. */
    uint32_t wanted = options->threads < HTTP_LOOPS_MAX ? options->threads : HTTP_LOOPS_MAX;
    for (uint32_t i = wanted; i > 0; i--) {
        server->loops[i - 1].epoll_fd = -1;
        server->loops[i - 1].wake_fd = -1;
    }
    server->loop_count = wanted;
    for (uint32_t i = wanted; i > 0; i--) {
        if (!http_loop_start(&server->loops[i - 1], server)) {
            text_append(error, "cannot start threads (%s): raise TasksMax or LimitNOFILE",
                        strerror(errno));
            return false;
        }
    }
    return true;
}

struct http_server *http_server_new(const struct http_options *options, struct text *error)
{
    struct http_server *server = gw_zalloc(sizeof *server);
    server->options = *options;
    server->fd = -1;
    pthread_mutex_init(&server->mutex, NULL);
    bool is_good = start(server, error);
    /* PEM texts are the caller's, and a key is not kept longer than needed. */
    server->options.certificate = NULL;
    server->options.private_key = NULL;
    if (!is_good) {
        server_free(server);
        return NULL;
    }
    return server;
}

const char *http_server_address(const struct http_server *server)
{
    return server->address;
}

bool http_server_renew(struct http_server *server, const char *certificate, const char *private_key,
                       struct text *error)
{
    struct http_tls *tls = http_tls_new(certificate, private_key, error);
    if (tls == NULL)
        return false;
    pthread_mutex_lock(&server->mutex);
    struct http_tls *old = server->tls;
    server->tls = tls;
    pthread_mutex_unlock(&server->mutex);
    atomic_fetch_add(&server->generation, 1);
    http_tls_free(old); /* sessions under way hold references */
    return true;
}

void http_server_drain(struct http_server *server)
{
    atomic_store(&server->is_draining, true);
    http_loop_wake(&server->loops[0]);
}

uint32_t http_server_active(const struct http_server *server)
{
    return atomic_load(&server->active);
}

bool http_server_has_answered(struct http_server *server)
{
    return atomic_exchange(&server->has_answered, false);
}

void http_server_free(struct http_server *server)
{
    if (server != NULL)
        server_free(server);
}
