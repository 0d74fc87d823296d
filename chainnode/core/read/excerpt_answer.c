#include "chainnode/core/read/excerpt_answer.h"

#include "base/contract.h"
#include "base/hash.h"
#include "base/planted.h"
#include "base/sealed.h"
#include "wire/excerpt.h"

void cn_answer_excerpt(const struct wire_get *get, struct wire_object *object)
{
    struct wire_message *reply = CONTAINER_OF(object, struct wire_message, u.object);
    if (object->part_count == 0 || reply->payload == NULL)
        return;
    struct slice manifest = buf_slice(reply->payload);
    struct wire_excerpt excerpt;
    if (!wire_excerpt_cut(manifest, meta_is_sealed(object->meta), wire_selection_of(get),
                          &excerpt) ||
        excerpt.parts.length == manifest.length)
        return;
    /* A copy, because a view would keep the whole record in memory until the reply is sent. */
    struct buf *parts = buf_copy(excerpt.parts);
    uint64_t checksum = wire_excerpt_checksum(&excerpt, object->checksum);
    /* S12: after the new checksum is made, so that no byte is without one at any time. */
    if (checksum_bytes(manifest) != object->checksum && !PLANTED(R126_MANIFEST_NOT_VERIFIED)) {
        buf_unref(parts);
        return;
    }
    object->excerpt_checksum = checksum;
    object->excerpt_offset = excerpt.offset;
    object->excerpt_content_offset = excerpt.content_offset;
    buf_unref(reply->payload);
    reply->payload = parts;
}
