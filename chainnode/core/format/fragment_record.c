#include "chainnode/core/format/fragment_record.h"

#include "chainnode/core/cn_core.h"

enum { AT_GROUP = 4, AT_SLOT = 12 };

struct cn_fragment_key cn_fragment_key(uint32_t space, const struct cn_fragment_name *name,
                                       enum cn_fragment_scope scope)
{
    struct cn_fragment_key key = {.length = (uint8_t)scope};
    bytes_put_u32(key.bytes, space);
    if (scope == CN_SCOPE_ALL)
        return key;
    bytes_put_u64(key.bytes + AT_GROUP, name->stripe.group);
    key.bytes[AT_SLOT] = name->slot;
    wire_stripe_name_put(key.bytes + CN_SCOPE_SLOT, &name->stripe);
    return key;
}

struct cn_fragment_key cn_fragment_key_end(uint32_t space, const struct cn_fragment_name *name,
                                           enum cn_fragment_scope scope)
{
    struct cn_fragment_key key = cn_fragment_key(space, name, scope);
    memset(key.bytes + key.length, 0xff, sizeof key.bytes - key.length);
    key.length = sizeof key.bytes;
    return key;
}

struct cn_fragment_name cn_fragment_name_of(struct slice key)
{
    uint8_t bytes[CN_SCOPE_STRIPE] = {0};
    memcpy(bytes, key.data, key.length < sizeof bytes ? key.length : sizeof bytes);
    return (struct cn_fragment_name){
        .stripe = wire_stripe_name_get(bytes_get_u64(bytes + AT_GROUP), bytes + CN_SCOPE_SLOT),
        .slot = bytes[AT_SLOT]};
}

size_t cn_fragment_put(struct kv_batch *batch, const struct wire_stub *stub, uint8_t slot,
                       struct buf *bytes, uint32_t block_bytes)
{
    const struct cn_fragment_name name = {stub->stripe, slot};
    const struct wire_chunk_id id = {stub->stripe.upload, stub->stripe.index};
    uint64_t checksum = wire_slot_checksum(stub, slot);
    uint8_t header[CN_FRAGMENT_HEADER_BYTES_MAX];
    size_t length = wire_stub_encode(stub, header).length;
    bytes_put_u64(header + length, checksum);
    length += WIRE_CHUNK_CHECKSUM_BYTES;
    length +=
        wire_block_table_build(id, buf_slice(bytes), checksum, block_bytes, header + length).length;
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    kv_batch_put(batch, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key), slice_of(header, length),
                 bytes);
    batch->ops[batch->count - 1].is_long_lived = true;
    return length + bytes->length;
}

/* Where the fragment begins in its record; 0: the record is corrupt. */
static size_t verify(struct slice record, const struct cn_fragment_name *name,
                     struct wire_stub *ret_stub)
{
    size_t stub_bytes = wire_stub_of_stripe(record, &name->stripe, ret_stub);
    if (stub_bytes == 0)
        return 0;
    struct slice rest = slice_of(record.data + stub_bytes, record.length - stub_bytes);
    if (rest.length < WIRE_CHUNK_CHECKSUM_BYTES ||
        bytes_get_u64(rest.data) != wire_slot_checksum(ret_stub, name->slot))
        return 0;
    size_t offset = wire_chunk_verify(rest);
    bool is_intact = offset != 0 && rest.length - offset == wire_fragment_bytes(ret_stub);
    return is_intact ? stub_bytes + offset : 0;
}

bool cn_fragment_is_intact(struct slice record, const struct cn_fragment_name *name)
{
    struct wire_stub stub;
    if (name != NULL)
        return verify(record, name, &stub) != 0;
    if (!wire_stub_parse(slice_of(record.data, wire_stub_length(record)), &stub))
        return false;
    for (struct cn_fragment_name any = {stub.stripe, 0}; any.slot < erasure_width(stub.shape);
         any.slot++)
        if (verify(record, &any, &stub) != 0)
            return true;
    return false;
}

enum err cn_fragment_read(const struct kv *kv, const struct cn_fragment_name *name,
                          struct wire_stub *ret_stub, struct buf **ret_bytes)
{
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, name, CN_SCOPE_STRIPE);
    struct buf *record;
    enum err err = kv_get(kv, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key), &record);
    if (record == NULL)
        return err != ERR_OK ? err : ERR_NOT_FOUND;
    size_t offset = verify(buf_slice(record), name, ret_stub);
    if (offset != 0)
        *ret_bytes = buf_view(record, offset, record->length - offset);
    buf_unref(record);
    return offset != 0 ? ERR_OK : ERR_CORRUPT;
}

enum err cn_fragment_next(const struct kv *kv, const struct cn_fragment_name *after,
                          struct cn_fragment_name *ret_name)
{
    struct cn_fragment_key from = cn_fragment_key_end(CN_FRAGMENTS, after, CN_SCOPE_STRIPE);
    struct kv_iterator *keys =
        kv_iterate_keys(kv, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&from), slice_of(NULL, 0));
    struct slice key;
    struct slice value;
    bool is_found =
        kv_iterator_next(kv, keys, &key, &value) || kv_iterator_pass_damaged(kv, keys, &key);
    if (is_found)
        *ret_name = cn_fragment_name_of(key);
    enum err err = is_found ? ERR_OK : kv_iterator_err(kv, keys);
    kv->ops->iterator_free(keys);
    return is_found || err != ERR_OK ? err : ERR_NOT_FOUND;
}
