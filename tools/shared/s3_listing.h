/* Pages through the objects or versions of a bucket: makes each query, and reads its answer. Pure.
 */
#ifndef CATENA_TOOLS_SHARED_S3_LISTING_H
#define CATENA_TOOLS_SHARED_S3_LISTING_H

#include "base/text.h"

struct s3_entry {
    struct text key;        /* decoded; may hold any byte */
    struct text version_id; /* "null" for the null version, and in a listing of objects */
    struct text etag;       /* without quotes */
    struct text modified;   /* as the server wrote it */
    uint64_t size;
    bool is_marker;
    bool is_latest;
};

/* Zero it, and set the first three fields. */
struct s3_listing {
    struct slice prefix; /* borrowed */
    bool wants_versions;
    bool is_shallow;       /* leave out the keys that have a slash after the prefix */
    struct text after_key; /* may be set before the first page */
    struct text token;     /* the continuation token, or the version id marker */
    bool is_v1;            /* the server does not know ListObjectsV2 */
    bool is_done;
    /* The last page, in the server's order. It may be empty even if more follow. */
    struct s3_entry *entries;
    size_t count;
};

/* Appends the query for the next page, for a GET of the bucket. */
void s3_listing_query(const struct s3_listing *listing, struct text *query);
/* Takes the answer. Returns what is wrong with it (a constant), or NULL. After an error there are
 * no entries, and the position is unchanged. */
const char *s3_listing_parse(struct s3_listing *listing, struct slice answer);
void s3_listing_release(struct s3_listing *listing);

#endif
