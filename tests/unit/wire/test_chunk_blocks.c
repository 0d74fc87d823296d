/* Block tables and chunk records (R67). */
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "tests/unit/base/suite.h"
#include "wire/chunk_blocks.h"

enum { BLOCK = 16, SIZE = 70 };

static const struct wire_chunk_id id = {{1, 2}, 3};
static uint8_t chunk[BOUND_CHUNK_BYTES];
static uint8_t stored[WIRE_CHUNK_HEADER_BYTES_MAX + BOUND_CHUNK_BYTES];

static struct slice make_record(uint32_t size, uint32_t block_bytes)
{
    for (uint32_t i = 0; i < size; i++)
        chunk[i] = (uint8_t)(i % 251);
    uint64_t checksum = checksum_bytes(slice_of(chunk, size));
    bytes_put_u64(stored, checksum);
    struct slice table =
        wire_block_table_build(id, slice_of(chunk, size), checksum, block_bytes, stored + 8);
    memcpy(stored + 8 + table.length, chunk, size);
    return slice_of(stored, 8 + table.length + size);
}

static struct wire_block_table table_of(struct slice record)
{
    struct wire_block_table table;
    ck_assert(wire_block_table_decode(slice_of(record.data + 8, record.length - 8),
                                      bytes_get_u64(record.data), &table));
    return table;
}

START_TEST(only_chunks_of_several_blocks_have_a_table)
{
    ck_assert_uint_eq(wire_chunk_verify(make_record(1, 0)), 8);
    ck_assert_uint_eq(wire_chunk_verify(make_record(WIRE_BLOCK_BYTES, 0)), 8);
    ck_assert_uint_eq(wire_chunk_verify(make_record(WIRE_BLOCK_BYTES + 1, 0)), 40);
    ck_assert_uint_eq(wire_chunk_verify(make_record(BOUND_CHUNK_BYTES, 0)), 536);
    ck_assert_uint_eq(wire_chunk_verify(make_record(BOUND_CHUNK_BYTES, 1)), 536);
}
END_TEST

START_TEST(the_stored_format_does_not_change)
{
    ck_assert_uint_eq(checksum_bytes(make_record(40000, 0)), UINT64_C(1166035530500407749));
}
END_TEST

START_TEST(every_range_is_covered_by_the_fewest_blocks)
{
    struct wire_block_table table = table_of(make_record(SIZE, BLOCK));
    for (uint32_t from = 0; from < SIZE; from++) {
        for (uint32_t to = from + 1; to <= SIZE; to++) {
            const struct wire_chunk_range wanted = {from, to - from};
            struct wire_chunk_range got = wire_blocks_covering(&table, wanted);
            ck_assert(
                from - got.offset < BLOCK && got.offset + got.length - to < BLOCK &&
                wire_blocks_verify(&table, id, wanted, slice_of(chunk + got.offset, got.length)));
        }
    }
    const struct wire_chunk_range outside[] = {{5, 0}, {SIZE, 1}, {1, SIZE}, {UINT32_MAX, 2}};
    for (size_t i = 0; i < sizeof outside / sizeof outside[0]; i++) {
        ck_assert_uint_eq(wire_blocks_covering(&table, outside[i]).length, 0);
        ck_assert(!wire_blocks_verify(&table, id, outside[i], slice_of(NULL, 0)));
    }
}
END_TEST

START_TEST(other_blocks_and_those_of_other_chunks_do_not_pass)
{
    struct wire_block_table table = table_of(make_record(SIZE, BLOCK));
    const struct wire_chunk_range wanted = {BLOCK - 1, 2};
    struct slice blocks = slice_of(chunk, BLOCK + BLOCK);
    ck_assert(wire_blocks_verify(&table, id, wanted, blocks));
    ck_assert(!wire_blocks_verify(&table, id, wanted, slice_of(chunk, BLOCK)));
    ck_assert(!wire_blocks_verify(&table, id, wanted, slice_of(chunk + BLOCK, blocks.length)));
    ck_assert(!wire_blocks_verify(&table, (struct wire_chunk_id){{1, 2}, 4}, wanted, blocks));
    ck_assert(!wire_blocks_verify(&table, (struct wire_chunk_id){{1, 9}, 3}, wanted, blocks));
    chunk[blocks.length - 1] ^= 1;
    ck_assert(!wire_blocks_verify(&table, id, wanted, blocks));
}
END_TEST

START_TEST(every_flipped_bit_and_every_truncation_is_found)
{
    struct slice record = make_record(SIZE, BLOCK);
    for (size_t bit = 0; bit < 8 * record.length; bit++) {
        stored[bit / 8] ^= (uint8_t)(1U << (bit % 8));
        ck_assert_uint_eq(wire_chunk_verify(record), 0);
        stored[bit / 8] ^= (uint8_t)(1U << (bit % 8));
    }
    for (size_t length = 0; length < record.length; length++)
        ck_assert_uint_eq(wire_chunk_verify(slice_of(stored, length)), 0);
}
END_TEST

START_TEST(an_old_chunk_may_begin_with_the_table_of_another)
{
    struct slice record = make_record(SIZE, BLOCK);
    bytes_put_u64(stored, checksum_bytes(slice_of(stored + 8, record.length - 8)));
    ck_assert_uint_eq(wire_chunk_header_bytes(record), 8);
    ck_assert_uint_eq(wire_chunk_verify(record), 8);
}
END_TEST

SUITE_MAIN("chunk_blocks", only_chunks_of_several_blocks_have_a_table,
           the_stored_format_does_not_change, every_range_is_covered_by_the_fewest_blocks,
           other_blocks_and_those_of_other_chunks_do_not_pass,
           every_flipped_bit_and_every_truncation_is_found,
           an_old_chunk_may_begin_with_the_table_of_another)
