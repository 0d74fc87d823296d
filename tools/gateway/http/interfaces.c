#include "tools/gateway/http/interfaces.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>

#include "tools/gateway/text/encode.h"

/* As it stands in a URL. False: other machines cannot use it. */
static bool format_address(const struct ifaddrs *interface, int family, char *out, size_t size)
{
    char text[INET6_ADDRSTRLEN];
    const struct sockaddr_in *v4 = (const void *)interface->ifa_addr;
    const struct sockaddr_in6 *v6 = (const void *)interface->ifa_addr;
    if (interface->ifa_addr == NULL || interface->ifa_addr->sa_family != family ||
        (interface->ifa_flags & (IFF_RUNNING | IFF_LOOPBACK)) != IFF_RUNNING)
        return false;
    if (family == AF_INET)
        return inet_ntop(family, &v4->sin_addr, out, (socklen_t)size) != NULL;
    if (v6->sin6_scope_id != 0 || inet_ntop(family, &v6->sin6_addr, text, sizeof text) == NULL)
        return false;
    text_format(out, size, "[%s]", text);
    return true;
}

static void visit_interfaces(http_host_visitor *visit, void *context, int family)
{
    char address[INET6_ADDRSTRLEN + 2];
    struct ifaddrs *interfaces = NULL;
    if (getifaddrs(&interfaces) != 0)
        return;
    for (const struct ifaddrs *at = interfaces; at != NULL; at = at->ifa_next)
        if (format_address(at, family, address, sizeof address))
            visit(context, slice_of_text(address));
    freeifaddrs(interfaces);
}

void http_external_hosts(const char *bound, http_host_visitor *visit, void *context)
{
    bool is_dual = bound[0] == ':' || gw_starts_with(bound, "[::]:");
    if (is_dual || gw_starts_with(bound, "0.0.0.0:"))
        visit_interfaces(visit, context, AF_INET);
    else if (!gw_starts_with(bound, "127.") && !gw_starts_with(bound, "[::1]:") &&
             !gw_starts_with(bound, "localhost:"))
        visit(context, slice_of(bound, (size_t)(strrchr(bound, ':') - bound)));
    if (is_dual)
        visit_interfaces(visit, context, AF_INET6);
}
