/* The transaction request (docs/guides/s3-transactions.md). */
#ifndef CATENA_TOOLS_GATEWAY_ATOMIC_OP_TRANSACTION_H
#define CATENA_TOOLS_GATEWAY_ATOMIC_OP_TRANSACTION_H

#include "tools/gateway/state/gateway.h"

/* As compound_begin(). */
enum s3_error transaction_begin(struct s3 *s3, const char **ret_detail);

#endif
