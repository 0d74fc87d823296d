/* A thread that does one thing again and again. */
#ifndef CATENA_TOOLS_GATEWAY_TICKER_H
#define CATENA_TOOLS_GATEWAY_TICKER_H

#include <stdint.h>

struct gw_ticker;

/* tick begins every_us after it last began, or when it has ended if that is later. The first time
 * is every_us from now. NULL: no thread. */
struct gw_ticker *gw_ticker_start(uint64_t every_us, void (*tick)(void *context), void *context);
/* Waits for a tick that is under way. NULL is fine. */
void gw_ticker_stop(struct gw_ticker *ticker);

#endif
