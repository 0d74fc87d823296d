/* The checker of histories over several keys: each anomaly, and agreement with a brute-force
 * search.
 */
#include <string.h>

#include "base/prng.h"
#include "tests/unit/base/suite.h"
#include "tools/chaos/history/check_serial.h"

enum { X, Y, Z, KEYS };

static struct serial_history *history;
static char reason[512];

static void begin(uint32_t accounts, int64_t total)
{
    serial_free(history);
    history = serial_new(accounts, total);
}

static uint32_t ran(enum serial_outcome outcome, uint64_t call_at, uint64_t return_at)
{
    uint32_t id = serial_call(history, "txn", call_at);
    serial_return(history, id, outcome, return_at);
    return id;
}

static uint32_t concurrent(void)
{
    return ran(SERIAL_COMMITTED, 1, 100);
}

static void saw(uint32_t id, uint32_t key, uint32_t writer, uint64_t position)
{
    serial_read(history, id, key, (struct serial_value){writer, position, 0});
}

static uint32_t wrote(uint32_t id, uint32_t key, uint64_t position)
{
    serial_write(history, id, key, position);
    return id;
}

static enum serial_verdict judge(void)
{
    struct text why;
    text_init(&why);
    enum serial_verdict verdict = serial_judge(history, &why);
    ck_assert((verdict == SERIAL_GOOD) == (why.length == 0));
    text_format(reason, sizeof reason, "%s", text_cstr(&why));
    text_release(&why);
    return verdict;
}

START_TEST(value_needs_a_writer_that_was_not_aborted)
{
    begin(0, 0);
    ck_assert_int_eq(judge(), SERIAL_GOOD);
    saw(concurrent(), X, 77, 1);
    ck_assert_int_eq(judge(), SERIAL_INVENTED_READ);
    begin(0, 0);
    uint32_t aborted = wrote(ran(SERIAL_ABORTED, 1, 2), X, 1);
    saw(concurrent(), X, aborted, 1);
    ck_assert_int_eq(judge(), SERIAL_ABORTED_READ);
}
END_TEST

START_TEST(write_that_ran_twice_is_found)
{
    begin(0, 0);
    uint32_t writer = wrote(ran(SERIAL_UNKNOWN, 1, 2), X, 0);
    saw(concurrent(), X, writer, 5);
    ck_assert_int_eq(judge(), SERIAL_GOOD);
    saw(concurrent(), X, writer, 6);
    ck_assert_int_eq(judge(), SERIAL_DUPLICATE_WRITE);
}
END_TEST

START_TEST(two_appends_to_the_same_list_are_a_lost_update)
{
    begin(0, 0);
    wrote(concurrent(), X, 1);
    wrote(ran(SERIAL_ABORTED, 1, 2), X, 1);
    wrote(ran(SERIAL_UNKNOWN, 1, 2), X, 1);
    ck_assert_int_eq(judge(), SERIAL_GOOD);
    wrote(concurrent(), X, 1);
    ck_assert_int_eq(judge(), SERIAL_LOST_UPDATE);
}
END_TEST

START_TEST(keys_written_in_opposite_orders_are_a_cycle)
{
    begin(0, 0);
    wrote(wrote(concurrent(), X, 1), Y, 2);
    wrote(wrote(concurrent(), X, 2), Y, 1);
    ck_assert_int_eq(judge(), SERIAL_CYCLE);
}
END_TEST

START_TEST(write_skew_is_found_and_explained)
{
    begin(0, 0);
    saw(wrote(concurrent(), X, 1), Y, SERIAL_INITIAL, 0);
    saw(wrote(concurrent(), Y, 1), X, SERIAL_INITIAL, 0);
    ck_assert_int_eq(judge(), SERIAL_WRITE_SKEW);
    ck_assert_str_eq(reason,
                     "no order explains txn 2 (1 to 100), which missed the write of key 0 by "
                     "txn 1 (1 to 100), which missed the write of key 1 by the first");
}
END_TEST

