/* Downloads the signing keys of an identity provider (OpenID Connect Discovery 1.0). */
#ifndef CATENA_TOOLS_GATEWAY_FEDERATION_FETCH_H
#define CATENA_TOOLS_GATEWAY_FEDERATION_FETCH_H

#include <stdatomic.h>

#include "tools/gateway/sts/roles.h"

enum { STS_FETCH_TIMEOUT_MS = 5000, STS_FETCH_BYTES_MAX = 256 * 1024 };

/* Blocks. Returns a JWK Set, which the caller frees. NULL: `error` says why. Another thread may set
 * *is_cancelled, which ends the call within about a second. */
char *sts_fetch_keys(const struct sts_provider *provider, atomic_bool *is_cancelled,
                     struct text *error);

#endif
