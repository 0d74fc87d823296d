#include "base/daemon/ready.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/text.h"

static enum err write_line(int fd, const char *line)
{
    struct text text;
    text_init(&text);
    text_append(&text, "%s\n", line);
    const char *at = text_cstr(&text);
    size_t left = text.length;
    while (left > 0) {
        ssize_t written = write(fd, at, left);
        if (written <= 0)
            break;
        at += written;
        left -= (size_t)written;
    }
    text_release(&text);
    return left == 0 ? ERR_OK : ERR_IO;
}

static enum err write_file(const char *directory, const char *line)
{
    char path[PATH_MAX];
    char temporary[PATH_MAX];
    text_format(path, sizeof path, "%s/ready", directory);
    text_format(temporary, sizeof temporary, "%s/ready.tmp", directory);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (fd < 0)
        return ERR_IO;
    enum err err = write_line(fd, line);
    return close(fd) == 0 && err == ERR_OK && rename(temporary, path) == 0 ? ERR_OK : ERR_IO;
}

void ready_clear(const char *directory)
{
    char path[PATH_MAX];
    (void)unlink(text_format(path, sizeof path, "%s/ready", directory));
}

void ready_let_go(uint32_t ready_fd)
{
    if (ready_fd == 0)
        return;
    int nowhere = open("/dev/null", O_WRONLY);
    if (nowhere < 0 || dup2(nowhere, (int)ready_fd) < 0)
        (void)close((int)ready_fd);
    if (nowhere >= 0 && nowhere != (int)ready_fd)
        (void)close(nowhere);
}

enum err ready_announce(const char *directory, uint32_t ready_fd, const char *line)
{
    enum err err = ERR_OK;
    if (ready_fd != 0) {
        err = write_line((int)ready_fd, line);
        ready_let_go(ready_fd);
    }
    enum err file_err = write_file(directory, line);
    return err == ERR_OK ? file_err : err;
}
