/* Warnings about a change to an access key that may allow more than was meant. For the command line
 * and the admin API. */
#ifndef CATENA_TOOLS_GATEWAY_EXPLAIN_ADVICE_H
#define CATENA_TOOLS_GATEWAY_EXPLAIN_ADVICE_H

#include "client/include/catena.h"

#define GW_ADVICE_REVIVED                                                                          \
    "the key had expired: its temporary credentials and presigned URLs work again if they have "   \
    "time left. Rotate the key to end them"

/* Before an update with these arguments: whether it makes an expired key valid again. Blocks. */
bool gw_advice_revives_key(struct catena_client *client, const char *id,
                           const struct catena_key_attributes *attributes, unsigned which);
/* After a change: warns about a grant for a bucket that an Allow in the key's policy names too.
 * Blocks. */
void gw_advice_check_grants(struct catena_client *client, const char *id,
                            void (*warn)(void *context, const char *text), void *context);

#endif
