/* Answers to web pages. */
#ifndef CATENA_TOOLS_GATEWAY_OP_CORS_H
#define CATENA_TOOLS_GATEWAY_OP_CORS_H

#include "tools/gateway/state/gateway.h"

/* If the request comes from a web page: the headers by which its browser lets it see the answer.
 * Blocks: workers only. */
void s3_add_cors(struct s3 *s3);

#endif
