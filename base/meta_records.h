/* The form in which S3's attributes lie in an object's metadata (tools/shared/object_meta.h): "S3"
 * 0x00, a version (1; 2: base/sealed.h), then records: u8 kind, u16 length (big-endian), bytes.
 *
 * Here is what programs and nodes share: how to walk over it, and what of it may change in a
 * version that is protected (R54). */
#ifndef CATENA_BASE_META_RECORDS_H
#define CATENA_BASE_META_RECORDS_H

#include "base/slice.h"

static const uint8_t meta_records_magic[4] = {'S', '3', 0, 1};

enum { META_RECORD_HEAD_BYTES = 3 };
enum { META_RECORD_ETAG = 1, META_RECORD_TAG = 5, META_RECORD_PRIVATE = 6, META_RECORD_PUBLIC = 9 };

/* Reads one after the other; begin with *offset 0. False: there are no more whole ones. */
bool meta_records_next(struct slice meta, size_t *offset, unsigned *ret_kind,
                       struct slice *ret_bytes);
/* Do they differ in nothing but tags and ACL? All else may be needed
 * to read the value: keys that it is encrypted with lie there. Metadata of another form have to be
 * equal. */
bool meta_keeps_content(struct slice before, struct slice after);

#endif
