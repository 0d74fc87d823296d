#include "chainnode/core/read/read.h"

#include "base/features.h"
#include "base/planted.h"
#include "base/sealed.h"
#include "chainnode/core/chunks/attempts.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/object_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/read/excerpt_answer.h"
#include "chainnode/core/read/read_version.h"
#include "chainnode/core/read/snapshot_read.h"
#include "chainnode/core/read/stub_answer.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/replica/lease.h"
#include "chainnode/core/replica/read_wait.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/state/absence.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"
#include "wire/version_id.h"

/* Where the row lies that is asked for. */
static uint64_t row_bucket(const struct wire_get *get)
{
    return get->want_lock ? cn_in_space(CN_SPACE_LOCKS, get->bucket) : get->bucket;
}

static struct wire_object *reply_object(struct cn_core *core, const struct cn_chain *chain,
                                        uint64_t conn, uint64_t request, struct buf *value)
{
    struct wire_message *reply = cn_reply(core, conn, WIRE_OBJECT);
    reply->payload = value;
    reply->u.object.request = request;
    reply->u.object.chain = chain->id;
    reply->u.object.epoch = chain->epoch;
    return &reply->u.object;
}

/* base/sealed.h, R58. Given to the answer's last look at the object, so that it costs no read. */
static bool may_see(struct cn_core *core, uint64_t conn, const struct wire_get *get,
                    struct slice meta, struct id128 multi)
{
    if (wire_is_appended(multi) && get->want_value && !get->knows_appended) {
        cn_refuse(core, conn, get->request, ERR_UNSUPPORTED, NULL,
                  "the object was appended to, which this program does not support: read it with a "
                  "newer release");
        return false;
    }
    if (get->knows_sealed || !meta_is_sealed(meta))
        return true;
    cn_refuse(core, conn, get->request, ERR_UNSUPPORTED, NULL,
              "the object is stored encrypted, which this program does not support: read it "
              "through a gateway that has the key");
    return false;
}

/* R103. Older clients take a refusal as final only here, not when they ask for a chunk. */
static bool may_fetch(struct cn_core *core, uint64_t conn, const struct wire_get *get,
                      struct id128 upload, uint32_t part_count, struct slice payload)
{
    if (!get->want_value || cn_coding_policy(core, get->bucket).version == 0)
        return true;
    const struct cn_references references = {.single.upload = upload,
                                             .manifest = wire_manifest_of(payload),
                                             .has_manifest = part_count != 0};
    if (!cn_references_are_coded(&core->kv, get->chain, references) ||
        PLANTED(R103_OLD_CLIENT_SERVED))
        return true;
    cn_refuse(core, conn, get->request, ERR_UNSUPPORTED, NULL, CN_CODED_TEXT);
    return false;
}

/* Of an object that no update has touched since versioning was switched on. */
static struct origin id_of_before(const struct cn_core *core, const struct wire_get *get)
{
    bool is_told =
        !origin_is_none(get->id) && cn_bucket_versioning(core, get->bucket) != WIRE_VERSIONING_OFF;
    return is_told ? WIRE_ID_NULL : (struct origin){0};
}

static void answer_version(struct cn_core *core, const struct cn_chain *chain, uint64_t conn,
                           const struct wire_get *get, const struct cn_object_state *version)
{
    if (!may_see(core, conn, get, version->meta, version->multi) ||
        (!get->knows_stubs && !may_fetch(core, conn, get, version->upload, version->part_count,
                                         buf_slice(version->payload))))
        return;
    bool has_value = get->want_value && buf_slice(version->payload).length > 0;
    struct buf *value = has_value ? buf_ref(version->payload) : NULL;
    struct wire_object *object = reply_object(core, chain, conn, get->request, value);
    object->version = version->version;
    object->size = version->size;
    object->checksum = version->checksum;
    object->mtime_ms = version->mtime_ms;
    object->meta = cn_arena_keep(core, version->meta);
    object->upload = version->upload;
    object->chunk_count = version->chunk_count;
    object->chunk_bytes = version->chunk_bytes;
    object->part_count = version->part_count;
    object->multi = version->multi;
    object->protection = version->protection;
    object->retain_ms = version->retain_ms;
    bool is_plain = (version->kind & CN_VERSION_HAS) == 0 && !cn_read_wants_version(get);
    object->id = is_plain ? id_of_before(core, get) : cn_version_id(version);
    if ((version->kind & CN_VERSION_MARKER) != 0)
        object->id = wire_id_with_marker(object->id);
    cn_answer_excerpt(get, object);
}

