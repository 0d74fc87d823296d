/* Reports to the masters when access keys were used (D99). Requests never wait for it: a thread
 * sends the uses in batches, and each key at most once in five minutes. */
#ifndef CATENA_TOOLS_GATEWAY_STATE_KEY_USES_H
#define CATENA_TOOLS_GATEWAY_STATE_KEY_USES_H

#include "tools/gateway/state/gateway.h"

struct gw_key_uses;

/* NULL: no thread. */
struct gw_key_uses *gw_key_uses_start(struct gateway *gateway);
/* Sends what is pending if the masters answer. NULL is fine. */
void gw_key_uses_stop(struct gw_key_uses *uses);
/* A request had a valid signature of this key, or of one of its sessions. Any thread. */
void gw_key_uses_note(struct gw_key_uses *uses, const struct gw_key *key);

#endif
