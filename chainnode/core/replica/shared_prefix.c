#include "chainnode/core/replica/shared_prefix.h"

#include "base/common_prefix.h"
#include "base/features.h"

enum { SHARED_BYTES_MIN = 128 }; /* fewer are not worth the successor's look-up */

uint32_t cn_shared_prefix_of(const struct cn_core *core, struct slice replaced,
                             struct slice manifest)
{
    if (core->features < FEATURES_SHARED_PREFIX)
        return 0;
    size_t bytes = common_prefix_bytes(replaced, manifest);
    return bytes < SHARED_BYTES_MIN ? 0 : (uint32_t)bytes;
}

void cn_shared_prefix_send(struct cn_entry *entry, bool is_for_successor,
                           struct wire_message *message)
{
    uint32_t bytes = is_for_successor && !entry->was_forwarded ? entry->shared_bytes : 0;
    entry->was_forwarded = true;
    message->u.forward.shared_bytes = bytes;
    message->payload = bytes == 0 ? buf_ref(entry->payload)
                                  : buf_view(entry->payload, bytes, entry->payload->length - bytes);
}

bool cn_shared_prefix_restore(struct cn_entry *entry, struct slice known)
{
    struct slice rest = buf_slice(entry->payload);
    if (known.length < entry->shared_bytes)
        return false;
    struct buf *whole = buf_new(entry->shared_bytes + rest.length);
    memcpy(whole->data, known.data, entry->shared_bytes);
    if (rest.length > 0)
        memcpy(whole->data + entry->shared_bytes, rest.data, rest.length);
    buf_unref(entry->payload);
    entry->payload = whole;
    entry->bytes += entry->shared_bytes;
    return true;
}
