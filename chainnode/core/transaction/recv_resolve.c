#include "chainnode/core/transaction/recv_resolve.h"

#include "chainnode/core/objects/session.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/transaction/notice.h"
#include "chainnode/core/transaction/queue.h"
#include "chainnode/core/transaction/resolve.h"
#include "chainnode/core/transaction/structs.h"
#include "chainnode/core/transaction/weigh.h"
#include "chainnode/core/write/admission.h"

static struct cn_txn_name name_of(const struct wire_resolve *message)
{
    return (struct cn_txn_name){.id = message->id,
                                .home_bucket = message->home_bucket,
                                .home_key = message->home_key,
                                .session = message->session,
                                .commit_seq = message->commit_seq,
                                .session_owner = message->session_owner};
}

/* Any client can choose any id, so an outcome counts only for the very COMMIT that a record names.
 */
static struct cn_txn *find(const struct cn_core *core, const struct cn_chain *chain,
                           const struct cn_txn_name *name, bool is_commit)
{
    struct cn_txn *txn = cn_txn_by_id(core, chain, name->id);
    if (txn == NULL || txn->record.is_commit != is_commit)
        return NULL;
    const struct cn_txn_name *own = &txn->record.name;
    bool is_same = own->session == name->session && own->commit_seq == name->commit_seq &&
                   own->session_owner == name->session_owner &&
                   own->home_bucket == name->home_bucket &&
                   slice_equal(own->home_key, name->home_key);
    return is_same || PLANTED(R80_ID_IS_ENOUGH) ? txn : NULL;
}

/* ---- at the home ---- */

static void answer(struct cn_core *core, struct cn_chain *chain, const struct cn_txn_name *name,
                   uint32_t asker)
{
    if (!cn_has_key(core, chain, name->home_bucket, name->home_key) &&
        !PLANTED(R83_OTHER_HALF_ANSWERS))
        return;
    const struct cn_txn *txn = find(core, chain, name, true);
    if (txn != NULL && txn->lsn <= chain->committed)
        cn_notice_add(core, chain, 0, WIRE_RESOLVE_COMMITTED, name, asker);
    if (txn != NULL || !cn_txn_may_order(core, chain))
        return;
    /* Even if the number is spent already, only a commit proves that this node is still the head.
     */
    struct cn_admission note = {.update = {.kind = WIRE_ENTRY_NOTE, .outcome = ERR_CANCELLED}};
    if (!PLANTED(R80_NUMBER_NOT_SPENT) &&
        !cn_session_spend(core, chain, name->session, name->commit_seq, name->session_owner,
                          &note.update))
        return;
    cn_admit(core, chain, &note);
    cn_notice_add(core, chain, PLANTED(R80_ANSWERED_AT_ONCE) ? 0 : chain->applied.lsn,
                  WIRE_RESOLVE_ABORTED, name, asker);
    cn_session_evict(core, chain, name->session);
    CN_TXN_WORK(core)->counts.aborted += note.update.session != 0 ? 1 : 0;
}

static struct cn_participant *participant_of(const struct cn_txn_record *record, uint32_t chain)
{
    for (uint32_t i = 0; i < record->participants_count; i++)
        if (record->participants[i].chain == chain)
            return &record->participants[i];
    return NULL;
}

static void add_participant(struct cn_txn *txn, uint64_t chain, uint32_t splits, uint64_t restart)
{
    struct cn_txn_record *record = &txn->record;
    if (chain >= BOUND_CHAINS || participant_of(record, (uint32_t)chain) != NULL)
        return;
    record->participants =
        mem_realloc(record->participants,
                    (record->participants_count + (size_t)1) * sizeof *record->participants);
    record->participants[record->participants_count++] =
        (struct cn_participant){.chain = (uint32_t)chain, .splits = splits, .restart = restart};
    txn->due_us = 0;
}

/* R83: a chain speaks only for the keys that it has now. Each split since has left a child with a
 * copy of the record, and that child has to report too. */
static void note_done(const struct cn_core *core, struct cn_txn *txn,
                      const struct wire_resolve *message)
{
    struct cn_participant *participant = participant_of(&txn->record, message->from_chain);
    if (participant == NULL || participant->is_done || txn->record.parts_count > 0)
        return;
    participant->is_done = true;
    const uint64_t restart = participant->restart; /* children inherit it (R62) */
    txn->is_told_restart = txn->is_told_restart || message->from_restart > restart;
    for (uint32_t splits = participant->splits;
         splits < message->from_splits && !PLANTED(R83_CHILD_FORGOTTEN); splits++)
        add_participant(txn, message->from_chain + ((uint64_t)cn_chains_founded(core) << splits),
                        splits + 1, restart);
}

/* ---- at a participant ---- */

static void take_outcome(struct cn_core *core, struct cn_chain *chain,
                         const struct cn_txn_name *name, enum cn_txn_outcome outcome,
                         const struct wire_resolve *message)
{
    struct cn_txn *txn = find(core, chain, name, false);
    if (txn != NULL && txn->outcome == CN_TXN_UNDECIDED) {
        txn->outcome = outcome;
        txn->is_told_restart = message->from_restart > txn->record.home_restart;
        txn->due_us = 0;
    }
    if (txn != NULL || outcome != CN_TXN_COMMITTED || !cn_txn_may_order(core, chain))
        return;
    /* It is resolved already, unless a newer head has prepared it. Then this entry never commits.
     */
    struct cn_admission note = {.update.kind = WIRE_ENTRY_NOTE};
    cn_admit(core, chain, &note);
    cn_notice_add(core, chain, chain->applied.lsn, WIRE_RESOLVE_DONE, name, message->from_chain);
}

void cn_recv_resolve(struct cn_core *core, const struct wire_resolve *message)
{
    bool is_named = message->session != 0 && message->commit_seq != 0;
    if (message->kind > WIRE_RESOLVE_WEIGHED || message->from_splits > CN_SPLITS_MAX ||
        (message->kind == WIRE_RESOLVE_ASK && !is_named)) {
        core->dropped++;
        return;
    }
    struct cn_chain *chain = cn_chain_get(core, message->chain);
    if (chain == NULL || !cn_is_head(chain) || chain->is_halted || core->chain_count == 0)
        return;
    const struct cn_txn_name name = name_of(message);
    switch ((enum wire_resolve_kind)message->kind) {
    case WIRE_RESOLVE_ASK:
        answer(core, chain, &name, message->from_chain);
        break;
    case WIRE_RESOLVE_COMMITTED:
        take_outcome(core, chain, &name, CN_TXN_COMMITTED, message);
        break;
    case WIRE_RESOLVE_ABORTED:
        take_outcome(core, chain, &name, CN_TXN_ABORTED, message);
        break;
    case WIRE_RESOLVE_AWAITED:
        cn_intents_await(core, chain);
        break;
    case WIRE_RESOLVE_WEIGH:
        cn_weigh_answer(core, chain, &name, find(core, chain, &name, false), message->from_chain);
        break;
    case WIRE_RESOLVE_WEIGHED:
        cn_queue_weighed(core, message);
        break;
    case WIRE_RESOLVE_DONE: {
        struct cn_txn *txn = find(core, chain, &name, true);
        if (txn != NULL)
            note_done(core, txn, message);
        break;
    }
    }
}
