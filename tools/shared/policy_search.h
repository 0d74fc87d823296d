/* Finds the bucket policies that name an access key. Blocks. */
#ifndef CATENA_TOOLS_SHARED_POLICY_SEARCH_H
#define CATENA_TOOLS_SHARED_POLICY_SEARCH_H

#include "client/include/catena.h"

/* Policies know keys by name, so a new key gets the rights of a revoked one with the same name. The
 * masters keep no record of revoked keys; every policy that names the new one is reported. */
void policy_search_new_key(struct catena_client *client, const char *id,
                           void (*warn)(void *context, const char *text), void *context);

#endif
