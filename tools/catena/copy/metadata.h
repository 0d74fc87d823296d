/* The metadata that a sync keeps equal where the bytes are equal: content headers, user metadata,
 * tags, storage class and ACL. Mode, owner and times are left to --preserve (D202). Pure. */
#ifndef CATENA_TOOLS_CATENA_METADATA_H
#define CATENA_TOOLS_CATENA_METADATA_H

#include "base/object_meta.h"

/* A file has no say in what describes the bytes, which may be left over from before an edit. It can
 * make an object private, but never public, so its digest leaves out the ACL. */
enum sync_source { SYNC_FROM_FILES, SYNC_FROM_OBJECTS };

/* Does not depend on the order of the records. */
uint64_t metadata_digest(struct slice meta, enum sync_source source);
/* Whether an object with that digest has the file's `meta`. The content type that the key gives
 * counts as none. */
bool metadata_is_of_file(uint64_t digest, struct slice meta, const char *key);
bool metadata_is_private(struct slice meta);
/* Writes `old` with the metadata of `wanted` to `out`, which has GW_META_BYTES_MAX bytes. ETag,
 * checksums and encryption stay. False: one is in a program's own form, or the whole is too long.
 */
bool metadata_replace(struct slice old, struct slice wanted, enum sync_source source, uint8_t *out,
                      size_t *ret_length);

#endif
