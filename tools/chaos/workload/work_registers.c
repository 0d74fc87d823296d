/* One key on each chain, with a reader and a writer in every client: what the outages of a fault
 * are read from. Now and then the key is deleted. */
#include "tools/chaos/workload/load.h"

enum { REST_US = 30000, BYTES_MIN = 16, BYTES_MAX = 4096, DELETE_ONCE_IN = 50 };

static void step(struct worker *worker)
{
    const char *key = worker->load->crew.progress->chain_keys[worker->index / 2];
    if (worker->index % 2 == 0)
        worker_get(worker, key);
    else if (prng_once_in(&worker->prng, DELETE_ONCE_IN))
        worker_delete(worker, key);
    else
        worker_put(worker, key, prng_between(&worker->prng, BYTES_MIN, BYTES_MAX), CATENA_ALWAYS);
    worker_pause(worker, REST_US);
}

const struct workload work_registers = {
    .name = "register",
    .what = "reads, writes and deletions of one key on each chain",
    .step = step,
};
