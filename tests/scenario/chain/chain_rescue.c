/* After chain-restart-from, a copy from before a split serves all chains that came from it, and a
 * replica that returns sets aside what the restart lost (R62). */
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "tests/lib/chunk_census.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/unit/base/suite.h"

enum { KEPT = 40, LOST = 300, LARGE = 2, SETTLE_US = 1000000 };

static uint64_t last_upload;

static const char *name_of(const char *kind, unsigned i)
{
    static char name[24];
    return text_format(name, sizeof name, "%s-%03u", kind, i);
}

/* The first LARGE of them have two chunks. */
static void put_all(const char *kind, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        const char *key = name_of(kind, i);
        uint32_t chain = world_chain_of(world, key);
        if (i < LARGE) {
            world_stage(world, chain, key, ++last_upload, 0, "chunk");
            world_stage(world, chain, key, last_upload, 1, "rest");
            world_run(world);
            world_publish(world, chain, key, last_upload, 2, 5, 9);
        } else {
            world_put(world, chain, key, key);
        }
        if (i % 50 == 49)
            world_run(world);
    }
    world_advance(world, 200000);
    world_forget_replies(world);
}

static void assert_readable(const char *kind, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        uint64_t get = world_get(world, world_chain_of(world, name_of(kind, i)), name_of(kind, i));
        world_run(world);
        if (i < LARGE)
            ck_assert_int_eq(world_reply(world, get)->type, WIRE_OBJECT);
        else
            assert_value(world, get, name_of(kind, i));
    }
}

static void assert_has_its_chunks(uint32_t node, uint32_t chain)
{
    struct text fault;
    text_init(&fault);
    ck_assert_msg(chunk_census(&world->nodes[node].kv, chain, &fault), "%s", text_cstr(&fault));
    text_release(&fault);
}

/* Node 3 has the KEPT objects, and is away. */
static void begin(void)
{
    world = world_new(4, 1);
    world->judged_every = 16;
    world->tells_deaths = true;
    world_row_push(world, 0, "123", 0);
    world_advance(world, 200000);
    put_all("kept", KEPT);
    world_crash(world, 3, SIZE_MAX);
    world_row_push(world, 0, "12", 0);
    world_advance(world, 200000);
}

static void start_again(uint32_t node)
{
    world_restart(world, node);
    world_push_all(world);
    world_run(world);
}

static void lose_replicas(void)
{
    world_crash(world, 1, SIZE_MAX);
    world_crash(world, 2, SIZE_MAX);
    start_again(3);
}

/* What the masters do: the position counts only if the node has reported a complete copy. */
static void restart_from(uint32_t chain, uint32_t node)
{
    struct world_row *row = &world->rows[chain];
    struct wire_restart restart = {.epoch = row->epoch + 1};
    if ((world->nodes[node].flags[chain] & WIRE_REPORT_HOLDS) != 0)
        restart.position = world_view(world, node, chain).applied;
    row->restarts[row->restarts_count++] = restart;
    world_row(world, chain, &node, 1, 0);
    world_push_all(world);
    world_run(world);
}

static void with_lost_objects(void)
{
    begin();
    put_all("lost", LOST);
    lose_replicas();
    world_advance(world, SETTLE_US);
    restart_from(0, 3);
    world_advance(world, 200000);
}

static const struct wire_message *ask(uint32_t node, struct wire_rescue request)
{
    const struct wire_message *reply = world_reply(world, aside_ask_at(node, request));
    ck_assert_ptr_nonnull(reply);
    return reply;
}

/* Reads every object of the copy, with its chunks. All keys begin with `kind`. */
static unsigned count_listed(uint32_t node, struct wire_copy copy, const char *kind)
{
    unsigned count = 0;
    for (const char *at = aside_offers(node, copy); *at != '\0'; count++) {
        const struct slice key = slice_of(at, strcspn(at, "="));
        at += key.length + 1;
        const struct slice value = slice_of(at, strcspn(at, " "));
        at += value.length + strspn(at + value.length, " ");
        ck_assert(slice_starts_with(key, slice_of_text(kind)));
        ck_assert(slice_equal(value, key) || slice_equal(value, slice_of_text("chunkrest")));
    }
    return count;
}

