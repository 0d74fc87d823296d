/* The form in which S3's attributes lie in an object's metadata (base/object_meta.h): "S3"
 * 0x00, a version (1; 2: base/sealed.h), then records: u8 kind, u16 length (big-endian), bytes.
 *
 * Here is what programs and nodes share: how to walk over it, what an append leaves of it (R58),
 * and what of it may change in a version that is protected (R54). */
#ifndef CATENA_BASE_META_RECORDS_H
#define CATENA_BASE_META_RECORDS_H

#include "base/slice.h"

static const uint8_t meta_records_magic[4] = {'S', '3', 0, 1};

enum { META_RECORD_HEAD_BYTES = 3 };
enum {
    META_RECORD_ETAG = 1,
    META_RECORD_CHECKSUM = 2,
    META_RECORD_USER = 3,
    META_RECORD_CHECKSUM_TYPE = 4,
    META_RECORD_TAG = 5,
    META_RECORD_PRIVATE = 6,
    META_RECORD_SEALED = 8,
    META_RECORD_PUBLIC = 9,
    META_RECORD_WRAP = 11, /* base/sealed_wraps.h */
    META_RECORD_MIRROR = 14,
};
/* Where the record SEALED has the size before encryption (tools/shared/sealed_meta.h). */
enum { META_SEALED_SIZE_OFFSET = 49 };
/* User metadata by which `catena mirror` knows its copies at a server of S3. */
#define META_USER_MIRROR "catena-source"

/* Reads one after the other; begin with *offset 0. False: there are no more whole ones. */
bool meta_records_next(struct slice meta, size_t *offset, unsigned *ret_kind,
                       struct slice *ret_bytes);
/* The first record of this kind. False: there is none. */
bool meta_records_find(struct slice meta, unsigned kind, struct slice *ret_bytes);
/* The size of an encrypted value before encryption. False: it is not encrypted, or the metadata is
 * damaged. */
bool meta_plain_size(struct slice meta, uint64_t *ret_size);
/* Do they differ in nothing but tags, ACL and further wraps in `after` (R74)? All else may be
 * needed to read the value: keys that it is encrypted with lie there. Metadata of another form have
 * to be equal. */
bool meta_keeps_content(struct slice before, struct slice after);
/* Whether user metadata of this name is false once the value has changed: tools would go by it, and
 * take the object for unchanged or for damaged. */
bool meta_user_describes_bytes(struct slice name);
/* What is still true of a longer value: all but digests and the like. Metadata of another form stay
 * whole. `out` has room for meta.length bytes. */
struct slice meta_after_append(struct slice meta, uint8_t *out);

#endif
