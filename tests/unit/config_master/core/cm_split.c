/* Chains are split while nodes come and go (R50). Nodes prepare at once here, unless told not to.
 */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/features.h"
#include "placement/placement.h"
#include "tests/unit/config_master/core/world.h"

enum { CHAINS = 4 };

static struct world world;

static void start(uint32_t features, uint32_t nodes, uint32_t chains)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = features},
    };
    world_init(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 1});
    world_start(&world, nodes, chains);
    ck_assert_uint_eq(cm_core_state(world.core)->features, features);
}

static void teardown(void)
{
    world_release(&world);
}

/* Of this round, so many chains can be split by now. */
static void prepare(uint32_t chains)
{
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].prepares = chains;
}

static enum err ask(enum wire_admin_op op, uint64_t a, const char *name)
{
    static uint64_t nonce = 1000;
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, op, a, 0, name, ++nonce);
    return world_reply_err(&world);
}

static void order_split(void)
{
    ck_assert_int_eq(ask(WIRE_ADMIN_CHAINS_SPLIT, 0, ""), ERR_OK);
}

static const struct wire_split *status(void)
{
    ck_assert_int_eq(ask(WIRE_ADMIN_STATUS, 0, ""), ERR_OK);
    return &world.last_reply.u.admin_reply.split;
}

static bool has_words(struct slice text, const char *words)
{
    return text.length > 0 && memmem(text.data, text.length, words, strlen(words)) != NULL;
}

static void expect_text(struct slice text, const char *words)
{
    ck_assert_msg(has_words(text, words), "%.*s", (int)text.length, (const char *)text.data);
}

static uint32_t chain_count(void)
{
    return cm_core_state(world.core)->chain_count;
}

/* All are there, and each new one has the members that its parent had when it was split. */
static void expect_split(uint32_t chains)
{
    char members[64];
    char parents[64];
    ck_assert_uint_eq(chain_count(), chains);
    ck_assert_uint_eq(status()->wanted, 0);
    for (uint32_t i = 0; i < chains; i++) {
        ck_assert(!world_row(&world, i)->frozen);
        ck_assert_uint_eq(world_row(&world, i)->joiner.node, 0);
        ck_assert_str_eq(world_members(&world, i, members, sizeof members),
                         world_members(&world, i % CHAINS, parents, sizeof parents));
    }
}

START_TEST(each_chain_gives_half_of_its_keys_to_a_new_one)
{
    start(FEATURES_KNOWN, 5, CHAINS);
    uint64_t epochs[CHAINS];
    for (uint32_t i = 0; i < CHAINS; i++)
        epochs[i] = world_row(&world, i)->epoch;
    order_split();
    ck_assert_uint_eq(world.last_reply.u.admin_reply.value, 2 * CHAINS);
    world_run(&world, 2000000);
    expect_split(2 * CHAINS);
    for (uint32_t i = 0; i < CHAINS; i++) {
        ck_assert_uint_gt(world_row(&world, i)->epoch, epochs[i]);
        /* Versions never go back (S4). */
        ck_assert_uint_eq(world_row(&world, i + CHAINS)->epoch, world_row(&world, i)->epoch);
    }
    order_split();
    world_run(&world, 4000000);
    expect_split(4 * CHAINS);
    ck_assert_uint_eq(cm_core_state(world.core)->chains_founded, CHAINS);
}
END_TEST

START_TEST(a_map_says_how_often_each_chain_was_split)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    prepare(2);
    order_split();
    world_run(&world, 1000000);
    uint32_t chains = chain_count();
    ck_assert_uint_eq(chains, CHAINS + 2);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    struct wire_message watch = {.type = WIRE_WATCH};
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RECEIVE, .conn = conn, .message = &watch});
    const struct wire_config *config = &world.last_config.u.config;
    ck_assert_uint_eq(world.last_config_conn, conn);
    ck_assert_uint_eq(config->chain_count, chains);
    ck_assert_uint_eq(config->chains_founded, CHAINS);
    ck_assert_uint_eq(config->chains_wanted, 2 * CHAINS);
    ck_assert_uint_eq(config->rows_count, chains);
    for (uint32_t i = 0; i < chains; i++)
        ck_assert_uint_eq(config->rows[i].splits, i < chains - CHAINS || i >= CHAINS ? 1 : 0);
}
END_TEST

