/* The steps of a lock, and fences in all chains (R57). */
#include "core_bench.h"

static void submit_step(struct bench *b, enum wire_lock_step step, uint32_t wait_ms)
{
    bench_submit(b, (struct cl_submit){.kind = step >= WIRE_LOCK_FENCE ? CL_OP_FENCE : CL_OP_LOCK,
                                       .op = 1,
                                       .key = slice_of_text("l"),
                                       .lock_step = step,
                                       .owner = {1, 2},
                                       .ttl_ms = 60000,
                                       .wait_ms = wait_ms,
                                       .fence = {3, 4}});
}

static void expect_one_for_each_chain(struct bench *b, struct bench_sent *steps[BENCH_CHAINS])
{
    for (uint32_t i = 0; i < BENCH_CHAINS; i++) {
        struct bench_sent *sent = expect_sent(b, WIRE_LOCK);
        const struct wire_lock *lock = &sent->message.u.lock;
        ck_assert_ptr_null(steps[lock->chain]);
        ck_assert_uint_eq(sent->peer, lock->chain % 3 + 1);
        ck_assert(lock->seq == 1 && lock->token.lsn == 4 && lock->chain_count == BENCH_CHAINS);
        steps[lock->chain] = sent;
    }
}

START_TEST(a_claim_is_repeated_with_its_number_and_answered_with_a_token)
{
    struct bench *b = bench_new_impatient();
    submit_step(b, WIRE_LOCK_CLAIM, 0);
    ck_assert_uint_eq(expect_sent(b, WIRE_LOCK)->message.u.lock.seq, 1);
    bench_advance(b, 1100000);
    struct bench_sent *again = expect_sent(b, WIRE_LOCK);
    ck_assert_uint_eq(again->message.u.lock.seq, 1);
    answer_updated(b, again, ERR_OK);
    const struct cl_result *result = &expect_done(b, 1, ERR_OK)->result;
    ck_assert(result->token.lsn == 66 && origin_is_none(result->id));
    bench_free(b);
}
END_TEST

START_TEST(a_claim_without_an_answer_may_have_happened)
{
    struct bench *b = bench_new();
    submit_step(b, WIRE_LOCK_CLAIM, 0);
    bench_step(b, &(struct cl_event){.kind = CL_EVENT_CANCEL, .op = 1});
    (void)expect_done(b, 1, ERR_OUTCOME_UNKNOWN);
    bench_free(b);
}
END_TEST

START_TEST(a_waiting_renewal_is_no_silence_and_holds_no_update_up)
{
    struct bench *b = bench_new_impatient();
    submit_step(b, WIRE_LOCK_RENEW, 10000);
    struct bench_sent *poll = expect_sent(b, WIRE_LOCK);
    ck_assert(poll->message.u.lock.session == 0 && poll->message.u.lock.wait_ms == 10000);
    for (uint64_t op = 2; op < 2 * BOUND_SESSION_WINDOW; op++) {
        bench_put(b, op, "l");
        answer_updated(b, expect_sent(b, WIRE_PUT), ERR_OK);
    }
    bench_advance(b, 10900000);
    expect_nothing_sent(b, WIRE_LOCK);
    bench_advance(b, 200000);
    ck_assert_uint_eq(expect_sent(b, WIRE_LOCK)->message.u.lock.wait_ms, 0);
    bench_free(b);
}
END_TEST

static void expect_renewal(struct origin held, struct origin answered, enum err err)
{
    struct bench *b = bench_new();
    bench_submit(b, (struct cl_submit){.kind = CL_OP_LOCK,
                                       .op = 1,
                                       .key = slice_of_text("l"),
                                       .lock_step = WIRE_LOCK_RENEW,
                                       .owner = {1, 2},
                                       .fence = held});
    const struct bench_sent *sent = expect_sent(b, WIRE_LOCK);
    struct wire_message answer = {.type = WIRE_UPDATED};
    answer.u.updated = (struct wire_updated){.request = sent->message.u.lock.request,
                                             .chain = sent->message.u.lock.chain,
                                             .epoch = BENCH_EPOCH,
                                             .current = answered};
    bench_receive(b, sent->peer, &answer);
    struct origin token = expect_done(b, 1, err)->result.token;
    ck_assert_int_eq(origin_compare(token, err == ERR_OK ? answered : (struct origin){0}), 0);
    bench_free(b);
}

