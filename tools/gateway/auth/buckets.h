/* Which buckets there are. */
#ifndef CATENA_TOOLS_GATEWAY_BUCKETS_H
#define CATENA_TOOLS_GATEWAY_BUCKETS_H

#include "tools/gateway/state/gateway.h"

/* Fresh, or at most max_age_us old when it says yes. *ret_exists is set with CATENA_OK. */
enum catena_status gateway_bucket_exists(struct gateway *gateway, const char *bucket,
                                         uint64_t max_age_us, bool *ret_exists);
/* Replaces the digest in snapshot->bucket by the bucket that has it, if there is one. */
enum catena_status gateway_expand_digest(struct gateway *gateway, struct gw_snapshot *snapshot);
/* True if bucket and, for an object's sub-resource, object are there; otherwise the request is
 * answered. */
bool s3_require_subject(struct s3 *s3);
/* Asks the masters. *ret_has is false unless the status is CATENA_OK. */
enum catena_status gateway_has_level(struct gateway *gateway, uint32_t level, bool *ret_has);
/* True if the cluster has this feature level; otherwise the request is answered. what: the subject
 * of the refusal, such as "A website". Workers only. */
bool s3_require_level(struct s3 *s3, uint32_t level, const char *what);

#endif
