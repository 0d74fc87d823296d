/* The interface: one step for each event, and which operation each message is. */
#include "base/generic/owning_map.h"
#include "base/generic/u64.h"
#include "chainnode/core/chain.h"
#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/coding/job.h"
#include "chainnode/core/coding/recv_fate_ask.h"
#include "chainnode/core/coding/stripe_check.h"
#include "chainnode/core/fragment/fetch.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/heartbeat.h"
#include "chainnode/core/holder/holder.h"
#include "chainnode/core/holder/serve.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/usage.h"
#include "chainnode/core/jobs.h"
#include "chainnode/core/objects/load.h"
#include "chainnode/core/read/list.h"
#include "chainnode/core/read/list_queue.h"
#include "chainnode/core/read/poll.h"
#include "chainnode/core/read/read.h"
#include "chainnode/core/read/stub_answer.h"
#include "chainnode/core/repair/chunk_repair.h"
#include "chainnode/core/repair/damage_list.h"
#include "chainnode/core/repair/logged_names.h"
#include "chainnode/core/repair/record_fetch.h"
#include "chainnode/core/repair/record_repair.h"
#include "chainnode/core/replica/deletions.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/replica/read_wait.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/replication/ack.h"
#include "chainnode/core/replication/idle.h"
#include "chainnode/core/replication/recv_forward.h"
#include "chainnode/core/replication/recv_mark.h"
#include "chainnode/core/rescue.h"
#include "chainnode/core/rescue/preserve.h"
#include "chainnode/core/rescue/readers.h"
#include "chainnode/core/rescue/recv_rescue.h"
#include "chainnode/core/resync/recv_verified.h"
#include "chainnode/core/resync/sync_pace.h"
#include "chainnode/core/resync/sync_source.h"
#include "chainnode/core/resync/sync_target.h"
#include "chainnode/core/row.h"
#include "chainnode/core/snapshot/held_writes.h"
#include "chainnode/core/snapshot/survey.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/link.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/store.h"
#include "chainnode/core/structs.h"
#include "chainnode/core/transaction/finish.h"
#include "chainnode/core/transaction/queue.h"
#include "chainnode/core/transaction/recv_resolve.h"
#include "chainnode/core/transaction/recv_txn.h"
#include "chainnode/core/types/spaces.h"
#include "chainnode/core/write/lost_ranges.h"
#include "chainnode/core/write/orphan_parts.h"
#include "chainnode/core/write/quota_again.h"
#include "chainnode/core/write/recv_delete.h"
#include "chainnode/core/write/recv_lock.h"
#include "chainnode/core/write/recv_put.h"
#include "chainnode/core/write/recv_stage.h"
#include "chainnode/core/write/upload.h"
#include "wire/hold.h"

static struct slice copy_into(uint8_t *at, struct slice bytes)
{
    if (bytes.length > 0)
        memcpy(at, bytes.data, bytes.length);
    return slice_of(at, bytes.length);
}

