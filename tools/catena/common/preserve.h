/* Type, mode, owner and times of a file, between the file system and the metadata of its object.
 * The stored form is the mount's (tools/shared/file_meta.h). Any thread. */
#ifndef CATENA_TOOLS_CATENA_PRESERVE_H
#define CATENA_TOOLS_CATENA_PRESERVE_H

#include <sys/stat.h>

#include "base/slice.h"
#include "tools/catena/common/cli.h"

/* An owner or group that is not known, and so is not set. */
#define PRESERVE_NO_ID UINT32_MAX

struct preserved {
    uint32_t mode; /* with the type; without has_mode, the type alone */
    bool has_mode;
    uint32_t uid;
    uint32_t gid;
    struct timespec atime; /* either may be UTIME_OMIT */
    struct timespec mtime;
};

struct preserved preserve_of_file(const struct stat *status);
/* What an object says, with the time of its upload if it names none. It is a link, pipe or socket
 * only if its size allows that. size: of the bytes that a reader gets. */
struct preserved preserve_of_object(struct slice meta, uint64_t size, uint64_t mtime_ms,
                                    bool is_directory);
/* item: of a listing with metadata. */
struct preserved preserve_of_item(const struct catena_list_item *item);

/* Whether `found` has all that `wanted` names. Access times do not count. */
bool preserve_is_met(const struct preserved *wanted, const struct preserved *found);
/* Leaves out an owner and a group that this process may not give to a file. A set-user-ID or
 * set-group-ID bit goes with its ID, so it never comes to mean another user. */
struct preserved preserve_permitted(struct preserved wanted);
/* Sets them on `name` in the directory `fd`, without following a link; name NULL: on `fd` itself.
 * Sets as much as it can. Returns 0, or the errno of the first failure. */
int preserve_apply(int fd, const char *name, const struct preserved *wanted);

/* Writes `old` with the file's attributes to `out`, which has GW_META_BYTES_MAX bytes and may be
 * `old`. kept: the object whose bytes stay, or NULL for new bytes. False: the metadata is
 * encrypted, in another program's form, or too long; `out` is unchanged. */
bool preserve_write(const char *key, const struct stat *status, struct slice old,
                    const struct catena_info *kept, uint8_t *out, size_t *ret_length);
/* The same for a copy of an object: adds the time that the object shows, which otherwise would be
 * that of the copy. */
bool preserve_copy(const char *key, const struct catena_info *source, uint8_t *out,
                   size_t *ret_length);

#endif
