/* The state of fragment/ and holder/. */
#ifndef CATENA_CHAINNODE_CORE_FRAGMENT_STRUCTS_H
#define CATENA_CHAINNODE_CORE_FRAGMENT_STRUCTS_H

#include "chainnode/core/replica/structs.h"

struct cn_fragments {
    struct list_node loopback; /* messages from this node to itself */
    struct list_node fetches;  /* the struct cn_stripe_fetch that are not done */
    uint64_t due_us;           /* when one of the two needs attention; UINT64_MAX: never */
    uint32_t late_nodes[BOUND_PARITY_FRAGMENTS]; /* they were late for a fetch, newest first */
    uint64_t late_until_us;                      /* until then they are asked last */
    uint64_t latency_us;                         /* moving average, of the answers to fetches */
    uint64_t requests;                           /* issued by this process */
    uint64_t rescued_version; /* what chain restarts lost up to this map is recovered (R100) */
};

struct cn_core_fragment {
    struct cn_core_replica below;
    struct cn_fragments fragments;
};
#define CN_FRAGMENT_STATE(core) (&CN_CORE_FLOOR(fragment, core)->fragments)

#endif
