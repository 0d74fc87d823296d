/* What the admin port serves without a signature. Its other requests go to api/api.h. */
#ifndef CATENA_TOOLS_GATEWAY_ADMIN_H
#define CATENA_TOOLS_GATEWAY_ADMIN_H

#include "tools/gateway/state/gateway.h"

/* As in struct http_callbacks. */
void gw_admin_begin(struct http_exchange *exchange);
void gw_admin_body(struct http_exchange *exchange, struct slice bytes, bool is_end);

/* The content type, and the headers that keep other sites from using a response. */
void gw_admin_add_headers(struct http_exchange *exchange, const char *type);

#endif
