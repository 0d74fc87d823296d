/* Tells a busy disk from one that hangs or crawls (R68). Both make requests wait, but only a busy
 * one completes work meanwhile.
 *
 * Each access that has waited for the disk is credited with the time that a healthy hard disk needs
 * for it, or with its real duration if that is less. The disk is busy while the credits add up to
 * a quarter of the elapsed time. Accesses that the page cache serves earn nothing.
 *
 * No clock of its own. Any thread; a zeroed struct is an idle disk. */
#ifndef CATENA_BASE_STORE_DISK_METER_H
#define CATENA_BASE_STORE_DISK_METER_H

#include <stdint.h>

struct disk_meter {
    _Atomic uint64_t paid_us; /* the credits so far cover the time until then */
    _Atomic uint64_t busy_us; /* when an access last ended on a busy disk; 0: never */
};

/* A read or a sync of that many bytes has succeeded. */
void disk_meter_add(struct disk_meter *meter, uint64_t begun_us, uint64_t ended_us, uint64_t bytes);

/* Reduces what a heartbeat says about the disk (R43) by the part that its load explains: the wait
 * of the oldest outstanding access, and the recent latency of writes. */
void disk_meter_discount(const struct disk_meter *meter, uint64_t now_us, uint64_t *wait_ms,
                         uint64_t *batch_us);

#endif
