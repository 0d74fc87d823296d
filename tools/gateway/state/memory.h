/* The process's memory: what there is, what the allocator keeps, what goes back to the system. */
#ifndef CATENA_TOOLS_GATEWAY_MEMORY_H
#define CATENA_TOOLS_GATEWAY_MEMORY_H

#include <stdint.h>

/* Before any thread starts. */
void gw_memory_keep(void);
/* Of the machine, or less by a limit of this process's cgroup or one above it. */
uint64_t gw_memory_available(void);

struct gw_spare {
    uint64_t least; /* bytes that were free all the time since the last decision */
    uint64_t given; /* free bytes that the system has already */
    unsigned seconds;
};
/* Every second: gives back what no request has used for some seconds. */
void gw_memory_tend(struct gw_spare *spare);

#endif
