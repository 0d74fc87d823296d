#include "chainnode/core/transaction/queue.h"

#include "base/features.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/transaction/structs.h"
#include "chainnode/core/transaction/weigh.h"

enum {
    KEY_QUEUE_MAX = 1024,
    KEY_QUEUE_BYTES_MAX = 32 << 20,
    WAIT_US = BOUND_INTENT_WAIT_MS * 1000,
    RESERVATION_US = BOUND_RESERVATION_MS * 1000,
    READER_AGE_MS_MAX = 1000, /* so that a reader's claim to be old cannot starve a transaction */
    CLOCK_AHEAD_MS = 25,
};

/* What a request needs before it may run. */
struct needs {
    struct cn_chain *chain;
    uint64_t begun_ms;
    struct id128 id; /* none unless it is a TXN */
    bool wounds;     /* younger transactions in its way are aborted */
    /* No intent may hold the first `exclusive` hashes. The rest are fences, which it can share with
     * intents. For all of them, it lets older requests go first. */
    uint64_t *hashes;
    uint32_t exclusive;
    uint32_t count;
    uint32_t checks; /* the last of the exclusive hashes: keys that it does not write */
    bool is_overdue; /* it only writes, and has waited long enough to go first (R173) */
    size_t bytes;    /* of the request, roughly */
};

struct waiting {
    struct list_node node;
    uint64_t conn;
    struct wire_message message;
    struct needs needs;
    uint64_t since_us;            /* of its arrival, or of the grant */
    bool is_granted;              /* a reservation that was answered */
    bool has_quota_news;          /* it has waited for the masters before it came here (R51) */
    struct cn_weighing *weighing; /* of a COMMIT; mostly NULL */
    uint64_t hashes[];
};

static bool is_reservation(const struct wire_message *message)
{
    return message->type == WIRE_TXN && message->u.txn.step == WIRE_TXN_RESERVE;
}

/* ---- what a request needs; false: nothing, or its handler is certain to refuse it ---- */

static bool needs_one(const struct cn_core *core, uint32_t chain, uint64_t bucket, uint64_t hash,
                      struct needs *needs)
{
    needs->chain = cn_chain_get(core, chain);
    needs->hashes[0] = hash;
    needs->exclusive = needs->count = 1;
    return cn_bucket(core, bucket) != NULL;
}

static bool needs_key(const struct cn_core *core, uint32_t chain, uint64_t bucket, struct slice key,
                      struct needs *needs)
{
    return needs_one(core, chain, bucket, cn_intent_hash(core, bucket, key), needs) &&
           !PLANTED(R81_WRITE_PASSES);
}

static bool needs_of_lock(const struct cn_core *core, const struct wire_lock *lock,
                          struct needs *needs)
{
    needs->wounds = true;
    needs->begun_ms = 0; /* the lock's next holder does not wait for the former one */
    if (lock->step == WIRE_LOCK_RELEASE)
        return needs_key(core, lock->chain, lock->bucket, lock->key, needs);
    return (lock->step == WIRE_LOCK_FENCE || lock->step == WIRE_LOCK_UNFENCE) &&
           needs_one(core, lock->chain, lock->bucket,
                     cn_intent_hash_of_fence(core, lock->bucket, lock->key), needs);
}

static bool needs_of_txn(const struct cn_core *core, const struct wire_txn *txn,
                         struct needs *needs)
{
    bool is_reader = txn->step == WIRE_TXN_RESERVE;
    needs->chain = cn_chain_get(core, txn->chain);
    if (needs->chain == NULL || txn->epoch != needs->chain->epoch ||
        txn->step == WIRE_TXN_UNRESERVE || txn->parts_count == 0 ||
        txn->parts_count > BOUND_TRANSACTION_KEYS || core->features < FEATURES_TRANSACTIONS)
        return false;
    /* A duplicate must not wait for its own intents. */
    if (!is_reader && (cn_bucket(core, txn->home.bucket) == NULL ||
                       cn_txn_by_id(core, needs->chain, txn->id) != NULL))
        return false;
    bool is_too_old = is_reader && txn->begun_ms < core->wall_ms &&
                      core->wall_ms - txn->begun_ms > READER_AGE_MS_MAX;
    needs->begun_ms = is_too_old ? core->wall_ms - READER_AGE_MS_MAX : txn->begun_ms;
    needs->id = txn->id;
    needs->wounds = !PLANTED(R82_NOBODY_WOUNDED);
    needs->exclusive = needs->count = txn->parts_count;
    needs->bytes += (size_t)txn->others_count * BOUND_KEY_BYTES;
    for (uint32_t i = 0; i < txn->parts_count; i++) {
        const struct wire_txn_part *part = &txn->parts[i];
        if (cn_bucket(core, part->bucket) == NULL)
            return false;
        uint32_t at = part->action == WIRE_ACTION_CHECK ? needs->exclusive - ++needs->checks
                                                        : i - needs->checks;
        needs->hashes[at] = cn_intent_hash(core, part->bucket, part->key);
        if (part->lock.length > 0)
            needs->hashes[needs->count++] = cn_intent_hash_of_fence(core, part->bucket, part->lock);
        needs->bytes += sizeof *part + part->key.length + part->meta.length + part->lock.length;
    }
    return true;
}

