/* The updates of an upload that send no bytes: the marker of a directory, and a new mode, owner or
 * time for an object whose bytes stay. They block, and report to the copy. Any thread. */
#ifndef CATENA_TOOLS_CATENA_COPY_ATTRIBUTES_H
#define CATENA_TOOLS_CATENA_COPY_ATTRIBUTES_H

#include <sys/stat.h>

#include "tools/catena/copy/copy.h"

/* Stores the empty object that stands for a directory, or updates the one that is there. An object
 * of that key that has bytes stays: they may be the only copy. */
void copy_store_marker(struct copy *copy, const char *key, const struct stat *status);
/* version: the one whose bytes were compared with the file's. False: the file has to be stored
 * after all, because that version is under object lock or was replaced; nothing was reported. */
bool copy_update_attributes(struct copy *copy, const char *key, const struct stat *status,
                            struct catena_version version);

#endif
