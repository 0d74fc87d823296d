/* Tells a busy disk from one that hangs or crawls (R68). Both make requests wait, but only a busy
 * one completes work meanwhile.
 *
 * Each access that has waited for the disk is credited with the time that a slow but healthy disk
 * needs for it, or with its real duration if that is less. The disk is busy while the credits add
 * up to a quarter of the elapsed time. Accesses that the page cache serves earn nothing.
 *
 * A sync shows no progress until it ends, and may wait behind all that the process has written
 * before, flushes and compactions included. So the disk is also busy for as long as it may need
 * for those bytes (D141).
 *
 * No clock of its own. Any thread; a zeroed struct is an idle disk. */
#ifndef CATENA_BASE_STORE_DISK_METER_H
#define CATENA_BASE_STORE_DISK_METER_H

#include <stdbool.h>
#include <stdint.h>

struct disk_meter {
    _Atomic uint64_t paid_us; /* the credits so far cover the time until then */
    _Atomic uint64_t busy_us; /* when an access last ended on a busy disk; 0: never */
    _Atomic uint64_t owed_us; /* it may need until then for what was written; 0: never did */
    _Atomic uint64_t requested_bytes; /* not yet credited to an access */

    /* Only for disk_meter_written. */
    uint64_t sampled_us;
    uint64_t written_bytes;
    uint64_t recent_bytes;  /* written in about the last ten seconds */
    uint64_t backlog_bytes; /* written, and perhaps not yet on the disk */
};

/* The one of this process. catena-node tells it of every read, also of RocksDB's. */
struct disk_meter *disk_meter_own(void);

/* A read or a sync of that many bytes has succeeded. */
void disk_meter_add(struct disk_meter *meter, uint64_t begun_us, uint64_t ended_us, uint64_t bytes);

/* The disk was asked for that many bytes, for which nobody waits yet. The next access that has
 * waited is credited with them too, because they may have been ahead of it. */
void disk_meter_requested(struct disk_meter *meter, uint64_t bytes);

/* Several times a second, by one thread at a time. `total_bytes`: all that the process has written
 * to files so far. `has_caught_up`: a sync has just ended, and syncs have been quick. */
void disk_meter_written(struct disk_meter *meter, uint64_t now_us, uint64_t total_bytes,
                        bool has_caught_up);

/* Something other than the disk explains why work is late now. */
void disk_meter_excuse(struct disk_meter *meter, uint64_t now_us);

/* Reduces what a heartbeat says about the disk (R43) by the part that its load explains: the wait
 * of the oldest outstanding access, and the recent latency of writes. */
void disk_meter_discount(const struct disk_meter *meter, uint64_t now_us, uint64_t *wait_ms,
                         uint64_t *batch_us);

#endif
