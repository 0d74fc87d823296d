/* The administrator's port. */
#ifndef CATENA_TOOLS_GATEWAY_ADMIN_H
#define CATENA_TOOLS_GATEWAY_ADMIN_H

#include "tools/gateway/state/gateway.h"

extern const struct http_callbacks gw_admin;

/* The content type, and the headers that keep other sites from using a response. */
void gw_admin_add_headers(struct http_exchange *exchange, const char *type);

#endif
