/* Reading a part of a value, for callers that have checksums of their own (D82). */
#include "base/store/value_layer/kv_values_internal.h"

static struct buf *read_part(struct kv_values *values, unsigned family, struct slice key,
                             uint32_t offset, uint32_t length)
{
    bool is_pointer = false;
    struct value_pointer pointer;
    if (kv_values_look_up(values, family, key, &is_pointer, &pointer) != ERR_OK || !is_pointer ||
        offset >= pointer.length || length == 0)
        return NULL;
    if (length > pointer.length - offset)
        length = pointer.length - offset;
    struct buf *part = buf_new(length);
    if (value_log_read_part(values->log, &pointer, key.length, offset, length, part->data) ==
        ERR_OK)
        return part;
    buf_unref(part);
    return NULL;
}

struct buf *kv_values_read_part(struct kv_values *values, unsigned family, struct slice key,
                                uint32_t offset, uint32_t length)
{
    struct value_reader reader;
    value_log_enter(values->log, &reader);
    struct buf *part = read_part(values, family, key, offset, length);
    value_log_leave(values->log, &reader);
    return part;
}
