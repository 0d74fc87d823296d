/* A scrub finds a stripe that has vanished from all its holders, and nothing else (R213). */
#include "chainnode/core/format/fragment_record.h"
#include "tests/scenario/coding/coded.h"

enum { FIRST_HOLDER = 4, HOLDERS = 3, SEARCH_US = 10000000 };

static void lose_stripe(uint64_t upload, uint32_t index)
{
    struct cn_fragment_name name = {.stripe = stub_of(1, upload, index).stripe};
    world->are_disks_broken = true;
    for (; name.slot < HOLDERS; name.slot++) {
        struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
        ck_assert(kv_memory_lose(world->nodes[FIRST_HOLDER + name.slot].store, CN_FAMILY_CHUNKS,
                                 cn_fragment_key_slice(&key)));
    }
}

static void end_scrubs(void)
{
    for (uint32_t node = 1; node <= WORLD_NODES; node++)
        if (world->nodes[node].core != NULL)
            world_event(world, node, &(struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
}

static struct cn_fragment_counts counts_of(uint32_t node)
{
    struct cn_fragment_counts counts;
    cn_core_fragments(world->nodes[node].core, &counts);
    return counts;
}

static uint64_t count_lacking(void)
{
    uint64_t lacking = 0;
    for (uint32_t node = FIRST_HOLDER; node < FIRST_HOLDER + HOLDERS; node++)
        lacking += counts_of(node).lacking;
    return lacking;
}

static struct wire_damage_listed list_damage(void)
{
    struct wire_message list = {.type = WIRE_DAMAGE_LIST,
                                .u.damage_list.request = ++world->next_request};
    world_client(world, 1, 1, &list);
    return expect_reply(world->next_request, WIRE_DAMAGE_LISTED)->u.damage_listed;
}

static void expect_listed(const char *key, uint64_t stripes, uint32_t awaited)
{
    struct wire_damage_listed page = list_damage();
    ck_assert_uint_eq(page.items_count, 1);
    ck_assert(slice_equal(page.items->key, slice_of_text(key)) && page.items->is_coded);
    ck_assert_uint_eq(page.items->pieces, stripes);
    ck_assert_uint_eq(page.items->awaited, awaited);
}

START_TEST(stripes_that_vanish_from_all_holders_are_listed_until_their_object_is_deleted)
{
    put_object("a", 1, 2);
    put_object("b", 2, CN_RUN_CHUNKS_MAX + 2);
    put_object("c", 3, 1);
    come_to_rest();
    lose_stripe(2, 0);
    lose_stripe(2, CN_RUN_CHUNKS_MAX - 1);
    lose_stripe(2, CN_RUN_CHUNKS_MAX + 1);
    end_scrubs();
    world_advance(world, SEARCH_US);
    expect_listed("b", 3, 0);
    ck_assert_uint_eq(count_lacking(), 9);
    ck_assert_uint_eq(counts_of(1).unsaved, 0);
    expect(world_delete(world, 0, "b"), ERR_OK);
    come_to_rest();
    ck_assert_uint_eq(list_damage().items_count, 0);
    ck_assert_uint_eq(count_lacking(), 0);
}
END_TEST

START_TEST(a_holder_that_is_down_delays_the_verdict_but_not_the_scrub)
{
    put_object("a", 1, 1);
    come_to_rest();
    lose_stripe(1, 0);
    world_crash(world, 6, 0);
    push_map();
    end_scrubs();
    world_advance(world, SEARCH_US);
    ck_assert_uint_eq(counts_of(1).unsaved, 0);
    expect_listed("a", 1, 6);
}
END_TEST

static void cut_head_from_holders(bool is_cut)
{
    for (uint32_t node = FIRST_HOLDER; node < FIRST_HOLDER + HOLDERS; node++)
        world->is_link_cut[1][node] = is_cut;
}

START_TEST(a_scrub_is_not_over_before_the_holders_have_answered)
{
    put_object("a", 1, 1);
    come_to_rest();
    lose_stripe(1, 0);
    cut_head_from_holders(true);
    end_scrubs();
    world_advance(world, 2000000);
    end_scrubs();
    world_advance(world, 2000000);
    ck_assert_uint_eq(counts_of(1).unsaved, 1);
    cut_head_from_holders(false);
    world_advance(world, SEARCH_US);
    ck_assert_uint_eq(counts_of(1).unsaved, 0);
    expect_listed("a", 1, 0);
}
END_TEST

/* The head still asks about a stripe whose fragments have been deleted meanwhile. */
START_TEST(a_late_question_about_a_deleted_or_decoded_object_leaves_no_damage)
{
    for (uint64_t upload = 1; upload <= 2; upload++) {
        put_object("a", upload, 1);
        come_to_rest();
        const struct wire_message late = {
            .type = WIRE_FRAGMENT_PUT,
            .u.fragment_put = {.request = 1, .stripe = stub_of(1, upload, 0).stripe}};
        if (upload == 1)
            expect(world_delete(world, 0, "a"), ERR_OK);
        else
            set_shape(0, 0);
        come_to_rest();
        ck_assert_uint_eq(count_fragments(), 0);
        world_event(world, FIRST_HOLDER,
                    &(struct cn_event){.kind = CN_EVENT_RECEIVE_NODE, .node = 1, .message = &late});
        world_advance(world, 10000);
        ck_assert_uint_eq(count_lacking(), 1);
        for (unsigned i = 0; i < 100; i++) {
            ck_assert_uint_eq(list_damage().items_count, 0);
            world_advance(world, 20000);
        }
        ck_assert_uint_eq(count_lacking(), 0);
    }
}
END_TEST

START_TEST(the_stripes_of_a_deleted_object_are_not_missed)
{
    put_object("a", 1, 1);
    come_to_rest();
    lose_stripe(1, 0);
    reconfigure("12"); /* this keeps its CODED record (R99) */
    expect(world_delete(world, 0, "a"), ERR_OK);
    world_advance(world, 1000000);
    end_scrubs();
    world_advance(world, SEARCH_US);
    ck_assert_uint_eq(count_records(1, 0, CN_CODING_CODED), 1);
    ck_assert_uint_eq(count_lacking(), 0);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        stripes_that_vanish_from_all_holders_are_listed_until_their_object_is_deleted,
        a_holder_that_is_down_delays_the_verdict_but_not_the_scrub,
        a_scrub_is_not_over_before_the_holders_have_answered,
        a_late_question_about_a_deleted_or_decoded_object_leaves_no_damage,
        the_stripes_of_a_deleted_object_are_not_missed,
    };
    return fixture_run("chain_coding_scrub", tests, ARRAY_COUNT(tests), coding_set_up);
}
