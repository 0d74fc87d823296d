/* Loaded into each host's programs where a proxy stands for the network: connections come from the
 * host's own address, by which the proxy knows them. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "tools/chaos/layer/layer.h"

enum { HOSTS_NETWORK = 0x7f000100 };

static int (*real_connect)(int, const struct sockaddr *, socklen_t);
static uint32_t host; /* 0: the host has a network of its own */

__attribute__((constructor)) static void start(void)
{
    const char *number = getenv("CATENA_CHAOS_HOST");
    (void)REAL(connect);
    host = number == NULL ? 0 : (uint32_t)strtoul(number, NULL, 10);
}

LAYER int connect(int fd, const struct sockaddr *address, socklen_t length)
{
    if (host != 0 && address->sa_family == AF_INET) {
        struct sockaddr_in from = {.sin_family = AF_INET,
                                   .sin_addr.s_addr = htonl(HOSTS_NETWORK + host)};
        int on = 1;
        int error = errno;
        (void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
        (void)bind(fd, (const struct sockaddr *)&from, sizeof from);
        errno = error;
    }
    return REAL(connect)(fd, address, length);
}
