/* The steps of every request between its authentication and its body, and its end. */
#ifndef CATENA_TOOLS_GATEWAY_OPS_REQUEST_H
#define CATENA_TOOLS_GATEWAY_OPS_REQUEST_H

#include "tools/gateway/state/gateway.h"

/* Authorizes the request and validates its headers, as far as that is possible without blocking. */
enum s3_error s3_admit(struct s3 *s3, const char **ret_detail);
/* Whether s3_check() must run before the body of an admitted request is read. */
bool s3_needs_check(struct s3 *s3);
/* Does what s3_admit() left to a worker, or reports s3->deferred. Responds if it refuses. */
void s3_check(struct s3 *s3);
/* Whether NoSuchBucket would take precedence over this error. */
bool s3_may_lack_bucket(const struct s3 *s3, enum s3_error error);
void s3_free(struct s3 *s3);

#endif