static bool needs_of(const struct cn_core *core, const struct wire_message *message,
                     struct needs *needs)
{
    switch ((unsigned)message->type) {
    case WIRE_PUT:
        return needs_key(core, message->u.put.chain, message->u.put.bucket, message->u.put.key,
                         needs);
    case WIRE_DELETE:
        return needs_key(core, message->u.delete.chain, message->u.delete.bucket,
                         message->u.delete.key, needs);
    case WIRE_STAGE:
        return needs_one(core, message->u.stage.chain, message->u.stage.bucket,
                         cn_intent_hash_of_id(core, message->u.stage.upload), needs);
    case WIRE_ABORT:
        return needs_one(core, message->u.abort.chain, message->u.abort.bucket,
                         cn_intent_hash_of_id(core, message->u.abort.upload), needs);
    case WIRE_LOCK:
        return needs_of_lock(core, &message->u.lock, needs);
    case WIRE_TXN:
        return needs_of_txn(core, &message->u.txn, needs);
    default:
        return false;
    }
}

/* ---- whose turn it is ---- */

static bool is_older(const struct needs *needs, uint64_t begun_ms, struct id128 id)
{
    if (needs->begun_ms != begun_ms)
        return needs->begun_ms < begun_ms;
    return needs->id.high != id.high ? needs->id.high < id.high : needs->id.low < id.low;
}

static bool goes_before(const struct needs *needs, const struct waiting *other)
{
    return is_older(needs, other->needs.begun_ms, other->needs.id) && !PLANTED(R82_AGE_IGNORED);
}

static bool only_checks(const struct cn_core *core, const struct cn_txn *holder, uint64_t hash)
{
    for (uint32_t i = 0; i < holder->record.parts_count; i++) {
        const struct cn_txn_part *part = &holder->record.parts[i];
        if (part->action == WIRE_ACTION_CHECK &&
            cn_intent_hash(core, part->bucket, part->key) == hash)
            return true;
    }
    return false;
}

/* Also wounds the transactions in the way that are younger, or that delay it only by a check. */
static bool meets_intent(struct cn_core *core, const struct needs *needs)
{
    bool has_met = false;
    for (uint32_t i = 0; i < needs->exclusive; i++) {
        struct cn_txn *holder = cn_txn_holding(core, needs->chain, needs->hashes[i]);
        if (holder == NULL)
            continue;
        has_met = true;
        cn_txn_await(core, holder);
        if ((needs->wounds && is_older(needs, holder->record.begun_ms, holder->record.name.id)) ||
            (needs->is_overdue && only_checks(core, holder, needs->hashes[i])))
            cn_txn_hurry(core, holder);
    }
    return has_met;
}

static bool meets_older_request(const struct cn_core *core, const struct needs *needs)
{
    for (uint32_t i = 0; i < needs->count; i++) {
        const struct waiting *other = map_get(&CN_TXN_WORK(core)->wanted, needs->hashes[i]);
        if (other != NULL && &other->needs != needs && other->needs.chain == needs->chain &&
            !goes_before(needs, other))
            return true;
    }
    return false;
}

/* R173. A plain write holds nothing afterwards, so it may pass a transaction's writes too. */
static bool meets_overdue_write(const struct cn_core *core, const struct needs *needs)
{
    if (CN_TXN_WORK(core)->overdue.count == 0 || id128_is_none(needs->id))
        return false;
    for (uint32_t i = 0; i < needs->exclusive; i++) {
        const struct waiting *other = map_get(&CN_TXN_WORK(core)->overdue, needs->hashes[i]);
        if (other != NULL && other->needs.chain == needs->chain &&
            (i >= needs->exclusive - needs->checks || id128_is_none(other->needs.id)))
            return true;
    }
    return false;
}

static void want(struct cn_core *core, struct waiting *waiting)
{
    for (uint32_t i = 0; i < waiting->needs.exclusive; i++) {
        const struct waiting *other = map_get(&CN_TXN_WORK(core)->wanted, waiting->hashes[i]);
        if (other == NULL || goes_before(&waiting->needs, other))
            (void)map_put(&CN_TXN_WORK(core)->wanted, waiting->hashes[i], waiting);
        if (waiting->needs.is_overdue &&
            map_get(&CN_TXN_WORK(core)->overdue, waiting->hashes[i]) == NULL)
            (void)map_put(&CN_TXN_WORK(core)->overdue, waiting->hashes[i], waiting);
    }
}

