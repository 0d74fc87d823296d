#include "tools/gateway/state/memory.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/daemon/args.h"
#include "base/daemon/daemon.h"

enum {
    KEPT_BYTES = 4 << 20,
    SPARE_SECONDS = 5,
    SPARE_BYTES = 32 << 20,
};

/* By default glibc gives buffers like ours back to the kernel with every request and faults them in
 * again with the next: a quarter of the rate of large objects. */
void gw_memory_keep(void)
{
    (void)mallopt(M_TRIM_THRESHOLD, KEPT_BYTES);
    (void)mallopt(M_MMAP_THRESHOLD, KEPT_BYTES);
    daemon_arenas_bound();
}

/* What stays free between buffers in use never reaches the end of the heap, where glibc trims by
 * itself. malloc_trim() gives whole free pages back wherever they are, but holds the heap's lock:
 * so only what was free for some seconds, after a burst and not in it. */
void gw_memory_tend(struct gw_spare *spare)
{
    uint64_t free_bytes = mallinfo2().fordblks;
    if (spare->seconds == 0 || free_bytes < spare->least)
        spare->least = free_bytes;
    if (free_bytes < spare->given)
        spare->given = free_bytes; /* the rest was used again */
    if (++spare->seconds < SPARE_SECONDS)
        return;
    if (spare->least > spare->given + SPARE_BYTES) {
        (void)malloc_trim(KEPT_BYTES);
        spare->given = spare->least;
    }
    spare->seconds = 0;
}

/* UINT64_MAX: there is none, or it says "max". */
static uint64_t limit_in(const char *path)
{
    char line[64] = "";
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return UINT64_MAX;
    bool has_line = fgets(line, sizeof line, file) != NULL;
    (void)fclose(file);
    return has_line && line[0] >= '0' && line[0] <= '9' ? strtoull(line, NULL, 10) : UINT64_MAX;
}

/* "0::/a/b" of version 2: the limits of /a/b, /a and / hold together. In a container the own group
 * is often mounted as the root. */
static uint64_t cgroup_limit(void)
{
    char line[1024] = "";
    char path[1200];
    uint64_t limit = limit_in("/sys/fs/cgroup/memory/memory.limit_in_bytes"); /* version 1 */
    FILE *file = fopen("/proc/self/cgroup", "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL && strncmp(line, "0::", 3) != 0)
        line[0] = '\0';
    if (file != NULL)
        (void)fclose(file);
    line[strcspn(line, "\n")] = '\0';
    for (char *end = line + strlen(line); end != NULL && end >= line + 3;
         end = strrchr(line, '/')) {
        *end = '\0';
        uint64_t own =
            limit_in(text_format(path, sizeof path, "/sys/fs/cgroup%s/memory.max", line + 3));
        limit = own < limit ? own : limit;
    }
    return limit;
}

uint64_t gw_memory_available(void)
{
    uint64_t machine = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    uint64_t limit = cgroup_limit();
    return limit < machine ? limit : machine;
}
