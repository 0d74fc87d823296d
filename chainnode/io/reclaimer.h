/* The thread that looks after the store's disk space: it calls `reclaim` once in every period
 * (kv_store_tend), because that can take long and the writing thread must not wait for it. */
#ifndef CATENA_CHAINNODE_IO_RECLAIMER_H
#define CATENA_CHAINNODE_IO_RECLAIMER_H

#include <stdint.h>

struct reclaimer;

struct reclaimer_options {
    void (*reclaim)(void *context); /* on the reclaimer's own thread */
    void *context;
    uint64_t period_us;
};

struct reclaimer *reclaimer_new(const struct reclaimer_options *options);
/* Joins; a pass that runs is waited for. NULL is allowed. */
void reclaimer_free(struct reclaimer *reclaimer);

#endif
