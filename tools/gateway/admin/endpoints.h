/* The document of /service: where browsers find this gateway's S3 listener. */
#ifndef CATENA_TOOLS_GATEWAY_ADMIN_ENDPOINTS_H
#define CATENA_TOOLS_GATEWAY_ADMIN_ENDPOINTS_H

#include "tools/gateway/state/gateway.h"

/* False: out of memory. */
bool gw_endpoints_print(const struct gateway *gateway, struct text *out);

#endif
