#include "tools/mount/rules/content_guess.h"

#include "base/object_meta.h"
#include "tools/mount/rules/path.h"
#include "tools/shared/content_type.h"

enum { TYPE_RECORD = GW_RECORD_CONTENT + GW_CONTENT_TYPE };

const char *content_guess_of(struct slice key)
{
    char name[BOUND_KEY_BYTES + 1] = "";
    if (key.length == 0 || key.length > BOUND_KEY_BYTES)
        return NULL;
    memcpy(name, key.data, key.length);
    return content_type_of(name);
}

static bool should_replace(struct slice meta, const char *guess, const char *old_guess)
{
    struct slice stored;
    /* A rename that keeps the extension, such as that of a parent directory, changes nothing. */
    if (guess == NULL || (old_guess != NULL && strcmp(guess, old_guess) == 0))
        return false;
    if (!meta_records_find(meta, TYPE_RECORD, &stored))
        return gw_records_are_in(meta);
    return old_guess != NULL && slice_equal(stored, slice_of_text(old_guess));
}

struct buf *content_guess_apply(struct buf *meta, const char *guess, const char *old_guess)
{
    uint8_t out[GW_META_BYTES_MAX];
    struct gw_record_writer writer;
    struct slice bytes;
    unsigned kind = 0;
    if (!should_replace(buf_slice(meta), guess, old_guess))
        return buf_ref(meta);
    gw_records_begin(&writer, out);
    for (size_t offset = 0; gw_records_next(buf_slice(meta), &offset, &kind, &bytes);)
        if (kind != TYPE_RECORD)
            gw_records_put(&writer, kind, bytes, (struct slice){0});
    gw_records_put(&writer, TYPE_RECORD, slice_of_text(guess), (struct slice){0});
    return writer.is_full ? buf_ref(meta) : buf_copy(slice_of(out, writer.length));
}
