/* Which version of its object a request is about, and what answers say of versions. */
#ifndef CATENA_TOOLS_GATEWAY_VERSION_H
#define CATENA_TOOLS_GATEWAY_VERSION_H

#include "tools/gateway/state/gateway.h"

/* versionId of the query, into the request. S3_NoSuchVersion: it cannot be one. */
enum s3_error s3_take_version(struct s3 *s3);
bool s3_has_version(struct catena_version id);
/* To read what the request is about: that version, else the newest. */
struct catena_op_options s3_read_options(const struct s3 *s3);
/* To read more of what was found before: it may not be the newest any more. */
struct catena_op_options s3_options_of(const struct catena_info *info);
/* Why there is nothing to read: info is of the call that said so, with tell_marker. */
enum s3_error s3_missing(const struct s3 *s3, const struct catena_info *info);
#endif
