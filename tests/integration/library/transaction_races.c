/* Transactions that compete, and clients that fail between PREPARE and COMMIT. */
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/integration/library/transaction_helpers.h"
#include "wire/transport/links.h"

enum { ACCOUNTS = 10, WRITERS = 16, IN_FLIGHT = 64, BLOCKED_US_MAX = 2000000 };
enum { TWIN_KEYS = 7, TWIN_ROUNDS = 100 };

static enum { SEND_DECISIONS, DROP_DECISIONS, DIE_AT_DECISION } _Atomic fault;
static atomic_uint uploads_aborted;

/* The linker routes the library's messages through this (--wrap). */
__typeof__(links_send) real_send __asm__("__real_links_send");
__typeof__(links_send) faulty_send __asm__("__wrap_links_send");

bool faulty_send(struct links *links, uint32_t peer, const struct wire_message *message)
{
    if (message->type == WIRE_ABORT)
        uploads_aborted++;
    if (fault == SEND_DECISIONS || message->type != WIRE_TXN ||
        message->u.txn.step == WIRE_TXN_PREPARE)
        return real_send(links, peer, message);
    if (fault == DIE_AT_DECISION)
        (void)raise(SIGKILL);
    return true;
}

int dying_client_main(const char *masters, const char *bucket)
{
    const struct catena_options options = {.struct_size = sizeof options, .masters = masters};
    struct scene scene = {0};
    (void)snprintf(scene.bucket, sizeof scene.bucket, "%s", bucket);
    OK(catena_open(&options, &scene.client));
    struct pair pair = pair_of(&scene);
    fault = DIE_AT_DECISION;
    return (int)finish(put_both(&scene, &pair, "dead", NULL));
}

static void transaction_of_a_killed_client_frees_its_keys_in_two_seconds(struct scene *scene)
{
    struct pair pair = pair_of(scene);
    int status;
    OK(finish(put_both(scene, &pair, "before", NULL)));
    pid_t child = fork();
    if (child == 0) {
        (void)execl("/proc/self/exe", "library_test", "--dying", scene->cluster->masters,
                    scene->bucket, (char *)NULL);
        _exit(127);
    }
    CHECK(waitpid(child, &status, 0) == child && WIFSIGNALED(status) &&
          WTERMSIG(status) == SIGKILL);
    uint64_t died_us = now_us();
    CHECK(has_text(scene, pair.b, "before"));
    uint64_t blocked_us = now_us() - died_us;
    (void)printf("    blocked for %llu ms\n", (unsigned long long)blocked_us / 1000);
    CHECK(blocked_us < BLOCKED_US_MAX && has_text(scene, pair.a, "before"));
    OK(finish(put_both(scene, &pair, "after", NULL)));
}

struct pending {
    struct catena_transaction *transaction;
    enum catena_status status;
    atomic_bool is_done;
};

static void note_done(void *context, const struct catena_result *result)
{
    struct pending *pending = context;
    catena_transaction_free(pending->transaction);
    pending->status = result->status;
    pending->is_done = true;
}

static void transaction_whose_commit_is_lost_cannot_be_committed_again(struct scene *scene)
{
    struct pair pair = pair_of(scene);
    const struct catena_transaction_options hasty = {.struct_size = sizeof hasty,
                                                     .timeout_ms = 200};
    struct catena_transaction *transaction = put_both(scene, &pair, "lost", NULL);
    fault = DROP_DECISIONS;
    EVENTUALLY(catena_transaction_commit(transaction, &hasty) == CATENA_OUTCOME_UNKNOWN);
    fault = SEND_DECISIONS;
    FAILS(CATENA_INVALID, "may have committed", catena_transaction_commit(transaction, NULL));
    catena_transaction_free(transaction);
    CHECK(has_text(scene, pair.a, NULL) && has_text(scene, pair.b, NULL));
}

static void transactions_in_flight_on_one_condition_have_one_winner(struct scene *scene)
{
    static struct pending all[IN_FLIGHT];
    struct pair pairs[IN_FLIGHT];
    unsigned winners = 0;
    unsigned aborts_due = uploads_aborted;
    for (unsigned i = 0; i < IN_FLIGHT; i++) {
        pairs[i] = (struct pair){.b = "prize"};
        (void)snprintf(pairs[i].a, KEY_SIZE, "own-%u", i);
        all[i].transaction =
            put_both(scene, &pairs[i], pairs[i].a, OPTIONS(.condition = CATENA_IF_ABSENT));
        if (i % 16 == 0) /* its callback has an upload to discard */
            OK(catena_transaction_put(all[i].transaction, IN(scene, "large"), large_value(), 70000,
                                      NULL));
    }
    for (unsigned i = 0; i < IN_FLIGHT; i++)
        OK(catena_transaction_commit_async(all[i].transaction, NULL, note_done, &all[i]));
    for (unsigned i = 0; i < IN_FLIGHT; i++) {
        EVENTUALLY(all[i].is_done);
        if (all[i].status == CATENA_OK) {
            CHECK(has_text(scene, "prize", pairs[i].a) && has_text(scene, pairs[i].a, pairs[i].a));
            winners++;
        } else {
            CHECK(all[i].status == CATENA_CONDITION_FAILED && has_text(scene, pairs[i].a, NULL));
            aborts_due += i % 16 == 0;
        }
    }
    CHECK(winners == 1);
    EVENTUALLY(uploads_aborted >= aborts_due);
}