static void answer_absent(struct cn_core *core, const struct cn_chain *chain, uint64_t conn,
                          const struct wire_get *get)
{
    struct wire_refused *refused = cn_refuse(core, conn, get->request, ERR_NO_KEY, NULL, NULL);
    if (get->want_absence)
        refused->absence = cn_absence_of(core, chain, get->bucket, get->key);
}

static void answer_from_memory(struct cn_core *core, const struct cn_chain *chain, uint64_t conn,
                               const struct wire_get *get, const struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    const struct cn_value *shown = entry->refs.value;
    if (shown == NULL) {
        struct cn_object_state marker;
        if (cn_read_marker_of(get, entry, &marker))
            answer_version(core, chain, conn, get, &marker);
        else
            answer_absent(core, chain, conn, get);
        return;
    }
    if (!may_see(core, conn, get, shown->meta, shown->multi) ||
        (!get->knows_stubs &&
         !may_fetch(core, conn, get, shown->upload, shown->part_count, buf_slice(entry->payload))))
        return;
    if (get->want_value && update->origin.lsn <= chain->hollow_lsn &&
        !cn_update_fits_payload(update, buf_slice(entry->payload))) {
        cn_refuse(core, conn, get->request, ERR_CORRUPT, NULL,
                  "its value cannot be read on the node that answers");
        return;
    }
    struct buf *value = get->want_value ? buf_ref(entry->payload) : NULL;
    struct wire_object *object = reply_object(core, chain, conn, get->request, value);
    object->version = update->origin;
    object->size = shown->size;
    object->checksum = shown->checksum;
    object->mtime_ms = update->mtime_ms;
    object->meta = shown->meta;
    object->upload = shown->upload;
    object->chunk_count = shown->chunk_count;
    object->chunk_bytes = shown->chunk_bytes;
    object->part_count = shown->part_count;
    object->multi = shown->multi;
    object->protection = shown->protection;
    object->retain_ms = shown->retain_ms;
    object->id = cn_update_has_version(update) ? cn_read_shown_id(entry) : id_of_before(core, get);
    cn_answer_excerpt(get, object);
}

/* R42: a member whose rows are rotten, and which nobody can replace, shows what it can read. That
 * something is not there it cannot know. */
static void answer_without(struct cn_core *core, const struct cn_chain *chain, uint64_t conn,
                           const struct wire_get *get)
{
    if (cn_losses_meet_name(chain, row_bucket(get), get->key) && !PLANTED(R42_ABSENT_THOUGH_ROTTEN))
        cn_refuse(core, conn, get->request, ERR_CORRUPT, NULL,
                  "records are lost, possibly including this one; see `catena admin damaged`");
    else
        answer_absent(core, chain, conn, get);
}

/* The row is there and cannot be read. */
static void answer_damaged(struct cn_core *core, struct cn_chain *chain, uint64_t conn,
                           uint64_t request)
{
    if (!cn_sums_are_asked(core)) {
        cn_disk_failed(core, ERR_CORRUPT);
        return;
    }
    cn_rotten(core, chain, true, "a requested record cannot be read");
    cn_refuse(core, conn, request, cn_is_replaced(chain) ? ERR_NOT_READY : ERR_CORRUPT, NULL,
              "its record cannot be read on the node that answers");
}

/* The record is intact, so the replica still knows which objects exist. Beside other replicas the
 * client tries again, until they have been asked for this value in vain (R60). */
static void answer_lost_value(struct cn_core *core, struct cn_chain *chain, uint64_t conn,
                              uint64_t request, struct cn_key key)
{
    if (cn_try_is_void(core))
        return;
    const struct cn_lost_records *lost = &chain->lost;
    bool is_new = lost->found.count < CN_VALUE_GAPS_MAX &&
                  cn_gaps_find(&lost->found, CN_FAMILY_OBJECTS, cn_key_slice(&key)) == NULL;
    if (is_new && cn_values_are_repaired_in_place(core, chain))
        cn_value_unreadable(core, chain);
    else if (is_new || core->features < FEATURES_LOSSES)
        cn_rotten(core, chain, false, "a requested value cannot be read");
    if (is_new && !chain->proof.is_running)
        cn_proof_want_now(core, chain);
    bool may_heal = chain->row.members_count > 1 && (is_new || !lost->is_lost);
    cn_refuse(core, conn, request, may_heal ? ERR_NOT_READY : ERR_CORRUPT, NULL,
              "its value cannot be read on the node that answers");
}

