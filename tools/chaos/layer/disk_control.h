/* What layer_disk.c does to a host's disk: a file in memory, shared by the daemons and whoever
 * breaks them. */
#ifndef CATENA_TOOLS_CHAOS_LAYER_DISK_CONTROL_H
#define CATENA_TOOLS_CHAOS_LAYER_DISK_CONTROL_H

#include <stdatomic.h>

#include "tools/chaos/layer/clock_control.h"

struct disk_control {
    atomic_uint is_hanging;     /* reads, writes and syncs wait until it is 0 */
    atomic_uint slow_us;        /* each takes so much longer */
    atomic_uint syncs_to_fail;  /* so many fail with EIO, and write nothing */
    atomic_uint is_lying;       /* a sync does nothing and says that it did */
    atomic_uint is_unsupported; /* what was synced cannot be remembered on this file system */
    atomic_uint is_unreadable;  /* pread, by which stores read, fails with EIO */
    atomic_uint has_no_threads; /* layer_threads.c */
    struct clock_control clock;
    /* What the simulated hard disk has done (layer_hard_disk.h). Scripts read these at byte 72. */
    atomic_ullong hard_disk_seeks;
    atomic_ullong hard_disk_bytes;
    atomic_ullong hard_disk_us;
    atomic_uint
        is_uncached; /* byte 96: every read goes to it, as if it held far more than memory */
    atomic_uint is_holding_reads; /* byte 100: reads that go to it wait until this is 0 */
    atomic_uint held_reads;       /* byte 104: so many wait now */
    atomic_uint is_out_of_space;  /* byte 108: syncs_to_fail fail with ENOSPC */
};

/* On each file: how far it was written, and its size, when it was last synced. */
#define DISK_SYNCED_NAME "user.chaos.synced"
struct disk_synced {
    unsigned long long written;
    unsigned long long size;
};

#endif
