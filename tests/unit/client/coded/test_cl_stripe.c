/* Reads of coded chunks in the client's core (R115, R116). */
#include <string.h>

#include "base/prng.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/client/coded/holders.h"

enum {
    FRAGMENT = CHUNK_MAX / 4,
    HEDGE_US = 50000,
    SECOND_US = 1000000,
    PROBE_US = 2 * SECOND_US,
    PROMPT_US = 3 * SECOND_US,
};

/* 4+2, after a first read. */
static struct holders *connected(void)
{
    struct holders *h = holders_new(4, 2, CHUNK_MAX);
    read_range(h, 0, 0);
    return h;
}

/* A read of the whole chunk, up to the point where it has the stub. */
static void read_begin(struct holders *h)
{
    read_submit(h, (struct cl_submit){0});
    holders_answer(h, expect_sent(h->bench, WIRE_CHUNK_GET));
}

static void three_become(struct holders *h, enum behaviour behaviour)
{
    for (unsigned i = 0; i < 3; i++)
        holder_becomes(h, i, behaviour);
}

START_TEST(a_healthy_read_fetches_only_the_data_that_it_needs)
{
    struct holders *h = connected();
    ck_assert_uint_eq(read_range(h, 0, 0), 0);
    ck_assert(h->stubs_sent == 1 && h->bytes_sent == CHUNK_MAX);
    read_range(h, FRAGMENT + 70, 10);
    ck_assert_uint_eq(h->bytes_sent, BLOCK);
    read_range(h, FRAGMENT - 1, 2);
    ck_assert_uint_eq(h->bytes_sent, BLOCK + BLOCK);
    holders_free(h);
}
END_TEST

static void check_spans(const struct cl_effect *done)
{
    struct buf *const *spans = done->result.spans;
    ck_assert(done->message.payload == NULL && done->result.offset == FRAGMENT - 1);
    ck_assert(spans[0]->length == 1 && spans[1]->length == 2 && spans[2] == NULL);
    ck_assert(spans[0]->parent != NULL && spans[1]->parent != NULL);
}

START_TEST(a_caller_that_takes_spans_gets_views_of_the_fragments)
{
    struct holders *h = connected();
    h->bench->on_done = check_spans;
    read_submit(h, (struct cl_submit){.range = {FRAGMENT - 1, 3}, .takes_spans = true});
    holders_serve(h);
    expect_done(h->bench, h->op, ERR_OK);
    holders_free(h);
}
END_TEST

START_TEST(a_degraded_range_fetches_the_same_blocks_of_k_fragments)
{
    struct holders *h = connected();
    holder_becomes(h, 1, AWAY);
    ck_assert_uint_eq(read_range(h, FRAGMENT + 70, 10), 0);
    ck_assert_uint_eq(h->bytes_sent, (size_t)4 * BLOCK);
    holders_free(h);
}
END_TEST

START_TEST(every_pair_of_holders_may_fail_in_every_way)
{
    for (enum behaviour how = AWAY; how < BEHAVIOURS; how++) {
        for (unsigned a = 0; a < 6; a++) {
            for (unsigned b = 0; b < a; b++) {
                struct holders *h = holders_new(4, 2, CHUNK_MAX - 3);
                holder_becomes(h, a, how);
                holder_becomes(h, b, how);
                uint64_t most_us = how == SILENT || how == BUSY ? 2 * HEDGE_US : 0;
                ck_assert_uint_le(read_range(h, 0, 0), most_us);
                ck_assert_uint_le(read_range(h, ((b % 4) * FRAGMENT) + 60, 10), most_us);
                ck_assert_uint_le(read_range(h, FRAGMENT - 1, FRAGMENT + 2), most_us);
                holders_free(h);
            }
        }
    }
}
END_TEST

