/* The processes below a `catena server`. */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "tools/chaos/host/host.h"

enum { DYING_LIMIT_MS = 10000 };

size_t host_tree(const struct host *host, pid_t pids[HOST_TREE_MAX])
{
    size_t count = host->pid > 0 ? 1 : 0;
    pids[0] = host->pid;
    for (size_t i = 0; i < count; i++) {
        char line[256];
        FILE *file = fopen(
            text_format(line, sizeof line, "/proc/%d/task/%d/children", pids[i], pids[i]), "re");
        if (file == NULL)
            continue;
        char *at = fgets(line, sizeof line, file);
        (void)fclose(file);
        while (at != NULL && count < HOST_TREE_MAX &&
               (pids[count] = (pid_t)strtol(at, &at, 10)) > 0)
            count++;
    }
    return count;
}

void host_signal_tree(const struct host *host, int number)
{
    pid_t pids[HOST_TREE_MAX];
    int fds[HOST_TREE_MAX];
    size_t count = host_tree(host, pids);
    for (size_t i = 0; i < count; i++)
        fds[i] = pidfd_open(pids[i], 0);
    for (size_t i = 0; i < count; i++)
        (void)pidfd_send_signal(fds[i], number, NULL, 0);
    for (size_t i = 0; i < count; i++) {
        struct pollfd end = {.fd = fds[i], .events = POLLIN};
        if (fds[i] < 0)
            continue;
        if (number == SIGKILL) /* a power cut changes their files next */
            (void)poll(&end, 1, DYING_LIMIT_MS);
        (void)close(fds[i]);
    }
}
