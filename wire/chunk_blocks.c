#include "wire/chunk_blocks.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"

enum { AT_CHUNK_BYTES = 8, AT_BLOCK_BYTES = 12, AT_HASHES = 16, HASH_BYTES = 8 };

_Static_assert(BOUND_CHUNK_BYTES / WIRE_BLOCK_BYTES == WIRE_BLOCKS_MAX, "a table covers a chunk");

static size_t block_count(size_t bytes, size_t block_bytes)
{
    return (bytes + block_bytes - 1) / block_bytes;
}

static struct slice after(struct slice bytes, size_t offset)
{
    return slice_of(bytes.data + offset, bytes.length - offset);
}

/* A partial read cannot check the store's checksum of the whole value. With this seed, an intact
 * record of another chunk, left by a misdirected write or a swapped file, does not pass. */
static uint64_t seed_of(struct wire_chunk_id id)
{
    uint8_t upload[16];
    id128_put(upload, id.upload);
    return hash_bytes(slice_of(upload, sizeof upload), id.index);
}

static uint64_t hash_block(struct slice bytes, size_t offset, size_t block_bytes, uint64_t seed)
{
    size_t rest = bytes.length - offset;
    return hash_bytes(slice_of(bytes.data + offset, rest < block_bytes ? rest : block_bytes), seed);
}

struct slice wire_block_table_build(struct wire_chunk_id id, struct slice chunk, uint64_t checksum,
                                    uint32_t block_bytes, uint8_t out[WIRE_BLOCK_TABLE_BYTES_MAX])
{
    PRE(chunk.length <= BOUND_CHUNK_BYTES);
    if (block_bytes == 0)
        block_bytes = WIRE_BLOCK_BYTES;
    if (chunk.length <= block_bytes)
        return slice_of(NULL, 0);
    while (block_count(chunk.length, block_bytes) > WIRE_BLOCKS_MAX)
        block_bytes *= 2;
    bytes_put_u32(out + AT_CHUNK_BYTES, (uint32_t)chunk.length);
    bytes_put_u32(out + AT_BLOCK_BYTES, block_bytes);
    uint64_t seed = seed_of(id);
    struct slice table = slice_of(out, AT_HASHES);
    for (size_t offset = 0; offset < chunk.length; offset += block_bytes) {
        bytes_put_u64(out + table.length, hash_block(chunk, offset, block_bytes, seed));
        table.length += HASH_BYTES;
    }
    bytes_put_u64(out, hash_bytes(after(table, HASH_BYTES), checksum));
    return table;
}

bool wire_block_table_decode(struct slice bytes, uint64_t checksum,
                             struct wire_block_table *ret_table)
{
    if (bytes.length < AT_HASHES)
        return false;
    struct wire_block_table table = {.chunk_bytes = bytes_get_u32(bytes.data + AT_CHUNK_BYTES),
                                     .block_bytes = bytes_get_u32(bytes.data + AT_BLOCK_BYTES)};
    if (table.block_bytes == 0 || table.block_bytes >= table.chunk_bytes ||
        table.chunk_bytes > BOUND_CHUNK_BYTES)
        return false;
    size_t count = block_count(table.chunk_bytes, table.block_bytes);
    table.encoded = slice_of(bytes.data, AT_HASHES + (count * HASH_BYTES));
    if (count > WIRE_BLOCKS_MAX || table.encoded.length > bytes.length ||
        hash_bytes(after(table.encoded, HASH_BYTES), checksum) != bytes_get_u64(bytes.data))
        return false;
    *ret_table = table;
    return true;
}

struct wire_chunk_range wire_blocks_covering(const struct wire_block_table *table,
                                             struct wire_chunk_range wanted)
{
    uint64_t end = (uint64_t)wanted.offset + wanted.length;
    if (wanted.length == 0 || end > table->chunk_bytes)
        return (struct wire_chunk_range){0};
    end = block_count(end, table->block_bytes) * table->block_bytes;
    if (end > table->chunk_bytes)
        end = table->chunk_bytes;
    uint32_t offset = wanted.offset - (wanted.offset % table->block_bytes);
    return (struct wire_chunk_range){.offset = offset, .length = (uint32_t)end - offset};
}

bool wire_blocks_verify(const struct wire_block_table *table, struct wire_chunk_id id,
                        struct wire_chunk_range wanted, struct slice blocks)
{
    struct wire_chunk_range covering = wire_blocks_covering(table, wanted);
    if (covering.length == 0 || blocks.length != covering.length)
        return false;
    uint64_t seed = seed_of(id);
    for (size_t offset = 0; offset < blocks.length; offset += table->block_bytes) {
        size_t number = (covering.offset + offset) / table->block_bytes;
        uint64_t expected = bytes_get_u64(table->encoded.data + AT_HASHES + (number * HASH_BYTES));
        if (hash_block(blocks, offset, table->block_bytes, seed) != expected)
            return false;
    }
    return true;
}

size_t wire_chunk_header_bytes(struct slice record)
{
    PRE(record.length >= WIRE_CHUNK_CHECKSUM_BYTES);
    struct slice rest = after(record, WIRE_CHUNK_CHECKSUM_BYTES);
    struct wire_block_table table;
    bool has_table = wire_block_table_decode(rest, bytes_get_u64(record.data), &table) &&
                     table.encoded.length + table.chunk_bytes == rest.length;
    return WIRE_CHUNK_CHECKSUM_BYTES + (has_table ? table.encoded.length : 0);
}

static bool has_chunk_at(struct slice record, size_t offset)
{
    return record.length - offset <= BOUND_CHUNK_BYTES &&
           checksum_bytes(after(record, offset)) == bytes_get_u64(record.data);
}

size_t wire_chunk_verify(struct slice record)
{
    if (record.length <= WIRE_CHUNK_CHECKSUM_BYTES)
        return 0;
    size_t offset = wire_chunk_header_bytes(record);
    if (offset > WIRE_CHUNK_CHECKSUM_BYTES && has_chunk_at(record, offset))
        return offset;
    /* Also if there seemed to be a table: a writer can craft bytes that begin like one. */
    return has_chunk_at(record, WIRE_CHUNK_CHECKSUM_BYTES) ? WIRE_CHUNK_CHECKSUM_BYTES : 0;
}
