/* What the operations on a bucket's configuration share. Workers only. */
#ifndef CATENA_TOOLS_GATEWAY_OP_BUCKET_CONFIG_H
#define CATENA_TOOLS_GATEWAY_OP_BUCKET_CONFIG_H

#include "tools/gateway/state/gateway.h"

/* The configuration of the request's bucket as of now, which the caller drops. NULL: the request is
 * answered. */
struct gw_bucket_config *s3_require_config(struct s3 *s3);
/* Sets the section of the request's sub-resource, or removes it (data NULL), and answers. */
void s3_update_section(struct s3 *s3, struct slice document, unsigned answer);

#endif
