/* The changes of a watched bucket (R56). */
#include "base/features.h"
#include "base/hash.h"
#include "base/meta_records.h"
#include "chainnode/core/read/feed_cursor.h"
#include "chainnode/core/types/spaces.h"
#include "tests/scenario/chain/lib/fixture.h"
#include "wire/version_id.h"

static void watch(bool is_on)
{
    world->history = is_on ? world->version + 1 : 0;
    push_map();
}

static void set_up(void)
{
    expect(world_put(world, 0, "before", "x"), ERR_OK);
    watch(true);
}

static uint64_t ask(uint32_t chain, uint64_t next, struct wire_changes request)
{
    struct wire_cursor cursor = {.chain = chain, .epoch = world->rows[chain].epoch, .next = next};
    request.request = ++world->next_request;
    request.map_version = world->version;
    request.bucket = WORLD_BUCKET;
    request.history = request.history != 0 ? request.history : world->history;
    request.chain_count = request.chain_count != 0 ? request.chain_count : world->chains;
    request.cursors = &cursor;
    request.cursors_count = 1;
    struct wire_message message = {.type = WIRE_CHANGES, .u.changes = request};
    world_client(world, world_tail(world, chain), 1, &message);
    return request.request;
}

static uint64_t from(uint64_t next)
{
    return ask(0, next, (struct wire_changes){0});
}

static void assert_refused_after_load(uint64_t request, enum err err)
{
    world_complete_works(world);
    assert_refused(world, request, err);
}

static struct wire_changed changed(uint64_t request)
{
    return expect_reply(request, WIRE_CHANGED)->u.changed;
}

/* "Pa2 Da0 ->3": kind, key and size of each, and the cursor. */
static const char *told(uint64_t request)
{
    static char text[256];
    struct wire_changed answer = changed(request);
    size_t used = 0;
    for (uint32_t i = 0; i < answer.items_count; i++) {
        const struct wire_change *item = &answer.items[i];
        used += strlen(text_format(text + used, sizeof text - used, "%c%.*s%u ",
                                   "-PCASLDMR"[item->kind], (int)item -> key.length,
                                   (const char *)item->key.data, (unsigned)item->size));
    }
    text_format(text + used, sizeof text - used, "->%u",
                (unsigned)cn_cursor_number(answer.cursors[0].next));
    return text;
}

static void put_keys(unsigned first, unsigned end)
{
    char key[16];
    for (unsigned i = first; i < end; i++) {
        send_put(text_format(key, sizeof key, "k%u", i % 50), slice_of_text("x"),
                 (struct wire_put){0});
        if (i % 20 == 0)
            world_run(world);
    }
    world_run(world);
}

START_TEST(each_change_is_told_and_nothing_else)
{
    world_put(world, 0, "a", "12");
    send_put("a", slice_of_text("no"), (struct wire_put){.condition = WIRE_CONDITION_ABSENT});
    send_put("a", slice_of_text("3"), (struct wire_put){.step = WIRE_PUT_APPEND});
    world_restamp(world, 0, "a", "meta", true);
    world_delete(world, 0, "a");
    world_delete(world, 0, "a");
    world_open(world, 0, "b", 7);
    world_part(world, 0, "b", 7, 1, 8, "1234");
    expect(world_complete(world, 0, "b", 7, (uint32_t[]){1, 0}), ERR_OK);
    ck_assert_str_eq(told(from(1)), "Pa2 Aa3 Sa3 Da0 Cb4 ->6");
    ck_assert_str_eq(told(from(0)), "->6");
    uint64_t page = ask(0, 2, (struct wire_changes){.limit = 2});
    ck_assert_str_eq(told(page), "Aa3 Sa3 ->4");
    ck_assert(changed(page).truncated);
    assert_refused_after_load(from(7), ERR_HISTORY_GONE);
}
END_TEST

static bool has_etag(const struct wire_change *change, const char *etag)
{
    return slice_equal(change->etag, slice_of_text(etag));
}

