/* When a node reads all of its data again, and what it remembers. */
#include "chainnode/io/scrub.h"

#include "base/contract.h"
#include "tests/unit/base/suite.h"

#define HOUR_MS 3600000ull
#define DAY_MS (24 * HOUR_MS)

static struct scrub scrub;

/* 10 MB/s, every week, from time 1000 s. */
static void start(void)
{
    const struct scrub_options options = {
        .rate = 10000000, .asked_rate = 100000000, .every_ms = 7 * DAY_MS};
    scrub_init(&scrub, &options, 1000000);
}

static void verified(uint32_t chain, const char *damage, bool is_asked, uint64_t wall_ms)
{
    const struct scrub_next from = {.is_due = true, .is_asked = is_asked, .pass = scrub.pass};
    scrub_passed(&scrub, &from, chain, wall_ms);
    scrub_judged(&scrub, chain, damage, false, wall_ms);
}

/* Reads chains 0, 2 and 5, with 100 bytes each. Returns how many were read until the end. */
static uint32_t read_all(uint64_t wall_ms)
{
    static const uint32_t disk[] = {0, 2, 5};
    uint32_t count = 0;
    for (;;) {
        struct scrub_next next = scrub_next(&scrub, wall_ms);
        if (!next.is_due)
            return count;
        uint32_t i = 0;
        while (i < 3 && disk[i] < next.chain)
            i++;
        if (i == 3) {
            ck_assert(scrub_end(&scrub, &next, wall_ms));
            continue;
        }
        scrub_count(&scrub, 3);
        scrub_read(&scrub, 100, next.is_asked);
        scrub_passed(&scrub, &next, disk[i], wall_ms);
        count++;
    }
}

START_TEST(passes_come_after_their_time_and_read_every_chain)
{
    start();
    ck_assert(!scrub_next(&scrub, 1000000).is_due);
    uint64_t first_ms = 1000000 + HOUR_MS; /* a new node does not wait for a week */
    ck_assert(!scrub_next(&scrub, first_ms - 1).is_due);
    ck_assert_uint_eq(read_all(first_ms), 3);
    ck_assert_uint_eq(scrub.last_bytes, 300);
    ck_assert_uint_eq(read_all(first_ms + 7 * DAY_MS - 1), 0);
    ck_assert_uint_eq(read_all(first_ms + 7 * DAY_MS), 3);
}
END_TEST

START_TEST(rate_0_begins_none_but_an_order_does)
{
    start();
    scrub.options.rate = 0;
    ck_assert_uint_eq(read_all(1000000 + 365 * DAY_MS), 0);
    scrub_order(&scrub, 77, 0, false, 1000000 + 365 * DAY_MS);
    ck_assert_uint_eq(scrub.rate, 100000000);
    ck_assert_uint_eq(read_all(1000000 + 365 * DAY_MS), 3);
    scrub_order(&scrub, 77, 0, false, 1000000 + 365 * DAY_MS); /* a late copy of it */
    ck_assert_uint_eq(read_all(1000000 + 365 * DAY_MS), 0);
}
END_TEST

START_TEST(an_order_begins_anew_and_can_be_stopped)
{
    start();
    scrub_order(&scrub, 1, 5000, false, 2000000);
    verified(0, NULL, false, 2000000);
    ck_assert_uint_eq(scrub_next(&scrub, 2000000).chain, 1);
    struct scrub_next older = scrub_next(&scrub, 2000001);
    scrub_order(&scrub, 2, 5000, false, 2000001);
    scrub_passed(&scrub, &older, 5, 2000001); /* what was read for the other pass */
    ck_assert(!scrub_end(&scrub, &older, 2000001));
    ck_assert_uint_eq(scrub_next(&scrub, 2000001).chain, 0);
    scrub_order(&scrub, 3, 0, true, 2000002);
    ck_assert(!scrub_next(&scrub, 2000002).is_due);
    ck_assert_uint_eq(scrub.last_ended_ms, 0);
}
END_TEST

