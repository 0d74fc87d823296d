/* The signing keys of one identity provider, and the thread that refreshes them. Requests never
 * download anything themselves, so no client can cause more than one download per second.
 * Any thread. */
#ifndef CATENA_TOOLS_GATEWAY_FEDERATION_KEY_CACHE_H
#define CATENA_TOOLS_GATEWAY_FEDERATION_KEY_CACHE_H

#include "tools/gateway/sts/roles.h"

enum {
    STS_KEYS_REFRESH_SECONDS = 300,
    STS_KEYS_MAX_AGE_SECONDS = 86400, /* while the provider is unreachable */
};

struct sts_key_cache;

/* Borrows the provider. Starts with the keys of `previous`, which may be NULL. Returns NULL if no
 * thread can be started. */
struct sts_key_cache *sts_key_cache_new(const struct sts_provider *provider,
                                        struct sts_key_cache *previous);
/* Accepts NULL. */
void sts_key_cache_free(struct sts_key_cache *cache);
/* A copy of the JWK Set, which the caller frees; "" if there is none or it is too old.
 * now_us: of the monotonic clock. */
char *sts_key_cache_get(struct sts_key_cache *cache, uint64_t now_us);
/* Asks for a new download, and waits a few seconds for it if may_wait. True: it has succeeded. */
bool sts_key_cache_refresh(struct sts_key_cache *cache, bool may_wait);

#endif
