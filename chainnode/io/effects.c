#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/store/space/kv_space.h"
#include "base/system/clock.h"
#include "base/system/failed_reads.h"
#include "base/text.h"
#include "base/tls/tls.h"
#include "chainnode/io/corrupt_restart.h"
#include "chainnode/io/load/written.h"
#include "chainnode/io/node.h"
#include "chainnode/io/preserved/folders.h"

/* The first reason wins: it is the cause of the others. */
void node_halt(struct node *node, enum err err, const char *text)
{
    if (node->is_halted)
        return;
    node->is_halted = true;
    node->halt_err = err;
    if (err == ERR_NO_SPACE) /* RocksDB reports no refusal, and the next start should know of it */
        kv_space_refused(node->settings->own.directory);
    if (err == ERR_DISK_LOST || err == ERR_NO_SPACE || err == ERR_SHORTAGE)
        node->has_store_failed = true;
    text_format(node->halt_text, sizeof node->halt_text, "%s",
                text == NULL || text[0] == '\0' ? err_text(err) : text);
}

void node_halt_to_repair(struct node *node, const char *text)
{
    node->wants_again = true;
    node->is_halted = false;
    node_halt(node, ERR_CORRUPT, text);
}

/* What the core says of the disk is about this directory. */
static void on_halt(struct node *node, const struct cn_effect *effect)
{
    char text[sizeof node->halt_text];
    enum err err = effect->is_corrupt ? ERR_CORRUPT : effect->err;
    node->has_store_failed = node->has_store_failed || effect->is_corrupt;
    if (effect->is_corrupt &&
        corrupt_restart_note(node->settings->own.directory, effect->chain, node->wall_ms)) {
        node->wants_again = true;
        node_halt(node, err, "a record on disk cannot be read: the node restarts to repair it");
        return;
    }
    /* A start releases the ballast (D165). */
    if (effect->err == ERR_NO_SPACE && !atomic_load(&node->stop_asked))
        node->wants_again = true;
    bool is_disk = effect->err == ERR_DISK_LOST || effect->err == ERR_NO_SPACE;
    if (is_disk)
        text_format(text, sizeof text, "%.300s: %s", node->settings->own.directory, effect->text);
    node_halt(node, err, is_disk ? text : effect->text);
}

static void on_peer(struct node *node, const struct cn_effect *effect)
{
    char address[BOUND_ADDRESS_BYTES + 1];
    node->wants_own = true; /* it dials */
    if (effect->address.length == 0) {
        links_remove(node->peers, effect->node);
        peers_forget(node->paths, effect->node);
        return;
    }
    if (effect->address.length > BOUND_ADDRESS_BYTES)
        return;
    memcpy(address, effect->address.data, effect->address.length);
    address[effect->address.length] = '\0';
    links_set(node->peers, effect->node, address);
}

static struct wire_node_profile profile_of(const struct node *node)
{
    const struct space *values =
        node->values_space.total_bytes != 0 ? &node->values_space : &node->space;
    return (struct wire_node_profile){
        .host = slice_of_text(node->settings->host),
        .is_weight_auto = node->settings->is_weight_auto,
        .volume = node->volume,
        .capacity = values->total_bytes,
        .free = values->free_bytes,
        .reserve = space_reserve_bytes(values),
        .is_records_disk_low = space_limiting(&node->space, &node->values_space) != values,
    };
}

/* The scrub posts its findings before it ends a pass, so the mailbox is looked at second. */
static void report_scrub(struct node *node, struct wire_scrub *scrub)
{
    struct cn_fragment_counts fragments;
    verifier_tell(node->verifier, scrub);
    cn_core_fragments(node->core, &fragments);
    scrub->fragments_corrupt = fragments.corrupt;
    scrub->fragments_lacking = fragments.lacking;
    scrub->is_auditing = fragments.audits > 0 || !mailbox_is_empty(&node->mailbox);
}

/* R43, R68. The core has reported how long its batches wait. */
static void report_disk(struct node *node, struct wire_heartbeat *beat)
{
    enum { PROMPT_MS = 100 };
    uint64_t now_us = clock_monotonic_us();
    beat->failed_reads = failed_reads_total();
    bool has_caught_up = beat->disk_wait_ms < PROMPT_MS && beat->disk_us < PROMPT_MS * 1000ULL &&
                         beat->disk_done_ms != 0 && beat->disk_done_ms <= PROMPT_MS;
    disk_meter_written(node->disk_meter, now_us, written_bytes(), has_caught_up);
    uint64_t chunk_us = chunk_reader_waited_us(node->reader);
    uint64_t get_us = get_queue_waited_us(node->gets);
    uint64_t read_ms = (chunk_us > get_us ? chunk_us : get_us) / 1000;
    if (read_ms > beat->disk_wait_ms)
        beat->disk_wait_ms = read_ms;
    cpu_wait_look(&node->cpu_wait, node->disk_meter, now_us, beat->disk_wait_ms);
    disk_meter_discount(node->disk_meter, now_us, &beat->disk_wait_ms, &beat->disk_us);
}