START_TEST(a_clock_set_back_does_not_stop_it_for_ever)
{
    start();
    ck_assert_uint_eq(read_all(1000000 + 1000 * DAY_MS), 3);
    ck_assert_uint_eq(read_all(2000000), 0);
    ck_assert_uint_eq(read_all(2000000 + 7 * DAY_MS), 3);
}
END_TEST

START_TEST(a_full_disk_is_scrubbed)
{
    start();
    scrub_order(&scrub, 1, 0, false, 2000000);
    scrub.is_full = true;
    ck_assert_uint_eq(read_all(2000000), 3);
}
END_TEST

static struct wire_damage entries[BOUND_DAMAGES];

static struct wire_scrub tell(void)
{
    struct wire_scrub told;
    scrub_tell(&scrub, &told, entries);
    return told;
}

static void restart(uint64_t wall_ms)
{
    struct text saved;
    text_init(&saved);
    scrub_encode(&scrub, &saved);
    start();
    ck_assert(scrub_decode(&scrub, slice_of(saved.data, saved.length)));
    scrub_restarted(&scrub, false, wall_ms);
    text_release(&saved);
}

START_TEST(what_is_unverified_stays_so_after_a_restart_until_a_pass_has_read_it)
{
    start();
    scrub_order(&scrub, 1, 0, false, 2000000);
    struct scrub_next next = scrub_next(&scrub, 2000000);
    scrub_skipped(&scrub, &next, 0, ERR_SHORTAGE, 2000000);
    restart(2000001);
    ck_assert_uint_eq(read_all(2000002), 2);
    ck_assert(tell().damages_count == 1 && entries[0].repair == WIRE_REPAIR_UNVERIFIED);
    uint64_t wall_ms = 2000002 + scrub_next(&scrub, 2000002).wait_ms;
    scrub_retry(&scrub, wall_ms);
    ck_assert_uint_eq(read_all(wall_ms), 3);
    ck_assert_uint_eq(tell().damages_count, 0);
}
END_TEST

START_TEST(an_incomplete_pass_forgets_no_damage)
{
    start();
    verified(9, "a record", true, 1500000);
    scrub_order(&scrub, 1, 0, false, 2000000);
    scrub_left_out(&scrub, "the list of its chains", ERR_IO, 2000000);
    read_all(2000000);
    ck_assert_uint_eq(tell().damaged, 1);
}
END_TEST

START_TEST(a_damaged_file_is_told_once_and_until_it_is_gone)
{
    start();
    scrub_files_judged(&scrub, &(struct scrub_files){.damaged = "x", .unreadable_families = 2}, 5);
    ck_assert_uint_eq(scrub_unexplained_families(&scrub), 2);
    restart(6);
    ck_assert(tell().damaged == 1 && entries[0].chain == WIRE_DAMAGE_NO_CHAIN);
    scrub_files_judged(&scrub, &(struct scrub_files){.damaged = "x", .unreadable_families = 2}, 7);
    scrub_judged(&scrub, 4, "its records", true, 8);
    ck_assert(tell().damaged == 1 && entries[0].chain == 4);
    ck_assert_uint_eq(scrub_unexplained_families(&scrub), 0);
    scrub_files_judged(&scrub, &(struct scrub_files){0}, 9);
    ck_assert(!scrub_has_bad_files(&scrub));
    ck_assert_uint_eq(tell().damages_count, 1); /* not "repaired": the records may be lost */
    ck_assert(scrub.asked_count == 1 && scrub.asked[0] == 4);
}
END_TEST

START_TEST(a_damaged_replica_is_read_again_after_a_restart_and_when_it_is_deleted)
{
    start();
    verified(2, "a chunk", true, 5);
    restart(6);
    const struct scrub_replica changes[] = {{.is_serving = true}, {.is_deleted = true}};
    for (unsigned i = 0; i < 4; i++) {
        scrub_replica(&scrub, 2, &changes[i / 2], 7);
        ck_assert_uint_eq(scrub.asked_count, i % 2 == 0 ? 1 : 0);
        verified(2, "a chunk", true, 8);
    }
}
END_TEST