enum err cn_core_new(const struct cn_options *options, uint64_t seed, uint64_t now_us,
                     const struct kv *kv, struct cn_core **ret_core)
{
    PRE(options->node != 0 && options->incarnation != 0 && options->heartbeat_us > 0 &&
        options->idle_us > 0);
    struct cn_core *core = mem_calloc(1, sizeof(struct cn_core_top));
    CN_BATCHES(core)->stores = mem_calloc(CN_STORES_MAX, sizeof(struct cn_store));
    core->chain_bytes = sizeof(struct cn_chain_top);
    core->options = *options;
    core->strings = mem_alloc(options->address.length + options->zone.length);
    core->options.address = copy_into(core->strings, options->address);
    core->options.zone = copy_into(core->strings + options->address.length, options->zone);
    if (core->options.pending_bytes_max == 0)
        core->options.pending_bytes_max = BOUND_NODE_PENDING_BYTES;
    if (core->options.history_keep_ms == 0)
        core->options.history_keep_ms = BOUND_HISTORY_MS;
    if (core->options.history_bytes_max == 0)
        core->options.history_bytes_max = BOUND_HISTORY_BYTES;
    if (core->options.key_log_bytes_max == 0)
        core->options.key_log_bytes_max = CN_KEY_LOG_BYTES;
    core->kv = *kv;
    core->kv.failure = &core->read_failure;
    core->content_seed = content_sum_seed(&options->cluster);
    prng_init(&core->prng, seed);
    list_init(&core->active);
    list_init(&core->dirty);
    list_init(&CN_READERS(core)->lists);
    list_init(&CN_READERS(core)->scans);
    list_init(&CN_READERS(core)->polls);
    list_init(&CN_READERS(core)->polls_unloaded);
    list_init(&core->purges);
    list_init(&core->held_purges);
    CN_CODING(core)->due_us = UINT64_MAX;
    CN_DAMAGE(core)->losses_due_us = UINT64_MAX;
    list_init(&CN_SNAPSHOTS(core)->held);
    list_init(&CN_DAMAGE(core)->chains);
    list_init(&CN_QUOTAS(core)->stale);
    list_init(&CN_QUOTAS(core)->waits);
    list_init(&CN_FRAGMENT_STATE(core)->loopback);
    list_init(&CN_FRAGMENT_STATE(core)->fetches);
    CN_FRAGMENT_STATE(core)->due_us = UINT64_MAX;
    cn_txns_init(core);
    core->now_us = now_us;
    /* Nodes that start together do not beat together. */
    CN_HEARTBEAT(core)->next_beat_us =
        now_us + prng_below(&core->prng, options->heartbeat_us / 10 + 1);
    core->next_idle_us = now_us + prng_below(&core->prng, options->idle_us);
    core->next_uploads_us = now_us + options->upload_idle_us / 4 + 1;
    enum err err = cn_load(core);
    if (err == ERR_OK)
        err = cn_bad_chunks_load(core);
    if (err == ERR_OK)
        err = cn_lost_records_load(core);
    if (err == ERR_OK)
        err = cn_slots_load(core);
    if (core->read_failure != ERR_OK)
        err = core->read_failure;
    if (err != ERR_OK) {
        cn_core_free(core);
        return err;
    }
    *ret_core = core;
    return ERR_OK;
}

void cn_core_free(struct cn_core *core)
{
    if (core == NULL)
        return;
    struct cn_effects nowhere;
    cn_effects_init(&nowhere);
    core->effects = &nowhere;
    cn_list_queue_release(core);
    cn_polls_free(core);
    cn_record_repair_free(core);
    cn_bad_chunks_free(core);
    mem_free(CN_WRITERS(core)->blocked_keys);
    size_t cursor = 0;
    struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL)
        cn_chain_free(core, chain);
    map_release(&core->chains);
    cn_entries_bury(core);
    for (unsigned kind = 0; kind < CN_INDEX_COUNT; kind++)
        map_release(&core->keys[kind]);
    cursor = 0;
    struct cn_peer *peer;
    while ((peer = map_next(&core->peers, &cursor, NULL)) != NULL) {
        mem_free(peer->address);
        mem_free(peer);
    }
    map_release(&core->peers);
    map_free_values(&core->buckets);
    cn_config_pages_drop(core);
    kv_batch_free(core->map_batch);
    cn_uploads_free(core);
    cn_purges_free(core);
    cn_coding_free(core);
    cn_quota_waits_free(core);
    cn_holder_free(core);
    cn_loopback_free(core);
    cn_txns_free(core);
    cn_held_writes_free(core);
    cn_catalog_free(core);
    cn_deletions_free(core);
    cn_survey_free(core);
    cn_logged_names_free(core);
    cn_groups_free(core);
    mem_free(CN_ORDERS(core)->items);
    cn_usages_release(core);
    cn_readers_end(core, NULL);
    map_release(&CN_RESCUE(core)->readers);
    cn_set_aside_release(core);
    for (uint32_t i = 0; i < CN_STORES_MAX; i++)
        mem_free(CN_BATCHES(core)->stores[i].chains);
    mem_free(CN_BATCHES(core)->stores);
    cn_effects_release(&nowhere);
    cn_arena_release(core);
    mem_free(core->strings);
    mem_free(core);
}

