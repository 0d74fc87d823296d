#include "chainnode/core/write/admission.h"

#include "base/features.h"
#include "base/hash.h"
#include "base/planted.h"
#include "base/refusal_words.h"
#include "base/text.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/objects/coding_queue.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/objects/history.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/session_table.h"
#include "chainnode/core/objects/token.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/replica/lease.h"
#include "chainnode/core/replica/positions.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/state/write_window.h"
#include "chainnode/core/update/update_wire.h"
#include "wire/version_id.h"

bool cn_admit_refuse(struct cn_core *core, const struct cn_admission *admission, enum err err,
                     const char *text)
{
    cn_refuse(core, admission->conn, admission->request, err, NULL, text);
    return false;
}

static void refuse_as_corrupt(struct cn_core *core, const struct cn_chain *chain,
                              const struct cn_admission *admission)
{
    bool is_lost = chain->lost.is_lost || (!chain->proof.is_rotten && cn_losses_are_open(chain));
    cn_admit_refuse(
        core, admission, is_lost ? ERR_CORRUPT : ERR_NOT_READY,
        "records that this write needs are corrupt or lost; see `catena admin damaged`");
}

bool cn_admit_key(struct cn_core *core, const struct cn_admission *admission)
{
    struct slice key = admission->update.key;
    enum err err = ERR_OK;
    if (key.length == 0)
        err = ERR_INVALID;
    else if (key.length > BOUND_KEY_BYTES || admission->lock.length > BOUND_KEY_BYTES ||
             admission->meta_bytes > BOUND_META_BYTES)
        err = ERR_TOO_LARGE;
    else if (!utf8_is_valid(key))
        err = ERR_BAD_UTF8;
    if (err != ERR_OK)
        cn_admit_refuse(core, admission, err, NULL);
    /* Older members do not know the outcome FENCED. */
    return err == ERR_OK &&
           (admission->lock.length == 0 || cn_admit_level(core, admission, FEATURES_LOCKS));
}

bool cn_admit_level(struct cn_core *core, const struct cn_admission *admission, uint32_t level)
{
    if (core->features >= level)
        return true;
    /* The level comes with each lease: without one it may just not be known yet. */
    if (!cn_lease_is_valid(core))
        cn_admit_refuse(core, admission, ERR_NOT_READY, NULL);
    else
        cn_admit_refuse(
            core, admission, ERR_UNSUPPORTED,
            "the cluster has not enabled the feature level that this needs; catena status says "
            "what it waits for");
    return false;
}

void cn_admit_read_failed(struct cn_core *core, const struct cn_admission *admission, enum err err)
{
    if (err != ERR_CORRUPT || !admission->awaits_repair)
        cn_disk_failed(core, err);
}

/* R42: the outcome would say that the key is absent, although its record may be lost. */
static bool relies_on_absence(const struct cn_core *core, const struct cn_chain *chain,
                              const struct cn_admission *admission)
{
    const struct cn_update *update = &admission->update;
    return admission->depends_on_object && cn_losses_are_unbounded(chain) &&
           (!cn_lost_records_are_located(chain) || chain->losses.is_unreadable) &&
           cn_index_key(core, chain, update->bucket, update->key, UINT64_MAX) == NULL;
}

/* A write reads its feed's ledger when it is ordered, and its old record when it is applied: too
 * late to refuse it. Only the last replica and a corrupt one look first: others can be replaced. */
static bool meets_corrupt_record(struct cn_core *core, struct cn_chain *chain,
                                 const struct cn_admission *admission, bool has_feed)
{
    const struct cn_update *update = &admission->update;
    if ((chain->role != CN_ROLE_SINGLE && !chain->proof.is_rotten) || !cn_repair_is_on(core) ||
        update->key.length == 0 || update->key.length > BOUND_KEY_BYTES)
        return false;
    struct cn_key key = cn_key_object(chain->id, update->bucket, update->key);
    struct buf *record = NULL;
    enum err err = cn_object_head_get(&core->kv, cn_key_slice(&key), &record);
    bool is_absent = record == NULL;
    buf_unref(record);
    if (err == ERR_OK && has_feed)
        err = cn_ledger_get(core, chain, update->bucket, UINT64_MAX, &(struct cn_ledger){0});
    if (err != ERR_OK && (err != ERR_CORRUPT || !chain->proof.is_lossy))
        cn_unreadable(core, chain, true, err);
    return err != ERR_OK || (is_absent && relies_on_absence(core, chain, admission));
}