/* What is read in a second of steps of 64 KiB, with so many bytes per second of clients. */
static uint64_t second_of_reading(uint64_t clients)
{
    uint64_t now_us = 5000000;
    uint64_t read = 0;
    for (unsigned second = 0; second < 4; second++) {
        uint64_t end_us = now_us + 1000000;
        read = 0;
        while (now_us < end_us) {
            uint64_t wait_us = scrub_pace(&scrub, now_us, clients * now_us / 1000000, false);
            if (wait_us == 0) {
                scrub_read(&scrub, 65536, false);
                read += 65536;
            }
            now_us += wait_us + 10;
        }
    }
    return read;
}

START_TEST(the_rate_is_kept_and_users_come_first)
{
    start();
    scrub_order(&scrub, 1, 10000000, false, 2000000);
    uint64_t alone = second_of_reading(0);
    ck_assert(alone > 9000000 && alone < 11000000);
    start();
    scrub_order(&scrub, 1, 10000000, false, 2000000);
    uint64_t beside = second_of_reading(5000000);
    ck_assert(beside > 4500000 && beside < 5500000);
    start();
    scrub_order(&scrub, 1, 10000000, false, 2000000);
    uint64_t least = second_of_reading(500000000);
    ck_assert(least > 2000000 && least < 3000000);
}
END_TEST

/* Not all that a pause would have allowed at once. */
START_TEST(a_pause_is_not_made_up_for)
{
    start();
    scrub_order(&scrub, 1, 10000000, false, 2000000);
    ck_assert_uint_eq(scrub_pace(&scrub, 1000000, 0, false), 0);
    ck_assert_uint_eq(scrub_pace(&scrub, 3600000000, 0, false), 0);
    scrub_read(&scrub, 5000000, false);
    ck_assert_uint_gt(scrub_pace(&scrub, 3600000000, 0, false), 100000);
}
END_TEST

START_TEST(damage_is_told_until_the_new_copy_was_read)
{
    start();
    scrub_order(&scrub, 1, 0, false, 2000000);
    verified(2, "chunk 7", false, 2000000);
    verified(2, "chunk 7 again", true, 2000001);
    struct wire_scrub told;
    struct wire_damage damages[BOUND_DAMAGES];
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.damaged, 1);
    ck_assert_uint_eq(told.damages_count, 1);
    ck_assert(slice_equal(damages[0].text, slice_of_text("chunk 7")));

    scrub_replica(&scrub, 2, &(struct scrub_replica){.is_serving = true, .is_joining = false}, 0);
    ck_assert_uint_eq(scrub.asked_count, 0);
    scrub_replica(&scrub, 2, &(struct scrub_replica){.is_serving = false, .is_joining = true},
                  0); /* taken out */
    scrub_replica(&scrub, 2, &(struct scrub_replica){.is_serving = true, .is_joining = false},
                  0); /* in again: it has a copy */
    struct scrub_next next = scrub_next(&scrub, 2000002);
    ck_assert(next.is_asked && next.chain == 2);
    verified(2, NULL, true, 2000003);
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.damaged, 0);
    ck_assert_uint_eq(damages[0].repaired_ms, 2000003);
    ck_assert(!scrub_next(&scrub, 2000003).is_asked);
    read_all(2000004);
    ck_assert_uint_eq(scrub.damage_count, 1); /* of this pass */
    scrub_order(&scrub, 2, 0, false, 3000000);
    read_all(3000000);
    ck_assert_uint_eq(scrub.damage_count, 0);
}
END_TEST

