/* How much a running process gets. */
#include <sys/resource.h>

#include "tools/chaos/host/host.h"

bool host_limit(const struct host *host, int resource, uint64_t most, uint64_t *ret_former)
{
    struct rlimit limit;
    pid_t pid = host_worker(host);
    if (pid <= 0 || prlimit(pid, (__rlimit_resource_t)resource, NULL, &limit) != 0)
        return false;
    uint64_t former = limit.rlim_cur;
    limit.rlim_cur = most < limit.rlim_max ? most : limit.rlim_max;
    if (prlimit(pid, (__rlimit_resource_t)resource, &limit, NULL) != 0)
        return false;
    if (ret_former != NULL)
        *ret_former = former;
    return true;
}
