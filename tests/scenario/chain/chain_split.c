/* A chain is split while it is written (R50): its members make the upper half of it a chain of its
 * own, and nothing is lost, comes back or is shown twice. */
#include <stdlib.h>

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/state/twin_state.h"
#include "chainnode/core/types/verified.h"
#include "placement/placement.h"
#include "tests/lib/chunk_census.h"
#include "tests/scenario/chain/lib/chain_assert.h"
#include "tests/scenario/chain/lib/world_multi.h"
#include "tests/scenario/chain/lib/world_split.h"

enum { KEYS = 300, VALUE_BYTES = 32 };

static struct world *world;
static char expected[KEYS][VALUE_BYTES]; /* empty: no object */
static uint64_t next_upload;

static void set_up(void)
{
    world = world_new(4, 1);
    world_row_push(world, 0, "123", 0);
    world_advance(world, 200000);
    memset(expected, 0, sizeof expected);
    next_upload = 1000;
}

static void tear_down(void)
{
    world_free(world);
}

static const char *name_of(unsigned i)
{
    static char name[16];
    return text_format(name, sizeof name, "key-%03u", i);
}

/* ---- clients ---- */

static void put_inline(unsigned i, unsigned round)
{
    text_format(expected[i], VALUE_BYTES, "value %u of %u", round, i);
    world_put(world, world_chain_of(world, name_of(i)), name_of(i), expected[i]);
}

/* Its value is in chunks: a get brings none, so the expectation is only that it is there. */
static void put_chunks(unsigned i)
{
    uint32_t chain = world_chain_of(world, name_of(i));
    uint64_t upload = ++next_upload;
    world_stage(world, chain, name_of(i), upload, 0, "chunk");
    world_run(world);
    world_stage(world, chain, name_of(i), upload, 1, "rest");
    world_run(world);
    world_publish(world, chain, name_of(i), upload, 2, 5, 9);
    text_format(expected[i], VALUE_BYTES, "#");
}

static void put_parts(unsigned i)
{
    static const uint32_t both[] = {1, 2, 0};
    uint32_t chain = world_chain_of(world, name_of(i));
    uint64_t multi = ++next_upload;
    world_open(world, chain, name_of(i), multi);
    world_part(world, chain, name_of(i), multi, 1, ++next_upload, "aaaa");
    world_part(world, chain, name_of(i), multi, 2, ++next_upload, "bb");
    world_run(world);
    world_complete(world, chain, name_of(i), multi, both);
    text_format(expected[i], VALUE_BYTES, "#");
}

static void change_one(unsigned round)
{
    unsigned i = (unsigned)prng_below(&world->prng, KEYS);
    unsigned what = (unsigned)prng_below(&world->prng, 8);
    if (what == 0)
        put_chunks(i);
    else if (what == 1)
        put_parts(i);
    else if (what < 4) {
        world_delete(world, world_chain_of(world, name_of(i)), name_of(i));
        expected[i][0] = '\0';
    } else {
        put_inline(i, round);
    }
}

static void change_some(unsigned count)
{
    for (unsigned round = 0; round < count; round++) {
        change_one(round);
        if (round % 5 == 0)
            world_run(world);
    }
    world_run(world);
}

/* ---- what must be there ---- */

static void assert_value_of(unsigned i)
{
    uint64_t get = world_get(world, world_chain_of(world, name_of(i)), name_of(i));
    world_run(world);
    if (expected[i][0] == '\0')
        assert_refused(world, get, ERR_NO_KEY);
    else if (expected[i][0] != '#')
        assert_value(world, get, expected[i]);
    else
        ck_assert_int_eq(world_reply(world, get)->type, WIRE_OBJECT);
}

static void assert_whole(void)
{
    world_advance(world, 3000000); /* what nobody names any more is purged */
    for (unsigned i = 0; i < KEYS; i++)
        assert_value_of(i);
    world_forget_replies(world);
    for (uint32_t chain = 0; chain < world->chains; chain++) {
        const struct world_row *row = &world->rows[chain];
        for (uint32_t i = 0; i < row->members_count; i++) {
            uint32_t node = row->members[i].node;
            struct kv kv = kv_memory_interface(world->nodes[node].store);
            struct text fault;
            text_init(&fault);
            if (!chunk_census(&kv, chain, &fault))
                ck_abort_msg("node %u, chain %u: %s", node, chain, text_cstr(&fault));
            text_release(&fault);
            ck_assert(world_same_rows(world, chain, row->members[0].node, node));
        }
    }
}

