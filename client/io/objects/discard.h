/* Ends an upload that nobody will use. What this misses, the nodes collect later (R12). */
#ifndef CATENA_CLIENT_IO_DISCARD_H
#define CATENA_CLIENT_IO_DISCARD_H

#include "client/io/target.h"

struct discard;
/* Aborts the chunks of `upload` at the target's key. With `is_multipart` it first aborts the
 * multipart upload of that id, whose anchor they are (assembly.h). NULL: this is a callback, which
 * must not wait. */
struct discard *discard_start(struct catena_client *client, const struct target *target,
                              struct id128 upload, bool is_multipart);
/* Waits for it and frees it. False: the chain did not answer. NULL is allowed. Keeps the thread's
 * error text. */
bool discard_join(struct discard *discard);

#endif
