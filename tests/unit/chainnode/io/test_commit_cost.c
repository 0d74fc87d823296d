/* Disks with a fixed cost and a rate: how long the node lets a chunk wait for them (R194). */
#include "chainnode/io/load/commit_cost.h"

#include "tests/unit/base/suite.h"

enum { MIB = 1 << 20, MS = 1000, PENDING = 64 * MIB };

struct disk {
    uint64_t fixed_us;
    uint64_t bytes_per_us;
};

static const struct disk hard_disk = {.fixed_us = 30ULL * MS, .bytes_per_us = 180};

static void commit(struct commit_cost *cost, struct disk disk, unsigned times, uint64_t mebibytes)
{
    for (unsigned i = 0; i < times; i++)
        commit_cost_note(cost, mebibytes * MIB,
                         disk.fixed_us + (mebibytes * MIB / disk.bytes_per_us));
}

/* After some small commits, and then a long load of that size. */
static uint32_t wait_under_load_us(struct disk disk, uint64_t mebibytes, uint64_t pending_bytes)
{
    struct commit_cost cost = {0};
    commit(&cost, disk, 4, 1);
    commit(&cost, disk, 1000, mebibytes);
    return commit_cost_wait_us(&cost, pending_bytes);
}

START_TEST(a_chunk_may_wait_for_two_commits)
{
    const uint64_t two_us = 2 * (hard_disk.fixed_us + (4ULL * MIB / hard_disk.bytes_per_us));
    ck_assert_uint_gt(wait_under_load_us(hard_disk, 4, PENDING), two_us);
    ck_assert_uint_le(wait_under_load_us(hard_disk, 4, PENDING), 2 * two_us);
}
END_TEST

START_TEST(large_commits_do_not_justify_larger_ones_for_ever)
{
    ck_assert_uint_eq((wait_under_load_us(hard_disk, 60, 100ULL * PENDING) + (MS / 2)) / MS, 300);
    const struct disk dying = {.fixed_us = 900ULL * MS, .bytes_per_us = 10};
    ck_assert_uint_eq(wait_under_load_us(dying, 8, PENDING), COMMIT_COST_WAIT_US_MAX);
}
END_TEST

START_TEST(a_disk_whose_syncs_are_free_gets_no_queue_however_slow_it_is)
{
    ck_assert_uint_lt(wait_under_load_us((struct disk){500, 1000}, 16, PENDING), 10ULL * MS);
    ck_assert_uint_lt(wait_under_load_us((struct disk){500, 30}, 4, PENDING), 10ULL * MS);
}
END_TEST

/* Otherwise the heads would refuse writes, small ones too. */
START_TEST(what_waits_fits_into_half_of_the_memory_for_pending_entries)
{
    const uint64_t commit_us = hard_disk.fixed_us + (4ULL * MIB / hard_disk.bytes_per_us);
    ck_assert_uint_le(wait_under_load_us(hard_disk, 4, 16ULL * MIB), 2 * commit_us);
}
END_TEST

START_TEST(a_stall_is_no_fixed_cost)
{
    const struct disk fast = {.fixed_us = 500, .bytes_per_us = 1000};
    struct commit_cost cost = {0};
    commit_cost_note(&cost, MIB, 200ULL * MS);
    ck_assert_uint_eq(commit_cost_wait_us(&cost, PENDING), 0);
    commit(&cost, fast, 3, 1);
    commit_cost_note(&cost, MIB, 200ULL * MS);
    ck_assert_uint_lt(commit_cost_wait_us(&cost, PENDING), 20ULL * MS);
}
END_TEST

SUITE_MAIN("commit_cost", a_chunk_may_wait_for_two_commits,
           large_commits_do_not_justify_larger_ones_for_ever,
           a_disk_whose_syncs_are_free_gets_no_queue_however_slow_it_is,
           what_waits_fits_into_half_of_the_memory_for_pending_entries, a_stall_is_no_fixed_cost)
