/* What S3 keeps with an object, as the object's metadata holds it: ETag, content headers, user
 * metadata, tags. The gateway writes and serves it, `catena cp` takes it to files and back, and
 * the client library has calls for it. Pure.
 *
 * Form: "S3" 0x00, version (1), then records: u8 kind, u16 length (big-endian), bytes. Unknown
 * kinds are skipped, so that older programs read what newer ones wrote. Version 2 is the same for
 * encrypted objects, whose metadata no older program may write anew (base/sealed.h). */
#ifndef CATENA_BASE_OBJECT_META_H
#define CATENA_BASE_OBJECT_META_H

#include "base/meta_records.h"

enum { GW_META_BYTES_MAX = 8192, GW_USER_META_BYTES_MAX = 2048 };
/* Of an object; characters, not bytes. */
enum { GW_TAGS_OBJECT_MAX = 10, GW_TAG_KEY_MAX = 128, GW_TAG_VALUE_MAX = 256 };

enum gw_record {
    GW_RECORD_ETAG = META_RECORD_ETAG,
    GW_RECORD_CHECKSUM = META_RECORD_CHECKSUM,           /* kind, text */
    GW_RECORD_USER = META_RECORD_USER,                   /* name, NUL, value */
    GW_RECORD_CHECKSUM_TYPE = META_RECORD_CHECKSUM_TYPE, /* only if not FULL_OBJECT */
    GW_RECORD_TAG = META_RECORD_TAG,                     /* key, NUL, value */
    GW_RECORD_PRIVATE = META_RECORD_PRIVATE,             /* no bytes */
    GW_RECORD_CLASS = 7,                                 /* only if not STANDARD */
    GW_RECORD_SEALED = META_RECORD_SEALED,               /* sealed_meta.h */
    GW_RECORD_PUBLIC = META_RECORD_PUBLIC,               /* no bytes */
    GW_RECORD_PROTECTION = 10,             /* of an upload alone: mode, legal hold, u64 until_ms */
    GW_RECORD_WRAP = META_RECORD_WRAP,     /* base/sealed_wraps.h */
    GW_RECORD_REDIRECT = 12,               /* x-amz-website-redirect-location */
    GW_RECORD_MIRROR = META_RECORD_MIRROR, /* tools/catena/mirror; others drop it */
    GW_RECORD_FILE = 15,                   /* tools/shared/file_meta.h; others drop it */
    GW_RECORD_CONTENT = 16,                /* and on: the content headers, see below */
};

/* The content headers, in the order of their records. */
enum gw_content {
    GW_CONTENT_TYPE,
    GW_CONTENT_CACHE_CONTROL,
    GW_CONTENT_DISPOSITION,
    GW_CONTENT_ENCODING,
    GW_CONTENT_LANGUAGE,
    GW_CONTENT_EXPIRES,
    GW_CONTENT_COUNT,
};

struct gw_record_writer {
    uint8_t *out; /* GW_META_BYTES_MAX */
    size_t length;
    bool is_full; /* something did not fit: the whole is of no use */
};
void gw_records_begin(struct gw_record_writer *writer, uint8_t *out);
/* `a`, then `b`. */
void gw_records_put(struct gw_record_writer *writer, unsigned kind, struct slice a, struct slice b);

/* It is that of an encrypted object. */
void gw_records_seal(struct gw_record_writer *writer);

/* Whether metadata has this form, version 1; a user of the client library may keep anything. */
bool gw_records_are_in(struct slice meta);
/* Reads one after the other; begin with *offset 0. False: there are no more whole ones. */
static inline bool gw_records_next(struct slice meta, size_t *offset, unsigned *ret_kind,
                                   struct slice *ret_bytes)
{
    return meta_records_next(meta, offset, ret_kind, ret_bytes);
}
/* Parts the bytes of USER and TAG. False: they are damaged. */
bool gw_records_split(struct slice bytes, struct slice *ret_name, struct slice *ret_value);

/* What a tag's key or value may consist of: letters, digits, blanks and + - = . _ : / @; beyond
 * ASCII every letter passes. */
bool gw_tag_text_is_good(struct slice text, size_t characters_max);
/* Whether it can be the name of an HTTP header (a token of RFC 9110), or the value of one. */
bool gw_header_name_is_good(struct slice name);
bool gw_header_value_is_good(struct slice value);

/* The ETag of an object that has none stored, from its checksum and version. */
enum { GW_ETAG_DERIVED_SIZE = 60 };
void gw_etag_derive(uint64_t checksum, uint64_t epoch, uint64_t lsn, char *out);

#endif
