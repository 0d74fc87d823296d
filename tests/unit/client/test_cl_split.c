/* A chain was split (R50): what the client has to do with its keys follows them. */
#include "core_bench.h"

enum { CHAINS = BENCH_CHAINS + 1, EPOCH = BENCH_SPLIT_EPOCH };

/* The first keys of chain 0: `upper` says of which half. */
static void keys_of_half(char keys[][16], unsigned count, bool upper)
{
    unsigned found = 0;
    for (unsigned i = 0; found < count; i++) {
        char key[16];
        text_format(key, sizeof key, "k%u", i);
        uint32_t chain = pl_chain(BENCH_BUCKET, slice_of_text(key), BENCH_CHAINS, CHAINS);
        if (bench_chain_of(key) == 0 && (chain == BENCH_CHAINS) == upper)
            memcpy(keys[found++], key, sizeof key);
    }
}

START_TEST(an_update_under_way_keeps_its_number)
{
    struct bench *b = bench_new();
    static char lower[2][16];
    static char upper[2][16];
    keys_of_half(lower, 2, false);
    keys_of_half(upper, 2, true);
    bench_put(b, 1, lower[0]);
    bench_put(b, 2, upper[0]);
    bench_put(b, 3, upper[1]);
    struct bench_sent *stays = expect_sent(b, WIRE_PUT);
    struct bench_sent *second = expect_sent(b, WIRE_PUT);
    ck_assert_uint_eq(second->message.u.put.seq, 2);
    (void)expect_sent(b, WIRE_PUT);
    bench_split(b);
    for (unsigned i = 2; i <= 3; i++) {
        struct bench_sent *again = expect_sent(b, WIRE_PUT);
        ck_assert_uint_eq(again->message.u.put.chain, BENCH_CHAINS);
        ck_assert_uint_eq(again->message.u.put.epoch, EPOCH);
        ck_assert_uint_eq(again->message.u.put.session, second->message.u.put.session);
        ck_assert_uint_eq(again->message.u.put.seq, i);
        ck_assert_uint_eq(again->message.u.put.seq_floor, 2);
    }
    /* The old chain had executed it before: that counts. */
    answer_updated(b, second, ERR_OK);
    (void)expect_done(b, 2, ERR_OK);
    answer_updated(b, stays, ERR_OK);
    (void)expect_done(b, 1, ERR_OK);
    bench_free(b);
}
END_TEST

/* The new chain began with the outcomes of the old one: their numbers are taken. */
START_TEST(new_updates_are_numbered_behind_those_of_the_old_chain)
{
    struct bench *b = bench_new();
    static char lower[1][16];
    static char upper[1][16];
    keys_of_half(lower, 1, false);
    keys_of_half(upper, 1, true);
    for (unsigned i = 1; i <= 3; i++) {
        bench_put(b, i, lower[0]);
        answer_updated(b, expect_sent(b, WIRE_PUT), ERR_OK);
    }
    bench_split(b);
    bench_put(b, 9, upper[0]);
    struct bench_sent *first = expect_sent(b, WIRE_PUT);
    ck_assert_uint_eq(first->message.u.put.chain, BENCH_CHAINS);
    ck_assert_uint_eq(first->message.u.put.seq, 4);
    bench_free(b);
}
END_TEST

/* A node may tell the new row before a master tells the map. */
START_TEST(a_row_of_half_a_chain_is_not_used_without_the_map)
{
    struct bench *b = bench_new();
    static char upper[1][16];
    keys_of_half(upper, 1, true);
    bench_get(b, 1, upper[0]);
    struct wire_member members[BOUND_CHAIN_MEMBERS];
    struct wire_row row = bench_row(members, 0, EPOCH, 0, 3);
    row.splits = 1;
    answer_refused(b, expect_sent(b, WIRE_GET), ERR_WRONG_EPOCH, &row);
    bench_advance(b, 100000);
    expect_nothing_sent(b, WIRE_GET);
    bench_split(b);
    struct bench_sent *get = expect_sent(b, WIRE_GET);
    ck_assert_uint_eq(get->message.u.get.chain, BENCH_CHAINS);
    answer_object(b, get, EPOCH, "value");
    (void)expect_done(b, 1, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_listing_begins_again_and_asks_all_chains)
{
    struct bench *b = bench_new();
    bench_submit(b, (struct cl_submit){.kind = CL_OP_LIST, .op = 1});
    while (count_sent(b, WIRE_LIST) > 0)
        ck_assert_uint_eq(expect_sent(b, WIRE_LIST)->message.u.list.chain_count, 0);
    bench_split(b);
    uint32_t chains = 0;
    while (count_sent(b, WIRE_LIST) > 0) {
        const struct bench_sent *part = expect_sent(b, WIRE_LIST);
        ck_assert_uint_eq(part->message.u.list.chain_count, CHAINS);
        chains += part->message.u.list.chains_count;
    }
    ck_assert_uint_eq(chains, CHAINS);
    bench_free(b);
}
END_TEST

/* Its object was read from the chain before it was split. */
START_TEST(a_chunk_is_looked_for_in_the_other_half)
{
    struct bench *b = bench_new();
    bench_split(b);
    bench_submit(b, (struct cl_submit){
                        .kind = CL_OP_CHUNK, .op = 1, .chain = 0, .upload.low = 5, .size = 4});
    for (unsigned i = 0; i < 3; i++) {
        struct bench_sent *get = expect_sent(b, WIRE_CHUNK_GET);
        ck_assert_uint_eq(get->message.u.chunk_get.chain, 0);
        answer_refused(b, get, ERR_NOT_FOUND, NULL);
        bench_advance(b, 100000);
    }
    ck_assert_uint_eq(expect_sent(b, WIRE_CHUNK_GET)->message.u.chunk_get.chain, BENCH_CHAINS);
    expect_not_done(b, 1);
    bench_free(b);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        an_update_under_way_keeps_its_number,
        new_updates_are_numbered_behind_those_of_the_old_chain,
        a_row_of_half_a_chain_is_not_used_without_the_map,
        a_listing_begins_again_and_asks_all_chains,
        a_chunk_is_looked_for_in_the_other_half,
    };
    return bench_run("cl_split", tests, ARRAY_COUNT(tests));
}
