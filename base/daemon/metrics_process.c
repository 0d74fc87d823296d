/* What every client library of Prometheus says of its process, under the names that all use, and
 * the state of the heap. */
#include <dirent.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/daemon/metrics.h"

static uint64_t count_files(void)
{
    DIR *directory = opendir("/proc/self/fd");
    uint64_t count = 0;
    if (directory == NULL)
        return 0;
    while (readdir(directory) != NULL)
        count++;
    (void)closedir(directory);
    return count < 3 ? 0 : count - 3; /* ".", ".." and the directory itself */
}

/* Of "name:   123 kB" in /proc/self/status. */
static uint64_t status_bytes(const char *name)
{
    FILE *file = fopen("/proc/self/status", "re");
    char line[256];
    uint64_t bytes = 0;
    if (file == NULL)
        return 0;
    while (fgets(line, sizeof line, file) != NULL)
        if (strncmp(line, name, strlen(name)) == 0)
            bytes = strtoull(line + strlen(name), NULL, 10) * 1024;
    (void)fclose(file);
    return bytes;
}

static uint64_t microseconds(struct timeval time)
{
    return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_usec;
}

void metrics_process(struct text *out)
{
    struct rusage used = {0};
    struct rlimit files = {0};
    (void)getrusage(RUSAGE_SELF, &used);
    (void)getrlimit(RLIMIT_NOFILE, &files);
    metrics_one_us(out, "process_cpu_seconds_total", "counter",
                   microseconds(used.ru_utime) + microseconds(used.ru_stime),
                   "CPU time that the process has used, in seconds.");
    metrics_one(out, "process_resident_memory_bytes", "gauge", status_bytes("VmRSS:"),
                "Resident memory of the process.");
    const struct mallinfo2 heap = mallinfo2();
    metrics_one(out, "process_heap_allocated_bytes", "gauge", heap.uordblks + heap.hblkhd,
                "Memory that the process has allocated and not freed, resident or not.");
    metrics_one(out, "process_heap_free_bytes", "gauge", heap.fordblks,
                "Freed memory that the allocator keeps for reuse, resident or not.");
    metrics_one(out, "process_open_fds", "gauge", count_files(), "Open file descriptors.");
    metrics_one(out, "process_max_fds", "gauge", files.rlim_cur,
                "Limit on the open file descriptors of the process.");
}