START_TEST(readers_must_agree_on_the_order_of_independent_writes)
{
    begin(0, 0);
    for (uint32_t key = X; key <= Y; key++) {
        ck_assert_int_eq(judge(), SERIAL_GOOD);
        uint32_t reader = concurrent();
        saw(reader, key, wrote(concurrent(), key, 1), 1);
        saw(reader, Y - key, SERIAL_INITIAL, 0);
    }
    ck_assert_int_eq(judge(), SERIAL_CYCLE);
}
END_TEST

START_TEST(unknown_outcome_may_come_late_but_not_by_half)
{
    begin(0, 0);
    uint32_t writer = wrote(wrote(ran(SERIAL_UNKNOWN, 1, 2), X, 0), Y, 0);
    saw(writer, Y, SERIAL_INITIAL, 0);
    saw(ran(SERIAL_COMMITTED, 3, 4), X, SERIAL_INITIAL, 0);
    uint32_t reader = ran(SERIAL_COMMITTED, 5, 6);
    saw(reader, X, writer, 9);
    ck_assert_int_eq(judge(), SERIAL_GOOD);
    saw(reader, Y, SERIAL_INITIAL, 0);
    ck_assert_int_eq(judge(), SERIAL_CYCLE);
}
END_TEST

START_TEST(write_in_doubt_counts_only_once_it_is_read)
{
    for (uint32_t is_in_doubt = 0; is_in_doubt <= 1; is_in_doubt++) {
        begin(0, 0);
        uint32_t torn = wrote(ran(SERIAL_UNKNOWN, 1, 2), X, 0);
        saw(torn, Y, SERIAL_INITIAL, 0);
        if (is_in_doubt) {
            serial_write_in_doubt(history, torn, Y);
        } else {
            wrote(torn, Y, 0);
        }
        saw(ran(SERIAL_COMMITTED, 3, 4), X, torn, 9);
        saw(wrote(ran(SERIAL_COMMITTED, 5, 6), Y, 0), Y, SERIAL_INITIAL, 0);
        ck_assert_int_eq(judge(), is_in_doubt ? SERIAL_GOOD : SERIAL_LOST_UPDATE);
        saw(concurrent(), Y, torn, 7);
        ck_assert_int_eq(judge(), SERIAL_CYCLE);
    }
}
END_TEST

START_TEST(snapshot_shows_one_instant_of_its_creation_forever)
{
    for (uint32_t shown = 0; shown <= 3; shown++) {
        begin(0, 0);
        wrote(ran(SERIAL_COMMITTED, 1, 2), X, 1);
        wrote(ran(SERIAL_COMMITTED, 4, 5), X, 2);
        wrote(ran(SERIAL_COMMITTED, 7, 8), X, 3);
        uint32_t snapshot = ran(SERIAL_COMMITTED, 3, 6);
        saw(snapshot, X, shown, shown);
        saw(snapshot, X, shown, shown);
        ck_assert_int_eq(judge(), shown == 1 || shown == 2 ? SERIAL_GOOD : SERIAL_STALE);
        saw(snapshot, X, SERIAL_ANONYMOUS, 0);
        ck_assert_int_eq(judge(), SERIAL_UNREPEATABLE_READ);
    }
}
END_TEST

START_TEST(reader_of_all_accounts_must_find_the_total)
{
    for (int64_t balance = 2; balance <= 4; balance++) {
        begin(2, 10);
        uint32_t audit = concurrent();
        serial_read(history, audit, X, (struct serial_value){.balance = 7});
        serial_read(history, audit, X, (struct serial_value){.balance = 7});
        serial_read(history, audit, Z, (struct serial_value){.balance = 50});
        ck_assert_int_eq(judge(), SERIAL_GOOD);
        serial_read(history, audit, Y, (struct serial_value){SERIAL_ANONYMOUS, 0, balance});
        ck_assert_int_eq(judge(), balance == 3 ? SERIAL_GOOD : SERIAL_WRONG_TOTAL);
    }
}
END_TEST

