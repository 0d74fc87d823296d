/* An object's metadata as the headers that store it at a server of S3. Pure.
 *
 * ETags cannot tell whether a copy is up to date: they depend on parts and encryption, and know
 * nothing of tags. So each copy carries a stamp, a hash of the source's value and of these headers.
 *
 * A program may change a copy's bytes and keep its metadata. So the stamp of a copy that is put in
 * one piece ends with ":" and its MD5, which the target's ETag has to confirm. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_HEADERS_H
#define CATENA_TOOLS_CATENA_MIRROR_HEADERS_H

#include "tools/shared/attributes.h"
#include "tools/shared/s3_client.h"

#define MIRROR_STAMP_HEADER "x-amz-meta-" META_USER_MIRROR

struct mirror_headers {
    struct attributes texts; /* the memory of the items */
    struct s3_header *items; /* with room for one more */
    size_t count;
    size_t user_bytes; /* what the items take of S3's room for user metadata */
    char stamp[17];    /* among the items, unless the user's metadata leaves no room */
};

/* Returns what S3 cannot take (free it), or NULL. Release in every case. */
char *mirror_headers_make(struct slice meta, uint64_t value_print,
                          struct mirror_headers *ret_headers);
/* md5: 16 bytes. Does nothing if there is no room. */
void mirror_headers_add_md5(struct mirror_headers *headers, const uint8_t *md5);
/* Whether the answer to a HEAD shows a copy with these headers and that size. */
bool mirror_headers_match(const struct mirror_headers *headers, uint64_t size,
                          const struct http_answer *answer);
void mirror_headers_release(struct mirror_headers *headers);

#endif
