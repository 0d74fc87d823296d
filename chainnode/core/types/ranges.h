/* Inside the chain node's core: content sums of ranges of rows, which cover every summed family
 * from end to end. They can be made coarser at any time, because sums add up. */
#ifndef CATENA_CHAINNODE_CORE_RANGES_H
#define CATENA_CHAINNODE_CORE_RANGES_H

#include "chainnode/core/types/verified.h"

struct cn_ranges {
    struct cn_range_sum *items; /* ascending by family and key; keys are owned */
    uint32_t count;
    uint32_t capacity;
};

/* Empty, at `index`; `from` is copied. */
struct cn_range_sum *cn_ranges_insert(struct cn_ranges *ranges, uint32_t index, unsigned family,
                                      struct slice from);
/* Joins neighbours in pairs. */
void cn_ranges_halve(struct cn_ranges *ranges);
/* One range for the whole family. */
void cn_ranges_join(struct cn_ranges *ranges, unsigned family);
/* On top of the range that covers the key. */
void cn_ranges_add(struct cn_ranges *ranges, unsigned family, struct slice key,
                   const struct content_sum *delta);
/* The one that covers the key; ranges->count if all begin behind it. */
uint32_t cn_ranges_find(const struct cn_ranges *ranges, unsigned family, struct slice key);
void cn_ranges_copy(struct cn_ranges *ranges, const struct cn_range_sum *items, uint32_t count);
void cn_ranges_release(struct cn_ranges *ranges);

#endif
