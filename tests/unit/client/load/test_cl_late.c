/* A slow answer is still an answer (R120), and overload ends at the client (D137). */
#include "client/core/flow.h"
#include "client/core/send/window.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/client/core_bench.h"

#define SECOND UINT64_C(1000000)

enum { WINDOW = FLOW_FIRST_BYTES / BOUND_CHUNK_BYTES };

static struct buf *bytes_of(size_t length)
{
    struct buf *bytes = buf_new(length);
    memset(bytes->data, 'x', length);
    return bytes;
}

static void stage(struct bench *b, uint32_t upload, uint32_t index)
{
    struct buf *chunk = bytes_of(BOUND_CHUNK_BYTES);
    bench_submit(b, (struct cl_submit){.kind = CL_OP_STAGE,
                                       .op = (upload * 100) + index,
                                       .key = slice_of_text("film"),
                                       .upload = {upload, 1},
                                       .index = index,
                                       .payload = chunk,
                                       .deadline_us = b->now_us + (10 * SECOND)});
    buf_unref(chunk);
}

static void ask_chunk(struct bench *b, uint64_t op)
{
    bench_submit(b, (struct cl_submit){.kind = CL_OP_CHUNK,
                                       .op = op,
                                       .upload.low = 9,
                                       .size = 5,
                                       .deadline_us = b->now_us + (10 * SECOND)});
}

static void answer(struct bench *b, const struct bench_sent *sent)
{
    const struct wire_message *asked = &sent->message;
    struct wire_message reply = {0};
    if (asked->type == WIRE_GET) {
        answer_object(b, sent, BENCH_EPOCH, "value");
    } else if (asked->type == WIRE_ADMIN) {
        answer_admin(b, sent, ERR_OK, BENCH_BUCKET, 0);
    } else if (asked->type == WIRE_LIST) {
        reply.type = WIRE_LISTED;
        reply.u.listed = (struct wire_listed){.request = asked->u.list.request,
                                              .chains = asked->u.list.chains,
                                              .chains_count = asked->u.list.chains_count};
        bench_receive(b, sent->peer, &reply);
    } else if (asked->type == WIRE_CHUNK_GET) {
        reply.type = WIRE_CHUNK;
        reply.payload = buf_copy(slice_of_text("right"));
        reply.u.chunk = (struct wire_chunk){.request = asked->u.chunk_get.request,
                                            .checksum = checksum_bytes(slice_of_text("right"))};
        bench_receive(b, sent->peer, &reply);
        buf_unref(reply.payload);
    } else {
        answer_updated(b, sent, ERR_OK);
    }
}

/* Bytes crawl over the links to all nodes for so long. */
static void crawl(struct bench *b, uint64_t for_us)
{
    for (uint64_t end_us = b->now_us + for_us; b->now_us < end_us;) {
        const struct cl_slow_link links[] = {{1, b->now_us}, {2, b->now_us}, {3, b->now_us}};
        bench_step(b, &(struct cl_event){.slow_links = links, .slow_links_count = 3});
        bench_advance(b, SECOND / 10);
    }
}

/* The questions of R52 do not count: they name no bucket. */
static bool is_request(const struct bench_sent *sent, enum wire_type type)
{
    return !sent->is_taken && sent->message.type == type &&
           (type != WIRE_GET || sent->message.u.get.bucket != 0);
}

static void expect_one_copy_and_success(struct cl_submit submit, enum wire_type type,
                                        uint32_t requests)
{
    struct bench *b = bench_new();
    submit.op = 1;
    submit.key = slice_of_text("cat");
    bench_submit(b, submit);
    uint32_t first_ones = b->sent_count;
    bench_advance(b, 29 * SECOND);
    for (uint32_t i = 0; i < b->sent_count; i++)
        for (uint32_t j = 0; j < i && is_request(&b->sent[i], type); j++)
            ck_assert_msg(!is_request(&b->sent[j], type) || b->sent[i].peer != b->sent[j].peer,
                          "%s was sent twice to one server", wire_type_name(type));
    for (uint32_t i = 0; i < first_ones; i++) {
        if (!is_request(&b->sent[i], type))
            continue;
        answer(b, &b->sent[i]);
        requests--;
    }
    ck_assert_uint_eq(requests, 0);
    (void)expect_done(b, 1, ERR_OK);
    bench_free(b);
}

