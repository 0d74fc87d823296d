/* A mirror: makes a target like a directory of a bucket, and keeps it so.
 *
 * A change only says which key to look at; what is copied is what the source has by then. So a
 * change that is told twice or late does no harm, and a comparison is no more than looking at every
 * key. The watch is opened before the listing: what the one misses the other has (R56). A position
 * is saved when all keys that were told before it are done.
 *
 * Deletions wait behind a barrier (R176), because a rename is a copy and a deletion, and the feed
 * tells them in any order.
 *
 * During a comparison the saved line is "after:KEY POSITION", with the key percent-encoded: the
 * keys up to KEY have been compared, and the watch covers them from POSITION on. The file
 * STATE.target identifies the target bucket that the position is good for. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_H
#define CATENA_TOOLS_CATENA_MIRROR_H

#include "tools/catena/common/position_file.h"
#include "tools/catena/mirror/mirror_metrics.h"
#include "tools/catena/mirror/mirror_workers.h"

/* Connected. Prints what it does, and the error. */
enum cli_exit mirror_run(const struct mirror_plan *plan, struct position_file *file,
                         struct mirror_metrics *metrics);

#endif
