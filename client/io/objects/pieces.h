/* The row of pieces that a download reads: the parts of an assembled value, else one. */
#ifndef CATENA_CLIENT_IO_PIECES_H
#define CATENA_CLIENT_IO_PIECES_H

#include "client/core/cl_core.h"

struct piece {
    uint64_t begin; /* offset of its first byte in the value */
    uint64_t size;  /* at least 1 */
    uint64_t checksum;
    uint64_t first; /* number of its first chunk */
    struct id128 upload;
    uint32_t chunk_bytes; /* 0: `tail` holds it */
    bool has_checksum;
};

/* From the answer to a GET. The caller frees the result, and releases *ret_tail: the bytes that
 * came with the answer, or NULL. */
struct piece *pieces_of(const struct cl_result *object, struct buf *payload, uint32_t *ret_count,
                        struct buf **ret_tail);
uint32_t piece_chunks(const struct piece *piece);
uint64_t piece_chunk_length(const struct piece *piece, uint32_t index);

#endif
