#include "chainnode/core/transaction/recv_txn.h"

#include "base/features.h"
#include "chainnode/core/objects/session.h"
#include "chainnode/core/objects/token.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/transaction/check_part.h"
#include "chainnode/core/transaction/notice.h"
#include "chainnode/core/transaction/resolve.h"
#include "chainnode/core/transaction/structs.h"
#include "chainnode/core/transaction/weigh.h"
#include "chainnode/core/types/spaces.h"
#include "chainnode/core/write/admission.h"
#include "placement/placement.h"
#include "wire/transaction.h"

struct request {
    struct cn_core *core;
    struct cn_chain *chain;
    const struct wire_txn *txn;
    struct cn_admission admission; /* of the one entry that has the request's outcome */
    struct cn_txn_record record;   /* its arrays are in the arena */
};

static bool refuse(const struct request *request, enum err err, const char *text)
{
    cn_refuse(request->core, request->admission.conn, request->txn->request, err, NULL, text);
    return false;
}

/* ---- the form of the request ---- */

static bool has_key_twice(const struct wire_txn *txn)
{
    for (uint32_t i = 0; i < txn->parts_count; i++)
        for (uint32_t k = 0; k < i; k++)
            if (txn->parts[i].bucket == txn->parts[k].bucket &&
                slice_equal(txn->parts[i].key, txn->parts[k].key))
                return true;
    return false;
}

static bool fits_step(const struct wire_txn *txn)
{
    if (txn->step == WIRE_TXN_RESERVE)
        return txn->parts_count > 0;
    if (txn->session == 0 || txn->seq == 0 || txn->seq_floor > txn->seq ||
        txn->home.key.length == 0 || txn->home.key.length > BOUND_KEY_BYTES)
        return false;
    if (txn->step == WIRE_TXN_PREPARE)
        return txn->parts_count > 0 && txn->commit_seq != 0;
    if (txn->step == WIRE_TXN_COMMIT)
        return txn->parts_count > 0 && txn->parts[0].bucket == txn->home.bucket &&
               slice_equal(txn->parts[0].key, txn->home.key);
    return txn->step == WIRE_TXN_ABORT && txn->parts_count == 0;
}

static bool check_shape(const struct request *request)
{
    const struct wire_txn *txn = request->txn;
    if ((uint64_t)txn->parts_count + txn->others_count > BOUND_TRANSACTION_KEYS)
        return refuse(request, ERR_TOO_LARGE, "the transaction has too many keys: divide it");
    uint64_t payload_bytes = 0;
    uint64_t other_bytes = 0;
    for (uint32_t i = 0; i < txn->parts_count; i++) {
        payload_bytes += txn->parts[i].payload_bytes;
        other_bytes += txn->parts[i].key.length + txn->parts[i].meta.length;
    }
    if (!fits_step(txn) || payload_bytes != buf_slice(request->admission.message->payload).length)
        return refuse(request, ERR_INVALID, NULL);
    if (payload_bytes + other_bytes > WIRE_TXN_BYTES_MAX)
        return refuse(request, ERR_TOO_LARGE,
                      "the parts in one chain are too large for one request: stage their values");
    return !has_key_twice(txn) || refuse(request, ERR_INVALID, "the transaction names a key twice");
}

/* ---- admission ---- */

/* If the effects from `first` on have a refusal, it is about this part. */
static void name_part(const struct cn_core *core, uint32_t first, uint32_t index)
{
    for (uint32_t i = first; i < core->effects->count; i++)
        if (core->effects->items[i].message.type == WIRE_REFUSED)
            core->effects->items[i].message.u.refused.part = index + 1;
}

static bool knows_bucket(const struct request *request, uint64_t bucket)
{
    enum err err = cn_bucket_state(request->core, bucket, request->txn->map_version);
    if (err == ERR_NOT_READY)
        request->core->is_beat_wanted = true;
    return err == ERR_OK || err == ERR_BUCKET_DELETING || refuse(request, err, NULL);
}

