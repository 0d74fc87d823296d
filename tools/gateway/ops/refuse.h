/* What is asked for and not there is refused. */
#ifndef CATENA_TOOLS_GATEWAY_REFUSE_H
#define CATENA_TOOLS_GATEWAY_REFUSE_H

#include "tools/gateway/state/gateway.h"

/* Refused headers and parameters, for every operation. Engine's thread. */
enum s3_error op_check_headers(struct s3 *s3, const char **ret_detail);

#endif
