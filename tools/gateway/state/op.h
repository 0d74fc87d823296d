/* The operations, as their table (s3/operations.h) names them. Workers; the body is complete. Each
 * answers the request. */
#ifndef CATENA_TOOLS_GATEWAY_OP_H
#define CATENA_TOOLS_GATEWAY_OP_H

#include "tools/gateway/state/gateway.h"

void op_list_buckets(struct s3 *s3);
void op_create_bucket(struct s3 *s3);
void op_delete_bucket(struct s3 *s3);
void op_head_bucket(struct s3 *s3);
void op_get_location(struct s3 *s3);
void op_list(struct s3 *s3);
void op_list_versions(struct s3 *s3);
void op_get_versioning(struct s3 *s3);
void op_put_versioning(struct s3 *s3);
void op_delete_objects(struct s3 *s3);
void op_stub(struct s3 *s3);
void op_put_object(struct s3 *s3);
void op_copy_object(struct s3 *s3);
void op_get_object(struct s3 *s3);
void op_head_object(struct s3 *s3);
void op_delete_object(struct s3 *s3);
void op_put_acl(struct s3 *s3);
void op_preflight(struct s3 *s3);
void op_post_object(struct s3 *s3);
void op_get_bucket_section(struct s3 *s3);
void op_put_bucket_section(struct s3 *s3);
void op_delete_bucket_section(struct s3 *s3);
void op_put_encryption(struct s3 *s3);
void op_delete_encryption(struct s3 *s3);
void op_put_website(struct s3 *s3);
void op_list_resource_tags(struct s3 *s3);
void op_tag_resource(struct s3 *s3);
void op_untag_resource(struct s3 *s3);
void op_get_policy(struct s3 *s3);
void op_put_policy(struct s3 *s3);
void op_delete_policy(struct s3 *s3);
void op_get_policy_status(struct s3 *s3);
void op_create_upload(struct s3 *s3);
void op_upload_part(struct s3 *s3);
void op_upload_part_copy(struct s3 *s3);
void op_complete_upload(struct s3 *s3);
void op_abort_upload(struct s3 *s3);
void op_list_parts(struct s3 *s3);
void op_list_uploads(struct s3 *s3);
void op_get_attributes(struct s3 *s3);
void op_get_tagging(struct s3 *s3);
void op_put_tagging(struct s3 *s3);
void op_delete_tagging(struct s3 *s3);
void op_get_object_lock(struct s3 *s3);
void op_put_object_lock(struct s3 *s3);
void op_get_retention(struct s3 *s3);
void op_put_retention(struct s3 *s3);
void op_get_legal_hold(struct s3 *s3);
void op_put_legal_hold(struct s3 *s3);
void op_put_notification(struct s3 *s3);
void op_list_snapshots(struct s3 *s3);
void op_create_snapshot(struct s3 *s3);
void op_delete_snapshot(struct s3 *s3);
void op_rename_object(struct s3 *s3);
void op_transaction(struct s3 *s3);
void op_multi_get(struct s3 *s3);
/* Every action of STS; it authenticates the request itself. */
void op_sts(struct s3 *s3);
/* S3 has it and the gateway has not. */
void op_refuse(struct s3 *s3);

#endif
