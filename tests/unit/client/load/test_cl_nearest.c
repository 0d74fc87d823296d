/* Which replica is asked for a chunk (R180). Chain 0 has the nodes 1, 2 and 3. */
#include <stdlib.h>

#include "client/core/flow.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/client/core_bench.h"

enum { HEAD = 1, MIDDLE = 2, TAIL = 3, SECOND = 1000000, CHUNK_BYTES = 256 * 1024 };

static struct bench *b;
static uint64_t last_op;

static void ask(void)
{
    bench_submit(b,
                 (struct cl_submit){
                     .kind = CL_OP_CHUNK, .op = ++last_op, .upload.low = 9, .size = CHUNK_BYTES});
}

static void answer(const struct bench_sent *sent)
{
    static struct wire_message reply = {.type = WIRE_CHUNK};
    if (reply.payload == NULL) {
        reply.payload = buf_new(CHUNK_BYTES);
        memset(reply.payload->data, 'x', CHUNK_BYTES);
        reply.u.chunk.checksum = checksum_bytes(buf_slice(reply.payload));
    }
    reply.u.chunk.request = sent->message.u.chunk_get.request;
    bench_receive(b, sent->peer, &reply);
}

static struct bench_sent *expect_asked(uint32_t node)
{
    struct bench_sent *sent = expect_sent(b, WIRE_CHUNK_GET);
    ck_assert_uint_eq(sent->peer, node);
    return sent;
}

/* Bit n of `local`: node n is on the client's host. One chunk is read, which dials the nodes. */
static void begin(unsigned local, bool any_replica)
{
    struct wire_member members[3];
    b = bench_new();
    for (uint32_t node = HEAD; node <= TAIL; node++)
        b->is_local[node] = (local >> node & 1U) != 0;
    struct wire_row row = bench_row(members, 0, BENCH_EPOCH + 1, 0, 3);
    row.any_replica = any_replica;
    bench_install_row(b, &row, BENCH_EPOCH + 1);
    ask();
    answer(expect_sent(b, WIRE_CHUNK_GET));
}

/* Each node's share of 400 chunks, in percent, must lie within 15 of the expected one. */
static void expect_shares(unsigned local, bool any_replica, int head, int middle, int tail)
{
    const int expected[] = {0, head, middle, tail};
    int chunks[TAIL + 1] = {0};
    begin(local, any_replica);
    for (unsigned i = 0; i < 400; i++) {
        ask();
        struct bench_sent *sent = expect_sent(b, WIRE_CHUNK_GET);
        chunks[sent->peer]++;
        answer(sent);
        (void)expect_done(b, last_op, ERR_OK);
    }
    for (uint32_t node = HEAD; node <= TAIL; node++) {
        ck_assert_int_eq(chunks[node] == 0, expected[node] == 0);
        ck_assert_int_le(abs((chunks[node] / 4) - expected[node]), 15);
    }
    bench_free(b);
}

START_TEST(the_last_replica_on_this_host_is_asked_or_else_the_tail)
{
    expect_shares(0, false, 0, 0, 100);
    expect_shares(1 << HEAD, false, 100, 0, 0);
    expect_shares(1 << HEAD | 1 << MIDDLE, false, 0, 100, 0);
    expect_shares(1 << HEAD | 1 << MIDDLE | 1 << TAIL, false, 0, 0, 100);
}
END_TEST

START_TEST(any_replica_spreads_chunks_over_the_nearest_replicas)
{
    expect_shares(0, true, 33, 33, 33);
    expect_shares(1 << HEAD, true, 100, 0, 0);
    expect_shares(1 << HEAD | 1 << TAIL, true, 50, 0, 50);
}
END_TEST

START_TEST(the_tail_is_asked_at_once_if_the_local_replica_refuses_or_dies)
{
    static const enum err errs[] = {ERR_UPLOAD_GONE, ERR_CORRUPT, ERR_BUSY, ERR_OK};
    for (size_t i = 0; i < ARRAY_COUNT(errs); i++) {
        begin(1 << HEAD, false);
        ask();
        struct bench_sent *sent = expect_asked(HEAD);
        if (errs[i] == ERR_OK)
            bench_down(b, HEAD);
        else
            answer_refused(b, sent, errs[i], NULL);
        bench_advance(b, 2000);
        answer(expect_asked(TAIL));
        (void)expect_done(b, last_op, ERR_OK);
        bench_free(b);
    }
}
END_TEST

START_TEST(a_local_replica_that_hangs_costs_half_a_second_once)
{
    enum { WINDOW = FLOW_FIRST_BYTES / CHUNK_BYTES, WAITING = 3 };
    begin(1 << HEAD, false);
    for (unsigned i = 0; i < WINDOW + WAITING; i++)
        ask();
    for (unsigned i = 0; i < WINDOW; i++)
        (void)expect_asked(HEAD);
    bench_advance(b, SECOND / 2);
    ask();
    for (unsigned i = 0; i < WINDOW + WAITING + 1; i++)
        answer(expect_asked(TAIL));
    expect_nothing_sent(b, WIRE_CHUNK_GET);
    bench_advance(b, 4ULL * SECOND);
    ask();
    (void)expect_asked(HEAD);
    bench_free(b);
}
END_TEST

START_TEST(a_local_replica_that_is_only_slow_gets_no_hedges)
{
    begin(1 << HEAD, false);
    for (unsigned i = 0; i < 8; i++)
        ask();
    for (unsigned i = 0; i < 8; i++) {
        bench_advance(b, 400000);
        answer(expect_asked(HEAD));
    }
    expect_nothing_sent(b, WIRE_CHUNK_GET);
    bench_free(b);
}
END_TEST

SUITE_MAIN("cl_nearest", the_last_replica_on_this_host_is_asked_or_else_the_tail,
           any_replica_spreads_chunks_over_the_nearest_replicas,
           the_tail_is_asked_at_once_if_the_local_replica_refuses_or_dies,
           a_local_replica_that_hangs_costs_half_a_second_once,
           a_local_replica_that_is_only_slow_gets_no_hedges)