START_TEST(no_server_gets_a_request_twice_and_the_first_answer_counts)
{
    struct buf *chunk = bytes_of(BOUND_CHUNK_BYTES);
    expect_one_copy_and_success((struct cl_submit){.kind = CL_OP_LIST}, WIRE_LIST, 3);
    expect_one_copy_and_success((struct cl_submit){.kind = CL_OP_LIST, .versions = true}, WIRE_LIST,
                                3);
    expect_one_copy_and_success((struct cl_submit){.kind = CL_OP_GET}, WIRE_GET, 1);
    expect_one_copy_and_success((struct cl_submit){.kind = CL_OP_DELETE}, WIRE_DELETE, 1);
    expect_one_copy_and_success(
        (struct cl_submit){.kind = CL_OP_STAGE, .upload.low = 9, .payload = chunk}, WIRE_STAGE, 1);
    expect_one_copy_and_success((struct cl_submit){.kind = CL_OP_CHUNK, .upload.low = 9, .size = 5},
                                WIRE_CHUNK_GET, 1);
    expect_one_copy_and_success(
        (struct cl_submit){.kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_BUCKET_LIST}, WIRE_ADMIN, 1);
    buf_unref(chunk);
}
END_TEST

START_TEST(a_dropped_listing_is_sent_again_at_last_and_either_answer_counts)
{
    for (unsigned late = 0; late < 2; late++) {
        struct bench *b = bench_new();
        bench_submit(b, (struct cl_submit){
                            .kind = CL_OP_LIST, .op = 1, .deadline_us = b->now_us + 600 * SECOND});
        answer(b, expect_sent(b, WIRE_LIST));
        answer(b, expect_sent(b, WIRE_LIST));
        const struct bench_sent *copies[2] = {expect_sent(b, WIRE_LIST)};
        bench_advance(b, CL_RESEND_US + SECOND);
        copies[1] = expect_sent(b, WIRE_LIST);
        expect_nothing_sent(b, WIRE_LIST);
        answer(b, copies[late]);
        (void)expect_done(b, 1, ERR_OK);
        bench_free(b);
    }
}
END_TEST

