/* The first client creates the chains, and then the bucket "sim". It tries until both exist. */
#ifndef CATENA_TESTS_SIM_WORKLOAD_WORK_PREPARE_H
#define CATENA_TESTS_SIM_WORKLOAD_WORK_PREPARE_H

#include "client/core/cl_core.h"
#include "tests/sim/sim.h"

struct preparation {
    struct world *world;
    uint64_t deadline_us; /* of each try */
    bool has_chains;
    bool has_bucket;
    struct cl_submit submit;
    uint64_t called_us;
};

/* The caller has set the world and the deadline, and keeps the struct. */
void preparation_begin(struct preparation *preparation);

#endif
