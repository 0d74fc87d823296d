/* The slow reads that have failed in this process, so that a bad sector is not read again and again
 * (R200). A hard disk needs seconds to fail a read, and does nothing else meanwhile.
 *
 * It looks for the block that has failed, and remembers the whole request only if it finds none. A
 * read is refused only if it covers all that is remembered of a failure, so whatever lies beside
 * the sector stays readable. After a pause, which doubles each time, such a read goes to the disk.
 *
 * For any thread. Nothing is remembered unless a program sends its reads through
 * failed_reads_pread(). */
#ifndef CATENA_BASE_SYSTEM_FAILED_READS_H
#define CATENA_BASE_SYSTEM_FAILED_READS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum {
    FAILED_READS_MAX = 256,        /* beyond that, the one whose pause ends first is forgotten */
    FAILED_READ_SLOW_US = 100000,  /* a quicker failure is cheap to repeat, and is not remembered */
    FAILED_READ_PAUSE_TIMES = 30,  /* the first pause lasts so many times as long as the failure, */
    FAILED_READ_FIRST_MAX_S = 600, /* but at most this long */
    FAILED_READ_PAUSE_MAX_S = 3600,
};

typedef ssize_t pread_fn(int fd, void *into, size_t length, off_t offset);

/* As `system_pread`, which it calls unless the read is known to fail. Then errno is that of the
 * remembered failure. */
ssize_t failed_reads_pread(pread_fn *system_pread, int fd, void *into, size_t length, off_t offset);
/* Whether a read of this range through the page cache would be refused. Ask before any call that
 * has the kernel load it. */
bool failed_reads_cover(int fd, uint64_t offset, size_t length);
/* This range was written, which makes a disk replace its bad sectors. */
void failed_reads_forget(int fd, uint64_t offset, size_t length);
/* Ends all pauses: somebody wants to know what the disk does now. */
void failed_reads_retry(void);
/* Whether some failure is in its first pause, so that it may still turn out to have been a glitch.
 */
bool failed_reads_are_unconfirmed(void);
/* How many slow reads the disk has failed. Those that were refused here do not count. */
uint64_t failed_reads_total(void);

#endif
