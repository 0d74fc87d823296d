/* S3 as the HTTP engine calls it. */
#ifndef CATENA_TOOLS_GATEWAY_SERVICE_H
#define CATENA_TOOLS_GATEWAY_SERVICE_H

#include "tools/gateway/state/gateway.h"

extern const struct http_callbacks gw_service;
/* For the listener of --website-listen. */
extern const struct http_callbacks gw_website_service;

#endif
