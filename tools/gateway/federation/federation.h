/* Web identity federation: the roles that are in force, their providers' keys, and the decision
 * whether a token may assume a role. A NULL federation has no roles. */
#ifndef CATENA_TOOLS_GATEWAY_FEDERATION_FEDERATION_H
#define CATENA_TOOLS_GATEWAY_FEDERATION_FEDERATION_H

#include "base/text.h"
#include "tools/gateway/s3/error.h"

struct sts_federation;

/* Whether the file could be loaded. Contacts no provider. */
bool sts_federation_check(const char *path, struct text *error);

/* These four are for the main thread. */
/* Borrows the path. At most waiters_max requests wait for providers at a time, so that anonymous
 * clients cannot occupy all workers. NULL: `error` says why. */
struct sts_federation *sts_federation_new(const char *path, unsigned waiters_max,
                                          struct text *error);
void sts_federation_free(struct sts_federation *federation);
/* Call once a second. True: the file has changed, and should be reloaded. */
bool sts_federation_poll(struct sts_federation *federation);
/* False: `error` says why, and the previous roles stay in force. */
bool sts_federation_reload(struct sts_federation *federation, struct text *error);

/* A verified user of a provider, and what the role grants. Owns its strings. */
struct sts_identity {
    char *subject;
    char *issuer;
    char *audience;
    char *key;
    uint64_t seconds_max;
};
void sts_identity_release(struct sts_identity *identity);

/* Workers only: it may wait for the provider. Sets *ret_identity on success, otherwise `problem`.
 */
enum s3_error sts_federation_admit(struct sts_federation *federation, const char *role,
                                   const char *token, struct sts_identity *ret_identity,
                                   struct text *problem);
/* Whether the role is defined, with an access key other than this one. Workers only. */
bool sts_federation_has_other_key(struct sts_federation *federation, const char *role,
                                  const char *key);

#endif
