/* Chunks wait at their source: how many are under way, whose turn is next, and what is late. */
#include "client/core/flow.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/client/core_bench.h"

enum {
    WINDOW = FLOW_FIRST_BYTES / BOUND_CHUNK_BYTES, /* chunks under way to one server, at first */
    SECOND = 1000000,
};

static struct buf *chunk;

/* Chunk `index` of upload `upload`; number = upload * 100 + index. */
static void stage_payload(struct bench *b, uint32_t upload, uint32_t index, struct buf *payload)
{
    bench_submit(b, (struct cl_submit){.kind = CL_OP_STAGE,
                                       .op = upload * 100 + index,
                                       .key = slice_of_text("film"),
                                       .upload = {upload, 1},
                                       .index = index,
                                       .payload = payload,
                                       .deadline_us = b->now_us + 10 * SECOND});
}

static void stage(struct bench *b, uint32_t upload, uint32_t index)
{
    if (chunk == NULL)
        chunk = buf_new(BOUND_CHUNK_BYTES);
    stage_payload(b, upload, index, chunk);
}

static uint64_t upload_of(const struct bench_sent *sent)
{
    return sent->message.u.stage.upload.high;
}

/* How many chunks are under way after ten answers, one every 700 ms. */
static uint32_t under_way_on_a_link(uint32_t uploads, bool is_slow)
{
    struct bench *b = bench_new();
    for (uint32_t i = 0; i < 24; i++)
        stage(b, 1 + (i % uploads), i / uploads);
    for (unsigned i = 0; i < 10; i++) {
        struct bench_sent *sent = expect_sent(b, WIRE_STAGE);
        const struct cl_slow_link link = {sent->peer, b->now_us};
        bench_step(b, &(struct cl_event){.slow_links = &link, .slow_links_count = is_slow});
        bench_advance(b, 7 * SECOND / 10);
        answer_updated(b, sent, ERR_OK);
    }
    uint32_t count = count_sent(b, WIRE_STAGE);
    bench_free(b);
    return count;
}

START_TEST(uploads_that_share_a_slow_link_send_one_chunk_at_a_time)
{
    ck_assert_uint_eq(under_way_on_a_link(3, true), 1);
    ck_assert_uint_gt(under_way_on_a_link(1, true), 1);
    ck_assert_uint_gt(under_way_on_a_link(3, false), 1);
}
END_TEST

START_TEST(a_short_upload_on_a_shared_slow_link_needs_one_turn)
{
    enum { SHORT = 9 };
    struct bench *b = bench_new();
    for (uint32_t i = 0; i < 24; i++)
        stage(b, 1 + (i % 3), i / 3);
    struct buf *large = chunk;
    struct buf *small = buf_new(BOUND_CHUNK_BYTES / 8);
    uint32_t first = 0;
    uint32_t last = 0;
    for (uint32_t step = 1; last == 0; step++) {
        for (uint32_t i = 0; step == 8 && i < 4; i++) {
            chunk = small;
            stage(b, SHORT, i);
            chunk = large;
        }
        struct bench_sent *sent = expect_sent(b, WIRE_STAGE);
        const struct cl_slow_link link = {sent->peer, b->now_us};
        if (upload_of(sent) == SHORT && sent->message.u.stage.index % 3 == 0)
            *(first == 0 ? &first : &last) = step;
        bench_step(b, &(struct cl_event){.slow_links = &link, .slow_links_count = 1});
        bench_advance(b, 7 * SECOND / 10);
        answer_updated(b, sent, ERR_OK);
    }
    ck_assert_uint_eq(last - first, 3);
    bench_free(b);
    buf_unref(small);
}
END_TEST

START_TEST(what_is_beyond_the_window_waits_and_small_requests_pass_by)
{
    struct bench *b = bench_new();
    for (uint32_t i = 1; i <= WINDOW + 3; i++)
        stage(b, i, 0);
    ck_assert_uint_eq(count_sent(b, WIRE_STAGE), WINDOW);
    bench_put(b, 9999, "film");
    (void)expect_sent(b, WIRE_PUT);
    answer_updated(b, expect_sent(b, WIRE_STAGE), ERR_OK);
    ck_assert_uint_eq(count_sent(b, WIRE_STAGE), WINDOW); /* one came, one more left */
    bench_free(b);
}
END_TEST

START_TEST(transfers_take_turns_by_chunks)
{
    struct bench *b = bench_new();
    for (uint32_t i = 0; i < WINDOW + 4; i++)
        stage(b, 1, i); /* one that is quick to give all it has */
    stage(b, 2, 0);
    stage(b, 3, 0);
    for (uint32_t i = 0; i < WINDOW; i++)
        ck_assert_uint_eq(upload_of(expect_sent(b, WIRE_STAGE)), 1);
    /* Its next one queued first, the one after that behind the others. */
    static const uint64_t turns[] = {1, 2, 3, 1, 1};
    for (uint32_t i = 0; i < 5; i++) {
        struct bench_sent *oldest = &b->sent[0];
        while (oldest->message.type != WIRE_STAGE || oldest->message.u.stage.upload.high != 1 ||
               oldest->message.u.stage.index != i)
            oldest++;
        answer_updated(b, oldest, ERR_OK);
        ck_assert_uint_eq(upload_of(expect_sent(b, WIRE_STAGE)), turns[i]);
    }
    bench_free(b);
}
END_TEST