START_TEST(the_next_leader_goes_on)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    uint32_t done = (uint32_t)_i / 2;
    prepare(done);
    order_split();
    world_run(&world, 1000000);
    ck_assert_uint_eq(chain_count(), CHAINS + done);
    if (_i % 2 == 1) { /* the next one stays frozen behind it */
        world_node(&world, 2)->halves = 0;
        prepare(CHAINS);
        while (!world_row(&world, done)->frozen)
            world_run(&world, 10000);
        world_node(&world, 2)->halves = 1;
    }
    world_take_over(&world);
    ck_assert_uint_eq(chain_count(), CHAINS + done);
    prepare(CHAINS);
    world_become_leader(&world);
    world_run(&world, 5000000);
    expect_split(2 * CHAINS);
}
END_TEST

START_TEST(a_chain_that_waits_for_a_member_is_not_split)
{
    char members[64];
    start(FEATURES_KNOWN, 3, CHAINS);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->syncs = true;
    world_kill(&world, 2);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 300, "replace-after"), ERR_OK);
    world_run(&world, 3000000);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 2);
    order_split();
    world_run(&world, 3000000);
    ck_assert_uint_eq(chain_count(), CHAINS);
    expect_text(status()->text, "chain 0 waits for node 2, which is away");
    world_restart(&world, 2);
    world_run(&world, 8000000);
    ck_assert_uint_eq(chain_count(), 2 * CHAINS);
    ck_assert_uint_eq(strlen(world_members(&world, 2 * CHAINS - 1, members, sizeof members)), 5);
}
END_TEST

/* The node may have the only intact copy, and would lose it when it joins the other half. */
START_TEST(a_chain_with_lost_chunks_is_split_only_when_every_node_was_asked)
{
    start(FEATURES_KNOWN, 5, CHAINS);
    for (uint32_t id = 1; id <= 5; id++)
        world_node(&world, id)->syncs = true;
    uint32_t away = world_row(&world, 0)->members[1].node;
    world_kill(&world, away);
    world_node(&world, world_row(&world, 0)->members[0].node)->losses[0] =
        WIRE_REPORT_CORRUPT | WIRE_REPORT_LOST;
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 0, "replace-after"), ERR_OK);
    world_run(&world, 8000000);
    order_split();
    world_run(&world, 3000000);
    ck_assert_uint_eq(chain_count(), CHAINS);
    expect_text(status()->text, "chain 0 waits: it has corrupt chunks");
    world_restart(&world, away);
    world_run(&world, 2000000);
    ck_assert_uint_eq(chain_count(), CHAINS);
    world_run(&world, 10000000);
    ck_assert_uint_eq(chain_count(), 2 * CHAINS);
}
END_TEST

/* Where no substitute and nobody else is waited for, chains are split as they are. */
START_TEST(a_cluster_of_too_few_nodes_is_split)
{
    start(FEATURES_KNOWN, 2, CHAINS);
    order_split();
    world_run(&world, 3000000);
    expect_split(2 * CHAINS);
}
END_TEST

START_TEST(a_member_that_dies_meanwhile_leaves_both_halves_whole)
{
    start(FEATURES_KNOWN, 4, CHAINS);
    for (uint32_t id = 1; id <= 4; id++)
        world_node(&world, id)->syncs = true;
    prepare(2);
    order_split();
    world_run(&world, 1000000);
    world_kill(&world, 3);
    prepare(CHAINS);
    world_run(&world, 2000000);
    world_restart(&world, 3);
    world_run(&world, 10000000);
    ck_assert_uint_eq(chain_count(), 2 * CHAINS);
    for (uint32_t i = 0; i < 2 * CHAINS; i++)
        ck_assert_uint_eq(world_row(&world, i)->members_count, 3);
}
END_TEST

static bool is_any_frozen(void)
{
    bool is_frozen = false;
    for (uint32_t i = 0; i < chain_count(); i++)
        is_frozen = is_frozen || world_row(&world, i)->frozen;
    return is_frozen;
}

