#include "chainnode/core/transaction/weigh.h"

#include "base/features.h"
#include "base/hash.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/transaction/notice.h"
#include "chainnode/core/transaction/structs.h"
#include "chainnode/core/write/quota.h"

enum { ASK_AGAIN_US = 100000 };

/* A key of a participant, in a bucket with a quota. */
struct weight {
    struct cn_addition addition;
    uint64_t key_hash;
    uint32_t chain;
    bool is_known;
};

struct cn_weighing {
    uint64_t due_us; /* of the next questions */
    bool is_unprepared;
    uint32_t unknown_count;
    uint32_t count;
    struct weight weights[];
};

struct cn_weighing *cn_weighing_new(const struct cn_core *core, const struct wire_txn *txn)
{
    if (txn->step != WIRE_TXN_COMMIT || core->features < FEATURES_WEIGHTS ||
        core->chain_count == 0 || txn->parts_count + txn->others_count > BOUND_TRANSACTION_KEYS ||
        PLANTED(R171_PARTS_WEIGHED_ALONE))
        return NULL;
    struct cn_weighing *weighing = NULL;
    for (uint32_t i = 0; i < txn->others_count; i++) {
        const struct wire_txn_key *key = &txn->others[i];
        if (!cn_quota_concerns(core, key->bucket))
            continue;
        if (weighing == NULL)
            weighing = mem_calloc(1, sizeof *weighing + txn->others_count * sizeof(struct weight));
        weighing->weights[weighing->count++] =
            (struct weight){.addition.bucket = key->bucket,
                            .key_hash = hash_bytes(key->key, key->bucket),
                            .chain = cn_txn_chain_of(core, key->bucket, key->key)};
        weighing->unknown_count++;
    }
    return weighing;
}

static bool is_first_unknown_of_chain(const struct cn_weighing *weighing, uint32_t index)
{
    const struct weight *weights = weighing->weights;
    for (uint32_t i = 0; i < index; i++)
        if (weights[i].chain == weights[index].chain && !weights[i].is_known)
            return false;
    return !weights[index].is_known;
}

bool cn_weighing_advance(struct cn_core *core, const struct cn_chain *home,
                         const struct wire_txn *txn, struct cn_weighing *weighing)
{
    if (weighing->unknown_count == 0 || weighing->is_unprepared)
        return true;
    if (core->now_us < weighing->due_us)
        return false;
    weighing->due_us = core->now_us + ASK_AGAIN_US;
    const struct cn_txn_name name = {.id = txn->id,
                                     .home_bucket = txn->home.bucket,
                                     .home_key = txn->home.key,
                                     .session = txn->session,
                                     .commit_seq = txn->seq,
                                     .session_owner = txn->session_owner};
    for (uint32_t i = 0; i < weighing->count; i++)
        if (is_first_unknown_of_chain(weighing, i))
            cn_notice_add(core, home, 0, WIRE_RESOLVE_WEIGH, &name, weighing->weights[i].chain);
    return false;
}

static const struct wire_txn_weight *find_key(const struct wire_resolve *answer, uint64_t key_hash)
{
    for (uint32_t i = 0; i < answer->weights_count; i++)
        if (answer->weights[i].key_hash == key_hash)
            return &answer->weights[i];
    return NULL;
}

void cn_weighing_take(struct cn_weighing *weighing, const struct wire_resolve *answer)
{
    for (uint32_t i = 0; i < weighing->count; i++) {
        struct weight *weight = &weighing->weights[i];
        if (weight->is_known || weight->chain != answer->from_chain)
            continue;
        const struct wire_txn_weight *found = find_key(answer, weight->key_hash);
        if (found == NULL) {
            weighing->is_unprepared = true;
            return;
        }
        weight->addition.adds = (struct cn_amount){(int64_t)found->objects, (int64_t)found->bytes};
        weight->is_known = true;
        weighing->unknown_count--;
    }
}

bool cn_weigh_is_unprepared(const struct cn_core *core)
{
    return CN_TXN_WORK(core)->weighing != NULL && CN_TXN_WORK(core)->weighing->is_unprepared;
}

bool cn_weigh_admits(struct cn_core *core, const struct cn_chain *home,
                     const struct cn_admission *admission, const struct cn_txn_record *record)
{
    const struct cn_weighing *weighing = CN_TXN_WORK(core)->weighing;
    struct cn_addition additions[BOUND_TRANSACTION_KEYS];
    uint32_t count = 0;
    for (uint32_t i = 0; i < record->parts_count; i++)
        additions[count++] = (struct cn_addition){record->parts[i].bucket, record->parts[i].adds};
    for (uint32_t i = 0; weighing != NULL && i < weighing->count; i++)
        additions[count++] = weighing->weights[i].addition;
    return cn_quota_admits_all(core, home, admission, additions, count);
}

void cn_weigh_answer(struct cn_core *core, const struct cn_chain *chain,
                     const struct cn_txn_name *name, const struct cn_txn *prepared, uint32_t home)
{
    struct wire_txn_weight weights[BOUND_TRANSACTION_KEYS];
    uint32_t count = 0;
    if (prepared == NULL && chain->txns.state != CN_TXNS_COMPLETE)
        return;
    for (; prepared != NULL && count < prepared->record.parts_count; count++) {
        const struct cn_txn_part *part = &prepared->record.parts[count];
        weights[count] = (struct wire_txn_weight){.key_hash = hash_bytes(part->key, part->bucket),
                                                  .objects = (uint64_t)part->adds.objects,
                                                  .bytes = (uint64_t)part->adds.bytes};
    }
    cn_notice_add_weights(core, chain, name, home, weights, count);
}