static bool is_background(const struct wire_forward *forward)
{
    return forward->kind == WIRE_ENTRY_DECODED || cn_space_of(forward->bucket) == CN_SPACE_CODING;
}

static void receive_node(struct cn_core *core, const struct cn_event *event)
{
    unsigned type = event->message->type;
    if (type == WIRE_FORWARD && !is_background(&event->message->u.forward))
        cn_pace_note_client(core);
    if (type == WIRE_FORWARD)
        cn_recv_forward(core, event);
    else if (type == WIRE_MARK)
        cn_recv_mark(core, event);
    else if (type == WIRE_ACK)
        cn_recv_ack(core, event);
    else if (type == WIRE_RESOLVE)
        cn_recv_resolve(core, &event->message->u.resolve);
    else if (type == WIRE_SYNC_BEGIN)
        cn_recv_sync_begin(core, event);
    else if (type == WIRE_SYNC_ITEMS)
        cn_recv_sync_items(core, event);
    else if (type == WIRE_SYNC_ACK)
        cn_recv_sync_ack(core, event);
    else if (type == WIRE_CHUNK_FETCH)
        cn_recv_chunk_fetch(core, event);
    else if (type == WIRE_CHUNK_FETCHED)
        cn_recv_chunk_fetched(core, event);
    else if (type == WIRE_RECORDS_FETCH)
        cn_recv_records_fetch(core, event);
    else if (type == WIRE_RECORDS_FETCHED)
        cn_recv_records_fetched(core, event);
    else if (type == WIRE_FRAGMENT)
        cn_recv_fragment(core, event);
    else if (type == WIRE_FRAGMENT_DONE && event->message->u.fragment_done.request != 0)
        cn_recv_fragment_done(core, &event->message->u.fragment_done);
    else if (type == WIRE_FATE_ASK)
        cn_recv_fate_ask(core, event);
    else if (type == WIRE_ROWS)
        cn_recv_rows(core, &event->message->u.rows);
    else if (type == WIRE_ROW_ASK)
        cn_recv_row_ask(core, event->node, &event->message->u.row_ask);
    else if (!cn_holder_receive(core, event))
        core->dropped++;
}

static void receive_hold(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_chunk_get *hold = &event->message->u.chunk_get;
    cn_purge_postpone(core, hold->upload);
    cn_refuse(core, event->conn, hold->request, ERR_UPLOAD_GONE, NULL, NULL);
}

static void receive_client(struct cn_core *core, const struct cn_event *event)
{
    unsigned type = event->message->type;
    if ((core->txns.is_active || type == WIRE_TXN) && cn_queue_takes(core, event))
        return;
    if (type == WIRE_PUT)
        cn_recv_put(core, event);
    else if (type == WIRE_DELETE)
        cn_recv_delete(core, event);
    else if (type == WIRE_STAGE)
        cn_recv_stage(core, event);
    else if (type == WIRE_ABORT)
        cn_recv_abort(core, event);
    else if (type == WIRE_GET)
        cn_recv_get(core, event);
    else if (type == WIRE_LIST || type == WIRE_PARTS_LIST)
        cn_recv_list(core, event);
    else if (type == WIRE_TXN)
        cn_recv_txn(core, event);
    else if (type == WIRE_LOCK)
        cn_recv_lock(core, event);
    else if (type == WIRE_CHANGES)
        cn_recv_changes(core, event);
    else if (type == WIRE_RESCUE && event->message->u.rescue.step == WIRE_RESCUE_GIVE_UP)
        cn_recv_give_up(core, event);
    else if (type == WIRE_RESCUE)
        cn_recv_rescue(core, event);
    else if (wire_is_hold(event->message))
        receive_hold(core, event);
    else if (type == WIRE_CHUNK_GET)
        cn_recv_chunk_get(core, event);
    else if (type == WIRE_DAMAGE_LIST)
        cn_recv_damage_list(core, event);
    else {
        core->dropped++;
        cn_refuse(core, event->conn, wire_message_request(event->message), ERR_UNSUPPORTED, NULL,
                  NULL);
    }
}

