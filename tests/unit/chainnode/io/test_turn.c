/* chainnode/io/turn: nothing is left behind, whoever finds the turn taken. */
#include <check.h>
#include <pthread.h>
#include <stdlib.h>

#include "base/contract.h"
#include "chainnode/io/turn.h"

enum { THREADS = 4, PIECES = 20000 };

static struct turn turn;
static atomic_uint waiting;  /* pieces of work that were brought and not seen to */
static unsigned seen;        /* with the turn */
static unsigned seen_by_own; /* the same */

/* Like the loop: everything that is there. */
static void see_to_all(void)
{
    seen += atomic_exchange(&waiting, 0u);
}

static void *bring(void *argument)
{
    for (unsigned i = 0; i < PIECES; i++) {
        atomic_fetch_add(&waiting, 1u);
        bool has_more = true;
        while (has_more && turn_try(&turn)) {
            see_to_all();
            has_more = turn_give_back(&turn);
        }
    }
    return argument;
}

START_TEST(what_comes_while_the_turn_is_taken_is_seen_to)
{
    pthread_t threads[THREADS];
    turn_init(&turn);
    turn_take(&turn);
    (void)turn_give_back(&turn);
    for (unsigned i = 0; i < THREADS; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, bring, NULL), 0);
    /* The loop's own thread among them: it gets its turn, and may then sleep only if nothing came.
     */
    for (unsigned i = 0; i < PIECES; i++) {
        bool has_more = true;
        while (has_more) {
            turn_take(&turn);
            unsigned before = seen;
            see_to_all();
            seen_by_own += seen - before;
            has_more = turn_give_back(&turn);
        }
    }
    for (unsigned i = 0; i < THREADS; i++)
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
    /* Nobody is left who would look again. */
    ck_assert_uint_eq(atomic_load(&waiting), 0);
    ck_assert_uint_eq(seen, THREADS * PIECES);
    turn_release(&turn);
}
END_TEST

START_TEST(nobody_gets_the_turn_before_the_loop_begins_or_after_its_end)
{
    turn_init(&turn);
    ck_assert(!turn_try(&turn));
    turn_take(&turn);
    ck_assert(!turn_give_back(&turn));
    ck_assert(turn_try(&turn));
    ck_assert(!turn_give_back(&turn));
    turn_take(&turn);
    turn_close(&turn);
    ck_assert(!turn_try(&turn));
    turn_release(&turn);
}
END_TEST

/* ---- a guest: others bring something during each of its batches ---- */

static struct {
    unsigned runs;
    unsigned wakes;
    unsigned leaves_after; /* so many batches */
    unsigned quiet_after;  /* nobody brings anything from then on */
} guest;

static bool guest_run(void *context)
{
    guest.runs++;
    if (guest.runs < guest.quiet_after)
        ck_assert(!turn_try(&turn)); /* taken, as others find it */
    return context != NULL;
}

static void guest_wake(void *context)
{
    (void)context;
    ck_assert_msg(turn_try(&turn), "woken while the turn is taken");
    (void)turn_give_back(&turn);
    guest.wakes++;
}

static bool guest_has_to_leave(void *context)
{
    (void)context;
    return guest.runs >= guest.leaves_after;
}

static void visit(unsigned leaves_after, unsigned quiet_after, bool wakes_own, bool can_leave)
{
    guest.runs = 0;
    guest.wakes = 0;
    guest.leaves_after = leaves_after;
    guest.quiet_after = quiet_after;
    const struct turn_guest how = {
        .context = wakes_own ? &guest : NULL,
        .run = guest_run,
        .wake = guest_wake,
        .has_to_leave = can_leave ? guest_has_to_leave : NULL,
    };
    turn_init(&turn);
    turn_take(&turn);
    (void)turn_give_back(&turn);
    turn_visit(&turn, &how);
    turn_release(&turn);
}

START_TEST(a_guest_that_is_needed_elsewhere_leaves_and_wakes_who_goes_on)
{
    visit(3, 1000, false, true);
    ck_assert_uint_eq(guest.runs, 3);
    ck_assert_uint_eq(guest.wakes, 1);
    visit(0, 1000, false, true); /* needed from the beginning: it sees to what it brings */
    ck_assert_uint_eq(guest.runs, 1);
    ck_assert_uint_eq(guest.wakes, 1);
}
END_TEST

START_TEST(a_guest_goes_on_while_others_bring_something)
{
    visit(0, 1000, false, false); /* nobody needs it */
    ck_assert_uint_eq(guest.runs, 1000);
    ck_assert_uint_eq(guest.wakes, 0);
    visit(3, 3, false, true); /* needed when nothing is left: nobody has to be woken */
    ck_assert_uint_eq(guest.runs, 3);
    ck_assert_uint_eq(guest.wakes, 0);
    visit(0, 1, true, false); /* the loop's own thread has to know */
    ck_assert_uint_eq(guest.runs, 1);
    ck_assert_uint_eq(guest.wakes, 1);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("turn");
    TCase *tcase = tcase_create("all");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, what_comes_while_the_turn_is_taken_is_seen_to);
    tcase_add_test(tcase, nobody_gets_the_turn_before_the_loop_begins_or_after_its_end);
    tcase_add_test(tcase, a_guest_that_is_needed_elsewhere_leaves_and_wakes_who_goes_on);
    tcase_add_test(tcase, a_guest_goes_on_while_others_bring_something);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
