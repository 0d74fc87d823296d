/* Values in chunks: written in pieces, visible as a whole. */
#include "base/text.h"
#include "tools/chaos/workload/load.h"

enum { KEYS = 4, WORKERS = 2, REST_US = 400000, BYTES_MIN = 66000, BYTES_MAX = 2500000 };

static void step(struct worker *worker)
{
    char key[LOAD_KEY_BYTES];
    (void)text_format(key, sizeof key, "large-%u", (unsigned)prng_below(&worker->prng, KEYS));
    if (worker->index % 2 == 0)
        worker_get(worker, key);
    else
        worker_put(worker, key, prng_between(&worker->prng, BYTES_MIN, BYTES_MAX), CATENA_ALWAYS);
    worker_pause(worker, prng_below(&worker->prng, 2 * REST_US));
}

const struct workload work_large = {
    .name = "large",
    .what = "large objects: written in chunks, read and compared to the last byte",
    .workers = WORKERS,
    .step = step,
};
