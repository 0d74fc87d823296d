/* Transactions and multi-gets (R84-R86). The test plays the heads and the tails. */
#include "core_bench.h"

#include "base/features.h"
#include "wire/transaction.h"

enum { HOME = 0, OTHER = 1, THIRD = 2, BEGUN_MS = 1234, PAUSE_US = 300000 };

static const struct id128 token = {5, 6};
static char keys[BENCH_CHAINS + 1][16]; /* one for each chain that there is after bench_split() */
static struct cl_result reported[3];    /* of the first members, in the last DONE */
static char values[3][16];
static uint32_t members_count;

static void note_members(const struct cl_effect *effect)
{
    const struct cl_member_result *members = effect->result.members;
    for (uint32_t i = 0; members != NULL && i < members_count; i++) {
        struct slice value = buf_slice(members[i].payload);
        reported[i] = members[i].result;
        text_format(values[i], sizeof values[i], "%.*s", (int)value.length,
                    value.length == 0 ? "" : (const char *)value.data);
    }
}

static struct bench *start(void)
{
    struct bench *b = bench_new();
    b->on_done = note_members;
    for (uint32_t chain = 0, n = 0; chain <= BENCH_CHAINS; n++) {
        text_format(keys[chain], sizeof keys[chain], "k%u", n);
        if (pl_chain(BENCH_BUCKET, slice_of_text(keys[chain]), BENCH_CHAINS, BENCH_CHAINS + 1) ==
            chain)
            chain++;
    }
    return b;
}

static struct cl_submit member(enum cl_op_kind kind, uint32_t chain)
{
    return (struct cl_submit){
        .kind = kind, .bucket = slice_of_text("photos"), .key = slice_of_text(keys[chain])};
}

static void submit(struct bench *b, struct cl_submit whole, const struct cl_submit *members,
                   uint32_t count)
{
    whole.op = whole.op == 0 ? 1 : whole.op;
    whole.wall_ms = BEGUN_MS;
    whole.members = members;
    whole.members_count = members_count = count;
    bench_submit(b, whole);
}

static void submit_pair(struct bench *b, uint32_t home, uint32_t other, struct cl_submit whole)
{
    const struct cl_submit members[] = {member(CL_OP_PUT, home), member(CL_OP_DELETE, other)};
    whole.kind = CL_OP_TRANSACTION;
    submit(b, whole, members, 2);
}

static struct bench_sent *expect_step(struct bench *b, enum wire_txn_step step, uint32_t chain)
{
    for (uint32_t i = 0; i < b->sent_count; i++) {
        struct bench_sent *sent = &b->sent[i];
        if (!sent->is_taken && sent->message.type == WIRE_TXN &&
            sent->message.u.txn.chain == chain) {
            ck_assert_uint_eq(sent->message.u.txn.step, step);
            sent->is_taken = true;
            return sent;
        }
    }
    ck_abort_msg("no step %d was sent to chain %u", step, chain);
    return NULL;
}

static const struct wire_txn *txn(const struct bench_sent *sent)
{
    return &sent->message.u.txn;
}

static void fail_condition(struct bench *b, const struct bench_sent *sent, uint32_t part)
{
    struct wire_message message = {.type = WIRE_UPDATED};
    message.u.updated = (struct wire_updated){
        .request = txn(sent)->request,
        .outcome = ERR_CONDITION,
        .current = wire_txn_failure(part, (struct origin){3, 44}),
    };
    bench_receive(b, sent->peer, &message);
}

static struct bench_sent *reach_commit(struct bench *b)
{
    answer_updated(b, expect_step(b, WIRE_TXN_PREPARE, OTHER), ERR_OK);
    return expect_step(b, WIRE_TXN_COMMIT, HOME);
}

/* Returns the second copy. */
static struct bench_sent *lose_commit(struct bench *b)
{
    submit_pair(b, HOME, OTHER, (struct cl_submit){0});
    struct bench_sent *first = reach_commit(b);
    bench_down(b, first->peer);
    bench_up(b, first->peer);
    bench_advance(b, PAUSE_US);
    struct bench_sent *second = expect_step(b, WIRE_TXN_COMMIT, HOME);
    ck_assert_uint_eq(txn(second)->seq, txn(first)->seq);
    return second;
}

