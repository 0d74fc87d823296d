/* Scans run in slices outside the core's steps, and listings queue for them (R122, R123). The
 * chain's replicas are nodes 1 and 2. Works run only when a test says so. */
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/work.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { TAIL = 2, KEYS = 40, SLICE_WORK = 20 };

static struct world_node *tail(void)
{
    return &world->nodes[TAIL];
}

static void put(const char *key)
{
    (void)expect(send_put(key, slice_of_text("value"), (struct wire_put){0}), ERR_OK);
}

static void restart_tail(void)
{
    world_crash(world, TAIL, SIZE_MAX);
    world_restart(world, TAIL);
    reconfigure("12");
}

static void set_up(void)
{
    char key[16];
    world->scan_work = SLICE_WORK;
    restart_tail();
    for (unsigned i = 0; i < KEYS; i++)
        put(text_format(key, sizeof key, "k%02u", i));
    tail()->are_works_held = true;
}

/* Listings with different limits are not equal. */
static uint64_t ask_on(uint64_t conn, uint32_t limit)
{
    struct wire_chain_at chain = {.chain = 0, .epoch = world->rows[0].epoch};
    struct wire_message message = {.type = WIRE_LIST};
    message.u.list = (struct wire_list){.request = ++world->next_request,
                                        .map_version = world->version,
                                        .bucket = WORLD_BUCKET,
                                        .limit = limit,
                                        .chains = &chain,
                                        .chains_count = 1};
    world_client(world, TAIL, conn, &message);
    world_flush(world);
    return message.u.list.request;
}

static uint64_t ask(void)
{
    return ask_on(1, 0);
}

static uint32_t works_count(void)
{
    uint32_t count = 0;
    LIST_FOREACH (link, &tail()->works)
        count++;
    return count;
}

static struct cn_work *run_slice_on(const struct kv *kv)
{
    ck_assert(!list_is_empty(&tail()->works));
    struct cn_work *work = CONTAINER_OF(list_first(&tail()->works), struct cn_work, link);
    list_remove(&work->link);
    cn_work_run(work, kv);
    return work;
}

static struct cn_work *run_slice(void)
{
    return run_slice_on(&tail()->kv);
}

static void report_slice(struct cn_work *work)
{
    struct cn_event event = {.kind = CN_EVENT_WORKED, .work = work};
    world_event(world, TAIL, &event);
    cn_work_free(work);
    world_flush(world);
}

static uint32_t run_all_slices(void)
{
    uint32_t count = 0;
    for (; works_count() > 0; count++)
        report_slice(run_slice());
    return count;
}

static uint32_t items_of(uint64_t request)
{
    return expect_reply(request, WIRE_LISTED)->u.listed.items_count;
}

static uint64_t reads(void)
{
    return kv_memory_scans(tail()->store) + kv_memory_gets(tail()->store);
}

START_TEST(a_listing_reads_only_in_slices_and_others_are_served_between_them)
{
    restart_tail(); /* it has no count in memory */
    uint64_t before = reads();
    uint64_t request = ask();
    ck_assert_uint_eq(reads(), before);
    report_slice(run_slice());
    assert_no_reply(world, request);
    put("z");
    ck_assert_uint_ge(run_all_slices(), KEYS / SLICE_WORK);
    ck_assert_uint_eq(items_of(request), KEYS);
}
END_TEST

START_TEST(a_listing_is_refused_if_the_epoch_ends_during_its_scan)
{
    uint64_t request = ask();
    report_slice(run_slice());
    reconfigure("1");
    (void)run_all_slices();
    assert_refused(world, request, ERR_WRONG_EPOCH);
}
END_TEST

/* A resync in the new epoch may have replaced the records that it could not read. */
START_TEST(what_a_scan_has_found_does_not_count_in_another_epoch)
{
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("k01"));
    (void)ask();
    world->are_disks_broken = true;
    kv_memory_cut(tail()->store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_CORRUPT);
    struct cn_work *slice = run_slice();
    kv_memory_mend(tail()->store);
    reconfigure("21");
    struct cn_event event = {.kind = CN_EVENT_WORKED, .work = slice};
    world_event(world, TAIL, &event);
    ck_assert(!world_view(world, TAIL, 0).is_damaged);
    cn_work_free(slice);
}
END_TEST