START_TEST(a_change_describes_its_own_version_after_an_overwrite)
{
    static const uint8_t plain[] = {'S', '3', 0, 1, META_RECORD_ETAG, 0, 3, 'o', 'n', 'e'};
    uint8_t sealed[11 + META_SEALED_SIZE_OFFSET + 8] = {'S',
                                                        '3',
                                                        0,
                                                        2,
                                                        META_RECORD_ETAG,
                                                        0,
                                                        1,
                                                        '2',
                                                        META_RECORD_SEALED,
                                                        0,
                                                        META_SEALED_SIZE_OFFSET + 8};
    sealed[sizeof sealed - 1] = 2;
    send_put("a", slice_of_text("1"),
             (struct wire_put){.meta = slice_of(plain, sizeof plain), .cause = WIRE_CAUSE_COPY});
    send_put("a", slice_of_text("22+tag"),
             (struct wire_put){.meta = slice_of(sealed, sizeof sealed)});
    send_put("a", slice_of_text("333"), (struct wire_put){.cause = WIRE_CAUSE_MAX + 2});
    expect(send_delete("a", (struct wire_delete){.cause = WIRE_CAUSE_LIFECYCLE}), ERR_OK);
    ck_assert_str_eq(told(from(1)), "Pa1 Pa6 Pa3 Da0 ->5");
    const struct wire_change *items = changed(from(1)).items;
    ck_assert(has_etag(&items[0], "one") && items[0].cause == WIRE_CAUSE_COPY &&
              items[0].plain_size == 1);
    ck_assert(has_etag(&items[1], "2") && items[1].plain_size == 2);
    ck_assert(has_etag(&items[2], "") && items[2].cause == WIRE_CAUSE_NONE);
    ck_assert_uint_eq(items[2].checksum, checksum_bytes(slice_of_text("333")));
    ck_assert(items[3].has_details && items[3].cause == WIRE_CAUSE_LIFECYCLE);
    assert_whole();
}
END_TEST

START_TEST(details_are_recorded_only_from_their_feature_level_on)
{
    world_free(world);
    world = world_new(2, 1);
    world->features = FEATURES_CHANGE_DETAILS - 1;
    world_row_push(world, 0, "12", 0);
    watch(true);
    expect(send_put("a", slice_of_text("1"), (struct wire_put){.cause = WIRE_CAUSE_FORM}), ERR_OK);
    world->features = FEATURES_CHANGE_DETAILS;
    world_advance(world, 200000);
    expect(send_put("b", slice_of_text("1"), (struct wire_put){.cause = WIRE_CAUSE_FORM}), ERR_OK);
    ck_assert_str_eq(told(from(1)), "Pa1 Pb1 ->3");
    const struct wire_change *items = changed(from(1)).items;
    ck_assert(!items[0].has_details && items[0].cause == WIRE_CAUSE_NONE);
    ck_assert(items[1].has_details && items[1].cause == WIRE_CAUSE_FORM);
}
END_TEST

START_TEST(versions_are_told_with_their_ids)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    struct origin id = expect(world_put(world, 0, "before", "12"), ERR_OK);
    struct origin marker = wire_id_of(expect(world_delete(world, 0, "before"), ERR_OK));
    expect(send_delete("before",
                       (struct wire_delete){.condition = WIRE_CONDITION_THAT, .match = marker}),
           ERR_OK);
    ck_assert_str_eq(told(from(1)), "Pbefore2 Mbefore0 Rbefore0 ->4");
    ck_assert_int_eq(origin_compare(changed(from(1)).items[0].id, id), 0);
}
END_TEST

START_TEST(a_request_waits_for_a_committed_change_under_its_prefix)
{
    struct wire_changes waiting = {.wait_ms = 1000, .prefix = slice_of_text("b")};
    uint64_t request = ask(0, 1, waiting);
    expect(world_put(world, 0, "a", "1"), ERR_OK);
    world->nodes[1].are_stores_held = true;
    world_put(world, 0, "b", "1");
    world_advance(world, 100000);
    assert_no_reply(world, request);
    ck_assert_str_eq(told(from(2)), "->2");
    world->nodes[1].are_stores_held = false;
    ck_assert_str_eq(told(request), "Pb1 ->3");
    request = ask(0, 3, waiting);
    world_advance(world, 990000);
    assert_no_reply(world, request);
    world_advance(world, 20000);
    ck_assert_str_eq(told(request), "->3");
}
END_TEST

