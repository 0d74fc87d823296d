/* Repair (R59, R60, R64) when peers send nonsense, when there is more damage than fits a message,
 * and when a lost record leaves others behind that depend on it. */
#include "base/bytes.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_token.h"
#include "chainnode/core/types/spaces.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { SETTLE_US = 300000, REPAIR_US = 4000000, CLIENT = 7, MULTI = 900, FIRST_UPLOAD = 100 };

static const char *key_of(unsigned object)
{
    static char key[16];
    return text_format(key, sizeof key, "key-%03u", object);
}

static void leave_node_1_alone(void)
{
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
}

static void lose(unsigned family, struct cn_key key)
{
    world_advance(world, SETTLE_US);
    world->are_disks_broken = true;
    ck_assert(kv_memory_lose(world->nodes[1].store, family, cn_key_slice(&key)));
}

static void store_record(unsigned family, struct slice key, struct slice value)
{
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, family, key, value, NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
}

static struct buf *read_record(unsigned family, struct slice key)
{
    struct buf *record = NULL;
    ck_assert_int_eq(kv_get(&world->nodes[1].kv, family, key, &record), ERR_OK);
    return record;
}

static void scrub(void)
{
    world_scrub(world, 1, 0);
    world_advance(world, REPAIR_US);
}

static bool is_corrupt(void)
{
    return (world->nodes[1].flags[0] & WIRE_REPORT_ROTTEN) != 0;
}

/* What chain-restart-from does. */
static void give_up_lost_records(void)
{
    struct world_row *row = &world->rows[0];
    ck_assert(is_corrupt());
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("1");
    world_advance(world, REPAIR_US);
    ck_assert(!is_corrupt());
}

static const struct wire_damage_listed *list_damage(uint32_t chain, struct id128 upload)
{
    uint64_t request = ++world->next_request;
    struct wire_message message = {
        .type = WIRE_DAMAGE_LIST,
        .u.damage_list = {.request = request, .chain = chain, .upload = upload}};
    world_client(world, 1, CLIENT, &message);
    return &expect_reply(request, WIRE_DAMAGE_LISTED)->u.damage_listed;
}

/* ---- peers ---- */

static void receive_from_node_2(const struct wire_message *message)
{
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_NODE,
                             .node = 2,
                             .incarnation = world->nodes[2].incarnation,
                             .message = message};
    world_event(world, 1, &event);
    world_flush(world);
}

static size_t replies_to_fetch(struct wire_records_fetch fetch)
{
    world_lose_messages(world);
    receive_from_node_2(
        &(struct wire_message){.type = WIRE_RECORDS_FETCH, .u.records_fetch = fetch});
    return world_count_messages(world, WIRE_RECORDS_FETCHED);
}

START_TEST(records_are_given_only_from_the_named_chain_and_its_replicated_families)
{
    struct cn_key from = cn_key_chain(0);
    struct cn_key to = cn_key_chain(1);
    struct cn_key beyond = cn_key_chain(2);
    const struct wire_records_fetch good = {
        .family = CN_FAMILY_OBJECTS, .from = cn_key_slice(&from), .to = cn_key_slice(&to)};
    struct wire_records_fetch bad[] = {good, good, good, good};
    bad[0].chain = BOUND_CHAINS;
    bad[1].family = CN_FAMILY_META;
    bad[2].to = cn_key_slice(&beyond);
    bad[3].from = slice_of(NULL, 0);
    ck_assert_uint_eq(replies_to_fetch(good), 1);
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++)
        ck_assert_msg(replies_to_fetch(bad[i]) == 0, "request %zu is answered", i);
}
END_TEST

START_TEST(a_chunk_of_an_impossible_chain_is_not_looked_for)
{
    struct wire_message fetch = {.type = WIRE_CHUNK_FETCH, .u.chunk_fetch.chain = BOUND_CHAINS};
    receive_from_node_2(&fetch);
    ck_assert_uint_eq(world_count_messages(world, WIRE_CHUNK_FETCHED), 0);
    fetch.u.chunk_fetch.chain = 0;
    receive_from_node_2(&fetch);
    ck_assert_uint_eq(world_count_messages(world, WIRE_CHUNK_FETCHED), 1);
}
END_TEST