/* An account without money is absent, so that keys come and go. */
struct bank {
    struct catena_key accounts[ACCOUNTS];
    atomic_long expected[ACCOUNTS];
    atomic_uint attempts;
};

struct transfer {
    struct bank *bank;
    struct catena_key keys[2];
};

static long balance_of(const struct catena_read *read)
{
    return read->exists ? strtol(read->value, NULL, 10) : 0;
}

static enum catena_status move_one(void *context, const struct catena_read *reads,
                                   struct catena_transaction *transaction)
{
    const struct transfer *transfer = context;
    transfer->bank->attempts++;
    for (int i = 0; i < 2; i++) {
        const struct catena_key *key = &transfer->keys[i];
        long balance = balance_of(&reads[i]) + (i == 0 ? -1 : 1);
        char text[24];
        (void)snprintf(text, sizeof text, "%ld", balance);
        if (balance == 0)
            OK(catena_transaction_delete(transaction, key->bucket, key->key, 1, NULL));
        else
            OK(catena_transaction_put(transaction, key->bucket, key->key, 1, text, strlen(text),
                                      NULL));
    }
    return CATENA_OK;
}

static void audit(struct scene *scene, struct bank *bank, bool is_final)
{
    struct catena_read reads[ACCOUNTS];
    long total = 0;
    OK(catena_multi_get(scene->client, bank->accounts, ACCOUNTS, CATENA_READ_VALUES, NULL, reads));
    for (unsigned i = 0; i < ACCOUNTS; i++) {
        total += balance_of(&reads[i]);
        CHECK(!is_final || balance_of(&reads[i]) == bank->expected[i]);
    }
    CHECK(total == 0);
    catena_reads_release(reads, ACCOUNTS);
}

static void bank_step(struct scene *scene, void *context, unsigned worker, unsigned round)
{
    struct bank *bank = context;
    unsigned from = (worker + 3 * round) % ACCOUNTS;
    unsigned to = (from + 1 + (worker * 5 + round) % (ACCOUNTS - 1)) % ACCOUNTS;
    struct transfer transfer = {bank, {bank->accounts[from], bank->accounts[to]}};
    if (worker == WRITERS) {
        audit(scene, bank, false);
        return;
    }
    OK(catena_transact(scene->client, transfer.keys, 2, move_one, &transfer, NULL));
    bank->expected[from]--;
    bank->expected[to]++;
}

static void transactions_of_a_bank_all_finish_and_run_exactly_once(struct scene *scene)
{
    struct bank bank = {0};
    struct race race = {
        .workers = WRITERS + 1, .step = bank_step, .context = &bank, .key = "0", .role = "head"};
    for (unsigned i = 0; i < ACCOUNTS; i++)
        bank.accounts[i] = (struct catena_key){scene->bucket, &"0123456789"[i], 1};
    unsigned transfers = race_run(scene, &race);
    transfers -= race.rounds[WRITERS];
    (void)printf("    %u attempts for %u transfers\n", bank.attempts, transfers);
    audit(scene, &bank, true);
}

/* One of two doctors may leave while the other is on call. */
struct ward {
    struct scene *scene;
    bool other_leaves; /* between this read and its commit */
    const struct catena_op_options *options;
};

static enum catena_status leave(void *context, const struct catena_read *reads,
                                struct catena_transaction *transaction)
{
    const struct ward *ward = context;
    if (!reads[0].exists || !reads[1].exists)
        return CATENA_CANCELLED;
    if (ward->other_leaves)
        OK(catena_delete(AT(ward->scene, "other"), NULL, NULL));
    return catena_transaction_delete(transaction, IN(ward->scene, "self"), ward->options);
}

static void transact_prevents_write_skew_and_recognizes_a_repetition(struct scene *scene)
{
    const struct catena_key keys[] = {{IN(scene, "other")}, {IN(scene, "self")}};
    const struct catena_transaction_options once = {.struct_size = sizeof once, .token_high = 1};
    struct ward ward = {.scene = scene, .other_leaves = true};
    (void)put_text(scene, "other", "on call");
    (void)put_text(scene, "self", "on call");
    FAILS(CATENA_CANCELLED, "function returned",
          catena_transact(scene->client, keys, 2, leave, &ward, &once));
    (void)put_text(scene, "other", "on call");
    ward = (struct ward){.scene = scene, .options = OPTIONS(.condition = CATENA_IF_EXISTS)};
    FAILS(CATENA_INVALID, "no condition",
          catena_transact(scene->client, keys, 2, leave, &ward, &once));
    CHECK(has_text(scene, "self", "on call"));
    ward.options = NULL;
    OK(catena_transact(scene->client, keys, 2, leave, &ward, &once));
    OK(catena_transact(scene->client, keys, 2, leave, &ward, &once));
    CHECK(has_text(scene, "self", NULL));
}

