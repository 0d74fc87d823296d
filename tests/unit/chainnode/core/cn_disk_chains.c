/* Which chains a disk has, and which of them nobody needs from it any more. */
#include "chainnode/core/format/disk_chains.h"

#include "tests/scenario/chain/lib/chain_world.h"
#include "tests/unit/base/suite.h"

static struct world *two_chains(void)
{
    struct world *world = world_new(3, 3);
    world_row_push(world, 0, "12", 0);
    world_row_push(world, 2, "123", 0);
    world_run(world);
    world_put(world, 0, "a", "x");
    world_put(world, 2, "a", "x");
    world_run(world);
    world_advance(world, 1000000);
    return world;
}

START_TEST(chains_on_disk_are_found_in_order)
{
    struct world *world = two_chains();
    uint32_t chain = 0;
    uint32_t count = 0;
    bool is_found = false;
    const struct kv *kv = &world->nodes[1].kv;
    ck_assert_int_eq(cn_disk_chain_next(kv, 0, &chain, &is_found), ERR_OK);
    ck_assert(is_found && chain == 0);
    ck_assert_int_eq(cn_disk_chain_next(kv, 1, &chain, &is_found), ERR_OK);
    ck_assert(is_found && chain == 2);
    ck_assert_int_eq(cn_disk_chain_next(kv, 3, &chain, &is_found), ERR_OK);
    ck_assert(!is_found);
    ck_assert_int_eq(cn_disk_chains_count(kv, &count), ERR_OK);
    ck_assert_uint_eq(count, 2);
    world_free(world);
}
END_TEST

START_TEST(a_copy_is_others_when_they_serve_without_it)
{
    struct world *world = two_chains();
    ck_assert(!world_view(world, 3, 2).is_others);
    world_row_push(world, 2, "12", 0); /* taken out */
    world_run(world);
    world_advance(world, 500000);
    ck_assert(world_view(world, 3, 2).is_others);
    ck_assert(!world_view(world, 2, 2).is_others);
    world_row_push(world, 2, "12", 3); /* and copied to */
    world_run(world);
    ck_assert(world_view(world, 3, 2).is_others);
    world->are_leases_off = true; /* what it knows may be old */
    world_advance(world, 5000000);
    ck_assert(!world_view(world, 3, 2).is_others);
    world_free(world);
}
END_TEST

/* The row names an earlier life of this node: the chain may wait for its disk (R33). */
START_TEST(after_a_restart_a_copy_is_not_others)
{
    struct world *world = two_chains();
    world_crash(world, 3, SIZE_MAX);
    world_restart(world, 3);
    world_advance(world, 1000000);
    ck_assert_int_eq(world_view(world, 3, 2).role, CN_ROLE_NONE);
    ck_assert(!world_view(world, 3, 2).is_others);
    world_free(world);
}
END_TEST

SUITE_MAIN("cn_disk_chains", chains_on_disk_are_found_in_order,
           a_copy_is_others_when_they_serve_without_it, after_a_restart_a_copy_is_not_others)