/* The driver cannot check the rights to a bucket that it does not know, so nothing of such a
 * request may run or wait. */
static bool knows_buckets(const struct request *request)
{
    const struct wire_txn *txn = request->txn;
    uint32_t first = request->core->effects->count;
    for (uint32_t i = 0; i < txn->parts_count; i++) {
        if (!knows_bucket(request, txn->parts[i].bucket)) {
            name_part(request->core, first, i);
            return false;
        }
    }
    return txn->step == WIRE_TXN_RESERVE || knows_bucket(request, txn->home.bucket);
}

static bool has_room(struct request *request)
{
    struct cn_core *core = request->core;
    struct cn_chain *chain = request->chain;
    if (!cn_admit_room(core, chain, &request->admission, false))
        return false;

    if (chain->txns.state != CN_TXNS_COMPLETE)
        return refuse(request, chain->lost.is_lost ? ERR_CORRUPT : ERR_NOT_READY,
                      "records of this chain are corrupt on its head; see `catena admin damaged`");
    if (cn_txn_by_id(core, chain, request->txn->id) != NULL)
        return refuse(request, ERR_INVALID, "another request has used this transaction id");
    if (request->txn->step != WIRE_TXN_ABORT && chain->txns.open_count >= BOUND_CHAIN_TRANSACTIONS)
        return refuse(request, ERR_BUSY, "the chain has too many unfinished transactions");
    return true;
}

/* False: the request was refused. */
static bool find_chain(struct request *request)
{
    struct cn_core *core = request->core;
    const struct wire_txn *txn = request->txn;
    struct cn_admission *admission = &request->admission;
    if (!cn_admit_level(core, admission, FEATURES_TRANSACTIONS) || !check_shape(request))
        return false;
    admission->update.bucket = txn->parts_count > 0 ? txn->parts[0].bucket : txn->home.bucket;
    admission->update.key = txn->parts_count > 0 ? txn->parts[0].key : txn->home.key;
    request->chain = cn_admit_key(core, admission) ? cn_admit_chain(core, admission) : NULL;
    if (request->chain == NULL)
        return false;
    if (core->chain_count == 0)
        return refuse(request, ERR_NOT_READY, NULL);
    if (txn->step == WIRE_TXN_RESERVE) /* the queue takes every one that is valid */
        return knows_buckets(request) && refuse(request, ERR_BUSY, NULL);
    return true;
}

/* False: the request was answered or refused, or waits with its first copy. */
static bool is_new(struct request *request)
{
    if (PLANTED(R77_PREPARED_TWICE) && request->txn->step == WIRE_TXN_PREPARE &&
        cn_txn_by_id(request->core, request->chain, request->txn->id) == NULL)
        return true;
    return cn_session_is_new(request->core, request->chain, &request->admission);
}

/* ---- the outcome ---- */

static void list_participants(struct request *request)
{
    struct cn_core *core = request->core;
    struct cn_txn_record *record = &request->record;
    record->participants =
        cn_arena_alloc(core, request->txn->others_count * sizeof *record->participants);
    for (uint32_t i = 0; i < request->txn->others_count; i++) {
        const struct wire_txn_key *key = &request->txn->others[i];
        uint32_t chain = cn_txn_chain_of(core, key->bucket, key->key);
        uint32_t at = 0;
        while (at < record->participants_count && record->participants[at].chain != chain)
            at++;
        if (at == record->participants_count)
            record->participants[record->participants_count++] = (struct cn_participant){
                .chain = chain,
                .splits = pl_splits(cn_chains_founded(core), core->chain_count, chain)};
    }
}