static void answer_from_row(struct cn_core *core, struct cn_chain *chain, uint64_t conn,
                            const struct wire_get *get)
{
    struct cn_key key;
    cn_key_set_object(&key, chain->id, row_bucket(get), get->key);
    struct buf *stored = NULL;
    enum err err = ERR_OK;
    if (get->want_value)
        err = kv_get(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &stored);
    if (!get->want_value || (err == ERR_CORRUPT && core->features >= FEATURES_SMALL_VALUES))
        err = cn_object_head_get(&core->kv, cn_key_slice(&key), &stored);
    if (err == ERR_OK && stored == NULL) {
        struct cn_object_state marker;
        if (cn_read_marker_below(core, chain, get, chain->committed, &marker)) {
            answer_version(core, chain, conn, get, &marker);
            cn_object_state_release(&marker);
            return;
        }
        answer_without(core, chain, conn, get);
        return;
    }
    struct cn_object_row row;
    if (err == ERR_OK && !cn_object_row_decode(buf_slice(stored), &row))
        err = ERR_CORRUPT;
    if (err != ERR_OK) {
        buf_unref(stored);
        if (err == ERR_CORRUPT)
            answer_damaged(core, chain, conn, get->request);
        else
            cn_disk_failed(core, err);
        return;
    }
    if (!may_see(core, conn, get, row.meta, row.multi) ||
        (!get->knows_stubs && !may_fetch(core, conn, get, row.upload, row.part_count,
                                         slice_of(stored->data + row.value_offset,
                                                  stored->length - row.value_offset)))) {
        buf_unref(stored);
        return;
    }
    if (get->want_value && cn_object_row_lacks_value(&row, stored->length)) {
        buf_unref(stored);
        answer_lost_value(core, chain, conn, get->request, key);
        return;
    }
    struct buf *value = NULL;
    if (get->want_value && stored->length > row.value_offset)
        value = buf_view(stored, row.value_offset, stored->length - row.value_offset);
    struct wire_object *object = reply_object(core, chain, conn, get->request, value);
    object->version = row.version;
    object->size = row.size;
    object->checksum = row.checksum;
    object->mtime_ms = row.mtime_ms;
    object->meta = cn_arena_keep(core, row.meta);
    object->upload = row.upload;
    object->chunk_count = row.chunk_count;
    object->chunk_bytes = row.chunk_bytes;
    object->part_count = row.part_count;
    object->multi = row.multi;
    object->protection = row.protection;
    object->retain_ms = row.retain_ms;
    if (row.kind == 0)
        object->id = id_of_before(core, get);
    else
        object->id = (row.kind & CN_VERSION_NULL) != 0 ? WIRE_ID_NULL : row.made;
    cn_answer_excerpt(get, object);
    buf_unref(stored);
}

/* `err` is that of the look-up, and `key` that of the state's record. Releases the state. */
static void answer_state(struct cn_core *core, struct cn_chain *chain, uint64_t conn,
                         const struct wire_get *get, enum err err, struct cn_object_state *state,
                         const struct cn_key *key)
{
    if (err == ERR_CORRUPT)
        answer_damaged(core, chain, conn, get->request);
    else if (err != ERR_OK)
        cn_disk_failed(core, err);
    else if (get->want_value && cn_object_state_lacks_value(state))
        answer_lost_value(core, chain, conn, get->request, *key);
    else if (state->exists)
        answer_version(core, chain, conn, get, state);
    else
        answer_without(core, chain, conn, get);
    cn_object_state_release(state);
}

