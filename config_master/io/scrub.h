/* The master's scrub of its own directory: after the start, every hour, and when the leader orders
 * one. It runs on the writer thread, between writes; the loop reports the result to the server. */
#ifndef CATENA_CONFIG_MASTER_IO_SCRUB_H
#define CATENA_CONFIG_MASTER_IO_SCRUB_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

struct master;

struct master_scrub {
    /* From the loop to the writer. */
    atomic_bool is_asked;
    atomic_uint order;
    /* From the writer to the loop: the order above the low 8 bits, which are WIRE_STORE_*. */
    _Atomic uint64_t result;
    /* The loop's. */
    uint64_t asked_us; /* 0: never */
    uint64_t reported;
    /* The writer's. */
    uint32_t repairs;     /* of the store, as last seen */
    uint64_t repaired_us; /* 0: never */
};

/* For the loop, in each batch. */
void master_scrub_look(struct master *master);
/* For the writer thread, when it is idle. An error counts as a failed write. */
enum err master_scrub_run(struct master *master);

#endif
