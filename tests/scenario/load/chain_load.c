/* Slow is not dead (R117, R118): when a replica complains of a neighbour, and what yields. */
#include <string.h>

#include "tests/scenario/chain/lib/chain_assert.h"
#include "tests/unit/base/suite.h"

enum { STEP_US = 50000, SECOND = 1000000, CHAINS = WORLD_CHAINS };

static const struct cn_link nothing = {UINT64_MAX, UINT64_MAX, UINT64_MAX};
static const struct cn_link heard = {0, UINT64_MAX, UINT64_MAX};
static const struct cn_link moving = {0, 0, UINT64_MAX};

static void tell(struct world *world, uint32_t node, uint32_t peer, const struct cn_link *link)
{
    world_event(world, node, &(struct cn_event){.kind = CN_EVENT_LINK, .node = peer, .link = link});
}

/* No message of a put gets from node 1 to node 2 or back, while node 1 sees those signs. */
static struct world *stalled(void)
{
    struct world *world = world_new(2, 1);
    world_row_push(world, 0, "12", 0);
    world_advance(world, SECOND);
    world->is_link_cut[1][2] = world->is_link_cut[2][1] = true;
    world_put(world, 0, "key", "value");
    return world;
}

static uint64_t complains_after_us(struct world *world, uint32_t node, const struct cn_link *link,
                                   uint64_t most_us)
{
    uint64_t passed_us = 0;
    for (; world->nodes[node].links_reported == 0 && passed_us < most_us; passed_us += STEP_US) {
        tell(world, node, 3 - node, link);
        world_advance(world, STEP_US);
    }
    return passed_us;
}

START_TEST(a_neighbour_that_is_not_heard_is_reported_soon)
{
    struct world *world = stalled();
    ck_assert_uint_le(complains_after_us(world, 1, &nothing, SECOND), 600000);
    world_free(world);
}
END_TEST

START_TEST(a_neighbour_that_is_heard_gets_seconds)
{
    struct world *world = stalled();
    uint64_t waited_us = complains_after_us(world, 1, &heard, 10ULL * SECOND);
    ck_assert(waited_us >= 3ULL * SECOND && waited_us <= 5ULL * SECOND);
    world_free(world);
}
END_TEST

START_TEST(a_queue_that_moves_is_waited_for_until_it_stops)
{
    struct world *world = stalled();
    ck_assert_uint_eq(complains_after_us(world, 1, &moving, 30ULL * SECOND), 30ULL * SECOND);
    ck_assert_uint_le(complains_after_us(world, 1, &nothing, SECOND), 600000);
    world_free(world);
}
END_TEST

START_TEST(no_queue_excuses_a_chain_for_ever)
{
    struct world *world = stalled();
    ck_assert_uint_le(complains_after_us(world, 1, &moving, 200ULL * SECOND), 121ULL * SECOND);
    world_free(world);
}
END_TEST

static bool lose_marks(struct world *world, const struct world_message *message, void *context)
{
    (void)world;
    (void)context;
    return message->message.type != WIRE_MARK;
}

START_TEST(a_predecessor_whose_bytes_arrive_is_not_reported)
{
    struct world *world = world_new(2, 1);
    world_row_push(world, 0, "12", 0);
    world_advance(world, SECOND);
    world->filter = lose_marks;
    world_put(world, 0, "key", "value");
    ck_assert_uint_eq(complains_after_us(world, 2, &heard, 10ULL * SECOND), 10ULL * SECOND);
    ck_assert_uint_le(complains_after_us(world, 2, &nothing, SECOND), 600000);
    world_free(world);
}
END_TEST

static bool count_lost_forwards(struct world *world, const struct world_message *message,
                                void *context)
{
    (void)world;
    *(unsigned *)context += message->message.type == WIRE_FORWARD;
    return message->message.type != WIRE_FORWARD;
}

/* The entry never arrives, as if it were queued, and each STABLE message makes node 2 ask for it.
 */
static unsigned copies_sent(const struct cn_link *link)
{
    unsigned copies = 0;
    struct world *world = world_new(2, 1);
    world_row_push(world, 0, "12", 0);
    world_advance(world, SECOND);
    world->filter = count_lost_forwards;
    world->filter_context = &copies;
    uint64_t request = world_put(world, 0, "key", "value");
    for (unsigned i = 0; i < 2 * SECOND / STEP_US; i++) {
        tell(world, 1, 2, link);
        world_advance(world, STEP_US);
    }
    world->filter = NULL;
    world_advance(world, 2ULL * SECOND);
    ck_assert_ptr_nonnull(world_reply(world, request));
    world_free(world);
    return copies;
}

START_TEST(an_entry_is_not_added_to_a_long_queue_again_and_again)
{
    ck_assert_uint_gt(copies_sent(&heard), 10);
    ck_assert_uint_eq(copies_sent(&moving), 2);
}
END_TEST