static void answer_that(struct cn_core *core, struct cn_chain *chain, uint64_t conn,
                        const struct wire_get *get, uint64_t limit)
{
    struct cn_object_state version;
    enum err err = cn_read_version(core, chain, get, limit, &version);
    if (err == ERR_OK && get->want_value)
        cn_state_load_value(core, chain, get->bucket, get->key, &version);
    struct cn_key key = cn_state_key(chain, get->bucket, get->key, &version);
    answer_state(core, chain, conn, get, err, &version, &key);
}

/* A snapshot never changes, so no write in flight matters (R90). */
static void answer_snapshot(struct cn_core *core, struct cn_chain *chain, uint64_t conn,
                            const struct wire_get *get)
{
    struct origin cut;
    enum err err =
        cn_snapshot_find(core, chain, get->bucket, get->snapshot, get->map_version, &cut);
    if (err != ERR_OK) {
        cn_refuse(core, conn, get->request, err, NULL, cn_snapshot_error_text(err));
        return;
    }
    struct cn_object_state state;
    struct cn_key key;
    err = cn_snapshot_get(core, chain, get, cut, &state, &key);
    if (err == ERR_NOT_FOUND)
        cn_refuse(core, conn, get->request, ERR_CORRUPT, NULL, cn_snapshot_error_text(ERR_CORRUPT));
    else if (err == ERR_OK && !state.exists)
        answer_absent(core, chain, conn, get);
    else
        answer_state(core, chain, conn, get, err, &state, &key);
}

/* Has an entry up to there changed what is asked for, and is not known to be committed? */
static bool is_open(const struct cn_core *core, const struct cn_chain *chain,
                    const struct wire_get *get, uint64_t limit)
{
    if (limit <= chain->committed)
        return false;
    const struct cn_entry *entry = cn_index_key(core, chain, row_bucket(get), get->key, limit);
    if (cn_read_wants_version(get) &&
        (entry == NULL || entry->update.origin.lsn <= chain->committed))
        entry = cn_index_version(core, chain, get->bucket, get->key, get->id, limit);
    return entry != NULL && entry->update.origin.lsn > chain->committed;
}

/* R81: a transaction that writes the key may have committed in another chain. */
static bool meets_intent(const struct cn_core *core, const struct cn_chain *chain,
                         const struct wire_get *get, uint64_t limit)
{
    return !list_is_empty(&chain->txns.all) && !PLANTED(R81_READ_PASSES) &&
           cn_intents_hide_key(core, chain, row_bucket(get), get->key, limit);
}

/* R17: the tail may have shown an update that is not known to be committed here. */
static bool is_dirty(const struct cn_core *core, const struct cn_chain *chain,
                     const struct wire_get *get)
{
    return (!PLANTED(R17_ANSWERS_DIRTY) && is_open(core, chain, get, chain->applied.lsn)) ||
           (!PLANTED(R81_REPLICA_READ_PASSES) &&
            meets_intent(core, chain, get, chain->applied.lsn));
}

/* R15: an inherited update of the key is undecided; the old version may be older than what a dead
 * tail has shown. */
static bool is_undecided(const struct cn_core *core, const struct cn_chain *chain,
                         const struct wire_get *get)
{
    return !PLANTED(R15_DOES_NOT_WAIT) && is_open(core, chain, get, chain->inherited);
}

static void answer(struct cn_core *core, struct cn_chain *chain, uint64_t conn,
                   const struct wire_get *get)
{
    uint64_t limit = PLANTED(R13_SHOWS_UNDECIDED) ? chain->applied.lsn : chain->committed;
    if (cn_read_wants_version(get)) {
        answer_that(core, chain, conn, get, limit);
        return;
    }
    const struct cn_entry *entry = cn_index_key(core, chain, row_bucket(get), get->key, limit);
    if (entry != NULL)
        answer_from_memory(core, chain, conn, get, entry);
    else
        answer_from_row(core, chain, conn, get);
}

static void park(struct cn_core *core, struct cn_chain *chain, const struct cn_event *event)
{
    const struct wire_get *get = &event->message->u.get;
    if (core->parked_count >= BOUND_PARKED_READS) {
        cn_refuse(core, event->conn, get->request, ERR_BUSY, NULL, NULL);
        return;
    }
    TRACE(&core->options.trace, "chain %u epoch %llu: a read waits for %s", chain->id,
          (unsigned long long)chain->epoch,
          is_undecided(core, chain, get) ? "inherited updates" : "a transaction");
    struct cn_read *read = mem_calloc(1, sizeof *read);
    read->conn = event->conn;
    read->since_us = core->now_us;
    read->arrival_lsn = cn_arrival_lsn(chain);
    wire_message_copy(event->message, &read->message);
    list_append(&chain->parked, &read->node);
    core->parked_count++;
    cn_intents_report_reader(core, chain);
}