static unsigned count_intact(uint32_t node, struct wire_copy copy, const char *kind)
{
    ck_assert_int_eq(copy.state, WIRE_COPY_SET_ASIDE);
    unsigned count = count_listed(node, copy, kind);
    ck_assert_uint_eq(copy.objects, count);
    return count;
}

static void assert_joins(uint32_t chain, const char *members, uint32_t node)
{
    world_row_push(world, chain, members, node);
    for (unsigned i = 0; i < 300 && !world->rows[chain].is_synced; i++)
        world_advance(world, 10000);
    ck_assert(world->rows[chain].is_synced);
    world_advance(world, 100000); /* for the count */
}

static void set_full(uint32_t node, bool is_full)
{
    world_event(world, node, &(struct cn_event){.kind = CN_EVENT_SPACE, .is_full = is_full});
}

START_TEST(a_replica_that_returns_sets_the_lost_objects_aside_and_is_resynced)
{
    with_lost_objects();
    world_restart(world, 1);
    world->nodes[1].peers_told = 0;
    assert_joins(0, "3", 1);
    ck_assert_uint_eq(world->nodes[1].peers_told, 1);
    ck_assert(world_same_rows(world, 0, 3, 1));
    ck_assert_uint_eq(count_intact(1, aside_copy(1, 0, 0), "lost"), LOST);
    world_crash(world, 1, 0);
    world_restart(world, 1);
    assert_joins(0, "3", 1);
    ck_assert_uint_eq(count_intact(1, aside_copy(1, 0, 0), "lost"), LOST);
    ck_assert_uint_eq(aside_copy(1, 0, 1).number, 0);
    world_free(world);
}
END_TEST

START_TEST(a_stale_copy_is_deleted_without_what_is_set_aside)
{
    with_lost_objects();
    world->gives_up_old = true;
    start_again(2);
    world_advance(world, 2 * SETTLE_US);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, 0), 0);
    ck_assert_uint_eq(count_intact(2, aside_copy(2, 0, 0), "lost"), LOST);
    world_free(world);
}
END_TEST

/* After a power cut the newest acknowledged writes are in the log only. */
START_TEST(writes_that_were_not_applied_yet_are_set_aside_too)
{
    begin();
    uint64_t put = world_put(world, 0, "lost-last", "lost-last");
    world_run(world);
    assert_outcome(world, put, ERR_OK);
    world_crash(world, 1, 0);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), KEPT);
    world_crash(world, 2, 0);
    start_again(3);
    world_advance(world, SETTLE_US);
    restart_from(0, 3);
    world_restart(world, 1);
    assert_joins(0, "3", 1);
    ck_assert_uint_eq(count_intact(1, aside_copy(1, 0, 0), "lost-last"), 1);
    world_free(world);
}
END_TEST

START_TEST(a_power_cut_at_any_step_loses_nothing)
{
    for (uint64_t us = 0; us <= 80000; us += 10000) {
        with_lost_objects();
        world_restart(world, 1);
        world_row_push(world, 0, "3", 1);
        world_advance(world, us);
        world_crash(world, 1, 0);
        world_restart(world, 1);
        assert_joins(0, "3", 1);
        ck_assert_uint_eq(count_intact(1, aside_copy(1, 0, 0), "lost"), LOST);
        world_free(world);
    }
}
END_TEST

/* A folder takes next to no space. */
START_TEST(a_replica_is_preserved_on_a_full_disk)
{
    with_lost_objects();
    world->gives_up_old = true;
    world_restart(world, 1);
    set_full(1, true);
    world_push_all(world);
    world_advance(world, 2 * SETTLE_US);
    ck_assert_uint_eq(count_intact(1, aside_copy(1, 0, 0), "lost"), LOST);
    set_full(1, false);
    assert_joins(0, "3", 1);
    ck_assert_uint_eq(count_intact(1, aside_copy(1, 0, 0), "lost"), LOST);
    world_free(world);
}
END_TEST

static struct cn_key a_lost_record(void)
{
    return cn_key_object(0, WORLD_BUCKET, slice_of_text(name_of("lost", 100)));
}

