/* The admin API's connection to the cluster. It has an operator's rights, so S3 requests never use
 * it. It is opened on first use, and S3 does not depend on it. Any thread. */
#ifndef CATENA_TOOLS_GATEWAY_API_OPERATOR_H
#define CATENA_TOOLS_GATEWAY_API_OPERATOR_H

#include "base/text.h"
#include "client/include/catena.h"

struct api_operator;

/* `certificate` is as in catena_options, and must outlive the result. Returns NULL if the file is
 * not an operator's certificate; `error` then says why. */
struct api_operator *api_operator_new(const char *certificate, uint32_t timeout_ms,
                                      struct text *error);
/* NULL is allowed. */
void api_operator_free(struct api_operator *self);
/* *ret_client is borrowed. `gateway` is the gateway's own client, which knows the masters. */
enum catena_status api_operator_client(struct api_operator *self, struct catena_client *gateway,
                                       struct catena_client **ret_client);

#endif
