/* What comes in: decoded, checked, and brought to where it belongs. */
#ifndef CATENA_TOOLS_GATEWAY_BODY_H
#define CATENA_TOOLS_GATEWAY_BODY_H

#include "tools/gateway/state/gateway.h"

enum s3_error body_rules_read(struct s3 *s3, const char **ret_detail);
void body_rules_release(struct body_rules *rules);
/* Decodes; what comes out goes to the document or the sink. */
enum s3_error body_take(struct s3 *s3, struct slice bytes);
/* Decoded bytes to where they belong. */
enum s3_error body_deliver(struct s3 *s3, struct slice bytes);
/* All bytes are there: lengths, digests, trailers. */
enum s3_error body_end(struct s3 *s3, const char **ret_detail);

#endif
