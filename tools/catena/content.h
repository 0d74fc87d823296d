/* Whether a file has the content of an object, as far as a listing with metadata tells.
 *
 * Size and checksum decide. Of an object that was put together from parts there is no checksum of
 * its bytes: there the time decides. An encrypted object is compared as it is stored (a file that
 * `cp --ciphertext` brought out) and by its plain size and the MD5 that its metadata has; if a
 * client's key encrypts it there is none, and the time decides too. */
#ifndef CATENA_TOOLS_CATENA_CONTENT_H
#define CATENA_TOOLS_CATENA_CONTENT_H

#include "base/slice.h"
#include "tools/catena/cli.h"

enum { CONTENT_MD5_BYTES = 16 };

struct content {
    uint64_t size; /* stored */
    uint64_t checksum;
    uint64_t mtime_ms;
    bool is_in_parts;
    bool is_sealed;      /* encrypted */
    bool has_plain_size; /* false though is_sealed: damaged metadata, nothing is the same */
    uint64_t plain_size;
    bool has_md5; /* of the plain bytes */
    uint8_t md5[CONTENT_MD5_BYTES];
};

/* item: of catena_list_with_meta. */
struct content content_of(const struct catena_list_item *item);
/* What a reader gets. */
uint64_t content_size(const struct content *content);

/* Where time decides, the one that would be copied is not the newer one. */
enum content_source { CONTENT_FROM_FILE, CONTENT_FROM_OBJECT };
/* fd: a regular file, read from its beginning; its offset stays. False after Ctrl-C. */
bool content_is_same(const struct content *content, int fd, enum content_source source);
/* Whether an object that was made by appends has the file's bytes; it reads both. Asked before a
 * newer file replaces the object: that would drop what is appended meanwhile, and send its readers
 * to the start. */
bool content_is_same_log(const struct content *content, int fd, struct cli *cli, const char *bucket,
                         const char *key);

#endif
