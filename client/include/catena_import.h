/* libcatena: writing versions that come from another store. Part of catena.h. Needs feature level 9
 * (CATENA_UNSUPPORTED), and the right `owner` if the certificate has grants. */
#ifndef CATENA_CATENA_IMPORT_H
#define CATENA_CATENA_IMPORT_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

enum { CATENA_SOURCE_ID_MAX = 1024 }; /* bytes, as for a version id of S3 */

/* With options.imported pointing at this, a put (whole, asynchronous or streamed) or a multipart
 * completion writes an imported version, and a delete writes an imported delete marker. In a bucket
 * without versioning a delete just deletes. The struct and its string are copied.
 *
 * The new version becomes the newest of its key whatever its time, so write each key oldest first.
 * It gets exactly options.protection: the date may have passed, and the bucket's default retention
 * does not apply. The options must have no condition and no id. */
struct catena_import {
    size_t struct_size;
    /* The modification time, since 1970. Not 0, and before the year 10000. */
    uint64_t mtime_ms;
    /* Identifies the version at its source: 1 to CATENA_SOURCE_ID_MAX bytes and a NUL. It is stored
     * with the version, apart from the metadata. It survives changes of metadata and protection,
     * but not an append, and copies do not inherit it. */
    const char *source_id;
    /* The condition: the key's newest version or delete marker has this place; zeros: the key has
     * none. Take it from catena_version_item.place, or from info.version of the import before.
     * Otherwise the result is CATENA_CONDITION_FAILED: list the key again. */
    struct catena_version after;
    /* True: it becomes the null version, and replaces any other null version of the key
     * (CATENA_PROTECTED if that is locked). False: it gets an id, even while versioning is
     * suspended; in a bucket that never had versioning that is CATENA_INVALID. */
    bool is_null;
};

#define CATENA_IMPORT_INIT                                                                         \
    {                                                                                              \
        .struct_size = sizeof(struct catena_import)                                                \
    }

struct catena_version_item; /* catena_versions.h */

/* The source id of a version or delete marker, or NULL if it was not imported. The item must come
 * from catena_versions_list(), which also lists buckets without versioning; want_meta is not
 * needed. The string lies in the memory of item->key. */
CATENA_API const char *catena_version_source_id(const struct catena_version_item *item);

#ifdef __cplusplus
}
#endif

#endif