/* One of two calls that two clients make at the same time, under the same idempotency key. */
struct twin {
    struct scene scene;
    enum catena_status (*call)(struct twin *twin);
    uint64_t token;
    char keys[TWIN_KEYS][KEY_SIZE];
    enum catena_status status;
};

#define ONCE(twin) OPTIONS(.condition = CATENA_IF_ABSENT, .token_low = (twin)->token)

static enum catena_status twin_put(struct twin *twin)
{
    return catena_put(AT(&twin->scene, twin->keys[1]), large_value(),
                      twin->token % 2 == 0 ? 1 : 70000, ONCE(twin), NULL);
}

static enum catena_status twin_append(struct twin *twin)
{
    return catena_append(AT(&twin->scene, twin->keys[1]), "x", 1, ONCE(twin), NULL, NULL);
}

static enum catena_status twin_rename(struct twin *twin)
{
    const struct catena_key source = {IN(&twin->scene, twin->keys[0])};
    const struct catena_key target = {IN(&twin->scene, twin->keys[1])};
    const struct catena_rename_options options = {.struct_size = sizeof options,
                                                  .target = ONCE(twin)};
    return catena_rename(twin->scene.client, &source, &target, &options, NULL, NULL);
}

static enum catena_status twin_commit(struct twin *twin)
{
    const struct catena_transaction_options once = {.struct_size = sizeof once,
                                                    .token_low = twin->token};
    struct catena_transaction *transaction = begin(&twin->scene);
    for (unsigned i = 1; i < TWIN_KEYS; i++)
        OK(catena_transaction_put(transaction, IN(&twin->scene, twin->keys[i]), "x", 1,
                                  OPTIONS(.condition = CATENA_IF_ABSENT)));
    enum catena_status status = catena_transaction_commit(transaction, &once);
    catena_transaction_free(transaction);
    return status;
}

/* A rename copies small, large and multipart objects in different ways. */
static void put_source(struct scene *scene, const char *key, unsigned round)
{
    const struct catena_part_choice choice = {.number = 1};
    struct catena_upload_id upload;
    struct catena_put_stream *stream;
    if (round % 3 != 0) {
        OK(catena_put(AT(scene, key), large_value(), round % 3 == 1 ? 1 : LARGE, NULL, NULL));
        return;
    }
    OK(catena_multipart_create(AT(scene, key), NULL, &upload));
    OK(catena_multipart_part_open(AT(scene, key), upload, choice.number, NULL, &stream));
    OK(catena_put_stream_write(stream, large_value(), 70000));
    OK(catena_put_stream_commit(stream, NULL));
    OK(catena_multipart_complete(AT(scene, key), upload, &choice, 1, NULL, NULL));
}

static void *run_twin(void *argument)
{
    struct twin *twin = argument;
    twin->status = twin->call(twin);
    return NULL;
}

static void twins_under_one_idempotency_key_both_succeed(struct scene *scene)
{
    static enum catena_status (*const calls[])(struct twin *) = {twin_put, twin_append, twin_rename,
                                                                 twin_commit, twin_commit};
    const struct catena_options options = {.struct_size = sizeof options,
                                           .masters = scene->cluster->masters};
    struct scene other = *scene;
    (void)large_value(); /* before two threads use it */
    OK(catena_open(&options, &other.client));
    for (unsigned round = 1; round <= TWIN_ROUNDS; round++) {
        struct twin first = {
            .scene = *scene, .call = calls[round % (sizeof calls / sizeof *calls)], .token = round};
        for (unsigned i = 0; i < TWIN_KEYS; i++)
            (void)snprintf(first.keys[i], KEY_SIZE, "%u/%u", round, i);
        if (first.call == twin_rename)
            put_source(scene, first.keys[0], round);
        struct twin second = first;
        pthread_t thread;
        second.scene = other;
        CHECK(pthread_create(&thread, NULL, run_twin, &second) == 0);
        OK(first.call(&first));
        CHECK(pthread_join(thread, NULL) == 0);
        OK(second.status);
    }
    catena_close(other.client);
}

const struct test_case transaction_race_cases[] = {
    CASE(transaction_of_a_killed_client_frees_its_keys_in_two_seconds),
    CASE(transaction_whose_commit_is_lost_cannot_be_committed_again),
    CASE(transactions_in_flight_on_one_condition_have_one_winner),
    CASE_WITH_FAILURES(transactions_of_a_bank_all_finish_and_run_exactly_once),
    CASE(transact_prevents_write_skew_and_recognizes_a_repetition),
    CASE(twins_under_one_idempotency_key_both_succeed),
    {0},
};
