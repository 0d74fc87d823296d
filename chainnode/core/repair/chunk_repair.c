#include "chainnode/core/repair/chunk_repair.h"

#include "base/kv_gap.h"
#include "base/text.h"
#include "chainnode/core/chunks/attempts.h"
#include "chainnode/core/chunks/chunk_form.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/repair/structs.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/rescue/readers.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/state/twin_state.h"
#include "placement/placement.h"

enum {
    LOOK_AGAIN_US = 100000, /* for what waits on a role, on space or on a batch */
    ROUND_FIRST_US = 1000000,
    ROUND_LAST_US = 600000000,
    READS_AT_ONCE = 8, /* local reads in one step; clients and heartbeats wait for them */
};

static struct cn_chunk_name name_of(const struct cn_chain *chain, const struct cn_bad_chunk *chunk)
{
    return (struct cn_chunk_name){chain->id, chunk->upload, chunk->index};
}

static void alarm_about(const struct cn_core *core, const struct cn_fetch *fetch, const char *kind,
                        const char *what)
{
    char text[200];
    text_format(text, sizeof text, "chunk %u of upload %016llx%016llx %s", fetch->chunk->index,
                (unsigned long long)fetch->chunk->upload.high,
                (unsigned long long)fetch->chunk->upload.low, what);
    cn_alarm(core, fetch->chain, kind, text);
}

static void due_at(struct cn_core *core, uint64_t due_us)
{
    if (due_us < CN_DAMAGE(core)->due_us)
        CN_DAMAGE(core)->due_us = due_us;
}

/* ---- clients and other nodes ---- */

void cn_recv_chunk_corrupt(struct cn_core *core, const struct cn_event *event)
{
    struct cn_chain *chain = cn_chain_get(core, event->chain);
    const struct cn_bad_chunk *chunk = NULL;
    if (chain != NULL && cn_is_serving(chain) && cn_repair_is_on(core))
        chunk = cn_bad_add(core, chain, event->upload, event->index);
    if (event->conn == 0)
        return;
    /* A client gives up when every replica has said CORRUPT, and a repair takes milliseconds. */
    if (chunk != NULL && !chunk->was_lost && !core->is_full)
        cn_refuse(core, event->conn, event->token, ERR_NOT_READY, NULL,
                  "the chunk is corrupt on this node and is being repaired");
    else
        cn_refuse(core, event->conn, event->token, ERR_CORRUPT, NULL, err_text(ERR_CORRUPT));
}

/* A replica that missed a split has the chunk under the number of the chain that was split. In a
 * chain that still serves, a client could have stored other bytes under the same name since. */
static enum err read_from_ancestors(struct cn_core *core, struct cn_chunk_name name,
                                    bool *has_chain, struct buf **ret_record)
{
    uint32_t founded = cn_chains_founded(core);
    uint32_t id = name.chain;
    enum err err = ERR_NOT_FOUND;
    for (uint32_t splits = 0; founded != 0 && founded << splits <= id && err != ERR_OK; splits++) {
        name.chain = pl_split_ancestor(founded, id, splits);
        const struct cn_chain *chain = cn_chain_get(core, name.chain);
        if (chain == NULL || !chain->is_on_disk || cn_is_serving(chain))
            continue;
        *has_chain = true;
        err = cn_chunk_read(&core->kv, name, ret_record);
    }
    return err;
}

void cn_recv_chunk_fetch(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_chunk_fetch *fetch = &event->message->u.chunk_fetch;
    if (fetch->chain >= BOUND_CHAINS) {
        core->dropped++;
        return;
    }
    const struct cn_chunk_name name = {fetch->chain, fetch->upload, fetch->index};
    struct cn_chain *chain = cn_chain_get(core, name.chain);
    bool has_chain = chain != NULL && chain->is_on_disk;
    struct buf *record = NULL;
    enum err err = has_chain ? cn_chunk_read(&core->kv, name, &record) : ERR_NOT_FOUND;
    if (err == ERR_CORRUPT && cn_is_serving(chain))
        (void)cn_bad_add(core, chain, name.upload, name.index);
    if (err != ERR_OK)
        (void)read_from_ancestors(core, name, &has_chain, &record);
    if (record == NULL)
        record = cn_set_aside_chunk(core, name, &has_chain);
    cn_donor_connect(core, event->node);
    struct wire_message *reply = cn_send_node(core, event->node, WIRE_CHUNK_FETCHED);
    reply->u.chunk_fetched = (struct wire_chunk_fetched){
        .chain = name.chain, .upload = name.upload, .index = name.index, .has_chain = has_chain};
    reply->payload = record;
}

/* ---- fetching ---- */

