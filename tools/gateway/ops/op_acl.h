/* ACLs, as other operations need them. */
#ifndef CATENA_TOOLS_GATEWAY_OP_ACL_H
#define CATENA_TOOLS_GATEWAY_OP_ACL_H

#include "tools/gateway/state/gateway.h"

void op_get_acl(struct s3 *s3);
/* CreateBucket of a new one, with x-amz-object-ownership. */
enum catena_status s3_apply_ownership(struct s3 *s3);
/* CreateBucket with a canned ACL, where ACLs count. *ret_status is touched if one is set. */
enum s3_error s3_apply_bucket_acl(struct s3 *s3, enum catena_status *ret_status);
/* Everybody shall read the new object. */
bool s3_asks_public_acl(const struct s3 *s3);
/* Sets has_public_acl if that counts in the bucket. Workers only. */
enum s3_error s3_settle_acl(struct s3 *s3);

#endif
