/* The updates of a copy that send no bytes: the marker of a directory, and other metadata or a new
 * mode, owner or time for an object whose bytes stay. They block, and report to the copy. Any
 * thread. */
#ifndef CATENA_TOOLS_CATENA_COPY_ATTRIBUTES_H
#define CATENA_TOOLS_CATENA_COPY_ATTRIBUTES_H

#include <sys/stat.h>

#include "base/buf.h"
#include "tools/catena/copy/copy.h"
#include "tools/catena/copy/metadata.h"

/* Stores the empty object that stands for a directory, or updates the one that is there. An object
 * of that key that has bytes stays: they may be the only copy. */
void copy_store_marker(struct copy *copy, const char *key, const struct stat *status);

struct copy_change {
    struct catena_version version; /* whose bytes were compared with the source's */
    const struct stat *file;       /* NULL: mode, owner and times stay */
    struct buf *meta;              /* the source's; NULL: the metadata stays */
    enum sync_source source;
};
/* False: the source has to be stored after all, because that version is under object lock, was
 * replaced or cannot take the metadata; nothing was reported. */
bool copy_update_attributes(struct copy *copy, const char *key, const struct copy_change *change);

#endif
