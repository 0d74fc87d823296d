/* No master tells this client anything: it learns rows from nodes (R52). */
#include "core_bench.h"

enum { NEWER = BENCH_EPOCH + 1, ASKED_US = 600000 };

/* Asks for "cat" and takes its tail away: nothing but the nodes' answers can help. */
static struct bench *bench_without_tail(uint32_t *ret_chain, uint32_t *ret_tail)
{
    struct bench *b = bench_new();
    bench_get(b, 1, "cat");
    struct bench_sent *get = expect_sent(b, WIRE_GET);
    *ret_chain = get->message.u.get.chain;
    *ret_tail = get->peer;
    b->nodes_stay_down = true;
    bench_down(b, get->peer);
    b->nodes_stay_down = false;
    for (uint32_t node = 1; node <= 3; node++)
        if (node != get->peer)
            bench_up(b, node);
    return b;
}

/* The question that went to a node, of those that no operation waits for. */
static struct bench_sent *expect_question(struct bench *b, uint32_t chain)
{
    struct bench_sent *sent = expect_sent(b, WIRE_GET);
    ck_assert_uint_eq(sent->message.u.get.bucket, 0);
    ck_assert_uint_eq(sent->message.u.get.chain, chain);
    ck_assert(!sent->message.u.get.want_value);
    return sent;
}

static void refuse_with(struct bench *b, const struct bench_sent *sent,
                        const struct wire_refused *more)
{
    struct wire_message message = {.type = WIRE_REFUSED, .u.refused = *more};
    message.u.refused.request = wire_message_request(&sent->message);
    message.u.refused.err = ERR_WRONG_EPOCH;
    bench_receive(b, sent->peer, &message);
}

START_TEST(a_member_tells_the_row_that_no_master_told)
{
    uint32_t chain, tail;
    struct wire_member members[3];
    struct bench *b = bench_without_tail(&chain, &tail);
    expect_nothing_sent(b, WIRE_GET); /* masters are faster, as a rule */
    bench_advance(b, ASKED_US);
    struct bench_sent *question = expect_question(b, chain);
    ck_assert_uint_ne(question->peer, tail);
    struct wire_row row = bench_row(members, chain, NEWER, chain, 2);
    answer_refused(b, question, ERR_WRONG_EPOCH, &row);
    while (count_sent(b, WIRE_GET) > 1)
        (void)expect_question(b, chain);
    struct bench_sent *again = expect_sent(b, WIRE_GET);
    ck_assert_uint_eq(again->peer, members[1].node);
    ck_assert_uint_eq(again->message.u.get.epoch, NEWER);
    ck_assert_uint_eq(again->message.u.get.bucket, BENCH_BUCKET);
    answer_object(b, again, NEWER, "meow");
    (void)expect_done(b, 1, ERR_OK);
    bench_advance(b, ASKED_US);
    expect_nothing_sent(b, WIRE_GET); /* nobody waits any more */
    bench_free(b);
}
END_TEST

START_TEST(a_member_that_is_late_takes_nothing_back)
{
    uint32_t chain, tail;
    struct wire_member members[3];
    struct bench *b = bench_without_tail(&chain, &tail);
    bench_advance(b, ASKED_US);
    const struct wire_row row = bench_row(members, chain, BENCH_EPOCH - 1, chain + 1, 3);
    const struct wire_node_info place = {
        .node = tail, .incarnation = 0, .address = slice_of_text("10.0.9.9:1")};
    const struct wire_refused refused = {.rows = &row,
                                         .rows_count = 1,
                                         .nodes = &place,
                                         .nodes_count = 1,
                                         .chain_count = BENCH_CHAINS - 1,
                                         .chains_founded = BENCH_CHAINS - 1};
    refuse_with(b, expect_question(b, chain), &refused);
    const struct cl_map *map = cl_core_map(b->core);
    const struct cl_node *node = map_get(&map->nodes, tail);
    ck_assert_uint_eq(map->rows[chain].epoch, BENCH_EPOCH);
    ck_assert_uint_eq(map->rows[chain].members[2].node, tail);
    ck_assert_str_ne(node->address, "10.0.9.9:1");
    ck_assert_uint_eq(map->chain_count, BENCH_CHAINS);
    bench_free(b);
}
END_TEST

START_TEST(members_that_the_map_does_not_name_are_found)
{
    uint32_t chain, tail;
    struct bench *b = bench_without_tail(&chain, &tail);
    bench_advance(b, ASKED_US);
    struct bench_sent *question = expect_question(b, chain);
    const struct wire_member members[] = {{question->peer, 1}, {4, 1}};
    const struct wire_row row = {
        .chain = chain, .epoch = NEWER, .version = NEWER, .members = members, .members_count = 2};
    const struct wire_node_info place = {
        .node = 4, .incarnation = 1, .address = slice_of_text("10.0.1.4:1")};
    const struct wire_refused refused = {
        .rows = &row, .rows_count = 1, .nodes = &place, .nodes_count = 1};
    refuse_with(b, question, &refused);
    while (count_sent(b, WIRE_GET) > 1)
        (void)expect_question(b, chain);
    struct bench_sent *again = expect_sent(b, WIRE_GET);
    ck_assert_uint_eq(again->peer, 4);
    ck_assert_str_eq(b->last_address, "10.0.1.4:1");
    bench_free(b);
}
END_TEST

