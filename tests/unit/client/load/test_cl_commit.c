/* The commit of an upload follows its chunks without waiting for their answers (R181). */
#include "client/core/flow.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/client/core_bench.h"

enum { COMMIT = 100, SECOND = 1000000, WINDOW = FLOW_FIRST_BYTES / BOUND_CHUNK_BYTES };

/* Chunk i is operation i + 1. All may take ten seconds. */
static struct bench *upload(uint32_t chunks, uint64_t token)
{
    struct bench *b = bench_new();
    struct buf *chunk = buf_new(BOUND_CHUNK_BYTES);
    struct cl_submit submit = {.kind = CL_OP_STAGE,
                               .key = slice_of_text("film"),
                               .upload = {5, 6},
                               .payload = chunk,
                               .deadline_us = b->now_us + (10ULL * SECOND)};
    for (; submit.index < chunks; submit.index++) {
        submit.op = submit.index + 1;
        bench_submit(b, submit);
    }
    buf_unref(chunk);
    bench_submit(b, (struct cl_submit){.kind = CL_OP_PUT,
                                       .op = COMMIT,
                                       .key = submit.key,
                                       .upload = submit.upload,
                                       .chunk_count = chunks,
                                       .chunk_bytes = BOUND_CHUNK_BYTES,
                                       .size = (uint64_t)chunks * BOUND_CHUNK_BYTES,
                                       .token.low = token,
                                       .deadline_us = submit.deadline_us + 1});
    return b;
}

/* Takes the chunks and the commit, which must have been sent in that order to one node. */
static struct bench_sent *expect_together(struct bench *b, uint32_t chunks,
                                          struct bench_sent **ret_chunks)
{
    struct bench_sent *put = expect_sent(b, WIRE_PUT);
    for (uint32_t i = 0; i < chunks; i++) {
        ret_chunks[i] = expect_sent(b, WIRE_STAGE);
        ck_assert(ret_chunks[i] < put && ret_chunks[i]->peer == put->peer);
    }
    expect_nothing_sent(b, WIRE_STAGE);
    return put;
}

START_TEST(chunks_and_commit_take_one_round_trip)
{
    struct bench *b = upload(2, 0);
    struct bench_sent *chunks[2];
    struct bench_sent *put = expect_together(b, 2, chunks);
    answer_updated(b, chunks[0], ERR_OK);
    answer_updated(b, chunks[1], ERR_OK);
    answer_updated(b, put, ERR_OK);
    (void)expect_done(b, COMMIT, ERR_OK);
    expect_nothing_sent(b, WIRE_PUT);
    bench_free(b);
}
END_TEST

