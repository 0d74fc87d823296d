/* The gateway's access keys: tables that are replaced whole, while requests still use the old ones.
 */
#ifndef CATENA_TOOLS_GATEWAY_KEY_TABLES_H
#define CATENA_TOOLS_GATEWAY_KEY_TABLES_H

#include "tools/gateway/state/gateway.h"

/* The caller drops it. */
struct gw_key_table *gateway_keys_take(struct gateway *gateway, enum gw_key_source source);
void gateway_keys_drop(struct gw_key_table *table);
/* Takes the keys. */
void gateway_keys_replace(struct gateway *gateway, enum gw_key_source source, struct gw_keys *keys);

#endif
