/* The document of --sts-roles: identity providers, and the roles that their users may assume.
 * docs/guides/sts.md describes it. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_STS_ROLES_H
#define CATENA_TOOLS_GATEWAY_STS_ROLES_H

#include <jansson.h>

#include "base/text.h"

enum { STS_PROVIDERS_MAX = 16 };

struct sts_provider {
    const char *name;
    const char *issuer;
    const char *audience;
    const char *jwks_url;   /* NULL: found by discovery */
    const char *ca_file;    /* NULL: the system's authorities */
    const char *token_file; /* a bearer token for jwks_url; NULL: none */
    const json_t *definition;
};

struct sts_role {
    const char *name;
    size_t provider; /* index */
    const char *key; /* the parent of its sessions */
    json_t *claims;  /* for sts_jwt_unmatched_claim() */
    uint64_t seconds_max;
};

/* Immutable, so threads may share it. All strings belong to `document`. */
struct sts_roles {
    json_t *document;
    struct sts_provider providers[STS_PROVIDERS_MAX];
    size_t provider_count;
    struct sts_role *roles;
    size_t role_count;
};

/* NULL: `error` says why. */
struct sts_roles *sts_roles_parse(struct slice text, struct text *error);
void sts_roles_free(struct sts_roles *roles);
/* NULL: there is no such role. */
const struct sts_role *sts_roles_find(const struct sts_roles *roles, const char *name);

/* Whether keys from this URL can be trusted: it is https, or http to this host. */
bool sts_url_is_secure(const char *url);

#endif
