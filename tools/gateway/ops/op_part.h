/* Parts of multipart uploads. */
#ifndef CATENA_TOOLS_GATEWAY_OP_PART_H
#define CATENA_TOOLS_GATEWAY_OP_PART_H

#include "tools/gateway/state/gateway.h"

/* uploadId and partNumber. Engine's thread. */
enum s3_error multipart_read_query(struct s3 *s3, const char **ret_detail);
/* Looks the upload up and makes the sink one for the part. */
enum s3_error part_begin(struct s3 *s3, const char **ret_detail, enum catena_status *ret_status);

#endif
