#include "tools/gateway/state/memory.h"

#include <malloc.h>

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
    int share = SPARE_BYTES / (int)daemon_arenas_bound(); /* each arena keeps this much */
    (void)mallopt(M_TRIM_THRESHOLD, share > KEPT_BYTES ? share : KEPT_BYTES);
    (void)mallopt(M_MMAP_THRESHOLD, KEPT_BYTES);
}

/* glibc trims only the end of the heap, and leaves room for the windows of several transfers
 * there. malloc_trim() gives whole free pages back wherever they are, but holds the heap's lock:
 * so only what was free for some seconds, after a burst and not in it. */
void gw_memory_tend(struct gw_spare *spare)
{
    const struct mallinfo2 heap = mallinfo2();
    uint64_t free_bytes = heap.fordblks;
    if (spare->seconds == 0 || heap.keepcost < spare->least_at_end)
        spare->least_at_end = heap.keepcost;
    if (spare->seconds == 0 || free_bytes < spare->least)
        spare->least = free_bytes;
    if (free_bytes < spare->given)
        spare->given = free_bytes; /* the rest was used again */
    if (++spare->seconds < SPARE_SECONDS)
        return;
    if (spare->least > spare->given + SPARE_BYTES ||
        spare->least_at_end > 2 * (uint64_t)KEPT_BYTES) {
        (void)malloc_trim(KEPT_BYTES);
        spare->given = spare->least;
    }
    spare->seconds = 0;
}