static unsigned objects_expected(void)
{
    unsigned count = 0;
    for (unsigned i = 0; i < KEYS; i++)
        count += expected[i][0] != '\0';
    return count;
}

static size_t objects_on(uint32_t node)
{
    size_t count = 0;
    for (uint32_t chain = 0; chain < world->chains; chain++)
        count += world_rows(world, node, CN_FAMILY_OBJECTS, chain);
    return count;
}

/* ---- tests ---- */

START_TEST(an_idle_chain_is_split)
{
    change_some(200);
    ck_assert(world_split_now(world));
    ck_assert_uint_eq(world->chains, 2);
    assert_whole();
    change_some(100);
    assert_whole();
}
END_TEST

START_TEST(what_is_written_meanwhile_is_in_both_halves)
{
    change_some(300);
    world_prepare(world);
    for (unsigned i = 0; i < 100 && !world_is_prepared(world); i++) {
        change_some(4);
        world_advance(world, 5000);
    }
    ck_assert(world_wait_prepared(world));
    change_some(100);
    ck_assert(world_split_now(world));
    assert_whole();
}
END_TEST

/* What the tails say that the bucket has; -1: they cannot say. */
static int usage(void)
{
    uint64_t request = world_list_by(
        world, 3, (struct wire_list){.limit = 1, .want_usage = true, .chain_count = world->chains});
    world_run(world);
    const struct wire_message *reply = world_reply(world, request);
    ck_assert_ptr_nonnull(reply);
    ck_assert_int_eq(reply->type, WIRE_LISTED);
    return reply->u.listed.has_usage ? (int)reply->u.listed.objects : -1;
}

START_TEST(rows_of_the_other_half_go)
{
    change_some(300);
    ck_assert(world_split_now(world));
    ck_assert_uint_gt(objects_on(1), objects_expected());
    ck_assert_int_eq(usage(), -1);
    world_advance(world, 5000000);
    ck_assert_int_eq(usage(), (int)objects_expected());
    for (uint32_t node = 1; node <= 3; node++)
        ck_assert_uint_eq(objects_on(node), objects_expected());
    ck_assert_uint_gt(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), 0);
    ck_assert_uint_gt(world_rows(world, 1, CN_FAMILY_OBJECTS, 1), 0);
    assert_whole();
}
END_TEST

START_TEST(rows_that_the_store_hides_for_a_while_go_too)
{
    change_some(300);
    ck_assert(world_split_now(world));
    struct cn_key first = cn_key_object(0, WORLD_BUCKET, slice_of(NULL, 0));
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&first), ERR_OK);
    world_advance(world, 3000000);
    kv_memory_mend(world->nodes[1].store);
    world->are_disks_broken = false;
    world_advance(world, 8000000);
    for (uint32_t node = 1; node <= 3; node++)
        ck_assert_uint_eq(objects_on(node), objects_expected());
}
END_TEST

START_TEST(each_chain_is_split_in_its_turn)
{
    change_some(200);
    while (world->chains < 7) {
        ck_assert(world_split_now(world));
        change_some(20);
    }
    assert_whole();
    world_advance(world, 20000000);
    ck_assert_uint_eq(objects_on(1), objects_expected());
    assert_whole();
}
END_TEST

/* ---- protections ---- */

static void restart_all(size_t keep)
{
    for (uint32_t node = 1; node <= 3; node++)
        world_crash(world, node, keep);
    world_lose_messages(world);
    for (uint32_t node = 1; node <= 3; node++)
        world_start(world, node);
    for (uint32_t chain = 0; chain < world->chains; chain++)
        world_row(world, chain, (const uint32_t[]){1, 2, 3}, 3, 0);
    world_push_all(world);
    world_advance(world, 300000);
}

/* Else every restart would begin with a walk through all rows, and nobody could count until its
 * end. */
