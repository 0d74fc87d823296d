/* The content type that a file gets from the extension of its name. */
#ifndef CATENA_TOOLS_MOUNT_CONTENT_GUESS_H
#define CATENA_TOOLS_MOUNT_CONTENT_GUESS_H

#include "base/buf.h"

/* The type of a key according to /etc/mime.types, or NULL. A directory's marker has none. */
const char *content_guess_of(struct slice key);

/* Returns a reference to `meta`, or to a copy with the content type `guess`. `old_guess` is the
 * guess for the name that the file had before a rename. Either guess may be NULL.
 *
 * A stored type is replaced only if it equals `old_guess`: any other was chosen by somebody.
 * Metadata that is foreign, or has no space left, stays as it is. Pure. */
struct buf *content_guess_apply(struct buf *meta, const char *guess, const char *old_guess);

#endif
