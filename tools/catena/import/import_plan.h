/* Compares the history of a key at the source with its versions in the target. Pure.
 *
 * All that an import remembers is the source id stored with each version (D96):
 *
 *     s3:SERVER/BUCKET VERSION-ID DIGEST
 *     s3:SERVER/BUCKET null MTIME-MS SIZE ETAG DIGEST
 *
 * The first word and its blank are the *source prefix*. DIGEST is 16 hexadecimal digits that cover
 * the metadata as it was imported, and shows whether that was edited since. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_PLAN_H
#define CATENA_TOOLS_CATENA_IMPORT_PLAN_H

#include "client/include/catena.h"
#include "tools/catena/import/import_history.h"

enum { IMPORT_DIGEST_SIZE = 17 };

/* A version or delete marker in the target. */
struct import_copy {
    char *source_id;                 /* NULL: it was not imported */
    char digest[IMPORT_DIGEST_SIZE]; /* of its present metadata */
    char *etag;                      /* NULL: it has none, like a delete marker */
    struct catena_version id;
    struct catena_version place;
    struct catena_version version;
    bool is_listed; /* set by import_plan_make(): the source still lists it */
};

struct import_plan {
    /* For each version of the source, the index of its copy, or SIZE_MAX. The caller frees it. */
    size_t *copy_of;
    /* Versions from here on are to be written. Earlier ones without a copy cannot be, because a
     * newer one is already there. */
    size_t first_new;
    /* The target holds somebody else's work, so the key must not be changed. NULL: it does not. */
    const struct import_copy *conflict;
    bool is_inconsistent; /* the listing repeats a version, or does not end with the latest one */
};

void import_source_id(const char *prefix, const struct import_version *version, const char *digest,
                      struct text *out);
/* Whether it was imported from the source with that prefix. source_id may be NULL. */
bool import_source_id_is_ours(const char *prefix, const char *source_id);
/* These two need a copy that is ours. The caller frees the version id. */
char *import_copy_source_version(const char *prefix, const struct import_copy *copy);
bool import_copy_is_edited(const struct import_copy *copy);
bool import_copy_is_null(const struct import_copy *copy);

/* copies: newest first. */
struct import_plan import_plan_make(const char *prefix, const struct import_history *history,
                                    struct import_copy *copies, size_t count);

#endif
