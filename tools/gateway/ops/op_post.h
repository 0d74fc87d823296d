/* Form uploads: their body has the rights and conditions of the request. */
#ifndef CATENA_TOOLS_GATEWAY_OP_POST_H
#define CATENA_TOOLS_GATEWAY_OP_POST_H

#include "tools/gateway/state/gateway.h"

enum s3_error post_begin(struct s3 *s3, const char **ret_detail);
/* Errors: s3->detail. */
enum s3_error post_take(struct s3 *s3, struct slice bytes);
enum s3_error post_end(struct s3 *s3);
void post_release(struct post *post);

#endif
