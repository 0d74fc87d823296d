#include "client/core/ops/object_value.h"

#include "base/hash.h"
#include "base/sealed.h"

/* Each part has a checksum of its own, which is verified when the part is read. */
static bool take_parts(const struct cl_submit *in, const struct wire_object *object,
                       struct slice payload, struct wire_excerpt *ret_excerpt)
{
    *ret_excerpt = (struct wire_excerpt){.parts = payload};
    if (object->excerpt_checksum != 0) {
        ret_excerpt->offset = object->excerpt_offset;
        ret_excerpt->content_offset = object->excerpt_content_offset;
        return wire_excerpt_checksum(ret_excerpt, object->checksum) == object->excerpt_checksum &&
               wire_excerpt_fits(ret_excerpt, in->selection, object->size);
    }
    return checksum_bytes(payload) == object->checksum &&
           wire_manifest_check(payload, object->part_count, object->size) == ERR_OK &&
           (in->selection.by == WIRE_PARTS_ALL ||
            wire_excerpt_cut(payload, meta_is_sealed(object->meta), in->selection, ret_excerpt));
}

bool object_value_take(const struct cl_submit *in, const struct wire_message *message,
                       struct cl_result *result, struct buf **ret_payload)
{
    const struct wire_object *object = &message->u.object;
    struct slice payload = buf_slice(message->payload);
    bool has_value = in->kind == CL_OP_GET && id128_is_none(object->upload);
    if (!has_value || object->part_count == 0) {
        if (has_value && checksum_bytes(payload) != object->checksum)
            return false;
        *ret_payload = buf_ref(message->payload);
        return true;
    }
    struct wire_excerpt excerpt;
    if (!take_parts(in, object, payload, &excerpt))
        return false;
    result->offset = excerpt.offset;
    result->content_offset = excerpt.content_offset;
    *ret_payload = excerpt.parts.length == payload.length ? buf_ref(message->payload)
                                                          : buf_copy(excerpt.parts);
    return true;
}
