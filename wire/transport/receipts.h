/* Whether a connection is slow or dead (D133). Pure: time is an argument.
 *
 * A sender cannot tell from its socket how far its bytes have come, because the kernel buffers
 * megabytes. So while bytes arrive, also in the middle of a frame, the receiver sends *receipts*:
 * its hello, with the number of bytes that it has received. A connection is *behind* when a receipt
 * shows progress, but does not cover what was queued RECEIPTS_BEHIND_US earlier. A dead connection
 * is never behind, since no receipt arrives. Releases before 0.6.0 send none and ignore ours.
 *
 * The receiver sees the same queue as a *backlog*: for RECEIPTS_BEHIND_US, every read has ended in
 * the middle of a frame. */
#ifndef CATENA_WIRE_TRANSPORT_RECEIPTS_H
#define CATENA_WIRE_TRANSPORT_RECEIPTS_H

#include <stdbool.h>
#include <stdint.h>

enum {
    RECEIPTS_EVERY_US = 100000,  /* the shortest time between two receipts */
    RECEIPTS_EVERY_BYTES = 8192, /* a receipt covers at least this much, so it causes no other */
    RECEIPTS_BEHIND_US = 200000,
};

/* Byte counts are those of frames since the connection began, before encryption. */
struct receipts {
    uint64_t told_bytes;      /* what our latest receipt said */
    uint64_t told_us;         /* when that receipt was sent */
    uint64_t confirmed_bytes; /* what the peer's latest receipt said */
    uint64_t sample_bytes;    /* this much had been queued at sample_us */
    uint64_t sample_us;
    uint64_t behind_us;  /* when the connection was last found behind; 0: never */
    uint64_t streak_us;  /* since when all reads have ended inside a frame; 0: the last did not */
    uint64_t backlog_us; /* when the last read with a backlog ended; 0: never */
};

/* The connection has received that much in all. True: send a receipt for it now. */
bool receipts_are_due(struct receipts *receipts, uint64_t received_bytes, uint64_t now_us);
/* A read has ended, inside a frame or between two. */
void receipts_note_read(struct receipts *receipts, bool is_inside_frame, uint64_t now_us);
/* A receipt has arrived, and `queued_bytes` were queued in all. True: the connection is behind. */
bool receipts_take(struct receipts *receipts, uint64_t confirmed_bytes, uint64_t queued_bytes,
                   uint64_t now_us);

#endif
