/* The multi-get request (docs/guides/s3-transactions.md). */
#ifndef CATENA_TOOLS_GATEWAY_ATOMIC_OP_MULTI_GET_H
#define CATENA_TOOLS_GATEWAY_ATOMIC_OP_MULTI_GET_H

#include "tools/gateway/state/gateway.h"

/* As compound_begin(). */
enum s3_error multi_get_begin(struct s3 *s3, const char **ret_detail);
/* As op_get_produce(): the line of results, and then one value after another. */
bool multi_get_produce(struct s3 *s3, const uint8_t **ret_bytes, size_t *ret_length);
/* The nested request whose bytes were produced last; before the first, the request itself. */
struct s3 *multi_get_current(struct s3 *s3);

#endif