/* Thirty seconds for all, though each may take ten: the server is busy, not gone. */
START_TEST(a_chunk_is_not_late_while_others_go_before_it)
{
    struct bench *b = bench_new();
    for (uint32_t i = 1; i <= WINDOW + 10; i++)
        stage(b, i, 0);
    for (uint32_t i = 0; i < WINDOW + 10; i++) {
        struct bench_sent *sent = expect_sent(b, WIRE_STAGE);
        uint32_t op = (uint32_t)upload_of(sent) * 100;
        answer_updated(b, sent, ERR_OK);
        (void)expect_done(b, op, ERR_OK);
        if (i >= WINDOW - 1)
            bench_advance(b, 2900000); /* before the copy would be repeated */
    }
    bench_free(b);
}
END_TEST

struct slow_head {
    uint64_t commit_us;     /* It answers all chunks that it has, at this interval. */
    uint32_t refused_round; /* In this round it answers BUSY. 0: in none. */
};

static void expect_all_staged(struct slow_head head, uint32_t uploads, uint32_t chunk_bytes)
{
    enum { CHUNKS = 32, ROUNDS_MAX = 200 };
    struct bench *b = bench_new();
    struct buf *payload = buf_new(chunk_bytes);
    for (uint32_t i = 0; i < uploads * CHUNKS; i++)
        stage_payload(b, 1 + (i / CHUNKS), i % CHUNKS, payload);
    for (uint32_t round = 1; round <= ROUNDS_MAX && b->done_count < uploads * CHUNKS; round++) {
        bench_advance(b, head.commit_us);
        for (uint32_t waiting = count_sent(b, WIRE_STAGE); waiting > 0; waiting--) {
            if (round == head.refused_round)
                answer_refused(b, expect_sent(b, WIRE_STAGE), ERR_BUSY, NULL);
            else
                answer_updated(b, expect_sent(b, WIRE_STAGE), ERR_OK);
        }
    }
    ck_assert_uint_eq(b->done_count, (uint64_t)uploads * CHUNKS);
    for (uint32_t i = 0; i < b->done_count; i++)
        ck_assert_msg(b->done[i].err == ERR_OK,
                      "%u uploads in chunks of %u, commits of %u us, BUSY in round %u: %s", uploads,
                      chunk_bytes, (unsigned)head.commit_us, head.refused_round, b->done[i].text);
    bench_free(b);
    buf_unref(payload);
}

/* Some chunks leave just before the deadline that they were submitted with. */
START_TEST(no_chunk_times_out_at_a_head_that_keeps_committing)
{
    for (uint64_t commit_us = 700000; commit_us <= 2300000; commit_us += 400000) {
        for (uint32_t refused_round = 0; refused_round <= 6; refused_round += 3) {
            const struct slow_head head = {commit_us, refused_round};
            for (uint32_t bytes = BOUND_CHUNK_BYTES / 4; bytes <= BOUND_CHUNK_BYTES; bytes *= 2) {
                expect_all_staged(head, 1, bytes);
                expect_all_staged(head, 3, bytes);
            }
        }
    }
}
END_TEST