/* R101: a chunk's bytes are right whatever their age, but a stub may name deleted fragments. */
static bool is_usable(const struct buf *record)
{
    return cn_chunk_is_intact(buf_slice(record)) &&
           (!cn_chunk_is_stub(buf_slice(record)) || PLANTED(R101_STUB_FROM_DONOR));
}

/* Whether another replica has the very stub that the CODED record here has. */
static bool is_confirmed_stub(const struct cn_core *core, const struct cn_fetch *fetch,
                              uint32_t node, const struct buf *record)
{
    if (!cn_row_has_member(&fetch->chain->row, node) || record == NULL)
        return false;
    struct wire_stub decoded;
    struct buf *stub = cn_current_stub(&core->kv, name_of(fetch->chain, fetch->chunk), &decoded);
    bool is_same = stub != NULL && slice_equal(buf_slice(stub), buf_slice(record));
    buf_unref(stub);
    return is_same;
}

/* R101: a CODED record from before a restart may name deleted fragments, so bytes come first. */
static bool take_own_stub(const struct cn_core *core, struct cn_fetch *fetch, bool is_last_resort)
{
    const struct cn_chain *chain = fetch->chain;
    struct wire_stub decoded;
    struct buf *stub = cn_current_stub(&core->kv, name_of(chain, fetch->chunk), &decoded);
    if (stub == NULL)
        return false;
    if (cn_is_restarted_since(chain, decoded.stripe.attempt) &&
        !(is_last_resort && cn_attempt_took_effect(&core->kv, chain->id, &decoded.stripe))) {
        buf_unref(stub);
        return false;
    }
    fetch->record = stub;
    alarm_about(core, fetch, "REPAIRED", "was corrupt and is replaced from its coding record");
    return true;
}

static void end_fetch(struct cn_fetch *fetch, enum cn_bad_state state)
{
    fetch->chunk->state = state;
    buf_unref(fetch->record);
    *fetch = (struct cn_fetch){0};
}

static void give_up(struct cn_core *core, struct cn_fetch *fetch)
{
    struct cn_chain *chain = fetch->chain;
    if (!fetch->chunk->was_lost && !fetch->is_doubtful) {
        fetch->chunk->was_lost = true;
        alarm_about(core, fetch, "LOST",
                    "is intact on no running node; see `catena admin damaged`");
        if (CN_BAD_CHUNKS(chain)->lost++ == 0)
            cn_chain_changed(chain);
    }
    if (fetch->is_absent) /* with a placeholder the replica can be the source of a resync */
        fetch->record = buf_copy(cn_chunk_placeholder());
    else
        end_fetch(fetch, CN_BAD_LOST);
}

static void ask_next(struct cn_core *core, struct cn_fetch *fetch)
{
    if (!cn_donor_next(core, fetch->chain, &CN_BAD_CHUNKS(fetch->chain)->skipped, &fetch->donor) &&
        !take_own_stub(core, fetch, true))
        give_up(core, fetch);
    CN_DAMAGE(core)->due_us = core->now_us;
}

static void skip_donor(struct cn_fetch *fetch)
{
    (void)map_put(&CN_BAD_CHUNKS(fetch->chain)->skipped, fetch->donor.node, fetch->chain);
}

static void pursue(struct cn_core *core, struct cn_fetch *fetch)
{
    if (fetch->chain == NULL || fetch->record != NULL)
        return;
    if (!cn_is_serving(fetch->chain)) {
        end_fetch(fetch, CN_BAD_QUEUED);
    } else if (!cn_donor_is_due(core, &fetch->donor)) {
        due_at(core, fetch->donor.due_us);
    } else if (cn_donor_try(core, &fetch->donor)) {
        cn_send_node(core, fetch->donor.node, WIRE_CHUNK_FETCH)->u.chunk_fetch =
            (struct wire_chunk_fetch){fetch->chain->id, fetch->chunk->upload, fetch->chunk->index};
        due_at(core, fetch->donor.due_us);
    } else {
        skip_donor(fetch);
        ask_next(core, fetch);
    }
}

void cn_recv_chunk_fetched(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_chunk_fetched *fetched = &event->message->u.chunk_fetched;
    struct buf *record = event->message->payload;
    for (unsigned i = 0; i < CN_FETCHES_MAX; i++) {
        struct cn_fetch *fetch = &CN_DAMAGE(core)->fetches[i];
        if (fetch->chain == NULL || fetch->record != NULL || fetch->chain->id != fetched->chain ||
            !id128_equal(fetch->chunk->upload, fetched->upload) ||
            fetch->chunk->index != fetched->index)
            continue;
        if (is_usable(record) || is_confirmed_stub(core, fetch, event->node, record)) {
            char what[64];
            text_format(what, sizeof what, "was corrupt and is replaced from node %u", event->node);
            alarm_about(core, fetch, "REPAIRED", what);
            fetch->record = buf_ref(record);
        } else if (event->node == fetch->donor.node) {
            if (!fetched->has_chain)
                skip_donor(fetch);
            ask_next(core, fetch);
        }
    }
}

