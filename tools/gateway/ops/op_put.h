/* Puts, as other operations and the service need them. */
#ifndef CATENA_TOOLS_GATEWAY_OP_PUT_H
#define CATENA_TOOLS_GATEWAY_OP_PUT_H

#include "tools/gateway/object/conditional.h"

/* Publishes what is in the sink, with its MD5 as ETag. False: the request is answered. */
bool s3_commit(struct s3 *s3, const struct write_conditions *conditions, struct gw_meta *meta,
               struct catena_info *ret_info);
/* As op_get_start and op_get_resume. */
bool op_put_start(struct s3 *s3);
bool op_put_resume(struct s3 *s3);

#endif