START_TEST(an_unreadable_record_is_kept_until_a_discard_and_does_not_keep_the_node_out)
{
    with_lost_objects();
    buf_unref(aside_damage(world->nodes[1].store, CN_FAMILY_OBJECTS, a_lost_record()));
    world_restart(world, 1);
    assert_joins(0, "3", 1);
    struct wire_copy copy = aside_copy(1, 0, 0);
    ck_assert_uint_eq(copy.flags, WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE);
    ck_assert_uint_eq(count_intact(1, copy, "lost"), LOST - 1);
    ck_assert_int_eq(ask(1, aside_order(copy, WIRE_RESCUE_RECOVERED))->type, WIRE_REFUSED);
    aside_discard(1, copy);
    ck_assert_uint_eq(aside_copy(1, 0, 0).number, 0);
    ck_assert_uint_eq(aside_folders(1), 0);
    world_free(world);
}
END_TEST

/* The reader of a folder passes a corrupt block without an error, and says what it has left out.
 * Returns that account, which has to outlive the reads. */
static struct cn_gaps return_without(struct cn_key key)
{
    struct world_node *node = &world->nodes[1];
    struct cn_gaps lost = {0};
    world->are_disks_broken = node->are_folders_held = true;
    ck_assert(kv_memory_lose(node->store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    cn_gaps_add_key(&lost, CN_FAMILY_OBJECTS, cn_key_slice(&key));
    start_again(1);
    while (node->folders.opened.count == 0) {
        world_advance(world, 100000);
        struct cn_event event = folder_driver_run(&node->folders, node->store, ERR_OK);
        struct salvage_store *store = map_get(&node->folders.opened, event.folder);
        if (store != NULL)
            store->lost = lost;
        world_event(world, 1, &event);
    }
    world_advance(world, SETTLE_US);
    return lost;
}

START_TEST(objects_behind_a_corrupt_block_are_set_aside)
{
    /* In front of all lost objects, those with chunks too; among them; at the last one. */
    const struct {
        const char *block;
        unsigned readable;
    } cases[] = {{"kept-005", LOST}, {"lost-100", LOST - 1}, {"lost-299", LOST - 1}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        with_lost_objects();
        struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text(cases[i].block));
        struct cn_gaps lost = return_without(key);
        struct wire_copy copy = aside_copy(1, 0, 0);
        ck_assert_uint_eq(copy.flags, WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE);
        ck_assert_uint_eq(count_listed(1, copy, "lost"), cases[i].readable);
        cn_gaps_release(&lost);
        world_free(world);
    }
}
END_TEST

START_TEST(a_block_that_goes_bad_in_an_open_folder_keeps_the_copy_from_being_recovered)
{
    with_lost_objects();
    start_again(1);
    world_advance(world, SETTLE_US);
    struct wire_copy copy = aside_copy(1, 0, 0);
    struct cn_key key = a_lost_record();
    kv_memory_cut(aside_folder(1, copy, NULL), CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_CORRUPT);
    ck_assert_uint_ge(count_listed(1, copy, "lost"), 100);
    ck_assert_uint_eq(aside_copy(1, 0, 0).flags, WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE);
    ck_assert_int_eq(ask(1, aside_order(copy, WIRE_RESCUE_RECOVERED))->type, WIRE_REFUSED);
    ck_assert_uint_eq(cn_set_aside_summary(world->nodes[1].core).flags, WIRE_COPY_UNREADABLE);
    aside_discard(1, copy);
    ck_assert_uint_eq(aside_copy(1, 0, 0).number, 0);
    ck_assert_uint_eq(cn_set_aside_summary(world->nodes[1].core).flags, 0);
    world_free(world);
}
END_TEST

/* Such a copy must not stand for the others when objects are recovered. */
START_TEST(a_record_that_the_store_hides_makes_the_copy_incomplete)
{
    with_lost_objects();
    struct cn_key key = a_lost_record();
    world->are_disks_broken = true;
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    start_again(1);
    start_again(2);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(aside_copy(1, 0, 0).flags, WIRE_COPY_INCOMPLETE);
    ck_assert_uint_eq(aside_copy(2, 0, 0).flags, 0);
    world_free(world);
}
END_TEST

START_TEST(a_second_restart_can_use_the_better_copy_and_sets_the_other_history_aside)
{
    with_lost_objects();
    put_all("later", 5);
    world_crash(world, 3, SIZE_MAX);
    start_again(1);
    world_advance(world, SETTLE_US);
    restart_from(0, 1);
    world_advance(world, 200000);
    assert_readable("lost", LOST);
    world_restart(world, 3);
    assert_joins(0, "1", 3);
    ck_assert_uint_eq(count_intact(3, aside_copy(3, 0, 0), ""), KEPT + 5);
    ck_assert_uint_eq(aside_copy(1, 0, 0).number, 0);
    world_free(world);
}
END_TEST

static bool loses_ranges(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ITEMS;
}

/* Node 1 has the position at which its resync began, and a record with a far higher LSN. */
static void restart_with_abandoned_records(unsigned later_puts)
{
    begin();
    put_all("lost", LOST);
    world_open(world, 0, "upload", 1);
    world_advance(world, 200000);
    lose_replicas();
    world_advance(world, SETTLE_US);
    restart_from(0, 3);
    put_all("later", later_puts);
    start_again(1);
    world->filter = loses_ranges;
    world_row_push(world, 0, "3", 1);
    world_advance(world, 3 * SETTLE_US);
    world->filter = NULL;
    world_crash(world, 3, SIZE_MAX);
    world_crash(world, 1, SIZE_MAX);
    start_again(1);
    world_advance(world, SETTLE_US);
    restart_from(0, 1);
}

/* The record's epoch is newer than that position's, and then older. */
START_TEST(records_of_an_abandoned_history_do_not_stall_a_resync)
{
    for (unsigned later_puts = 0; later_puts < 2; later_puts++) {
        restart_with_abandoned_records(later_puts);
        assert_joins(0, "1", 4);
        world_free(world);
    }
}
END_TEST

START_TEST(a_session_of_an_abandoned_history_still_gets_each_write_once)
{
    restart_with_abandoned_records(1);
    struct origin versions[2];
    uint64_t seq = ++world->seq[0];
    for (unsigned i = 0; i < ARRAY_COUNT(versions); i++) {
        world_advance(world, SETTLE_US);
        uint64_t put =
            world_put_at(world, 1, 0, world->session, seq, "once", "value", 0, (struct origin){0});
        world_advance(world, SETTLE_US);
        assert_outcome(world, put, ERR_OK);
        versions[i] = updated(world, put)->version;
    }
    ck_assert_int_eq(origin_compare(versions[0], versions[1]), 0);
    world_free(world);
}
END_TEST

START_TEST(a_joiner_that_misses_the_epoch_of_its_restart_starts_the_chain_in_the_next)
{
    begin();
    lose_replicas();
    world_advance(world, SETTLE_US);
    restart_from(0, 3);
    world->filter = loses_ranges;
    world_row_push(world, 0, "3", 4);
    world_advance(world, SETTLE_US);
    world_crash(world, 3, SIZE_MAX);
    world->filter = NULL;
    struct world_row *row = &world->rows[0];
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    world_row(world, 0, (const uint32_t[]){4}, 1, 0);
    world_restart(world, 3);
    assert_joins(0, "4", 3);
    put_all("later", 1);
    world_free(world);
}
END_TEST

START_TEST(a_restart_from_nothing_sets_everything_aside_once)
{
    begin();
    lose_replicas();
    restart_from(0, 4);
    for (unsigned i = 0; i < 2; i++) {
        assert_joins(0, "4", 3);
        ck_assert_uint_eq(count_intact(3, aside_copy(3, 0, 0), "kept"), KEPT);
        ck_assert_uint_eq(aside_copy(3, 0, 1).number, 0);
    }
    world_free(world);
}
END_TEST

START_TEST(a_copy_that_is_not_ahead_sets_nothing_aside)
{
    begin();
    lose_replicas();
    world_advance(world, SETTLE_US);
    restart_from(0, 3);
    world_delete(world, 0, name_of("kept", 7));
    world_restart(world, 1);
    assert_joins(0, "3", 1);
    ck_assert_uint_eq(aside_copy(1, 0, 0).number, 0);
    world_free(world);
}
END_TEST

static void restart_four_chains(uint64_t after_us)
{
    begin();
    for (unsigned i = 0; i < 3; i++)
        ck_assert(world_split_now(world));
    lose_replicas();
    world_advance(world, after_us);
    for (uint32_t chain = 0; chain < 4; chain++) {
        ck_assert(after_us == 0 || (world->nodes[3].flags[chain] & WIRE_REPORT_HOLDS) != 0);
        restart_from(chain, 3);
    }
    world_advance(world, 6 * SETTLE_US);
    assert_readable("kept", KEPT);
    size_t rows = 0;
    for (uint32_t chain = 0; chain < 4; chain++) {
        assert_has_its_chunks(3, chain);
        assert_joins(chain, "3", 4);
        rows += world_rows(world, 4, CN_FAMILY_OBJECTS, chain);
    }
    ck_assert_uint_eq(rows, KEPT);
    world_free(world);
}

START_TEST(a_copy_from_before_two_splits_serves_all_four_chains)
{
    restart_four_chains(SETTLE_US);
}
END_TEST

START_TEST(a_restart_waits_until_the_copy_is_split)
{
    restart_four_chains(0);
}
END_TEST

/* Each member has both halves after a split. One that has not was restored from an older disk. */
START_TEST(a_member_with_a_copy_from_before_the_split_starts_the_chain_only_by_order)
{
    begin();
    ck_assert(world_split_now(world));
    world_row(world, 1, (uint32_t[]){1, 3}, 2, 0);
    lose_replicas();
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(world->nodes[3].flags[1] & (WIRE_REPORT_HOLDS | WIRE_REPORT_SYNCING),
                      WIRE_REPORT_SYNCING);
    restart_from(0, 3);
    restart_from(1, 3);
    world_advance(world, 6 * SETTLE_US);
    assert_readable("kept", KEPT);
    world_free(world);
}
END_TEST

START_TEST(restarting_one_half_keeps_the_other_for_later)
{
    begin();
    ck_assert(world_split_now(world));
    lose_replicas();
    restart_from(0, 3);
    world_advance(world, 6 * SETTLE_US);
    world_crash(world, 3, 0);
    start_again(3);
    world_row_push(world, 0, "3", 0);
    restart_from(1, 3);
    world_advance(world, SETTLE_US);
    assert_readable("kept", KEPT);
    world_free(world);
}
END_TEST

START_TEST(a_corrupt_chunk_of_an_unsplit_copy_is_fetched_from_a_replica_that_returns)
{
    begin();
    ck_assert(world_split_now(world));
    for (uint64_t upload = 1; upload <= LARGE; upload++) {
        struct cn_key key = cn_key_chunk(0, (struct id128){0, last_upload + 1 - upload}, 0);
        ck_assert(kv_memory_damage(world->nodes[3].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    }
    lose_replicas();
    world_advance(world, SETTLE_US);
    restart_from(0, 3);
    restart_from(1, 3);
    world_advance(world, SETTLE_US);
    ck_assert_uint_ne(world->nodes[3].flags[1] & WIRE_REPORT_LOST, 0);
    start_again(1);
    world_row_push(world, 1, "3", 0);
    world_advance(world, SETTLE_US + 3000000);
    ck_assert(!world_view(world, 3, 1).has_bad_chunks);
    assert_has_its_chunks(3, 1);
    world_free(world);
}
END_TEST

/* Node 3 was not known to be complete, so the objects that it has are set aside on node 1 too. */
static void with_kept_objects_set_aside(void)
{
    begin();
    put_all("lost", 1);
    lose_replicas();
    world->nodes[3].flags[0] &= (uint8_t)~WIRE_REPORT_HOLDS;
    restart_from(0, 3);
    world_restart(world, 1);
    assert_joins(0, "3", 1);
    ck_assert_uint_eq(aside_copy(1, 0, 0).objects, KEPT + 1);
    world->are_disks_broken = true;
}

/* In the second chunk of the last object that node 3 has. */
static void corrupt_and_read(uint32_t node, uint32_t chain)
{
    struct cn_event read = {
        .kind = CN_EVENT_CHUNK_CORRUPT, .chain = chain, .upload = {0, last_upload - 1}, .index = 1};
    struct cn_key key = cn_key_chunk(chain, read.upload, read.index);
    ck_assert(kv_memory_damage(world->nodes[node].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    world_event(world, node, &read);
    ck_assert(world_view(world, node, chain).has_bad_chunks);
}

static void assert_repaired(uint32_t node, uint32_t chain)
{
    world_advance(world, 5 * SETTLE_US);
    ck_assert(!world_view(world, node, chain).has_bad_chunks);
    assert_has_its_chunks(node, chain);
}

START_TEST(a_corrupt_chunk_is_fetched_from_the_set_aside_copy_of_another_node)
{
    with_kept_objects_set_aside();
    world_row_push(world, 0, "31", 0);
    world_advance(world, SETTLE_US);
    corrupt_and_read(3, 0);
    corrupt_and_read(1, 0);
    world_row_push(world, 0, "3", 0);
    assert_repaired(3, 0);
    world_free(world);
}
END_TEST

START_TEST(a_corrupt_chunk_is_taken_from_the_own_set_aside_copy_also_after_a_split)
{
    with_kept_objects_set_aside();
    world_row_push(world, 0, "31", 0);
    world_advance(world, SETTLE_US);
    for (unsigned i = 0; i < 3; i++)
        ck_assert(world_split_now(world));
    uint32_t chain = world_chain_of(world, name_of("kept", LARGE - 1));
    ck_assert_uint_ne(chain, 0);
    world_crash(world, 3, SIZE_MAX);
    world_row_push(world, chain, "1", 0);
    world_advance(world, SETTLE_US);
    corrupt_and_read(1, chain);
    assert_repaired(1, chain);
    world_free(world);
}
END_TEST

START_TEST(a_copy_that_predates_level_6_is_split_too)
{
    world = world_new(4, 1);
    world->features = 5;
    world->tells_deaths = true;
    world_row_push(world, 0, "123", 0);
    world_advance(world, 200000);
    put_all("kept", KEPT);
    world_crash(world, 3, SIZE_MAX);
    world_row_push(world, 0, "12", 0);
    ck_assert(world_split_now(world));
    lose_replicas();
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(world->nodes[3].flags[1] & WIRE_REPORT_HOLDS, 0);
    world_row_push(world, 0, "3", 0);
    world_row_push(world, 1, "3", 0);
    world_advance(world, SETTLE_US);
    assert_readable("kept", KEPT);
    world_free(world);
}
END_TEST

START_TEST(a_replica_that_returns_after_a_later_split_sets_both_halves_aside)
{
    with_lost_objects();
    ck_assert(world_split_now(world));
    world->gives_up_old = true;
    world_restart(world, 1);
    assert_joins(0, "3", 1);
    world_advance(world, 2 * SETTLE_US);
    assert_joins(1, "3", 1);
    ck_assert_uint_eq(aside_count(1, 0) + aside_count(1, 1), LOST);
    ck_assert_uint_eq(count_intact(1, aside_copy(1, 1, 0), "lost"), aside_count(1, 1));
    world_free(world);
}
END_TEST

/* The masters do not know yet that the replicas are lost, and make node 3 join both halves. */
START_TEST(a_resync_that_never_began_leaves_both_halves_in_a_copy_from_before_the_split)
{
    begin();
    ck_assert(world_split_now(world));
    world->tells_deaths = false;
    lose_replicas();
    for (uint32_t chain = 0; chain < 2; chain++)
        world_row(world, chain, (const uint32_t[]){1, 2}, 2, 3);
    world_push_all(world);
    world_advance(world, SETTLE_US);
    ck_assert_int_eq(world_view(world, 3, 1).role, CN_ROLE_JOINER);
    world->tells_deaths = true;
    for (uint32_t chain = 0; chain < 2; chain++) {
        restart_from(chain, 4);
        world_advance(world, 2 * SETTLE_US);
    }
    ck_assert_uint_eq(count_intact(3, aside_copy(3, 0, 0), "kept") +
                          count_intact(3, aside_copy(3, 1, 0), "kept"),
                      KEPT);
    world_free(world);
}
END_TEST

START_TEST(a_discard_has_to_account_for_every_locked_version)
{
    begin();
    world->versioning = WIRE_VERSIONING_ON;
    world->object_lock = true;
    world->retention = WIRE_PROTECT_COMPLIANCE;
    world->time_ms = world->clock_ms = 1000;
    world->version++;
    world_push_all(world);
    world_advance(world, 200000);
    put_all("lost", 3);
    lose_replicas();
    world_advance(world, SETTLE_US);
    restart_from(0, 3);
    start_again(1);
    world_advance(world, SETTLE_US);
    struct wire_copy copy = aside_copy(1, 0, 0);
    struct wire_rescue discard = aside_order(copy, WIRE_RESCUE_DISCARD);
    discard.locked = 2;
    ck_assert_int_eq(ask(1, discard)->type, WIRE_REFUSED);
    discard.locked = 3;
    discard.restart_epoch++; /* of another copy that had this number */
    ck_assert_int_eq(ask(1, discard)->type, WIRE_REFUSED);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(count_intact(1, aside_copy(1, 0, 0), "lost"), 3);
    discard.restart_epoch--;
    set_full(1, true);
    ck_assert_int_eq(ask(1, discard)->type, WIRE_RESCUED);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(aside_copy(1, 0, 0).number, 0);
    ck_assert_uint_eq(aside_folders(1), 0);
    world_free(world);
}
END_TEST

static void take_restarts(void *context, const struct wire_message *page)
{
    const struct wire_row *row = &page->u.config.rows[0];
    ck_assert_uint_eq(row->restarts_count, 1);
    *(struct wire_restart *)context = row->restarts[0];
}

START_TEST(a_lost_deletion_does_not_purge_the_chunks_of_a_returning_replica)
{
    begin();
    world_delete(world, 0, name_of("kept", 0));
    world_advance(world, 200000);
    lose_replicas();
    world_advance(world, SETTLE_US);
    restart_from(0, 3);
    put_all("later", KEPT);
    world_restart(world, 1);
    assert_joins(0, "3", 1);
    world_row_push(world, 0, "31", 0);
    world_advance(world, 120 * SETTLE_US);
    assert_has_its_chunks(1, 0);
    world_free(world);
}
END_TEST

START_TEST(the_stored_map_tells_restored_masters_of_the_restart)
{
    with_lost_objects();
    struct wire_restart told = {0};
    world_advance(world, 2 * SETTLE_US);
    ck_assert_int_eq(cn_core_tell_map(&world->nodes[4].kv, &(struct uuid){0}, take_restarts, &told),
                     ERR_OK);
    ck_assert_uint_gt(told.position.lsn, KEPT);
    ck_assert_mem_eq(&told, &world->rows[0].restarts[0], sizeof told);
    world_free(world);
}
END_TEST

SUITE_MAIN("chain_rescue", a_replica_that_returns_sets_the_lost_objects_aside_and_is_resynced,
           a_stale_copy_is_deleted_without_what_is_set_aside,
           writes_that_were_not_applied_yet_are_set_aside_too,
           a_power_cut_at_any_step_loses_nothing, a_replica_is_preserved_on_a_full_disk,
           an_unreadable_record_is_kept_until_a_discard_and_does_not_keep_the_node_out,
           objects_behind_a_corrupt_block_are_set_aside,
           a_block_that_goes_bad_in_an_open_folder_keeps_the_copy_from_being_recovered,
           a_record_that_the_store_hides_makes_the_copy_incomplete,
           a_second_restart_can_use_the_better_copy_and_sets_the_other_history_aside,
           records_of_an_abandoned_history_do_not_stall_a_resync,
           a_session_of_an_abandoned_history_still_gets_each_write_once,
           a_joiner_that_misses_the_epoch_of_its_restart_starts_the_chain_in_the_next,
           a_restart_from_nothing_sets_everything_aside_once,
           a_copy_that_is_not_ahead_sets_nothing_aside,
           a_copy_from_before_two_splits_serves_all_four_chains,
           a_restart_waits_until_the_copy_is_split, restarting_one_half_keeps_the_other_for_later,
           a_member_with_a_copy_from_before_the_split_starts_the_chain_only_by_order,
           a_corrupt_chunk_of_an_unsplit_copy_is_fetched_from_a_replica_that_returns,
           a_corrupt_chunk_is_fetched_from_the_set_aside_copy_of_another_node,
           a_corrupt_chunk_is_taken_from_the_own_set_aside_copy_also_after_a_split,
           a_copy_that_predates_level_6_is_split_too,
           a_replica_that_returns_after_a_later_split_sets_both_halves_aside,
           a_resync_that_never_began_leaves_both_halves_in_a_copy_from_before_the_split,
           a_discard_has_to_account_for_every_locked_version,
           a_lost_deletion_does_not_purge_the_chunks_of_a_returning_replica,
           the_stored_map_tells_restored_masters_of_the_restart)
