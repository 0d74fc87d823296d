/* A thread that asks this host's gateway for its readiness, on the S3 port as a load balancer does
 * (D187). The answer can take seconds, which the control thread does not have. */
#ifndef CATENA_TOOLS_CATENA_SERVER_GATEWAY_PROBE_H
#define CATENA_TOOLS_CATENA_SERVER_GATEWAY_PROBE_H

/* context: the struct server. Keeps its `gateway_waits_for` current, reports its silence, and
 * returns at its shutdown. */
void *gateway_probe_run(void *context);

#endif
