#include "chainnode/core/state/absence.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "chainnode/core/types/spaces.h"

enum { COUNTERS = 16384 };

static uint64_t *counter_of(const struct cn_core *core, uint64_t bucket, struct slice key)
{
    return &core->txns.deletions[hash_bytes(key, bucket) % COUNTERS];
}

uint64_t cn_absence_of(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                       struct slice key)
{
    if (core->txns.deletions == NULL)
        core->txns.deletions = mem_calloc(COUNTERS, sizeof *core->txns.deletions);
    uint8_t facts[24];
    bytes_put_u32(facts, core->options.node);
    bytes_put_u32(facts + 4, chain->id);
    bytes_put_u64(facts + 8, chain->epoch);
    bytes_put_u64(facts + 16, *counter_of(core, bucket, key));
    return checksum_bytes(slice_of(facts, sizeof facts)) | 1;
}

void cn_absence_committed(struct cn_core *core, const struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    if (entry->refs.value == NULL && cn_update_has(update, CN_CHANGES_KEY) &&
        cn_space_of(update->bucket) == CN_SPACE_OBJECTS && !PLANTED(R84_DELETION_NOT_COUNTED))
        ++*counter_of(core, update->bucket, update->key);
}
