/* Which threads are scanning directories: listing them, or looking at one listed name after the
 * other without a pause. Pure.
 *
 * `ls -l` looks at each name as it lists it. du and find first read up to 100,000 names, and look
 * at them seconds later. A listing answers that first look for as long as the scan goes on. */
#ifndef CATENA_TOOLS_MOUNT_SCAN_H
#define CATENA_TOOLS_MOUNT_SCAN_H

#include <stdint.h>

/* A scan ends with a pause this long. However long it goes on, no listing gets older than this. */
enum { SCAN_PAUSE_US = 1000000, SCAN_AGE_US_MAX = 30000000 };
/* One more scan ends the one that has paused longest. */
enum { SCANS_MAX = 64 };

struct scan {
    int32_t thread;
    uint64_t began_us;
    uint64_t last_us;
};

/* Begin with zeros. */
struct scans {
    struct scan items[SCANS_MAX];
};

/* Records a step that the thread asked for at began_us and that was answered at ended_us. Returns
 * since when listings count for its scan. */
uint64_t scans_note_step(struct scans *scans, int32_t thread, uint64_t began_us, uint64_t ended_us);

#endif
