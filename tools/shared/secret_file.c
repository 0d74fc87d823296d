#include "tools/shared/secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/secret_mode.h"

/* -1: errno says why. */
static ssize_t read_all(int fd, uint8_t *content, size_t size)
{
    size_t length = 0;
    while (length < size) {
        ssize_t got = read(fd, content + length, size - length);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return -1;
        if (got == 0)
            break;
        length += (size_t)got;
    }
    return (ssize_t)length;
}

bool secret_file_read(const char *path, struct secret_file *ret_file, struct text *error)
{
    static const char advice[] = "other users can read or write it; run chmod 600";
    struct secret_file file = {.bytes = malloc(SECRET_FILE_MAX + 1)};
    struct stat status;
    ssize_t length = -1;
    if (file.bytes == NULL)
        abort();
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 || fstat(fd, &status) != 0)
        text_append(error, "%s: %s", path, strerror(errno));
    else if (!S_ISREG(status.st_mode))
        text_append(error, "%s: not a regular file", path);
    else if (!secret_mode_is_safe(status.st_mode, status.st_uid == geteuid()))
        text_append(error, "%s: %s %s", path, advice, path);
    else if ((length = read_all(fd, file.bytes, SECRET_FILE_MAX + 1)) < 0)
        text_append(error, "%s: %s", path, strerror(errno));
    else if (length > SECRET_FILE_MAX)
        text_append(error, "%s: more than 64 KiB: too large for a key file", path);
    if (fd >= 0)
        (void)close(fd);
    file.length = length < 0 ? 0 : (size_t)length;
    if (length < 0 || length > SECRET_FILE_MAX) {
        secret_file_release(&file);
        return false;
    }
    *ret_file = file;
    return true;
}

void secret_file_release(struct secret_file *file)
{
    explicit_bzero(file->bytes, file->length);
    free(file->bytes);
    *file = (struct secret_file){0};
}
