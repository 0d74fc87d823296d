/* A watcher learns by itself that a chain restart has lost something that it saw (R158). */
#include "base/features.h"
#include "tests/scenario/restart/restarts.h"
#include "wire/generation.h"

static uint64_t ask(uint32_t chain, uint64_t next)
{
    struct wire_cursor cursor = {.chain = chain, .epoch = world->rows[chain].epoch, .next = next};
    struct wire_message message = {.type = WIRE_CHANGES,
                                   .u.changes = {.request = ++world->next_request,
                                                 .map_version = world->version,
                                                 .bucket = WORLD_BUCKET,
                                                 .history = world->history,
                                                 .chain_count = world->chains,
                                                 .cursors = &cursor,
                                                 .cursors_count = 1}};
    world_client(world, world_tail(world, chain), 1, &message);
    return message.u.changes.request;
}

/* Reads on as clients of every release do, and returns the keys. */
static const char *read_on(uint64_t *cursor)
{
    static char keys[64];
    struct wire_changed changed = expect_reply(ask(0, *cursor), WIRE_CHANGED)->u.changed;
    ck_assert_uint_ge(changed.cursors[0].next, *cursor);
    *cursor = changed.cursors[0].next;
    for (uint32_t i = 0; i < changed.items_count; i++)
        keys[i] = (char)changed.items[i].key.data[0];
    keys[changed.items_count] = '\0';
    return keys;
}

static uint64_t open_watch(void)
{
    uint64_t cursor = 0;
    ck_assert_str_eq(read_on(&cursor), "");
    return cursor;
}

static void assert_gone(uint32_t chain, uint64_t cursor)
{
    uint64_t request = ask(chain, cursor);
    world_complete_works(world);
    assert_refused(world, request, ERR_HISTORY_GONE);
}

static void put_each(const char *keys)
{
    for (; *keys != '\0'; keys++)
        put((char[]){*keys, '\0'}, "x");
}

static void set_up(void)
{
    snapshots_set_up();
    world->history = world->version + 1;
    push_map();
    put_each("ab");
}

START_TEST(a_cursor_that_saw_lost_changes_is_refused_after_their_numbers_are_used_again)
{
    uint64_t cursor = open_watch();
    reconfigure("1");
    put_each("cd");
    ck_assert_str_eq(read_on(&cursor), "cd");
    restart_from(0, 2);
    for (unsigned i = 0; i < 4; i++) {
        assert_gone(0, cursor);
        put_each("e");
    }
    world_advance(world, 2000 * WORLD_HISTORY_MS);
    assert_gone(0, cursor);
    cursor = open_watch();
    put_each("f");
    ck_assert_str_eq(read_on(&cursor), "f");
}
END_TEST

START_TEST(a_cursor_that_saw_nothing_lost_goes_on)
{
    uint64_t away = open_watch();
    put_each("c");
    uint64_t idle = open_watch();
    reconfigure("1");
    ck_assert_str_eq(read_on(&idle), "");
    put_each("d");
    restart_from(0, 2);
    put_each("e");
    ck_assert_str_eq(read_on(&away), "ce");
    ck_assert_str_eq(read_on(&idle), "e");
}
END_TEST

START_TEST(the_watcher_of_a_feed_that_is_trimmed_to_nothing_goes_on)
{
    uint64_t cursor = open_watch();
    world_advance(world, 2000 * WORLD_HISTORY_MS);
    reconfigure("1");
    restart_from(0, 2);
    ck_assert_str_eq(read_on(&cursor), "");
    put_each("c");
    ck_assert_str_eq(read_on(&cursor), "c");
}
END_TEST

/* The numbers agree, but node 1 has another third change than the watcher saw. */
START_TEST(a_change_that_only_the_stale_head_had_is_not_taken_for_the_one_that_was_seen)
{
    uint64_t cursor = open_watch();
    world->is_link_cut[1][2] = true;
    world_put_at(world, 1, 0, world->session + 1, 1, "c", "x", 0, (struct origin){0});
    world_run(world);
    reconfigure("2");
    put_each("d");
    ck_assert_str_eq(read_on(&cursor), "d");
    restart_from(0, 1);
    assert_shows("c", "x");
    assert_gone(0, cursor);
}
END_TEST

/* Node 2 goes back in time within the epoch, as a disk from a backup does. */
START_TEST(a_replica_that_ends_early_in_the_cursors_epoch_is_noticed)
{
    uint64_t early = open_watch();
    world_advance(world, SETTLE_US);
    struct kv_memory *backup = kv_memory_clone(world->nodes[2].store);
    put_each("c");
    uint64_t late = open_watch();
    world_crash(world, 2, SIZE_MAX);
    kv_memory_free(world->nodes[2].store);
    world->nodes[2].store = backup;
    world_restart(world, 2);
    reconfigure("1");
    restart_from(0, 2);
    put_each("de");
    assert_gone(0, late);
    ck_assert_str_eq(read_on(&early), "de");
}
END_TEST

START_TEST(a_restart_from_an_empty_node_refuses_every_cursor)
{
    uint64_t cursor = open_watch();
    restart_from(0, 4);
    put_each("cde");
    assert_gone(0, cursor);
    cursor = open_watch();
    put_each("f");
    ck_assert_str_eq(read_on(&cursor), "f");
}
END_TEST

START_TEST(the_child_of_a_restarted_chain_refuses_the_cursor_too)
{
    reconfigure("1");
    put_each("c");
    uint64_t cursor = open_watch();
    restart_from(0, 2);
    put_each("de");
    uint64_t later = open_watch();
    ck_assert(world_split_now(world));
    assert_gone(1, cursor);
    (void)expect_reply(ask(1, later), WIRE_CHANGED);
}
END_TEST