static void begin_record(struct request *request)
{
    const struct wire_txn *txn = request->txn;
    bool is_home = txn->step != WIRE_TXN_PREPARE;
    request->record = (struct cn_txn_record){
        .name = {.id = txn->id,
                 .home_bucket = txn->home.bucket,
                 .home_key = txn->home.key,
                 .session = txn->session,
                 .commit_seq = is_home ? txn->seq : txn->commit_seq,
                 .session_owner = txn->session_owner},
        .is_commit = is_home,
        .begun_ms = txn->begun_ms,
        .stores_restarts = request->core->features >= FEATURES_TXN_RESTARTS,
        .parts = cn_arena_alloc(request->core, txn->parts_count * sizeof *request->record.parts),
    };
    if (is_home) {
        request->record.token = txn->token;
        if (!id128_is_none(txn->token) && request->core->features >= FEATURES_REQUEST_DIGESTS)
            request->record.digest = txn->digest;
        list_participants(request);
    }
    cn_txn_note_restarts(request->core, &request->record);
}

/* The token of a committed transaction is in its record until that is resolved. */
static bool has_token_committed(const struct request *request, struct origin *ret_answer)
{
    struct cn_core *core = request->core;
    const struct cn_txn_record *record = &request->record;
    if (id128_is_none(record->token))
        return false;
    const struct cn_txn *holder =
        cn_txn_holding(core, request->chain,
                       cn_intent_hash(core, record->name.home_bucket, record->name.home_key));
    const struct cn_update update = cn_txn_token_update(request->chain, record);
    if (holder == NULL || !id128_equal(holder->record.token, record->token))
        return cn_token_is_known(core, request->chain, &update, ret_answer);
    *ret_answer = wire_txn_of_digest(holder->record.digest);
    return true;
}

static bool was_restarted(const struct cn_core *core, const struct wire_txn_key *key)
{
    const struct cn_chain *chain = cn_chain_get(core, cn_txn_chain_of(core, key->bucket, key->key));
    return chain != NULL && cn_is_restarted_since(chain, (struct origin){.epoch = key->epoch}) &&
           !PLANTED(R83_RESTART_IGNORED);
}

/* The outcome as far as it does not depend on the parts. R83: a restart of the home may have lost
 * an earlier outcome of this very request, and that of a participant its intents. */
static enum err outcome_of_attempt(struct request *request)
{
    const struct wire_txn *txn = request->txn;
    if (has_token_committed(request, &request->admission.update.answer.version))
        return ERR_EXISTS;
    if (txn->step != WIRE_TXN_PREPARE && was_restarted(request->core, &txn->home))
        return ERR_OUTCOME_UNKNOWN;
    for (uint32_t i = 0; i < txn->others_count; i++)
        if (was_restarted(request->core, &txn->others[i]))
            return ERR_CANCELLED;
    for (uint32_t i = 0; i < txn->parts_count; i++)
        if (!cn_has_key(request->core, request->chain, txn->parts[i].bucket, txn->parts[i].key))
            return ERR_CANCELLED;
    return txn->step == WIRE_TXN_ABORT || cn_weigh_is_unprepared(request->core) ? ERR_CANCELLED
                                                                                : ERR_OK;
}

/* False: there is no outcome, as for cn_txn_check_part. */
static bool decide(struct request *request)
{
    struct cn_admission *admission = &request->admission;
    uint32_t first = request->core->effects->count;
    size_t offset = 0;
    admission->update.outcome = outcome_of_attempt(request);
    for (uint32_t i = 0; i < request->txn->parts_count && admission->update.outcome == ERR_OK;
         i++) {
        const struct wire_txn_part *part = &request->txn->parts[i];
        struct buf *payload = part->payload_bytes == 0 ? NULL
                                                       : buf_view(admission->message->payload,
                                                                  offset, part->payload_bytes);
        offset += part->payload_bytes;
        bool is_decided =
            cn_txn_check_part(request->core, admission, part, payload, &request->record);
        buf_unref(payload);
        if (!is_decided) {
            name_part(request->core, first, i);
            return false;
        }
    }
    if (request->core->is_dead)
        return false;
    return request->txn->step != WIRE_TXN_COMMIT || admission->update.outcome != ERR_OK ||
           cn_weigh_admits(request->core, request->chain, admission, &request->record);
}

/* ---- ordering it ---- */