/* R97: the next head would not know that an object was left out of the queue. */
static bool awaits_head_with_queue(const struct cn_core *core, const struct cn_chain *chain,
                                   uint64_t bucket)
{
    if (chain->row.members_count == 1 || chain->lost.is_lost ||
        cn_coding_policy(core, bucket).version == 0)
        return false;
    struct cn_key first = cn_key_queued(chain->id, &(struct cn_queued){.bucket = bucket});
    struct cn_key end = cn_key_queued(chain->id, &(struct cn_queued){.bucket = bucket + 1});
    struct slice from = cn_key_slice(&first);
    struct slice to = cn_key_slice(&end);
    return cn_gaps_meet(&chain->lost.found, CN_FAMILY_OBJECTS, from, to) ||
           cn_gaps_meet(&chain->lost.salvaged, CN_FAMILY_OBJECTS, from, to);
}

bool cn_admit_is_barred(struct cn_core *core, struct cn_chain *chain,
                        const struct cn_admission *admission)
{
    uint64_t bucket = admission->update.bucket;
    const struct cn_bucket *known = cn_bucket(core, bucket);
    bool has_feed = known != NULL && known->history != 0;
    return cn_losses_bar_name(chain, bucket, admission->update.key) ||
           awaits_head_with_queue(core, chain, bucket) ||
           (has_feed && cn_losses_bar_feed(chain, bucket)) ||
           meets_corrupt_record(core, chain, admission, has_feed);
}

static bool may_release_parts(const struct cn_update *update)
{
    return update->kind == WIRE_ENTRY_CLOSE || update->kind == WIRE_ENTRY_PART ||
           (update->kind == WIRE_ENTRY_PUT && !id128_is_none(update->put.value.multi));
}

/* Until half a replica is mended, a part may share its chunks with an object (R159). */
static bool needs_lost_records(const struct cn_chain *chain, const struct cn_admission *admission)
{
    uint64_t bucket = cn_without_space(admission->update.bucket);
    struct slice lock = admission->is_lock_request ? admission->update.key : admission->lock;
    return chain->txns.state == CN_TXNS_INCOMPLETE ||
           (chain->content.is_loss_accepted && !chain->lost.is_mended &&
            may_release_parts(&admission->update)) ||
           (lock.length > 0 &&
            (cn_losses_bar_name(chain, cn_in_space(CN_SPACE_LOCKS, bucket), lock) ||
             cn_losses_bar_name(chain, cn_in_space(CN_SPACE_FENCES, bucket), lock)));
}

struct cn_chain *cn_admit_chain(struct cn_core *core, const struct cn_admission *admission)
{
    struct cn_chain *chain = cn_chain_get(core, admission->update.chain);
    if (chain == NULL || chain->row.epoch == 0) {
        core->is_beat_wanted = true;
        cn_admit_refuse(core, admission, ERR_NOT_READY, "this node does not know the chain yet");
        return NULL;
    }
    if (admission->epoch > chain->row.epoch) {
        core->is_beat_wanted = true; /* it tells the master which map is installed here */
        cn_admit_refuse(core, admission, ERR_NOT_READY, "this node has an older map");
        return NULL;
    }
    if (chain->epoch != chain->row.epoch || admission->epoch < chain->epoch) {
        cn_refuse(core, admission->conn, admission->request, ERR_WRONG_EPOCH, chain, NULL);
        return NULL;
    }
    if (!cn_is_head(chain)) {
        cn_refuse(core, admission->conn, admission->request, ERR_WRONG_ROLE, chain, NULL);
        return NULL;
    }
    if (chain->is_halted) {
        cn_admit_refuse(core, admission, ERR_NOT_READY, "the chain is halted: its logs differ");
        return NULL;
    }
    if (!cn_has_key(core, chain, admission->update.bucket, admission->update.key)) {
        cn_refuse(core, admission->conn, admission->request, ERR_WRONG_EPOCH, chain,
                  NULL); /* the row says so (R50) */
        return NULL;
    }
    core->updated_chain = chain->id;
    if (needs_lost_records(chain, admission) || cn_admit_is_barred(core, chain, admission)) {
        refuse_as_corrupt(core, chain, admission);
        return NULL;
    }
    return chain;
}

