#include "chainnode/core/transaction/resolve.h"

#include "base/hash.h"
#include "chainnode/core/format/txn_record.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/state/write_window.h"
#include "chainnode/core/types/spaces.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/recv_multipart.h"
#include "chainnode/core/write/recv_version.h"
#include "wire/transaction.h"
#include "wire/version_id.h"

/* Twice the window of clients, so that they cannot keep a transaction from finishing. */
bool cn_txn_may_order(const struct cn_core *core, const struct cn_chain *chain)
{
    return cn_is_head(chain) && !chain->is_halted && !core->is_dead && !chain->row.frozen &&
           chain->txns.state == CN_TXNS_COMPLETE && core->map_version >= chain->row.version &&
           (chain->role != CN_ROLE_HEAD || chain->successor.is_known) &&
           chain->applied.lsn - chain->committed < (uint64_t)2 * BOUND_CHAIN_PENDING_ENTRIES &&
           chain->uncommitted_bytes < 2 * cn_chain_pending_bytes_max(core, chain) &&
           !(core->is_full && PLANTED(R79_WAITS_FOR_SPACE));
}

static void order_record(struct cn_core *core, struct cn_chain *chain,
                         struct cn_admission *admission, struct id128 id)
{
    uint8_t *key = cn_arena_alloc(core, CN_TXN_KEY_BYTES);
    id128_put(key, id);
    admission->update.bucket = CN_TXN_BUCKET;
    admission->update.key = slice_of(key, CN_TXN_KEY_BYTES);
    cn_admit(core, chain, admission);
}

struct cn_txn *cn_txn_store(struct cn_core *core, struct cn_chain *chain,
                            struct cn_admission *admission, const struct cn_txn_record *record)
{
    struct buf *value = cn_txn_record_encode(record);
    admission->payload = value;
    admission->update.kind = WIRE_ENTRY_PUT;
    admission->update.put = (struct cn_put_body){
        .value = {.size = value->length, .checksum = checksum_bytes(buf_slice(value))}};
    order_record(core, chain, admission, record->name.id);
    admission->payload = NULL;
    buf_unref(value);
    if (core->is_dead)
        return NULL;
    struct cn_txn *txn = cn_txn_by_id(core, chain, record->name.id);
    INVARIANT(txn != NULL);
    txn->is_untouched = true;
    return txn;
}

void cn_txn_delete(struct cn_core *core, struct cn_txn *txn)
{
    struct cn_admission admission = {.update.kind = WIRE_ENTRY_DELETE};
    order_record(core, txn->chain, &admission, txn->record.name.id);
}

/* ---- one write; each function returns false if the write has to wait ---- */

struct write {
    struct cn_core *core;
    struct cn_chain *chain;
    const struct cn_txn *txn;
    const struct cn_txn_part *part;
    bool may_be_done;     /* by an earlier head, or by an earlier try */
    uint8_t version_kind; /* WIRE_VERSION_* of what it makes */
    struct cn_object_state newest;
    struct cn_admission admission;
};

/* Only the transaction can have written the key since its record was stored. An older object that
 * has become the null version meanwhile has a new `version`, but keeps its `made`. */
static bool is_own(const struct write *write, const struct cn_object_state *state)
{
    struct origin made = state->kind != 0 ? state->made : state->version;
    return state->exists && origin_compare(made, write->txn->origin) > 0 &&
           !PLANTED(R79_WRITTEN_TWICE);
}

/* A write that meets a corrupt record waits for its repair (R60). If the node stopped instead, the
 * last replica would try the same write, and stop again, at every start. */
static bool is_read(const struct write *write, enum err err)
{
    bool is_known = err == ERR_CORRUPT && write->chain->proof.is_lossy;
    if (err != ERR_OK && err != ERR_BUSY && !is_known)
        cn_unreadable(write->core, write->chain, true, err);
    return err == ERR_OK;
}

static bool order(struct write *write, enum wire_change_kind change)
{
    write->admission.change = (uint8_t)change;
    if (write->admission.new_version != 0)
        cn_keep_null_version(write->core, write->chain, &write->admission, &write->newest);
    cn_admit(write->core, write->chain, &write->admission);
    return !write->admission.has_corrupt_value;
}

static bool complete(struct write *write)
{
    struct buf *manifest = NULL;
    enum err err =
        cn_decide_complete(write->core, write->chain, &write->admission, &write->newest, &manifest);
    if (err == ERR_CORRUPT)
        return is_read(write, err);
    if (err == ERR_OK) {
        write->admission.payload = manifest;
        bool is_ordered = order(write, WIRE_CHANGE_COMPLETED);
        buf_unref(manifest);
        return is_ordered;
    }
    /* The intent has kept the parts from changing, so their records are lost. */
    if (!write->chain->proof.is_proven) {
        cn_proof_want(write->core, write->chain);
        return false;
    }
    cn_alarm(write->core, write->chain, "TRANSACTION_LOST",
             "a committed transaction lacks one of its objects: the parts were among the records "
             "that chain-restart-from gave up");
    return true;
}

static bool put(struct write *write)
{
    const struct cn_txn_part *part = write->part;
    if (is_own(write, &write->newest))
        return true;
    struct buf *payload = part->payload.length == 0 ? NULL : buf_copy(part->payload);
    write->admission.payload = payload;
    write->admission.new_version = write->version_kind;
    write->admission.update.kind = WIRE_ENTRY_PUT;
    write->admission.update.put.value = part->value;
    bool is_ordered =
        part->action == WIRE_ACTION_COMPLETE ? complete(write) : order(write, WIRE_CHANGE_PUT);
    buf_unref(payload);
    return is_ordered;
}

