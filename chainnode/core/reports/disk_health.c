#include "chainnode/core/reports/disk_health.h"

#include "chainnode/core/state/state.h"

/* A batch changes the average by an eighth; after a second without one there is none: what a disk
 * that hung once has to live down must not look like a slow one. */
enum { WEIGHT = 8, LATELY_US = 1000000 };

void cn_disk_stored(struct cn_core *core, const struct cn_store *store)
{
    if (!store->is_sync)
        return; /* it may be in memory only, and shows nothing */
    uint64_t took_us = core->now_us - store->since_us;
    bool is_first = CN_BATCHES(core)->disk_done_us == 0 ||
                    store->since_us >= CN_BATCHES(core)->disk_done_us + LATELY_US;
    CN_BATCHES(core)->disk_batch_us =
        is_first ? took_us
                 : (CN_BATCHES(core)->disk_batch_us * (WEIGHT - 1) + took_us + WEIGHT - 1) / WEIGHT;
    CN_BATCHES(core)->disk_done_us = core->now_us;
}

void cn_disk_tell(const struct cn_core *core, struct wire_heartbeat *beat)
{
    if (CN_BATCHES(core)->stores_count > 0) {
        /* The time behind a batch that has ended since was no stall. */
        uint64_t since_us = CN_BATCHES(core)->stores[0].since_us;
        if (since_us < CN_BATCHES(core)->disk_done_us)
            since_us = CN_BATCHES(core)->disk_done_us;
        beat->disk_wait_ms = (core->now_us - since_us) / 1000;
    }
    if (CN_BATCHES(core)->disk_done_us == 0)
        return;
    uint64_t idle_us = core->now_us - CN_BATCHES(core)->disk_done_us;
    beat->disk_done_ms = idle_us / 1000 + 1; /* 0 says that nobody knows */
    beat->disk_us = idle_us < LATELY_US ? CN_BATCHES(core)->disk_batch_us : 0;
}

void cn_disk_prove(struct cn_core *core)
{
    if (CN_BATCHES(core)->stores_count > 0)
        return;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (!cn_is_serving(chain) || chain->is_halted)
            continue;
        chain->is_state_dirty = true; /* the same row again, and it is synced */
        cn_chain_touch(core, chain);
        return;
    }
}
