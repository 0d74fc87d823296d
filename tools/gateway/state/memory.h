/* The process's memory: what the allocator keeps, and what goes back to the system. */
#ifndef CATENA_TOOLS_GATEWAY_MEMORY_H
#define CATENA_TOOLS_GATEWAY_MEMORY_H

#include <stdint.h>

/* Before any thread starts. */
void gw_memory_keep(void);

struct gw_spare {
    uint64_t least;        /* bytes that were free all the time since the last decision */
    uint64_t least_at_end; /* those of them at the end of the heap */
    uint64_t given;        /* free bytes that the system has already */
    unsigned seconds;
};
/* Every second: gives back what no request has used for some seconds. */
void gw_memory_tend(struct gw_spare *spare);

#endif
