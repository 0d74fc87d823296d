#include "base/store/value_log/disk_meter.h"

#include <stdatomic.h>

enum {
    CACHED_US = 2000, /* a faster access may not have touched the disk */
    SEEK_US = 8000,
    BUSY_SHARE = 4,
    BUSY_BYTES_PER_US = 4, /* a disk that moves less, in few accesses, crawls */
    RECENT_US = 10000000,
    MEMORY_US = 1000000, /* of idle time, and of surplus credit */
    /* Long enough to explain why neighbours wait for this node, too short to count as a stall. */
    LATE_MS = 400,
    /* The access that waits may be on another disk than the busy one. */
    BUSY_WAIT_MS = 10000,
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

struct disk_meter *disk_meter_own(void)
{
    static struct disk_meter meter;
    return &meter;
}

void disk_meter_add(struct disk_meter *meter, uint64_t begun_us, uint64_t ended_us, uint64_t bytes)
{
    if (ended_us - begun_us < CACHED_US)
        return;
    bytes += atomic_exchange(&meter->requested_bytes, 0);
    uint64_t credit_us =
        smaller(ended_us - begun_us, SEEK_US + bytes / BUSY_SHARE / BUSY_BYTES_PER_US);
    uint64_t before_us = atomic_load(&meter->paid_us);
    uint64_t paid_us = 0;
    do {
        paid_us = before_us + MEMORY_US < ended_us ? ended_us - MEMORY_US : before_us;
        paid_us = smaller(paid_us + BUSY_SHARE * credit_us, ended_us + MEMORY_US);
    } while (!atomic_compare_exchange_weak(&meter->paid_us, &before_us, paid_us));
    if (paid_us >= ended_us)
        atomic_store(&meter->busy_us, ended_us);
}

void disk_meter_requested(struct disk_meter *meter, uint64_t bytes)
{
    atomic_fetch_add(&meter->requested_bytes, bytes);
}

void disk_meter_written(struct disk_meter *meter, uint64_t now_us, uint64_t total_bytes,
                        bool has_caught_up)
{
    uint64_t bytes = meter->sampled_us == 0 ? 0 : total_bytes - meter->written_bytes;
    uint64_t passed_us = smaller(now_us - meter->sampled_us, RECENT_US);
    meter->sampled_us = now_us;
    meter->written_bytes = total_bytes;
    /* Half of what the disk has taken lately, so that a fast one is not excused for long. */
    uint64_t bytes_per_us = larger(meter->recent_bytes / RECENT_US / 2, BUSY_BYTES_PER_US);
    meter->recent_bytes -= meter->recent_bytes / (RECENT_US / 1000) * (passed_us / 1000);
    meter->recent_bytes += bytes;
    uint64_t backlog_bytes = (has_caught_up ? 0 : meter->backlog_bytes) + bytes;
    backlog_bytes -= smaller(backlog_bytes, passed_us * bytes_per_us);
    meter->backlog_bytes = smaller(backlog_bytes, bytes_per_us * BUSY_WAIT_MS * 1000);
    atomic_store(&meter->owed_us, backlog_bytes > 0
                                      ? now_us + meter->backlog_bytes / bytes_per_us
                                      : smaller(atomic_load(&meter->owed_us), now_us));
}

void disk_meter_excuse(struct disk_meter *meter, uint64_t now_us)
{
    atomic_store(&meter->busy_us, now_us);
}

void disk_meter_discount(const struct disk_meter *meter, uint64_t now_us, uint64_t *wait_ms,
                         uint64_t *batch_us)
{
    uint64_t busy_us = larger(atomic_load(&meter->busy_us), atomic_load(&meter->owed_us));
    if (busy_us == 0 || *wait_ms >= BUSY_WAIT_MS)
        return;
    uint64_t quiet_ms = now_us > busy_us ? (now_us - busy_us) / 1000 : 0;
    *wait_ms = smaller(*wait_ms, quiet_ms > LATE_MS ? quiet_ms : LATE_MS);
    if (quiet_ms < MEMORY_US / 1000)
        *batch_us = 0;
}
