/* Reading what the device holds, not what the kernel remembers of it. For any thread.
 *
 * The page cache is left as it is: it may have the last intact copy. Only where the file system
 * would answer a direct read from it are the pages dropped (disk_read_bypass_cache). */
#ifndef CATENA_BASE_SYSTEM_DEVICE_READ_H
#define CATENA_BASE_SYSTEM_DEVICE_READ_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* Reads `length` bytes, or fewer where the file ends. The file is open only during the call.
 * ERR_NOT_FOUND: there is no such file. Other errors as in disk_read.h; *ret_length then counts the
 * bytes before the failure. */
enum err device_read(const char *path, uint64_t offset, size_t length, uint8_t *into,
                     size_t *ret_length);

#endif
