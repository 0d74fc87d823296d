/* Moves the bytes of an open source into a cluster. Any thread. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_TRANSFER_H
#define CATENA_TOOLS_CATENA_MIRROR_TRANSFER_H

#include "tools/catena/mirror/mirror_source.h"

struct mirror_destination {
    struct catena_client *client;
    const char *bucket;
    struct slice key;
    struct catena_op_options op; /* what every update of it carries */
};

/* Reads the next `size` bytes, and writes them to `stream` unless that is NULL. */
struct mirror_result mirror_pump(struct mirror_source *source, uint64_t size,
                                 struct catena_put_stream *stream, uint64_t *ret_checksum);
/* The same, then commits the stream. Frees it in every case. ret_info may be NULL. */
struct mirror_result mirror_send(struct mirror_source *source, uint64_t size,
                                 struct catena_put_stream *stream, struct catena_info *ret_info);
/* Writes the whole value under `op`, with the parts that it was uploaded in. */
struct mirror_result mirror_transfer(struct mirror_source *source,
                                     const struct mirror_destination *to,
                                     const struct catena_op_options *op,
                                     struct catena_info *ret_info);

#endif