/* Node 2's records arrive with their last byte missing, and once more for another chain. */
static bool spoil_records(struct world *same, const struct world_message *sent, void *count)
{
    if (sent->message.type != WIRE_RECORDS_FETCHED || sent->from != 2)
        return true;
    struct wire_message spoiled = sent->message;
    struct cn_event event = {
        .kind = CN_EVENT_RECEIVE_NODE, .node = 2, .incarnation = sent->incarnation};
    event.message = &spoiled;
    spoiled.u.records_fetched.chain++;
    world_event(same, 1, &event);
    spoiled.u.records_fetched.chain--;
    spoiled.payload = buf_view(sent->message.payload, 0, sent->message.payload->length - 1);
    world_event(same, 1, &event);
    buf_unref(spoiled.payload);
    ++*(unsigned *)count;
    return false;
}

START_TEST(records_that_arrive_cut_off_repair_nothing_and_are_asked_for_again)
{
    unsigned spoiled = 0;
    for (unsigned i = 0; i < 3; i++)
        expect(world_put(world, 0, key_of(i), "value"), ERR_OK);
    world_advance(world, SETTLE_US);
    reconfigure("1");
    lose(CN_FAMILY_OBJECTS, cn_key_object(0, WORLD_BUCKET, slice_of_text(key_of(0))));
    world->filter = spoil_records;
    world->filter_context = &spoiled;
    scrub();
    ck_assert_uint_gt(spoiled, 0);
    assert_refused(world, world_get(world, 0, key_of(0)), ERR_CORRUPT);
    world->filter = NULL;
    for (unsigned i = 0; i < 30 && is_corrupt(); i++)
        world_advance(world, REPAIR_US);
    assert_value(world, world_get(world, 0, key_of(0)), "value");
}
END_TEST

/* ---- the scrub ---- */

START_TEST(objects_and_parts_that_cannot_be_decoded_are_found_and_repaired)
{
    const struct id128 multi = {0, MULTI};
    const struct {
        unsigned family;
        struct cn_key key;
    } records[] = {
        {CN_FAMILY_OBJECTS, cn_key_object(0, WORLD_BUCKET, slice_of_text("small"))},
        {CN_FAMILY_MULTI, cn_key_part(0, WORLD_BUCKET, slice_of_text("large"), multi, 1)},
    };
    expect(world_put(world, 0, "small", "value"), ERR_OK);
    expect(world_open(world, 0, "large", MULTI), ERR_OK);
    expect(world_part(world, 0, "large", MULTI, 1, FIRST_UPLOAD, "part"), ERR_OK);
    world_advance(world, SETTLE_US);
    reconfigure("1");
    world->are_disks_broken = true;
    for (size_t i = 0; i < ARRAY_COUNT(records); i++) {
        struct slice key = cn_key_slice(&records[i].key);
        struct buf *before = read_record(records[i].family, key);
        ck_assert_ptr_nonnull(before);
        store_record(records[i].family, key, slice_of_text("?"));
        scrub();
        struct buf *after = read_record(records[i].family, key);
        ck_assert_msg(slice_equal(buf_slice(before), buf_slice(after)), "record %zu", i);
        ck_assert(!is_corrupt());
        buf_unref(before);
        buf_unref(after);
    }
}
END_TEST

/* Such a record is not in the content sum, so it is not repaired in place: it takes a resync. */
START_TEST(an_open_upload_that_cannot_be_decoded_marks_the_replica_as_corrupt)
{
    struct cn_key key = cn_key_upload(0, (struct id128){0, FIRST_UPLOAD});
    world_stage(world, 0, "staged", FIRST_UPLOAD, 0, "data");
    world_advance(world, SETTLE_US);
    scrub();
    ck_assert(!is_corrupt());
    world->are_disks_broken = true;
    store_record(CN_FAMILY_UPLOADS, cn_key_slice(&key), slice_of_text("?"));
    scrub();
    ck_assert(is_corrupt());
}
END_TEST

/* ---- what operators are shown ---- */

