#include "chainnode/core/repair/record_fetch.h"

#include "base/bytes.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/resync/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/record_facts.h"
#include "chainnode/core/state/state.h"
#include "placement/placement.h"

/* Of records that lie under an ancestor's number, those of the chain, under its own. */
static struct buf *take_share(const struct cn_core *core, const struct cn_chain *chain,
                              unsigned family, struct slice records)
{
    struct buf *share = buf_new(records.length);
    struct cn_sync_cursor cursor = {.rest = records};
    struct slice key;
    struct slice value;
    size_t length = 0;
    for (const uint8_t *begin = records.data; cn_sync_next(&cursor, &key, &value);
         begin = cursor.rest.data) {
        bool is_of = false;
        if (!cn_record_is_of(core, chain->id, chain->row.splits, family, key, value, &is_of) ||
            !is_of)
            continue;
        memcpy(share->data + length, begin, (size_t)(cursor.rest.data - begin));
        bytes_put_u32(share->data + length + (key.data - begin), chain->id);
        length += (size_t)(cursor.rest.data - begin);
    }
    struct buf *filled = buf_view(share, 0, length);
    buf_unref(share);
    return filled;
}

/* A replica that missed a split has the records under the number of the chain that was split. */
static enum err pack_from_ancestor(struct cn_core *core, const struct wire_records_fetch *fetch,
                                   struct buf **ret_records, struct cn_key *ret_next)
{
    const struct cn_chain *chain = cn_chain_get(core, fetch->chain);
    const struct cn_chain *ancestor = NULL;
    uint32_t founded = cn_chains_founded(core);
    for (uint32_t splits = 0; founded != 0 && founded << splits <= fetch->chain; splits++) {
        const struct cn_chain *copy =
            cn_chain_get(core, pl_split_ancestor(founded, fetch->chain, splits));
        ancestor = copy != NULL && copy->is_on_disk ? copy : ancestor;
    }
    if (chain == NULL || ancestor == NULL || fetch->to.length < sizeof chain->id ||
        fetch->to.length > sizeof ret_next->bytes)
        return ERR_NOT_FOUND;
    struct cn_key from = cn_key_in_chain(ancestor->id, fetch->from);
    struct cn_key to =
        cn_key_in_chain(ancestor->id + bytes_get_u32(fetch->to.data) - chain->id, fetch->to);
    struct buf *records = NULL;
    enum err err = cn_sync_pack_readable(core, fetch->family, cn_key_slice(&from),
                                         cn_key_slice(&to), &records, ret_next);
    if (err != ERR_OK)
        return err;
    *ret_records = take_share(core, chain, fetch->family, buf_slice(records));
    buf_unref(records);
    if (ret_next->length >= sizeof chain->id)
        bytes_put_u32(ret_next->bytes, chain->id + bytes_get_u32(ret_next->bytes) - ancestor->id);
    return ERR_OK;
}

/* True: the answer waits until rescue.c has applied the pending entries that the asker's key log
 * lacks (R143). The asker repeats its request meanwhile. */
static bool awaits_replay(struct cn_core *core, struct cn_chain *chain, struct origin since)
{
    struct cn_stale_donor *donor = CN_STALE_DONOR(chain);
    if (chain->role == CN_ROLE_NONE && chain->is_complete && !chain->is_log_kept &&
        chain->committed < since.lsn && since.lsn <= chain->applied.lsn &&
        origin_compare(donor->replay_to, since) != 0) {
        donor->replay_to = since;
        donor->wants_replay = true;
        CN_RESCUE(core)->is_look_due = true;
    }
    return chain->role == CN_ROLE_NONE && (donor->wants_replay || chain->is_replaying);
}

static void note_spare(struct cn_core *core, struct cn_chain *chain, uint64_t epoch)
{
    if (CN_STALE_DONOR(chain)->spare_epoch == epoch)
        return;
    CN_STALE_DONOR(chain)->spare_epoch = epoch;
    cn_chain_changed(chain);
    core->is_beat_wanted = true;
}

static void describe_replica(const struct cn_chain *chain, struct wire_records_fetched *fetched)
{
    fetched->has_position = chain->is_on_disk && chain->is_complete && !chain->is_syncing &&
                            !chain->is_half && !chain->is_halted && !chain->lost.is_tainted &&
                            !chain->content.is_loss_accepted;
    fetched->position = chain->settled;
    fetched->restart_epoch = CN_LINEAGE(chain)->restart_epoch;
    fetched->splits = CN_LINEAGE(chain)->splits;
    fetched->is_corrupt = chain->proof.is_rotten;
}

void cn_recv_records_fetch(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_records_fetch *fetch = &event->message->u.records_fetch;
    const struct wire_sync_items range = {
        .chain = fetch->chain, .family = fetch->family, .from = fetch->from, .to = fetch->to};
    if (fetch->chain >= BOUND_CHAINS || !cn_is_summed(fetch->family) ||
        !cn_sync_is_valid(&range, slice_of(NULL, 0))) {
        core->dropped++;
        return;
    }
    struct cn_chain *chain = cn_chain_get(core, fetch->chain);
    if (chain != NULL && fetch->is_spare)
        note_spare(core, chain, fetch->head_epoch);
    if (fetch->is_spare || (chain != NULL && awaits_replay(core, chain, fetch->since)))
        return;
    struct buf *records = NULL;
    struct cn_key next;
    enum err err =
        cn_sync_pack_readable(core, fetch->family, fetch->from, fetch->to, &records, &next);
    bool has_own = err == ERR_OK && (buf_slice(records).length > 0 || next.length > 0);
    if (has_own && fetch->head_epoch != 0 && chain != NULL)
        note_spare(core, chain, 0);
    if (err == ERR_OK && !has_own) {
        buf_unref(records);
        records = NULL;
        err = pack_from_ancestor(core, fetch, &records, &next);
    }
    cn_donor_connect(core, event->node);
    struct wire_message *reply = cn_send_node(core, event->node, WIRE_RECORDS_FETCHED);
    reply->u.records_fetched = (struct wire_records_fetched){
        .chain = fetch->chain,
        .family = fetch->family,
        .from = cn_arena_keep(core, fetch->from),
        .next = cn_arena_keep(core, err == ERR_OK ? cn_key_slice(&next) : slice_of(NULL, 0)),
    };
    if (chain != NULL && (has_own || buf_slice(records).length == 0))
        describe_replica(chain, &reply->u.records_fetched);
    reply->payload = records;
}
