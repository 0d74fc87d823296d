/* Sends every pread() of catena-node through base/system/failed_reads.h (D233), and tells the disk
 * meter of it (R68). The dynamic linker gives this definition to RocksDB too, whose C API has no
 * hook for its reads. Only the program links this file, so that tests can define their own. */
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/store/value_log/disk_meter.h"
#include "base/system/clock.h"
#include "base/system/failed_reads.h"

static pread_fn *system_pread;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static void find_system_pread(void)
{
    void *symbol = dlsym(RTLD_NEXT, "pread");
    PRE(symbol != NULL);
    memcpy(&system_pread, &symbol, sizeof system_pread);
}

__attribute__((visibility("default"))) ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    (void)pthread_once(&once, find_system_pread);
    uint64_t begun_us = clock_monotonic_us();
    ssize_t got = failed_reads_pread(system_pread, fd, buf, nbytes, offset);
    if (got > 0)
        disk_meter_add(disk_meter_own(), begun_us, clock_monotonic_us(), (uint64_t)got);
    return got;
}

/* RocksDB's scans call this. The kernel would try a known bad sector again. */
__attribute__((visibility("default"))) ssize_t readahead(int fd, off_t offset, size_t count)
{
    if (failed_reads_cover(fd, (uint64_t)offset, count))
        return 0;
    return syscall(SYS_readahead, fd, offset, count);
}
