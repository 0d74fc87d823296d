/* The administrator's port. */
#ifndef CATENA_TOOLS_GATEWAY_ADMIN_H
#define CATENA_TOOLS_GATEWAY_ADMIN_H

#include "tools/gateway/state/gateway.h"

extern const struct http_callbacks gw_admin;

#endif
