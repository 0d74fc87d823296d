#include "chainnode/core/types/changes.h"

#include <string.h>

#include "base/contract.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/types/ranges.h"

/* One change; its key follows. */
struct change {
    uint64_t lsn;
    struct content_sum delta;
    uint32_t family;
    uint32_t length;
};

static size_t size_of(size_t key)
{
    return sizeof(struct change) + ((key + 7) & ~(size_t)7);
}

void cn_changes_add(struct cn_changes *changes, uint64_t lsn, unsigned family, struct slice key,
                    const struct content_sum *delta)
{
    size_t size = size_of(key.length);
    changes->is_full = changes->is_full || changes->used + size > CN_CHANGES_BYTES_MAX;
    if (changes->is_full) {
        content_sum_add(&changes->more[family == CN_FAMILY_MULTI], delta);
        return;
    }
    if (changes->used + size > changes->capacity) {
        changes->capacity = changes->capacity == 0 ? 4096 : changes->capacity * 2;
        changes->bytes = mem_realloc(changes->bytes, changes->capacity);
    }
    struct change change = {
        .lsn = lsn, .delta = *delta, .family = family, .length = (uint32_t)key.length};
    memcpy(changes->bytes + changes->used, &change, sizeof change);
    memcpy(changes->bytes + changes->used + sizeof change, key.data, key.length);
    changes->used += size;
    changes->last_lsn = lsn;
}

bool cn_changes_apply(const struct cn_changes *changes, uint64_t lsn, struct cn_ranges *ranges)
{
    static const unsigned families[] = {CN_FAMILY_OBJECTS, CN_FAMILY_MULTI};
    if (changes->is_full && lsn >= changes->last_lsn)
        return false;
    for (unsigned i = 0; changes->is_full && i < ARRAY_COUNT(families); i++) {
        cn_ranges_join(ranges, families[i]);
        uint32_t at = cn_ranges_find(ranges, families[i], slice_of("\xff\xff\xff\xff\xff", 5));
        content_sum_add(&ranges->items[at].sum, &changes->more[i]);
    }
    for (size_t at = 0; at < changes->used;) {
        struct change change;
        memcpy(&change, changes->bytes + at, sizeof change);
        struct slice key = slice_of(changes->bytes + at + sizeof change, change.length);
        if (change.lsn > lsn)
            cn_ranges_add(ranges, change.family, key, &change.delta);
        at += size_of(change.length);
    }
    return true;
}

void cn_changes_release(struct cn_changes *changes)
{
    mem_free(changes->bytes);
    *changes = (struct cn_changes){0};
}
