/* Compare and set: everybody replaces what he has read, on a few keys that all share. */
#include "base/text.h"
#include "tools/chaos/workload/load.h"

enum { KEYS = 3, WORKERS = 6, REST_US = 30000, BYTES = 128 };

static void step(struct worker *worker)
{
    char key[LOAD_KEY_BYTES];
    (void)text_format(key, sizeof key, "swap-%u", worker->index % KEYS);
    worker_get(worker, key);
    bool is_absent = worker->seen.epoch == 0 && worker->seen.lsn == 0;
    worker_put(worker, key, BYTES, is_absent ? CATENA_IF_ABSENT : CATENA_IF_VERSION);
    worker_pause(worker, prng_below(&worker->prng, 2 * REST_US));
}

const struct workload work_swaps = {
    .name = "swap",
    .what = "compare and set: replaces what was read, if it is still there",
    .workers = WORKERS,
    .step = step,
};
