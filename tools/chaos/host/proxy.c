/* What stands for the network where namespaces are not allowed: a thread that passes bytes on
 * between servers' neighbours, or does not.
 *
 * A cut link keeps its bytes and its connections, as TCP does that repeats what got no answer. Who
 * dials is known by the address that it dials from. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/text.h"
#include "tools/chaos/host/network.h"

enum {
    PAIRS_MAX = 1024,
    BUFFER_BYTES = 65536,
    WATCHED_MAX = 1 + HOSTS_MAX + 2 * PAIRS_MAX,
    OUTSIDE = HOSTS_MAX,        /* who runs the test */
    HOSTS_NETWORK = 0x7f000100, /* 127.0.1.0; a host's last number is its index + 1 */
    LOOPBACK = 0x7f000001,
};

struct side {
    int fd;
    uint32_t host;
    uint32_t waiting; /* bytes that came from here and have not gone to the other side */
    uint32_t sent;
    uint8_t *bytes;
};

struct pair {
    struct side sides[2]; /* who dialed; the server. fd -1 there: not dialed yet */
};

struct proxy {
    pthread_t thread;
    pthread_mutex_t lock;
    enum link_state links[HOSTS_MAX + 1][HOSTS_MAX + 1];
    atomic_bool is_stopping;
    int wake;
    uint32_t hosts;
    int listeners[HOSTS_MAX];
    uint16_t ports[HOSTS_MAX];
    struct pair *pairs[PAIRS_MAX];
    uint32_t count;
};

static struct sockaddr_in address_of(uint32_t address, uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(address)};
}

static int listen_somewhere(uint16_t *ret_port)
{
    struct sockaddr_in address = address_of(LOOPBACK, 0);
    socklen_t length = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof address) != 0 ||
        listen(fd, 128) != 0 || getsockname(fd, (struct sockaddr *)&address, &length) != 0) {
        if (fd >= 0)
            (void)close(fd);
        return -1;
    }
    *ret_port = ntohs(address.sin_port);
    return fd;
}

static bool is_open(const struct proxy *proxy, const struct side *from, const struct side *to)
{
    return proxy->links[from->host][to->host] == LINK_OPEN;
}

static void close_pair(struct proxy *proxy, uint32_t at)
{
    struct pair *pair = proxy->pairs[at];
    for (unsigned i = 0; i < 2; i++) {
        if (pair->sides[i].fd >= 0)
            (void)close(pair->sides[i].fd);
        mem_free(pair->sides[i].bytes);
    }
    mem_free(pair);
    proxy->pairs[at] = proxy->pairs[--proxy->count];
}

static void accept_one(struct proxy *proxy, uint32_t server)
{
    struct sockaddr_in from = {0};
    socklen_t length = sizeof from;
    int fd = accept4(proxy->listeners[server], (struct sockaddr *)&from, &length,
                     SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0)
        return;
    if (proxy->count == PAIRS_MAX) {
        (void)close(fd);
        return;
    }
    uint32_t address = ntohl(from.sin_addr.s_addr);
    uint32_t number = address & 0xff;
    bool is_host = (address & ~0xffu) == HOSTS_NETWORK && number >= 1 && number <= proxy->hosts;
    struct pair *pair = mem_calloc(1, sizeof *pair);
    pair->sides[0] = (struct side){.fd = fd, .host = is_host ? number - 1 : OUTSIDE};
    pair->sides[1] = (struct side){.fd = -1, .host = server};
    for (unsigned i = 0; i < 2; i++)
        pair->sides[i].bytes = mem_alloc(BUFFER_BYTES);
    proxy->pairs[proxy->count++] = pair;
}

