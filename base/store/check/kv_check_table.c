/* RocksDB's block-based table, format version 5. Fixed integers are little-endian.
 *
 *   file    blocks without a gap, data blocks first; the footer
 *   block   contents, compression u8, checksum u32
 *   handle  offset and length of a block's contents, as varints
 *   footer  checksum type u8, handles of the metaindex and the index, zeros up to byte 41,
 *           version u32, magic u64
 *
 * The metaindex, the index and the top of a partitioned filter list the handles of other blocks.
 * Their contents are entries, then the offset u32 of each, then the count u32. An entry is a zero,
 * the key's length, the handle's length, the key, and the handle. Outside of the metaindex the
 * handle's length is left out if a property says so: RocksDB does that, a recovery does not. */
#include "base/store/check/kv_check_table.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/hash.h"
#include "base/store/rocksdb/kv_format.h"
#include "base/system/device_read.h"
#include "base/text.h"

enum { FOOTER_BYTES = 53, AT_VERSION = 41, AT_MAGIC = 45, VERSION = 5, TRAILER_BYTES = 5 };
enum { CHECKSUM_CRC32C = 1, CHECKSUM_XXH3 = 4 };

#define TABLE_MAGIC UINT64_C(0x88e241b785f4cff7)
#define XXH3_LAST_BYTE_FACTOR UINT32_C(0x6b9084d9)

static const char filter_name[] = "partitionedfilter.";
static const char properties_name[] = "rocksdb.properties";
/* What its key does not share with the one before, and its value. */
static const char short_entries_property[] = "value.is.delta.encoded\x01";

struct block {
    uint64_t offset;
    uint64_t length; /* of its contents */
    bool is_filter_list;
    bool is_properties;
};

struct kv_check_table {
    char path[PATH_MAX];
    uint64_t bytes;
    uint8_t checksum_type;
    bool has_short_entries; /* without the handle's length */
    struct block *blocks;   /* NULL before the first step, then in the order of the file */
    size_t count;
    size_t capacity;
    size_t next; /* the blocks before this one are verified */
};

struct kv_check_table *kv_check_table_new(const char *path, uint64_t bytes)
{
    struct kv_check_table *table = mem_calloc(1, sizeof *table);
    text_format(table->path, sizeof table->path, "%s", path);
    table->bytes = bytes;
    return table;
}

void kv_check_table_free(struct kv_check_table *table)
{
    if (table != NULL)
        mem_free(table->blocks);
    mem_free(table);
}

/* ---- blocks ---- */

static uint64_t end_of(const struct block *block)
{
    return block->offset + block->length + TRAILER_BYTES;
}

static bool is_intact(const struct kv_check_table *table, const uint8_t *contents, size_t length)
{
    uint64_t stored = kv_format_fixed(contents + length + 1, 4);
    if (table->checksum_type == CHECKSUM_CRC32C)
        return stored == kv_format_crc(slice_of(contents, length + 1));
    return table->checksum_type == CHECKSUM_XXH3 &&
           stored == ((uint32_t)checksum_bytes(slice_of(contents, length)) ^
                      (contents[length] * XXH3_LAST_BYTE_FACTOR));
}

/* Reads and verifies adjacent blocks. The caller unrefs *ret_bytes, also after an error. */
static enum err read_blocks(const struct kv_check_table *table, const struct block *blocks,
                            size_t count, struct buf **ret_bytes)
{
    struct buf *bytes = *ret_bytes = buf_new(end_of(&blocks[count - 1]) - blocks->offset);
    size_t got = 0;
    enum err err = device_read(table->path, blocks->offset, bytes->length, bytes->data, &got);
    for (size_t i = 0; i < count && err == ERR_OK; i++)
        if (got < bytes->length ||
            !is_intact(table, bytes->data + (blocks[i].offset - blocks->offset), blocks[i].length))
            err = ERR_CORRUPT;
    return err;
}

/* ---- finding them ---- */

/* Cuts a handle off *rest and adds its block. False: it names no part of the file. */
static bool take_handle(struct kv_check_table *table, struct slice *rest, struct block block)
{
    if (!kv_format_varint(rest, &block.offset) || !kv_format_varint(rest, &block.length) ||
        block.offset > table->bytes || block.length > table->bytes ||
        end_of(&block) > table->bytes - FOOTER_BYTES)
        return false;
    if (table->count == table->capacity) {
        table->capacity = 2 * table->capacity + 64;
        table->blocks = mem_realloc(table->blocks, table->capacity * sizeof block);
    }
    table->blocks[table->count++] = block;
    return true;
}

static bool begins_with(struct slice key, const char *name)
{
    return key.length >= strlen(name) && memcmp(key.data, name, strlen(name)) == 0;
}