START_TEST(a_slow_holder_delays_one_read_per_probe_until_it_recovers)
{
    struct holders *h = connected();
    holder_becomes(h, 0, SILENT);
    ck_assert_uint_eq(read_range(h, 0, 0), HEDGE_US);
    ck_assert_uint_eq(read_range(h, 0, 0), 0);
    bench_advance(h->bench, PROBE_US);
    for (int i = 0; i < 5; i++)
        read_begin(h);
    holders_serve(h);
    ck_assert_uint_eq(h->bench->done_count, h->op - 1);
    holder_becomes(h, 0, HEALTHY);
    holders_serve(h);
    read_range(h, 0, 1);
    ck_assert_uint_eq(h->bytes_sent, BLOCK);
    holders_free(h);
}
END_TEST

START_TEST(an_avoided_holder_is_asked_if_it_is_needed)
{
    struct holders *h = connected();
    holder_becomes(h, 0, SILENT);
    read_range(h, 0, 0);
    three_become(h, AWAY);
    holder_becomes(h, 0, HEALTHY);
    ck_assert_uint_eq(read_range(h, 0, 0), 0);
    holders_free(h);
}
END_TEST

START_TEST(a_slow_network_causes_no_parity_reads)
{
    struct holders *h = connected();
    for (int i = 0; i < 10; i++) {
        read_begin(h);
        bench_advance(h->bench, SECOND_US / 2);
        read_finish(h, ERR_OK);
    }
    ck_assert_uint_eq(h->bytes_sent, CHUNK_MAX);
    holders_free(h);
}
END_TEST

START_TEST(too_many_holders_away_is_a_prompt_error_that_names_them)
{
    struct holders *h = connected();
    three_become(h, AWAY);
    read_begin(h);
    ck_assert_str_eq(read_finish(h, ERR_UNREACHABLE)->text,
                     "fewer than 4 of the 6 fragments of an erasure-coded chunk are available; it "
                     "is readable again when these nodes return; node 9 (holder:1): refused; node "
                     "4 (holder:1): refused; node 5 (holder:1): refused");
    ck_assert_uint_lt(h->bench->now_us - h->began_us, PROMPT_US);
    ck_assert_uint_eq(h->bytes_sent, (size_t)3 * FRAGMENT); /* no round fetches them again */
    read_range(h, 3 * FRAGMENT, 100);
    holders_free(h);
}
END_TEST

START_TEST(a_holder_that_returns_soon_saves_the_read)
{
    struct holders *h = connected();
    three_become(h, AWAY);
    read_begin(h);
    while (h->bench->now_us < h->began_us + SECOND_US) {
        holders_serve(h);
        bench_advance(h->bench, 10000);
    }
    holder_becomes(h, 2, HEALTHY);
    read_finish(h, ERR_OK);
    holders_free(h);
}
END_TEST

START_TEST(a_chunk_is_corrupt_only_if_no_returning_holder_can_help)
{
    struct holders *h = connected();
    three_become(h, FLIPS_BITS);
    read_begin(h);
    ck_assert_ptr_nonnull(strstr(read_finish(h, ERR_CORRUPT)->text, "fragment corrupt"));
    holder_becomes(h, 2, AWAY);
    read_begin(h);
    read_finish(h, ERR_UNREACHABLE);
    holders_free(h);
}
END_TEST

START_TEST(silent_holders_are_waited_for_until_the_deadline)
{
    struct holders *h = connected();
    three_become(h, SILENT);
    read_begin(h);
    ck_assert_ptr_nonnull(
        strstr(read_finish(h, ERR_TIMEOUT)->text, "node 9 (holder:1): no answer"));
    ck_assert_uint_eq((h->bench->now_us - h->began_us) / SECOND_US, 30);
    holders_free(h);
}
END_TEST

START_TEST(silent_holders_that_the_masters_have_lost_are_not_waited_for)
{
    struct holders *h = connected();
    three_become(h, SILENT);
    holders_send_map(h);
    read_begin(h);
    read_finish(h, ERR_UNREACHABLE);
    ck_assert_uint_lt(h->bench->now_us - h->began_us, PROMPT_US);
    holders_free(h);
}
END_TEST

