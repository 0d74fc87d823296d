#include "tools/catena/server/server.h"

#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "tools/catena/common/progress.h"
#include "tools/catena/common/server_socket.h"

void server_init(struct server *server)
{
    server->child_count = SERVER_NODES + server->settings.directories.count;
    server->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    (void)pthread_mutex_init(&server->mutex, NULL);
    (void)pthread_cond_init(&server->changed, NULL);
    child_init(&server->children[SERVER_MASTER], LOCAL_MASTER);
    child_init(&server->children[SERVER_GATEWAY], LOCAL_GATEWAY);
    for (size_t i = SERVER_NODES; i < server->child_count; i++)
        child_init(&server->children[i], LOCAL_NODE);
    for (size_t i = 0; i < PEERS_DISKS_MAX; i++)
        server->sockets[i] = -1;
    text_append(&server->waits_for[HEALTH_READY], "the processes to start");
    text_format(server->gateway_waits_for, sizeof server->gateway_waits_for,
                "the gateway to serve");
}

void server_release(struct server *server)
{
    for (size_t i = 0; i < server->child_count; i++)
        child_release(&server->children[i]);
    for (size_t i = 0; i < HEALTH_CHECKS; i++)
        text_release(&server->waits_for[i]);
    text_release(&server->failure);
    text_release(&server->masters);
    text_release(&server->certificate);
    text_release(&server->warning);
    (void)pthread_cond_destroy(&server->changed);
    (void)pthread_mutex_destroy(&server->mutex);
    (void)close(server->wake_fd);
    volumes_close(&server->volumes);
    free(server->binaries);
}

void server_lock(struct server *server)
{
    (void)pthread_mutex_lock(&server->mutex);
}

void server_unlock(struct server *server)
{
    (void)pthread_mutex_unlock(&server->mutex);
}

void server_wake_supervisor(const struct server *server)
{
    (void)eventfd_write(server->wake_fd, 1);
}

void server_open_sockets(struct server *server)
{
    for (size_t i = 0; i < server->volumes.listed; i++) {
        const struct volume *volume = &server->volumes.items[i];
        int former = server->sockets[volume->slot]; /* no other thread changes it */
        bool is_wanted = i < server->volumes.count;
        if (is_wanted ? former >= 0 && volume_has(volume, SERVER_SOCKET_NAME) : former < 0)
            continue;
        int fd = is_wanted ? server_socket_listen_in(volume->directory) : -1;
        server_lock(server);
        server->sockets[volume->slot] = fd;
        server_unlock(server);
        if (former >= 0)
            (void)close(former);
    }
    server_wake_supervisor(server);
}

void server_wake_control(struct server *server)
{
    server->changes++;
    (void)pthread_cond_broadcast(&server->changed);
}

void server_stop(struct server *server, enum cli_exit exit, const char *failure)
{
    if (server->stop_deadline_ms != 0)
        return;
    server->stop_deadline_ms = clock_ms() + server->settings.stop_timeout_ms;
    server->exit = exit;
    if (exit != CLI_OK)
        text_append(&server->failure, "%s", failure);
    server_wake_control(server);
    server_wake_supervisor(server);
}

const struct child *server_absent_node(const struct server *server)
{
    for (size_t i = SERVER_NODES; i < server->child_count; i++)
        if (server->children[i].is_wanted && !server->children[i].is_ready)
            return &server->children[i];
    return NULL;
}

/* `ready` and `started` route requests. One failed disk in each host must not take all of them out
 * of service, but a start that loses a node must stop a rolling upgrade (D92). */
static bool tolerates_absent_node(const struct server *server, enum health_check check)
{
    if (check == HEALTH_REPLICATED || server->waits_for[check].length > 0)
        return false;
    for (size_t i = SERVER_NODES; i < server->child_count; i++)
        if (server->children[i].is_ready)
            return true;
    return false;
}

bool server_check(const struct server *server, enum health_check check, struct text *why)
{
    const struct child *gateway = &server->children[SERVER_GATEWAY];
    const struct child *node = server_absent_node(server);
    if (check == HEALTH_LIVE)
        return true;
    if (server->stop_deadline_ms != 0)
        return fail_because(why, "shutting down");
    if (server->waits_for[HEALTH_READY].length > 0)
        check = HEALTH_READY;
    else if (gateway->is_wanted && !gateway->is_ready)
        return fail_because(why, "waiting for the gateway to restart");
    else if (gateway->is_wanted && server->gateway_waits_for[0] != '\0')
        /* The control thread, which passes this on, may hang on a disk. */
        return fail_because(why, "waiting for %s", server->gateway_waits_for);
    else if (node != NULL && !tolerates_absent_node(server, check))
        return fail_because(why, "waiting for %s to start%s%s", node->name,
                            node->failures > 0 ? "; it has failed: " : "",
                            node->failures > 0 ? child_failure(node) : "");
    return server->waits_for[check].length == 0 ||
           fail_because(why, "waiting for %s", text_cstr(&server->waits_for[check]));
}