static bool take_entry(struct kv_check_table *table, struct slice *rest, bool is_metaindex)
{
    uint64_t shared = 0;
    uint64_t key_length = 0;
    uint64_t handle_length = 0;
    if (!kv_format_varint(rest, &shared) || shared != 0 || !kv_format_varint(rest, &key_length) ||
        (!table->has_short_entries && !kv_format_varint(rest, &handle_length)) ||
        key_length > rest->length)
        return false;
    struct slice name = slice_of(rest->data, is_metaindex ? key_length : 0);
    *rest = slice_of(rest->data + key_length, rest->length - key_length);
    return take_handle(table, rest,
                       (struct block){.is_filter_list = begins_with(name, filter_name),
                                      .is_properties = begins_with(name, properties_name)});
}

/* Adds the blocks that this one lists. */
static enum err expand(struct kv_check_table *table, size_t index, bool is_metaindex)
{
    size_t length = table->blocks[index].length;
    struct buf *bytes = NULL;
    enum err err = read_blocks(table, &table->blocks[index], 1, &bytes);
    if (err == ERR_OK && (length < 4 || bytes->data[length] != 0))
        err = ERR_UNSUPPORTED; /* it is compressed */
    uint64_t ending = err == ERR_OK ? 4 + 4 * kv_format_fixed(bytes->data + length - 4, 4) : length;
    struct slice rest = slice_of(bytes->data, ending < length ? length - ending : 0);
    while (err == ERR_OK && rest.length > 0)
        err = take_entry(table, &rest, is_metaindex) ? ERR_OK : ERR_UNSUPPORTED;
    buf_unref(bytes);
    return err;
}

/* The footer has no checksum. Each of its bytes is constant, or needed to verify a block. */
static enum err read_footer(struct kv_check_table *table)
{
    uint8_t footer[FOOTER_BYTES + 1]; /* RocksDB refuses a file that is too long, too */
    size_t got = 0;
    if (table->bytes < FOOTER_BYTES)
        return ERR_CORRUPT;
    enum err err =
        device_read(table->path, table->bytes - FOOTER_BYTES, sizeof footer, footer, &got);
    if (err != ERR_OK)
        return err;
    struct slice rest = slice_of(footer + 1, AT_VERSION - 1);
    if (got != FOOTER_BYTES || kv_format_fixed(footer + AT_VERSION, 4) != VERSION ||
        kv_format_fixed(footer + AT_MAGIC, 8) != TABLE_MAGIC)
        return ERR_CORRUPT;
    for (unsigned i = 0; i < 2; i++)
        if (!take_handle(table, &rest, (struct block){0}))
            return ERR_CORRUPT;
    for (size_t i = 0; i < rest.length; i++)
        if (rest.data[i] != 0)
            return ERR_CORRUPT;
    table->checksum_type = footer[0];
    return ERR_OK;
}

static enum err read_properties(struct kv_check_table *table, const struct block *block)
{
    struct buf *bytes = NULL;
    enum err err = read_blocks(table, block, 1, &bytes);
    table->has_short_entries =
        err == ERR_OK && memmem(bytes->data, block->length, short_entries_property,
                                strlen(short_entries_property)) != NULL;
    buf_unref(bytes);
    return err;
}

static int compare_blocks(const void *a, const void *b)
{
    const struct block *left = a;
    const struct block *right = b;
    return (left->offset > right->offset) - (left->offset < right->offset);
}

static enum err find_blocks(struct kv_check_table *table)
{
    enum err err = read_footer(table);
    if (err == ERR_OK)
        err = expand(table, 0, true);
    size_t first_indexed = table->count;
    for (size_t i = 0; i < first_indexed && err == ERR_OK; i++)
        if (table->blocks[i].is_properties)
            err = read_properties(table, &table->blocks[i]);
    if (err == ERR_OK)
        err = expand(table, 1, false);
    size_t count = table->count;
    /* An index that does not begin with the first data block lists the partitions of an index. */
    bool is_partitioned = count > first_indexed && table->blocks[first_indexed].offset != 0;
    for (size_t i = 0; i < count && err == ERR_OK; i++)
        if (i < first_indexed ? table->blocks[i].is_filter_list : is_partitioned)
            err = expand(table, i, false);
    if (err != ERR_OK)
        return err;
    qsort(table->blocks, table->count, sizeof *table->blocks, compare_blocks);
    uint64_t end = 0;
    for (size_t i = 0; i < table->count && table->blocks[i].offset == end; i++)
        end = end_of(&table->blocks[i]);
    return end == end_of(&table->blocks[table->count - 1]) && end == table->bytes - FOOTER_BYTES
               ? ERR_OK
               : ERR_UNSUPPORTED;
}

enum err kv_check_table_step(struct kv_check_table *table, size_t bytes_max, uint64_t *bytes,
                             bool *ret_done)
{
    enum err err = table->blocks == NULL ? find_blocks(table) : ERR_OK;
    if (err != ERR_OK)
        return err;
    const struct block *first = &table->blocks[table->next];
    size_t count = 1;
    while (table->next + count < table->count && end_of(&first[count]) - first->offset <= bytes_max)
        count++;
    struct buf *contents = NULL;
    err = read_blocks(table, first, count, &contents);
    table->next += count;
    *ret_done = table->next == table->count;
    *bytes += contents->length + (*ret_done ? FOOTER_BYTES : 0);
    buf_unref(contents);
    return err;
}
