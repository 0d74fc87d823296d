/* Reading stored data, and what a failed read means (R131, D151). For any thread.
 *
 *   ERR_CORRUPT   these bytes are lost, and the disk works: a bad sector, a checksum of the file
 *                 system, or a file that is too short or gone
 *   ERR_IO        the disk is lost: the other files of the directory cannot be read either, or the
 *                 kernel says that the device is gone
 *   ERR_SHORTAGE  no descriptor or memory was left; the same call may succeed later
 *   ERR_ACCESS    the process may not read the file
 *
 * `directory` is the one that holds the file. A reader that goes on although it cannot list that
 * directory passes NULL, and damage then never counts as a lost disk. */
#ifndef CATENA_BASE_SYSTEM_DISK_READ_H
#define CATENA_BASE_SYSTEM_DISK_READ_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

enum { DISK_BLOCK_BYTES = 4096 };

/* Whether this errno of a read may mean a bad sector or a bad checksum. */
bool disk_read_is_damage(int number);
/* Opening or reading a file that must exist has failed with this errno. May read the disk. */
enum err disk_read_err(const char *directory, int number);
/* Reads exactly `length` bytes. A read that fails is tried a second time, unless it is known to
 * fail (failed_reads.h). It begins with the block at which an earlier read has failed. */
enum err disk_read(int fd, const char *directory, uint64_t offset, void *into, size_t length);
/* The same, but each block that is corrupt reads as zeros, and sets its element of `ret_is_bad`.
 * `offset` is a multiple of DISK_BLOCK_BYTES. `ret_is_bad` is NULL, or has an element for each
 * block that is read. Never ERR_CORRUPT. */
enum err disk_read_around(int fd, const char *directory, uint64_t offset, void *into, size_t length,
                          bool *ret_is_bad);
/* After a failed read of this range. The kernel reads ahead in folios of up to megabytes, and one
 * bad sector fails every read of its folio until that leaves the page cache. */
void disk_read_forget(int fd, uint64_t offset, size_t length);
/* Before a read of these whole blocks that has to come from the device. Drops them from the page
 * cache, unless `fd` has O_DIRECT and the file system honours that for them. Overwrites `into`,
 * the memory of that read. */
void disk_read_bypass_cache(int fd, uint64_t offset, void *into, size_t length);
/* After ERR_SHORTAGE: sleeps a little. False: it has lasted 5 s. *attempt begins at 0. */
bool disk_read_wait(unsigned *attempt);

#endif
