/* Whether a client keeps up. In its first minute anything goes; later one that trickles loses its
 * place. The time in which it waited for us is not its own.
 *
 * Pure: time comes in as a number. */
#ifndef CATENA_TOOLS_GATEWAY_HTTP_PACE_H
#define CATENA_TOOLS_GATEWAY_HTTP_PACE_H

#include <stdbool.h>
#include <stdint.h>

enum { GW_PACE_GRACE_US = 60 * 1000 * 1000, GW_PACE_BYTES_PER_SECOND = 1024 };

struct gw_pace {
    uint64_t begun_us;
    uint64_t left_us; /* it waits for us since then; 0: we wait for it */
    uint64_t ours_us; /* it has waited for us, before that */
};

void gw_pace_begin(struct gw_pace *pace, uint64_t now_us);
void gw_pace_leave(struct gw_pace *pace, uint64_t now_us);
void gw_pace_return(struct gw_pace *pace, uint64_t now_us);
/* `bytes`: moved since the beginning. */
bool gw_pace_is_trickle(const struct gw_pace *pace, uint64_t now_us, uint64_t bytes);
/* How long a client may make no progress. pause_seconds: the longest pause after which it took more
 * of the response. */
uint64_t gw_pace_idle_us(uint32_t idle_seconds, uint32_t pause_seconds);

/* Whether a client stalls, so that it may be dropped when slots run out. All zero at first. */
enum { GW_STALL_BYTES_PER_SECOND = 8 * 1024 };

struct gw_stall {
    uint64_t since_us; /* when the client began to stall; 0: it keeps up */
    uint32_t quiet;    /* samples in a row without a byte */
    uint32_t excused;  /* slow samples to come that its last burst has paid for */
};

/* Call once a second, with the bytes that moved in that second. */
void gw_stall_sample(struct gw_stall *stall, uint64_t now_us, uint64_t bytes);

#endif