START_TEST(more_damaged_objects_than_fit_a_page_are_each_listed_once)
{
    enum { OBJECTS = BOUND_DAMAGED_ITEMS + 3 };
    bool is_listed[OBJECTS] = {0};
    world->judged_every = 256;
    world->are_disks_broken = true;
    leave_node_1_alone();
    for (unsigned i = 0; i < OBJECTS; i++) {
        world_stage(world, 0, key_of(i), FIRST_UPLOAD + i, 0, "data");
        world_run(world);
        expect(world_publish(world, 0, key_of(i), FIRST_UPLOAD + i, 1, 4, 4), ERR_OK);
    }
    world_advance(world, SETTLE_US);
    for (unsigned i = 0; i < OBJECTS; i++) {
        struct cn_key key = cn_key_chunk(0, (struct id128){0, FIRST_UPLOAD + i}, 0);
        ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    }
    world_scrub(world, 1, 0);
    struct wire_damage_listed page = {0};
    unsigned count = 0;
    for (unsigned pages = 1; pages <= 2; pages++) {
        page = *list_damage(page.chain, page.upload);
        ck_assert_int_eq(page.truncated, pages == 1);
        for (uint32_t i = 0; i < page.items_count; i++, count++)
            for (unsigned k = 0; k < OBJECTS; k++)
                is_listed[k] |= slice_equal(page.items[i].key, slice_of_text(key_of(k)));
    }
    ck_assert_uint_eq(count, OBJECTS);
    ck_assert_ptr_null(memchr(is_listed, false, sizeof is_listed));
}
END_TEST

START_TEST(a_corrupt_chunk_of_a_part_is_listed_under_its_upload_and_then_under_the_object)
{
    leave_node_1_alone();
    expect(world_open(world, 0, "large", MULTI), ERR_OK);
    expect(world_part(world, 0, "large", MULTI, 1, FIRST_UPLOAD, "only part"), ERR_OK);
    lose(CN_FAMILY_CHUNKS, cn_key_chunk(0, (struct id128){0, FIRST_UPLOAD}, 0));
    const uint8_t kinds[] = {WIRE_DAMAGED_UPLOAD, WIRE_DAMAGED_OBJECT};
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
        if (kinds[i] == WIRE_DAMAGED_OBJECT)
            expect(world_complete(world, 0, "large", MULTI, (uint32_t[]){1, 0}), ERR_OK);
        world_advance(world, SETTLE_US);
        scrub();
        const struct wire_damage_listed *page = list_damage(0, (struct id128){0});
        ck_assert_uint_eq(page->items_count, 1);
        ck_assert_uint_eq(page->items[0].kind, kinds[i]);
        ck_assert(slice_equal(page->items[0].key, slice_of_text("large")));
    }
}
END_TEST

static const struct wire_copy *list_two_copies(void)
{
    uint64_t request = ++world->next_request;
    struct wire_message message = {.type = WIRE_RESCUE, .u.rescue.request = request};
    world_client(world, 1, CLIENT, &message);
    const struct wire_message *reply = world_reply(world, request);
    ck_assert(reply->type == WIRE_RESCUED && reply->u.rescued.copies_count == 2);
    return reply->u.rescued.copies;
}

/* An operator chooses among stale copies by these figures (R62). */
START_TEST(a_copy_from_before_a_split_is_listed_with_each_object_counted_once)
{
    enum { OBJECTS = 20 };
    uint64_t in_chain_1 = 0;
    world->tells_deaths = true;
    for (unsigned i = 0; i < OBJECTS; i++)
        expect(world_put(world, 0, key_of(i), "value"), ERR_OK);
    world_advance(world, SETTLE_US);
    world_crash(world, 1, SIZE_MAX);
    reconfigure("2");
    ck_assert(world_split_now(world));
    for (unsigned i = 0; i < OBJECTS; i++)
        in_chain_1 += world_chain_of(world, key_of(i));
    world_crash(world, 2, SIZE_MAX);
    world_restart(world, 1);

    const struct wire_copy *copies = list_two_copies();
    ck_assert(copies[0].objects == OBJECTS && (copies[0].flags & WIRE_COPY_UNSPLIT) != 0);
    ck_assert_int_eq(copies[1].state, WIRE_COPY_SPLITTING);
    world_advance(world, REPAIR_US);
    copies = list_two_copies();
    ck_assert(copies[0].flags == 0 && copies[1].flags == 0);
    ck_assert_uint_eq(copies[0].objects, OBJECTS - in_chain_1);
    ck_assert_uint_eq(copies[1].objects, in_chain_1);
}
END_TEST

/* ---- what depends on a lost record ---- */

