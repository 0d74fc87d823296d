/* A feed over a core (R56). Node 3 is the tail of chains 0 and 3; chain c begins at 10 * c + 1. */
#include "client/core/cl_feed.h"
#include "core_bench.h"

enum { LONG_MS = 5000, PROBE_MS = 0 };

static uint64_t first[] = {1, 11, 21, 31, 41, 51, 61};
static struct bench *b;
static struct cl_feed *feed;
static struct cl_poll *polls[64]; /* by the number of the operation */
static uint64_t polls_count;
static struct bench_sent *asked[4]; /* by node: the last one */

static void pass_on(const struct cl_effect *effect)
{
    cl_feed_answered(feed, polls[effect->op], &effect->result);
}

static void begin(uint32_t chain_count)
{
    struct cl_position from = {
        .bucket = BENCH_BUCKET, .history = 8, .chain_count = chain_count, .next = first};
    b = bench_new();
    b->on_done = pass_on;
    feed = cl_feed_new(slice_of_text("photos"), slice_of_text("k"), &from);
    polls_count = 0;
}

static void end(void)
{
    cl_feed_free(feed);
    bench_free(b);
}

/* Returns how many requests were sent since the last time. */
static uint32_t ask(uint32_t wait_ms)
{
    struct cl_submit submit;
    for (struct cl_poll *poll;
         (poll = cl_feed_ask(feed, cl_core_map(b->core), wait_ms, &submit)) != NULL;) {
        submit.op = ++polls_count;
        polls[submit.op] = poll;
        bench_submit(b, submit);
    }
    uint32_t count = count_sent(b, WIRE_CHANGES);
    for (uint32_t i = 0; i < count; i++) {
        struct bench_sent *sent = expect_sent(b, WIRE_CHANGES);
        asked[sent->peer] = sent;
    }
    return count;
}

/* The cursor of its first chain moves by `moved`, with `count` changes. */
static void answer(const struct bench_sent *sent, int moved, uint32_t count, bool truncated)
{
    const struct wire_changes *request = &sent->message.u.changes;
    struct wire_cursor cursors[BENCH_CHAINS];
    struct wire_change items[] = {{.key = slice_of_text("k1")}, {.key = slice_of_text("k2")}};
    memcpy(cursors, request->cursors, request->cursors_count * sizeof *cursors);
    cursors[0].next += (uint64_t)moved;
    struct wire_message message = {.type = WIRE_CHANGED};
    message.u.changed = (struct wire_changed){.request = request->request,
                                              .cursors = cursors,
                                              .cursors_count = request->cursors_count,
                                              .items = items,
                                              .items_count = count,
                                              .truncated = truncated};
    bench_receive(b, sent->peer, &message);
}

static uint32_t take_all(void)
{
    uint32_t count = 0;
    for (struct cl_news news; cl_feed_take(feed, &news); count += news.items_count)
        ck_assert_msg(news.err == ERR_OK, "%s", news.text);
    return count;
}

static uint64_t next_of(uint32_t chain)
{
    return cl_feed_position(feed)->next[chain];
}

START_TEST(each_tail_has_one_poll_and_the_position_moves_when_an_answer_is_taken)
{
    begin(BENCH_CHAINS);
    ck_assert_uint_eq(ask(LONG_MS), 3);
    bench_advance(b, LONG_MS * 1000);
    answer(asked[3], 2, 2, false);
    ck_assert_uint_eq(ask(LONG_MS), 0);
    ck_assert_uint_eq(next_of(0), 1);
    ck_assert_uint_eq(take_all(), 2);
    ck_assert_uint_eq(next_of(0), 3);
    ck_assert_uint_eq(ask(LONG_MS), 1);
    ck_assert_uint_eq(asked[3]->message.u.changes.cursors[0].next, 3);
    end();
}
END_TEST

