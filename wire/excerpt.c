#include "wire/excerpt.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/sealed.h"

static uint64_t end_of(struct wire_selection selection)
{
    return selection.length > UINT64_MAX - selection.first ? UINT64_MAX
                                                           : selection.first + selection.length;
}

bool wire_excerpt_cut(struct slice manifest, bool is_sealed, struct wire_selection selection,
                      struct wire_excerpt *ret_excerpt)
{
    if (selection.by == WIRE_PARTS_ALL || selection.by > WIRE_PARTS_BY_NUMBER)
        return false;
    struct wire_excerpt excerpt = {.parts = slice_of(manifest.data, 0)};
    struct wire_manifest walk = wire_manifest_of(manifest);
    bool is_by_number = selection.by == WIRE_PARTS_BY_NUMBER;
    /* Counted in selected parts, or in the selection's kind of bytes. */
    uint64_t end = is_by_number || selection.length == 0 ? selection.length : end_of(selection);
    for (uint64_t reached = 0; reached < end && walk.rest.length > 0;) {
        struct wire_part part;
        if (wire_manifest_next(&walk, &part) != ERR_OK)
            return false;
        uint64_t content = is_sealed ? sealed_content_bytes(part.size) : part.size;
        bool is_before = part.number < selection.first;
        if (is_by_number) {
            reached += is_before ? 0 : 1;
        } else {
            reached += selection.by == WIRE_PARTS_BY_CONTENT ? content : part.size;
            is_before = reached <= selection.first;
        }
        if (is_before) {
            excerpt.parts.data = walk.rest.data;
            excerpt.offset = walk.size;
            excerpt.content_offset += content;
        }
        excerpt.parts.length = (size_t)(walk.rest.data - excerpt.parts.data);
    }
    *ret_excerpt = excerpt;
    return true;
}

uint64_t wire_excerpt_checksum(const struct wire_excerpt *excerpt, uint64_t manifest_checksum)
{
    uint8_t image[24];
    bytes_put_u64(image, manifest_checksum);
    bytes_put_u64(image + 8, excerpt->offset);
    bytes_put_u64(image + 16, excerpt->content_offset);
    return hash_bytes(excerpt->parts, checksum_bytes(slice_of(image, sizeof image))) | 1U;
}

bool wire_excerpt_fits(const struct wire_excerpt *excerpt, struct wire_selection selection,
                       uint64_t size)
{
    struct wire_manifest walk = wire_manifest_of(excerpt->parts);
    struct wire_part part;
    enum err err = ERR_OK;
    while (err == ERR_OK)
        err = wire_manifest_next(&walk, &part);
    if (err != ERR_NOT_FOUND || selection.by == WIRE_PARTS_ALL || excerpt->offset > size ||
        walk.size > size - excerpt->offset || excerpt->content_offset > excerpt->offset)
        return false;
    uint64_t end = end_of(selection) < size ? end_of(selection) : size;
    return selection.by != WIRE_PARTS_BY_BYTES || selection.first >= end ||
           (excerpt->offset <= selection.first && end <= excerpt->offset + walk.size);
}
