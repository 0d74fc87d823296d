/* The source ids of an import, and both sides of a key as the planner takes them. Pure.
 *
 * All that an import remembers is the source id stored with each version (D96):
 *
 *     s3:SERVER/BUCKET VERSION-ID DIGEST
 *     s3:SERVER/BUCKET null MTIME-MS SIZE ETAG DIGEST
 *
 * The first word and its blank are the *source prefix*. DIGEST is 16 hexadecimal digits that cover
 * the metadata as it was imported, and shows whether that was edited since. All that precedes it is
 * the name of the version (history.h). */
#ifndef CATENA_TOOLS_CATENA_IMPORT_ORIGIN_H
#define CATENA_TOOLS_CATENA_IMPORT_ORIGIN_H

#include "tools/catena/history/history.h"
#include "tools/catena/import/import_history.h"

enum { IMPORT_DIGEST_SIZE = 17 };

struct import_plan {
    struct history source; /* the newest first, unlike struct import_history */
    struct history target;
    struct text names;    /* of the source's versions */
    bool is_inconsistent; /* the listing repeats a version, or does not end with the latest one */
};

void import_source_id(const char *prefix, const struct import_version *version, const char *digest,
                      struct text *out);
/* Whether it was imported from the source with that prefix. */
bool import_copy_is_ours(const char *prefix, const struct catena_version_item *copy);
/* These two need a copy that is ours. The caller frees the version id. */
char *import_copy_source_version(const char *prefix, const struct catena_version_item *copy);
const char *import_copy_digest(const struct catena_version_item *copy);
bool import_copy_is_null(const struct catena_version_item *copy);

/* The plan borrows the copies. Others' versions get HISTORY_KEEP, and do not stop the planning. */
struct import_plan import_plan_make(const char *prefix, const struct import_history *history,
                                    const struct catena_versions *copies);
void import_plan_release(struct import_plan *plan);

#endif
