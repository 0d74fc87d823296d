/* Copies the newest version of an object to a cluster. Any thread.
 *
 * A value of parts has no checksum of its bytes to compare the copy's with. So its copy gets a
 * *stamp*, a metadata record that other writers drop, with these numbers of 16 hex digits:
 *
 *     the source's mirror_value_print()
 *     the checksum of the copy; 0 if the copy has parts itself
 *     only for an appended source: a hash of its append id and the size that was copied */
#ifndef CATENA_TOOLS_CATENA_MIRROR_OBJECT_H
#define CATENA_TOOLS_CATENA_MIRROR_OBJECT_H

#include "tools/catena/mirror/mirror_source.h"

/* Whether one is an up-to-date copy of the other. */
bool mirror_object_is_same(const struct catena_info *a, const struct catena_info *b);
struct mirror_result mirror_object_copy(struct mirror_source *source,
                                        const struct mirror_destination *to);
/* Like a copy, but sends only the new bytes if the source is `there` with something appended.
 * source: with its info, not open. */
struct mirror_result mirror_object_update(struct mirror_source *source,
                                          const struct mirror_destination *to,
                                          const struct catena_info *there);

#endif