static bool keep_beat(struct world *world, uint32_t node, const struct wire_heartbeat *beat,
                      void *context)
{
    (void)world;
    struct wire_heartbeat *kept = context;
    if (node == 1) {
        kept->is_loaded = beat->is_loaded;
        kept->heard_count = beat->heard_count;
        kept->node = beat->heard_count > 0 ? beat->heard[0].node : 0;
    }
    return false;
}

START_TEST(heartbeats_name_who_is_heard_and_report_load)
{
    struct wire_heartbeat kept = {0};
    struct world *world = world_new(3, 1);
    world_row_push(world, 0, "123", 0);
    world->on_beat = keep_beat;
    world->on_beat_context = &kept;
    world_advance(world, SECOND);
    tell(world, 1, 3, &heard);
    tell(world, 1, 0, &moving);
    world_advance(world, 200000);
    ck_assert(kept.is_loaded && kept.heard_count == 1 && kept.node == 3);
    world_advance(world, SECOND);
    ck_assert(!kept.is_loaded && kept.heard_count == 0);
    world_free(world);
}
END_TEST

static bool count_ranges(struct world *world, const struct world_message *message, void *context)
{
    if (message->message.type == WIRE_SYNC_ITEMS) {
        world->nodes[2].are_stores_held = true;
        *(uint64_t *)context += buf_slice(message->message.payload).length;
    }
    return true;
}

/* What the resyncs of all chains send before the joiner has acknowledged anything. */
static uint64_t resync_bytes_in_flight(const struct cn_link *link)
{
    static char value[60001];
    char key[16];
    uint64_t bytes = 0;
    struct world *world = world_new(2, CHAINS);
    memset(value, 'v', sizeof value - 1);
    for (uint32_t chain = 0; chain < CHAINS; chain++) {
        world_row_push(world, chain, "1", 0);
        for (unsigned i = 0; i < 10; i++) {
            world_run(world);
            world_put(world, chain, text_format(key, sizeof key, "key-%u", i), value);
        }
    }
    world_advance(world, 300000);
    world_get(world, 1, "key-1");
    world_advance(world, 100000);
    tell(world, 1, 0, link);
    world->filter = count_ranges;
    world->filter_context = &bytes;
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        world_row_push(world, chain, "1", 2);
    world_advance(world, 500000);
    world->filter = NULL;
    world->nodes[2].are_stores_held = false;
    for (unsigned i = 0; i < 2 * SECOND / STEP_US; i++) {
        tell(world, 1, 0, link);
        world_advance(world, STEP_US);
    }
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        ck_assert(world->rows[chain].is_synced && world_same_rows(world, chain, 1, 2));
    world_free(world);
    return bytes;
}

START_TEST(resyncs_yield_to_clients_on_full_links_and_still_finish)
{
    ck_assert_uint_gt(resync_bytes_in_flight(&nothing), 4U << 20);
    ck_assert_uint_le(resync_bytes_in_flight(&moving), 2U << 20);
}
END_TEST

/* The first ranges take 300 ms, and the link is full meanwhile. */
START_TEST(a_resync_rests_after_a_slow_range_while_there_are_clients)
{
    static char value[60001];
    char key[16];
    uint64_t bytes = 0;
    struct world *world = world_new(2, 1);
    memset(value, 'v', sizeof value - 1);
    world_row_push(world, 0, "1", 0);
    for (unsigned i = 0; i < 40; i++) {
        world_run(world);
        world_put(world, 0, text_format(key, sizeof key, "key-%u", i), value);
    }
    world_advance(world, 300000);
    world->filter = count_ranges;
    world->filter_context = &bytes;
    world_row_push(world, 0, "1", 2);
    world_advance(world, 300000);
    tell(world, 1, 0, &moving);
    world->filter = NULL;
    world->nodes[2].are_stores_held = false;
    world_advance(world, 300000);
    ck_assert(bytes > 0 && !world->rows[0].is_synced);
    world_advance(world, SECOND);
    ck_assert(world->rows[0].is_synced);
    world_free(world);
}
END_TEST

/* How many chunks node 1 admits while nothing commits; they then commit after `wait_us`. */
static unsigned admitted_of(struct world *world, unsigned most, uint64_t upload, uint64_t wait_us)
{
    static char chunk[BOUND_CHUNK_BYTES + 1];
    unsigned count = 0;
    memset(chunk, 'c', BOUND_CHUNK_BYTES);
    world->nodes[2].are_stores_held = true;
    for (; count < most; count++) {
        uint64_t request = world_stage(world, 0, "key", upload, count, chunk);
        world_run(world);
        const struct wire_message *reply = world_reply(world, request);
        if (reply != NULL) {
            ck_assert(reply->type == WIRE_REFUSED && reply->u.refused.err == ERR_BUSY);
            break;
        }
    }
    world_advance(world, wait_us);
    world->nodes[2].are_stores_held = false;
    world_advance(world, 200000);
    return count;
}