START_TEST(a_round_is_passed_although_the_feed_is_never_current)
{
    begin(BENCH_CHAINS);
    (void)ask(LONG_MS);
    uint64_t round = cl_feed_doubt(feed);
    for (uint32_t node = 1; node <= 3; node++)
        answer(asked[node], 1, 1, false);
    ck_assert_uint_eq(take_all(), 3);
    ck_assert_uint_eq(ask(PROBE_MS), 3);
    for (uint32_t node = 1; node <= 3; node++) {
        ck_assert(!cl_feed_was_current(feed, round));
        (void)cl_feed_doubt(feed);
        answer(asked[node], 1, 1, false);
        ck_assert_uint_eq(take_all(), 1);
    }
    ck_assert(cl_feed_was_current(feed, round) && !cl_feed_is_current(feed));
    end();
}
END_TEST

START_TEST(a_dead_tail_holds_no_other_up_and_its_chains_join_other_polls)
{
    struct wire_member members[3];
    struct wire_row row = bench_row(members, 0, BENCH_EPOCH + 1, 0, 2);
    begin(BENCH_CHAINS);
    (void)ask(LONG_MS);
    bench_down(b, 3);
    answer(asked[1], 1, 1, false);
    ck_assert_uint_eq(take_all(), 1);
    struct bench_sent *replaced = asked[2];
    bench_install_row(b, &row, BENCH_EPOCH + 1);
    ck_assert_uint_eq(take_all(), 0);
    ck_assert_uint_eq(ask(LONG_MS), 2);
    ck_assert_uint_eq(asked[2]->message.u.changes.cursors_count, 3);
    answer(replaced, 2, 2, false);
    answer(asked[2], 1, 1, false);
    ck_assert_uint_eq(take_all(), 1);
    end();
}
END_TEST

START_TEST(a_half_begins_behind_what_was_delivered_of_the_whole)
{
    for (uint32_t is_delivered = 0; is_delivered < 2; is_delivered++) {
        begin(BENCH_CHAINS);
        (void)ask(LONG_MS);
        answer(asked[3], 2, 2, false);
        bench_split(b);
        if (is_delivered)
            ck_assert_uint_eq(take_all(), 2);
        ck_assert_uint_eq(ask(LONG_MS), 3);
        ck_assert_uint_eq(take_all(), 0);
        const struct wire_changes *request = &asked[3]->message.u.changes;
        ck_assert(request->chain_count == BENCH_CHAINS + 1 && request->cursors_count == 3);
        ck_assert_uint_eq(request->cursors[0].next, 1 + 2 * is_delivered);
        ck_assert_uint_eq(request->cursors[2].next, 1 + 2 * is_delivered);
        end();
    }
}
END_TEST

START_TEST(a_position_that_is_newer_than_the_map_waits_for_it)
{
    begin(BENCH_CHAINS + 1);
    ck_assert_uint_eq(ask(LONG_MS), 0);
    bench_split(b);
    ck_assert_uint_ge(ask(LONG_MS), 3);
    ck_assert_uint_eq(next_of(BENCH_CHAINS), 61);
    end();
}
END_TEST

START_TEST(what_a_poll_and_a_probe_both_bring_is_told_once)
{
    begin(BENCH_CHAINS);
    (void)ask(LONG_MS);
    struct bench_sent *poll = asked[3];
    cl_feed_doubt(feed);
    ck_assert_uint_eq(ask(PROBE_MS), 3);
    answer(poll, 1, 1, false);
    answer(asked[3], 2, 2, false);
    ck_assert_uint_eq(take_all(), 1);
    ck_assert_uint_eq(ask(PROBE_MS), 1);
    ck_assert_uint_eq(asked[3]->message.u.changes.cursors[0].next, 2);
    end();
}
END_TEST