START_TEST(commit_waits_for_every_prepare_and_has_the_number_that_they_name)
{
    struct bench *b = start();
    const struct cl_submit members[] = {member(CL_OP_STAT, THIRD), member(CL_OP_PUT, HOME),
                                        member(CL_OP_DELETE, OTHER)};
    bench_put(b, 7, keys[HOME]);
    submit(b, (struct cl_submit){.kind = CL_OP_TRANSACTION, .index = 1}, members, 3);
    struct bench_sent *check = expect_step(b, WIRE_TXN_PREPARE, THIRD);
    answer_updated(b, expect_step(b, WIRE_TXN_PREPARE, OTHER), ERR_OK);
    expect_nothing_sent(b, WIRE_TXN);
    answer_updated(b, expect_sent(b, WIRE_PUT), ERR_OK);
    bench_put(b, 8, keys[HOME]);
    ck_assert_uint_eq(expect_sent(b, WIRE_PUT)->message.u.put.seq_floor, 2);
    answer_updated(b, check, ERR_OK);
    struct bench_sent *commit = expect_step(b, WIRE_TXN_COMMIT, HOME);
    ck_assert(txn(check)->commit_seq == 2 && txn(commit)->seq == 2);
    ck_assert(txn(commit)->parts_count == 1 && txn(commit)->others_count == 2);
    ck_assert(slice_equal(txn(check)->home.key, slice_of_text(keys[HOME])));
    answer_updated(b, commit, ERR_OK);
    expect_done(b, 1, ERR_OK);
    ck_assert_uint_eq(reported[1].version.lsn, 77);
    expect_nothing_sent(b, WIRE_TXN);
    bench_free(b);
}
END_TEST

START_TEST(keys_of_one_chain_take_one_message_with_the_home_key_first)
{
    struct bench *b = start();
    submit_pair(b, HOME, BENCH_CHAINS, (struct cl_submit){.index = 1});
    struct bench_sent *commit = expect_step(b, WIRE_TXN_COMMIT, HOME);
    ck_assert_uint_eq(txn(commit)->parts[0].action, WIRE_ACTION_DELETE);
    fail_condition(b, commit, 1);
    expect_done(b, 1, ERR_CONDITION);
    ck_assert(reported[0].err == ERR_CONDITION && reported[1].err == ERR_OK);
    expect_nothing_sent(b, WIRE_TXN);
    bench_free(b);
}
END_TEST

START_TEST(a_failed_prepare_is_aborted_at_once_and_named)
{
    struct bench *b = start();
    submit_pair(b, HOME, OTHER, (struct cl_submit){0});
    fail_condition(b, expect_step(b, WIRE_TXN_PREPARE, OTHER), 0);
    struct bench_sent *abort = expect_step(b, WIRE_TXN_ABORT, HOME);
    ck_assert(txn(abort)->parts_count == 0 && txn(abort)->others_count == 1);
    answer_updated(b, abort, ERR_CANCELLED);
    char expected[64];
    text_format(expected, sizeof expected, "transaction: delete photos/%s: ", keys[OTHER]);
    ck_assert_ptr_nonnull(strstr(expect_done(b, 1, ERR_CONDITION)->text, expected));
    ck_assert(reported[1].err == ERR_CONDITION && reported[1].current.lsn == 44);
    bench_free(b);
}
END_TEST

START_TEST(an_aborted_attempt_is_repeated_with_its_age_and_a_smaller_id)
{
    struct bench *b = start();
    submit_pair(b, HOME, OTHER, (struct cl_submit){.owner = token});
    struct bench_sent *first = reach_commit(b);
    answer_updated(b, first, ERR_CANCELLED);
    struct bench_sent *second = reach_commit(b);
    ck_assert(txn(first)->id.high == token.high && txn(second)->id.high < token.high);
    ck_assert(txn(second)->seq > txn(first)->seq && txn(second)->begun_ms == BEGUN_MS);
    bench_free(b);
}
END_TEST