/* Nearly ten seconds in the line, then the chain changes its head: there is time for that. */
START_TEST(the_line_takes_none_of_a_chunks_time)
{
    struct bench *b = bench_new();
    for (uint32_t i = 1; i <= WINDOW - 2; i++)
        stage(b, i, 0);
    stage(b, 50, 0);
    stage(b, 50, 1);
    for (uint32_t i = 1; i <= WINDOW - 2; i++) {
        answer_updated(b, expect_sent(b, WIRE_STAGE), ERR_OK);
        bench_advance(b, 9800000 / (WINDOW - 2));
    }
    answer_refused(b, expect_sent(b, WIRE_STAGE), ERR_NOT_READY, NULL);
    answer_refused(b, expect_sent(b, WIRE_STAGE), ERR_UPLOAD_ORDER, NULL);
    for (uint32_t i = 0; i < 2000; i++) {
        while (count_sent(b, WIRE_STAGE) > 0)
            answer_refused(b, expect_sent(b, WIRE_STAGE), ERR_NOT_READY, NULL);
        bench_advance(b, SECOND / 1000);
        expect_not_done(b, 5000);
        expect_not_done(b, 5001);
    }
    bench_advance(b, 2 * SECOND);
    answer_updated(b, expect_sent(b, WIRE_STAGE), ERR_OK);
    answer_updated(b, expect_sent(b, WIRE_STAGE), ERR_OK);
    (void)expect_done(b, 5000, ERR_OK);
    (void)expect_done(b, 5001, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_chain_that_is_never_ready_is_told_in_time)
{
    struct bench *b = bench_new();
    stage(b, 50, 0);
    stage(b, 50, 1);
    for (uint32_t i = 0; i < 11000; i++) {
        while (count_sent(b, WIRE_STAGE) > 0)
            answer_refused(b, expect_sent(b, WIRE_STAGE), ERR_NOT_READY, NULL);
        bench_advance(b, SECOND / 1000);
    }
    (void)expect_done(b, 5000, ERR_TIMEOUT);
    bench_free(b);
}
END_TEST

START_TEST(a_silent_server_is_told_in_the_usual_time)
{
    struct bench *b = bench_new();
    for (uint32_t i = 1; i <= WINDOW + 1; i++)
        stage(b, i, 0);
    bench_advance(b, 9 * SECOND);
    expect_not_done(b, (WINDOW + 1) * 100);
    bench_advance(b, 2 * SECOND);
    struct bench_done *done = expect_done(b, (WINDOW + 1) * 100, ERR_TIMEOUT);
    ck_assert_msg(strstr(done->text, "has not answered within") != NULL, "%s", done->text);
    bench_free(b);
}
END_TEST

START_TEST(a_retry_in_flight_at_the_deadline_does_not_hide_the_refusals)
{
    struct bench *b = bench_new();
    stage(b, 1, 0);
    for (uint32_t i = 0; i < 9000; i++) {
        while (count_sent(b, WIRE_STAGE) > 0)
            answer_refused(b, expect_sent(b, WIRE_STAGE), ERR_NOT_READY, NULL);
        bench_advance(b, SECOND / 1000);
    }
    bench_advance(b, SECOND - 1000);
    (void)expect_sent(b, WIRE_STAGE);
    bench_advance(b, 2000);
    struct bench_done *done = expect_done(b, 100, ERR_TIMEOUT);
    ck_assert_msg(strstr(done->text, "NOT_READY") != NULL, "%s", done->text);
    bench_free(b);
}
END_TEST

START_TEST(a_lost_connection_leaves_nobody_waiting)
{
    struct bench *b = bench_new();
    for (uint32_t i = 1; i <= WINDOW + 5; i++)
        stage(b, i, 0);
    uint32_t head = expect_sent(b, WIRE_STAGE)->peer;
    bench_down(b, head);
    bench_up(b, head);
    bench_advance(b, SECOND);
    uint32_t again = 0;
    for (uint32_t i = 0; i < b->sent_count; i++)
        again += b->sent[i].message.type == WIRE_STAGE;
    ck_assert_uint_eq(again, 2 * WINDOW);
    bench_free(b);
}
END_TEST

static void answer_from_disk(struct bench *b, const struct bench_sent *sent)
{
    struct wire_message message = {.type = WIRE_UPDATED};
    message.u.updated = (struct wire_updated){.request = wire_message_request(&sent->message),
                                              .epoch = BENCH_EPOCH,
                                              .disk_wait_us = SECOND / 4};
    bench_advance(b, 1000);
    bench_receive(b, sent->peer, &message);
}

START_TEST(at_a_disk_uploads_take_turns_of_many_chunks)
{
    enum {
        UPLOADS = 8,
        CHUNKS = 40,
        RAMP = 40,
        TURN = FLOW_ROUND_BYTES / UPLOADS / BOUND_CHUNK_BYTES
    };
    struct bench *b = bench_new();
    for (uint32_t i = 0; i < UPLOADS * CHUNKS; i++)
        stage(b, 1 + (i % UPLOADS), i / UPLOADS);
    uint64_t upload = 0;
    unsigned turns = 0;
    unsigned run = 0;
    for (unsigned i = 0; i < RAMP + (UPLOADS * TURN); i++) {
        struct bench_sent *sent = expect_sent(b, WIRE_STAGE);
        turns += i >= RAMP && upload_of(sent) != upload;
        run = upload_of(sent) == upload ? run + 1 : 1;
        ck_assert_uint_le(run, TURN);
        upload = upload_of(sent);
        answer_from_disk(b, sent);
    }
    ck_assert(turns >= UPLOADS && turns <= UPLOADS + 1);
    bench_free(b);
}
END_TEST

SUITE_MAIN("cl_window", at_a_disk_uploads_take_turns_of_many_chunks,
           a_short_upload_on_a_shared_slow_link_needs_one_turn,
           uploads_that_share_a_slow_link_send_one_chunk_at_a_time,
           what_is_beyond_the_window_waits_and_small_requests_pass_by,
           transfers_take_turns_by_chunks, a_chunk_is_not_late_while_others_go_before_it,
           no_chunk_times_out_at_a_head_that_keeps_committing, the_line_takes_none_of_a_chunks_time,
           a_chain_that_is_never_ready_is_told_in_time,
           a_retry_in_flight_at_the_deadline_does_not_hide_the_refusals,
           a_silent_server_is_told_in_the_usual_time, a_lost_connection_leaves_nobody_waiting)
