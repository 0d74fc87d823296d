#include "base/store/value_log/disk_meter.h"

#include <stdatomic.h>

enum {
    CACHED_US = 2000, /* a faster access may not have touched the disk */
    SEEK_US = 8000,
    BYTES_PER_US = 150,
    BUSY_SHARE = 4,
    MEMORY_US = 1000000, /* of idle time, and of surplus credit */
    /* Long enough to explain why neighbours wait for this node, too short to count as a stall. */
    LATE_MS = 400,
    /* The access that waits may be on another disk than the busy one. */
    BUSY_WAIT_MS_MAX = 10000,
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

void disk_meter_add(struct disk_meter *meter, uint64_t begun_us, uint64_t ended_us, uint64_t bytes)
{
    if (ended_us - begun_us < CACHED_US)
        return;
    uint64_t credit_us = smaller(ended_us - begun_us, SEEK_US + bytes / BYTES_PER_US);
    uint64_t before_us = atomic_load(&meter->paid_us);
    uint64_t paid_us = 0;
    do {
        paid_us = before_us + MEMORY_US < ended_us ? ended_us - MEMORY_US : before_us;
        paid_us = smaller(paid_us + BUSY_SHARE * credit_us, ended_us + MEMORY_US);
    } while (!atomic_compare_exchange_weak(&meter->paid_us, &before_us, paid_us));
    if (paid_us >= ended_us)
        atomic_store(&meter->busy_us, ended_us);
}

void disk_meter_discount(const struct disk_meter *meter, uint64_t now_us, uint64_t *wait_ms,
                         uint64_t *batch_us)
{
    uint64_t busy_us = atomic_load(&meter->busy_us);
    if (busy_us == 0 || *wait_ms >= BUSY_WAIT_MS_MAX)
        return;
    uint64_t quiet_ms = now_us > busy_us ? (now_us - busy_us) / 1000 : 0;
    *wait_ms = smaller(*wait_ms, quiet_ms > LATE_MS ? quiet_ms : LATE_MS);
    if (quiet_ms < MEMORY_US / 1000)
        *batch_us = 0;
}