START_TEST(a_listing_is_refused_when_the_lease_ends_during_its_scan)
{
    uint64_t request = ask();
    tail()->is_beat_lost = true;
    world_advance(world, 3000000);
    assert_refused(world, request, ERR_NO_LEASE);
    ck_assert_uint_le(run_all_slices(), 2);
}
END_TEST

START_TEST(duplicates_share_a_scan_and_are_all_answered)
{
    uint64_t scans = kv_memory_scans(tail()->store);
    uint64_t first = ask();
    report_slice(run_slice());
    uint64_t second = ask();
    (void)run_all_slices();
    ck_assert_uint_eq(kv_memory_scans(tail()->store), scans + 1);
    ck_assert_uint_eq(items_of(first), KEYS);
    ck_assert_uint_eq(items_of(second), KEYS);
}
END_TEST

START_TEST(equal_listings_after_a_write_share_the_next_scan)
{
    uint64_t first = ask();
    report_slice(run_slice());
    put("a");
    uint64_t second = ask();
    world_advance(world,
                  BOUND_SCAN_WAIT_MS * 2000ULL); /* waiting for an equal one is no overload */
    uint64_t third = ask();
    ck_assert_uint_eq(works_count(), 1);
    uint64_t scans = kv_memory_scans(tail()->store);
    (void)run_all_slices();
    ck_assert_uint_eq(kv_memory_scans(tail()->store), scans + 1);
    ck_assert_uint_eq(items_of(first), KEYS);
    ck_assert_uint_eq(items_of(second), KEYS + 1);
    ck_assert_uint_eq(items_of(third), KEYS + 1);
}
END_TEST

static void close_connection(uint64_t conn)
{
    struct cn_event gone = {.kind = CN_EVENT_CLIENT_GONE, .conn = conn};
    world_event(world, TAIL, &gone);
}

START_TEST(a_scan_ends_with_the_last_connection_that_waits_for_it)
{
    (void)ask_on(7, 0);
    uint64_t other = ask_on(8, 0);
    close_connection(7);
    uint32_t slices = run_all_slices();
    ck_assert_uint_eq(items_of(other), KEYS);

    uint64_t dropped = ask_on(9, 0);
    close_connection(9);
    ck_assert_uint_lt(run_all_slices(), slices);
    assert_no_reply(world, dropped);
}
END_TEST

START_TEST(one_connection_leaves_scans_for_others_and_its_excess_is_refused)
{
    uint64_t first = ask_on(7, 100);
    uint64_t last = 0;
    for (uint32_t i = 1; i < BOUND_LISTINGS / 2; i++)
        last = ask_on(7, 100 + i);
    ck_assert_uint_eq(works_count(), BOUND_SCANS / 2);
    assert_no_reply(world, last);
    assert_refused(world, ask_on(7, 1), ERR_BUSY);
    uint64_t other = ask_on(8, 1);
    ck_assert_uint_eq(works_count(), (BOUND_SCANS / 2) + 1);

    world_advance(world, (BOUND_SCAN_WAIT_MS + 200) * 1000ULL);
    assert_refused(world, last, ERR_BUSY);
    (void)run_all_slices();
    ck_assert_uint_eq(items_of(first), KEYS);
    ck_assert_uint_eq(items_of(other), 1);
}
END_TEST

START_TEST(the_next_scan_goes_to_the_connection_with_the_fewest)
{
    for (uint32_t i = 0; i < 4 * BOUND_SCANS; i++)
        (void)ask_on(7 + (i % 2), 100 + i);
    uint64_t late = ask_on(9, 1);
    while (world_reply(world, late) == NULL)
        report_slice(run_slice());
    ck_assert_ptr_null(world_reply(world, late - (3ULL * BOUND_SCANS))); /* the first that queued */
    (void)run_all_slices();
}
END_TEST

/* The scan finds fewer objects than were counted at its plan, and fewer than at its end. */
START_TEST(writes_around_a_scan_are_not_taken_for_lost_records)
{
    uint64_t request = ask();
    (void)expect(send_delete("k00", (struct wire_delete){0}), ERR_OK);
    report_slice(run_slice());
    put("z");
    (void)run_all_slices();
    ck_assert_uint_eq(items_of(request), KEYS);
    ck_assert(!world_view(world, TAIL, 0).is_damaged);
}
END_TEST