/* 0: something is always pending. 1: a member never shows its halves. 2: they differ. */
START_TEST(a_chain_that_is_not_ready_in_time_takes_updates_again)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->never_drains = _i == 0;
    world_node(&world, 2)->halves = _i == 1 ? 0 : _i == 2 ? 7 : 1;
    order_split();
    uint32_t frozen_ms = 0;
    uint32_t longest_ms = 0;
    for (uint32_t ms = 0, since_ms = 0; ms < 20000; ms += 10) {
        world_run(&world, 10000);
        since_ms = is_any_frozen() ? since_ms + 10 : 0;
        frozen_ms += since_ms > 0 ? 10 : 0;
        longest_ms = since_ms > longest_ms ? since_ms : longest_ms;
    }
    ck_assert_uint_le(longest_ms, 420);
    ck_assert_uint_lt(frozen_ms, 4000);
    ck_assert_uint_eq(chain_count(), CHAINS);
    expect_text(status()->text, "not ready in time");
    for (uint32_t id = 1; id <= 3; id++) {
        world_node(&world, id)->never_drains = false;
        world_node(&world, id)->halves = 1;
    }
    world_run(&world, 30000000);
    expect_split(2 * CHAINS);
}
END_TEST

static void hold_writes(bool is_held)
{
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].never_drains = is_held;
}

/* Splits all chains, while a frozen chain needs `quiesce_ms` to commit its writes.
 * Returns the longest time for which one was frozen. */
static uint32_t split_with_slow_writes(uint32_t quiesce_ms, uint32_t limit_ms)
{
    uint32_t longest_ms = 0;
    start(FEATURES_KNOWN, 3, CHAINS);
    hold_writes(true);
    order_split();
    for (uint32_t ms = 0, since_ms = 0; ms < limit_ms && chain_count() < 2 * CHAINS; ms += 10) {
        uint32_t before = chain_count();
        hold_writes(since_ms < quiesce_ms);
        prepare(before - CHAINS + 1);
        world_run(&world, 10000);
        since_ms = is_any_frozen() && chain_count() == before ? since_ms + 10 : 0;
        longest_ms = since_ms > longest_ms ? since_ms : longest_ms;
    }
    return longest_ms;
}

START_TEST(chains_whose_writes_take_longer_than_the_heartbeat_timeout_are_split)
{
    /* Only the first chain goes through the attempts that are too short. */
    ck_assert_uint_lt(split_with_slow_writes(1000, 60000 + CHAINS * 2000), 1300);
    expect_split(2 * CHAINS);
}
END_TEST

START_TEST(a_chain_that_is_never_ready_is_frozen_for_eight_heartbeat_timeouts_at_most)
{
    ck_assert_uint_le(split_with_slow_writes(UINT32_MAX, 300000), 8 * 400 + 20);
    ck_assert_uint_eq(chain_count(), CHAINS);
}
END_TEST

START_TEST(status_says_who_prepares)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    world_node(&world, 1)->prepares = world_node(&world, 3)->prepares = 0;
    order_split();
    world_run(&world, 1000000);
    const struct wire_split *split = status();
    expect_text(split->text, "chain 0: its upper half is being prepared on node");
    ck_assert(has_words(split->text, "1") && has_words(split->text, "3"));
    ck_assert(!has_words(split->text, "2"));
    ck_assert_uint_eq(split->chains, CHAINS);
    ck_assert_uint_eq(split->wanted, 2 * CHAINS);
    ck_assert_uint_ge(split->elapsed_ms, 900);
}
END_TEST

static void expect_refusal(enum err err, const char *words)
{
    ck_assert_int_eq(ask(WIRE_ADMIN_CHAINS_SPLIT, 0, ""), err);
    expect_text(world.last_reply.u.admin_reply.text, words);
}

START_TEST(what_cannot_be_split_now_is_refused)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    prepare(0);
    order_split();
    expect_refusal(ERR_EXISTS, "split is in progress: 4 of 8");
    prepare(CHAINS);
    world_run(&world, 3000000);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 1, "stop"), ERR_OK);
    expect_refusal(ERR_CONDITION, "catena admin start");
    world_run(&world, 1000000);
    expect_refusal(ERR_CONDITION, "catena admin start");
    ck_assert_uint_eq(chain_count(), 2 * CHAINS);
}
END_TEST

START_TEST(a_cluster_of_an_older_release_is_not_split)
{
    start(FEATURES_SPLITS - 1, 3, CHAINS);
    expect_refusal(ERR_UNSUPPORTED, "feature level 3");
}
END_TEST

START_TEST(there_must_be_chains)
{
    world_init(&world);
    world_become_leader(&world);
    ck_assert_int_eq(ask(WIRE_ADMIN_CHAINS_SPLIT, 0, ""), ERR_UNSUPPORTED);
}
END_TEST

