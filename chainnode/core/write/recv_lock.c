#include "chainnode/core/write/recv_lock.h"

#include "base/features.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/session.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/claim_lease.h"
#include "chainnode/core/write/fence.h"
#include "chainnode/core/write/recv_delete.h"
#include "chainnode/core/write/structs.h"

enum { EXPIRED_AT_ONCE = 256 };

/* The newest accepted state of one lock, while it is changed. */
struct lock {
    struct cn_core *core;
    struct cn_chain *chain;
    uint64_t bucket;
    struct slice key;
    struct cn_object_state row; /* notes point into it */
    uint32_t count;
    struct wire_claim claims[BOUND_LOCK_CLAIMS];
};

static struct cn_claim_lease *lease_of(struct lock *lock, const struct wire_claim *claim)
{
    return cn_claim_lease_of(lock->core, lock->chain, lock->bucket, lock->key, claim);
}

/* Release lock->row in any case. */
static enum err lock_read(struct lock *lock, struct cn_core *core, struct cn_chain *chain,
                          uint64_t bucket, struct slice key)
{
    lock->core = core;
    lock->chain = chain;
    lock->bucket = bucket;
    lock->key = key;
    lock->count = 0;
    enum err err = cn_object_state(core, chain, cn_in_space(CN_SPACE_LOCKS, bucket), key,
                                   UINT64_MAX, &lock->row);
    struct slice rest = buf_slice(lock->row.payload);
    while (lock->count < BOUND_LOCK_CLAIMS && wire_claim_next(&rest, &lock->claims[lock->count]))
        (void)lease_of(lock, &lock->claims[lock->count++]);
    return rest.length > 0 ? ERR_CORRUPT : err;
}

static struct wire_claim *claim_of(struct lock *lock, struct id128 owner)
{
    for (uint32_t i = 0; i < lock->count; i++)
        if (id128_equal(lock->claims[i].owner, owner))
            return &lock->claims[i];
    return NULL;
}

static bool holds(const struct wire_claim *claim)
{
    return !origin_is_none(claim->token);
}

/* Epochs order the tokens of one chain only, and the lock of a bucket that is created again may lie
 * in another. Map versions grow across chains, and a head's map is newer than any under which a
 * former head, or the former bucket, gave a token (R37). */
static struct origin next_token(const struct cn_core *core, const struct cn_chain *chain)
{
    bool is_of_map = core->features >= FEATURES_MAP_TOKENS && core->map_version > chain->epoch;
    return (struct origin){.epoch = is_of_map ? core->map_version : chain->epoch,
                           .lsn = chain->applied.lsn + 1};
}

/* The first claim holds, or all shared ones in front. The next entry has to be the one that says
 * so: its position is in their token. */
static void grant(struct lock *lock)
{
    struct origin token = next_token(lock->core, lock->chain);
    for (uint32_t i = 0; i < lock->count; i++) {
        struct wire_claim *claim = &lock->claims[i];
        bool may_hold = i == 0 || (claim->flags & lock->claims[0].flags & WIRE_CLAIM_SHARED) != 0;
        if (!may_hold && !PLANTED(R57_QUEUE_JUMPED))
            return;
        if (may_hold && !holds(claim))
            claim->token = token;
    }
}

/* Like every answer that gives a right, it is ordered: a deposed head gives none (R10). */
static void wake(struct lock *lock, const struct wire_claim *claim)
{
    struct cn_claim_lease *lease = lease_of(lock, claim);
    if (lease->conn == 0)
        return;
    struct cn_admission answer = {
        .conn = lease->conn,
        .request = lease->request,
        .update = {.kind = WIRE_ENTRY_NOTE,
                   .answer = {.kind = CN_ANSWER_LOCK_TOKEN, .lock_token = claim->token}},
    };
    lease->conn = 0;
    cn_claim_lease_renew(lock->core, lock->chain, lease);
    cn_admit(lock->core, lock->chain, &answer);
}

static void lock_write(struct lock *lock, struct cn_admission *admission)
{
    uint8_t *value = cn_arena_alloc(lock->core, (size_t)lock->count * WIRE_CLAIM_BYTES_MAX);
    size_t used = 0;
    for (uint32_t i = 0; i < lock->count; i++)
        used += wire_claim_encode(&lock->claims[i], value + used);
    cn_admit_row(lock->core, lock->chain, admission, CN_SPACE_LOCKS, slice_of(value, used));
    for (uint32_t i = 0; i < lock->count && holds(&lock->claims[i]); i++)
        wake(lock, &lock->claims[i]);
}

static void answer(struct lock *lock, struct cn_admission *admission, enum err outcome)
{
    admission->update.outcome = outcome;
    cn_admit(lock->core, lock->chain, admission);
}

static bool owns_object(const struct wire_claim *claim)
{
    return holds(claim) && (claim->flags & WIRE_CLAIM_EPHEMERAL) != 0;
}

/* Its object cannot be deleted while a snapshot is being taken (R87). */
static bool may_end(const struct lock *lock, const struct wire_claim *claim)
{
    return !owns_object(claim) || !cn_bucket_is_held(lock->core, lock->bucket) ||
           PLANTED(R87_EPHEMERAL_ENDS);
}

