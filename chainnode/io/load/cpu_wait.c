#include "chainnode/io/load/cpu_wait.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"

enum { LONG_WAIT_MS = 250, LOOK_GAP_US = 50000, LOOK_KEPT_US = 500000, STALL_MS = 1000 };

/* proc(5): "tid (name) state ...", and the name has at most 15 bytes of any kind. */
static bool is_runnable(int directory, const char *thread)
{
    char path[32];
    char line[64];
    int file = openat(directory, text_format(path, sizeof path, "%.20s/stat", thread),
                      O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return false;
    ssize_t length = read(file, line, sizeof line - 1);
    (void)close(file);
    line[length > 0 ? length : 0] = '\0';
    const char *name_end = strrchr(line, ')');
    return name_end != NULL && strncmp(name_end, ") R", 3) == 0;
}

/* Without /proc, none. */
static uint64_t other_runnable_threads(void)
{
    DIR *threads = opendir("/proc/self/task");
    if (threads == NULL)
        return 0;
    uint64_t runnable = 0;
    unsigned long self = (unsigned long)gettid();
    for (const struct dirent *entry; (entry = readdir(threads)) != NULL;) {
        unsigned long thread = strtoul(entry->d_name, NULL, 10);
        if (thread != 0 && thread != self && is_runnable(dirfd(threads), entry->d_name))
            runnable |= UINT64_C(1) << (thread % 64);
    }
    (void)closedir(threads);
    return runnable;
}

void cpu_wait_look(struct cpu_wait *wait, struct disk_meter *meter, uint64_t now_us,
                   uint64_t wait_ms)
{
    uint64_t looked_us = atomic_load(&wait->looked_us);
    if (wait_ms < LONG_WAIT_MS || now_us < looked_us + LOOK_GAP_US)
        return;
    atomic_store(&wait->looked_us, now_us);
    /* The caller may have been starved too, and then has no recent look to compare with. */
    bool has_watched = now_us < looked_us + LOOK_KEPT_US;
    if (has_watched && wait_ms >= STALL_MS &&
        now_us >= atomic_load(&wait->excused_us) + (STALL_MS * UINT64_C(1000)))
        return;
    uint64_t runnable = other_runnable_threads();
    uint64_t before = atomic_exchange(&wait->runnable, runnable);
    if ((has_watched ? runnable & before : runnable) == 0)
        return;
    atomic_store(&wait->excused_us, now_us);
    disk_meter_excuse(meter, now_us);
}
