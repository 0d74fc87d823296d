/* Walks through the keys of the source, and finds the versions that SeaweedFS omits from a paged
 * ListObjectVersions.
 *
 * It fills a page in the order of its directories, but starts the next one after the page's
 * greatest key. So it skips keys that are smaller, yet come later in a directory: after "a/1" these
 * are "a" and keys such as "a-old/1", and after "a.1" it is "a". Each such key shares a *stem* with
 * the page's last key: the part before some byte up to '/'. Narrower listings find them. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_GAPS_H
#define CATENA_TOOLS_CATENA_IMPORT_GAPS_H

#include "tools/catena/import/import.h"

/* Takes the history. A failure ends the walk, and is its result. */
typedef enum import_result (*import_visit)(void *context, struct import_history *history);

/* Visits each key that the source lists for the prefix, unless the import stops. The keys that a
 * listing of versions skips are imported without a visit. Main thread. */
enum import_result import_gaps_walk(struct import_worker *worker, struct slice prefix,
                                    bool wants_versions, import_visit visit, void *context);

#endif
