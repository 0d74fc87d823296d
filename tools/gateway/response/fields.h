/* What many answers have: headers, and elements of documents. */
#ifndef CATENA_TOOLS_GATEWAY_FIELDS_H
#define CATENA_TOOLS_GATEWAY_FIELDS_H

#include "tools/gateway/state/gateway.h"

void s3_add_common_headers(struct s3 *s3);
void s3_add_version(struct s3 *s3, const struct catena_info *info);
/* Of that, what S3 has: x-amz-version-id, and x-amz-delete-marker if that is what it is of. */
void s3_add_version_id(struct s3 *s3, const struct catena_info *info);
void s3_add_etag(struct s3 *s3, const char *etag);
/* x-amz-checksum-NAME and x-amz-checksum-type, if there is one. */
void s3_add_checksum(struct s3 *s3, const struct gw_meta *meta);
/* The same as elements of XML. */
void s3_append_checksum(struct text *out, const struct gw_meta *meta);
void s3_append_etag(struct text *out, const char *etag);
/* In whole seconds, like Last-Modified: tools compare the two. Listings of versions have
 * milliseconds, because tools order and name versions by them. So does a request that asks. */
void s3_append_time(const struct s3 *s3, struct text *out, const char *element, uint64_t ms);
void s3_add_u64(struct s3 *s3, const char *name, uint64_t value);
/* x-amz-abort-date and -rule-id, if a lifecycle rule will end an upload of the request's object. */
void s3_add_abortion(struct s3 *s3, uint64_t created_ms);
/* x-amz-expiration of the request's object, if a lifecycle rule will end it. */
void s3_add_expiration(struct s3 *s3, uint64_t size, uint64_t mtime_ms, const struct gw_tags *tags);
void s3_append_owner(struct text *out, const char *element);
/* The URL of the request's object. */
void s3_append_location(const struct s3 *s3, struct text *out);

#endif