static enum err room(const struct cn_core *core, const struct cn_chain *chain,
                     const struct cn_admission *admission, bool is_growing)
{
    size_t payload = admission->payload == NULL ? 0 : admission->payload->length;
    /* Peers relay rows but not buckets: with a row that is newer than its map a head does not know
     * which are being deleted, or gone (R37): the master asked the heads of before. */
    if (core->map_version < chain->row.version && !PLANTED(R37_OLDER_MAP_ADMITS))
        return ERR_NOT_READY;
    enum err bucket = cn_bucket_state(core, admission->update.bucket, admission->map_version);
    if (bucket == ERR_NO_BUCKET || bucket == ERR_NOT_READY)
        return bucket;
    /* R183: without a lease, the bucket may be gone and another one may have its name. */
    if (bucket == ERR_BUCKET_DELETING && !cn_lease_is_valid(core) &&
        !PLANTED(R183_HEAD_WITHOUT_LEASE))
        return bucket;
    bool is_barred = bucket == ERR_BUCKET_DELETING && !PLANTED(R37_PUT_INTO_DELETING);
    bool is_adding = is_growing || admission->new_version != 0; /* a delete marker is a row too */
    if (is_barred && is_adding)                                 /* emptying it must go on (R37) */
        return bucket;
    if (cn_bucket_is_held(core, admission->update.bucket) &&
        cn_update_has(&admission->update, CN_VERSIONED) && !PLANTED(R87_HOLD_TIMES_OUT))
        return ERR_BUSY; /* R87 */
                         /* R36, and R23: drained is not taken back. */
    bool is_drained = chain->committed == chain->applied.lsn;
    if (chain->row.frozen && !PLANTED(R36_ADMITS_FROZEN) &&
        !(PLANTED(R23_DRAINED_TAKEN_BACK) && is_drained))
        return ERR_NOT_READY;
    if (chain->row.members_count < chain->row.write_floor && !PLANTED(R6_NO_WRITE_FLOOR))
        return ERR_WRITE_FLOOR;
    if (is_growing && (core->is_full || chain->successor.is_full))
        return ERR_NO_SPACE;
    /* R20: what is inherited goes to the successor before anything new. */
    if (chain->role == CN_ROLE_HEAD && !chain->successor.is_known)
        return ERR_NOT_READY;
    if (chain->applied.lsn - chain->committed >= BOUND_CHAIN_PENDING_ENTRIES ||
        chain->uncommitted_bytes + payload > cn_chain_pending_bytes_max(core, chain) ||
        core->bytes + payload > core->options.pending_bytes_max ||
        !cn_write_window_fits(core, payload))
        return ERR_BUSY;
    return ERR_OK;
}

uint32_t cn_full_node(const struct cn_core *core, const struct cn_chain *chain)
{
    return core->is_full ? core->options.node : chain->successor.full_node;
}

enum wire_spare cn_chain_spare(const struct cn_core *core, const struct cn_chain *chain)
{
    unsigned spare = core->is_full ? core->spare : WIRE_SPARE_SOME;
    if (chain->successor.is_full && chain->successor.spare < spare &&
        !PLANTED(R142_SUCCESSOR_IGNORED))
        spare = chain->successor.spare;
    return (enum wire_spare)spare;
}

static void refuse_for_space(struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_admission *admission)
{
    char text[96];
    uint32_t node = cn_full_node(core, chain);
    if (node != 0)
        text_format(text, sizeof text, FULL_DISK_TEXT "%u is full", node);
    else
        text_format(text, sizeof text, "a replica of chain %u has a full disk (see catena status)",
                    chain->id);
    cn_admit_refuse(core, admission, ERR_NO_SPACE, cn_arena_text(core, text));
}

/* Keeping a record writes its inline value again (R89). Returns its size, or 0. */
static uint64_t copied_bytes(struct cn_core *core, struct cn_chain *chain,
                             const struct cn_admission *admission)
{
    const struct cn_update *update = &admission->update;
    if (update->kind != WIRE_ENTRY_DELETE || !cn_bucket_has_snapshots(core, update->bucket))
        return 0;
    struct cn_object_state state = {0};
    bool is_by_id = admission->condition == WIRE_CONDITION_THAT;
    /* The deletion reads the same records, and deals with errors. */
    if (is_by_id)
        (void)cn_version_state(core, chain, update->bucket, update->key, admission->match,
                               UINT64_MAX, &state);
    if (!state.exists && (!is_by_id || wire_id_is_null(admission->match)))
        (void)cn_object_state(core, chain, update->bucket, update->key, UINT64_MAX, &state);
    bool is_copied = state.size >= CN_OUTSIDE_BYTES_MIN && state.part_count == 0 &&
                     id128_is_none(state.upload) &&
                     origin_compare(cn_needed_from(&state, true),
                                    cn_cut_in_force(core, chain, update->bucket)) < 0;
    uint64_t bytes = is_copied ? state.size : 0;
    cn_object_state_release(&state);
    return bytes;
}