/* After a chain restart, a holder's claim may wait again, and then be granted a second time. */
START_TEST(a_renewal_fails_unless_the_claim_still_has_its_token)
{
    const struct origin none = {0};
    const struct origin first = {3, 4};
    const struct origin second = {5, 2};
    expect_renewal(none, none, ERR_OK);
    expect_renewal(none, first, ERR_OK);
    expect_renewal(first, first, ERR_OK);
    expect_renewal(first, none, ERR_FENCED);
    expect_renewal(first, second, ERR_FENCED);
}
END_TEST

START_TEST(a_fence_stands_when_every_chain_and_every_new_half_has_it)
{
    struct bench *b = bench_new();
    struct bench_sent *steps[BENCH_CHAINS] = {0};
    submit_step(b, WIRE_LOCK_FENCE, 0);
    expect_one_for_each_chain(b, steps);
    for (uint32_t chain = 1; chain < BENCH_CHAINS; chain++)
        answer_updated(b, steps[chain], ERR_OK);
    bench_split(b);
    answer_refused(b, steps[0], ERR_WRONG_EPOCH, NULL);
    bench_advance(b, 10000);
    for (uint32_t chain = 0; chain <= BENCH_CHAINS; chain += BENCH_CHAINS) {
        expect_not_done(b, 1);
        struct bench_sent *half = expect_sent(b, WIRE_LOCK);
        ck_assert_uint_eq(half->message.u.lock.chain, chain);
        ck_assert_uint_eq(half->message.u.lock.chain_count, BENCH_CHAINS + 1);
        answer_updated(b, half, ERR_OK);
    }
    (void)expect_done(b, 1, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_newer_fence_ends_all_steps)
{
    struct bench *b = bench_new();
    struct bench_sent *steps[BENCH_CHAINS] = {0};
    submit_step(b, WIRE_LOCK_FENCE, 0);
    expect_one_for_each_chain(b, steps);
    answer_updated(b, steps[2], ERR_FENCED);
    (void)expect_done(b, 1, ERR_FENCED);
    bench_advance(b, 5000000);
    expect_nothing_sent(b, WIRE_LOCK);
    bench_free(b);
}
END_TEST

START_TEST(fences_are_taken_down_wherever_that_is_possible)
{
    struct bench *b = bench_new();
    struct bench_sent *steps[BENCH_CHAINS] = {0};
    submit_step(b, WIRE_LOCK_UNFENCE, 0);
    expect_one_for_each_chain(b, steps);
    answer_refused(b, steps[0], ERR_CORRUPT, NULL);
    for (uint32_t chain = 1; chain < BENCH_CHAINS; chain++) {
        expect_not_done(b, 1);
        answer_updated(b, steps[chain], ERR_OK);
    }
    (void)expect_done(b, 1, ERR_CORRUPT);
    bench_free(b);
}
END_TEST

START_TEST(a_fence_that_times_out_names_the_chain)
{
    struct bench *b = bench_new();
    struct bench_sent *steps[BENCH_CHAINS] = {0};
    submit_step(b, WIRE_LOCK_FENCE, 0);
    expect_one_for_each_chain(b, steps);
    for (uint32_t chain = 0; chain < BENCH_CHAINS; chain++)
        if (chain != 4)
            answer_updated(b, steps[chain], ERR_OK);
    bench_advance(b, 30000000);
    ck_assert_ptr_nonnull(
        strstr(expect_done(b, 1, ERR_TIMEOUT)->text, "chain 4: no answer from node 2"));
    bench_free(b);
}
END_TEST

START_TEST(a_timer_ends_at_its_time_whatever_the_map_does)
{
    struct bench *b = bench_new();
    bench_submit(b,
                 (struct cl_submit){.kind = CL_OP_TIMER, .op = 1, .deadline_us = b->now_us + 500});
    bench_split(b);
    bench_advance(b, 499);
    expect_not_done(b, 1);
    bench_advance(b, 1);
    (void)expect_done(b, 1, ERR_OK);
    bench_free(b);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_claim_is_repeated_with_its_number_and_answered_with_a_token,
        a_claim_without_an_answer_may_have_happened,
        a_waiting_renewal_is_no_silence_and_holds_no_update_up,
        a_renewal_fails_unless_the_claim_still_has_its_token,
        a_fence_stands_when_every_chain_and_every_new_half_has_it,
        a_newer_fence_ends_all_steps,
        fences_are_taken_down_wherever_that_is_possible,
        a_fence_that_times_out_names_the_chain,
        a_timer_ends_at_its_time_whatever_the_map_does,
    };
    return bench_run("cl_lock", tests, ARRAY_COUNT(tests));
}