static void receive_master(struct cn_core *core, const struct cn_event *event)
{
    unsigned type = event->message->type;
    if (type == WIRE_BEAT_REPLY)
        cn_recv_beat_reply(core, &event->message->u.beat_reply);
    else if (type == WIRE_CONFIG)
        cn_recv_config(core, event->message);
    else if (type == WIRE_DECIDED)
        cn_recv_decided(core, &event->message->u.decided);
    else if (type != WIRE_REFUSED) /* the driver looks for another master */
        core->dropped++;
}

/* R9: what was sent while the connection was down is lost; both sides say where they are. */
static void node_up(struct cn_core *core, uint32_t node)
{
    struct cn_peer *peer = cn_peer(core, node);
    if (peer != NULL) {
        peer->is_up = true;
        peer->is_refused = false;
    }
    LIST_FOREACH_SAFE (link, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(link, struct cn_chain, active);
        if (cn_row_has_member(&chain->row, node) || chain->row.joiner.node == node)
            cn_idle_chain(core, chain, true);
    }
}

static void node_down(struct cn_core *core, uint32_t node, bool is_refused)
{
    struct cn_peer *peer = cn_peer(core, node);
    if (peer == NULL)
        return;
    peer->is_up = false;
    if (is_refused && !peer->is_refused)
        core->is_beat_wanted = true;
    peer->is_refused = is_refused;
}

static void space(struct cn_core *core, const struct cn_event *event)
{
    CN_HEARTBEAT(core)->space_total = event->space_total;
    CN_HEARTBEAT(core)->space_free = event->space_free;
    CN_HEARTBEAT(core)->data_bytes = event->data_bytes;
    CN_RESCUE(core)->pinned_bytes = event->pinned_bytes;
    uint8_t spare = event->is_full ? (uint8_t)event->spare : 0;
    if (core->is_full == event->is_full && core->spare == spare)
        return;
    core->spare = spare;
    if (core->is_full != event->is_full) {
        core->is_full = event->is_full;
        core->is_beat_wanted = true;
        CN_RESCUE(core)->is_look_due = true;
        TRACE(&core->options.trace, "disk reserve %s", core->is_full ? "reached" : "free again");
    }
    LIST_FOREACH (node, &core->active) {
        cn_chain_touch(core, CONTAINER_OF(node, struct cn_chain, active));
    }
}

static void tick(struct cn_core *core)
{
    cn_idle_tick(core);
    cn_reads_expire(core);
    cn_held_writes_resume(core, receive_client);
    cn_jobs_tick(core);
    cn_quota_waits_tick(core, receive_client);
    cn_heartbeat_tick(core);
}