/* ---- the queue ---- */

/* Requests with checks get half of the queue, because those who may only read can send them. */
static bool has_room(const struct cn_txn_work *txns, const struct needs *needs)
{
    unsigned divisor = needs->checks > 0 ? 2 : 1;
    return txns->queue_count < KEY_QUEUE_MAX / divisor &&
           txns->queue_bytes + needs->bytes <= KEY_QUEUE_BYTES_MAX / divisor;
}

/* Takes the weighing over. */
static void enqueue(struct cn_core *core, const struct cn_event *event, const struct needs *needs,
                    struct cn_weighing *weighing)
{
    struct cn_txn_work *txns = CN_TXN_WORK(core);
    size_t hashes_bytes = needs->count * sizeof *needs->hashes;
    struct waiting *waiting = mem_calloc(1, sizeof *waiting + hashes_bytes);
    waiting->conn = event->conn;
    wire_message_copy(event->message, &waiting->message);
    waiting->needs = *needs;
    waiting->needs.hashes = memcpy(waiting->hashes, needs->hashes, hashes_bytes);
    waiting->since_us = core->now_us;
    waiting->has_quota_news = CN_QUOTAS(core)->is_answer_due;
    waiting->weighing = weighing;
    struct list_node *next = &txns->queue;
    while (next->previous != &txns->queue &&
           goes_before(needs, CONTAINER_OF(next->previous, struct waiting, node)))
        next = next->previous;
    list_insert_before(next, &waiting->node);
    want(core, waiting);
    txns->queue_count++;
    txns->queue_bytes += needs->bytes;
    core->txns.is_active = true;
}

/* The next FLUSH gives its hashes to the requests behind it. */
static void dequeue(struct cn_core *core, struct waiting *waiting)
{
    for (uint32_t i = 0; i < waiting->needs.exclusive; i++) {
        if (map_get(&CN_TXN_WORK(core)->wanted, waiting->hashes[i]) == waiting)
            (void)map_remove(&CN_TXN_WORK(core)->wanted, waiting->hashes[i]);
        if (map_get(&CN_TXN_WORK(core)->overdue, waiting->hashes[i]) == waiting)
            (void)map_remove(&CN_TXN_WORK(core)->overdue, waiting->hashes[i]);
    }
    mem_free(waiting->weighing);
    list_remove(&waiting->node);
    CN_TXN_WORK(core)->queue_count--;
    CN_TXN_WORK(core)->queue_bytes -= waiting->needs.bytes;
    wire_message_release(&waiting->message);
    mem_free(waiting);
}

static void refuse(struct cn_core *core, uint64_t conn, const struct wire_message *message)
{
    cn_refuse(core, conn, wire_message_request(message), ERR_BUSY, NULL, CN_INTENT_TEXT);
}

static void end_reservation(struct cn_core *core, const struct wire_txn *txn)
{
    LIST_FOREACH_SAFE (node, &CN_TXN_WORK(core)->queue) {
        struct waiting *waiting = CONTAINER_OF(node, struct waiting, node);
        if (!is_reservation(&waiting->message) || !id128_equal(waiting->needs.id, txn->id) ||
            waiting->needs.chain->id != txn->chain)
            continue;
        if (!waiting->is_granted)
            refuse(core, waiting->conn, &waiting->message);
        dequeue(core, waiting);
    }
}

/* R172: with an age from the future it would lose every conflict. The client takes this time. */
static bool refuse_if_ahead(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_txn *txn = &event->message->u.txn;
    if (!txn->takes_time || txn->begun_ms <= core->wall_ms + CLOCK_AHEAD_MS)
        return false;
    cn_reply(core, event->conn, WIRE_REFUSED)->u.refused =
        (struct wire_refused){.request = txn->request,
                              .err = ERR_NOT_READY,
                              .text = slice_of_text("the client's clock is ahead of the node's"),
                              .wall_ms = core->wall_ms};
    return true;
}

bool cn_queue_takes(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_message *message = event->message;
    if (CN_TXN_WORK(core)->is_resuming)
        return false;
    if (message->type == WIRE_TXN)
        end_reservation(core, &message->u.txn);
    uint64_t hashes[2 * BOUND_TRANSACTION_KEYS];
    struct needs needs = {
        .begun_ms = core->wall_ms, .hashes = hashes, .bytes = buf_slice(message->payload).length};
    if (!needs_of(core, message, &needs) || needs.chain == NULL || !cn_is_head(needs.chain))
        return false;
    bool is_txn = message->type == WIRE_TXN;
    if (is_txn && refuse_if_ahead(core, event))
        return true;
    struct cn_weighing *weighing = is_txn ? cn_weighing_new(core, &message->u.txn) : NULL;
    bool is_blocked = meets_intent(core, &needs) || meets_overdue_write(core, &needs);
    bool must_wait = is_blocked || is_reservation(message) || weighing != NULL;
    bool has_conflict = is_blocked || meets_older_request(core, &needs);
    if (!must_wait && !has_conflict)
        return false;
    if (has_room(CN_TXN_WORK(core), &needs)) {
        enqueue(core, event, &needs, weighing);
        CN_TXN_WORK(core)->counts.waits += has_conflict && !is_reservation(message) ? 1 : 0;
        return true;
    }
    mem_free(weighing);
    if (must_wait)
        refuse(core, event->conn, message);
    return must_wait;
}

