/* Values that are stored encrypted, on their way out. */
#ifndef CATENA_TOOLS_GATEWAY_OPENED_H
#define CATENA_TOOLS_GATEWAY_OPENED_H

#include "tools/gateway/object/encryption.h"

struct opened;

bool s3_is_sealed(const struct catena_info *info);
/* Prepares for reading `wanted` (of the plain value, and within it) of an object that was found at
 * that route. *ret_stored: what is to be read of the stored one. S3_SlowDown: the object was
 * replaced meanwhile. */
enum s3_error opened_new(struct s3 *s3, const struct gw_route *route,
                         const struct catena_info *info, enum encryption_side side,
                         struct seal_range wanted, struct opened **ret_opened,
                         struct seal_range *ret_stored, const char **ret_detail);
/* As catena_get_stream_next, on a stream of what is to be read. CATENA_CORRUPT: this is not what
 * was stored. `opened` is NULL for a value that is not encrypted. */
enum catena_status opened_next(struct opened *opened, struct catena_get_stream *stream,
                               const uint8_t **ret_bytes, size_t *ret_length);
/* All at once: out has room for what is wanted. */
bool opened_all(struct opened *opened, struct slice stored, uint8_t *out, size_t length);
/* As catena_get_stream_pause. */
bool opened_pause(struct opened *opened, struct catena_get_stream *stream, size_t unsent);
/* Nothing is to be waited for. */
bool opened_is_ready(const struct opened *opened);
void opened_free(struct opened *opened); /* NULL is fine */

#endif