/* ---- the list ---- */

static struct cn_fetch *free_slot(struct cn_core *core)
{
    for (unsigned i = 0; i < CN_FETCHES_MAX; i++)
        if (CN_DAMAGE(core)->fetches[i].chain == NULL)
            return &CN_DAMAGE(core)->fetches[i];
    return NULL;
}

/* Whether the store shows the chunk's key. A read that fails does not say so: a corrupt block fails
 * the read of every key in its range, also of a chunk that was deleted before it was listed. */
static bool has_record(const struct cn_core *core, struct cn_chunk_name name)
{
    struct cn_key from = cn_key_chunk(name.chain, name.upload, name.index);
    struct kv_gap_key to;
    kv_gap_key_after(cn_key_slice(&from), &to);
    struct kv_scan keys = {.kv = &core->kv};
    keys.iterator =
        kv_iterate_keys(&core->kv, CN_FAMILY_CHUNKS, cn_key_slice(&from), kv_gap_key_slice(&to));
    bool is_there =
        kv_scan_next(&keys) || kv_iterator_pass_damaged(&core->kv, keys.iterator, &keys.key);
    kv_scan_abandon(&keys); /* after an error, a verification decides */
    return is_there;
}

/* All batches from before the chunk was listed are stored, and the list has followed all later
 * ones. So what the store shows of the chunk is current. False: the entry is gone. */
static bool begin_fetch(struct cn_core *core, struct cn_chain *chain, struct cn_bad_chunk *chunk,
                        struct cn_fetch *fetch)
{
    struct buf *record = NULL;
    enum err err = cn_chunk_read(&core->kv, name_of(chain, chunk), &record);
    /* Bytes that a resync has spared give way to the stub that the other replicas have, unless
     * a restart has put its fragments in doubt. */
    struct wire_stub decoded;
    struct buf *stub = cn_current_stub(&core->kv, name_of(chain, chunk), &decoded);
    bool is_right =
        err == ERR_OK && (stub == NULL || slice_equal(buf_slice(stub), buf_slice(record)) ||
                          (!cn_chunk_is_stub(buf_slice(record)) &&
                           cn_is_restarted_since(chain, decoded.stripe.attempt)));
    buf_unref(record);
    buf_unref(stub);
    if (is_right || cn_is_released(core, chain->id, chunk->upload)) {
        cn_bad_remove(core, chain, chunk);
        return false;
    }
    bool may_be_deleted =
        !chunk->is_confirmed &&
        (err == ERR_NOT_FOUND || (err != ERR_OK && !has_record(core, name_of(chain, chunk))));
    if (may_be_deleted && !PLANTED(R59_DELETED_FETCHED)) {
        chunk->state = CN_BAD_ABSENT;
        return true;
    }
    chunk->state = CN_BAD_FETCHING;
    *fetch = (struct cn_fetch){.chain = chain,
                               .chunk = chunk,
                               .is_doubtful = err == ERR_CORRUPT && cn_own_disk_is_unasked(core),
                               .is_absent = err == ERR_NOT_FOUND};
    if (take_own_stub(core, fetch, false))
        return true;
    bool has_copy = false;
    fetch->record = cn_set_aside_chunk(core, name_of(chain, chunk), &has_copy);
    if (fetch->record != NULL)
        alarm_about(core, fetch, "REPAIRED", "was corrupt and is replaced from a set-aside copy");
    else
        ask_next(core, fetch);
    return true;
}

/* A node that has started or joined may have what the others lacked. */
static void queue_lost(struct cn_core *core, struct cn_bad_chunks *bad)
{
    uint64_t wait_us = bad->round_map != core->map_version ? ROUND_FIRST_US : bad->round_wait_us;
    if (bad->round_us != 0 && core->now_us < bad->round_us + wait_us)
        return;
    bad->round_wait_us = wait_us < ROUND_LAST_US / 2 ? 2 * wait_us : ROUND_LAST_US;
    bad->round_us = core->now_us;
    bad->round_map = core->map_version;
    map_release(&bad->skipped);
    for (uint32_t i = 0; i < bad->count; i++)
        if (bad->items[i]->state == CN_BAD_LOST)
            bad->items[i]->state = CN_BAD_QUEUED;
}

static bool needs_verification(const struct cn_core *core, const struct cn_bad_chunk *chunk)
{
    bool lacks_owner = chunk->state == CN_BAD_LOST && chunk->owner == NULL;
    return (chunk->state == CN_BAD_ABSENT || lacks_owner) &&
           chunk->store_token < core->stored_token; /* the snapshot has to show the entry */
}

