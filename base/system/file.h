/* Small files and directories: identity files, configuration. */
#ifndef CATENA_BASE_SYSTEM_FILE_H
#define CATENA_BASE_SYSTEM_FILE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"

/* The whole file. ERR_NOT_FOUND; ERR_TOO_LARGE beyond bytes_max; ERR_IO. */
enum err file_read(const char *path, size_t bytes_max, struct buf **ret_contents);
/* Makes the next read of what is synced come from the device. */
void file_drop_cache(const char *path);
/* Replaces the file atomically and durably: written beside it, fsynced, renamed, directory
 * fsynced. Only its owner may read it. ERR_NO_SPACE, ERR_ACCESS, ERR_IO. */
enum err file_write(const char *path, struct slice contents);
/* What was made, renamed or removed beside that path stays so after a crash. */
enum err file_sync_directory_of(const char *path);
/* Makes the directory and its parents (mode 0700), each durable in the one above it; fine if it is
 * there. ERR_ACCESS, ERR_NO_SPACE, ERR_EXISTS when something else has the name, ERR_IO. */
enum err directory_make(const char *path);

/* errno to err: the one place. ERR_SHORTAGE: the same call may succeed later. */
enum err err_of_errno(int number);

#endif