START_TEST(a_restarted_node_knows_that_the_rows_of_the_other_half_are_gone)
{
    change_some(300);
    ck_assert(world_split_now(world));
    world_advance(world, 5000000);
    ck_assert_int_eq(usage(), (int)objects_expected());
    world_crash(world, 1, SIZE_MAX);
    world_start(world, 1);
    ck_assert_uint_eq(cn_chain_get(world->nodes[1].core, 0)->pruned, 1);
    restart_all(SIZE_MAX);
    ck_assert(world_split_now(world));
    ck_assert_int_eq(usage(), -1);
    world_advance(world, 5000000);
    ck_assert_int_eq(usage(), (int)objects_expected());
}
END_TEST

/* The child has no log, and a restart may take it as it is (R62). Nothing would delete them. */
START_TEST(a_prepared_child_has_no_chunks_of_pending_entries)
{
    enum { UPLOADS = 300 }; /* more than the first batch of the copy takes */
    unsigned i = 0;
    while (pl_chain(WORLD_BUCKET, slice_of_text(name_of(i)), 1, 2) != 1)
        i++;
    for (uint64_t upload = 1; upload <= UPLOADS; upload++) {
        world_stage(world, 0, name_of(i), upload, 0, "chunk");
        world_run(world);
    }
    world_prepare(world);
    for (unsigned step = 0; step < 1000 && world_rows(world, 1, CN_FAMILY_UPLOADS, 1) == 0; step++)
        world_advance(world, 1000);
    ck_assert_uint_gt(world_rows(world, 1, CN_FAMILY_UPLOADS, 1), 0);
    ck_assert_uint_lt(world_rows(world, 1, CN_FAMILY_UPLOADS, 1), UPLOADS);
    world->is_link_cut[1][2] = true;
    world_stage(world, 0, name_of(i), UPLOADS, 1, "rest");
    world_stage(world, 0, name_of(i), UPLOADS + 1, 0, "chunk");
    ck_assert(world_wait_prepared(world));
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_CHUNKS, 0), UPLOADS + 2);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_CHUNKS, 1), UPLOADS);
    world->is_link_cut[1][2] = false;
    ck_assert(world_split_now(world));
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_CHUNKS, 1), UPLOADS + 2);
    assert_whole();
}
END_TEST

/* Rows that an earlier twin has and the chain has no more would come back with the next one. */
START_TEST(a_twin_of_before_a_restart_is_left_as_a_whole)
{
    change_some(200);
    world_prepare(world);
    ck_assert(world_wait_prepared(world));
    world->chains_wanted = 0;
    restart_all(SIZE_MAX);
    for (unsigned i = 0; i < KEYS; i += 2) {
        world_delete(world, 0, name_of(i));
        expected[i][0] = '\0';
        world_run(world);
    }
    ck_assert(world_split_now(world));
    assert_whole();
}
END_TEST

START_TEST(hidden_records_of_an_earlier_child_do_not_return)
{
    static const uint8_t in_it[] = {0, 0, 0, 1, 0};
    change_some(200);
    world_prepare(world);
    ck_assert(world_wait_prepared(world));
    world->chains_wanted = 0;
    restart_all(SIZE_MAX);
    for (unsigned i = 0; i < KEYS; i += 2) {
        world_delete(world, 0, name_of(i));
        expected[i][0] = '\0';
        world_run(world);
    }
    kv_memory_cut(world->nodes[3].store, CN_FAMILY_OBJECTS, slice_of(in_it, sizeof in_it), ERR_OK);
    world_prepare(world);
    ck_assert(world_wait_prepared(world));
    kv_memory_mend(world->nodes[3].store);
    ck_assert(world_split_now(world));
    assert_whole();
}
END_TEST

