/* S3's digests over the parts of an object: an ETag or checksum that ends in "-N". Pure. */
#ifndef CATENA_BASE_PART_DIGESTS_H
#define CATENA_BASE_PART_DIGESTS_H

#include "base/slice.h"

/* The metadata for the same bytes in one piece. room: GW_META_BYTES_MAX bytes, not those of `meta`.
 * Metadata in a program's own form is returned as it is. */
struct slice part_digests_drop(struct slice meta, uint8_t *room);

#endif
