/* Who waits for whom on one host: claim.c and range_lock.c. */
#include "base/prng.h"
#include "tests/unit/base/suite.h"
#include "tools/mount/rules/claim.h"
#include "tools/mount/rules/range_lock.h"

static bool enter(struct list_node *queue, struct claim *claim, const char *path, bool is_tree)
{
    *claim = (struct claim){.path_count = 1, .is_tree = is_tree};
    ck_assert(path_append(&claim->paths[0], slice_of_text(path)));
    list_append(queue, &claim->node);
    return claim->is_granted = claim_is_grantable(queue, claim);
}

START_TEST(rename_of_a_directory_waits_and_is_not_overtaken)
{
    struct list_node queue;
    struct claim write, rename, later, beside, above;
    list_init(&queue);
    ck_assert(enter(&queue, &write, "top/d/sub/f", false));
    ck_assert(!enter(&queue, &rename, "top/d", true));
    ck_assert(!enter(&queue, &later, "top/d/g", false));
    ck_assert(enter(&queue, &beside, "top/dd", false));
    ck_assert(enter(&queue, &above, "top", false));
    list_remove(&write.node);
    ck_assert(claim_is_grantable(&queue, &rename));
    ck_assert(!claim_is_grantable(&queue, &later));
}
END_TEST

START_TEST(renamed_waiter_yields_to_a_younger_holder)
{
    struct list_node queue;
    struct claim waiter, holder;
    list_init(&queue);
    (void)enter(&queue, &waiter, "old", false);
    ck_assert(enter(&queue, &holder, "new", false));
    waiter.paths[0] = holder.paths[0];
    ck_assert(!claim_is_grantable(&queue, &waiter));
    waiter.path_count = 0; /* unlinked */
    ck_assert(claim_is_grantable(&queue, &waiter));
    waiter.inode = holder.inode = 7;
    ck_assert(!claim_is_grantable(&queue, &waiter));
}
END_TEST

enum { OWNERS = 3, BYTES = 12 };

static bool is_in_the_way(enum range_kind held[OWNERS][BYTES], const struct range_lock *lock)
{
    for (uint64_t owner = 0; owner < OWNERS; owner++)
        for (uint64_t i = lock->first; i <= lock->last && owner != lock->owner; i++)
            if ((held[owner][i] == RANGE_EXCLUSIVE && lock->kind != RANGE_UNLOCKED) ||
                (held[owner][i] == RANGE_SHARED && lock->kind == RANGE_EXCLUSIVE))
                return true;
    return false;
}

START_TEST(ranges_are_as_a_table_of_bytes)
{
    enum range_kind held[2][OWNERS][BYTES] = {0};
    struct range_locks locks = {0};
    struct prng prng;
    prng_init(&prng, 1);
    for (int step = 0; step < 5000; step++) {
        struct range_lock lock = {0};
        lock.handle = lock.owner = prng_below(&prng, OWNERS);
        lock.is_flock = prng_below(&prng, 2) == 0;
        lock.kind = (enum range_kind)prng_below(&prng, 3);
        lock.first = prng_below(&prng, BYTES);
        lock.last = lock.first + prng_below(&prng, BYTES - lock.first);
        bool is_refused = is_in_the_way(held[lock.is_flock], &lock);
        ck_assert_int_eq(range_locks_conflict(&locks, &lock) != NULL, is_refused);
        if (is_refused)
            continue;
        range_locks_set(&locks, &lock);
        for (uint64_t i = lock.first; i <= lock.last; i++)
            held[lock.is_flock][lock.owner][i] = lock.kind;
    }
    for (uint64_t handle = 0; handle < OWNERS; handle++)
        range_locks_close(&locks, handle);
    ck_assert_ptr_null(locks.items);
}
END_TEST

SUITE_MAIN("mount_locks", rename_of_a_directory_waits_and_is_not_overtaken,
           renamed_waiter_yields_to_a_younger_holder, ranges_are_as_a_table_of_bytes)
