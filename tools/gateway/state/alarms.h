/* What makes a gateway's clients fail while the cluster is healthy, for `catena status` (D254). */
#ifndef CATENA_TOOLS_GATEWAY_STATE_ALARMS_H
#define CATENA_TOOLS_GATEWAY_STATE_ALARMS_H

struct gateway;

/* The S3 port serves this certificate chain from now on. */
void gw_alarms_note_certificate(struct gateway *gateway, const char *pem);
/* Sends the alarms to the leader, or their end. Blocks. Call it every second, from one thread. */
void gw_alarms_report(struct gateway *gateway);

#endif
