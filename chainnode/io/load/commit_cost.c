#include "chainnode/io/load/commit_cost.h"

#include "base/bounds.h"
#include "base/generic/u64.h"

enum {
    SMALL_BYTES_MAX = 3 * BOUND_CHUNK_BYTES / 2,
    LARGE_BYTES_MIN = 2 * SMALL_BYTES_MAX,
    SAMPLES_MIN = 3,  /* of a class: a single commit may have created a file, or met a stall */
    FIXED_TIMES = 10, /* two commits, each of which transfers for four fifths of its time */
    MEBIBYTE = 1 << 20,
};

void commit_cost_note(struct commit_cost *cost, uint64_t bytes, uint64_t took_us)
{
    cost->previous_us = cost->last_us;
    cost->last_us = took_us;
    if (bytes > SMALL_BYTES_MAX && bytes < LARGE_BYTES_MIN)
        return;
    struct commit_samples *samples = bytes <= SMALL_BYTES_MAX ? &cost->small : &cost->large;
    samples->ring[samples->count++ % COMMIT_COST_SAMPLES] =
        (struct commit_sample){.bytes = bytes, .took_us = took_us};
}

/* Other work on the disk or the CPU only ever adds time, so the quickest commits count. */
static struct commit_sample quickest(const struct commit_samples *samples)
{
    struct commit_sample best = samples->ring[0];
    for (uint64_t i = 1; i < u64_min(samples->count, COMMIT_COST_SAMPLES); i++)
        if (samples->ring[i].took_us < best.took_us)
            best = samples->ring[i];
    return best;
}

/* What one more mebibyte adds to a commit. */
static uint64_t mebibyte_us(const struct commit_samples *large, struct commit_sample small)
{
    uint64_t least_us = UINT64_MAX;
    for (uint64_t i = 0; i < u64_min(large->count, COMMIT_COST_SAMPLES); i++) {
        const struct commit_sample *sample = &large->ring[i];
        uint64_t more_us = sample->took_us - u64_min(small.took_us, sample->took_us);
        least_us = u64_min(least_us, more_us * MEBIBYTE / (sample->bytes - small.bytes));
    }
    return least_us;
}

/* Until there are large commits, all of a small one counts as fixed. That lets the clients' windows
 * grow until there are some. */
static uint64_t longest_wait_us(const struct commit_cost *cost, uint64_t pending_bytes)
{
    if (cost->small.count < SAMPLES_MIN)
        return 0;
    struct commit_sample small = quickest(&cost->small);
    if (cost->large.count < SAMPLES_MIN)
        return FIXED_TIMES * small.took_us;
    uint64_t each_us = mebibyte_us(&cost->large, small);
    uint64_t fixed_us = small.took_us - u64_min(each_us * small.bytes / MEBIBYTE, small.took_us);
    return u64_min(FIXED_TIMES * fixed_us,
                   (2 * fixed_us) + (pending_bytes / 2 / MEBIBYTE * each_us));
}

uint32_t commit_cost_wait_us(const struct commit_cost *cost, uint64_t pending_bytes)
{
    uint64_t wait_us = u64_min(2 * (cost->last_us + cost->previous_us), COMMIT_COST_WAIT_US_MAX);
    return (uint32_t)u64_min(wait_us, longest_wait_us(cost, pending_bytes));
}
