/* The cluster's state for the page. However many look at it, the masters are asked once a second,
 * by one thread: the administrator's port has few, and its health has to answer meanwhile. */
#ifndef CATENA_TOOLS_GATEWAY_OVERVIEW_H
#define CATENA_TOOLS_GATEWAY_OVERVIEW_H

#include <stdbool.h>

#include "base/text.h"
#include "client/include/catena.h"

struct gw_overview;

struct gw_overview *gw_overview_new(struct catena_client *client);
void gw_overview_free(struct gw_overview *overview);
/* Appends the document of `catena status --json`, a second old at most. False: a sentence, why not.
 */
bool gw_overview_status(struct gw_overview *overview, struct text *out);
/* Names and ages of the buckets, and what they have, as JSON. */
bool gw_overview_buckets(struct gw_overview *overview, struct text *out);
/* Where the page finds the service (on the host by which the browser reached the page), as JSON. */
bool gw_overview_service(bool is_tls, uint32_t port, const char *region, struct text *out);

#endif
