#include "base/store/rocksdb/kv_rocksdb_err.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <rocksdb/c.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/system/disk_read.h"
#include "base/text.h"

static bool has(const char *message, const char *part)
{
    return strstr(message, part) != NULL;
}

#define WHILE_PREAD "While pread offset "

/* 0: the text is that of no errno. */
static int errno_of(const char *text)
{
    for (int number = 1; number <= EHWPOISON; number++)
        if (strcmp(text, strerror(number)) == 0)
            return number;
    return 0;
}

/* RocksDB reports a failed system call as "... CALL: PATH: ERRNO'S TEXT". Returns the errno if the
 * call has opened or read a file for reading, and else 0. */
static int parse_failed_read(const char *message, char ret_path[PATH_MAX])
{
    static const char *const calls[] = {
        WHILE_PREAD,
        "While open a file for random read",
        "While opening a file for sequentially reading",
        "While reading file sequentially",
        "while stat a file for size",
    };
    const char *call = NULL;
    for (size_t i = 0; i < sizeof calls / sizeof *calls && call == NULL; i++)
        call = strstr(message, calls[i]);
    const char *path = call == NULL ? NULL : strstr(call, ": ");
    const char *end = strrchr(message, ':');
    if (path == NULL || end <= path || end[1] != ' ')
        return 0;
    text_format(ret_path, PATH_MAX, "%.*s", (int)(end - path - 2), path + 2);
    return errno_of(end + 2);
}

/* So that the blocks beside a bad sector can be read. */
static void forget_failed_read(const char *message, const char *path)
{
    const char *call = strstr(message, WHILE_PREAD);
    int fd = call == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    disk_read_forget(fd, strtoull(call + strlen(WHILE_PREAD), NULL, 10), 1);
    close(fd);
}

/* R131. ERR_IO also if the message is of no failed read. */
static enum err err_of_read(const char *message)
{
    char path[PATH_MAX];
    int number = parse_failed_read(message, path);
    char *name = number == 0 ? NULL : strrchr(path, '/');
    if (name == NULL)
        return ERR_IO;
    forget_failed_read(message, path);
    *name = '\0';
    return disk_read_err(path, number);
}

enum err kv_rocksdb_err(const char *message, enum err fallback)
{
    if (message == NULL)
        return ERR_OK;
    if (has(message, "No space left on device") || has(message, "Disk quota exceeded") ||
        has(message, "NoSpace") || has(message, "Space limit reached"))
        return ERR_NO_SPACE;
    if (has(message, "Too many open files") || has(message, "Cannot allocate memory") ||
        has(message, "Interrupted system call"))
        return ERR_SHORTAGE;
    if (has(message, "lock hold by current process") || has(message, "While lock file") ||
        has(message, "Writes have been stopped"))
        return ERR_BUSY;
    if (has(message, "Permission denied") || has(message, "Read-only file system"))
        return ERR_ACCESS;
    if (strncmp(message, "Corruption", strlen("Corruption")) == 0)
        return ERR_CORRUPT;
    if (has(message, "Column families not opened") || has(message, "does not match existing"))
        return ERR_NOT_OURS;
    if (has(message, "does not exist (create_if_missing is false)"))
        return ERR_NOT_FOUND;
    if (strncmp(message, "Invalid argument", strlen("Invalid argument")) == 0)
        return has(message, "Column family not found") ? ERR_NOT_OURS : fallback;
    enum err err = err_of_read(message);
    return err == ERR_IO ? fallback : err;
}

enum err kv_rocksdb_take_err(char *message, enum err fallback, char *ret_text, size_t text_size)
{
    if (message == NULL)
        return ERR_OK;
    enum err err = kv_rocksdb_err(message, fallback);
    if (ret_text != NULL && text_size > 0)
        text_format(ret_text, text_size, "%s", message);
    rocksdb_free(message);
    return err;
}