/* They say nothing of the chain itself. */
START_TEST(rotten_rows_of_an_earlier_twin_are_left_behind)
{
    static const uint8_t in_it[] = {0, 0, 0, 1, 0};
    change_some(200);
    world_prepare(world);
    ck_assert(world_wait_prepared(world));
    world->chains_wanted = 0;
    restart_all(SIZE_MAX);
    kv_memory_cut(world->nodes[3].store, CN_FAMILY_OBJECTS, slice_of(in_it, sizeof in_it),
                  ERR_CORRUPT);
    world->are_disks_broken = true;
    world_prepare(world);
    world_advance(world, 3000000);
    ck_assert_uint_eq(world->nodes[3].left_behind, 1);
    ck_assert(world_view(world, 3, 1).is_others); /* the driver may leave them out */
    ck_assert_int_eq(world->nodes[3].halted, ERR_OK);
    ck_assert_ptr_null(strstr(text_cstr(&world->alarms), "ROTTEN"));
}
END_TEST

/* What is copied was read before a batch under way is visible: it must not be older than that. */
START_TEST(a_row_is_never_copied_over_a_newer_one)
{
    for (uint32_t node = 1; node <= 3; node++)
        world->nodes[node].are_stores_late = true;
    for (unsigned i = 0; i < 2000; i++) { /* more than is copied at once */
        char name[16];
        world_put(world, 0, text_format(name, sizeof name, "many-%u", i), "x");
        if (i % 100 == 0)
            world_run(world);
    }
    change_some(200);
    world_prepare(world);
    for (unsigned i = 0; i < 30; i++) {
        world->nodes[3].are_stores_held = true;
        change_some(10);
        world_complete_store(world, 3); /* they are committed; what applies them is under way */
        world_run(world);
        world_advance(world, 10000);
        world->nodes[3].are_stores_held = false;
        world_run(world);
    }
    ck_assert(world_split_now(world));
    assert_whole();
    ck_assert_str_eq(text_cstr(&world->alarms), "");
}
END_TEST

/* The power may go as soon as the masters know of it. */
START_TEST(what_is_said_to_be_whole_is_on_the_disk)
{
    change_some(200);
    world_prepare(world);
    ck_assert(world_wait_prepared(world));
    world->nodes[2].are_stores_held = true;
    world_freeze(world, 0, true);
    world_advance(world, 300000);
    ck_assert_uint_ne(world->nodes[1].twins[0], 0);
    ck_assert_uint_eq(world->nodes[2].twins[0], 0);
    world->nodes[2].are_stores_held = false;
    world_advance(world, 300000);
    ck_assert(world_may_split(world));
    world_split(world);
    restart_all(0);
    assert_whole();
}
END_TEST

START_TEST(who_knows_only_the_whole_chain_is_told_that_it_was_split)
{
    change_some(100);
    uint32_t before = world->chains;
    ck_assert(world_split_now(world));
    unsigned i = 0;
    while (world_chain_of(world, name_of(i)) < before)
        i++;
    uint64_t put = world_put(world, 0, name_of(i), "lost");
    uint64_t get = world_get(world, 0, name_of(i));
    uint64_t stage = world_stage(world, 0, name_of(i), 5, 0, "lost");
    uint64_t list = world_list_by(world, 3, (struct wire_list){.limit = 10});
    world_run(world);
    assert_refused(world, put, ERR_WRONG_EPOCH);
    assert_refused(world, get, ERR_WRONG_EPOCH);
    assert_refused(world, stage, ERR_WRONG_EPOCH);
    assert_refused(world, list, ERR_WRONG_EPOCH);
    ck_assert_uint_eq(world_reply(world, put)->u.refused.rows[0].splits, 1);
    list = world_list_by(world, 3, (struct wire_list){.limit = 1000, .chain_count = 2});
    world_run(world);
    ck_assert_int_eq(world_reply(world, list)->type, WIRE_LISTED);
    ck_assert_uint_eq(world_reply(world, list)->u.listed.items_count, objects_expected());
    assert_whole();
}
END_TEST

/* The answer was lost, and the chain was split since (R11). */
START_TEST(a_repeated_update_finds_its_outcome_in_the_new_half)
{
    static const struct origin none;
    unsigned i = 0;
    world->chains_founded = 1;
    while (pl_chain(WORLD_BUCKET, slice_of_text(name_of(i)), 1, 2) == 0)
        i++;
    uint64_t put =
        world_put_at(world, 1, 0, 1, 50, name_of(i), "first", WIRE_CONDITION_ABSENT, none);
    world_run(world);
    struct origin version = updated(world, put)->version;
    ck_assert(world_split_now(world));
    uint64_t again =
        world_put_at(world, 1, 1, 1, 50, name_of(i), "first", WIRE_CONDITION_ABSENT, none);
    world_run(world);
    assert_outcome(world, again, ERR_OK);
    ck_assert_int_eq(origin_compare(updated(world, again)->version, version), 0);
}
END_TEST