START_TEST(an_expired_session_restarts_the_whole_attempt_in_one_new_session)
{
    struct bench *b = start();
    submit_pair(b, HOME, OTHER, (struct cl_submit){0});
    struct bench_sent *first = reach_commit(b);
    answer_refused(b, first, ERR_SESSION_EXPIRED, NULL);
    bench_advance(b, PAUSE_US);
    struct bench_sent *prepare = expect_step(b, WIRE_TXN_PREPARE, OTHER);
    expect_nothing_sent(b, WIRE_TXN);
    answer_updated(b, prepare, ERR_OK);
    struct bench_sent *second = expect_step(b, WIRE_TXN_COMMIT, HOME);
    ck_assert_uint_ne(txn(second)->session, txn(first)->session);
    ck_assert_uint_eq(txn(second)->session, txn(prepare)->session);
    bench_free(b);
}
END_TEST

START_TEST(a_lost_commit_whose_session_expired_is_unknown)
{
    struct bench *b = start();
    answer_refused(b, lose_commit(b), ERR_SESSION_EXPIRED, NULL);
    expect_done(b, 1, ERR_OUTCOME_UNKNOWN);
    bench_advance(b, PAUSE_US);
    expect_nothing_sent(b, WIRE_TXN);
    bench_free(b);
}
END_TEST

START_TEST(the_abort_settles_a_lost_commit_whose_copy_was_refused)
{
    static const enum err cases[][2] = {
        {ERR_OK, ERR_OK}, {ERR_CANCELLED, ERR_QUOTA}, {ERR_OUTCOME_UNKNOWN, ERR_OUTCOME_UNKNOWN}};
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct bench *b = start();
        struct bench_sent *commit = lose_commit(b);
        answer_refused(b, commit, ERR_QUOTA, NULL);
        struct bench_sent *abort = expect_step(b, WIRE_TXN_ABORT, HOME);
        ck_assert_uint_eq(txn(abort)->seq, txn(commit)->seq);
        answer_updated(b, abort, cases[i][0]);
        expect_done(b, 1, cases[i][1]);
        bench_free(b);
    }
}
END_TEST

START_TEST(a_timeout_aborts_and_is_unknown_only_after_the_commit_was_sent)
{
    for (int has_commit = 0; has_commit < 2; has_commit++) {
        struct bench *b = start();
        submit_pair(b, HOME, OTHER, (struct cl_submit){.deadline_us = b->now_us + PAUSE_US});
        if (has_commit)
            (void)reach_commit(b);
        bench_advance(b, PAUSE_US);
        expect_done(b, 1, has_commit ? ERR_OUTCOME_UNKNOWN : ERR_TIMEOUT);
        (void)expect_step(b, WIRE_TXN_ABORT, HOME);
        uint32_t sent = count_sent(b, WIRE_TXN);
        bench_advance(b, 60000000);
        ck_assert_uint_eq(count_sent(b, WIRE_TXN), sent);
        bench_free(b);
    }
}
END_TEST

START_TEST(a_repetition_succeeds_although_its_condition_fails)
{
    struct bench *b = start();
    submit_pair(b, HOME, OTHER, (struct cl_submit){.token = token});
    fail_condition(b, expect_step(b, WIRE_TXN_PREPARE, OTHER), 0);
    answer_refused(b, expect_step(b, WIRE_TXN_ABORT, HOME), ERR_SESSION_EXPIRED, NULL);
    expect_not_done(b, 1);
    fail_condition(b, expect_step(b, WIRE_TXN_PREPARE, OTHER), 0);
    struct bench_sent *abort = expect_step(b, WIRE_TXN_ABORT, HOME);
    ck_assert_uint_eq(txn(abort)->token.low, token.low);
    answer_updated(b, abort, ERR_EXISTS);
    ck_assert(expect_done(b, 1, ERR_OK)->result.is_repetition);
    ck_assert(reported[1].err == ERR_OK);
    bench_free(b);
}
END_TEST