/* The object goes first. The other way round, a head that died in between would leave it for good.
 */
static void end_claim(struct lock *lock, struct wire_claim *claim, struct cn_admission *admission)
{
    struct cn_claim_lease *lease = lease_of(lock, claim);
    if (owns_object(claim))
        cn_delete_own(lock->core, lock->chain, lock->bucket, lock->key);
    lock->count--;
    memmove(claim, claim + 1, (size_t)(lock->claims + lock->count - claim) * sizeof *claim);
    grant(lock);
    lock_write(lock, admission);
    cn_claim_lease_end(lock->core, lock->chain, lease); /* last: lock->key may be its own */
}

static void add_claim(struct lock *lock, const struct wire_lock *request,
                      struct cn_admission *admission)
{
    bool does_wait = (request->flags & WIRE_CLAIM_WAITS) != 0;
    if (lock->count == BOUND_LOCK_CLAIMS) {
        answer(lock, admission, does_wait ? ERR_TOO_LARGE : ERR_HELD);
        return;
    }
    struct wire_claim *claim = &lock->claims[lock->count++];
    *claim = (struct wire_claim){.owner = request->owner,
                                 .ttl_ms = request->ttl_ms,
                                 .flags = request->flags,
                                 .note = request->note};
    grant(lock);
    if (!holds(claim) && !does_wait) {
        answer(lock, admission, ERR_HELD);
        return;
    }
    cn_claim_lease_renew(lock->core, lock->chain, lease_of(lock, claim));
    admission->update.answer.lock_token = claim->token;
    lock_write(lock, admission);
}

static void renew_claim(struct lock *lock, const struct wire_claim *claim,
                        const struct wire_lock *request, struct cn_admission *admission)
{
    struct cn_claim_lease *lease = lease_of(lock, claim);
    cn_claim_lease_renew(lock->core, lock->chain, lease);
    if (holds(claim) || request->step != WIRE_LOCK_RENEW || request->wait_ms == 0) {
        admission->update.answer.lock_token = claim->token;
        answer(lock, admission, ERR_OK);
        return;
    }
    uint64_t wait_ms = request->wait_ms < BOUND_POLL_MS ? request->wait_ms : BOUND_POLL_MS;
    if (wait_ms > claim->ttl_ms / 2)
        wait_ms = claim->ttl_ms / 2;
    lease->conn = admission->conn;
    lease->request = admission->request;
    cn_claim_lease_set(lock->chain, lease, lock->core->now_us + wait_ms * 1000);
}

static void order(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                  const struct wire_lock *request)
{
    struct lock lock;
    enum err err = lock_read(&lock, core, chain, request->bucket, request->key);
    struct wire_claim *claim = claim_of(&lock, request->owner);
    if (err != ERR_OK)
        cn_disk_failed(core, err);
    else if (claim == NULL && request->step == WIRE_LOCK_CLAIM)
        add_claim(&lock, request, admission);
    else if (claim == NULL)
        answer(&lock, admission, ERR_FENCED);
    else if (request->step == WIRE_LOCK_RELEASE && !may_end(&lock, claim))
        cn_admit_refuse(core, admission, ERR_BUSY, NULL);
    else if (request->step == WIRE_LOCK_RELEASE)
        end_claim(&lock, claim, admission);
    else
        renew_claim(&lock, claim, request, admission);
    cn_object_state_release(&lock.row);
}

static bool is_for_all_chains(const struct wire_lock *request)
{
    return request->step == WIRE_LOCK_FENCE || request->step == WIRE_LOCK_UNFENCE;
}

static bool is_well_formed(const struct wire_lock *request)
{
    const unsigned exclusive = WIRE_CLAIM_SHARED | WIRE_CLAIM_EPHEMERAL;
    if (request->step > WIRE_LOCK_UNFENCE || cn_space_of(request->bucket) != CN_SPACE_OBJECTS)
        return false;
    if (request->step == WIRE_LOCK_RENEW)
        return request->session == 0;
    if (request->session == 0 || request->seq == 0 || request->seq_floor > request->seq)
        return false;
    if (is_for_all_chains(request))
        return !origin_is_none(request->token);
    return request->step != WIRE_LOCK_CLAIM ||
           (request->ttl_ms >= BOUND_LOCK_TTL_MS_MIN && request->ttl_ms <= BOUND_LOCK_TTL_MS_MAX &&
            request->note.length <= BOUND_LOCK_NOTE_BYTES &&
            request->flags < 2 * WIRE_CLAIM_WAITS && (request->flags & exclusive) != exclusive);
}

/* NULL: it was refused. */
static struct cn_chain *admit_chain(struct cn_core *core, const struct cn_admission *admission,
                                    const struct wire_lock *request)
{
    if (!is_for_all_chains(request))
        return cn_admit_chain(core, admission);
    struct cn_admission anywhere = *admission;
    anywhere.update.bucket = cn_in_space(CN_SPACE_FENCES, request->bucket);
    struct cn_chain *chain = cn_admit_chain(core, &anywhere);
    if (chain == NULL || cn_is_split_so(core, chain, request->chain_count))
        return chain;
    /* Its sender would leave the other half without a fence (R50). */
    cn_refuse(core, admission->conn, admission->request, ERR_WRONG_EPOCH, chain, NULL);
    return NULL;
}