bool cn_admit_spare(struct cn_core *core, const struct cn_chain *chain,
                    const struct cn_admission *admission, uint64_t bytes, const char *why)
{
    /* The replicas report their space only after they have written, and an entry does not count the
     * value that it copies. */
    enum { PENDING_COPY_BYTES_MAX = 256 << 10 };
    if (!core->is_full && !chain->successor.is_full)
        return true;
    enum wire_spare spare = cn_chain_spare(core, chain);
    if (spare == WIRE_SPARE_NONE)
        return cn_admit_refuse(core, admission, ERR_NO_SPACE, why);
    if (spare == WIRE_SPARE_SOON ||
        (chain->applied.lsn - chain->committed) * bytes >= PENDING_COPY_BYTES_MAX)
        return cn_admit_refuse(core, admission, ERR_BUSY, NULL);
    return true;
}

/* R142. False: it was refused. */
static bool admit_copy(struct cn_core *core, struct cn_chain *chain,
                       const struct cn_admission *admission)
{
    uint64_t bytes =
        core->is_full || chain->successor.is_full ? copied_bytes(core, chain, admission) : 0;
    return bytes == 0 ||
           cn_admit_spare(core, chain, admission, bytes,
                          "a disk is full, and a snapshot keeps this object, which takes space for "
                          "a moment: delete other objects or the snapshot first");
}

bool cn_admit_room(struct cn_core *core, struct cn_chain *chain,
                   const struct cn_admission *admission, bool is_growing)
{
    enum err err = room(core, chain, admission, is_growing);
    if (err == ERR_OK)
        return admit_copy(core, chain, admission);
    if (err == ERR_NO_SPACE) {
        refuse_for_space(core, chain, admission);
        return false;
    }
    if (err == ERR_WRITE_FLOOR) {
        cn_refuse_below_floor(core, admission->conn, admission->request, err, chain);
        return false;
    }
    if (err == ERR_NOT_READY)
        core->is_beat_wanted = true;
    return cn_admit_refuse(
        core, admission, err,
        err == ERR_NOT_READY && chain->row.frozen
            ? "the chain is quiesced; if that lasts, the cluster was stopped: catena admin "
              "start resumes it"
            : NULL);
}

bool cn_may_admit_own(const struct cn_chain *chain)
{
    return !chain->row.frozen && (chain->role != CN_ROLE_HEAD || chain->successor.is_known) &&
           chain->applied.lsn - chain->committed < BOUND_CHAIN_PENDING_ENTRIES;
}

static struct cn_entry *entry_of(const struct cn_admission *admission)
{
    if (admission->update.outcome != ERR_OK) /* R10: the refusal itself is ordered */
        return cn_entry_new_note(&admission->update, NULL);
    if (admission->has_no_effect)
        return cn_entry_new_note(&admission->update, admission->payload);
    struct cn_entry *entry = cn_entry_new(&admission->update, admission->payload);
    entry->shared_bytes = admission->shared_bytes;
    return entry;
}

bool cn_admit_value(struct cn_core *core, struct cn_chain *chain,
                    const struct cn_admission *admission)
{
    if (!admission->has_corrupt_value)
        return true;
    if (!chain->proof.is_rotten && chain->lost.found.count == 0)
        cn_value_unreadable(core, chain);
    if (admission->conn != 0)
        refuse_as_corrupt(core, chain, admission);
    return false;
}