START_TEST(a_slow_master_gives_a_session)
{
    struct bench *b = bench_new();
    b->masters_mute = true;
    bench_put(b, 1, "cat");
    const struct bench_sent *first = expect_sent(b, WIRE_ADMIN);
    bench_advance(b, 15 * SECOND);
    answer_admin(b, first, ERR_OK, 100, 0);
    answer(b, expect_sent(b, WIRE_PUT));
    (void)expect_done(b, 1, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_slow_master_gives_the_first_map)
{
    struct bench *b = bench_new_bare();
    bench_tick(b);
    bench_up(b, bench_master(0));
    const struct bench_sent *watch = expect_sent(b, WIRE_WATCH);
    bench_advance(b, 5 * SECOND);
    expect_nothing_sent(b, WIRE_WATCH);
    struct wire_message map = {.type = WIRE_CONFIG,
                               .u.config = {.request = watch->message.u.watch.request,
                                            .version = BENCH_EPOCH,
                                            .chain_count = BENCH_CHAINS}};
    bench_receive(b, watch->peer, &map);
    ck_assert(cl_core_map(b->core)->is_installed);
    bench_free(b);
}
END_TEST

START_TEST(a_silent_head_makes_a_client_without_masters_ask_the_nodes)
{
    struct bench *b = bench_new();
    bench_put(b, 1, "cat");
    bench_down(b, bench_master(0));
    bench_down(b, bench_master(1));
    bench_advance(b, SECOND);
    ck_assert_uint_gt(count_sent(b, WIRE_GET), 0);
    ck_assert_uint_eq(count_sent(b, WIRE_PUT), 1);
    bench_free(b);
}
END_TEST

START_TEST(chunks_on_a_slow_link_are_neither_repeated_nor_given_up)
{
    struct bench *b = bench_new();
    stage(b, 1, 0);
    ask_chunk(b, 2);
    bench_submit(b, (struct cl_submit){.kind = CL_OP_PUT,
                                       .op = 3,
                                       .key = slice_of_text("other"),
                                       .upload.low = 7,
                                       .size = 5,
                                       .chunk_count = 1,
                                       .chunk_bytes = 5,
                                       .deadline_us = b->now_us + (10 * SECOND)});
    crawl(b, 30 * SECOND);
    static const enum wire_type types[] = {WIRE_STAGE, WIRE_CHUNK_GET, WIRE_PUT};
    for (size_t i = 0; i < ARRAY_COUNT(types); i++) {
        answer(b, expect_sent(b, types[i]));
        expect_nothing_sent(b, types[i]);
    }
    (void)expect_done(b, 100, ERR_OK);
    (void)expect_done(b, 2, ERR_OK);
    (void)expect_done(b, 3, ERR_OK);
    bench_free(b);
}
END_TEST

/* The head is on this host, and its link to the next replica is as full as this client's. */
START_TEST(a_chunk_waits_while_the_links_to_other_nodes_are_full)
{
    struct bench *b = bench_new();
    stage(b, 1, 0);
    struct bench_sent *sent = expect_sent(b, WIRE_STAGE);
    for (unsigned second = 0; second < 30; second++) {
        const struct cl_slow_link link = {(sent->peer % 3) + 1, b->now_us};
        bench_step(b, &(struct cl_event){.slow_links = &link, .slow_links_count = 1});
        bench_advance(b, SECOND);
    }
    answer(b, sent);
    (void)expect_done(b, 100, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_slow_link_is_no_excuse_for_ever)
{
    struct bench *b = bench_new();
    stage(b, 1, 0);
    crawl(b, CL_SLOW_LINK_US + (11 * SECOND));
    (void)expect_done(b, 100, ERR_TIMEOUT);
    bench_free(b);
}
END_TEST

START_TEST(a_chunk_is_hedged_only_once_much_later_ones_overtake_it)
{
    struct bench *b = bench_new();
    ask_chunk(b, 1);
    uint32_t tail = expect_sent(b, WIRE_CHUNK_GET)->peer;
    for (uint64_t op = 2; op < 6; op++)
        ask_chunk(b, op);
    for (uint64_t op = 2; op < 6; op++) {
        bench_advance(b, SECOND);
        answer(b, expect_sent(b, WIRE_CHUNK_GET));
    }
    expect_nothing_sent(b, WIRE_CHUNK_GET);
    for (uint64_t op = 6; op < 10; op++) {
        ask_chunk(b, op);
        answer(b, expect_sent(b, WIRE_CHUNK_GET));
        if (op == 9)
            bench_advance(b, 2 * SECOND);
    }
    ck_assert_uint_ne(expect_sent(b, WIRE_CHUNK_GET)->peer, tail);
    bench_free(b);
}
END_TEST

START_TEST(a_chunk_that_was_given_up_keeps_its_share_until_it_is_answered)
{
    struct bench *b = bench_new();
    for (uint32_t i = 1; i <= WINDOW; i++) {
        stage(b, i, 0);
        bench_step(b, &(struct cl_event){.kind = CL_EVENT_CANCEL, .op = UINT64_C(100) * i});
    }
    stage(b, 50, 0);
    ck_assert_uint_eq(count_sent(b, WIRE_STAGE), WINDOW);
    answer(b, expect_sent(b, WIRE_STAGE));
    ck_assert_uint_eq(count_sent(b, WIRE_STAGE), WINDOW);
    bench_free(b);
}
END_TEST

START_TEST(a_share_whose_answer_never_comes_is_returned_at_last)
{
    struct bench *b = bench_new();
    for (uint32_t i = 1; i <= WINDOW; i++)
        stage(b, i, 0);
    bench_advance(b, CL_RESEND_US - SECOND);
    stage(b, 50, 0);
    ck_assert_uint_eq(count_sent(b, WIRE_STAGE), WINDOW);
    bench_advance(b, 2 * SECOND);
    ck_assert_uint_eq(count_sent(b, WIRE_STAGE), WINDOW + 1);
    bench_free(b);
}
END_TEST

START_TEST(after_busy_the_link_rests_and_later_chunks_are_not_doubled)
{
    struct bench *b = bench_new();
    stage(b, 1, 0);
    stage(b, 1, 1);
    const struct bench_sent *first = expect_sent(b, WIRE_STAGE);
    const struct bench_sent *second = expect_sent(b, WIRE_STAGE);
    bench_advance(b, SECOND);
    answer_refused(b, first, ERR_BUSY, NULL);
    bench_advance(b, SECOND - 1);
    expect_nothing_sent(b, WIRE_STAGE);
    bench_advance(b, 1);
    answer(b, expect_sent(b, WIRE_STAGE));
    expect_nothing_sent(b, WIRE_STAGE);
    answer_updated(b, second, ERR_UPLOAD_GONE); /* it met the gap */
    bench_advance(b, SECOND);
    answer(b, expect_sent(b, WIRE_STAGE));
    (void)expect_done(b, 101, ERR_OK);
    bench_free(b);
}
END_TEST

/* A link that carries 10 values a second is offered 30, each with a timeout of 10 s. */
START_TEST(overload_by_inline_values_ends_in_busy_and_the_link_stays_useful)
{
    enum { ROUNDS = 600, OFFERED = 3 };
    struct bench *b = bench_new();
    struct buf *value = bytes_of(BOUND_INLINE_BYTES);
    uint64_t op = 0;
    uint32_t ended[ERR_COUNT] = {0};
    uint32_t next = 0;
    for (unsigned round = 0; round < ROUNDS; round++) {
        for (unsigned i = 0; i < OFFERED; i++)
            bench_submit(b, (struct cl_submit){.kind = CL_OP_PUT,
                                               .op = ++op,
                                               .key = slice_of_text("cat"),
                                               .payload = value,
                                               .size = value->length,
                                               .deadline_us = b->now_us + (10 * SECOND)});
        bench_advance(b, SECOND / 10);
        while (next < b->sent_count && b->sent[next].message.type != WIRE_PUT)
            next++;
        if (next < b->sent_count)
            answer(b, &b->sent[next++]);
        for (; b->done_count > 0; b->done_count--)
            ended[b->done[b->done_count - 1].err]++;
    }
    ck_assert_uint_ge(ended[ERR_OK], ROUNDS * 9 / 10);
    ck_assert_uint_ge(ended[ERR_BUSY], ROUNDS);
    buf_unref(value);
    bench_free(b);
}
END_TEST

/* The share of a GET is the average of the latest values, and small ones take none. */
START_TEST(gets_that_wait_for_the_window_go_on_when_the_values_become_small)
{
    enum { LARGE = 16, GETS = 400 };
    static char large[BOUND_INLINE_BYTES + 1];
    memset(large, 'x', BOUND_INLINE_BYTES);
    struct bench *b = bench_new();
    for (uint64_t op = 1; op <= LARGE; op++) {
        bench_get(b, op, "cat");
        answer_object(b, expect_sent(b, WIRE_GET), BENCH_EPOCH, large);
    }
    for (uint64_t op = LARGE + 1; op <= GETS; op++)
        bench_get(b, op, "cat");
    ck_assert_uint_lt(count_sent(b, WIRE_GET), GETS - LARGE);
    while (count_sent(b, WIRE_GET) > 0)
        answer(b, expect_sent(b, WIRE_GET));
    for (uint64_t op = 1; op <= GETS; op++)
        (void)expect_done(b, op, ERR_OK);
    bench_free(b);
}
END_TEST

SUITE_MAIN("cl_late", gets_that_wait_for_the_window_go_on_when_the_values_become_small,
           no_server_gets_a_request_twice_and_the_first_answer_counts,
           a_dropped_listing_is_sent_again_at_last_and_either_answer_counts,
           a_slow_master_gives_a_session, a_slow_master_gives_the_first_map,
           a_silent_head_makes_a_client_without_masters_ask_the_nodes,
           chunks_on_a_slow_link_are_neither_repeated_nor_given_up,
           a_chunk_waits_while_the_links_to_other_nodes_are_full, a_slow_link_is_no_excuse_for_ever,
           a_chunk_is_hedged_only_once_much_later_ones_overtake_it,
           a_chunk_that_was_given_up_keeps_its_share_until_it_is_answered,
           a_share_whose_answer_never_comes_is_returned_at_last,
           after_busy_the_link_rests_and_later_chunks_are_not_doubled,
           overload_by_inline_values_ends_in_busy_and_the_link_stays_useful)
