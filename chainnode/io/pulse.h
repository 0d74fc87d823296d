/* Heartbeats while the loop is held up. The loop reads the records that writes replace, so a disk
 * that hangs can hold it; then this thread, which never touches the disk, tells the leading master
 * how long it has waited. Without that a node whose disk hangs would look like a dead one, and
 * where one disk is under all nodes all of them would lose their places (R43).
 *
 * What it sends is the last heartbeat without its number, and so without a right to a lease: nobody
 * would be there to use it, and a removal would have to wait for it.
 *
 * Threads: everything but `post` is called by the loop. */
#ifndef CATENA_CHAINNODE_IO_PULSE_H
#define CATENA_CHAINNODE_IO_PULSE_H

#include <stdbool.h>

#include "base/store/value_log/disk_meter.h"
#include "wire/messages.h"

struct pulse;

struct pulse_options {
    uint64_t period_us; /* of heartbeats; the loop is held up when it is late for two */
    struct disk_meter *disk_meter;
    /* On the pulse's own thread. The message stays the pulse's. */
    bool (*post)(void *context, uint64_t conn, const struct wire_message *message);
    void *context;
};

struct pulse *pulse_new(const struct pulse_options *options);
void pulse_free(struct pulse *pulse); /* NULL is allowed */
/* The loop begins with what has arrived, and is done with it. */
void pulse_loop_works(struct pulse *pulse);
void pulse_loop_waits(struct pulse *pulse);
/* A heartbeat went to the master at that connection; 0: nobody leads, and nobody is to be told. */
void pulse_sent(struct pulse *pulse, uint64_t conn, const struct wire_message *heartbeat);

#endif