/* It has the row of the new half from a peer, and the old one of the whole chain from before. */
START_TEST(nobody_reads_by_the_row_of_the_whole_chain_beside_its_half)
{
    change_some(100);
    unsigned i = 0;
    world->chains_founded = 1;
    while (pl_chain(WORLD_BUCKET, slice_of_text(name_of(i)), 1, 2) == 0)
        i++;
    world->nodes[3].is_deaf = true;
    world_prepare(world);
    world->nodes[3].is_deaf = false;
    world_push(world, 3);
    ck_assert(world_wait_prepared(world));
    world_freeze(world, 0, true);
    world_advance(world, 300000);
    ck_assert(world_may_split(world));
    struct world_row before = world->rows[0];
    world->nodes[3].is_deaf = true;
    world_split(world);
    world_push_all(world);
    world->is_link_cut[1][3] = world->is_link_cut[2][3] = false;
    world_put(world, 1, name_of(i), "new");
    world_advance(world, 20000);
    struct world_row after = world->rows[0];
    world->rows[0] = before;
    uint64_t get = world_get_at(world, 3, 0, name_of(i));
    world->rows[0] = after;
    world_run(world);
    const struct wire_message *reply = world_reply(world, get);
    ck_assert_ptr_nonnull(reply);
    ck_assert_int_eq(reply->type, WIRE_REFUSED);
}
END_TEST

/* ---- who hears late of a split ---- */

static bool loses_the_half(struct world *in, const struct world_message *message, void *context)
{
    (void)in;
    const struct wire_message *m = &message->message;
    const uint32_t *node = context;
    bool is_of_it = (m->type == WIRE_MARK && m->u.mark.chain == 1) ||
                    (m->type == WIRE_ACK && m->u.ack.chain == 1) ||
                    (m->type == WIRE_ROWS && m->u.rows.rows[0].chain == 1);
    return !is_of_it || message->to != *node;
}

/* Chain 0 is frozen, and all members have said that they have the same halves. */
static void get_ready(void)
{
    change_some(200);
    world_prepare(world);
    ck_assert(world_wait_prepared(world));
    world_freeze(world, 0, true);
    world_advance(world, 300000);
    ck_assert(world_may_split(world));
}

/* A peer tells it that chain 0 was split, and the map with the new chain comes late. */
START_TEST(what_the_lower_half_does_is_not_in_the_upper_one)
{
    static const uint32_t late = 3;
    get_ready();
    world->nodes[late].is_deaf = true;
    world->filter = loses_the_half;
    world->filter_context = (void *)&late;
    world_split(world);
    world_push_all(world);
    world_run(world);
    for (unsigned i = 0; i < KEYS; i++)
        if (world_chain_of(world, name_of(i)) == 0)
            put_inline(i, 1);
    world_run(world);
    ck_assert_uint_eq(world_view(world, late, 0).epoch, world->rows[0].epoch);
    world->filter = NULL;
    world->nodes[late].is_deaf = false;
    world_push(world, late);
    world_run(world);
    change_some(100);
    assert_whole();
    ck_assert_str_eq(text_cstr(&world->alarms), "");
}
END_TEST

/* A scrub finds damage, and the next one none, when the split is decided already. */
START_TEST(a_half_that_was_counted_on_is_not_made_anew)
{
    struct cn_verified bad = {.has_chain = true, .has_kept = true, .damaged = 1};
    struct cn_verified good = {.has_chain = true, .has_kept = true};
    struct cn_event event = {.kind = CN_EVENT_VERIFIED, .verified = &bad};
    struct cn_event tick = {.kind = CN_EVENT_TICK};
    get_ready();
    size_t before = world_rows(world, 3, CN_FAMILY_OBJECTS, 1);
    world_event(world, 3, &event);
    world_event(world, 3, &tick);
    event.verified = &good;
    world_event(world, 3, &event);
    for (unsigned i = 0; i < 50 && world_rows(world, 3, CN_FAMILY_OBJECTS, 1) == before; i++)
        world_advance(world, 10000);
    world_split(world);
    world_push_all(world);
    world_run(world);
    change_some(100);
    assert_whole();
}
END_TEST