static void run(struct cn_core *core, const struct waiting *waiting, cn_client_receiver *receive)
{
    const struct cn_event event = {.kind = CN_EVENT_RECEIVE_CLIENT,
                                   .now_us = core->now_us,
                                   .conn = waiting->conn,
                                   .message = &waiting->message};
    CN_TXN_WORK(core)->is_resuming = true;
    CN_TXN_WORK(core)->weighing = waiting->weighing;
    CN_QUOTAS(core)->is_answer_due = waiting->has_quota_news;
    receive(core, &event);
    CN_QUOTAS(core)->is_answer_due = false;
    CN_TXN_WORK(core)->weighing = NULL;
    CN_TXN_WORK(core)->is_resuming = false;
}

static bool must_stay(struct cn_core *core, struct waiting *waiting, uint64_t waited_us)
{
    struct needs *needs = &waiting->needs;
    bool is_late = waited_us >= RESERVATION_US;
    needs->is_overdue = is_late && needs->checks == 0 && !is_reservation(&waiting->message) &&
                        !PLANTED(R173_CHECKS_GO_FIRST);
    bool is_weighed =
        waiting->weighing == NULL ||
        cn_weighing_advance(core, needs->chain, &waiting->message.u.txn, waiting->weighing);
    return meets_intent(core, needs) || !is_weighed || meets_overdue_write(core, needs) ||
           (!is_late && meets_older_request(core, needs));
}

/* True: it stays in the queue. */
static bool resume(struct cn_core *core, struct waiting *waiting, cn_client_receiver *receive)
{
    const struct needs *needs = &waiting->needs;
    uint64_t waited_us = core->now_us - waiting->since_us;
    if (waiting->is_granted)
        return waited_us < RESERVATION_US && !PLANTED(R84_RESERVATION_IGNORED);
    bool is_head = cn_is_head(needs->chain);
    if (is_head && must_stay(core, waiting, waited_us)) {
        if (waited_us >= WAIT_US)
            refuse(core, waiting->conn, &waiting->message);
        return waited_us < WAIT_US;
    }
    if (!is_head || !is_reservation(&waiting->message)) {
        run(core, waiting, receive);
        return false;
    }
    const struct origin none = {0};
    cn_updated(core, needs->chain, waiting->conn, waiting->message.u.txn.request, ERR_OK, none,
               none);
    waiting->is_granted = true;
    waiting->since_us = core->now_us;
    return true;
}

void cn_queue_resume(struct cn_core *core, cn_client_receiver *receive)
{
    LIST_FOREACH_SAFE (node, &CN_TXN_WORK(core)->queue) {
        struct waiting *waiting = CONTAINER_OF(node, struct waiting, node);
        if (core->is_dead || resume(core, waiting, receive))
            want(core, waiting);
        else
            dequeue(core, waiting);
    }
}

void cn_queue_weighed(struct cn_core *core, const struct wire_resolve *answer)
{
    LIST_FOREACH (node, &CN_TXN_WORK(core)->queue) {
        struct waiting *waiting = CONTAINER_OF(node, struct waiting, node);
        const struct wire_txn *txn = &waiting->message.u.txn;
        if (waiting->weighing != NULL && id128_equal(txn->id, answer->id) &&
            txn->session == answer->session && txn->seq == answer->commit_seq &&
            txn->session_owner == answer->session_owner)
            cn_weighing_take(waiting->weighing, answer);
    }
}

void cn_queue_forget_conn(struct cn_core *core, uint64_t conn)
{
    LIST_FOREACH_SAFE (node, &CN_TXN_WORK(core)->queue) {
        struct waiting *waiting = CONTAINER_OF(node, struct waiting, node);
        if (waiting->conn == conn)
            dequeue(core, waiting);
    }
}

void cn_queue_free(struct cn_core *core)
{
    LIST_FOREACH_SAFE (node, &CN_TXN_WORK(core)->queue)
        dequeue(core, CONTAINER_OF(node, struct waiting, node));
    map_release(&CN_TXN_WORK(core)->wanted);
    map_release(&CN_TXN_WORK(core)->overdue);
}
