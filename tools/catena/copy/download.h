/* The last step of a download: the file gets what the object says of it, and then its name. Any
 * thread. False: *ret_error is a sentence (free it). */
#ifndef CATENA_TOOLS_CATENA_DOWNLOAD_H
#define CATENA_TOOLS_CATENA_DOWNLOAD_H

#include "tools/catena/common/local.h"
#include "tools/catena/copy/keep.h"

/* The type of file that an object with this mode becomes: S_IFREG, S_IFLNK, S_IFIFO or S_IFSOCK. */
uint32_t download_type(const struct keep *keep, uint32_t mode);
/* Whether the object becomes anything but a regular file. size: of the bytes that a reader gets. */
bool download_is_special(const struct keep *keep, const struct local_place *place,
                         const struct catena_info *info, uint64_t size);

/* Makes the link, pipe or socket. */
bool download_special(struct keep *keep, const struct local_place *place,
                      const struct catena_info *info, struct slice bytes, char **ret_error);
/* Commits or discards a file that has all its bytes. keep NULL: only the bytes count. A file whose
 * mode, owner or times cannot be set gets its name all the same, with an error. */
bool download_finish(struct keep *keep, struct local_file *file, const struct local_place *place,
                     const struct catena_info *info, uint64_t size, uint64_t checksum,
                     bool sync_directory, char **ret_error);
/* The sentence for attributes that could not be set. */
char *download_attributes_error(const char *path, int why);

#endif