/* Its head works, and hears of no commit. */
START_TEST(rows_of_the_other_half_stay_until_it_works)
{
    static const uint32_t middle = 2;
    get_ready();
    world->filter = loses_the_half;
    world->filter_context = (void *)&middle;
    world_split(world);
    world_push_all(world);
    size_t before = world_rows(world, 1, CN_FAMILY_OBJECTS, 0);
    world_advance(world, 10000000);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), before);
    world->filter = NULL;
    world_advance(world, 10000000);
    ck_assert_uint_eq(objects_on(1), objects_expected());
    assert_whole();
}
END_TEST

/* The other half goes on without node 1, and then loses its members. */
START_TEST(rows_of_the_other_half_stay_while_it_is_down_on_other_nodes)
{
    static const uint32_t lower[] = {1};
    static const uint32_t upper[] = {2, 3};
    get_ready();
    size_t before = world_rows(world, 1, CN_FAMILY_OBJECTS, 0);
    world_split(world);
    world_row(world, 0, lower, ARRAY_COUNT(lower), 0);
    world_row(world, 1, upper, ARRAY_COUNT(upper), 0);
    world->tells_deaths = true;
    world_crash(world, 2, SIZE_MAX);
    world_crash(world, 3, SIZE_MAX);
    world_push_all(world);
    world_advance(world, 10000000);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), before);
    world_restart(world, 2);
    world_row_push(world, 1, "2", 0);
    world_advance(world, 10000000);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0) +
                          world_rows(world, 2, CN_FAMILY_OBJECTS, 1),
                      objects_expected());
}
END_TEST

/* It leaves the new chain before it has heard that there is one. */
START_TEST(who_is_taken_out_of_the_half_does_not_read_by_the_whole_chain)
{
    unsigned i = 0;
    get_ready();
    world->nodes[3].is_deaf = true;
    world->is_link_cut[1][3] = world->is_link_cut[2][3] = true;
    struct world_row before = world->rows[0];
    world_split(world);
    world_push_all(world);
    while (world_chain_of(world, name_of(i)) == 0)
        i++;
    world_decided(world, 1, 3);
    struct world_row after = world->rows[0];
    world->rows[0] = before;
    uint64_t get = world_get_at(world, 3, 0, name_of(i));
    world->rows[0] = after;
    world_run(world);
    assert_refused(world, get, ERR_WRONG_EPOCH);
}
END_TEST

static void prepare_with_many_records(void)
{
    for (unsigned i = 0; i < 4 * KEYS; i++) {
        world_put(world, 0, name_of(i), "value");
        if ((i + 1) % (KEYS / 10) == 0) /* each run ends with a scan of every store */
            world_run(world);
    }
    world_prepare(world);
}

static uint64_t records_passed(void)
{
    const struct cn_chain *chain = cn_chain_get(world->nodes[1].core, 0);
    return chain->twin == NULL ? 0 : chain->twin->seen.rows;
}

static uint64_t read_us;

static uint64_t clock_of_reads(void)
{
    return records_passed() * read_us;
}

/* The most records that one step passes on node 1, if the next step begins `delay_us` late. */
static uint64_t largest_step(uint64_t record_us, uint64_t delay_us)
{
    read_us = record_us;
    world->nodes[1].core->options.clock_us = clock_of_reads;
    prepare_with_many_records();
    uint64_t largest = 0;
    for (unsigned i = 0; i < 10000 && !world_is_prepared(world); i++) {
        uint64_t before = records_passed();
        world_advance(world, 10000);
        uint64_t step = records_passed() - before;
        largest = step > largest ? step : largest;
        world->now_us += step * record_us + delay_us;
    }
    ck_assert(world_is_prepared(world));
    return largest;
}