START_TEST(a_head_admits_what_commits_in_time)
{
    struct world *world = world_new(2, 1);
    world_row_push(world, 0, "12", 0);
    world_advance(world, SECOND);
    ck_assert_uint_eq(admitted_of(world, 12, 1, 10ULL * SECOND), 12);
    unsigned slow = admitted_of(world, 12, 2, 0);
    ck_assert(slow >= 4 && slow <= 6);
    ck_assert_uint_gt(admitted_of(world, 12, 3, 0), slow + 3);
    world_free(world);
}
END_TEST

START_TEST(a_chain_with_a_slow_disk_admits_a_whole_window_and_more)
{
    struct world *world = world_new(2, 1);
    world_row_push(world, 0, "12", 0);
    world_advance(world, SECOND);
    ck_assert_uint_eq(admitted_of(world, 60, 1, 0),
                      15); /* an entry is a little larger than its chunk */
    world->nodes[2].disk_wait_us = 300000;
    ck_assert_uint_eq(admitted_of(world, 1, 2, 0), 1);
    ck_assert_uint_eq(admitted_of(world, 60, 3, 0), 47);
    world_free(world);
}
END_TEST

static uint32_t reported_disk_wait_us(struct world *world, uint64_t upload)
{
    uint64_t request = world_stage(world, 0, "key", upload, 0, "chunk");
    world_run(world);
    const struct wire_message *reply = world_reply(world, request);
    ck_assert(reply != NULL && reply->type == WIRE_UPDATED);
    return reply->u.updated.disk_wait_us;
}

START_TEST(a_client_learns_the_wait_for_the_slowest_disk_of_the_chain)
{
    struct world *world = world_new(3, 1);
    world_row_push(world, 0, "123", 0);
    world_advance(world, SECOND);
    for (uint32_t slow = 1; slow <= 3; slow++) {
        for (uint32_t node = 1; node <= 3; node++)
            world->nodes[node].disk_wait_us = node == slow ? 300000 - slow : 2000;
        ck_assert_uint_eq(reported_disk_wait_us(world, slow), 300000 - slow);
    }
    world_row_push(world, 0, "12", 0);
    world_advance(world, SECOND);
    ck_assert_uint_eq(reported_disk_wait_us(world, 4), 2000);
    world_free(world);
}
END_TEST

/* The commit, counted from the running one, that stores the third of three writes. */
static unsigned commit_of_third_write(uint32_t disk_wait_us)
{
    struct world *world = world_new(1, 1);
    world->nodes[1].disk_wait_us = disk_wait_us;
    world_row_push(world, 0, "1", 0);
    world_advance(world, SECOND);
    world->nodes[1].are_stores_held = true;
    uint64_t request = 0;
    for (unsigned i = 0; i < 3; i++) {
        request = world_put(world, 0, "key", "value");
        world_run(world);
    }
    unsigned commits = 0;
    for (; world_reply(world, request) == NULL; commits++) {
        world_complete_store(world, 1);
        world_run(world);
    }
    world_free(world);
    return commits;
}

START_TEST(a_slow_disk_stores_all_that_waits_in_its_next_commit)
{
    ck_assert_uint_eq(commit_of_third_write(300000), 2);
    ck_assert_uint_eq(commit_of_third_write(2000), 3);
}
END_TEST

START_TEST(chunks_reach_a_slow_disk_while_its_commit_is_open)
{
    struct world *world = world_new(1, 1);
    world->nodes[1].disk_wait_us = 300000;
    world_row_push(world, 0, "1", 0);
    world_advance(world, SECOND);
    world->nodes[1].are_stores_held = true;
    for (uint32_t i = 0; i < 5; i++) {
        world_stage(world, 0, "key", 1, i, "chunk");
        world_run(world);
        ck_assert_uint_eq(world->nodes[1].tokens_count, i + 1);
    }
    world_free(world);
}
END_TEST

SUITE_MAIN("chain_load", a_chain_with_a_slow_disk_admits_a_whole_window_and_more,
           chunks_reach_a_slow_disk_while_its_commit_is_open,
           a_slow_disk_stores_all_that_waits_in_its_next_commit,
           a_client_learns_the_wait_for_the_slowest_disk_of_the_chain,
           a_neighbour_that_is_not_heard_is_reported_soon, a_neighbour_that_is_heard_gets_seconds,
           a_queue_that_moves_is_waited_for_until_it_stops,
           a_resync_rests_after_a_slow_range_while_there_are_clients,
           no_queue_excuses_a_chain_for_ever, a_predecessor_whose_bytes_arrive_is_not_reported,
           an_entry_is_not_added_to_a_long_queue_again_and_again,
           a_head_admits_what_commits_in_time, heartbeats_name_who_is_heard_and_report_load,
           resyncs_yield_to_clients_on_full_links_and_still_finish)
