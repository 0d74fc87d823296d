/* The range sums of a large or busy replica become coarser, and still add up. */
#include "chainnode/core/types/changes.h"
#include "chainnode/core/types/cn_rows.h"
#include "tests/unit/base/suite.h"

/* In each family: ranges from "", "b" and "d", with 1, 2 and 4 rows. */
static struct cn_ranges three_in_each_family(void)
{
    static const unsigned families[] = {CN_FAMILY_OBJECTS, CN_FAMILY_CHUNKS, CN_FAMILY_MULTI};
    static const char *const bounds[] = {"", "b", "d"};
    struct cn_ranges ranges = {0};
    for (unsigned i = 0; i < 9; i++)
        cn_ranges_insert(&ranges, i, families[i / 3], slice_of_text(bounds[i % 3]))->sum.rows =
            1U << (i % 3);
    return ranges;
}

static uint64_t rows_around(const struct cn_ranges *ranges, unsigned family, const char *key)
{
    uint32_t at = cn_ranges_find(ranges, family, slice_of_text(key));
    ck_assert(at < ranges->count && ranges->items[at].family == family);
    return ranges->items[at].sum.rows;
}

START_TEST(halving_joins_neighbours_only_within_a_family)
{
    struct cn_ranges ranges = three_in_each_family();
    cn_ranges_halve(&ranges);
    ck_assert_uint_eq(ranges.count, 6);
    ck_assert_uint_eq(rows_around(&ranges, CN_FAMILY_OBJECTS, "c"), 1 + 2);
    ck_assert_uint_eq(rows_around(&ranges, CN_FAMILY_OBJECTS, "d"), 4);
    ck_assert_uint_eq(rows_around(&ranges, CN_FAMILY_CHUNKS, "a"), 1 + 2);
    cn_ranges_release(&ranges);
}
END_TEST

START_TEST(changes_that_are_too_many_to_keep_still_count)
{
    static const uint8_t key[1000] = {'c'};
    const struct content_sum one = {.rows = 1};
    struct cn_ranges ranges = three_in_each_family();
    struct cn_changes changes = {0};
    uint64_t lsn = 0;
    while (!changes.is_full)
        cn_changes_add(&changes, ++lsn, CN_FAMILY_OBJECTS, slice_of(key, sizeof key), &one);
    cn_changes_add(&changes, lsn + 1, CN_FAMILY_MULTI, slice_of_text("a"), &one);
    ck_assert(!cn_changes_apply(&changes, lsn, &ranges)); /* the sum does not say what came later */
    ck_assert(cn_changes_apply(&changes, 10, &ranges));
    ck_assert_uint_eq(rows_around(&ranges, CN_FAMILY_OBJECTS, "a"), 7 + lsn - 10);
    ck_assert_uint_eq(rows_around(&ranges, CN_FAMILY_MULTI, "z"), 7 + 1);
    ck_assert_uint_eq(rows_around(&ranges, CN_FAMILY_CHUNKS, "c"), 2);
    cn_changes_release(&changes);
    cn_ranges_release(&ranges);
}
END_TEST

SUITE_MAIN("cn_ranges", halving_joins_neighbours_only_within_a_family,
           changes_that_are_too_many_to_keep_still_count)
