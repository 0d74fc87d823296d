/* The admin API (docs/reference/admin-api.md, D101). */
#ifndef CATENA_TOOLS_GATEWAY_API_API_H
#define CATENA_TOOLS_GATEWAY_API_API_H

#include "tools/gateway/http/http.h"

/* The admin port: serves /v1, and passes all other requests to admin/admin.h. Operations run in the
 * server's bulk pool, so that they cannot hold up health checks. */
extern const struct http_callbacks gw_api;

#endif