void cn_recv_get(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_get *get = &event->message->u.get;
    if (get->key.length == 0 || get->key.length > BOUND_KEY_BYTES) {
        cn_refuse(core, event->conn, get->request,
                  get->key.length == 0 ? ERR_INVALID : ERR_TOO_LARGE, NULL, NULL);
        return;
    }
    if (get->want_lock && (!origin_is_none(get->id) || get->snapshot != 0)) {
        cn_refuse(core, event->conn, get->request, ERR_INVALID, NULL,
                  "a lock has no versions or snapshots");
        return;
    }
    struct cn_chain *chain = cn_chain_get(core, get->chain);
    enum err err = cn_get_authority(core, chain, get->epoch);
    if (err == ERR_OK && !cn_has_key(core, chain, get->bucket, get->key))
        err = ERR_WRONG_EPOCH; /* the row says so (R50) */
    if (err == ERR_OK)
        err = cn_bucket_state(core, get->bucket, get->map_version);
    if (get->want_absence && err == ERR_OK && core->features < FEATURES_TRANSACTIONS)
        err = ERR_UNSUPPORTED;
    if (err == ERR_NOT_READY)
        core->is_beat_wanted = true;
    if (err != ERR_OK && err != ERR_BUCKET_DELETING)
        cn_read_refuse(core, event->conn, get->request, err, chain);
    else if (get->snapshot != 0)
        answer_snapshot(core, chain, event->conn, get);
    else if (!cn_is_tail(chain) && !is_dirty(core, chain, get))
        answer(core, chain, event->conn, get);
    else if (!cn_is_tail(chain))
        cn_refuse(core, event->conn, get->request, ERR_WRONG_ROLE, NULL,
                  "a write to the key is in flight: ask the tail");
    else if (is_undecided(core, chain, get) ||
             meets_intent(core, chain, get, cn_arrival_lsn(chain)))
        park(core, chain, event);
    else
        answer(core, chain, event->conn, get);
}

/* The role, the epoch and the lease have held since the read arrived, or it was refused meanwhile;
 * the lease is checked again, after the look-up would be the same instant (R14). False: it waits
 * on. */
static bool retry(struct cn_core *core, struct cn_chain *chain, const struct cn_read *read)
{
    const struct wire_get *get = &read->message.u.get;
    enum err err = cn_read_authority(core, chain, get->epoch);
    if (PLANTED(R14_EPOCH_NOT_CHECKED) && cn_lease_is_valid(core))
        err = ERR_OK;
    if (PLANTED(R16_ANSWERED_LATER) && err == ERR_NO_LEASE)
        return false;
    bool is_held = meets_intent(core, chain, get, read->arrival_lsn);
    if (err != ERR_OK)
        cn_read_refuse(core, read->conn, get->request, err, chain);
    else if (is_held && core->now_us - read->since_us >= BOUND_INTENT_WAIT_MS * 1000)
        cn_refuse(core, read->conn, get->request, ERR_BUSY, NULL, CN_INTENT_TEXT);
    else if (is_held || is_undecided(core, chain, get))
        return false;
    else
        answer(core, chain, read->conn, get);
    return true;
}

/* The reads leave the chain's list first: an answer that meets a corrupt record frees all that are
 * on it (cn_rotten). */
void cn_reads_retry(struct cn_core *core, struct cn_chain *chain)
{
    if (list_is_empty(&chain->parked))
        return;
    struct list_node reads;
    list_init(&reads);
    LIST_FOREACH_SAFE (node, &chain->parked) {
        list_remove(node);
        list_append(&reads, node);
    }
    LIST_FOREACH_SAFE (node, &reads) {
        struct cn_read *read = CONTAINER_OF(node, struct cn_read, node);
        if (retry(core, chain, read)) {
            cn_read_unpark(core, read);
        } else {
            list_remove(node);
            list_append(&chain->parked, node);
        }
    }
}
