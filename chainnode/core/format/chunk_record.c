#include "chainnode/core/format/chunk_record.h"

#include "base/bytes.h"
#include "chainnode/core/format/rows_codec.h"

enum { PREFIX_BYTES = CN_BAD_KEY_BYTES - CN_CHUNK_KEY_BYTES };

bool cn_chunk_name_of(struct slice key, struct cn_chunk_name *ret_name)
{
    if (key.length != CN_CHUNK_KEY_BYTES)
        return false;
    *ret_name = (struct cn_chunk_name){.chain = bytes_get_u32(key.data),
                                       .upload = id128_get(key.data + 4),
                                       .index = bytes_get_u32(key.data + 20)};
    return true;
}

bool cn_chunk_is_intact(struct slice record)
{
    return wire_chunk_verify(record) != 0 || cn_chunk_is_stub(record);
}

bool cn_chunk_is_stub(struct slice record)
{
    struct wire_stub stub;
    return wire_stub_parse(record, &stub);
}

struct slice cn_chunk_placeholder(void)
{
    static const uint8_t zeros[CN_CHUNK_CHECKSUM_BYTES];
    return slice_of(zeros, sizeof zeros);
}

/* *ret_header_bytes is 0 for a stub. */
static enum err read_verified(const struct kv *kv, struct cn_chunk_name name,
                              struct buf **ret_record, size_t *ret_header_bytes)
{
    struct cn_key key = cn_key_chunk(name.chain, name.upload, name.index);
    struct buf *record;
    enum err err = kv_get(kv, CN_FAMILY_CHUNKS, cn_key_slice(&key), &record);
    if (err != ERR_OK)
        return err;
    if (record == NULL)
        return ERR_NOT_FOUND;
    *ret_header_bytes = wire_chunk_verify(buf_slice(record));
    struct wire_stub stub;
    if (*ret_header_bytes == 0 &&
        !wire_stub_decode(buf_slice(record), (struct wire_chunk_id){name.upload, name.index},
                          &stub)) {
        buf_unref(record);
        return ERR_CORRUPT;
    }
    *ret_record = record;
    return ERR_OK;
}

enum err cn_chunk_read(const struct kv *kv, struct cn_chunk_name name, struct buf **ret_record)
{
    size_t header_bytes;
    return read_verified(kv, name, ret_record, &header_bytes);
}

enum err cn_chunk_read_bytes(const struct kv *kv, struct cn_chunk_name name, struct buf **ret_bytes,
                             uint64_t *ret_checksum)
{
    struct buf *record;
    size_t header_bytes;
    enum err err = read_verified(kv, name, &record, &header_bytes);
    if (err != ERR_OK)
        return err;
    if (header_bytes == 0) {
        buf_unref(record);
        return ERR_UNSUPPORTED;
    }
    *ret_checksum = bytes_get_u64(record->data);
    *ret_bytes = buf_view(record, header_bytes, record->length - header_bytes);
    buf_unref(record);
    return ERR_OK;
}

enum cn_chunk_form cn_chunk_form_of(const struct kv *kv, struct cn_chunk_name name,
                                    struct wire_stub *ret_stub)
{
    struct cn_key key = cn_key_chunk(name.chain, name.upload, name.index);
    struct buf *record;
    struct kv_rest rest;
    if (kv_get_head(kv, CN_FAMILY_CHUNKS, cn_key_slice(&key), &record, &rest) != ERR_OK)
        return CN_CHUNK_UNREADABLE;
    if (record == NULL)
        return CN_CHUNK_ABSENT;
    size_t length = record->length + rest.bytes;
    buf_unref(record);
    if (length > WIRE_STUB_BYTES_MAX)
        return CN_CHUNK_BYTES;
    if (cn_chunk_read(kv, name, &record) != ERR_OK)
        return CN_CHUNK_UNREADABLE;
    bool is_stub = wire_stub_parse(buf_slice(record), ret_stub);
    buf_unref(record);
    return is_stub ? CN_CHUNK_STUB : CN_CHUNK_BYTES;
}

struct slice cn_bad_key(struct cn_chunk_name name, uint8_t key[CN_BAD_KEY_BYTES])
{
    key[0] = 'd';
    key[1] = '/';
    cn_chunk_key(name.chain, name.upload, name.index, key + PREFIX_BYTES);
    return slice_of(key, CN_BAD_KEY_BYTES);
}

bool cn_bad_key_decode(struct slice key, struct cn_chunk_name *ret_name)
{
    return key.length == CN_BAD_KEY_BYTES &&
           cn_chunk_name_of(slice_of(key.data + PREFIX_BYTES, CN_CHUNK_KEY_BYTES), ret_name);
}

struct kv_scan cn_bad_keys_scan(const struct kv *kv, uint32_t first, uint32_t end)
{
    uint8_t from[CN_BAD_KEY_BYTES];
    uint8_t to[CN_BAD_KEY_BYTES];
    return kv_scan_begin(kv, CN_FAMILY_META,
                         cn_bad_key((struct cn_chunk_name){.chain = first}, from),
                         cn_bad_key((struct cn_chunk_name){.chain = end}, to));
}
