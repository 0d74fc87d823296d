/* Block checksums, by which a part of a chunk is verified without the rest (R67, D82).
 *
 * A chunk's *record* is what a node stores, and what resyncs and repairs copy. All is big-endian:
 *
 *   u64        the writer's checksum of the chunk
 *   the *block table*, absent before feature level 7 and from chunks of one block:
 *     u64      hash of the rest of the table, seeded with the writer's checksum
 *     u32      size of the chunk
 *     u32      size of every block but the last
 *     u64 ...  hash of each block, seeded with the chunk's upload and index
 *   the bytes of the chunk
 *
 * A table is recognized by its own hash. So a record with a corrupt table looks like one without,
 * and then fails the writer's checksum. Tables and records may come from outside: all are checked.
 */
#ifndef CATENA_WIRE_CHUNK_BLOCKS_H
#define CATENA_WIRE_CHUNK_BLOCKS_H

#include "base/bounds.h"
#include "base/id128.h"
#include "base/slice.h"

enum {
    WIRE_BLOCK_BYTES = 16384,
    WIRE_BLOCKS_MAX = 64,
    WIRE_CHUNK_CHECKSUM_BYTES = 8,
    WIRE_BLOCK_TABLE_BYTES_MAX = 16 + (8 * WIRE_BLOCKS_MAX),
    /* The most that precedes the bytes in a record. */
    WIRE_CHUNK_HEADER_BYTES_MAX = WIRE_CHUNK_CHECKSUM_BYTES + WIRE_BLOCK_TABLE_BYTES_MAX,
};

/* What identifies a chunk on every chain that ever holds it. */
struct wire_chunk_id {
    struct id128 upload;
    uint32_t index;
};

/* Bytes within a chunk. */
struct wire_chunk_range {
    uint32_t offset;
    uint32_t length;
};

struct wire_block_table {
    struct slice encoded; /* borrowed */
    uint32_t chunk_bytes;
    uint32_t block_bytes;
};

/* Returns the table in `out`, or an empty slice for a chunk of one block. Blocks have `block_bytes`
 * (0: WIRE_BLOCK_BYTES), or more if there would be too many. `checksum` is the writer's. */
struct slice wire_block_table_build(struct wire_chunk_id id, struct slice chunk, uint64_t checksum,
                                    uint32_t block_bytes, uint8_t out[WIRE_BLOCK_TABLE_BYTES_MAX]);
/* False: `bytes` do not begin with an intact table of a chunk with this checksum. */
bool wire_block_table_decode(struct slice bytes, uint64_t checksum,
                             struct wire_block_table *ret_table);
/* The blocks that cover `wanted`. The length is 0 if that is empty or not within the chunk. */
struct wire_chunk_range wire_blocks_covering(const struct wire_block_table *table,
                                             struct wire_chunk_range wanted);
/* Whether `blocks` are exactly the blocks of chunk `id` that cover `wanted`. */
bool wire_blocks_verify(const struct wire_block_table *table, struct wire_chunk_id id,
                        struct wire_chunk_range wanted, struct slice blocks);

/* Where the bytes begin in a record of at least WIRE_CHUNK_CHECKSUM_BYTES. They are not verified.
 */
size_t wire_chunk_header_bytes(struct slice record);
/* The same for any record whose bytes match the writer's checksum. 0: they do not, or it has none.
 */
size_t wire_chunk_verify(struct slice record);

#endif