START_TEST(a_node_that_moved_is_found_where_it_is)
{
    uint32_t chain, tail;
    struct wire_member members[3];
    struct bench *b = bench_without_tail(&chain, &tail);
    bench_advance(b, ASKED_US);
    const struct wire_row row = bench_row(members, chain, NEWER, chain, 3);
    const struct wire_node_info place = {
        .node = tail, .incarnation = 2, .address = slice_of_text("10.0.9.9:1")};
    const struct wire_refused refused = {
        .rows = &row, .rows_count = 1, .nodes = &place, .nodes_count = 1};
    refuse_with(b, expect_question(b, chain), &refused);
    ck_assert_str_eq(b->last_address, "10.0.9.9:1");
    while (count_sent(b, WIRE_GET) > 1)
        (void)expect_question(b, chain);
    ck_assert_uint_eq(expect_sent(b, WIRE_GET)->peer, tail);
    bench_free(b);
}
END_TEST

/* R222 */
START_TEST(a_node_that_answers_for_another_is_at_that_address)
{
    uint32_t chain, tail;
    struct bench *b = bench_without_tail(&chain, &tail);
    uint32_t other = tail % 3 + 1;
    struct wire_message hello = {.type = WIRE_HELLO};
    hello.u.hello = (struct wire_hello){.role = WIRE_ROLE_NODE, .id = other, .incarnation = 2};
    struct cl_event down = {.kind = CL_EVENT_PEER_DOWN, .peer = tail, .message = &hello};
    const struct cl_node *moved = map_get(&cl_core_map(b->core)->nodes, other);
    const struct cl_node *dialed = map_get(&cl_core_map(b->core)->nodes, tail);
    bench_step(b, &down);
    ck_assert_str_ne(moved->address, dialed->address); /* a master will tell */
    bench_down(b, bench_master(0));
    bench_down(b, bench_master(1));
    bench_step(b, &down);
    ck_assert_str_eq(moved->address, dialed->address);
    bench_free(b);
}
END_TEST

START_TEST(halves_of_a_chain_are_found)
{
    uint32_t chain, tail;
    struct bench *b = bench_without_tail(&chain, &tail);
    bench_advance(b, ASKED_US);
    /* All chains up to this one were split since the map. */
    uint32_t count = BENCH_CHAINS + chain + 1;
    uint32_t now = pl_chain(BENCH_BUCKET, slice_of_text("cat"), BENCH_CHAINS, count);
    struct wire_member members[3];
    struct wire_row row = bench_row(members, chain, NEWER, chain, 3);
    row.splits = 1;
    const struct wire_refused refused = {
        .rows = &row, .rows_count = 1, .chain_count = count, .chains_founded = BENCH_CHAINS};
    refuse_with(b, expect_question(b, chain), &refused);
    ck_assert_uint_eq(cl_core_map(b->core)->chain_count, count);
    while (count_sent(b, WIRE_GET) > 0)
        (void)expect_sent(b, WIRE_GET);
    if (now != chain) { /* whose row nobody has told yet */
        bench_advance(b, ASKED_US);
        struct wire_row half = bench_row(members, now, NEWER, chain, 3);
        half.splits = 1;
        answer_refused(b, expect_question(b, now), ERR_WRONG_EPOCH, &half);
    }
    bench_up(b, tail);
    while (count_sent(b, WIRE_GET) > 1)
        (void)expect_sent(b, WIRE_GET);
    ck_assert_uint_eq(cl_core_map(b->core)->rows[now].epoch, NEWER);
    bench_free(b);
}
END_TEST

static void refuse_chunk_everywhere(struct bench *b, uint32_t chain)
{
    for (int i = 0; i < 3; i++) {
        bench_advance(b, 20000);
        struct bench_sent *get = expect_sent(b, WIRE_CHUNK_GET);
        ck_assert_uint_eq(get->message.u.chunk_get.chain, chain);
        answer_refused(b, get, ERR_NOT_FOUND, NULL);
    }
    expect_not_done(b, 1);
}

START_TEST(a_chunk_is_found_in_a_half_that_no_master_told_of)
{
    struct bench *b = bench_new();
    struct wire_member members[3];
    bench_submit(b, (struct cl_submit){
                        .kind = CL_OP_CHUNK, .op = 1, .chain = 0, .upload.low = 5, .size = 4});
    refuse_chunk_everywhere(b, 0);
    struct wire_row row = bench_row(members, 0, NEWER, 0, 3);
    row.splits = 1;
    const struct wire_refused refused = {.rows = &row,
                                         .rows_count = 1,
                                         .chain_count = BENCH_CHAINS + 1,
                                         .chains_founded = BENCH_CHAINS};
    refuse_with(b, expect_question(b, 0), &refused);
    refuse_chunk_everywhere(b, 0);
    while (count_sent(b, WIRE_GET) > 0)
        (void)expect_sent(b, WIRE_GET);
    bench_advance(b, ASKED_US);
    row.chain = BENCH_CHAINS;
    answer_refused(b, expect_question(b, BENCH_CHAINS), ERR_WRONG_EPOCH, &row);
    bench_advance(b, 20000);
    ck_assert_uint_eq(expect_sent(b, WIRE_CHUNK_GET)->message.u.chunk_get.chain, BENCH_CHAINS);
    bench_free(b);
}
END_TEST

START_TEST(an_answer_that_takes_long_asks_nobody)
{
    struct bench *b = bench_new();
    bench_get(b, 1, "cat");
    (void)expect_sent(b, WIRE_GET);
    bench_advance(b, ASKED_US);
    expect_nothing_sent(b, WIRE_GET);
    bench_free(b);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_member_tells_the_row_that_no_master_told,
        a_member_that_is_late_takes_nothing_back,
        members_that_the_map_does_not_name_are_found,
        a_node_that_moved_is_found_where_it_is,
        a_node_that_answers_for_another_is_at_that_address,
        halves_of_a_chain_are_found,
        a_chunk_is_found_in_a_half_that_no_master_told_of,
        an_answer_that_takes_long_asks_nobody,
    };
    return bench_run("cl_ask", tests, ARRAY_COUNT(tests));
}