START_TEST(a_read_outlasts_its_deadline_while_the_holders_make_progress)
{
    struct holders *h = connected();
    enum { READS = 5, STEP_US = 20000 };
    read_begin(h);
    bench_advance(h->bench, SECOND_US); /* from now on, nothing below is late */
    read_finish(h, ERR_OK);
    for (int i = 0; i < READS; i++) {
        read_submit(
            h, (struct cl_submit){.range = {0, 1}, .deadline_us = h->bench->now_us + STEP_US + 1});
        holders_answer(h, expect_sent(h->bench, WIRE_CHUNK_GET));
    }
    for (int i = 0; i < READS; i++) {
        bench_advance(h->bench, STEP_US);
        holders_answer(h, expect_sent(h->bench, WIRE_FRAGMENT_GET));
    }
    read_finish(h, ERR_OK);
    holders_free(h);
}
END_TEST

START_TEST(a_read_follows_a_chunk_that_is_coded_again_decoded_or_purged)
{
    struct holders *h = connected();
    read_begin(h);
    holders_answer(h, expect_sent(h->bench, WIRE_FRAGMENT_GET));
    holders_encode(h, 12, 4);
    read_finish(h, ERR_OK);
    read_begin(h);
    h->chain = PLAIN_CHUNK;
    read_finish(h, ERR_OK);
    h->chain = STUB;
    read_begin(h);
    h->chain = PURGED;
    read_finish(h, ERR_NOT_FOUND);
    holders_free(h);
}
END_TEST

START_TEST(a_stalled_read_finds_a_new_holder_without_the_masters)
{
    struct holders *h = connected();
    three_become(h, SILENT);
    read_begin(h);
    slot_of(h, 0)->node = NEW_NODE;
    read_finish(h, ERR_OK);
    ck_assert_uint_eq(h->stubs_sent, 2);
    holders_free(h);
}
END_TEST

START_TEST(a_moving_fragment_comes_from_whichever_holder_has_it)
{
    struct holders *h = connected();
    struct wire_slot_holder *slot = slot_of(h, 0);
    three_become(h, AWAY);
    *slot = (struct wire_slot_holder){.node = SPARE_NODE, .outgoing = slot->node};
    ck_assert_uint_eq(read_range(h, 0, 0), 0);
    h->nodes[slot->outgoing] = SILENT;
    ck_assert_uint_eq(read_range(h, 0, 0), HEDGE_US);
    h->nodes[slot->outgoing] = HEALTHY;
    h->nodes[SPARE_NODE] = MISSING;
    ck_assert_uint_eq(read_range(h, 0, 0), 0);
    holders_free(h);
}
END_TEST

START_TEST(wrong_parity_with_a_valid_checksum_fails_the_writers_checksum)
{
    struct holders *h = connected();
    h->fragments[4][7] ^= 1;
    h->stub.checksums[4] = checksum_bytes(slice_of(h->fragments[4], FRAGMENT));
    wire_stub_seal(&h->stub);
    holder_becomes(h, 0, MISSING);
    read_range(h, 0, 0);
    holder_becomes(h, 5, MISSING);
    read_begin(h);
    read_finish(h, ERR_CORRUPT);
    holders_free(h);
}
END_TEST

START_TEST(a_corrupt_stub_or_that_of_another_chunk_is_not_followed)
{
    struct holders *h = connected();
    h->nodes[3] = FLIPS_BITS;
    read_range(h, 0, 0);
    ck_assert_uint_eq(h->stubs_sent, 2);
    h->stub.stripe.index++;
    wire_stub_seal(&h->stub);
    read_begin(h);
    read_finish(h, ERR_CORRUPT);
    ck_assert_uint_eq(h->bytes_sent, 0);
    holders_free(h);
}
END_TEST

START_TEST(a_stub_from_a_set_aside_copy_is_read_without_the_chain)
{
    struct holders *h = connected();
    struct wire_coded_chunk coded = holders_coded(h);
    const struct cl_submit submit = {.coded = &coded};
    read_submit(h, submit);
    read_finish(h, ERR_OK);
    three_become(h, AWAY);
    read_submit(h, submit);
    read_finish(h, ERR_UNREACHABLE);
    ck_assert_uint_eq(h->stubs_sent, 0);
    coded.holders_count = 0;
    read_submit(h, submit);
    read_finish(h, ERR_CORRUPT);
    holders_free(h);
}
END_TEST

