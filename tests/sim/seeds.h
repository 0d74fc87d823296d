/* What a seed says about its world. Each choice is a remainder by a number of its own, so that all
 * of them meet, and a new choice leaves the other worlds as they are. */
#ifndef CATENA_TESTS_SIM_SEEDS_H
#define CATENA_TESTS_SIM_SEEDS_H

#include "tests/sim/sim.h"

/* Whatever is not zero in `wanted` replaces the seed's choice; any coding_width asks for coding. */
struct sim_options choose_options(const struct sim_options *wanted, uint64_t seed, uint64_t ticks);
/* Whether large worlds are made for this shape. NULL is allowed. */
bool is_large_shape(const char *shape);
/* The seeds on which a defect was found; 0 beyond the last. */
uint64_t regression_seed(size_t index);

#endif
