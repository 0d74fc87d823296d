#include "base/meta_records.h"

#include "base/bytes.h"
#include "base/sealed.h"

static bool has_records(struct slice meta)
{
    return slice_starts_with(meta, slice_of(meta_records_magic, sizeof meta_records_magic)) ||
           meta_is_sealed(meta);
}

bool meta_records_next(struct slice meta, size_t *offset, unsigned *ret_kind,
                       struct slice *ret_bytes)
{
    if (*offset == 0)
        *offset = has_records(meta) ? sizeof meta_records_magic : meta.length;
    if (meta.length - *offset < META_RECORD_HEAD_BYTES)
        return false;
    const uint8_t *at = meta.data + *offset;
    size_t length = (size_t)at[1] << 8 | at[2];
    if (length > meta.length - *offset - META_RECORD_HEAD_BYTES)
        return false;
    *ret_kind = at[0];
    *ret_bytes = slice_of(at + META_RECORD_HEAD_BYTES, length);
    *offset += META_RECORD_HEAD_BYTES + length;
    return true;
}

/* Marks the kinds that it has. False: it has something else than whole records. */
static bool note_kinds(struct slice meta, bool kinds[UINT8_MAX + 1])
{
    size_t offset = 0;
    unsigned kind;
    struct slice bytes;
    while (meta_records_next(meta, &offset, &kind, &bytes))
        kinds[kind] = true;
    return meta.length == 0 || (has_records(meta) && offset == meta.length);
}

static bool next_of_kind(struct slice meta, size_t *offset, unsigned wanted,
                         struct slice *ret_bytes)
{
    unsigned kind;
    while (meta_records_next(meta, offset, &kind, ret_bytes))
        if (kind == wanted)
            return true;
    return false;
}

bool meta_records_find(struct slice meta, unsigned kind, struct slice *ret_bytes)
{
    size_t offset = 0;
    return next_of_kind(meta, &offset, kind, ret_bytes);
}

bool meta_plain_size(struct slice meta, uint64_t *ret_size)
{
    struct slice record;
    if (!meta_is_sealed(meta) || !meta_records_find(meta, META_RECORD_SEALED, &record) ||
        record.length < META_SEALED_SIZE_OFFSET + sizeof *ret_size)
        return false;
    *ret_size = bytes_get_u64(record.data + META_SEALED_SIZE_OFFSET);
    return true;
}

/* Kind by kind: programs write them in different orders. */
static bool keeps_kind(struct slice a, struct slice b, unsigned kind)
{
    size_t a_offset = 0;
    size_t b_offset = 0;
    struct slice a_bytes;
    struct slice b_bytes;
    while (next_of_kind(a, &a_offset, kind, &a_bytes))
        if (!next_of_kind(b, &b_offset, kind, &b_bytes) || !slice_equal(a_bytes, b_bytes))
            return false;
    bool may_add = kind == META_RECORD_WRAP && meta_is_sealed(a);
    return may_add || !next_of_kind(b, &b_offset, kind, &b_bytes);
}

bool meta_keeps_content(struct slice before, struct slice after)
{
    bool is_fixed[UINT8_MAX + 1] = {false};
    if (slice_equal(before, after))
        return true;
    if (meta_is_sealed(before) != meta_is_sealed(after) || !note_kinds(before, is_fixed) ||
        !note_kinds(after, is_fixed))
        return false;
    is_fixed[META_RECORD_TAG] = is_fixed[META_RECORD_PRIVATE] = is_fixed[META_RECORD_PUBLIC] =
        false;
    for (unsigned kind = 0; kind <= UINT8_MAX; kind++)
        if (is_fixed[kind] && !keeps_kind(before, after, kind))
            return false;
    return true;
}

static const char *const names_of_bytes[] = {
    META_USER_MIRROR,
    /* Times of the last change. */
    "mtime",                    /* the mount, s3fs, rclone */
    "ctime",                    /* the mount, s3fs */
    "file-mtime",               /* AWS DataSync, Storage Gateway */
    "goog-reserved-file-mtime", /* gsutil */
    "src_last_modified_millis", /* Backblaze B2 tools */
    "s3b-last-modified",        /* S3 Browser */
    "cb-modifiedtime",          /* CloudBerry */
    /* Digests. */
    "md5chksum",       /* rclone */
    "md5-hash",        /* JetS3t */
    "large_file_sha1", /* Backblaze B2 tools */
    "md5",
    "sha1",
    "sha256",
    "sha512",
    /* A digest and the times in one value. */
    "s3cmd-attrs",
    "mc-attrs",
};

bool meta_user_describes_bytes(struct slice name)
{
    for (size_t i = 0; i < sizeof names_of_bytes / sizeof names_of_bytes[0]; i++)
        if (slice_equal(name, slice_of_text(names_of_bytes[i])))
            return true;
    return false;
}

static bool describes_bytes(unsigned kind, struct slice bytes)
{
    const uint8_t *end = kind == META_RECORD_USER ? memchr(bytes.data, 0, bytes.length) : NULL;
    if (end != NULL)
        return meta_user_describes_bytes(slice_of(bytes.data, (size_t)(end - bytes.data)));
    return kind == META_RECORD_ETAG || kind == META_RECORD_CHECKSUM ||
           kind == META_RECORD_CHECKSUM_TYPE || kind == META_RECORD_MIRROR;
}

struct slice meta_after_append(struct slice meta, uint8_t *out)
{
    if (!has_records(meta))
        return meta;
    size_t used = sizeof meta_records_magic;
    size_t offset = 0;
    unsigned kind;
    struct slice bytes;
    memcpy(out, meta.data, used);
    while (meta_records_next(meta, &offset, &kind, &bytes)) {
        size_t length = META_RECORD_HEAD_BYTES + bytes.length;
        if (describes_bytes(kind, bytes))
            continue;
        memcpy(out + used, meta.data + offset - length, length);
        used += length;
    }
    return slice_of(out, used);
}
