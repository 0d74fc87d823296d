#include "base/sealed_wraps.h"

#include "base/contract.h"
#include "base/object_meta.h"
#include "base/sealed.h"

/* The start of the record SEALED, which tools/shared/sealed_meta.h describes. */
enum { BY_GATEWAY_KEY = 1, WRAP_OFFSET = 1 };
_Static_assert(WRAP_OFFSET + SEALED_WRAP_BYTES == META_SEALED_SIZE_OFFSET, "the size follows");

bool sealed_wraps_primary(struct slice meta, struct slice *ret_wrap)
{
    struct slice record;
    if (!meta_is_sealed(meta) || !meta_records_find(meta, META_RECORD_SEALED, &record) ||
        record.length < META_SEALED_SIZE_OFFSET || record.data[0] != BY_GATEWAY_KEY)
        return false;
    *ret_wrap = slice_of(record.data + WRAP_OFFSET, SEALED_WRAP_BYTES);
    return true;
}

bool sealed_wraps_next_added(struct slice meta, size_t *offset, struct slice *ret_wrap)
{
    unsigned kind;
    while (meta_records_next(meta, offset, &kind, ret_wrap))
        if (kind == META_RECORD_WRAP && ret_wrap->length == SEALED_WRAP_BYTES)
            return true;
    return false;
}

/* Copies either the records WRAP or all others. */
static void copy_records(struct gw_record_writer *writer, struct slice meta, bool wants_wraps)
{
    unsigned kind;
    struct slice bytes;
    for (size_t offset = 0; meta_records_next(meta, &offset, &kind, &bytes);)
        if ((kind == META_RECORD_WRAP) == wants_wraps)
            gw_records_put(writer, kind, bytes, (struct slice){0});
}

static struct gw_record_writer combine(struct slice meta, struct slice with_wraps, uint8_t *out)
{
    struct gw_record_writer writer;
    gw_records_begin(&writer, out);
    gw_records_seal(&writer);
    copy_records(&writer, meta, false);
    copy_records(&writer, with_wraps, true);
    return writer;
}

static struct slice result_of(struct gw_record_writer writer)
{
    return slice_of(writer.out, writer.is_full ? 0 : writer.length);
}

struct slice sealed_wraps_replace(struct slice meta, struct slice wrap, uint8_t *out)
{
    struct slice result = result_of(combine(meta, (struct slice){0}, out));
    struct slice primary;
    bool has_primary = sealed_wraps_primary(result, &primary);
    PRE(has_primary && wrap.length == SEALED_WRAP_BYTES);
    memcpy(out + (primary.data - out), wrap.data, wrap.length);
    return result;
}

struct slice sealed_wraps_add(struct slice meta, struct slice wrap, uint8_t *out)
{
    struct gw_record_writer writer = combine(meta, meta, out);
    struct slice known;
    bool is_known = sealed_wraps_primary(meta, &known) && slice_equal(known, wrap);
    for (size_t offset = 0; !is_known && sealed_wraps_next_added(meta, &offset, &known);)
        is_known = slice_equal(known, wrap);
    if (!is_known)
        gw_records_put(&writer, META_RECORD_WRAP, wrap, (struct slice){0});
    return result_of(writer);
}

struct slice sealed_wraps_inherit(struct slice meta, struct slice stored, uint8_t *out)
{
    return result_of(combine(meta, stored, out));
}
