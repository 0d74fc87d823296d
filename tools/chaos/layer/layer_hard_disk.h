/* A simulated hard disk under the files of the directory CATENA_CHAOS_HARD_DISK (an absolute path
 * without symbolic links).
 *
 * It serves one access at a time, in order of arrival, at 150 MB/s. A seek takes 8 ms. Skipping
 * forward in a file costs the time that the gap takes to pass under the head, if that is less.
 * Writes reach it with their sync, which always seeks. Its page cache is empty when the process
 * starts, has no size limit and no read-ahead, and obeys POSIX_FADV_DONTNEED. */
#ifndef CATENA_TOOLS_CHAOS_LAYER_LAYER_HARD_DISK_H
#define CATENA_TOOLS_CHAOS_LAYER_LAYER_HARD_DISK_H

#include <stdbool.h>
#include <stdint.h>

/* Each returns when the disk would be done. They ignore other files, and keep errno. */
void hard_disk_read(int fd, uint64_t offset, uint64_t bytes);
void hard_disk_write(int fd, uint64_t offset, uint64_t bytes);
void hard_disk_sync(int fd);
/* Whether a read would need no access to it. */
bool hard_disk_is_cached(int fd, uint64_t offset, uint64_t bytes);

#endif