START_TEST(records_that_were_given_up_are_marked_once)
{
    start();
    verified(2, "a record", true, 2000000);
    verified(3, "a chunk", false, 2000000);
    scrub_damage_given_up(&scrub, 2);
    scrub_damage_given_up(&scrub, 2);
    scrub_damage_given_up(&scrub, 4); /* it has no damage */
    verified(2, NULL, true, 2000001);
    verified(3, NULL, false, 2000001);
    scrub_damage_given_up(&scrub, 3); /* it was really repaired before */
    ck_assert_uint_eq(scrub.damage_count, 2);
    ck_assert_str_eq(scrub.damages[0].text, "given up: a record");
    ck_assert_uint_eq(scrub.damages[0].repaired_ms, 2000001);
    ck_assert_str_eq(scrub.damages[1].text, "a chunk");
}
END_TEST

START_TEST(damage_goes_with_its_chain)
{
    start();
    verified(9, "a row", true, 1500000);
    verified(5, "a row", true, 1500000);
    scrub_order(&scrub, 1, 0, false, 2000000);
    const struct scrub_next asked = {.is_due = true, .is_asked = true};
    scrub_passed(&scrub, &asked, 5, 2000001); /* its copy is under way */
    read_all(2000002);
    ck_assert_uint_eq(scrub.damage_count, 1);
    ck_assert_uint_eq(scrub.damages[0].chain, 5);
    scrub_order(&scrub, 2, 0, false, 3000000);
    scrub_replica(&scrub, 5, &(struct scrub_replica){.is_serving = false, .is_joining = false},
                  0); /* other nodes have it now, but it is still on this disk */
    read_all(3000001);
    ck_assert_uint_eq(tell().damaged, 1);
    verified(5, NULL, true, 3000002); /* it was deleted */
    scrub_order(&scrub, 3, 0, false, 4000000);
    read_all(4000001);
    ck_assert_uint_eq(scrub.damage_count, 0);
}
END_TEST

START_TEST(many_damages_keep_what_is_not_repaired)
{
    start();
    for (uint32_t i = 0; i < SCRUB_DAMAGES; i++)
        verified(i, "x", true, 10 + i);
    verified(7, NULL, true, 500);
    verified(1000, "y", true, 501);
    ck_assert_uint_eq(scrub.damage_count, SCRUB_DAMAGES);
    struct wire_scrub told;
    struct wire_damage damages[BOUND_DAMAGES];
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.damaged, SCRUB_DAMAGES);
    ck_assert_uint_eq(told.damages_count, BOUND_DAMAGES);
    ck_assert_uint_eq(damages[0].chain, 1000);
}
END_TEST

START_TEST(damage_in_a_set_aside_copy_stays_until_the_copy_is_gone)
{
    enum { NUMBER = 0x40000001 };
    struct wire_scrub told;
    struct wire_damage damages[BOUND_DAMAGES];
    struct text saved;
    start();
    scrub_copy_judged(&scrub, NUMBER, 2, "two chunks", 2000000);
    scrub_copy_judged(&scrub, NUMBER + 1, 2, "", 2000000); /* another copy of that chain */
    verified(2, NULL, true, 2000000);
    text_init(&saved);
    scrub_encode(&scrub, &saved);
    start();
    ck_assert(scrub_decode(&scrub, slice_of(saved.data, saved.length)));
    text_release(&saved);
    scrub_replica(&scrub, NUMBER, &(struct scrub_replica){0}, 2000001);
    scrub_order(&scrub, 1, 0, false, 3000000);
    struct scrub_next next = scrub_next(&scrub, 3000000);
    scrub_passed(&scrub, &next, NUMBER, 3000000);
    ck_assert(scrub_end(&scrub, &next, 3000000));
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.damaged, 1);
    ck_assert_uint_eq(damages[0].chain, 2);
    ck_assert_uint_eq(damages[0].repair, WIRE_REPAIR_SET_ASIDE);
    ck_assert(slice_equal(damages[0].text, slice_of_text("two chunks")));
    scrub_replica(&scrub, NUMBER, &(struct scrub_replica){.is_whole = true}, 3000001);
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.damages_count, 0);
}
END_TEST

