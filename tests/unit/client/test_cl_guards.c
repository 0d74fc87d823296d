/* Updates with fences and retention, and appends: to whom they go, and what their outcomes mean. */
#include "base/features.h"
#include "core_bench.h"

#define KEY                                                                                        \
    {                                                                                              \
        (const uint8_t *)"k", 1                                                                    \
    }

static const struct cl_submit fenced = {
    .kind = CL_OP_DELETE, .op = 1, .key = KEY, .lock = KEY, .fence = {3, 4}};
static const struct cl_submit append = {.kind = CL_OP_PUT,
                                        .op = 1,
                                        .key = KEY,
                                        .step = WIRE_PUT_APPEND,
                                        .size = 70000,
                                        .upload = {1, 1}};

static void expect_words(struct bench *b, enum err err, const char *words)
{
    const char *text = expect_done(b, 1, err)->text;
    ck_assert_msg(strstr(text, words) != NULL, "%s", text);
}

START_TEST(an_older_node_is_sent_nothing_of_it)
{
    const struct cl_submit submits[] = {
        fenced,
        append,
        {.kind = CL_OP_PUT, .lock = KEY, .fence = {3, 4}},
        {.kind = CL_OP_PUT, .protection = WIRE_PROTECT_HOLD},
        {.kind = CL_OP_PUT, .step = WIRE_PUT_PROTECT, .protection = WIRE_PROTECT_SET_HOLD},
        {.kind = CL_OP_GET, .want_lock = true},
        {.kind = CL_OP_LOCK, .lock_step = WIRE_LOCK_RENEW, .owner = {1, 1}},
        {.kind = CL_OP_FENCE, .lock_step = WIRE_LOCK_FENCE, .fence = {3, 4}},
        {.kind = CL_OP_CHANGES,
         .cursors = &(struct wire_cursor){0},
         .cursors_count = 1,
         .chain_count = BENCH_CHAINS},
    };
    struct bench *b = bench_new();
    b->features = FEATURES_QUOTAS;
    for (size_t i = 0; i < ARRAY_COUNT(submits); i++) {
        struct cl_submit submit = submits[i];
        submit.op = 1;
        submit.key = slice_of_text("k");
        bench_submit(b, submit);
        expect_words(b, ERR_UNSUPPORTED, "runs older software");
    }
    for (uint32_t i = 0; i < b->sent_count; i++)
        ck_assert((b->sent[i].peer & CL_PEER_MASTER) != 0);
    bench_free(b);
}
END_TEST

START_TEST(a_node_that_comes_back_older_gets_no_second_copy)
{
    struct bench *b = bench_new();
    bench_submit(b, fenced);
    uint32_t head = expect_sent(b, WIRE_DELETE)->peer;
    bench_down(b, head);
    b->features = FEATURES_QUOTAS;
    bench_up(b, head);
    bench_advance(b, 10000);
    expect_nothing_sent(b, WIRE_DELETE);
    (void)expect_done(b, 1, ERR_OUTCOME_UNKNOWN);
    bench_free(b);
}
END_TEST

START_TEST(a_protected_version_says_why_and_until_when)
{
    static const struct {
        struct origin current;
        const char *words;
    } cases[] = {
        {{WIRE_PROTECT_HOLD, 5}, "under legal hold; release"},
        {{WIRE_PROTECT_GOVERNANCE, 1835481599999}, "governance mode until 2028-02-29T23:59:59Z"},
        {{WIRE_PROTECT_COMPLIANCE, 4107542400000}, "compliance mode until 2100-03-01T00:00:00Z"},
        {{WIRE_PROTECT_COMPLIANCE | WIRE_PROTECT_HOLD, 253402300799000},
         "hold, and retained in compliance mode until 9999-12-31T23:59:59Z"},
    };
    struct bench *b = bench_new();
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        bench_submit(b,
                     (struct cl_submit){.kind = CL_OP_DELETE, .op = 1, .key = KEY, .id = {1, 1}});
        struct bench_sent *sent = expect_sent(b, WIRE_DELETE);
        struct wire_message answer = {.type = WIRE_UPDATED};
        answer.u.updated = (struct wire_updated){.request = sent->message.u.delete.request,
                                                 .outcome = ERR_ACCESS,
                                                 .exactly = ERR_PROTECTED,
                                                 .current = cases[i].current};
        bench_receive(b, sent->peer, &answer);
        expect_words(b, ERR_PROTECTED, cases[i].words);
    }
    bench_free(b);
}
END_TEST

START_TEST(the_outcomes_of_an_append_are_explained)
{
    struct bench *b = bench_new();
    bench_submit(b, append);
    answer_updated(b, expect_sent(b, WIRE_PUT), ERR_OK);
    const struct cl_result *result = &expect_done(b, 1, ERR_OK)->result;
    ck_assert(result->offset == 66 && result->size == 70066 && origin_is_none(result->id));
    bench_submit(b, append);
    answer_updated(b, expect_sent(b, WIRE_PUT), ERR_TOO_LARGE);
    expect_words(b, ERR_TOO_LARGE, "append to photos/k: the object has 10000 parts");
    bench_submit(b, append);
    answer_updated(b, expect_sent(b, WIRE_PUT), ERR_UNSUPPORTED);
    expect_words(b, ERR_UNSUPPORTED, "encrypted");
    bench_submit(b, append);
    answer_refused(b, expect_sent(b, WIRE_PUT), ERR_UNSUPPORTED, NULL);
    expect_words(b, ERR_UNSUPPORTED, "feature level 5");
    bench_free(b);
}
END_TEST

START_TEST(a_protection_is_never_dropped_in_silence)
{
    struct bench *b = bench_new();
    bench_submit(b, (struct cl_submit){.kind = CL_OP_PUT,
                                       .op = 1,
                                       .key = KEY,
                                       .step = WIRE_PUT_OPEN,
                                       .multi = {1, 1},
                                       .protection = WIRE_PROTECT_HOLD});
    expect_words(b, ERR_INVALID, "completion");
    bench_free(b);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        an_older_node_is_sent_nothing_of_it,
        a_node_that_comes_back_older_gets_no_second_copy,
        a_protected_version_says_why_and_until_when,
        the_outcomes_of_an_append_are_explained,
        a_protection_is_never_dropped_in_silence,
    };
    return bench_run("cl_guards", tests, ARRAY_COUNT(tests));
}