START_TEST(the_limit_is_kept)
{
    start(FEATURES_KNOWN, 3, BOUND_CHAINS / 2 + 1);
    expect_refusal(ERR_INVALID, "limit of 65536");
}
END_TEST

/* While a stop is under way the split rests; it goes on when the cluster does. */
START_TEST(a_stop_comes_first)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    prepare(1);
    order_split();
    world_run(&world, 1000000);
    prepare(CHAINS);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 1, "stop"), ERR_OK);
    world_run(&world, 2000000);
    uint32_t chains = chain_count();
    ck_assert_uint_lt(chains, 2 * CHAINS);
    for (uint32_t i = 0; i < chains; i++)
        ck_assert(world_row(&world, i)->frozen);
    expect_text(status()->text, "the cluster is stopped");
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 0, "stop"), ERR_OK);
    world_run(&world, 5000000);
    expect_split(2 * CHAINS);
}
END_TEST

/* Its only member is away when the cluster is started again, and comes back when its turn has come.
 */
START_TEST(a_chain_that_is_frozen_already_when_its_turn_comes_goes_on)
{
    enum { LAST = CHAINS - 1 };
    start(FEATURES_KNOWN, 6, CHAINS);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 1, "replicas"), ERR_OK);
    prepare(0);
    order_split();
    world_run(&world, 2000000);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 1, "stop"), ERR_OK);
    world_run(&world, 1000000);
    ck_assert_uint_eq(world_row(&world, LAST)->members_count, 1);
    struct world_node *member = world_node(&world, world_row(&world, LAST)->members[0].node);
    member->is_mute = true;
    world_run(&world, 1000000);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 0, "stop"), ERR_OK);
    prepare(CHAINS);
    world_run(&world, 5000000);
    ck_assert_uint_eq(chain_count(), CHAINS + LAST);
    ck_assert(world_row(&world, LAST)->frozen);
    member->is_mute = false;
    member->halves = 0; /* nobody prepares them in a frozen chain */
    world_run(&world, 1000000);
    ck_assert(!world_row(&world, LAST)->frozen);
    member->halves = 1;
    world_run(&world, 5000000);
    ck_assert_uint_eq(chain_count(), 2 * CHAINS);
}
END_TEST

/* Simulator seed 2300003770: the second order was taken for the first going on, so a chain that was
 * frozen at that moment had no time limit, and stayed so. */
START_TEST(a_second_split_begins_anew)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    order_split();
    world_run(&world, 2000000);
    expect_split(2 * CHAINS);
    prepare(0);
    order_split();
    ck_assert_uint_eq(status()->done, 0);
    ck_assert_uint_lt(status()->elapsed_ms, 1000);
}
END_TEST

START_TEST(programs_that_know_no_splits_are_refused)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    world.is_old_client = true;
    uint64_t before = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, before, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    world.is_old_client = false;
    uint64_t now = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    text_clear(&world.story);
    world_admin(&world, now, WIRE_ADMIN_CHAINS_SPLIT, 0, 0, "", 77);
    ck_assert_ptr_nonnull(strstr(text_cstr(&world.story), "close conn"));
    world_run(&world, 2000000);
    expect_split(2 * CHAINS);
    world.is_old_client = true;
    (void)world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    ck_assert_int_eq(world.last_reply.type, WIRE_REFUSED);
    ck_assert_uint_eq(world.last_reply.u.refused.err, ERR_UNSUPPORTED);
    expect_text(world.last_reply.u.refused.text, "newer release");
}
END_TEST

/* In the middle and at the end: the same state comes back. */
START_TEST(a_snapshot_has_the_split)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    prepare(_i == 0 ? 2 : CHAINS);
    order_split();
    world_run(&world, 2000000);
    const struct cm_state *state = cm_core_state(world.core);
    struct buf *bytes = cm_state_snapshot(state);
    struct cm_state *copy = NULL;
    ck_assert_int_eq(cm_state_restore(buf_slice(bytes), &state->cluster, state->applied, &copy),
                     ERR_OK);
    ck_assert_uint_eq(copy->chain_count, _i == 0 ? CHAINS + 2 : 2 * CHAINS);
    ck_assert_uint_eq(copy->chains_founded, CHAINS);
    ck_assert_uint_eq(copy->chains_wanted, state->chains_wanted);
    struct buf *again = cm_state_snapshot(copy);
    ck_assert(slice_equal(buf_slice(bytes), buf_slice(again)));
    buf_unref(again);
    buf_unref(bytes);
    cm_state_free(copy);
}
END_TEST

