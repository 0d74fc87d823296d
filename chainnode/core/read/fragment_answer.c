#include "chainnode/core/read/fragment_answer.h"

#include "chainnode/core/format/fragment_record.h"

/* Presents what follows the stub in a fragment's record as the record of a chunk. */
struct inner_record {
    cn_read_part *read_part;
    void *context;
    struct cn_fragment_key key;
    struct buf *header;
    uint32_t stub_bytes;
};

static struct buf *read_inner(void *context, struct slice key, uint32_t offset, uint32_t length)
{
    (void)key;
    const struct inner_record *inner = context;
    offset += inner->stub_bytes;
    if ((size_t)offset + length <= inner->header->length)
        return buf_view(inner->header, offset, length);
    return inner->read_part(inner->context, cn_fragment_key_slice(&inner->key), offset, length);
}

static bool answer_blocks(struct inner_record *inner, const struct wire_fragment_get *get,
                          struct cn_chunk_answer *ret_answer)
{
    const struct wire_chunk_get range = {.request = get->request,
                                         .upload = get->stripe.upload,
                                         .index = get->stripe.index,
                                         .offset = get->offset,
                                         .length = get->length};
    struct wire_stub stub;
    inner->header = inner->read_part(inner->context, cn_fragment_key_slice(&inner->key), 0,
                                     CN_FRAGMENT_HEADER_BYTES_MAX);
    inner->stub_bytes =
        (uint32_t)wire_stub_of_stripe(buf_slice(inner->header), &get->stripe, &stub);
    bool has_blocks =
        inner->stub_bytes != 0 && cn_answer_blocks(read_inner, inner, &range, ret_answer);
    buf_unref(inner->header);
    if (has_blocks &&
        ret_answer->message.u.chunk.checksum != wire_slot_checksum(&stub, get->slot)) {
        buf_unref(ret_answer->message.payload);
        return false;
    }
    return has_blocks;
}

enum err cn_answer_fragment(const struct kv *kv, cn_read_part *read_part, void *context,
                            const struct wire_fragment_get *get, struct cn_chunk_answer *ret_answer)
{
    const struct cn_fragment_name name = {get->stripe, get->slot};
    struct inner_record inner = {.read_part = read_part,
                                 .context = context,
                                 .key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE)};
    if (get->length != 0 && answer_blocks(&inner, get, ret_answer))
        return ERR_OK;
    struct wire_stub stub;
    struct buf *bytes = NULL;
    enum err err = cn_fragment_read(kv, &name, &stub, &bytes);
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND ? ERR_UPLOAD_GONE : err;
    ret_answer->message =
        (struct wire_message){.type = WIRE_CHUNK,
                              .u.chunk = {.request = get->request,
                                          .index = get->stripe.index,
                                          .checksum = wire_slot_checksum(&stub, get->slot)},
                              .payload = bytes};
    return ERR_OK;
}
