/* Answers that begin before their outcome is known. Workers. */
#ifndef CATENA_TOOLS_GATEWAY_SLOW_H
#define CATENA_TOOLS_GATEWAY_SLOW_H

#include "tools/gateway/state/gateway.h"

/* Goes on until then (as clock_monotonic_us). True: the request is answered, with XML. */
typedef bool (*slow_step)(struct s3 *s3, void *state, uint64_t until_us);
/* Does all of it, here or while the answer is sent. The state is released with the request. */
void s3_work(struct s3 *s3, slow_step step, void (*release)(void *state), void *state);
/* The answer has begun with 200, and is not over. */
bool s3_is_working(const struct s3 *s3);
/* The document of an answer that has begun. False: none has. */
bool s3_work_end(struct s3 *s3, const struct text *document);
bool s3_work_produce(struct s3 *s3, const uint8_t **ret_bytes, size_t *ret_length);
void s3_work_release(struct s3 *s3);

#endif
