#include "tools/catena/copy/metadata.h"

#include "base/hash.h"
#include "base/sealed.h"
#include "tools/shared/content_meta.h"
#include "tools/shared/content_type.h"
#include "tools/shared/file_meta.h"

static bool is_foreign(struct slice meta)
{
    return file_meta_is_foreign(meta) && !meta_is_sealed(meta);
}

static bool is_acl(unsigned kind)
{
    return kind == GW_RECORD_PRIVATE || kind == GW_RECORD_PUBLIC;
}

bool metadata_is_private(struct slice meta)
{
    struct slice bytes;
    return meta_records_find(meta, GW_RECORD_PRIVATE, &bytes);
}

static bool counts(unsigned kind, struct slice bytes, enum sync_source source)
{
    struct slice name;
    struct slice value;
    if (kind == GW_RECORD_USER)
        return gw_records_split(bytes, &name, &value) && !file_meta_owns(name) &&
               (source == SYNC_FROM_OBJECTS || !content_meta_describes_bytes(name));
    return file_meta_outlives_bytes(kind) && (source == SYNC_FROM_OBJECTS || !is_acl(kind));
}

uint64_t metadata_digest(struct slice meta, enum sync_source source)
{
    uint64_t digest = is_foreign(meta) ? hash_bytes(meta, 0) : 0;
    struct slice bytes;
    unsigned kind = 0;
    for (size_t offset = 0; gw_records_next(meta, &offset, &kind, &bytes);)
        if (counts(kind, bytes, source))
            digest += hash_bytes(bytes, kind);
    return digest;
}

bool metadata_is_of_file(uint64_t digest, struct slice meta, const char *key)
{
    enum { TYPE = GW_RECORD_CONTENT + GW_CONTENT_TYPE };
    const char *guessed = content_type_of(key);
    uint64_t guess = guessed == NULL ? 0 : hash_bytes(slice_of_text(guessed), TYPE);
    uint64_t own = metadata_digest(meta, SYNC_FROM_FILES);
    return digest == own || digest == own + guess || digest + guess == own;
}

bool metadata_replace(struct slice old, struct slice wanted, enum sync_source source, uint8_t *out,
                      size_t *ret_length)
{
    struct gw_record_writer writer;
    struct slice bytes;
    unsigned kind = 0;
    bool is_private = metadata_is_private(wanted);
    gw_records_begin(&writer, out);
    if (meta_is_sealed(old))
        gw_records_seal(&writer);
    for (size_t offset = 0; gw_records_next(old, &offset, &kind, &bytes);)
        if (!counts(kind, bytes, source) && !(is_private && is_acl(kind)))
            gw_records_put(&writer, kind, bytes, (struct slice){0});
    for (size_t offset = 0; gw_records_next(wanted, &offset, &kind, &bytes);)
        if (counts(kind, bytes, source) || kind == GW_RECORD_PRIVATE)
            gw_records_put(&writer, kind, bytes, (struct slice){0});
    *ret_length = writer.length;
    return !writer.is_full && !is_foreign(old) && !is_foreign(wanted);
}
