/* Whether a connection is slow or dead (D133). Pure: time is an argument.
 *
 * A sender cannot tell from its socket how far its bytes have come, because the kernel buffers
 * megabytes. So while bytes arrive, also in the middle of a frame, the receiver sends *receipts*:
 * its hello, with the number of bytes that it has received. A connection is *behind* when a receipt
 * shows progress, but does not cover what was queued FLOW_BEHIND_US earlier. A dead connection is
 * never behind, since no receipt arrives. Releases before 0.6.0 send none and ignore ours. */
#ifndef CATENA_WIRE_TRANSPORT_FLOW_H
#define CATENA_WIRE_TRANSPORT_FLOW_H

#include <stdbool.h>
#include <stdint.h>

enum {
    FLOW_RECEIPT_US = 100000,  /* the shortest time between two receipts */
    FLOW_RECEIPT_BYTES = 8192, /* a receipt covers at least this much, so it causes no other */
    FLOW_BEHIND_US = 200000,
};

/* Byte counts are those of frames since the connection began, before encryption. */
struct flow {
    uint64_t told_bytes;      /* what our latest receipt said */
    uint64_t told_us;         /* when that receipt was sent */
    uint64_t confirmed_bytes; /* what the peer's latest receipt said */
    uint64_t sample_bytes;    /* this much had been queued at sample_us */
    uint64_t sample_us;
    uint64_t behind_us; /* when the connection was last found behind; 0: never */
};

/* The connection has received that much in all. True: send a receipt for it now. */
bool flow_received(struct flow *flow, uint64_t received_bytes, uint64_t now_us);
/* A receipt has arrived, and `queued_bytes` were queued in all. True: the connection is behind. */
bool flow_confirmed(struct flow *flow, uint64_t confirmed_bytes, uint64_t queued_bytes,
                    uint64_t now_us);

#endif