/* Once `note` is committed the COMMIT can never run, so the participants can let go (R80). */
static void order_abort(const struct request *request, struct cn_admission *note)
{
    const struct cn_txn_record *record = &request->record;
    cn_admit(request->core, request->chain, note);
    for (uint32_t i = 0; i < record->participants_count; i++)
        cn_notice_add(request->core, request->chain, request->chain->applied.lsn,
                      WIRE_RESOLVE_ABORTED, &record->name, record->participants[i].chain);
}

static void order_failure(struct request *request)
{
    order_abort(request, &request->admission);
    if (request->txn->step == WIRE_TXN_COMMIT || request->record.participants_count > 0)
        CN_TXN_WORK(request->core)->counts.aborted++;
}

/* For a request that did not run. If one participant's question has spent its number, the home
 * learns only now who the others are. They get the answer that they would get if they asked. */
static void release_participants(struct request *request)
{
    struct cn_core *core = request->core;
    const struct wire_txn *txn = request->txn;
    if (request->record.participants_count == 0 || !cn_txn_may_order(core, request->chain) ||
        cn_bucket(core, txn->home.bucket) == NULL ||
        cn_txn_by_id(core, request->chain, txn->id) != NULL)
        return;
    struct cn_admission note = {.update.kind = WIRE_ENTRY_NOTE};
    bool is_spent = cn_session_spend(core, request->chain, txn->session, txn->seq,
                                     txn->session_owner, &note.update) &&
                    note.update.session == 0;
    if (is_spent)
        order_abort(request, &note);
}

/* The client waits for the write of the home key, whose reply has the new version. A duplicate gets
 * the outcome of the commit record, which has none. */
static void order_commit(struct request *request)
{
    struct cn_core *core = request->core;
    struct cn_chain *chain = request->chain;
    const struct wire_txn_key *home = &request->txn->home;
    uint64_t conn = request->admission.conn;
    request->admission.conn = 0;
    request->admission.update.answer.kind = CN_ANSWER_COMMIT;
    struct cn_txn *txn = cn_txn_store(core, chain, &request->admission, &request->record);
    if (txn == NULL)
        return;
    struct cn_entry *entry = cn_txn_resolve(core, txn)
                                 ? cn_index_key(core, chain, home->bucket, home->key, UINT64_MAX)
                                 : NULL;
    if (entry == NULL || entry->update.origin.lsn < txn->origin.lsn)
        entry = cn_entry_at(chain, txn->origin.lsn);
    cn_entry_add_waiter(entry, conn, request->txn->request);
    CN_TXN_WORK(core)->counts.committed++;
}

void cn_recv_txn(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_txn *txn = &event->message->u.txn;
    if (txn->step == WIRE_TXN_UNRESERVE) { /* the queue has ended the reservation */
        cn_reply(core, event->conn, WIRE_UPDATED)->u.updated = (struct wire_updated){
            .request = txn->request, .chain = txn->chain, .epoch = txn->epoch};
        return;
    }
    struct request request = {
        .core = core,
        .txn = txn,
        .admission = {.conn = event->conn,
                      .request = txn->request,
                      .epoch = txn->epoch,
                      .map_version = txn->map_version,
                      .session_owner = txn->session_owner,
                      .message = event->message,
                      .update = {.kind = WIRE_ENTRY_NOTE,
                                 .chain = txn->chain,
                                 .session = txn->session,
                                 .seq = txn->seq,
                                 .seq_floor = txn->seq_floor}},
    };
    if (!find_chain(&request))
        return;
    begin_record(&request);
    if (!is_new(&request)) {
        release_participants(&request);
        return;
    }
    if (!knows_buckets(&request) || !has_room(&request) || !decide(&request))
        return;
    if (request.admission.update.outcome != ERR_OK)
        order_failure(&request);
    else if (txn->step == WIRE_TXN_COMMIT)
        order_commit(&request);
    else
        (void)cn_txn_store(core, request.chain, &request.admission, &request.record);
    cn_session_evict(core, request.chain, txn->session);
}