START_TEST(a_copy_from_a_slow_disk_takes_small_steps)
{
    ck_assert_uint_le(largest_step(10000, 0), 16);
}
END_TEST

START_TEST(a_copy_from_a_fast_disk_takes_large_steps)
{
    ck_assert_uint_ge(largest_step(10, 0), 128);
}
END_TEST

START_TEST(a_copy_that_waits_for_slow_commits_takes_large_steps)
{
    ck_assert_uint_ge(largest_step(10, 200000), 128);
}
END_TEST

static bool are_objects_loaded(void *is_loaded, uint64_t stream, unsigned family, struct slice from,
                               struct slice to, struct slice end)
{
    ck_assert(stream != 0 && slice_compare(from, to) < 0 && slice_compare(to, end) < 0);
    return family != CN_FAMILY_OBJECTS || *(const bool *)is_loaded;
}

START_TEST(a_copy_waits_until_its_records_are_read_ahead_and_clients_do_not)
{
    static bool is_loaded;
    is_loaded = false;
    world->nodes[1].core->options.read_ahead =
        (struct cn_read_ahead){.is_ready = are_objects_loaded, .context = &is_loaded};
    prepare_with_many_records();
    world_advance(world, 500000);
    const struct cn_chain *chain = cn_chain_get(world->nodes[1].core, 0);
    uint64_t settled = chain->settled.lsn;
    uint64_t passed = records_passed();
    ck_assert_uint_lt(passed, KEYS); /* the step that came to the objects */
    world_put(world, 0, "meanwhile", "value");
    world_advance(world, 500000);
    ck_assert_uint_gt(chain->settled.lsn, settled);
    ck_assert_uint_eq(records_passed(), passed);

    is_loaded = true;
    world_advance(world, 500000);
    ck_assert(world_is_prepared(world));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("chain_split");
    TCase *tests = tcase_create("split");
    tcase_add_checked_fixture(tests, set_up, tear_down);
    tcase_set_timeout(tests, 30);
    tcase_add_test(tests, an_idle_chain_is_split);
    tcase_add_test(tests, what_is_written_meanwhile_is_in_both_halves);
    tcase_add_test(tests, rows_of_the_other_half_go);
    tcase_add_test(tests, rows_that_the_store_hides_for_a_while_go_too);
    tcase_add_test(tests, each_chain_is_split_in_its_turn);
    tcase_add_test(tests, a_restarted_node_knows_that_the_rows_of_the_other_half_are_gone);
    tcase_add_test(tests, a_prepared_child_has_no_chunks_of_pending_entries);
    tcase_add_test(tests, a_twin_of_before_a_restart_is_left_as_a_whole);
    tcase_add_test(tests, hidden_records_of_an_earlier_child_do_not_return);
    tcase_add_test(tests, rotten_rows_of_an_earlier_twin_are_left_behind);
    tcase_add_test(tests, a_row_is_never_copied_over_a_newer_one);
    tcase_add_test(tests, what_is_said_to_be_whole_is_on_the_disk);
    tcase_add_test(tests, who_knows_only_the_whole_chain_is_told_that_it_was_split);
    tcase_add_test(tests, a_repeated_update_finds_its_outcome_in_the_new_half);
    tcase_add_test(tests, nobody_reads_by_the_row_of_the_whole_chain_beside_its_half);
    tcase_add_test(tests, what_the_lower_half_does_is_not_in_the_upper_one);
    tcase_add_test(tests, a_half_that_was_counted_on_is_not_made_anew);
    tcase_add_test(tests, rows_of_the_other_half_stay_until_it_works);
    tcase_add_test(tests, rows_of_the_other_half_stay_while_it_is_down_on_other_nodes);
    tcase_add_test(tests, who_is_taken_out_of_the_half_does_not_read_by_the_whole_chain);
    tcase_add_test(tests, a_copy_from_a_slow_disk_takes_small_steps);
    tcase_add_test(tests, a_copy_from_a_fast_disk_takes_large_steps);
    tcase_add_test(tests, a_copy_that_waits_for_slow_commits_takes_large_steps);
    tcase_add_test(tests, a_copy_waits_until_its_records_are_read_ahead_and_clients_do_not);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