START_TEST(waiting_ends_with_the_epoch_and_with_the_lease)
{
    struct wire_changes waiting = {.wait_ms = BOUND_POLL_MS};
    uint64_t request = ask(0, 1, waiting);
    reconfigure("1");
    assert_refused(world, request, ERR_WRONG_EPOCH);
    request = ask(0, 1, waiting);
    world->are_leases_off = true;
    world_advance(world, world->lease_us + 10000);
    assert_refused(world, request, ERR_NO_LEASE);
}
END_TEST

START_TEST(old_changes_go_and_who_missed_them_is_told)
{
    put_keys(0, 300);
    world_advance(world, WORLD_HISTORY_MS * 750);
    expect(world_put(world, 0, "new", "1"), ERR_OK);
    ck_assert_uint_eq(changed(from(1)).items_count, 301);
    world_advance(world, WORLD_HISTORY_MS * 600);
    assert_refused_after_load(from(300), ERR_HISTORY_GONE);
    ck_assert_str_eq(told(from(301)), "Pnew1 ->302");
    assert_whole();
}
END_TEST

START_TEST(a_history_is_cut_to_its_bytes)
{
    put_keys(0, 1000); /* 143 bytes each */
    world_advance(world, WORLD_HISTORY_MS * 300);
    assert_refused_after_load(from(290), ERR_HISTORY_GONE);
    ck_assert_uint_eq(changed(from(301)).items_count, 700);
}
END_TEST

START_TEST(a_position_does_not_outlive_its_history_nor_a_row_its_bucket)
{
    struct wire_changes former = {.history = world->history};
    expect(world_delete(world, 0, "before"), ERR_OK);
    watch(false);
    watch(true);
    assert_refused(world, ask(0, 2, former), ERR_HISTORY_GONE);
    world->bucket_state = WIRE_BUCKET_GONE;
    push_map();
    world_advance(world, WORLD_HISTORY_MS * 300);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, 0), 0);
}
END_TEST

START_TEST(a_change_that_no_history_has_delays_the_map)
{
    watch(false);
    world->nodes[2].are_stores_held = true;
    world_put(world, 0, "a", "1");
    watch(true);
    ck_assert_uint_lt(world->nodes[1].map_version, world->version);
    world->nodes[2].are_stores_held = false;
    world_advance(world, 200000);
    ck_assert_uint_eq(world->nodes[1].map_version, world->version);
}
END_TEST

START_TEST(history_survives_a_copy_beside_its_trimming_and_a_power_cut)
{
    put_keys(0, 10);
    begin_to_join();
    put_keys(10, 20);
    world_advance(world, WORLD_HISTORY_MS * 1300);
    world_put(world, 0, "a", "1");
    end_joining();
    expect(world_put(world, 0, "b", "1"), ERR_OK);
    world_crash(world, 3, 0);
    world_restart(world, 3);
    reconfigure("3");
    expect(world_put(world, 0, "c", "1"), ERR_OK);
    ck_assert_str_eq(told(from(21)), "Pa1 Pb1 Pc1 ->24");
}
END_TEST

START_TEST(the_halves_of_a_chain_tell_each_change_once)
{
    put_keys(0, 20);
    world_prepare(world);
    ck_assert(world_wait_prepared(world));
    put_keys(20, 40);
    ck_assert(world_split_now(world));
    put_keys(40, 60);
    world_advance(world, 5000000);
    assert_refused(world, ask(0, 11, (struct wire_changes){.chain_count = 1}), ERR_WRONG_EPOCH);
    uint32_t lower = changed(from(11)).items_count;
    uint32_t upper = changed(ask(1, 11, (struct wire_changes){0})).items_count;
    ck_assert(lower > 0 && upper > 0);
    ck_assert_uint_eq(lower + upper, 50);
    assert_whole();
}
END_TEST

