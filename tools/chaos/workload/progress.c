#include "tools/chaos/workload/progress.h"

#include <fcntl.h>
#include <stddef.h>
#include <sys/mman.h>
#include <unistd.h>

struct progress *progress_open(const char *path)
{
    int fd = *path == '\0' ? memfd_create("progress", MFD_CLOEXEC)
                           : open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    void *memory = MAP_FAILED;
    if (fd >= 0 && ftruncate(fd, sizeof(struct progress)) == 0)
        memory = mmap(NULL, sizeof(struct progress), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (fd >= 0)
        (void)close(fd);
    return memory == MAP_FAILED ? NULL : memory;
}

void progress_close(struct progress *progress)
{
    if (progress != NULL)
        (void)munmap(progress, sizeof *progress);
}

bool progress_since(const struct progress *progress, uint64_t since_us)
{
    bool is_anybody = false;
    for (uint32_t i = 0; i < PROGRESS_WORKERS; i++) {
        uint64_t answered_us = atomic_load(&progress->answered_us[i]);
        if (answered_us != 0 && answered_us <= since_us)
            return false;
        is_anybody = is_anybody || answered_us != 0;
    }
    return is_anybody;
}

bool progress_is_parked(const struct progress *progress)
{
    for (uint32_t i = 0; i < PROGRESS_WORKERS; i++) {
        if (atomic_load(&progress->answered_us[i]) != 0 && !atomic_load(&progress->is_parked[i]))
            return false;
    }
    return true;
}

bool progress_is_updating(const struct progress *progress)
{
    for (uint32_t i = 0; i < PROGRESS_WORKERS; i++) {
        if (atomic_load(&progress->calls[i].is_open))
            return true;
    }
    return false;
}
