/* The state of coding/: the work of a head that codes its chains. README.md describes it. */
#ifndef CATENA_CHAINNODE_CORE_CODING_STRUCTS_H
#define CATENA_CHAINNODE_CORE_CODING_STRUCTS_H

#include <stdbool.h>
#include <stdint.h>

struct cn_coding {
    struct cn_coder *coder; /* owned (coder.h); NULL until a map has a coding policy or group */
    uint64_t changes;       /* the value of cn_groups.changes when the map was last examined */
    uint64_t due_us;        /* when the coder has work again */
};

/* What the rest of the core tells the coder about a chain that this node heads. */
struct cn_chain_coding {
    bool has_queued;   /* a value was added to the queue (R97) */
    bool has_released; /* a purge waits for the coding records of its upload (R99) */
};

#endif
