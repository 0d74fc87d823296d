#include "chainnode/core/integrity/record_match.h"

#include "base/buf.h"
#include "base/map.h"

/* Finds sums by their low half, which is a hash already. */
struct index {
    struct map places; /* sum.low -> place + 1 */
    const struct content_sum *sums;
};

static void index_init(struct index *index, const struct content_sum *sums, uint32_t count)
{
    index->sums = sums;
    map_init(&index->places);
    for (uint32_t i = 0; i < count; i++)
        (void)map_put(&index->places, sums[i].low, (void *)((uintptr_t)i + 1));
}

static bool index_find(const struct index *index, const struct content_sum *sum,
                       uint32_t *ret_place)
{
    uintptr_t place = (uintptr_t)map_get(&index->places, sum->low);
    *ret_place = (uint32_t)(place - 1);
    return place != 0 && content_sum_equal(&index->sums[place - 1], sum);
}

static void choose_run(bool *is_chosen, uint32_t count, uint32_t first, uint32_t end)
{
    for (uint32_t i = 0; i < count; i++)
        is_chosen[i] = i >= first && i < end;
}

/* `totals[i]` is the sum of the first i changes. */
static bool match_run(const struct content_sum *totals, uint32_t count,
                      const struct content_sum *deficit, bool *is_chosen)
{
    struct index index;
    index_init(&index, totals, count + 1);
    bool is_found = false;
    for (uint32_t first = 0; first < count && !is_found; first++) {
        struct content_sum wanted = totals[first];
        uint32_t end;
        content_sum_add(&wanted, deficit);
        is_found = index_find(&index, &wanted, &end) && end > first;
        if (is_found)
            choose_run(is_chosen, count, first, end);
    }
    map_release(&index.places);
    return is_found;
}

/* `surplus` is what all changes together have too much. */
static bool match_all_but_two(const struct content_sum *changes, uint32_t count,
                              const struct content_sum *surplus, bool *is_chosen)
{
    struct index index;
    index_init(&index, changes, count);
    bool is_found = false;
    for (uint32_t one = 0; one < count && !is_found; one++) {
        struct content_sum rest = *surplus;
        uint32_t other = one;
        content_sum_subtract(&rest, &changes[one]);
        is_found = content_sum_equal(&rest, &(struct content_sum){0}) ||
                   (index_find(&index, &rest, &other) && other != one);
        if (is_found) {
            choose_run(is_chosen, count, 0, count);
            is_chosen[one] = is_chosen[other] = false;
        }
    }
    map_release(&index.places);
    return is_found;
}

bool cn_record_match(const struct content_sum *changes, uint32_t count,
                     const struct content_sum *deficit, bool *is_chosen)
{
    struct content_sum *totals = mem_calloc((size_t)count + 1, sizeof *totals);
    for (uint32_t i = 0; i < count; i++) {
        totals[i + 1] = totals[i];
        content_sum_add(&totals[i + 1], &changes[i]);
    }
    struct content_sum surplus = totals[count];
    content_sum_subtract(&surplus, deficit);
    bool is_found = match_run(totals, count, deficit, is_chosen) ||
                    match_all_but_two(changes, count, &surplus, is_chosen);
    mem_free(totals);
    return is_found;
}