START_TEST(a_change_that_is_lost_is_an_error_and_does_not_keep_the_others)
{
    reconfigure("1");
    put_keys(0, 3);
    uint8_t key[20] = {[19] = 2};
    bytes_put_u64(key + 4, cn_in_space(CN_SPACE_CHANGES, WORLD_BUCKET));
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete(batch, CN_FAMILY_OBJECTS, slice_of(key, sizeof key));
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    world->are_disks_broken = true;
    assert_refused_after_load(from(1), ERR_CORRUPT);
    world_advance(world, WORLD_HISTORY_MS * 1300);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), 4 + 1); /* objects, the ledger */
}
END_TEST

START_TEST(a_change_that_waits_for_its_repair_is_not_dropped)
{
    put_keys(0, 3);
    world_advance(world, 100000);
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    uint8_t key[20] = {[19] = 1};
    bytes_put_u64(key + 4, cn_in_space(CN_SPACE_CHANGES, WORLD_BUCKET));
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete(batch, CN_FAMILY_OBJECTS, slice_of(key, sizeof key));
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    world->are_disks_broken = true;
    assert_refused_after_load(from(1), ERR_CORRUPT);
    reconfigure("1"); /* a new head looks for old changes at once */
    world_restart(world, 2);
    push_map();
    world_advance(world, 500000);
    ck_assert_uint_eq(changed(from(1)).items_count, 3);
}
END_TEST

START_TEST(many_watchers_are_answered_over_several_steps)
{
    enum { WATCHERS = 200, CHANGES = 100 };
    uint64_t first = world->next_request + 1;
    for (unsigned i = 0; i < WATCHERS; i++)
        ask(0, 1, (struct wire_changes){.wait_ms = BOUND_POLL_MS});
    for (unsigned i = 0; i < CHANGES; i++)
        world_put(world, 0, "a", "1");
    world_advance(world, 100000);
    for (unsigned i = 0; i < WATCHERS; i++)
        ck_assert_uint_gt(changed(first + i).items_count, 0);
}
END_TEST

/* R122 */
START_TEST(the_loop_reads_changes_only_after_another_thread_has_loaded_them)
{
    struct world_node *tail = &world->nodes[world_tail(world, 0)];
    put_keys(0, 30);
    world_run(world);
    tail->are_works_held = true;
    uint64_t before = kv_memory_gets(tail->store);
    uint64_t request = 0;
    for (unsigned i = 0; i < 10; i++)
        request = from(1);
    world_run(world);
    ck_assert_uint_eq(kv_memory_gets(tail->store), before);
    tail->are_works_held = false;
    ck_assert_uint_eq(changed(request).items_count, 30);
    ck_assert_uint_eq(kv_memory_gets(tail->store) - before, 10ULL * 2 * 31); /* with the ledger */
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        the_loop_reads_changes_only_after_another_thread_has_loaded_them,
        each_change_is_told_and_nothing_else,
        a_change_describes_its_own_version_after_an_overwrite,
        details_are_recorded_only_from_their_feature_level_on,
        versions_are_told_with_their_ids,
        a_request_waits_for_a_committed_change_under_its_prefix,
        waiting_ends_with_the_epoch_and_with_the_lease,
        old_changes_go_and_who_missed_them_is_told,
        a_history_is_cut_to_its_bytes,
        a_position_does_not_outlive_its_history_nor_a_row_its_bucket,
        a_change_that_no_history_has_delays_the_map,
        history_survives_a_copy_beside_its_trimming_and_a_power_cut,
        the_halves_of_a_chain_tell_each_change_once,
        a_change_that_is_lost_is_an_error_and_does_not_keep_the_others,
        a_change_that_waits_for_its_repair_is_not_dropped,
        many_watchers_are_answered_over_several_steps,
    };
    return fixture_run("chain_history", tests, ARRAY_COUNT(tests), set_up);
}