static void send_master(struct node *node, struct wire_message *message)
{
    struct wire_peer_unreached unreached[BOUND_PEERS_HEARD];
    if (message->type == WIRE_HEARTBEAT) {
        struct wire_heartbeat *beat = &message->u.heartbeat;
        report_scrub(node, &beat->scrub);
        report_disk(node, beat);
        struct tls_credential certificate = tls_current(node->settings->own.tls);
        beat->certificate_end_s = (uint64_t)certificate.ends_s;
        beat->certificate = certificate.name.serial;
        beat->tls = transport_tls(node->transport);
        beat->wall_ms = node->wall_ms;
        beat->profile = profile_of(node);
        beat->unreached = unreached;
        beat->unreached_count =
            links_unreached(node->peers, node->now_us, unreached, BOUND_PEERS_HEARD);
    }
    masters_send(node->masters, message, node->now_us);
    if (message->type == WIRE_HEARTBEAT)
        pulse_sent(node->pulse, masters_pulse_conn(node->masters), message);
}

/* Clients read chunks from the last replica on their host (R180), so only that one keeps them in
 * the page cache. */
static void tell_cold(const struct node *node, struct kv_batch *batch)
{
    struct cn_chain_view view;
    for (size_t i = 0; i < batch->count; i++) {
        struct kv_op *op = &batch->ops[i];
        if (op->family == CN_FAMILY_CHUNKS && op->payload != NULL &&
            cn_core_view(node->core, bytes_get_u32(op->key.data), &view))
            op->is_cold = view.role != CN_ROLE_TAIL && view.role != CN_ROLE_SINGLE &&
                          !peers_is_remote(node->paths, view.successor);
    }
}

static void run(struct node *node, struct cn_effect *effect)
{
    switch (effect->kind) {
    case CN_EFFECT_SEND_NODE:
        if (!peers_send(node->paths, effect->node, &effect->message))
            node->counters.lost_sends++;
        else if (effect->message.type == WIRE_SYNC_ITEMS)
            node->counters.copied_out_bytes += buf_slice(effect->message.payload).length;
        return;
    case CN_EFFECT_SEND_MASTER:
        send_master(node, &effect->message);
        return;
    case CN_EFFECT_REPLY:
        (void)transport_send(node->transport, effect->conn, &effect->message);
        return;
    case CN_EFFECT_STORE:
        space_submitted(&node->space, effect->batch->bytes);
        atomic_fetch_add(&node->batches_waiting, 1u);
        tell_cold(node, effect->batch);
        store_writer_queue(node->writer, effect->token, effect->batch, effect->sync);
        effect->batch = NULL;
        node->batches_submitted++;
        return;
    case CN_EFFECT_PEER:
        on_peer(node, effect);
        return;
    case CN_EFFECT_VERIFY:
        verifier_submit(node->verifier, effect->token, effect->chain, effect->depth,
                        node->batches_submitted);
        return;
    case CN_EFFECT_WORK:
        work_pool_submit(effect->work->kind == CN_WORK_SCAN ? node->scans : node->works,
                         effect->work);
        effect->work = NULL;
        return;
    case CN_EFFECT_LEAVE_BEHIND:
        verifier_bad_table(node->verifier, effect->chain);
        node->has_damage = true; /* the loop looks at it */
        return;
    case CN_EFFECT_FOLDER:
        folders_submit(node->preserved, node->writer, effect->folder, effect->folder_op);
        return;
    case CN_EFFECT_HALT:
        on_halt(node, effect);
        return;
    }
    IMPOSSIBLE("unknown effect of the core");
}

void node_run_effects(struct node *node)
{
    for (uint32_t i = 0; i < node->effects.count; i++)
        run(node, &node->effects.items[i]);
    cn_effects_clear(&node->effects);
}

void node_step(struct node *node, struct cn_event *event)
{
    if (node->is_halted)
        return;
    event->now_us = node->now_us;
    event->wall_ms = node->wall_ms;
    cn_core_step(node->core, event, &node->effects);
    node_run_effects(node);
}

void node_refuse(struct node *node, uint64_t conn, uint64_t request, enum err err, const char *text)
{
    struct wire_message message = {.type = WIRE_REFUSED};
    message.u.refused.request = request;
    message.u.refused.err = err;
    message.u.refused.text = slice_of_text(text);
    (void)transport_send(node->transport, conn, &message);
}

void node_refuse_busy(struct node *node, uint64_t conn, const struct wire_message *request)
{
    node->counters.refused_busy++;
    node_refuse(node, conn, wire_message_request(request), ERR_BUSY, READ_BUSY_TEXT);
}
