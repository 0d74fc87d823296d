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
    (void)pthread_mutex_lock(&keep->mutex);
    bool is_good = keep_place(keep, place, NULL, ret_error) &&
                   local_special_make(place, wanted.mode, target, keep->preserves ? &wanted : NULL,
                                      &why, ret_error);
    (void)pthread_mutex_unlock(&keep->mutex);
    free(target);
    if (is_good && why != 0)
        *ret_error = download_attributes_error(place->path, why);
    return is_good && why == 0;
}

/* Both get their names in one step, because two keys may share them (D69). The sidecar is first, so
 * that no crash leaves a file without it. Sets errno. */
static bool name_both(struct keep *keep, struct local_file *file, struct local_file *sidecar,
                      const struct local_place *place, bool sync_directory, char **ret_error)
{
    char *ignored = NULL;
    (void)pthread_mutex_lock(&keep->mutex);
    bool is_placed = keep_place(keep, place, sidecar, ret_error);
    bool is_good = is_placed && local_file_commit(file, sync_directory, ret_error);
    int why = errno;
    if (is_placed && !is_good && why == EEXIST) /* the name is another key's */
        (void)keep_place(keep, place, NULL, &ignored);
    (void)pthread_mutex_unlock(&keep->mutex);
    free(ignored);
    errno = why;
    return is_good;
}

bool download_finish(struct keep *keep, struct local_file *file, const struct local_place *place,
                     const struct catena_info *info, uint64_t size, uint64_t checksum,
                     bool sync_directory, char **ret_error)
{
    if (keep == NULL || file->temp == NULL)
        return local_file_commit(file, sync_directory, ret_error);
    struct local_file sidecar = {.fd = -1};
    struct preserved wanted = attributes_of(info, size);
    bool is_good = keep_write(keep, file->fd, place, slice_of(info->meta, info->meta_length),
                              checksum, &sidecar, ret_error);
    int unset = is_good && keep->preserves ? local_file_set(file, &wanted) : 0;
    is_good = is_good && local_file_close(file, ret_error) &&
              name_both(keep, file, &sidecar, place, sync_directory, ret_error);
    int why = errno;
    local_file_discard(&sidecar);
    local_file_discard(file);
    if (is_good && unset != 0)
        *ret_error = download_attributes_error(place->path, unset);
    errno = why;
    return is_good && unset == 0;
}