/* The attempt fails with `err`, at its participant or at its home, and the ABORT gets the outcome
 * that a participant's question has stored. Returns the question that follows. */
static struct bench_sent *reach_question(struct bench *b, enum err err, bool is_at_home)
{
    submit_pair(b, HOME, OTHER,
                (struct cl_submit){.token = token, .deadline_us = b->now_us + PAUSE_US});
    if (is_at_home)
        answer_refused(b, reach_commit(b), err, NULL);
    else
        answer_updated(b, expect_step(b, WIRE_TXN_PREPARE, OTHER), err);
    struct bench_sent *abort = expect_step(b, WIRE_TXN_ABORT, HOME);
    answer_updated(b, abort, ERR_CANCELLED);
    expect_not_done(b, 1);
    struct bench_sent *question = expect_step(b, WIRE_TXN_ABORT, HOME);
    ck_assert_uint_gt(txn(question)->seq, txn(abort)->seq);
    ck_assert(id128_equal(txn(question)->token, token) && txn(question)->others_count == 0);
    return question;
}

START_TEST(a_failure_stands_only_after_a_question_under_a_number_of_its_own)
{
    static const enum err failures[] = {ERR_CONDITION,   ERR_NO_KEY, ERR_FENCED,  ERR_PROTECTED,
                                        ERR_UPLOAD_GONE, ERR_QUOTA,  ERR_NO_SPACE};
    for (size_t i = 0; i < 4 * ARRAY_COUNT(failures); i++) {
        bool has_twin_committed = (i & 1) != 0;
        struct bench *b = start();
        struct bench_sent *question = reach_question(b, failures[i / 4], (i & 2) != 0);
        answer_updated(b, question, has_twin_committed ? ERR_EXISTS : ERR_CANCELLED);
        expect_done(b, 1, has_twin_committed ? ERR_OK : failures[i / 4]);
        expect_nothing_sent(b, WIRE_TXN);
        bench_free(b);
    }
}
END_TEST

START_TEST(a_failure_is_not_reported_while_its_question_is_unanswered)
{
    struct bench *b = start();
    answer_refused(b, reach_question(b, ERR_CONDITION, false), ERR_SESSION_EXPIRED, NULL);
    (void)expect_step(b, WIRE_TXN_PREPARE, OTHER);
    bench_free(b);

    b = start();
    (void)reach_question(b, ERR_CONDITION, false);
    bench_advance(b, PAUSE_US);
    expect_done(b, 1, ERR_TIMEOUT);
    bench_free(b);
}
END_TEST

START_TEST(the_question_follows_the_home_key_through_a_split)
{
    struct bench *b = start();
    submit_pair(b, BENCH_CHAINS, OTHER, (struct cl_submit){.token = token});
    fail_condition(b, expect_step(b, WIRE_TXN_PREPARE, OTHER), 0);
    (void)expect_step(b, WIRE_TXN_ABORT, HOME);
    bench_split(b);
    answer_updated(b, expect_step(b, WIRE_TXN_ABORT, BENCH_CHAINS), ERR_CANCELLED);
    answer_updated(b, expect_step(b, WIRE_TXN_ABORT, BENCH_CHAINS), ERR_EXISTS);
    expect_done(b, 1, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_condition_that_fails_at_the_home_needs_no_question)
{
    struct bench *b = start();
    submit_pair(b, HOME, OTHER, (struct cl_submit){.token = token});
    fail_condition(b, reach_commit(b), 0);
    expect_done(b, 1, ERR_CONDITION);
    expect_nothing_sent(b, WIRE_TXN);
    bench_free(b);
}
END_TEST

START_TEST(only_a_request_with_the_stored_digest_is_a_repetition)
{
    const struct {
        uint64_t sent, stored;
        enum err err;
    } cases[] = {{7, 7, ERR_OK}, {7, 8, ERR_INVALID}, {7, 0, ERR_OK}, {0, 8, ERR_OK}};
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct bench *b = start();
        submit_pair(b, HOME, OTHER, (struct cl_submit){.token = token, .checksum = cases[i].sent});
        struct bench_sent *commit = reach_commit(b);
        ck_assert_uint_eq(txn(commit)->digest, cases[i].sent);
        struct wire_message answer = {.type = WIRE_UPDATED};
        answer.u.updated = (struct wire_updated){.request = txn(commit)->request,
                                                 .outcome = ERR_EXISTS,
                                                 .current = wire_txn_of_digest(cases[i].stored)};
        bench_receive(b, commit->peer, &answer);
        expect_done(b, 1, cases[i].err);
        bench_free(b);
    }
}
END_TEST

