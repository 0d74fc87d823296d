#include "chainnode/io/coding/scrub_fragments.h"

#include "chainnode/core/cn_core.h"

enum { STEP_BYTES = 262144, STEP_RECORDS = 512 };

/* The walk has failed after walk->last. Either the next value is at fault, or the keys are. */
static enum err pass_failure(struct fragment_walk *walk, const struct kv *kv,
                             const struct fragment_findings *findings, enum err failure)
{
    struct cn_fragment_name name;
    enum err err = cn_fragment_next(kv, &walk->last, &name);
    if (err != ERR_OK)
        return err;
    walk->last = name;
    findings->corrupt(findings->context, &name, failure);
    return ERR_OK;
}

enum err scrub_fragments_step(struct fragment_walk *walk, const struct kv *kv,
                              const struct fragment_findings *findings, uint64_t *cost)
{
    struct cn_fragment_key from = cn_fragment_key_end(CN_FRAGMENTS, &walk->last, CN_SCOPE_STRIPE);
    struct kv_scan scan =
        kv_scan_begin(kv, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&from), slice_of(NULL, 0));
    uint64_t cost_max = *cost + STEP_BYTES;
    unsigned count = 0;
    for (; count < STEP_RECORDS && *cost < cost_max && kv_scan_next(&scan); count++) {
        walk->last = cn_fragment_name_of(scan.key);
        *cost += scan.key.length + scan.value.length;
        if (kv_scan_length(&scan) == scan.value.length &&
            !cn_fragment_is_intact(scan.value, &walk->last))
            findings->corrupt(findings->context, &walk->last, ERR_CORRUPT);
    }
    enum err err = kv_scan_end(&scan);
    if (count > 0)
        return ERR_OK; /* the next step meets the error first */
    if (err == ERR_CORRUPT || err == ERR_IO) {
        *cost += STEP_BYTES; /* so findings come no faster than they can be repaired */
        err = pass_failure(walk, kv, findings, err);
        if (err == ERR_OK)
            return ERR_OK;
    }
    if (err != ERR_OK && err != ERR_CORRUPT)
        return err;
    walk->is_done = true;
    findings->ended(findings->context, err);
    return ERR_OK;
}
