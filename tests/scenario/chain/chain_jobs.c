/* A node reports each background job while it runs, with a position that grows only by work. */
#include <string.h>

#include "tests/scenario/chain/lib/fixture.h"

/* What the heartbeats of one node have said about one kind of job. */
struct reports {
    bool is_running; /* in the latest heartbeat */
    struct wire_job latest;
    uint32_t advances;
};

static struct reports reports[WORLD_NODES + 1][WIRE_JOB_CLEANUP + 1];

static bool take_jobs(struct world *of, uint32_t node, const struct wire_heartbeat *beat,
                      void *context)
{
    (void)of;
    (void)context;
    for (unsigned kind = 0; kind <= WIRE_JOB_CLEANUP; kind++)
        reports[node][kind].is_running = false;
    for (uint32_t i = 0; i < beat->jobs_count; i++) {
        struct reports *seen = &reports[node][beat->jobs[i].kind];
        seen->advances += beat->jobs[i].position > seen->latest.position ? 1 : 0;
        seen->latest = beat->jobs[i];
        seen->is_running = true;
    }
    return false;
}

static void set_up(void)
{
    char key[16];
    memset(reports, 0, sizeof reports);
    world->on_beat = take_jobs;
    for (unsigned i = 0; i < 1000; i++) {
        world_put(world, 0, text_format(key, sizeof key, "key-%u", i), "value");
        world_run(world);
    }
    world_forget_replies(world);
}

/* While the node's disk stores nothing, the job is reported and stands still. */
static void expect_standstill(uint32_t node, enum wire_job_kind kind)
{
    world_advance(world, 500000);
    struct reports before = reports[node][kind];
    world_advance(world, 500000);
    ck_assert(reports[node][kind].is_running);
    ck_assert_uint_eq(reports[node][kind].advances, before.advances);
}

static void release_stores(uint32_t node)
{
    world->nodes[node].are_stores_held = false;
    world_advance(world, 1000000);
}

START_TEST(a_resync_waits_for_its_verification_and_then_advances)
{
    const struct reports *source = &reports[2][WIRE_JOB_RESYNC];
    world->nodes[2].is_verifier_held = true;
    world_row_push(world, 0, "12", 3);
    expect_standstill(2, WIRE_JOB_RESYNC);
    ck_assert(source->latest.is_verifying);
    ck_assert_uint_eq(source->latest.epoch, world->rows[0].epoch);
    ck_assert(!reports[1][WIRE_JOB_RESYNC].is_running);
    world->nodes[2].is_verifier_held = false;
    world_advance(world, 1000000);
    ck_assert(!source->latest.is_verifying);
    ck_assert_uint_gt(source->advances, 0);
    reconfigure("123");
    ck_assert(!source->is_running);
}
END_TEST

START_TEST(a_split_advances_with_each_batch)
{
    const struct reports *split = &reports[1][WIRE_JOB_SPLIT];
    world->nodes[1].are_stores_held = true;
    (void)world_prepare(world);
    expect_standstill(1, WIRE_JOB_SPLIT);
    uint64_t position = split->latest.position;
    release_stores(1);
    ck_assert(world_is_prepared(world));
    ck_assert_uint_gt(split->latest.position, position);
}
END_TEST

START_TEST(a_cleanup_is_reported_until_the_replica_is_gone)
{
    reconfigure("1");
    ck_assert(!reports[2][WIRE_JOB_CLEANUP].is_running); /* it has not been allowed yet */
    world->nodes[2].are_stores_held = true;
    world->gives_up_old = true;
    expect_standstill(2, WIRE_JOB_CLEANUP);
    release_stores(2);
    ck_assert(!reports[2][WIRE_JOB_CLEANUP].is_running);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_resync_waits_for_its_verification_and_then_advances,
                                  a_split_advances_with_each_batch,
                                  a_cleanup_is_reported_until_the_replica_is_gone};
    return fixture_run("chain_jobs", tests, ARRAY_COUNT(tests), set_up);
}