START_TEST(only_complete_answers_to_later_questions_end_a_doubt)
{
    begin(BENCH_CHAINS);
    (void)ask(PROBE_MS);
    cl_feed_doubt(feed);
    for (unsigned round = 0; round < 3; round++) {
        ck_assert(!cl_feed_is_current(feed));
        for (uint32_t node = 1; node <= 3; node++)
            answer(asked[node], 5, 0, round == 1);
        (void)take_all();
        ck_assert_uint_eq(ask(PROBE_MS), round < 2 ? 3 : 0);
    }
    ck_assert(cl_feed_is_current(feed));
    end();
}
END_TEST

START_TEST(answers_that_go_back_or_are_of_an_older_epoch_are_asked_again)
{
    struct wire_member members[3];
    struct wire_row row = bench_row(members, 0, BENCH_EPOCH + 1, 1, 2);
    begin(BENCH_CHAINS);
    (void)ask(PROBE_MS);
    bench_install_row(b, &row, BENCH_EPOCH + 1);
    answer(asked[1], -1, 0, false);
    answer(asked[2], 0, 1, false);
    answer(asked[3], 0, 0, false);
    ck_assert_uint_eq(b->done_count, 0);
    bench_advance(b, 10000);
    ck_assert_uint_eq(ask(PROBE_MS), 3);
    end();
}
END_TEST

START_TEST(a_failure_leaves_the_position_and_can_be_asked_again)
{
    struct cl_news news;
    begin(BENCH_CHAINS);
    (void)ask(LONG_MS);
    answer_refused(b, asked[3], ERR_NO_BUCKET, NULL);
    ck_assert(cl_feed_take(feed, &news) && news.err == ERR_HISTORY_GONE);
    ck_assert_ptr_nonnull(strstr(news.text, "list the bucket again"));
    ck_assert_uint_eq(next_of(0), 1);
    ck_assert_uint_eq(ask(LONG_MS), 1);
    end();
}
END_TEST

/* Users keep positions across releases. */
START_TEST(a_position_has_one_text_for_ever_and_damage_to_it_is_noticed)
{
    char stored[] = "w1LLPTWA-IBWE2ZHOVNk7831w1____________fLLMWxu";
    uint64_t next[] = {1, 32, UINT64_MAX};
    struct cl_position position = {
        0x0123456789abcdef, cl_position_name(slice_of_text("photos")), 7, 8, 3, next};
    struct cl_position read;
    struct text text;
    text_init(&text);
    cl_position_format(&position, &text);
    ck_assert_str_eq(text_cstr(&text), stored);
    text_release(&text);
    ck_assert(cl_position_parse(slice_of_text(stored), &read));
    ck_assert(read.cluster == position.cluster && read.name == position.name);
    ck_assert(read.bucket == 7 && read.history == 8 && read.chain_count == 3);
    ck_assert_mem_eq(read.next, next, sizeof next);
    mem_free(read.next);
    ck_assert(!cl_position_parse(slice_of(stored, sizeof stored), &read));
    for (size_t i = 0; i < sizeof stored - 1; i++) {
        ck_assert(!cl_position_parse(slice_of(stored, i), &read));
        stored[i] ^= 1;
        ck_assert(!cl_position_parse(slice_of_text(stored), &read));
        stored[i] ^= 1;
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        each_tail_has_one_poll_and_the_position_moves_when_an_answer_is_taken,
        a_dead_tail_holds_no_other_up_and_its_chains_join_other_polls,
        a_half_begins_behind_what_was_delivered_of_the_whole,
        a_position_that_is_newer_than_the_map_waits_for_it,
        a_round_is_passed_although_the_feed_is_never_current,
        what_a_poll_and_a_probe_both_bring_is_told_once,
        only_complete_answers_to_later_questions_end_a_doubt,
        answers_that_go_back_or_are_of_an_older_epoch_are_asked_again,
        a_failure_leaves_the_position_and_can_be_asked_again,
        a_position_has_one_text_for_ever_and_damage_to_it_is_noticed,
    };
    return bench_run("cl_feed", tests, ARRAY_COUNT(tests));
}
