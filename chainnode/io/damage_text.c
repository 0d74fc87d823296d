#include "chainnode/io/damage_text.h"

#include "base/bytes.h"
#include "base/text.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/rows_version.h"

enum { NAME_SHOWN_BYTES = 40 };

/* The first row that is damaged, by what its key says (cn_core.h lists the families). */
static void append_row(const struct cn_verified *verified, struct text *text)
{
    static const char *const names[CN_FAMILY_COUNT] = {
        "state", "object",           "chunk", "upload", "session", "pending update",
        "purge", "multipart upload", "token",
    };
    const uint8_t *key = verified->damaged_key;
    size_t length = verified->damaged_key_length;
    unsigned family = verified->damaged_family;
    text_append(text, "%s", family < CN_FAMILY_COUNT ? names[family] : "row");
    if (family == CN_FAMILY_CHUNKS && length == CN_CHUNK_KEY_BYTES) {
        text_append(text, " %u of upload %016llx%016llx", bytes_get_u32(key + 20),
                    (unsigned long long)bytes_get_u64(key + 4),
                    (unsigned long long)bytes_get_u64(key + 12));
    } else if (family == CN_FAMILY_OBJECTS) {
        struct cn_object_key object;
        if (!cn_object_key_decode(slice_of(key, length), &object))
            return;
        size_t shown =
            object.name.length < NAME_SHOWN_BYTES ? object.name.length : NAME_SHOWN_BYTES;
        text_append(text, " ");
        text_append_escaped(text, slice_of(object.name.data, shown));
        text_append(text, "%s%s", shown < object.name.length ? "..." : "",
                    object.is_version ? " (one of its versions)" : "");
        if (!origin_is_none(object.ended))
            text_append(text, " in a snapshot");
    }
}

void damage_text(const struct cn_verified *verified, char *ret_text, size_t size)
{
    struct text text;
    text_init(&text);
    if (verified->has_bad_table) {
        text_append(&text, "an SST file of the store cannot be read");
    } else if (verified->damaged > 0) {
        append_row(verified, &text);
        if (verified->damaged == 1)
            text_append(&text, " cannot be read");
        else
            text_append(&text, " and %llu more cannot be read",
                        (unsigned long long)verified->damaged - 1);
    } else if (verified->chunks_missing > 0) {
        text_append(&text, "%llu chunks are missing, the first of upload %016llx%016llx",
                    (unsigned long long)verified->chunks_missing,
                    (unsigned long long)verified->missing.high,
                    (unsigned long long)verified->missing.low);
    } else {
        text_append(&text, "the records do not match the replica checksum");
    }
    text_format(ret_text, size, "%s", text_cstr(&text));
    text_release(&text);
}
