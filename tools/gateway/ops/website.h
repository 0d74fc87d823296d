/* Static websites: what the listener of --website-listen answers. A visitor has the rights of an
 * anonymous S3 request and no others, whatever credentials it sends (D64). */
#ifndef CATENA_TOOLS_GATEWAY_WEBSITE_H
#define CATENA_TOOLS_GATEWAY_WEBSITE_H

#include "tools/gateway/state/gateway.h"

/* Sets s3->route from the Host header and the path. Does not block. */
enum s3_error website_route(struct s3 *s3, const char **ret_detail);
/* Answers with an error page in HTML. detail may be NULL. Does not block. */
void website_fail(struct s3 *s3, enum s3_error error, const char *detail);
/* Answers a routed request. Workers only. */
void website_serve(struct s3 *s3);

#endif