START_TEST(a_pass_goes_on_after_a_restart)
{
    start();
    scrub_order(&scrub, 8, 123456, false, 2000000);
    scrub_count(&scrub, 3);
    scrub_read(&scrub, 100, false);
    verified(0, "row 5 of objects", false, 2000001);
    scrub_read(&scrub, 50, false); /* of a chain that is not read whole */
    struct text text;
    text_init(&text);
    scrub_encode(&scrub, &text);
    struct slice whole = slice_of(text.data, text.length);
    start();
    for (size_t i = 0; i < whole.length; i++)
        ck_assert(!scrub_decode(&scrub, slice_of(whole.data, i)));
    ck_assert(!scrub.is_running && scrub.damage_count == 0);
    ck_assert(scrub_decode(&scrub, whole));
    text_release(&text);
    ck_assert(scrub.is_running);
    ck_assert_uint_eq(scrub.next, 1);
    ck_assert_uint_eq(scrub.rate, 123456);
    ck_assert_uint_eq(scrub.bytes, 100);
    ck_assert_str_eq(scrub.damages[0].text, "row 5 of objects");
    scrub_order(&scrub, 8, 0, false, 2000002); /* it has that one */
    ck_assert_uint_eq(scrub.next, 1);
    ck_assert_uint_eq(read_all(2000003), 2);
}
END_TEST

START_TEST(what_is_left_is_estimated)
{
    start();
    struct wire_scrub told;
    struct wire_damage damages[BOUND_DAMAGES];
    scrub_order(&scrub, 1, 0, false, 2000000);
    scrub_count(&scrub, 4);
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.bytes, 0);
    scrub_read(&scrub, 100, false);
    verified(0, NULL, false, 2000001);
    scrub_read(&scrub, 20, false);
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.bytes, 400);
    ck_assert_uint_eq(told.bytes_done, 120);
    ck_assert_uint_eq(told.chains_done, 1);
}
END_TEST

START_TEST(a_pass_is_overdue_one_period_after_it_was_due)
{
    struct wire_scrub told;
    struct wire_damage damages[BOUND_DAMAGES];
    start();
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.deadline_ms, 1000000 + 14 * DAY_MS);
    ck_assert_uint_eq(read_all(DAY_MS), 3);
    scrub_order(&scrub, 1, 0, false, 2 * DAY_MS); /* only the end of a pass counts */
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.deadline_ms, 15 * DAY_MS);
    scrub.options.every_ms = 1000;
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.deadline_ms, 2 * DAY_MS + 1000);
    scrub.options.rate = 0;
    scrub_tell(&scrub, &told, damages);
    ck_assert_uint_eq(told.deadline_ms, 0);
}
END_TEST

#define TB 1000000000000ull

struct outcome {
    uint64_t took_ms;
    uint64_t alarm_ms; /* when it first reported that it is too slow; 0: never */
};

/* One pass under heavy client load. After one day the node is down for `down_ms`. */
static struct outcome run_pass(bool is_paced, uint64_t stored, uint64_t disk_rate, uint64_t down_ms)
{
    const uint64_t step = stored / 20000;
    const uint64_t begun_ms = 1000000 + HOUR_MS;
    struct outcome outcome = {0};
    struct wire_scrub told;
    struct wire_damage damages[BOUND_DAMAGES];
    start();
    scrub.options.is_paced = is_paced;
    for (uint64_t now_us = 1; scrub.bytes < stored + stored / 4;) { /* with its garbage */
        outcome.took_ms = now_us / 1000 + (now_us / 1000 > DAY_MS ? down_ms : 0);
        (void)scrub_next(&scrub, begun_ms + outcome.took_ms);
        scrub.stored_bytes = stored;
        uint64_t wait_us = scrub_pace(&scrub, now_us, now_us * 100, false);
        if (wait_us == 0)
            scrub_read(&scrub, step, false);
        now_us += wait_us != 0 ? wait_us : step * 1000000 / disk_rate;
        scrub_tell(&scrub, &told, damages);
        if (told.late_ms != 0 && outcome.alarm_ms == 0)
            outcome.alarm_ms = outcome.took_ms;
    }
    return outcome;
}