void cn_core_step(struct cn_core *core, const struct cn_event *event, struct cn_effects *effects)
{
    cn_arena_reset(core);
    cn_entries_bury(core);
    if (core->is_dead)
        return;
    uint32_t first_effect = effects->count;
    core->effects = effects;
    core->now_us = event->now_us;
    if (event->wall_ms != 0)
        core->wall_ms = event->wall_ms;
    switch (event->kind) {
    case CN_EVENT_TICK:
        tick(core);
        break;
    case CN_EVENT_RECEIVE_NODE:
        receive_node(core, event);
        break;
    case CN_EVENT_RECEIVE_CLIENT:
        /* Background work does not yield to health checks, which read no bucket (R168). */
        if (event->message->type != WIRE_GET || event->message->u.get.bucket != 0)
            cn_pace_note_client(core);
        if (core->holds_count == 0 || !cn_held_writes_add(core, event))
            receive_client(core, event);
        break;
    case CN_EVENT_RECEIVE_MASTER:
        receive_master(core, event);
        cn_held_writes_resume(core, receive_client);
        break;
    case CN_EVENT_CLIENT_GONE:
        cn_entries_forget_conn(core, event->conn);
        cn_reads_forget_conn(core, event->conn);
        cn_lists_forget_conn(core, event->conn);
        cn_polls_forget_conn(core, event->conn);
        cn_quota_waits_forget_conn(core, event->conn);
        cn_queue_forget_conn(core, event->conn);
        cn_held_writes_forget_conn(core, event->conn);
        cn_readers_forget_conn(core, event->conn);
        break;
    case CN_EVENT_NODE_UP:
        node_up(core, event->node);
        break;
    case CN_EVENT_NODE_DOWN:
        node_down(core, event->node, event->refused);
        break;
    case CN_EVENT_LINK:
        cn_recv_link(core, event);
        break;
    case CN_EVENT_STORED:
        cn_recv_stored(core, event);
        break;
    case CN_EVENT_SPACE:
        space(core, event);
        break;
    case CN_EVENT_FLUSH:
        cn_quota_waits_tick(core, receive_client);
        cn_jobs_step(core);
        if (!list_is_empty(&CN_FRAGMENT_STATE(core)->loopback)) {
            cn_loopback_deliver(core, receive_node);
            cn_jobs_step(core);
        }
        if (core->txns.is_active)
            cn_txns_flush(core, receive_client);
        cn_flush(core);
        cn_heartbeat_tick(core);
        break;
    case CN_EVENT_VERIFIED:
        cn_recv_verified(core, event);
        cn_orphan_parts_end(core, event);
        break;
    case CN_EVENT_WORKED:
        event->work->done(core, event->work);
        break;
    case CN_EVENT_FOLDER:
        cn_recv_folder(core, event);
        break;
    case CN_EVENT_FRAGMENT_CORRUPT:
        (void)cn_recv_fragment_corrupt(core, event->fragment);
        break;
    case CN_EVENT_FRAGMENTS_SCRUBBED:
        cn_holder_scrubbed(core);
        cn_stripe_check_begin(core);
        break;
    case CN_EVENT_CHUNK_CORRUPT:
        cn_recv_chunk_corrupt(core, event);
        break;
    }
    if (core->are_peers_stale && !core->is_dead)
        cn_peers_refresh(core);
    if (core->read_failure != ERR_OK && !core->is_dead) {
        /* The step may have taken an unreadable record for an absent one. */
        cn_effects_truncate(effects, first_effect);
        cn_disk_failed(core, core->read_failure);
    }
}

void cn_core_try_get(struct cn_core *core, const struct cn_event *event, const struct kv *cached,
                     const bool *has_missed, struct cn_effects *effects)
{
    PRE(event->kind == CN_EVENT_RECEIVE_CLIENT && event->message->type == WIRE_GET);
    uint32_t first_effect = effects->count;
    core->whole_kv = core->kv;
    core->kv.ops = cached->ops;
    core->kv.context = cached->context;
    core->has_missed = has_missed;
    cn_core_step(core, event, effects);
    if (*has_missed) {
        for (uint32_t i = first_effect; i < effects->count; i++)
            INVARIANT(effects->items[i].kind == CN_EFFECT_REPLY);
        cn_effects_truncate(effects, first_effect);
    }
    core->kv = core->whole_kv;
    core->has_missed = NULL;
}

uint64_t cn_core_deadline_us(const struct cn_core *core)
{
    if (core->is_dead)
        return UINT64_MAX;
    if (core->is_reading || CN_READERS(core)->polls_left > 0)
        return core->now_us;
    uint64_t deadline = u64_min(CN_HEARTBEAT(core)->next_beat_us, core->next_idle_us);
    deadline = u64_min(deadline, cn_jobs_due_us(core));
    if (cn_has_batch_slot(core))
        deadline = u64_min(deadline, cn_stored_map_due_us(core));
    if (CN_QUOTAS(core)->waits_count > 0)
        deadline = u64_min(deadline, cn_quota_waits_due_us(core));
    if (core->parked_count > 0)
        deadline = u64_min(deadline, core->lease_until_us);
    if (CN_READERS(core)->polls_count > 0)
        deadline = u64_min(deadline, core->polls_due_us);
    return deadline;
}