/* A refusal is passed on as one: the connection ends at once. */
static bool dial(const struct proxy *proxy, struct pair *pair)
{
    struct side *server = &pair->sides[1];
    struct sockaddr_in address =
        address_of(HOSTS_NETWORK + server->host + 1, proxy->ports[server->host]);
    int on = 1;
    server->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (server->fd < 0)
        return false;
    for (unsigned i = 0; i < 2; i++)
        (void)setsockopt(pair->sides[i].fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return connect(server->fd, (struct sockaddr *)&address, sizeof address) == 0 ||
           errno == EINPROGRESS;
}

/* False: the connection has ended. */
static bool take(struct side *side)
{
    ssize_t length = recv(side->fd, side->bytes, BUFFER_BYTES, 0);
    if (length > 0) {
        side->waiting = (uint32_t)length;
        side->sent = 0;
        return true;
    }
    return length < 0 && (errno == EAGAIN || errno == EINTR);
}

static bool pass_on(struct side *from, const struct side *to)
{
    ssize_t length =
        send(to->fd, from->bytes + from->sent, from->waiting - from->sent, MSG_NOSIGNAL);
    if (length < 0)
        return errno == EAGAIN || errno == EINTR;
    from->sent += (uint32_t)length;
    if (from->sent == from->waiting)
        from->sent = from->waiting = 0;
    return true;
}

/* What each socket is waited for; a cut one for nothing, so that not even its end is noticed. */
static void watch(const struct proxy *proxy, const struct pair *pair, struct pollfd *watched)
{
    for (unsigned i = 0; i < 2; i++) {
        const struct side *mine = &pair->sides[i];
        const struct side *other = &pair->sides[1 - i];
        short events = 0;
        if (mine->waiting == 0 && other->fd >= 0 && is_open(proxy, mine, other))
            events |= POLLIN;
        if (other->waiting > 0 && is_open(proxy, other, mine))
            events |= POLLOUT;
        watched[i] = (struct pollfd){.fd = events == 0 ? -1 : mine->fd, .events = events};
    }
}

static bool serve(struct pair *pair, const struct pollfd *watched)
{
    for (unsigned i = 0; i < 2; i++) {
        struct side *mine = &pair->sides[i];
        struct side *other = &pair->sides[1 - i];
        short happened = watched[i].revents;
        if ((happened & (POLLERR | POLLNVAL)) != 0)
            return false;
        if ((happened & POLLOUT) != 0 && !pass_on(other, mine))
            return false;
        if ((happened & (POLLIN | POLLHUP)) != 0 && mine->waiting == 0 &&
            (watched[i].events & POLLIN) != 0 && !take(mine))
            return false;
    }
    return true;
}

static void turn(struct proxy *proxy, struct pollfd *watched)
{
    nfds_t count = 0;
    watched[count++] = (struct pollfd){.fd = proxy->wake, .events = POLLIN};
    for (uint32_t i = 0; i < proxy->hosts; i++)
        watched[count++] = (struct pollfd){.fd = proxy->listeners[i], .events = POLLIN};
    (void)pthread_mutex_lock(&proxy->lock);
    for (uint32_t i = 0; i < proxy->count;) {
        struct pair *pair = proxy->pairs[i];
        const struct side *sides = pair->sides;
        bool may_dial = sides[1].fd < 0 && is_open(proxy, &sides[0], &sides[1]) &&
                        is_open(proxy, &sides[1], &sides[0]);
        if (may_dial && !dial(proxy, pair)) {
            close_pair(proxy, i);
            continue;
        }
        watch(proxy, pair, &watched[count]);
        count += 2;
        i++;
    }
    (void)pthread_mutex_unlock(&proxy->lock);
    if (poll(watched, count, -1) <= 0)
        return;
    uint64_t woken;
    if (watched[0].revents != 0)
        (void)!read(proxy->wake, &woken, sizeof woken);
    /* From the end: a pair that is closed is replaced by one that was served already. */
    for (uint32_t i = proxy->count; i-- > 0;) {
        if (!serve(proxy->pairs[i], &watched[1 + proxy->hosts + 2 * i]))
            close_pair(proxy, i);
    }
    for (uint32_t i = 0; i < proxy->hosts; i++) {
        if (watched[1 + i].revents != 0)
            accept_one(proxy, i);
    }
}

static void *proxy_main(void *context)
{
    struct proxy *proxy = context;
    static struct pollfd watched[WATCHED_MAX];
    while (!atomic_load(&proxy->is_stopping))
        turn(proxy, watched);
    return NULL;
}

struct proxy *proxy_open(struct network *network, struct text *why)
{
    struct proxy *proxy = mem_calloc(1, sizeof *proxy);
    proxy->hosts = network->hosts;
    proxy->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    bool is_good = proxy->wake >= 0 && pthread_mutex_init(&proxy->lock, NULL) == 0;
    for (uint32_t i = 0; i < proxy->hosts; i++) {
        proxy->listeners[i] = listen_somewhere(&proxy->ports[i]);
        network->ports[i] = proxy->ports[i];
        is_good = is_good && proxy->listeners[i] >= 0;
    }
    if (is_good && pthread_create(&proxy->thread, NULL, proxy_main, proxy) == 0)
        return proxy;
    text_append(why, "the proxy cannot be started: %s", strerror(errno));
    for (uint32_t i = 0; i < proxy->hosts; i++) {
        if (proxy->listeners[i] >= 0)
            (void)close(proxy->listeners[i]);
    }
    mem_free(proxy);
    return NULL;
}

static void wake(struct proxy *proxy)
{
    uint64_t one = 1;
    (void)!write(proxy->wake, &one, sizeof one);
}

void proxy_close(struct proxy *proxy)
{
    if (proxy == NULL)
        return;
    atomic_store(&proxy->is_stopping, true);
    wake(proxy);
    (void)pthread_join(proxy->thread, NULL);
    while (proxy->count > 0)
        close_pair(proxy, 0);
    for (uint32_t i = 0; i < proxy->hosts; i++)
        (void)close(proxy->listeners[i]);
    (void)close(proxy->wake);
    mem_free(proxy);
}

void proxy_update(struct proxy *proxy, const struct network *network)
{
    (void)pthread_mutex_lock(&proxy->lock);
    for (uint32_t from = 0; from < network->hosts; from++) {
        for (uint32_t to = 0; to < network->hosts; to++)
            proxy->links[from][to] = network->links[from][to];
    }
    (void)pthread_mutex_unlock(&proxy->lock);
    wake(proxy);
}
