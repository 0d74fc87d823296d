/* The worker threads of a simulated node (chainnode/core/format/work.h). Each work reads the store
 * some time after it was submitted, and ends some time after that, so works overtake each other and
 * their results can be outdated. */
#ifndef CATENA_TESTS_SIM_WORKERS_H
#define CATENA_TESTS_SIM_WORKERS_H

#include "chainnode/core/format/work.h"
#include "tests/sim/sim.h"

struct workers {
    struct sim_process *process;
    struct list_node tasks;
    /* Reads of an unreadable sector by the work that the last poll returned, if they may stop the
     * node. They count as reads of the step that takes the result. */
    uint64_t fatal_reads;
    /* The scan of which that work is a slice, or NULL. Its next slice inherits those reads, because
     * the core acts on what a scan has found only after the last one. */
    const void *scan;
};

void workers_init(struct workers *workers, struct sim_process *process);
/* Drops all works, as the death of the process does. */
void workers_clear(struct workers *workers);
/* Takes the work over. */
void workers_submit(struct workers *workers, struct cn_work *work);
/* Runs the works that are due. Returns one that has ended, which the caller frees, or NULL. */
struct cn_work *workers_poll(struct workers *workers, const struct kv *kv);
/* By the process's clock; UINT64_MAX if there is no work. */
uint64_t workers_deadline_us(const struct workers *workers);

#endif
