/* The source ids of a mirror (D98). Pure.
 *
 * The name of a version (history.h) is its origin. A copy keeps the origin in its source id, so it
 * is also recognized on its way back. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_ORIGIN_H
#define CATENA_TOOLS_CATENA_MIRROR_ORIGIN_H

#include "tools/catena/history/history.h"

enum { MIRROR_SOURCE_ID_SIZE = 80 };

/* Identifies a key in a bucket of a cluster. Stored in source ids, so it must never change. A
 * bucket that is created again is another site, because it can repeat the places of the old one. */
uint64_t mirror_site(const char *cluster, const char *bucket, uint64_t created_ms,
                     struct slice key);
/* source_id: NULL, or the item's. One that no mirror wrote is ignored. *version must not move. */
void mirror_version_init(struct history_version *version, const struct catena_version_item *item,
                         const char *source_id, uint64_t site);
/* For a copy of the version that `sender` holds. Returns `text`. */
const char *mirror_source_id(const struct history_version *version, uint64_t sender,
                             char text[MIRROR_SOURCE_ID_SIZE]);

#endif