START_TEST(the_parts_of_a_lost_multipart_upload_go_with_it)
{
    leave_node_1_alone();
    for (unsigned i = 0; i < 2; i++) {
        expect(world_open(world, 0, key_of(i), MULTI + i), ERR_OK);
        expect(world_part(world, 0, key_of(i), MULTI + i, 1, FIRST_UPLOAD + i, "part"), ERR_OK);
    }
    lose(CN_FAMILY_MULTI,
         cn_key_multi(0, WORLD_BUCKET, slice_of_text(key_of(0)), (struct id128){0, MULTI}));
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_MULTI, 0), 3);
    scrub();
    give_up_lost_records();
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_MULTI, 0), 2);
    expect(world_complete(world, 0, key_of(1), MULTI + 1, (uint32_t[]){1, 0}), ERR_OK);
}
END_TEST

START_TEST(the_last_replica_ends_an_upload_with_the_parts_behind_a_corrupt_block)
{
    expect(world_open(world, 0, "large", MULTI), ERR_OK);
    for (uint32_t number = 1; number <= 3; number++)
        expect(world_part(world, 0, "large", MULTI, number, FIRST_UPLOAD + number, "part"), ERR_OK);
    world_advance(world, SETTLE_US);
    world->is_link_cut[1][2] = true;
    (void)world_complete(world, 0, "large", MULTI, (uint32_t[]){1, 2, 0});
    world_run(world);
    struct cn_key block =
        cn_key_part(0, WORLD_BUCKET, slice_of_text("large"), (struct id128){0, MULTI}, 2);
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_MULTI, cn_key_slice(&block), ERR_CORRUPT);
    leave_node_1_alone();
    world_advance(world, SETTLE_US);
    ck_assert_uint_gt(kv_memory_cuts_met(world->nodes[1].store), 0);
    kv_memory_mend(world->nodes[1].store);
    world_advance(world, REPAIR_US);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_MULTI, 0), 0);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_CHUNKS, 0), 2);
}
END_TEST

/* Part 2 is in the object, and part 3 is not. Neither can be read when the upload ends. */
START_TEST(parts_that_are_readable_again_after_their_upload_has_ended_are_deleted)
{
    struct cn_key keys[2];
    struct buf *records[2];
    expect(world_open(world, 0, "large", MULTI), ERR_OK);
    for (uint32_t number = 1; number <= 3; number++)
        expect(world_part(world, 0, "large", MULTI, number, FIRST_UPLOAD + number, "part"), ERR_OK);
    world_advance(world, SETTLE_US);
    world->is_link_cut[1][2] = true;
    (void)world_complete(world, 0, "large", MULTI, (uint32_t[]){1, 2, 0});
    world_run(world);
    world->are_disks_broken = true;
    struct kv_batch *again = kv_batch_new();
    for (uint32_t i = 0; i < 2; i++) {
        keys[i] =
            cn_key_part(0, WORLD_BUCKET, slice_of_text("large"), (struct id128){0, MULTI}, 2 + i);
        struct slice key = cn_key_slice(&keys[i]);
        ck_assert_int_eq(kv_get(&world->nodes[1].kv, CN_FAMILY_MULTI, key, &records[i]), ERR_OK);
        kv_batch_put(again, CN_FAMILY_MULTI, key, slice_of(NULL, 0), records[i]);
        buf_unref(records[i]);
        ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_MULTI, key));
    }
    leave_node_1_alone();
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0) > 0, true);
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, again), ERR_OK);
    kv_batch_free(again);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_MULTI, 0), 2);
    world_scrub(world, 1, 0);
    world_advance(world, REPAIR_US);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_MULTI, 0), 0);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_CHUNKS, 0), 2);
    world_scrub(world, 1, 0);
    world_advance(world, REPAIR_US);
    ck_assert_uint_eq(world->nodes[1].flags[0] & (WIRE_REPORT_ROTTEN | WIRE_REPORT_CORRUPT), 0);
}
END_TEST

/* The upload's record cannot be read while the last replica applies the entry that ends it. If the
 * record is still stored after that, it becomes readable again. */