void cn_recv_lock(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_lock *request = &event->message->u.lock;
    struct cn_admission admission = {
        .conn = event->conn,
        .request = request->request,
        .epoch = request->epoch,
        .map_version = request->map_version,
        .session_owner = request->session_owner,
        .is_lock_request = true,
        .update = {.chain = request->chain,
                   .kind = WIRE_ENTRY_NOTE,
                   .answer.kind = CN_ANSWER_LOCK_TOKEN,
                   .session = request->session,
                   .seq = request->seq,
                   .seq_floor = request->seq_floor,
                   .bucket = request->bucket,
                   .key = request->key},
    };
    if (!cn_admit_key(core, &admission) || !cn_admit_level(core, &admission, FEATURES_LOCKS))
        return;
    if (!is_well_formed(request)) {
        cn_refuse(core, event->conn, request->request, ERR_INVALID, NULL, NULL);
        return;
    }
    struct cn_chain *chain = admit_chain(core, &admission, request);
    /* Locks need no space: who cleans up a full cluster may do it under one. */
    if (chain == NULL || (request->session != 0 && !cn_session_is_new(core, chain, &admission)) ||
        !cn_admit_room(core, chain, &admission, false))
        return;
    /* R37: the head may have told the masters already that the bucket has no locks. */
    if (request->step == WIRE_LOCK_CLAIM &&
        cn_bucket_state(core, request->bucket, request->map_version) == ERR_BUCKET_DELETING)
        cn_refuse(core, event->conn, request->request, ERR_BUCKET_DELETING, NULL, NULL);
    else if (request->step == WIRE_LOCK_CLAIM &&
             CN_WRITERS(core)->claims_count >= BOUND_NODE_CLAIMS)
        cn_refuse(core, event->conn, request->request, ERR_BUSY, NULL,
                  "too many locks are held or waited for in this node's chains");
    else if (is_for_all_chains(request))
        cn_fence_order(core, chain, &admission, request);
    else
        order(core, chain, &admission, request);
    cn_session_evict(core, chain, request->session);
}

enum err cn_lock_found(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                       struct slice key)
{
    if (!cn_has_key(core, chain, bucket, key))
        return ERR_OK; /* it is the other half's, and its row here is deleted (R50) */
    struct lock lock;
    enum err err = lock_read(&lock, core, chain, bucket, key);
    cn_object_state_release(&lock.row);
    return err;
}

static void expire(struct cn_core *core, struct cn_chain *chain, struct cn_claim_lease *lease)
{
    struct lock lock;
    enum err err = lock_read(&lock, core, chain, lease->bucket, lease->key);
    struct wire_claim *claim = claim_of(&lock, lease->owner);
    struct cn_admission admission = {.update = {.bucket = lease->bucket, .key = lease->key}};
    TRACE(&core->options.trace, "chain %u: the lease of claim %016llx%016llx has run out",
          chain->id, (unsigned long long)lease->owner.high, (unsigned long long)lease->owner.low);
    if (err != ERR_OK)
        cn_disk_failed(core, err);
    else if (claim == NULL)
        cn_claim_lease_end(core, chain, lease); /* the last copy has lost its row (R42) */
    else if (may_end(&lock, claim))
        end_claim(&lock, claim, &admission);
    cn_object_state_release(&lock.row);
}

/* R81: the claim may guard a prepared write, and its end may delete the key. */
static bool waits_for_intent(struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_claim_lease *lease)
{
    struct cn_txn *txn =
        cn_txn_holding(core, chain, cn_intent_hash(core, lease->bucket, lease->key));
    if (txn != NULL)
        cn_txn_hurry(core, txn);
    return txn != NULL || chain->txns.state == CN_TXNS_INCOMPLETE;
}

/* R144: the claim outlives its lease until the records that its end writes can be written. */
static bool is_barred(struct cn_core *core, struct cn_chain *chain,
                      const struct cn_claim_lease *lease)
{
    struct cn_admission object = {.update = {.bucket = lease->bucket, .key = lease->key}};
    struct cn_admission lock = object;
    lock.update.bucket = cn_in_space(CN_SPACE_LOCKS, lease->bucket);
    return cn_admit_is_barred(core, chain, &object) || cn_admit_is_barred(core, chain, &lock);
}

void cn_locks_expire(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_claim_lease *due[EXPIRED_AT_ONCE];
    size_t count = cn_claim_leases_due(core, chain, due, ARRAY_COUNT(due));
    for (size_t i = 0; i < count && !core->is_dead; i++) {
        /* One before it may have left it the lock, and a new lease. */
        if (due[i]->until_us > core->now_us)
            continue;
        if (due[i]->conn != 0 || is_barred(core, chain, due[i]))
            cn_claim_lease_renew(core, chain, due[i]);
        else if (cn_may_admit_own(chain) && !waits_for_intent(core, chain, due[i]))
            expire(core, chain, due[i]);
    }
}
