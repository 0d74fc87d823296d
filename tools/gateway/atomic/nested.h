/* One key of an atomic operation, as a request of its own (D118). Workers only.
 *
 * A nested request has its parent's credentials, and runs through the same authorization, header
 * checks, encryption and audit as a request that came alone. s3_fail() on it also fails its parent.
 */
#ifndef CATENA_TOOLS_GATEWAY_ATOMIC_NESTED_H
#define CATENA_TOOLS_GATEWAY_ATOMIC_NESTED_H

#include "tools/gateway/atomic/manifest.h"
#include "tools/gateway/state/gateway.h"

/* Borrows the operation's strings. */
struct s3 *nested_new(struct s3 *parent, const struct manifest_operation *operation, size_t index);
/* Does everything that precedes the body. False: it has failed. */
bool nested_admit(struct s3 *s3);
struct catena_key nested_key(const struct s3 *s3);
/* Appends its response as a JSON object. */
void nested_append_result(const struct s3 *s3, struct text *out);
/* Writes its line of the audit log, and frees it. Call it after the parent has responded. */
void nested_finish(struct s3 *s3);

#endif