static void hide_from(const char *name)
{
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text(name));
    world->are_disks_broken = true;
    kv_memory_cut(tail()->store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_OK);
}

static void assert_found_corrupt(uint64_t request)
{
    (void)run_all_slices();
    assert_refused(world, request, ERR_NOT_READY);
    ck_assert(world_view(world, TAIL, 0).is_damaged);
}

/* The scan finds as many objects as were counted at its plan. */
START_TEST(a_put_before_a_scan_does_not_make_up_for_a_missed_record)
{
    uint64_t request = ask();
    put("a");
    hide_from("k39");
    assert_found_corrupt(request);
}
END_TEST

/* The scan finds as many objects as are counted at its end. */
START_TEST(a_delete_during_a_scan_does_not_excuse_a_missed_record)
{
    uint64_t request = ask();
    hide_from("k39");
    report_slice(run_slice());
    (void)expect(send_delete("k00", (struct wire_delete){0}), ERR_OK);
    assert_found_corrupt(request);
}
END_TEST

static unsigned puts_left;

static struct kv_iterator *iterate_after_a_put(void *context, unsigned family, struct slice from,
                                               struct slice to)
{
    char key[16];
    if (family == CN_FAMILY_OBJECTS && puts_left > 0) {
        puts_left--;
        put(text_format(key, sizeof key, "z%u", (unsigned)world->next_request));
    }
    return tail()->kv.ops->iterate_heads(context, family, from, to);
}

/* A put changes the count during each of the scan's first `openings`. */
static uint64_t list_during_puts(unsigned openings)
{
    restart_tail(); /* it has no count in memory */
    struct kv_ops ops = *tail()->kv.ops;
    ops.iterate_heads = iterate_after_a_put;
    const struct kv kv = {.ops = &ops, .context = tail()->kv.context};
    uint64_t request = ask();
    for (puts_left = openings; works_count() > 0;)
        report_slice(run_slice_on(&kv));
    ck_assert_uint_eq(puts_left, 0);
    return request;
}

START_TEST(a_listing_whose_count_keeps_changing_is_retried_once_and_then_refused)
{
    enum { OPENINGS = 2 * 16 };
    ck_assert_uint_eq(items_of(list_during_puts(OPENINGS - 1)), KEYS + OPENINGS - 1);
    assert_refused(world, list_during_puts(OPENINGS), ERR_BUSY);
    ck_assert(!world_view(world, TAIL, 0).is_damaged);
}
END_TEST

START_TEST(a_count_that_changes_during_its_probe_is_not_kept)
{
    restart_tail();
    (void)ask();
    struct cn_work *probe = run_slice();
    put("z");
    report_slice(probe);
    (void)run_all_slices();
    uint64_t request = world_list_by(world, TAIL, (struct wire_list){.want_usage = true});
    tail()->are_works_held = false;
    ck_assert_uint_eq(expect_reply(request, WIRE_LISTED)->u.listed.objects, KEYS + 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_listing_reads_only_in_slices_and_others_are_served_between_them,
        a_listing_is_refused_if_the_epoch_ends_during_its_scan,
        what_a_scan_has_found_does_not_count_in_another_epoch,
        a_listing_is_refused_when_the_lease_ends_during_its_scan,
        duplicates_share_a_scan_and_are_all_answered,
        equal_listings_after_a_write_share_the_next_scan,
        a_scan_ends_with_the_last_connection_that_waits_for_it,
        one_connection_leaves_scans_for_others_and_its_excess_is_refused,
        the_next_scan_goes_to_the_connection_with_the_fewest,
        writes_around_a_scan_are_not_taken_for_lost_records,
        a_put_before_a_scan_does_not_make_up_for_a_missed_record,
        a_delete_during_a_scan_does_not_excuse_a_missed_record,
        a_listing_whose_count_keeps_changing_is_retried_once_and_then_refused,
        a_count_that_changes_during_its_probe_is_not_kept,
    };
    return fixture_run("listing_queue", tests, ARRAY_COUNT(tests), set_up);
}