/* R37: a chain that came since the heads were asked has a head that was not. */
START_TEST(a_bucket_is_not_deleted_behind_a_new_chain)
{
    start(FEATURES_KNOWN, 3, CHAINS);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_CREATE, 0, "photos"), ERR_OK);
    uint64_t before = cm_core_state(world.core)->head_version;
    order_split();
    world_run(&world, 2000000);
    ck_assert_uint_gt(cm_core_state(world.core)->head_version, before);
}
END_TEST

/* Otherwise the parent's replicas would take the child's restart for an inherited one (R62). */
START_TEST(restarts_of_both_halves_have_different_epochs)
{
    start(FEATURES_KNOWN, 4, 1);
    prepare(1);
    order_split();
    world_run(&world, 500000);
    ck_assert_uint_eq(chain_count(), 2);
    const struct plan_row lost = *world_row(&world, 0);
    uint32_t spare = 1 + 2 + 3 + 4;
    for (uint32_t i = 0; i < lost.members_count; i++) {
        spare -= lost.members[i].node;
        world_kill(&world, lost.members[i].node);
        world_obituary(&world, lost.members[i].node);
    }
    world_run(&world, 3000000);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    /* Three orders take chain 0 beyond any epoch that chain 1 has had. */
    const uint32_t chains[] = {0, 0, 0, 1};
    uint64_t epoch = 0;
    for (size_t i = 0; i < sizeof chains / sizeof *chains; i++) {
        world_admin(&world, conn, WIRE_ADMIN_CHAIN_FORGET, chains[i], spare, "", 1 + i);
        ck_assert_int_eq(world_reply_err(&world), ERR_OK);
        ck_assert_uint_gt(world.last_reply.u.admin_reply.value, epoch);
        epoch = world.last_reply.u.admin_reply.value;
    }
    world_run(&world, 3000000);
    ck_assert_uint_eq(world_row(&world, 1)->restarts_count, 1);
    ck_assert_uint_eq(world_row(&world, 1)->restarts[0].epoch, epoch);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_split");
    TCase *tcase = tcase_create("splits");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, each_chain_gives_half_of_its_keys_to_a_new_one);
    tcase_add_test(tcase, a_map_says_how_often_each_chain_was_split);
    tcase_add_loop_test(tcase, the_next_leader_goes_on, 0, 4);
    tcase_add_test(tcase, a_chain_that_waits_for_a_member_is_not_split);
    tcase_add_test(tcase, a_cluster_of_too_few_nodes_is_split);
    tcase_add_test(tcase, a_member_that_dies_meanwhile_leaves_both_halves_whole);
    tcase_add_loop_test(tcase, a_chain_that_is_not_ready_in_time_takes_updates_again, 0, 3);
    tcase_add_test(tcase, a_chain_that_is_frozen_already_when_its_turn_comes_goes_on);
    tcase_add_test(tcase, chains_whose_writes_take_longer_than_the_heartbeat_timeout_are_split);
    tcase_add_test(tcase,
                   a_chain_that_is_never_ready_is_frozen_for_eight_heartbeat_timeouts_at_most);
    tcase_add_test(tcase, status_says_who_prepares);
    tcase_add_test(tcase, what_cannot_be_split_now_is_refused);
    tcase_add_test(tcase, a_cluster_of_an_older_release_is_not_split);
    tcase_add_test(tcase, there_must_be_chains);
    tcase_add_test(tcase, the_limit_is_kept);
    tcase_add_test(tcase, a_chain_with_lost_chunks_is_split_only_when_every_node_was_asked);
    tcase_add_test(tcase, a_stop_comes_first);
    tcase_add_test(tcase, a_second_split_begins_anew);
    tcase_add_test(tcase, programs_that_know_no_splits_are_refused);
    tcase_add_loop_test(tcase, a_snapshot_has_the_split, 0, 2);
    tcase_add_test(tcase, a_bucket_is_not_deleted_behind_a_new_chain);
    tcase_add_test(tcase, restarts_of_both_halves_have_different_epochs);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
