/* Tells a wait for the CPU from a wait for the disk (R68). Both make batches and reads late, but a
 * thread that waits for a disk sleeps, and one that lacks CPU time stays runnable.
 *
 * Any thread; a zeroed struct is ready. */
#ifndef CATENA_CHAINNODE_IO_LOAD_CPU_WAIT_H
#define CATENA_CHAINNODE_IO_LOAD_CPU_WAIT_H

#include "base/store/value_log/disk_meter.h"

struct cpu_wait {
    _Atomic uint64_t looked_us;
    _Atomic uint64_t excused_us;
    _Atomic uint64_t runnable; /* at that look: a bit for each thread, by its id modulo 64 */
};

/* Before disk_meter_discount(). If the wait is long, and another thread of this process has stayed
 * runnable since the last look, the meter counts this moment as busy. A wait that has lasted a
 * second without that stays a stall. */
void cpu_wait_look(struct cpu_wait *wait, struct disk_meter *meter, uint64_t now_us,
                   uint64_t wait_ms);

#endif
