/* The addresses at which other machines may reach a listener. */
#ifndef CATENA_TOOLS_GATEWAY_HTTP_INTERFACES_H
#define CATENA_TOOLS_GATEWAY_HTTP_INTERFACES_H

#include "base/slice.h"

typedef void http_host_visitor(void *context, struct slice host);

/* `bound` is from http_server_address(). Hosts are written as in a URL, IPv4 first. */
void http_external_hosts(const char *bound, http_host_visitor *visit, void *context);

#endif
