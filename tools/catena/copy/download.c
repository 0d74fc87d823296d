#include "tools/catena/copy/download.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static struct preserved attributes_of(const struct catena_info *info, uint64_t size)
{
    return preserve_of_object(slice_of(info->meta, info->meta_length), size, info->mtime_ms, false);
}

uint32_t download_type(const struct keep *keep, uint32_t mode)
{
    bool is_made = keep != NULL && (S_ISLNK(mode) ? keep->makes_links : keep->preserves);
    return is_made ? mode & S_IFMT : S_IFREG;
}

bool download_is_special(const struct keep *keep, const struct local_place *place,
                         const struct catena_info *info, uint64_t size)
{
    struct stat status;
    if (download_type(keep, attributes_of(info, size).mode) == S_IFREG)
        return false;
    /* A device or pipe that the user named gets the bytes; it is never replaced. */
    return !place->is_given || stat(place->path, &status) != 0 || S_ISREG(status.st_mode);
}

char *download_attributes_error(const char *path, int why)
{
    return cli_format("cannot set the mode, owner or times of %s: %s; its content is complete",
                      path, strerror(why));
}

bool download_special(struct keep *keep, const struct local_place *place,
                      const struct catena_info *info, struct slice bytes, char **ret_error)
{
    struct preserved wanted = attributes_of(info, bytes.length);
    int why = 0;
    if (bytes.length > 0 && memchr(bytes.data, 0, bytes.length) != NULL) {
        *ret_error = cli_format("cannot write %s: the object is a symbolic link whose target has a "
                                "zero byte (catena get fetches the bytes)",
                                place->path);
        return false;
    }
    char *target = cli_format("%.*s", (int)bytes.length, (const char *)bytes.data);
    /* Such a file has no attributes, so the sidecar of an earlier one goes. */
    bool is_good = keep_write(keep, -1, place, slice_of(NULL, 0), 0, &(ino_t){0}, ret_error) &&
                   local_special_make(place, wanted.mode, target, keep->preserves ? &wanted : NULL,
                                      &why, ret_error);
    free(target);
    if (is_good && why != 0)
        *ret_error = download_attributes_error(place->path, why);
    return is_good && why == 0;
}

bool download_finish(struct keep *keep, struct local_file *file, const struct local_place *place,
                     const struct catena_info *info, uint64_t size, uint64_t checksum,
                     bool sync_directory, char **ret_error)
{
    int why = 0;
    ino_t sidecar = 0;
    if (keep != NULL && file->temp != NULL) {
        if (!keep_write(keep, file->fd, place, slice_of(info->meta, info->meta_length), checksum,
                        &sidecar, ret_error)) {
            local_file_discard(file);
            return false;
        }
        if (keep->preserves) {
            struct preserved wanted = attributes_of(info, size);
            why = local_file_set(file, &wanted);
        }
    }
    if (!local_file_commit(file, sync_directory, ret_error)) {
        why = errno;
        /* Another key has taken the name meanwhile, and its file must not get this sidecar. */
        if (why == EEXIST && sidecar != 0)
            keep_withdraw(place, sidecar);
        errno = why;
        return false;
    }
    if (why != 0)
        *ret_error = download_attributes_error(place->path, why);
    return why == 0;
}
