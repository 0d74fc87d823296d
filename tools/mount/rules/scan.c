#include "tools/mount/rules/scan.h"

#include <stddef.h>

static struct scan *find_or_evict(struct scans *scans, int32_t thread)
{
    struct scan *idlest = &scans->items[0];
    for (size_t i = 0; i < SCANS_MAX; i++) {
        if (scans->items[i].thread == thread)
            return &scans->items[i];
        if (scans->items[i].last_us < idlest->last_us)
            idlest = &scans->items[i];
    }
    return idlest;
}

uint64_t scans_note_step(struct scans *scans, int32_t thread, uint64_t began_us, uint64_t ended_us)
{
    struct scan *scan = find_or_evict(scans, thread);
    if (scan->thread != thread || began_us >= scan->last_us + SCAN_PAUSE_US)
        *scan = (struct scan){.thread = thread, .began_us = began_us};
    scan->last_us = ended_us;
    return began_us > scan->began_us + SCAN_AGE_US_MAX ? began_us - SCAN_AGE_US_MAX
                                                       : scan->began_us;
}