/* The chunks take longer in all than the commit may. */
START_TEST(a_commit_waits_for_the_turn_of_the_last_chunk)
{
    enum { CHUNKS = WINDOW + 6 };
    struct bench *b = upload(CHUNKS, 0);
    for (uint32_t i = 0; i < CHUNKS; i++) {
        ck_assert_uint_eq(count_sent(b, WIRE_PUT), i + count_sent(b, WIRE_STAGE) == CHUNKS);
        answer_updated(b, expect_sent(b, WIRE_STAGE), ERR_OK);
        bench_advance(b, 2500000);
    }
    bench_advance(b, 7ULL * SECOND);
    answer_updated(b, expect_sent(b, WIRE_PUT), ERR_OK);
    (void)expect_done(b, COMMIT, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_commit_that_overtook_a_chunk_is_repeated_once_under_a_new_number)
{
    struct bench *b = upload(2, 0);
    struct bench_sent *chunks[2];
    struct bench_sent *put = expect_together(b, 2, chunks);
    answer_refused(b, chunks[1], ERR_BUSY, NULL);
    answer_updated(b, chunks[0], ERR_OK);
    answer_updated(b, put, ERR_UPLOAD_ORDER);
    bench_advance(b, SECOND);
    expect_not_done(b, COMMIT);
    expect_nothing_sent(b, WIRE_PUT);
    answer_updated(b, expect_sent(b, WIRE_STAGE), ERR_OK);
    struct bench_sent *again = expect_sent(b, WIRE_PUT);
    ck_assert_uint_gt(again->message.u.put.seq, put->message.u.put.seq);
    answer_updated(b, again, ERR_UPLOAD_GONE);
    (void)expect_done(b, COMMIT, ERR_UPLOAD_GONE);
    bench_free(b);
}
END_TEST

/* The old head may have passed all of it on. */
static void expect_same_number_again(struct bench *b, const struct bench_sent *put)
{
    struct bench_sent *chunks[2];
    bench_advance(b, SECOND / 2);
    struct bench_sent *again = expect_together(b, 2, chunks);
    ck_assert_uint_eq(again->message.u.put.seq, put->message.u.put.seq);
    answer_updated(b, again, ERR_OK);
    (void)expect_done(b, COMMIT, ERR_OK);
    bench_free(b);
}

START_TEST(a_new_head_gets_all_of_it_in_order)
{
    struct bench *b = upload(2, 0);
    struct bench_sent *chunks[2];
    struct bench_sent *put = expect_together(b, 2, chunks);
    struct wire_member members[3];
    uint32_t chain = bench_chain_of("film");
    struct wire_row row = bench_row(members, chain, BENCH_EPOCH + 1, chain + 1, 2);
    bench_install_row(b, &row, BENCH_EPOCH + 1);
    expect_same_number_again(b, put);
}
END_TEST

START_TEST(a_new_connection_gets_all_of_it_in_order)
{
    struct bench *b = upload(2, 0);
    struct bench_sent *chunks[2];
    struct bench_sent *put = expect_together(b, 2, chunks);
    bench_down(b, put->peer);
    bench_up(b, put->peer);
    expect_same_number_again(b, put);
}
END_TEST

START_TEST(a_commit_fails_like_its_chunk_unless_its_token_may_explain_the_lack_of_room)
{
    for (unsigned i = 0; i < 4; i++) {
        uint64_t token = i % 2;
        enum err refusal = i < 2 ? ERR_QUOTA : ERR_NO_SPACE;
        struct bench *b = upload(1, token);
        struct bench_sent *chunk;
        struct bench_sent *put = expect_together(b, 1, &chunk);
        answer_refused(b, chunk, refusal, NULL);
        expect_not_done(b, COMMIT);
        answer_updated(b, put, ERR_UPLOAD_GONE);
        if (token != 0)
            answer_updated(b, expect_sent(b, WIRE_PUT), ERR_OK);
        (void)expect_done(b, COMMIT, token != 0 ? ERR_OK : refusal);
        expect_nothing_sent(b, WIRE_PUT);
        bench_free(b);
    }
}
END_TEST

START_TEST(a_commit_with_a_token_leaves_although_the_quota_has_stopped_all_chunks)
{
    struct bench *b = upload(WINDOW + 4, 1);
    expect_nothing_sent(b, WIRE_PUT);
    answer_refused(b, expect_sent(b, WIRE_STAGE), ERR_QUOTA, NULL);
    while (count_sent(b, WIRE_STAGE) > 0)
        answer_updated(b, expect_sent(b, WIRE_STAGE), ERR_UPLOAD_GONE);
    answer_updated(b, expect_sent(b, WIRE_PUT), ERR_OK);
    (void)expect_done(b, COMMIT, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_commit_is_in_doubt_only_if_a_copy_may_have_run)
{
    for (int is_refused = 0; is_refused < 2; is_refused++) {
        struct bench *b = upload(1, 0);
        for (uint32_t i = 0; i < 1050; i++) {
            while (is_refused && count_sent(b, WIRE_STAGE) > 0)
                answer_refused(b, expect_sent(b, WIRE_STAGE), ERR_WRITE_FLOOR, NULL);
            while (is_refused && count_sent(b, WIRE_PUT) > 0)
                answer_refused(b, expect_sent(b, WIRE_PUT), ERR_WRITE_FLOOR, NULL);
            bench_advance(b, SECOND / 100);
        }
        (void)expect_done(b, COMMIT, is_refused ? ERR_TIMEOUT : ERR_OUTCOME_UNKNOWN);
        bench_free(b);
    }
}
END_TEST

SUITE_MAIN("cl_commit", chunks_and_commit_take_one_round_trip,
           a_commit_waits_for_the_turn_of_the_last_chunk,
           a_commit_that_overtook_a_chunk_is_repeated_once_under_a_new_number,
           a_new_head_gets_all_of_it_in_order, a_new_connection_gets_all_of_it_in_order,
           a_commit_fails_like_its_chunk_unless_its_token_may_explain_the_lack_of_room,
           a_commit_with_a_token_leaves_although_the_quota_has_stopped_all_chunks,
           a_commit_is_in_doubt_only_if_a_copy_may_have_run)
