#include "config_master/core/state/trust.h"

#include "config_master/core/state/codec.h"

enum { REVOCATION_BYTES_MIN = 34 };

bool cm_trust_is_holder(struct slice holder)
{
    for (size_t i = 0; i < holder.length; i++)
        if (holder.data[i] < ' ' || holder.data[i] > '~')
            return false;
    return holder.length <= BOUND_HOLDER_BYTES;
}

void cm_trust_write(struct cm_writer *writer, const struct cm_trust *trust)
{
    cm_write_u64(writer, trust->version);
    cm_write_u32(writer, trust->revocation_count);
    for (uint32_t i = 0; i < trust->revocation_count; i++) {
        const struct cm_revocation *item = &trust->revocations[i];
        cm_write_u64(writer, item->serial.high);
        cm_write_u64(writer, item->serial.low);
        cm_write_u64(writer, item->revoked_ms);
        cm_write_u64(writer, item->ends_s);
        cm_write_bytes(writer, slice_of_text(item->holder));
    }
}

void cm_trust_read(struct cm_reader *reader, struct cm_trust *trust)
{
    trust->version = cm_read_u64(reader);
    uint32_t count = cm_read_count(reader, BOUND_REVOCATIONS, REVOCATION_BYTES_MIN);
    for (uint32_t i = 0; i < count && !reader->failed; i++) {
        struct cm_revocation *item = &trust->revocations[i];
        item->serial.high = cm_read_u64(reader);
        item->serial.low = cm_read_u64(reader);
        item->revoked_ms = cm_read_u64(reader);
        item->ends_s = cm_read_u64(reader);
        struct slice holder = cm_read_bytes(reader, BOUND_HOLDER_BYTES);
        if (!cm_trust_is_holder(holder))
            reader->failed = true;
        else if (holder.length > 0)
            memcpy(item->holder, holder.data, holder.length);
    }
    trust->revocation_count = reader->failed ? 0 : count;
}