START_TEST(the_default_pass_ends_in_its_period_at_any_size)
{
    for (uint64_t stored = 4 * TB; stored <= 256 * TB; stored *= 4) {
        struct outcome outcome = run_pass(true, stored, 2000000000, 0);
        ck_assert_uint_lt(outcome.took_ms, 7 * DAY_MS);
        ck_assert_uint_gt(outcome.took_ms, 4 * DAY_MS);
        ck_assert_uint_eq(outcome.alarm_ms, 0);
    }
    ck_assert_uint_lt(run_pass(true, 16 * TB, 150000000, 3 * DAY_MS).took_ms, 7 * DAY_MS);
}
END_TEST

START_TEST(a_pass_that_cannot_end_in_time_says_so_after_an_hour)
{
    struct outcome slow_disk = run_pass(true, 16 * TB, 20000000, 0);
    ck_assert(slow_disk.alarm_ms >= HOUR_MS && slow_disk.alarm_ms < 2 * HOUR_MS);
    struct outcome fixed_rate = run_pass(false, 16 * TB, 150000000, 0);
    ck_assert(fixed_rate.alarm_ms >= HOUR_MS && fixed_rate.alarm_ms < 2 * HOUR_MS);
    ck_assert_uint_gt(fixed_rate.took_ms, 20 * DAY_MS);
}
END_TEST

START_TEST(the_sweep_and_an_operators_rate_survive_a_restart)
{
    const struct value_sweep_state sweep = {
        .next = 7, .end = 90, .suspects = {{3, 4096}}, .suspect_count = 1};
    struct text text;
    text_init(&text);
    start();
    scrub_order(&scrub, 1, 10000000, false, 2000000);
    struct scrub_next next = scrub_next(&scrub, 2000000);
    scrub_swept(&scrub, &next, &sweep);
    scrub_encode(&scrub, &text);
    start();
    ck_assert(scrub_decode(&scrub, slice_of(text.data, text.length)));
    text_release(&text);
    ck_assert(scrub.sweep.next == 7 && scrub.sweep.end == 90 && scrub.sweep.suspect_count == 1);
    ck_assert_mem_eq(scrub.sweep.suspects, sweep.suspects, sizeof sweep.suspects);
    scrub.options.is_paced = true;
    scrub.stored_bytes = 100 * TB;
    ck_assert_uint_lt(second_of_reading(0), 11000000);
    scrub_order(&scrub, 2, 0, false, 3000000);
    ck_assert_uint_eq(scrub.sweep.end, 0); /* a new pass trusts no earlier sweep */
}
END_TEST

SUITE_MAIN("scrub", the_default_pass_ends_in_its_period_at_any_size,
           a_pass_that_cannot_end_in_time_says_so_after_an_hour,
           the_sweep_and_an_operators_rate_survive_a_restart,
           a_pass_is_overdue_one_period_after_it_was_due,
           passes_come_after_their_time_and_read_every_chain, rate_0_begins_none_but_an_order_does,
           an_order_begins_anew_and_can_be_stopped, a_clock_set_back_does_not_stop_it_for_ever,
           a_full_disk_is_scrubbed,
           what_is_unverified_stays_so_after_a_restart_until_a_pass_has_read_it,
           an_incomplete_pass_forgets_no_damage, a_damaged_file_is_told_once_and_until_it_is_gone,
           a_damaged_replica_is_read_again_after_a_restart_and_when_it_is_deleted,
           the_rate_is_kept_and_users_come_first, a_pause_is_not_made_up_for,
           damage_is_told_until_the_new_copy_was_read, damage_goes_with_its_chain,
           records_that_were_given_up_are_marked_once, many_damages_keep_what_is_not_repaired,
           damage_in_a_set_aside_copy_stays_until_the_copy_is_gone, a_pass_goes_on_after_a_restart,
           what_is_left_is_estimated)
