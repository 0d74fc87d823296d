/* Create only: at each beat everybody tries to create the same new key. One may win. */
#include "base/text.h"
#include "tools/chaos/workload/load.h"

enum { WORKERS = 4, BEAT_US = 250000, BYTES = 64 };

static void step(struct worker *worker)
{
    /* The clock is the same for all clients: so is the name. */
    uint64_t beat = crew_beat(&worker->load->crew, worker->number, BEAT_US);
    if (!worker_goes_on(worker))
        return;
    char key[LOAD_KEY_BYTES];
    (void)text_format(key, sizeof key, "race-%llu", (unsigned long long)beat);
    worker_put(worker, key, BYTES, CATENA_IF_ABSENT);
    worker_get(worker, key);
}

const struct workload work_races = {
    .name = "race",
    .what = "create only: many create the same key at once, one may win",
    .workers = WORKERS,
    .step = step,
};
