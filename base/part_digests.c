#include "base/part_digests.h"

#include "base/object_meta.h"
#include "base/sealed.h"

struct slice part_digests_drop(struct slice meta, uint8_t *room)
{
    struct gw_record_writer writer;
    struct slice bytes;
    unsigned kind;
    if (!gw_records_are_in(meta) && !meta_is_sealed(meta))
        return meta;
    gw_records_begin(&writer, room);
    if (meta_is_sealed(meta))
        gw_records_seal(&writer);
    for (size_t offset = 0; gw_records_next(meta, &offset, &kind, &bytes);) {
        bool is_digest = kind == GW_RECORD_ETAG || kind == GW_RECORD_CHECKSUM;
        if (kind != GW_RECORD_CHECKSUM_TYPE &&
            !(is_digest && memchr(bytes.data, '-', bytes.length) != NULL))
            gw_records_put(&writer, kind, bytes, (struct slice){0});
    }
    return slice_of(room, writer.length);
}
