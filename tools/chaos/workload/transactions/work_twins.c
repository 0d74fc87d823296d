/* Twins (R86). At the same moment all clients commit the same transaction under the same
 * idempotency key. It creates keys that nothing else writes, so only a twin can fail its
 * conditions, and then it has to succeed as a repeat. */
#include <string.h>

#include "base/features.h"
#include "base/system/clock.h"
#include "tools/chaos/workload/load.h"

enum { BEAT_US = 400000, KEYS = 6, NAME_BYTES = 32 };

static const char bucket[] = "chaos-twins";

static enum catena_status create_all(struct catena_client *client,
                                     const struct catena_key keys[KEYS],
                                     const struct catena_transaction_options *options)
{
    struct catena_transaction *transaction = NULL;
    struct catena_op_options if_absent = CATENA_OP_OPTIONS_INIT;
    if_absent.condition = CATENA_IF_ABSENT;
    enum catena_status status = catena_transaction_begin(client, &transaction);
    if (status != CATENA_OK) {
        return status;
    }
    for (uint32_t i = 0; i < KEYS; i++) {
        (void)catena_transaction_put(transaction, bucket, keys[i].key, keys[i].key_length, "x", 1,
                                     &if_absent);
    }
    status = catena_transaction_commit(transaction, options);
    catena_transaction_free(transaction);
    return status;
}

static void step(struct worker *worker)
{
    struct catena_client *client = worker->load->client;
    struct catena_transaction_options options = CATENA_TRANSACTION_OPTIONS_INIT;
    char names[KEYS][NAME_BYTES];
    struct catena_key keys[KEYS];
    options.token_low = crew_beat(&worker->load->crew, worker->number, BEAT_US);
    for (uint32_t i = 0; i < KEYS; i++) {
        (void)text_format(names[i], sizeof names[i], "%llu/%u",
                          (unsigned long long)options.token_low, i);
        keys[i] = (struct catena_key){bucket, names[i], strlen(names[i])};
    }
    uint64_t call_us = clock_monotonic_us();
    enum catena_status status = create_all(client, keys, &options);
    worker_note_call(worker, call_us, status);

    /* A jump of the head's clock or a chain restart may have made the home forget the commit. */
    bool is_misreported = false;
    if (status == CATENA_CONDITION_FAILED) {
        (void)catena_transaction_has_committed(client, &keys[0], &options, &is_misreported);
    }
    (void)worker_expect(worker, PROMISE_TWINS, worker->workload->name, !is_misreported,
                        "the transaction that created %s was told that its condition failed",
                        names[0]);

    crew_rest(&worker->load->crew, BEAT_US / 2); /* for the twin to meet the keys */
    for (uint32_t i = 0; i < KEYS && status == CATENA_OK; i++) {
        status = catena_delete(client, bucket, keys[i].key, keys[i].key_length, NULL, NULL);
    }
}

const struct workload work_twins = {
    .name = "txn.twins",
    .what = "all clients commit one transaction under one idempotency key: none is told it failed",
    .workers = 1,
    .level = FEATURES_TRANSACTIONS,
    .bucket = bucket,
    .step = step,
};