START_TEST(a_cancelled_read_leaves_no_fetch_behind)
{
    struct holders *h = connected();
    read_begin(h);
    bench_step(h->bench, &(struct cl_event){.kind = CL_EVENT_CANCEL, .op = h->op});
    bench_advance(h->bench, (uint64_t)10 * SECOND_US);
    ck_assert_uint_eq(count_sent(h->bench, WIRE_FRAGMENT_GET), 4);
    read_finish(h, ERR_CANCELLED);
    read_begin(h); /* freed with the core */
    holders_free(h);
}
END_TEST

/* Holders change their behaviour while the read runs, and answers come in any order. */
static void read_in_turmoil(struct holders *h, struct prng *prng)
{
    struct bench *b = h->bench;
    uint32_t first = b->sent_count;
    uint32_t offset = (uint32_t)prng_below(prng, h->stub.size);
    uint32_t length = (uint32_t)prng_below(prng, h->stub.size - offset + 1) >> prng_below(prng, 10);
    read_submit(h, (struct cl_submit){.range = {offset, length}});
    for (int step = 0; step < 30; step++) {
        if (step % 10 == 0) {
            memset(h->nodes, 0, sizeof h->nodes);
            for (unsigned i = 0; i < h->stub.shape.parity; i++)
                holder_becomes(h, (unsigned)prng_below(prng, erasure_width(h->stub.shape)),
                               (enum behaviour)prng_below(prng, BEHAVIOURS));
        }
        struct bench_sent *sent = &b->sent[first + prng_below(prng, b->sent_count - first)];
        if (!sent->is_taken)
            holders_answer(h, sent);
        bench_advance(b, prng_below(prng, HEDGE_US / 4));
    }
    read_finish(h, ERR_OK);
}

START_TEST(any_range_of_any_size_and_shape_survives_m_faults)
{
    struct prng prng;
    prng_init(&prng, 1);
    for (int i = 0; i < 200; i++) {
        uint8_t data = (uint8_t)prng_between(&prng, 2, i % 2 == 0 ? 4 : BOUND_DATA_FRAGMENTS);
        uint8_t parity = (uint8_t)prng_between(&prng, 1, BOUND_PARITY_FRAGMENTS);
        uint32_t size = (uint32_t)prng_between(&prng, 1, i % 3 == 0 ? 20 : CHUNK_MAX);
        struct holders *h = holders_new(data, parity, size);
        for (int k = 0; k < 8; k++)
            read_in_turmoil(h, &prng);
        holders_free(h);
    }
}
END_TEST

SUITE_MAIN("cl_stripe", a_healthy_read_fetches_only_the_data_that_it_needs,
           a_caller_that_takes_spans_gets_views_of_the_fragments,
           a_degraded_range_fetches_the_same_blocks_of_k_fragments,
           every_pair_of_holders_may_fail_in_every_way,
           a_slow_holder_delays_one_read_per_probe_until_it_recovers,
           an_avoided_holder_is_asked_if_it_is_needed, a_slow_network_causes_no_parity_reads,
           too_many_holders_away_is_a_prompt_error_that_names_them,
           a_holder_that_returns_soon_saves_the_read,
           a_chunk_is_corrupt_only_if_no_returning_holder_can_help,
           silent_holders_are_waited_for_until_the_deadline,
           silent_holders_that_the_masters_have_lost_are_not_waited_for,
           a_read_outlasts_its_deadline_while_the_holders_make_progress,
           a_read_follows_a_chunk_that_is_coded_again_decoded_or_purged,
           a_stalled_read_finds_a_new_holder_without_the_masters,
           a_moving_fragment_comes_from_whichever_holder_has_it,
           wrong_parity_with_a_valid_checksum_fails_the_writers_checksum,
           a_corrupt_stub_or_that_of_another_chunk_is_not_followed,
           a_stub_from_a_set_aside_copy_is_read_without_the_chain,
           a_cancelled_read_leaves_no_fetch_behind,
           any_range_of_any_size_and_shape_survives_m_faults)
