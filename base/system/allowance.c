#include "base/system/allowance.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/generic/u64.h"
#include "base/text.h"

enum { CPUS_MAX = 8192 }; /* the most that Linux can be built for */

/* The first or second word of a file. UINT64_MAX: there is none, or it is "max" or -1. */
static uint64_t number_in(const char *directory, const char *name, bool is_second)
{
    char path[PATH_MAX];
    char line[64] = "";
    FILE *file = fopen(text_format(path, sizeof path, "%s/%s", directory, name), "re");
    if (file == NULL)
        return UINT64_MAX;
    const char *word = fgets(line, sizeof line, file) == NULL ? "" : line;
    (void)fclose(file);
    if (is_second)
        word = strchr(word, ' ') == NULL ? "" : strchr(word, ' ') + 1;
    return *word >= '0' && *word <= '9' ? strtoull(word, NULL, 10) : UINT64_MAX;
}

static uint64_t cpus_in(const char *directory, bool is_unified)
{
    uint64_t quota = number_in(directory, is_unified ? "cpu.max" : "cpu.cfs_quota_us", false);
    if (quota == UINT64_MAX)
        return UINT64_MAX;
    uint64_t period =
        number_in(directory, is_unified ? "cpu.max" : "cpu.cfs_period_us", is_unified);
    return period == 0 || period == UINT64_MAX ? UINT64_MAX : (quota + period - 1) / period;
}

static uint64_t memory_in(const char *directory, bool is_unified)
{
    return number_in(directory, is_unified ? "memory.max" : "memory.limit_in_bytes", false);
}

static bool is_listed(const char *name, char *list)
{
    while (list != NULL)
        if (strcmp(strsep(&list, ","), name) == 0)
            return true;
    return false;
}

/* A line is "4:cpu,cpuacct:/a/b" in version 1, and "0::/a/b" in version 2. The limits of /a/b, /a
 * and / all apply. A container often has only its own group, mounted as /. */
static uint64_t cgroup_limit(const char *root, const char *controller,
                             uint64_t (*limit_in)(const char *directory, bool is_unified))
{
    char line[PATH_MAX];
    char path[PATH_MAX];
    uint64_t limit = UINT64_MAX;
    FILE *file = fopen(text_format(path, sizeof path, "%s/proc/self/cgroup", root), "re");
    if (file == NULL)
        return limit;
    while (fgets(line, sizeof line, file) != NULL) {
        char *group = line;
        (void)strsep(&group, ":");
        char *controllers = strsep(&group, ":");
        bool is_unified = group != NULL && controllers[0] == '\0';
        if (group == NULL || !(is_unified || is_listed(controller, controllers)))
            continue;
        for (char *end = group + strcspn(group, "\n"); end != NULL; end = strrchr(group, '/')) {
            *end = '\0';
            text_format(path, sizeof path, "%s/sys/fs/cgroup/%s%s", root,
                        is_unified ? "" : controller, group);
            limit = u64_min(limit, limit_in(path, is_unified));
        }
    }
    (void)fclose(file);
    return limit;
}

uint64_t allowance_cgroup_cpus(const char *root)
{
    return cgroup_limit(root, "cpu", cpus_in);
}

uint64_t allowance_cgroup_memory_bytes(const char *root)
{
    return cgroup_limit(root, "memory", memory_in);
}

uint32_t allowance_cpus(void)
{
    cpu_set_t mask[CPUS_MAX / CPU_SETSIZE];
    /* The main thread's mask: a program may have pinned the calling thread to one CPU. */
    long cpus = sched_getaffinity(getpid(), sizeof mask, mask) == 0 ? CPU_COUNT_S(sizeof mask, mask)
                                                                    : sysconf(_SC_NPROCESSORS_ONLN);
    uint64_t allowed = u64_min(cpus < 1 ? 1 : (uint64_t)cpus, allowance_cgroup_cpus(""));
    return allowed < 1 ? 1 : (uint32_t)allowed;
}

uint64_t allowance_memory_bytes(void)
{
    uint64_t host = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    return u64_min(host, allowance_cgroup_memory_bytes(""));
}
