/* Finds the bucket policies that name an access key. Blocks. */
#ifndef CATENA_TOOLS_SHARED_POLICY_SEARCH_H
#define CATENA_TOOLS_SHARED_POLICY_SEARCH_H

#include "client/include/catena.h"

/* Policies know keys by name, so a new key gets the rights of a revoked one with the same name. The
 * masters keep no record of revoked keys; every policy that names the new one is reported. */
void policy_search_new_key(struct catena_client *client, const char *id,
                           void (*warn)(void *context, const char *text), void *context);

struct gw_bucket_config;

/* Stands in for catena_bucket_list() and gw_bucket_config_fetch(). */
struct policy_source {
    enum catena_status (*list)(void *context, struct catena_bucket **ret_buckets,
                               size_t *ret_count);
    enum catena_status (*fetch)(void *context, const char *bucket,
                                struct gw_bucket_config **ret_config);
    void *context;
};
/* The same search, for a caller that has a copy of the buckets. */
void policy_search_in(const struct policy_source *source, const char *id,
                      void (*warn)(void *context, const char *text), void *context);

#endif