START_TEST(a_clock_that_is_ahead_is_corrected_for_a_while)
{
    enum { HEAD_MS = BEGUN_MS - 1000 };
    struct bench *b = start();
    submit_pair(b, HOME, OTHER, (struct cl_submit){0});
    struct bench_sent *first = expect_step(b, WIRE_TXN_PREPARE, OTHER);
    ck_assert(txn(first)->takes_time);
    struct wire_message refusal = {.type = WIRE_REFUSED};
    refusal.u.refused = (struct wire_refused){
        .request = txn(first)->request, .err = ERR_NOT_READY, .wall_ms = HEAD_MS};
    bench_receive(b, first->peer, &refusal);
    bench_advance(b, PAUSE_US);
    for (uint64_t op = 1; op <= 3; op++) {
        struct bench_sent *commit = reach_commit(b);
        ck_assert_uint_eq(txn(commit)->begun_ms, op < 3 ? HEAD_MS : BEGUN_MS);
        answer_updated(b, commit, ERR_OK);
        expect_done(b, op, ERR_OK);
        bench_advance(b, 6000000);
        submit_pair(b, HOME, OTHER, (struct cl_submit){.op = op + 1});
    }
    bench_free(b);
}
END_TEST

START_TEST(nothing_is_prepared_while_the_head_of_the_home_is_unreachable)
{
    struct bench *b = start();
    submit_pair(b, HOME, OTHER, (struct cl_submit){0});
    struct bench_sent *commit = reach_commit(b);
    uint32_t home = commit->peer;
    answer_updated(b, commit, ERR_OK);
    bench_down(b, home);
    uint32_t before = b->sent_count;
    submit_pair(b, HOME, OTHER, (struct cl_submit){.op = 2});
    for (uint32_t i = before; i < b->sent_count; i++)
        ck_assert_uint_ne(b->sent[i].message.type, WIRE_TXN);
    bench_up(b, home);
    answer_updated(b, reach_commit(b), ERR_OK);
    expect_done(b, 2, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_commit_follows_its_home_key_through_a_split)
{
    struct bench *b = start();
    submit_pair(b, BENCH_CHAINS, HOME, (struct cl_submit){0});
    struct bench_sent *before = expect_step(b, WIRE_TXN_COMMIT, HOME);
    bench_split(b);
    struct bench_sent *after = expect_step(b, WIRE_TXN_COMMIT, BENCH_CHAINS);
    ck_assert(txn(after)->seq == txn(before)->seq && txn(after)->parts_count == 2);
    answer_updated(b, after, ERR_CANCELLED);
    answer_updated(b, expect_step(b, WIRE_TXN_PREPARE, HOME), ERR_OK);
    answer_updated(b, expect_step(b, WIRE_TXN_COMMIT, BENCH_CHAINS), ERR_OK);
    expect_done(b, 1, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(transactions_that_fill_two_lanes_do_not_deadlock)
{
    enum { COUNT = 2 * BOUND_SESSION_WINDOW + 2 };
    struct bench *b = start();
    b->masters_mute = true; /* all of them get their session at the same moment */
    for (uint32_t i = 0; i < COUNT; i++)
        submit_pair(b, i % 2, 1 - i % 2, (struct cl_submit){.op = i + 1});
    b->masters_mute = false;
    bench_tick(b);
    while (count_sent(b, WIRE_TXN) > 0)
        answer_updated(b, expect_sent(b, WIRE_TXN), ERR_OK);
    ck_assert_uint_eq(b->done_count, COUNT);
    bench_free(b);
}
END_TEST

START_TEST(bad_members_and_old_nodes_get_nothing_sent)
{
    struct bench *b = start();
    struct cl_submit members[] = {member(CL_OP_STAT, HOME), member(CL_OP_STAT, HOME)};
    const struct cl_submit whole = {.kind = CL_OP_TRANSACTION};
    submit(b, member(CL_OP_TXN_STEP, HOME), NULL, 0);
    expect_done(b, 1, ERR_INVALID);
    submit(b, whole, members, BOUND_TRANSACTION_KEYS + 1);
    expect_done(b, 1, ERR_TOO_LARGE);
    submit(b, whole, members, 2);
    ck_assert_ptr_nonnull(strstr(expect_done(b, 1, ERR_INVALID)->text, "twice"));
    members[1].bucket = slice_of_text("missing");
    submit(b, whole, members, 2);
    answer_admin(b, expect_sent(b, WIRE_ADMIN), ERR_NO_BUCKET, 0, 0);
    ck_assert_ptr_nonnull(strstr(expect_done(b, 1, ERR_NO_BUCKET)->text, "check missing/"));
    ck_assert(reported[0].err == ERR_OK && reported[1].err == ERR_NO_BUCKET);
    b->features = FEATURES_TRANSACTIONS - 1;
    submit_pair(b, HOME, OTHER, whole);
    ck_assert_ptr_nonnull(strstr(expect_done(b, 1, ERR_UNSUPPORTED)->text, "feature level 9"));
    submit(b, (struct cl_submit){.kind = CL_OP_MULTI_GET}, members, 1);
    expect_done(b, 1, ERR_UNSUPPORTED);
    expect_nothing_sent(b, WIRE_TXN);
    expect_nothing_sent(b, WIRE_GET);
    bench_free(b);
}
END_TEST

/* ---- multi-get ---- */

static void submit_reads(struct bench *b, struct id128 owner)
{
    const struct cl_submit members[] = {member(CL_OP_GET, HOME), member(CL_OP_GET, OTHER)};
    submit(b, (struct cl_submit){.kind = CL_OP_MULTI_GET, .owner = owner}, members, 2);
}

/* The first key has `value`, whose length is its version; the second is absent. Returns whether the
 * value was asked for. */
static bool answer_round(struct bench *b, const char *value, uint64_t absence)
{
    struct bench_sent *present = expect_sent(b, WIRE_GET);
    struct bench_sent *absent = expect_sent(b, WIRE_GET);
    if (present->message.u.get.chain != HOME) { /* its tail had to be dialed first */
        struct bench_sent *first = present;
        present = absent;
        absent = first;
    }
    const struct wire_get *get = &present->message.u.get;
    struct wire_message object = {.type = WIRE_OBJECT};
    struct wire_message refusal = {.type = WIRE_REFUSED};
    ck_assert(get->chain == HOME && absent->message.u.get.want_absence);
    object.u.object = (struct wire_object){.request = get->request,
                                           .epoch = BENCH_EPOCH,
                                           .version = {3, strlen(value)},
                                           .size = strlen(value),
                                           .checksum = checksum_bytes(slice_of_text(value))};
    object.payload = get->want_value ? buf_copy(slice_of_text(value)) : NULL;
    refusal.u.refused = (struct wire_refused){
        .request = absent->message.u.get.request, .err = ERR_NO_KEY, .absence = absence};
    bench_receive(b, present->peer, &object);
    expect_nothing_sent(b, WIRE_GET); /* rounds must not overlap */
    bench_receive(b, absent->peer, &refusal);
    buf_unref(object.payload);
    return get->want_value;
}

static void answer_heads(struct bench *b, enum wire_txn_step step)
{
    answer_updated(b, expect_step(b, step, HOME), ERR_OK);
    answer_updated(b, expect_step(b, step, OTHER), ERR_OK);
}

START_TEST(quiet_keys_take_two_rounds_and_one_transfer)
{
    struct bench *b = start();
    submit_reads(b, (struct id128){0});
    ck_assert(answer_round(b, "old", 1));
    ck_assert(!answer_round(b, "old", 1));
    expect_done(b, 1, ERR_OK);
    ck_assert_str_eq(values[0], "old");
    ck_assert(reported[1].err == ERR_NO_KEY);
    expect_nothing_sent(b, WIRE_TXN);
    bench_free(b);
}
END_TEST

START_TEST(a_changed_key_is_reserved_and_read_again)
{
    struct bench *b = start();
    submit_reads(b, (struct id128){0});
    (void)answer_round(b, "old", 1);
    (void)answer_round(b, "newer", 1);
    answer_heads(b, WIRE_TXN_RESERVE);
    ck_assert(answer_round(b, "newer", 1));
    expect_done(b, 1, ERR_OK);
    ck_assert_str_eq(values[0], "newer");
    answer_heads(b, WIRE_TXN_UNRESERVE);
    bench_free(b);
}
END_TEST

START_TEST(a_key_that_came_and_went_is_read_again_even_if_the_heads_are_silent)
{
    struct bench *b = start();
    submit_reads(b, (struct id128){0});
    (void)answer_round(b, "old", 1);
    (void)answer_round(b, "old", 2);
    expect_not_done(b, 1);
    bench_advance(b, 1000000);
    (void)answer_round(b, "old", 2);
    expect_done(b, 1, ERR_OK);
    bench_free(b);
}
END_TEST

START_TEST(a_read_for_update_keeps_its_reservation_unless_it_fails)
{
    struct bench *b = start();
    submit_reads(b, token);
    answer_heads(b, WIRE_TXN_RESERVE);
    (void)answer_round(b, "old", 1);
    (void)answer_round(b, "old", 1);
    expect_done(b, 1, ERR_OK);
    expect_nothing_sent(b, WIRE_TXN);
    submit_reads(b, token);
    answer_heads(b, WIRE_TXN_RESERVE);
    answer_refused(b, expect_sent(b, WIRE_GET), ERR_ACCESS, NULL);
    ck_assert_ptr_nonnull(strstr(expect_done(b, 1, ERR_ACCESS)->text, "multi-get: get photos/"));
    answer_heads(b, WIRE_TXN_UNRESERVE);
    bench_free(b);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        commit_waits_for_every_prepare_and_has_the_number_that_they_name,
        keys_of_one_chain_take_one_message_with_the_home_key_first,
        a_failed_prepare_is_aborted_at_once_and_named,
        an_aborted_attempt_is_repeated_with_its_age_and_a_smaller_id,
        an_expired_session_restarts_the_whole_attempt_in_one_new_session,
        a_lost_commit_whose_session_expired_is_unknown,
        the_abort_settles_a_lost_commit_whose_copy_was_refused,
        a_timeout_aborts_and_is_unknown_only_after_the_commit_was_sent,
        a_repetition_succeeds_although_its_condition_fails,
        a_failure_stands_only_after_a_question_under_a_number_of_its_own,
        a_failure_is_not_reported_while_its_question_is_unanswered,
        the_question_follows_the_home_key_through_a_split,
        a_condition_that_fails_at_the_home_needs_no_question,
        only_a_request_with_the_stored_digest_is_a_repetition,
        a_clock_that_is_ahead_is_corrected_for_a_while,
        nothing_is_prepared_while_the_head_of_the_home_is_unreachable,
        a_commit_follows_its_home_key_through_a_split,
        transactions_that_fill_two_lanes_do_not_deadlock,
        bad_members_and_old_nodes_get_nothing_sent,
        quiet_keys_take_two_rounds_and_one_transfer,
        a_changed_key_is_reserved_and_read_again,
        a_key_that_came_and_went_is_read_again_even_if_the_heads_are_silent,
        a_read_for_update_keeps_its_reservation_unless_it_fails,
    };
    return bench_run("cl_transaction", tests, ARRAY_COUNT(tests));
}