START_TEST(below_level_10_a_cursor_is_the_bare_number)
{
    world->features = FEATURES_CURSOR_EPOCHS - 1;
    world_crash(world, 2, SIZE_MAX);
    world_restart(world, 2);
    world_row_push(world, 0, "2", 0);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(open_watch(), 3);
}
END_TEST

START_TEST(a_cursor_without_a_stamp_lasts_until_a_restart)
{
    uint64_t cursor = 2;
    ck_assert_str_eq(read_on(&cursor), "b");
    reconfigure("1");
    restart_from(0, 2);
    assert_gone(0, 2);
    ck_assert_str_eq(read_on(&cursor), "");
}
END_TEST

static void restore_masters(const char *members)
{
    world->rows[0].epoch += WIRE_GENERATION_STEP + 70000;
    reconfigure(members);
}

START_TEST(cursors_outlast_a_restore_of_the_masters_and_notice_a_later_restart)
{
    uint64_t cursor = open_watch();
    restore_masters("12");
    put_each("c");
    ck_assert_str_eq(read_on(&cursor), "c");
    uint64_t valid = cursor;
    reconfigure("1");
    put_each("d");
    ck_assert_str_eq(read_on(&cursor), "d");
    restart_from(0, 2);
    put_each("ef");
    assert_gone(0, cursor);
    ck_assert_str_eq(read_on(&valid), "ef");
}
END_TEST

static void check_restart_before_restore(void)
{
    uint64_t before = open_watch();
    reconfigure("1");
    put_each("c");
    uint64_t saw_lost = open_watch();
    restart_from(0, 2);
    put_each("d");
    uint64_t after = open_watch();
    restore_masters("2");
    restore_masters("2");
    put_each("e");
    assert_gone(0, saw_lost);
    ck_assert_str_eq(read_on(&before), "de");
    ck_assert_str_eq(read_on(&after), "e");
}

START_TEST(a_restore_does_not_change_which_cursors_an_earlier_restart_ends)
{
    check_restart_before_restore();
}
END_TEST

START_TEST(nor_does_it_if_the_restart_followed_another_restore)
{
    restore_masters("12");
    put_each("b");
    check_restart_before_restore();
}
END_TEST

START_TEST(a_cursor_from_before_a_restore_outlasts_a_restart_from_a_replica_that_wrote_after_it)
{
    uint64_t cursor = open_watch();
    restore_masters("12");
    put_each("c");
    reconfigure("1");
    put_each("d");
    restart_from(0, 2);
    ck_assert_str_eq(read_on(&cursor), "c");
}
END_TEST

START_TEST(a_cursor_from_before_a_restore_notices_a_restart_from_a_replica_that_left_before_it)
{
    reconfigure("1");
    put_each("c");
    uint64_t cursor = open_watch();
    restore_masters("1");
    restart_from(0, 2);
    put_each("de");
    assert_gone(0, cursor);
}
END_TEST

static bool loses_ranges_and_marks(struct world *of, const struct world_message *message,
                                   void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ITEMS && message->message.type != WIRE_MARK;
}

/* R159. Node 2 has three changes of a lost history. Its pending entry replaces the first of them,
 * and sets the ledger back before the other two. */
START_TEST(half_a_replica_is_verified_after_its_pending_entries_are_applied)
{
    reconfigure("2");
    put_each("cde");
    world_advance(world, SETTLE_US);
    restart_from(0, 1);
    world_restart(world, 2);
    push_map();
    world_advance(world, 10 * SETTLE_US);
    begin_resync(2);
    world->filter = loses_ranges_and_marks;
    put_each("f");
    struct cn_chain_view joiner = world_view(world, 2, 0);
    ck_assert_uint_lt(joiner.committed, joiner.applied.lsn);
    order_restart(0, 2);
    world_push_all(world);
    world_flush(world);
    world_verify_now(world, 2);
    world_advance(world, 10 * SETTLE_US);
    uint64_t cursor = open_watch();
    put_each("gh");
    world_scrub(world, 2, 0);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(world->nodes[2].flags[0] & WIRE_REPORT_ROTTEN, 0);
    ck_assert_str_eq(read_on(&cursor), "gh");
    world_row_push(world, 0, "2", 3);
    world_advance(world, 10 * SETTLE_US);
    ck_assert(world->rows[0].is_synced);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_cursor_that_saw_lost_changes_is_refused_after_their_numbers_are_used_again,
        a_cursor_that_saw_nothing_lost_goes_on,
        the_watcher_of_a_feed_that_is_trimmed_to_nothing_goes_on,
        a_change_that_only_the_stale_head_had_is_not_taken_for_the_one_that_was_seen,
        a_replica_that_ends_early_in_the_cursors_epoch_is_noticed,
        a_restart_from_an_empty_node_refuses_every_cursor,
        the_child_of_a_restarted_chain_refuses_the_cursor_too,
        below_level_10_a_cursor_is_the_bare_number,
        a_cursor_without_a_stamp_lasts_until_a_restart,
        cursors_outlast_a_restore_of_the_masters_and_notice_a_later_restart,
        a_restore_does_not_change_which_cursors_an_earlier_restart_ends,
        nor_does_it_if_the_restart_followed_another_restore,
        a_cursor_from_before_a_restore_outlasts_a_restart_from_a_replica_that_wrote_after_it,
        a_cursor_from_before_a_restore_notices_a_restart_from_a_replica_that_left_before_it,
        half_a_replica_is_verified_after_its_pending_entries_are_applied,
    };
    return fixture_run("chain_restart_feeds", tests, ARRAY_COUNT(tests), set_up);
}