static void end_unreadable_upload(bool completes)
{
    struct cn_key key =
        cn_key_multi(0, WORLD_BUCKET, slice_of_text("large"), (struct id128){0, MULTI});
    struct slice name = cn_key_slice(&key);
    expect(world_open(world, 0, "large", MULTI), ERR_OK);
    expect(world_part(world, 0, "large", MULTI, 1, FIRST_UPLOAD, "part"), ERR_OK);
    world_advance(world, SETTLE_US);
    world->is_link_cut[1][2] = true;
    if (completes)
        (void)world_complete(world, 0, "large", MULTI, (uint32_t[]){1, 0});
    else
        (void)world_close(world, 0, "large", MULTI);
    world_run(world);
    struct buf *record = read_record(CN_FAMILY_MULTI, name);
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_MULTI, name));
    leave_node_1_alone();
    world_advance(world, SETTLE_US);
    ck_assert_uint_gt(kv_memory_damage_met(world->nodes[1].store), 0);
    if (kv_memory_lose(world->nodes[1].store, CN_FAMILY_MULTI, name))
        store_record(CN_FAMILY_MULTI, name, buf_slice(record));
    buf_unref(record);
    world_scrub(world, 1, 0);
    world_advance(world, REPAIR_US);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_MULTI, 0), 0);
    give_up_lost_records();
    expect(world_close(world, 0, "large", MULTI), ERR_UPLOAD_GONE);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_CHUNKS, 0), completes ? 1 : 0);
}

START_TEST(an_upload_that_is_completed_while_its_record_is_unreadable_does_not_return)
{
    end_unreadable_upload(true);
}
END_TEST

START_TEST(an_upload_that_is_aborted_while_its_record_is_unreadable_does_not_return)
{
    end_unreadable_upload(false);
}
END_TEST

static struct cn_key ledger_key(void)
{
    uint8_t bucket[8];
    bytes_put_u64(bucket, WORLD_BUCKET);
    return cn_key_object(0, cn_in_space(CN_SPACE_LEDGERS, 0), slice_of(bucket, sizeof bucket));
}

/* Three objects, their three changes, and the ledger of those. */
static void put_with_change_feed(void)
{
    leave_node_1_alone();
    world->history = world->version + 1;
    push_map();
    for (unsigned i = 0; i < 3; i++)
        expect(world_put(world, 0, key_of(i), "value"), ERR_OK);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), 7);
}

START_TEST(the_changes_of_a_lost_ledger_go_with_it)
{
    put_with_change_feed();
    lose(CN_FAMILY_OBJECTS, ledger_key());
    scrub();
    give_up_lost_records();
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), 3);
    for (unsigned i = 0; i < 3; i++)
        assert_value(world, world_get(world, 0, key_of(i)), "value");
}
END_TEST

START_TEST(changes_stay_when_only_an_object_is_lost)
{
    put_with_change_feed();
    lose(CN_FAMILY_OBJECTS, cn_key_object(0, WORLD_BUCKET, slice_of_text(key_of(1))));
    scrub();
    give_up_lost_records();
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), 6);
}
END_TEST

/* ---- work that no client asks for ---- */

static void put_with_token(uint64_t token)
{
    expect(send_put("token", slice_of_text("x"), (struct wire_put){.token = {1, token}}), ERR_OK);
}

/* A new world in which node 1 is the last replica, and has records of every kind. */
static void fill_last_replica(void)
{
    world_free(world);
    world = world_new(4, 1);
    reconfigure("12");
    put_with_change_feed();
    put_with_token(1);
    expect(world_stage(world, 0, "staged", FIRST_UPLOAD, 0, "data"), ERR_OK);
    expect(world_open(world, 0, "large", MULTI), ERR_OK);
    expect(world_part(world, 0, "large", MULTI, 1, FIRST_UPLOAD + 1, "part"), ERR_OK);
    expect(world_part(world, 0, "large", MULTI, 1, FIRST_UPLOAD + 2, "again"), ERR_OK);
    world_advance(world, SETTLE_US);
    world->are_disks_broken = true;
}

/* False: the family has fewer records. */
static bool damage_record(unsigned family, unsigned index)
{
    struct kv_scan rows = cn_scan_chain(&world->nodes[1].kv, family, 0);
    struct buf *key = NULL;
    for (unsigned i = 0; key == NULL && kv_scan_next(&rows); i++)
        key = i == index ? buf_copy(rows.key) : NULL;
    ck_assert_int_eq(kv_scan_end(&rows), ERR_OK);
    bool is_damaged =
        key != NULL && kv_memory_damage(world->nodes[1].store, family, buf_slice(key));
    buf_unref(key);
    return is_damaged;
}

