/* The wraps in the metadata of an encrypted version (R74). Pure, and without cryptography.
 *
 * A wrap is the id of an encryption key (8 bytes), then the version's data key encrypted with that
 * key (40 bytes). The primary wrap lies in the record SEALED, where every release looks for it.
 * Each added wrap is a record WRAP.
 *
 * The functions that build metadata write at most BOUND_META_BYTES to `out`, which must not overlap
 * their input. They return an empty slice if the result would be longer. */
#ifndef CATENA_BASE_SEALED_WRAPS_H
#define CATENA_BASE_SEALED_WRAPS_H

#include "base/slice.h"

enum { SEALED_WRAP_BYTES = 48 };

/* False: the metadata is not that of a value encrypted under a gateway's key. */
bool sealed_wraps_primary(struct slice meta, struct slice *ret_wrap);
/* Iterates over the added wraps, oldest first. Begin with *offset 0. */
bool sealed_wraps_next_added(struct slice meta, size_t *offset, struct slice *ret_wrap);

/* `meta`, which has a primary wrap, with `wrap` as its only one. */
struct slice sealed_wraps_replace(struct slice meta, struct slice wrap, uint8_t *out);
/* `meta`, which has a primary wrap, with `wrap` added unless it is there. */
struct slice sealed_wraps_add(struct slice meta, struct slice wrap, uint8_t *out);
/* `meta` of an encrypted value, with the added wraps of `stored` instead of its own. */
struct slice sealed_wraps_inherit(struct slice meta, struct slice stored, uint8_t *out);

#endif