static bool put_marker(struct write *write)
{
    const struct origin above_all = {UINT64_MAX, UINT64_MAX};
    struct cn_object_state top = {0};
    enum err err = ERR_OK;
    if (write->may_be_done)
        err = cn_version_before(write->core, write->chain, write->part->bucket, write->part->key,
                                above_all, UINT64_MAX, &top);
    bool is_done = is_own(write, &top);
    cn_object_state_release(&top);
    write->admission.new_version = write->version_kind | WIRE_VERSION_MARKER;
    return is_read(write, err) && (is_done || order(write, WIRE_CHANGE_MARKED));
}

static bool remove_version(struct write *write)
{
    struct cn_object_state next = {0};
    write->admission.match = write->part->removed;
    enum err err = cn_decide_removal(write->core, write->chain, &write->admission, &next);
    bool is_plain = write->admission.update.kind == WIRE_ENTRY_DELETE;
    bool is_gone =
        err == ERR_NO_KEY ||
        (is_read(write, err) && order(write, is_plain ? WIRE_CHANGE_DELETED : WIRE_CHANGE_REMOVED));
    cn_object_state_release(&next);
    return is_gone;
}

static bool carry_out(struct write *write)
{
    const struct cn_txn_part *part = write->part;
    bool is_delete = part->action == WIRE_ACTION_DELETE;
    enum err err = ERR_OK;
    if (write->may_be_done || write->version_kind != 0 || is_delete)
        err = cn_object_state(write->core, write->chain, part->bucket, part->key, UINT64_MAX,
                              &write->newest);
    if (!is_read(write, err))
        return false;
    if (!origin_is_none(part->removed))
        return remove_version(write);
    if (!is_delete)
        return put(write);
    if (write->version_kind != 0)
        return put_marker(write);
    return !write->newest.exists || order(write, WIRE_CHANGE_DELETED);
}

/* Versioning may have been changed since the check, before the commit or after it. The setting that
 * keeps more applies. */
static uint8_t version_kind_of(const struct cn_core *core, const struct cn_txn_part *part)
{
    uint8_t now = cn_version_kind(core, part->bucket);
    return part->version_kind == WIRE_VERSION_THERE || now == 0 ? part->version_kind : now;
}

static bool resolve_part(struct cn_core *core, const struct cn_txn *txn,
                         const struct cn_txn_part *part, bool may_be_done)
{
    if (part->action == WIRE_ACTION_CHECK || !cn_has_key(core, txn->chain, part->bucket, part->key))
        return true;
    struct write write = {
        .core = core,
        .chain = txn->chain,
        .txn = txn,
        .part = part,
        .may_be_done = may_be_done,
        .version_kind = version_kind_of(core, part),
        .admission = {.awaits_repair = true,
                      .cause = part->cause,
                      .mtime_ms = part->mtime_ms,
                      .adds = part->adds,
                      .update = {.kind = WIRE_ENTRY_DELETE,
                                 .chain = txn->chain->id,
                                 .bucket = part->bucket,
                                 .key = part->key,
                                 .cluster_time_ms = part->cluster_time_ms,
                                 .bypasses_governance = part->bypasses_governance}},
    };
    bool is_resolved = !cn_admit_is_barred(core, txn->chain, &write.admission) && carry_out(&write);
    cn_object_state_release(&write.newest);
    return is_resolved && !core->is_dead;
}

/* ---- the whole ---- */

struct cn_update cn_txn_token_update(const struct cn_chain *chain,
                                     const struct cn_txn_record *record)
{
    return (struct cn_update){.kind = WIRE_ENTRY_NOTE,
                              .chain = chain->id,
                              .bucket =
                                  cn_in_space(CN_SPACE_TRANSACTIONS, record->name.home_bucket),
                              .key = record->name.home_key,
                              .token = record->token,
                              .answer.version = wire_txn_of_digest(record->digest)};
}

static void end_at_home(struct cn_core *core, struct cn_txn *txn)
{
    if (!id128_is_none(txn->record.token)) {
        struct cn_admission note = {.update = cn_txn_token_update(txn->chain, &txn->record)};
        cn_admit(core, txn->chain, &note);
    }
    if (txn->record.participants_count == 0) {
        cn_txn_delete(core, txn);
        return;
    }
    struct cn_txn_record rest = txn->record;
    struct cn_admission admission = {0};
    rest.parts_count = 0;
    (void)cn_txn_store(core, txn->chain, &admission, &rest);
}

bool cn_txn_resolve(struct cn_core *core, struct cn_txn *txn)
{
    PRE(txn->outcome == CN_TXN_COMMITTED && txn->ended_lsn == 0);
    const struct cn_txn_record *record = &txn->record;
    bool may_be_done = !txn->is_untouched || txn->origin.epoch != txn->chain->epoch;
    txn->is_untouched = false;
    core->updated_chain = txn->chain->id;
    for (uint32_t i = 0; i < record->parts_count; i++)
        if (!resolve_part(core, txn, &record->parts[i], may_be_done))
            return false;
    if (record->is_commit &&
        cn_has_key(core, txn->chain, record->name.home_bucket, record->name.home_key))
        end_at_home(core, txn);
    else
        cn_txn_delete(core, txn);
    return true;
}
