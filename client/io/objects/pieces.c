#include "client/io/objects/pieces.h"

#include "base/contract.h"
#include "wire/manifest.h"

/* The core has checked the parts, and with them the tail. They hold all of the range (R126). */
static struct piece *of_manifest(const struct cl_result *object, struct slice bytes,
                                 uint32_t *count, struct buf **tail)
{
    size_t part_count = bytes.length / WIRE_PART_FIXED_BYTES; /* at most */
    struct wire_manifest manifest = wire_manifest_of(bytes);
    struct wire_part part;
    uint64_t begin = object->offset;
    uint64_t chunks = 0;
    struct piece *pieces = mem_calloc(part_count + 1, sizeof *pieces);
    while (wire_manifest_next(&manifest, &part) == ERR_OK) {
        if (part.size == 0)
            continue;
        PRE(*count < part_count);
        bool is_grown = wire_is_appended(object->multi) && part.meta.length > 0;
        if (part.tail.length > 0)
            *tail = buf_copy(part.tail);
        pieces[(*count)++] = (struct piece){
            .begin = begin,
            .size = part.size,
            .checksum = part.checksum,
            .first = chunks,
            .upload = part.upload,
            .chunk_bytes = part.chunk_bytes,
            .has_checksum = !is_grown && part.tail.length == 0,
        };
        begin += part.size;
        chunks += part.chunk_count;
    }
    PRE(begin <= object->size);
    return pieces;
}

struct piece *pieces_of(const struct cl_result *object, struct buf *payload, uint32_t *ret_count,
                        struct buf **ret_tail)
{
    *ret_count = 0;
    *ret_tail = NULL;
    if (object->part_count != 0)
        return of_manifest(object, buf_slice(payload), ret_count, ret_tail);
    bool is_inline = id128_is_none(object->upload);
    if (is_inline)
        *ret_tail = buf_ref(payload);
    if (object->size == 0)
        return NULL;
    struct piece *piece = mem_alloc(sizeof *piece);
    *piece = (struct piece){
        .size = object->size,
        .checksum = object->checksum,
        .upload = object->upload,
        .chunk_bytes = is_inline ? 0 : object->chunk_bytes,
        .has_checksum = true,
    };
    *ret_count = 1;
    return piece;
}

uint32_t piece_chunks(const struct piece *piece)
{
    return (uint32_t)((piece->size - 1) / piece->chunk_bytes + 1);
}

uint64_t piece_chunk_length(const struct piece *piece, uint32_t index)
{
    uint64_t rest = piece->size - (uint64_t)index * piece->chunk_bytes;
    return rest < piece->chunk_bytes ? rest : piece->chunk_bytes;
}