/* Such work is repeated after every start, so the node would stay down with all its chains. */
START_TEST(no_corrupt_record_stops_an_idle_last_replica)
{
    enum { ALL_TIMERS_US = 40000000 };
    static const unsigned families[] = {CN_FAMILY_OBJECTS,  CN_FAMILY_CHUNKS, CN_FAMILY_UPLOADS,
                                        CN_FAMILY_SESSIONS, CN_FAMILY_PURGE,  CN_FAMILY_MULTI,
                                        CN_FAMILY_TOKENS};
    char stops[512] = "";
    for (size_t i = 0; i < ARRAY_COUNT(families); i++) {
        unsigned index = 0;
        for (fill_last_replica(); damage_record(families[i], index); fill_last_replica()) {
            world_advance(world, ALL_TIMERS_US);
            size_t used = strlen(stops);
            if (world->nodes[1].halted != ERR_OK)
                text_format(stops + used, sizeof stops - used, " %u/%u", families[i], index);
            index++;
        }
        ck_assert_msg(index > 0, "family %u has no record", families[i]);
    }
    ck_assert_msg(stops[0] == '\0', "the node stops at these families/records:%s", stops);
}
END_TEST

/* A transaction's last entry carries its token, and is ordered again after every start. */
START_TEST(an_old_token_that_is_corrupt_stops_no_new_one)
{
    fill_last_replica();
    struct cn_key from = cn_key_token_age(0, 0);
    struct cn_key to = cn_key_token_age(0, UINT64_MAX);
    struct kv_scan rows = kv_scan_begin(&world->nodes[1].kv, CN_FAMILY_TOKENS, cn_key_slice(&from),
                                        cn_key_slice(&to));
    ck_assert(kv_scan_next(&rows));
    struct buf *oldest = buf_copy(rows.key);
    ck_assert_int_eq(kv_scan_end(&rows), ERR_OK);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_TOKENS, buf_slice(oldest)));
    buf_unref(oldest);
    put_with_token(2);
    ck_assert_uint_gt(kv_memory_damage_met(world->nodes[1].store), 0);
}
END_TEST

/* ---- a start ---- */

START_TEST(the_stored_gaps_of_a_chain_that_is_gone_are_deleted)
{
    enum { GONE = 5 };
    struct cn_key key = cn_key_gaps(GONE);
    struct buf *record = cn_gaps_encode(&(struct cn_gaps){0}, false);
    world_crash(world, 1, SIZE_MAX);
    store_record(CN_FAMILY_META, cn_key_slice(&key), buf_slice(record));
    buf_unref(record);
    world_restart(world, 1);
    world_advance(world, SETTLE_US);
    ck_assert_ptr_null(read_record(CN_FAMILY_META, cn_key_slice(&key)));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        records_are_given_only_from_the_named_chain_and_its_replicated_families,
        a_chunk_of_an_impossible_chain_is_not_looked_for,
        records_that_arrive_cut_off_repair_nothing_and_are_asked_for_again,
        objects_and_parts_that_cannot_be_decoded_are_found_and_repaired,
        an_open_upload_that_cannot_be_decoded_marks_the_replica_as_corrupt,
        more_damaged_objects_than_fit_a_page_are_each_listed_once,
        a_corrupt_chunk_of_a_part_is_listed_under_its_upload_and_then_under_the_object,
        a_copy_from_before_a_split_is_listed_with_each_object_counted_once,
        the_parts_of_a_lost_multipart_upload_go_with_it,
        the_last_replica_ends_an_upload_with_the_parts_behind_a_corrupt_block,
        parts_that_are_readable_again_after_their_upload_has_ended_are_deleted,
        an_upload_that_is_completed_while_its_record_is_unreadable_does_not_return,
        an_upload_that_is_aborted_while_its_record_is_unreadable_does_not_return,
        the_changes_of_a_lost_ledger_go_with_it,
        changes_stay_when_only_an_object_is_lost,
        no_corrupt_record_stops_an_idle_last_replica,
        an_old_token_that_is_corrupt_stops_no_new_one,
        the_stored_gaps_of_a_chain_that_is_gone_are_deleted,
    };
    return fixture_run("chain_repair_errors", tests, ARRAY_COUNT(tests), NULL);
}