static void order(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission)
{
    PRE(cn_is_head(chain) && chain->are_sessions_accepted);
    if (!cn_admit_value(core, chain, admission))
        return;
    struct cn_update *update = &admission->update;
    update->chain = chain->id;
    update->origin = (struct origin){.epoch = chain->epoch, .lsn = chain->applied.lsn + 1};
    update->previous = chain->applied;
    update->mtime_ms = admission->mtime_ms != 0 ? admission->mtime_ms : core->wall_ms;
    if (admission->new_version != 0 && update->outcome == ERR_OK)
        update->version_id = wire_id_of_new(update->origin, admission->new_version);
    if (PLANTED(R10_REFUSED_AT_ONCE) && update->outcome != ERR_OK && admission->conn != 0) {
        struct origin none = {0};
        cn_updated(core, chain, admission->conn, admission->request, update->outcome, none,
                   cn_update_current(update));
        return;
    }
    cn_cut_stamp(core, chain, update);
    cn_token_stamp(core, chain, update);
    if (admission->change != WIRE_CHANGE_NONE && update->outcome == ERR_OK)
        cn_history_stamp(core, chain, update, admission->change, admission->cause);
    if (core->is_dead) /* a read failed: the others must not get a change that no history has */
        return;
    /* R144. Clients were refused before; this stops what a head orders by itself. */
    if (update->bucket != CN_TXN_BUCKET && cn_losses_bar_update(chain, update)) {
        if (admission->conn != 0)
            refuse_as_corrupt(core, chain, admission);
        return;
    }
    struct cn_entry *entry = entry_of(admission);
    entry->adds = update->outcome == ERR_OK ? admission->adds : (struct cn_amount){0};
    if (admission->conn != 0)
        cn_entry_add_waiter(entry, admission->conn, admission->request);
    cn_entry_append(core, chain, entry);
    cn_write_window_add(core, entry);
    cn_session_accepted(core, chain, &entry->update);
    cn_forward_pump(core, chain);
}

void cn_admit_row(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                  enum cn_space space, struct slice value)
{
    struct cn_admission row = *admission;
    row.update.bucket = cn_in_space(space, row.update.bucket);
    row.update.kind = WIRE_ENTRY_DELETE;
    if (value.length > 0) {
        row.update.kind = WIRE_ENTRY_PUT;
        row.update.put = (struct cn_put_body){
            .value = {.size = value.length, .checksum = checksum_bytes(value)}};
        row.payload = buf_copy(value);
    }
    order(core, chain, &row);
    buf_unref(row.payload);
}

void cn_admit_coding_record(struct cn_core *core, struct cn_chain *chain, struct slice key,
                            struct buf *value)
{
    struct cn_admission record = {
        .update = {.bucket = cn_coding_key_bucket(key), .key = cn_coding_key_name(key)}};
    cn_admit_row(core, chain, &record, CN_SPACE_CODING, buf_slice(value));
    buf_unref(value);
}

void cn_admit_queued(struct cn_core *core, struct cn_chain *chain, struct cn_queueing *queueing)
{
    struct cn_key key;
    struct buf *value;
    while ((value = cn_queueing_next(queueing, chain->id, &key)) != NULL) {
        if (cn_losses_bar_name(chain, cn_coding_bucket(CN_CODING_QUEUED),
                               cn_coding_key_name(cn_key_slice(&key)))) {
            buf_unref(value); /* R60 forbids the write */
            cn_note_unqueued(core, chain);
        } else {
            cn_admit_coding_record(core, chain, cn_key_slice(&key), value);
        }
    }
}

void cn_admit_queued_of(struct cn_core *core, struct cn_chain *chain,
                        struct cn_admission *admission)
{
    struct cn_queueing queueing;
    if (core->coder != NULL && !admission->is_queued && admission->update.kind == WIRE_ENTRY_PUT &&
        cn_queueing_of_put(core, admission, &queueing) && !PLANTED(R97_NOT_QUEUED))
        cn_admit_queued(core, chain, &queueing);
    admission->is_queued = true;
}

void cn_admit(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission)
{
    /* R97: the QUEUED record comes first, so that no failover leaves an object without it. */
    cn_admit_queued_of(core, chain, admission);
    order(core, chain, admission);
}

/* R11: forgetting a session is an update like any other, ordered among the rest. The least recently
 * used one goes (D4). */
void cn_session_evict(struct cn_core *core, struct cn_chain *chain, uint64_t keep)
{
    uint32_t most = core->options.sessions_max;
    if (chain->sessions_accepted <= (most == 0 ? BOUND_SESSIONS_PER_CHAIN : most))
        return;
    const struct cn_session *oldest = NULL;
    size_t cursor = 0;
    const struct cn_session *at;
    while ((at = map_next(&chain->sessions, &cursor, NULL)) != NULL) {
        if (!at->accepted.exists || at->id == keep)
            continue;
        if (oldest == NULL || at->accepted.last_lsn < oldest->accepted.last_lsn)
            oldest = at;
    }
    if (oldest == NULL)
        return;
    TRACE(&core->options.trace, "chain %u: session %llu expires", chain->id,
          (unsigned long long)oldest->id);
    struct cn_admission expiry = {
        .update = {.kind = WIRE_ENTRY_EXPIRE_SESSION, .expire.session = oldest->id},
    };
    cn_admit(core, chain, &expiry);
}
