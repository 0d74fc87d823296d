/* Whether a file or an object has the content of an object. Times never decide: what cannot be
 * compared differs.
 *
 *   stored in one piece   size and checksum, which the listing has
 *   stored in parts       the checksum of each part: one request
 *   made by appends       there are no checksums, so the object is read
 *   encrypted             as it is stored (a file that `cp --ciphertext` brought out), or by plain
 * size and the MD5 in its ETag; with a client's key there is no MD5
 *
 * Any thread. Every comparison is false after Ctrl-C or an error. */
#ifndef CATENA_TOOLS_CATENA_CONTENT_H
#define CATENA_TOOLS_CATENA_CONTENT_H

#include "base/slice.h"
#include "tools/catena/common/pool.h"

enum { CONTENT_MD5_BYTES = 16 };

struct content {
    uint64_t size; /* stored */
    uint64_t checksum;
    uint64_t plain_size;
    uint8_t etag[CONTENT_MD5_BYTES]; /* an MD5, or that of the MD5s of the parts */
    bool has_etag;
    bool is_etag_of_parts;
    bool is_in_parts;
    bool is_sealed;      /* encrypted */
    bool has_plain_size; /* false though is_sealed: damaged metadata, nothing is the same */
    bool has_plain_etag; /* it is encrypted, and the ETag is that of the plain bytes */
};

/* item: of catena_list_with_meta. */
struct content content_of(const struct catena_list_item *item);
/* What a reader gets. */
uint64_t content_size(const struct content *content);

/* An object, for the requests that a comparison may need. */
struct content_object {
    struct catena_client *client;
    const char *bucket;
    const char *key;
    const struct content *content;
};

/* fd: a regular file of `size` bytes; its offset stays. */
bool content_is_in_file(const struct content_object *object, int fd, uint64_t size);
bool content_is_bytes(const struct content *content, struct slice bytes);
/* Reads those of the two that are in parts, unless their ETags show that they are the same. */
bool content_is_in_object(const struct content_object *a, const struct content_object *b);

/* The checksum of [offset, offset + length) of a file. False: not all of it could be read. */
bool content_checksum(int fd, uint64_t offset, uint64_t length, uint64_t *ret_checksum);
/* Reads the next `size` bytes of a stream, or up to its end. CATENA_CANCELLED after Ctrl-C, or a
 * stop of the pool. pool and ret_checksum may be NULL. */
enum catena_status content_read_stream(const struct pool *pool, struct catena_get_stream *stream,
                                       uint64_t size, uint64_t *ret_checksum);
/* The same for the whole of an object. ret_info may be NULL; release it in every case. */
enum catena_status content_read_object(struct catena_client *client, const char *bucket,
                                       struct slice key, struct catena_info *ret_info,
                                       uint64_t *ret_checksum);

#endif
