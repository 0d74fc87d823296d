/* Samples the cluster's capacity (trend.h) and keeps the samples in the gateway's state directory.
 * Losing that file loses only the chart. Any thread. */
#ifndef CATENA_TOOLS_GATEWAY_ADMIN_CAPACITY_H
#define CATENA_TOOLS_GATEWAY_ADMIN_CAPACITY_H

#include <stdio.h>

#include "client/include/catena.h"

struct gw_capacity;

/* directory NULL: the samples stay in memory. Returns NULL if its thread cannot start. */
struct gw_capacity *gw_capacity_start(struct catena_client *client, const char *directory);
/* NULL is allowed. */
void gw_capacity_stop(struct gw_capacity *capacity);
/* Asks the masters, and writes the document of /capacity. */
enum catena_status gw_capacity_write(struct gw_capacity *capacity, FILE *out);

#endif
