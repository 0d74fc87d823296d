#include "chainnode/core/read/chunk_answer.h"

#include <string.h>

#include "base/bytes.h"
#include "base/planted.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/rows_codec.h"

static struct wire_message reply_to(const struct wire_chunk_get *get, uint64_t checksum,
                                    struct buf *payload)
{
    return (struct wire_message){
        .type = WIRE_CHUNK,
        .u.chunk = {.request = get->request, .index = get->index, .checksum = checksum},
        .payload = payload};
}

/* `header` is the beginning of a record. The table points into `copy`. */
static bool decode_header(struct slice header, uint8_t copy[WIRE_BLOCK_TABLE_BYTES_MAX],
                          uint64_t *ret_checksum, struct wire_block_table *ret_table)
{
    if (header.length <= WIRE_CHUNK_CHECKSUM_BYTES)
        return false;
    size_t length = header.length - WIRE_CHUNK_CHECKSUM_BYTES;
    memcpy(copy, header.data + WIRE_CHUNK_CHECKSUM_BYTES, length);
    *ret_checksum = bytes_get_u64(header.data);
    return wire_block_table_decode(slice_of(copy, length), *ret_checksum, ret_table);
}

bool cn_answer_blocks(cn_read_part *read_part, void *context, const struct wire_chunk_get *get,
                      struct cn_chunk_answer *ret_answer)
{
    if (get->length == 0)
        return false;
    struct cn_key key = cn_key_chunk(get->chain, get->upload, get->index);
    uint64_t checksum = 0;
    struct wire_block_table table;
    struct buf *header = read_part(context, cn_key_slice(&key), 0, WIRE_CHUNK_HEADER_BYTES_MAX);
    bool has_table = decode_header(buf_slice(header), ret_answer->table, &checksum, &table);
    buf_unref(header);
    if (!has_table)
        return false;

    const struct wire_chunk_range wanted = {get->offset, get->length};
    struct wire_chunk_range covering = wire_blocks_covering(&table, wanted);
    if (covering.length == 0)
        return false;
    uint32_t offset = WIRE_CHUNK_CHECKSUM_BYTES + (uint32_t)table.encoded.length + covering.offset;
    struct buf *blocks = read_part(context, cn_key_slice(&key), offset, covering.length);
    const struct wire_chunk_id id = {get->upload, get->index};
    if (!wire_blocks_verify(&table, id, wanted, buf_slice(blocks)) &&
        !PLANTED(R67_NODE_TRUSTS_BLOCKS)) {
        buf_unref(blocks);
        return false;
    }
    ret_answer->message = reply_to(get, checksum, blocks);
    ret_answer->message.u.chunk.block_table = table.encoded;
    return true;
}

enum err cn_answer_chunk(const struct kv *kv, const struct wire_chunk_get *get,
                         struct cn_chunk_answer *ret_answer)
{
    struct buf *bytes = NULL;
    uint64_t checksum = 0;
    const struct cn_chunk_name name = {get->chain, get->upload, get->index};
    enum err err = cn_chunk_read_bytes(kv, name, &bytes, &checksum);
    if (err == ERR_OK)
        ret_answer->message = reply_to(get, checksum, bytes);
    return err == ERR_NOT_FOUND ? ERR_UPLOAD_GONE : err;
}