/* With quadratic time or recursion this would not end. */
START_TEST(one_stale_read_is_found_in_a_long_history)
{
    enum { COUNT = 200000 };
    begin(0, 0);
    for (uint32_t i = 1; i <= COUNT; i++) {
        saw(wrote(ran(SERIAL_COMMITTED, i, i + 64), X, i), X, i - 1, i - 1);
    }
    saw(ran(SERIAL_COMMITTED, COUNT + 65, COUNT + 66), X, COUNT - 1, COUNT - 1);
    ck_assert_int_eq(judge(), SERIAL_STALE);
    ck_assert_ptr_nonnull(strstr(reason, "txn 200001 "));
}
END_TEST

/* ---- against the definition ---- */

enum { SMALL = 5, UNREAD = -1 };

struct small {
    uint64_t call_at;
    uint64_t return_at;
    int reads[KEYS];  /* the length of the list, or UNREAD */
    int writes[KEYS]; /* the new length, or 0 */
};

/* Can the transactions in the set `left` run one after the other, on lists of these lengths? */
static bool has_order(const struct small *all, unsigned left, const int *lengths)
{
    for (unsigned i = 0; i < SMALL; i++) {
        bool fits = (left >> i & 1) != 0;
        for (unsigned other = 0; other < SMALL; other++) {
            fits = fits && ((left >> other & 1) == 0 || all[other].return_at >= all[i].call_at);
        }
        int after[KEYS];
        for (unsigned key = 0; key < KEYS; key++) {
            after[key] = lengths[key] + (all[i].writes[key] != 0);
            fits = fits && (all[i].reads[key] == UNREAD || all[i].reads[key] == lengths[key]) &&
                   (all[i].writes[key] == 0 || all[i].writes[key] == after[key]);
        }
        if (fits && has_order(all, left & ~(1U << i), after)) {
            return true;
        }
    }
    return left == 0;
}

static void draw_accesses(struct prng *prng, struct small *all, uint32_t key)
{
    uint32_t writers[SMALL + 1] = {SERIAL_INITIAL};
    uint32_t length = 0;
    uint32_t first = (uint32_t)prng_between(prng, 0, SMALL - 1);
    for (uint32_t i = first; i < first + SMALL; i++) {
        if (prng_once_in(prng, 3)) {
            length++;
            writers[length] = wrote(i % SMALL + 1, key, length);
            all[i % SMALL].writes[key] = (int)length;
        }
    }
    for (uint32_t i = 0; i < SMALL; i++) {
        all[i].reads[key] = UNREAD;
        if (prng_once_in(prng, 4)) {
            uint64_t position = prng_between(prng, 0, length);
            all[i].reads[key] = (int)position;
            saw(i + 1, key, writers[position], position);
        }
    }
}

START_TEST(verdict_agrees_with_a_search_of_all_orders)
{
    enum { ROUNDS = 5000 };
    struct prng prng;
    prng_init(&prng, 1);
    unsigned good = 0;
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct small all[SMALL] = {{0}};
        begin(0, 0);
        for (unsigned i = 0; i < SMALL; i++) {
            all[i].call_at = prng_between(&prng, 0, 6);
            all[i].return_at = all[i].call_at + prng_between(&prng, 0, 9);
            ran(SERIAL_COMMITTED, all[i].call_at, all[i].return_at);
        }
        for (uint32_t key = 0; key < KEYS; key++) {
            draw_accesses(&prng, all, key);
        }
        bool is_good = has_order(all, (1U << SMALL) - 1, (int[KEYS]){0});
        ck_assert_msg((judge() == SERIAL_GOOD) == is_good, "round %u: %s", round, reason);
        good += is_good;
    }
    ck_assert(good > ROUNDS / 10 && good < ROUNDS - ROUNDS / 10);
}
END_TEST

SUITE_MAIN("check_serial", value_needs_a_writer_that_was_not_aborted, write_that_ran_twice_is_found,
           two_appends_to_the_same_list_are_a_lost_update,
           keys_written_in_opposite_orders_are_a_cycle, write_skew_is_found_and_explained,
           readers_must_agree_on_the_order_of_independent_writes,
           unknown_outcome_may_come_late_but_not_by_half,
           write_in_doubt_counts_only_once_it_is_read,
           snapshot_shows_one_instant_of_its_creation_forever,
           reader_of_all_accounts_must_find_the_total, one_stale_read_is_found_in_a_long_history,
           verdict_agrees_with_a_search_of_all_orders)
