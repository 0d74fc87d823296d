#include "tools/catena/keep.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/sealed.h"
#include "tools/catena/local.h"
#include "tools/shared/sealed_meta.h"

#define PREFIX "user.catena."
/* Of names and values that the cluster takes, every byte may be %XX. */
enum { SIDECAR_BYTES_MAX = 65536 };

void keep_init(struct keep *keep, bool is_sidecar)
{
    *keep = (struct keep){.is_sidecar = is_sidecar};
    (void)pthread_mutex_init(&keep->mutex, NULL);
}

bool keep_is_sidecar(const char *path)
{
    size_t length = strlen(path);
    size_t suffix = strlen(KEEP_SUFFIX);
    return length > suffix && strcmp(path + length - suffix, KEEP_SUFFIX) == 0;
}

char *keep_sidecar_of(const char *path)
{
    return cli_format("%s" KEEP_SUFFIX, path);
}

/* ---- down ---- */

static void note_lost(struct keep *keep, const char *path, int why)
{
    (void)pthread_mutex_lock(&keep->mutex);
    if (keep->lost++ == 0)
        (void)snprintf(keep->first, sizeof keep->first, "%s: %s", path, strerror(why));
    (void)pthread_mutex_unlock(&keep->mutex);
}

/* As many as fit. Returns why others did not, or 0. */
static int write_extended(struct keep *keep, int fd, const char *path,
                          const struct attributes *attributes)
{
    int why = 0;
    for (size_t i = 0; i < attributes->count; i++) {
        const struct attribute *attribute = &attributes->items[i];
        char *name = cli_format(PREFIX "%s", attribute->name);
        if (fsetxattr(fd, name, attribute->value, attribute->length, 0) != 0 && why == 0)
            why = errno;
        free(name);
    }
    if (why != 0)
        note_lost(keep, path, why);
    return why;
}

static bool write_sidecar(const char *path, const struct attributes *attributes, char **ret_error)
{
    struct local_file file;
    char *sidecar = keep_sidecar_of(path);
    bool is_good = true;
    if (attributes->count == 0) {
        /* One of an earlier copy would tell of another object. */
        is_good = unlink(sidecar) == 0 || errno == ENOENT;
        if (!is_good)
            *ret_error = cli_format("cannot remove %s: %s", sidecar, strerror(errno));
    } else {
        char *text = attributes_to_text(attributes);
        is_good = local_file_open(&file, sidecar, ret_error);
        if (is_good && !local_file_write(&file, text, strlen(text), ret_error)) {
            local_file_discard(&file);
            is_good = false;
        }
        is_good = is_good && local_file_commit(&file, false, ret_error);
        free(text);
    }
    free(sidecar);
    return is_good;
}

bool keep_write(struct keep *keep, int fd, const char *path, struct slice meta, char **ret_error)
{
    struct attributes attributes;
    bool is_good = true;
    attributes_from_meta(meta, &attributes);
    if (keep->is_sidecar)
        is_good = write_sidecar(path, &attributes, ret_error);
    else if (write_extended(keep, fd, path, &attributes) != 0 && meta_is_sealed(meta)) {
        *ret_error = cli_format("cannot write %s: the file system does not take the object's data "
                                "key as an extended attribute; use cp --sidecar",
                                path);
        is_good = false;
    }
    attributes_release(&attributes);
    return is_good;
}

void keep_report(const struct keep *keep, const struct cli *cli)
{
    if (keep->lost > 0)
        cli_note(cli,
                 "%" PRIu64 " files are whole but lost content type, metadata or tags, because the "
                 "file system does not take them as extended attributes (%s); cp --sidecar writes "
                 "them to files",
                 keep->lost, keep->first);
}

/* ---- up ---- */

static bool failed(const char *path, int why, char **ret_error)
{
    *ret_error = cli_format("cannot read the attributes of %s: %s", path, strerror(why));
    return false;
}

/* Calls that ask for the size first may find more a moment later, so there is one buffer for all.
 */
static bool read_extended(int fd, const char *path, struct attributes *attributes, char **ret_error)
{
    ssize_t length = flistxattr(fd, NULL, 0);
    if (length == 0 || (length < 0 && (errno == ENOTSUP || errno == ENOSYS)))
        return true;
    char *names = cli_alloc(XATTR_LIST_MAX);
    char *value = cli_alloc(XATTR_SIZE_MAX);
    bool is_good = true;
    length = flistxattr(fd, names, XATTR_LIST_MAX);
    if (length < 0)
        is_good = failed(path, errno, ret_error);
    for (const char *name = names; is_good && name < names + length; name += strlen(name) + 1) {
        if (strncmp(name, PREFIX, strlen(PREFIX)) != 0)
            continue;
        ssize_t got = fgetxattr(fd, name, value, XATTR_SIZE_MAX);
        if (got >= 0)
            attributes_add(attributes, slice_of_text(name + strlen(PREFIX)),
                           slice_of(value, (size_t)got));
        else if (errno != ENODATA)
            is_good = failed(path, errno, ret_error);
    }
    free(value);
    free(names);
    return is_good;
}

static bool read_sidecar(const char *path, struct attributes *attributes, char **ret_error)
{
    struct stat status;
    char *sidecar = keep_sidecar_of(path);
    char *text = NULL;
    char *problem = NULL;
    bool is_good = true;
    int fd = open(sidecar, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        goto out;
    if (fd < 0 || fstat(fd, &status) != 0) {
        is_good = failed(path, errno, ret_error);
        goto out;
    }
    text = cli_alloc(SIDECAR_BYTES_MAX);
    ssize_t got = read(fd, text, SIDECAR_BYTES_MAX);
    if (got < 0)
        is_good = failed(path, errno, ret_error);
    else if (got == SIDECAR_BYTES_MAX)
        problem = cli_format("it is too long");
    else
        problem = attributes_from_text(slice_of(text, (size_t)got), attributes);
    if (problem != NULL) {
        *ret_error = cli_format("cannot store %s: %s: %s", path, sidecar, problem);
        is_good = false;
    }
out:
    if (fd >= 0)
        (void)close(fd);
    free(problem);
    free(text);
    free(sidecar);
    return is_good;
}

/* An encrypted object that came out as it is stored goes in only as it came. */
static char *check_sealed(int fd, const char *path, struct slice meta)
{
    struct sealed sealed;
    struct stat status;
    if (!sealed_find(meta, &sealed) || sealed.run_count == 0 || fstat(fd, &status) != 0 ||
        (uint64_t)status.st_size == sealed_stored_bytes(&sealed))
        return NULL;
    return cli_format("cannot store %s: it has the attributes of an encrypted object and another "
                      "length: it was changed (setfattr -x " PREFIX "raw makes it a plain file)",
                      path);
}

bool keep_read(const struct keep *keep, int fd, const char *path, uint8_t *out, size_t *ret_length,
               char **ret_error)
{
    struct attributes attributes = {0};
    bool is_good = keep->is_sidecar ? read_sidecar(path, &attributes, ret_error)
                                    : read_extended(fd, path, &attributes, ret_error);
    char *problem = is_good ? attributes_to_meta(&attributes, out, ret_length) : NULL;
    if (problem != NULL) {
        *ret_error = cli_format("cannot store %s: attribute %s%s", path,
                                keep->is_sidecar ? "" : PREFIX, problem);
        free(problem);
        is_good = false;
    }
    if (is_good) {
        *ret_error = check_sealed(fd, path, slice_of(out, *ret_length));
        is_good = *ret_error == NULL;
    }
    attributes_release(&attributes);
    return is_good;
}
