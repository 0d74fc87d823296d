#include "wire/transport/advertise.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/bounds.h"
#include "base/text.h"
#include "wire/transport/address.h"

enum path { PATH_NONE, PATH_LOOPBACK, PATH_OPEN };

/* Connecting a datagram socket sends nothing: the kernel chooses the way, and so the address. */
static bool local_end(const struct addrinfo *peer, struct sockaddr_storage *ret_local)
{
    socklen_t size = sizeof *ret_local;
    int fd = socket(peer->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    bool is_known = connect(fd, peer->ai_addr, peer->ai_addrlen) == 0 &&
                    getsockname(fd, (struct sockaddr *)ret_local, &size) == 0;
    (void)close(fd);
    return is_known;
}

static enum path describe(const struct sockaddr_storage *local, char *ret_host, size_t size)
{
    char text[INET6_ADDRSTRLEN];
    const struct sockaddr_in *v4 = (const void *)local;
    const struct sockaddr_in6 *v6 = (const void *)local;
    if (local->ss_family == AF_INET) {
        if (inet_ntop(AF_INET, &v4->sin_addr, text, sizeof text) == NULL)
            return PATH_NONE;
        text_format(ret_host, size, "%s", text);
        return ntohl(v4->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET ? PATH_LOOPBACK : PATH_OPEN;
    }
    /* A link-local address means something else on each host. */
    if (local->ss_family != AF_INET6 || IN6_IS_ADDR_LINKLOCAL(&v6->sin6_addr) ||
        inet_ntop(AF_INET6, &v6->sin6_addr, text, sizeof text) == NULL)
        return PATH_NONE;
    text_format(ret_host, size, "[%s]", text);
    return IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr) ? PATH_LOOPBACK : PATH_OPEN;
}

/* The best path to a peer that one of its addresses has. */
static enum path find_path(const char *peer, char *ret_host, size_t size)
{
    char host[BOUND_ADDRESS_BYTES + 1];
    char port[32];
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_DGRAM};
    struct addrinfo *found = NULL;
    if (address_split(peer, host, sizeof host, port, sizeof port) != NULL ||
        getaddrinfo(host, port, &hints, &found) != 0)
        return PATH_NONE;
    enum path best = PATH_NONE;
    for (const struct addrinfo *at = found; at != NULL && best != PATH_OPEN; at = at->ai_next) {
        char text[INET6_ADDRSTRLEN + 2];
        struct sockaddr_storage local;
        enum path path = local_end(at, &local) ? describe(&local, text, sizeof text) : PATH_NONE;
        if (path > best) {
            best = path;
            text_format(ret_host, size, "%s", text);
        }
    }
    freeaddrinfo(found);
    return best;
}

enum err advertise_choose(const char *bound, const char *const *peers, uint32_t peers_count,
                          char *ret_address, size_t address_size, char *ret_text, size_t text_size)
{
    if (!address_is_any(bound)) {
        text_format(ret_address, address_size, "%s", bound);
        return ERR_OK;
    }
    char host[INET6_ADDRSTRLEN + 2] = "";
    const char *elsewhere = NULL;
    enum path best = PATH_NONE;
    for (uint32_t i = 0; i < peers_count && best != PATH_OPEN; i++) {
        char text[INET6_ADDRSTRLEN + 2];
        enum path path = find_path(peers[i], text, sizeof text);
        if (path == PATH_NONE)
            elsewhere = peers[i];
        if (path > best) {
            best = path;
            text_format(host, sizeof host, "%s", text);
        }
    }
    if (best == PATH_OPEN || (best == PATH_LOOPBACK && elsewhere == NULL)) {
        text_format(ret_address, address_size, "%s%s", host, strrchr(bound, ':'));
        return ERR_OK;
    }
    text_format(ret_text, text_size,
                "listening on %s, but there is no route to %.100s from which to learn this host's "
                "address: check the network and that address, or set --advertise HOST:PORT",
                bound, elsewhere == NULL ? "any master" : elsewhere);
    return ERR_NOT_READY;
}