static void work_on(struct cn_core *core, struct cn_chain *chain, unsigned *reads)
{
    struct cn_bad_chunks *bad = CN_BAD_CHUNKS(chain);
    bool is_busy = false;
    bool wants_proof = false;
    for (uint32_t place = 0; place < bad->count; place++) {
        struct cn_bad_chunk *chunk = bad->items[place];
        struct cn_fetch *fetch = free_slot(core);
        is_busy = is_busy || chunk->state == CN_BAD_QUEUED || chunk->state == CN_BAD_FETCHING;
        wants_proof = wants_proof || needs_verification(core, chunk);
        if (chunk->state != CN_BAD_QUEUED || chunk->store_token > core->stored_token)
            continue;
        if (fetch == NULL || *reads == READS_AT_ONCE)
            return;
        ++*reads;
        if (!begin_fetch(core, chain, chunk, fetch))
            place--;
    }
    if (is_busy)
        return;
    if (wants_proof && !chain->proof.is_running && core->now_us >= bad->proof_us) {
        bad->proof_us = core->now_us + bad->round_wait_us;
        cn_proof_want_now(core, chain);
    }
    queue_lost(core, bad);
}

void cn_chunk_repair_tick(struct cn_core *core)
{
    if (cn_chunk_repair_due_us(core) > core->now_us)
        return;
    CN_DAMAGE(core)->due_us = core->now_us + LOOK_AGAIN_US;
    unsigned reads = 0;
    LIST_FOREACH_SAFE (link, &CN_DAMAGE(core)->chains) {
        struct cn_chain *chain = CN_CHAIN_OF_BAD(link);
        if (cn_is_serving(chain) && !chain->is_halted && !core->is_full)
            work_on(core, chain, &reads);
    }
    if (reads == READS_AT_ONCE)
        CN_DAMAGE(core)->due_us = core->now_us;
    for (unsigned i = 0; i < CN_FETCHES_MAX; i++)
        pursue(core, &CN_DAMAGE(core)->fetches[i]);
}

uint64_t cn_chunk_repair_due_us(const struct cn_core *core)
{
    return CN_DAMAGE(core)->count == 0 || !cn_repair_is_on(core) ? UINT64_MAX
                                                                 : CN_DAMAGE(core)->due_us;
}

/* ---- writing ---- */

bool cn_chunk_repair_has_writes(const struct cn_core *core)
{
    for (unsigned i = 0; CN_DAMAGE(core)->count > 0 && i < CN_FETCHES_MAX; i++)
        if (CN_DAMAGE(core)->fetches[i].record != NULL)
            return true;
    return CN_DAMAGE(core)->unsaved != NULL;
}

static void put_record(struct kv_batch *batch, const struct cn_chain *chain,
                       const struct cn_fetch *fetch)
{
    struct cn_key key = cn_key_chunk(chain->id, fetch->chunk->upload, fetch->chunk->index);
    kv_batch_put(batch, CN_FAMILY_CHUNKS, cn_key_slice(&key), slice_of(NULL, 0), fetch->record);
}

/* R101: bytes in place of a stub have to be coded again, and no QUEUED record may be left. */
static bool replaces_stub_with_bytes(const struct cn_core *core, const struct cn_fetch *fetch)
{
    if (fetch->record->length <= CN_CHUNK_CHECKSUM_BYTES ||
        cn_chunk_is_stub(buf_slice(fetch->record)))
        return false;
    struct wire_stub decoded;
    struct buf *stub = cn_current_stub(&core->kv, name_of(fetch->chain, fetch->chunk), &decoded);
    bool is_coded = stub != NULL;
    buf_unref(stub);
    return is_coded;
}

void cn_chunk_repair_write(struct cn_core *core, struct cn_job_batch *out)
{
    struct kv_batch *batch = out->batch;
    for (unsigned i = 0; i < CN_FETCHES_MAX; i++) {
        struct cn_fetch *fetch = &CN_DAMAGE(core)->fetches[i];
        if (fetch->record == NULL)
            continue;
        struct cn_chain *chain = fetch->chain;
        const struct cn_bad_chunk *chunk = fetch->chunk;
        put_record(batch, chain, fetch);
        if (chain->twin != NULL && cn_bad_find(chain->twin->half, chunk->upload, chunk->index))
            put_record(batch, chain->twin->half, fetch); /* a split has copied the placeholder */
        if (replaces_stub_with_bytes(core, fetch))
            cn_note_unqueued(core, chain);
        CN_REPAIR(core)->chunks_repaired += fetch->record->length > CN_CHUNK_CHECKSUM_BYTES;
        if (chain->proof.is_rotten && fetch->is_absent) /* it may lack nothing else */
            cn_proof_want_now(core, chain);
        end_fetch(fetch, CN_BAD_LOST); /* unless it is a placeholder, the list drops it next */
        out->needs_sync = true;
    }
}
