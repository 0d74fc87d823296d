#include "tests/scenario/chain/lib/chain_world.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/contract.h"
#include "base/features.h"
#include "base/hash.h"
#include "chainnode/core/format/work.h"
#include "chainnode/core/integrity/verify.h"
#include "tests/lib/content_check.h"
#include "tests/scenario/chain/lib/world_misses.h"
#include "tests/scenario/chain/lib/world_orders.h"

const struct uuid world_cluster = {.bytes = {1, 2, 3}};

static void tell(void *context, const char *line)
{
    struct world_node *node = context;
    if (node->world->is_telling)
        text_append(&node->world->story, "n%u: %s\n", node->id, line);
}

static void hear(void *context, const char *line)
{
    struct world_node *node = context;
    text_append(&node->world->alarms, "n%u: %s\n", node->id, line);
}

bool world_has_unconfirmed_failures;

static bool has_unconfirmed_failures(void)
{
    return world_has_unconfirmed_failures;
}

static void node_options(struct world_node *node, struct cn_options *options)
{
    *options = (struct cn_options){
        .node = node->id,
        .incarnation = node->incarnation,
        .cluster = world_cluster,
        .disk = {.bytes = {(uint8_t)node->id}},
        .address = slice_of_text("127.0.0.1:1"),
        .zone = slice_of_text("z"),
        .weight = 1,
        .heartbeat_us = 100000,
        .idle_us = 100000,
        .neighbour_us = 400000,
        .upload_idle_us = 10000000,
        .purge_grace_us = 2000000,
        .token_keep_ms = 20000,
        .history_keep_ms = WORLD_HISTORY_MS,
        .history_bytes_max = WORLD_HISTORY_BYTES,
        .key_log_bytes_max = node->world->key_log_bytes_max,
        .stripes_listed_max = WORLD_STRIPES_LISTED,
        .scan_work = node->world->scan_work,
        .clock_us = node->world->clock_us,
        .read_ahead = node->world->read_ahead,
        .has_unconfirmed_failures = has_unconfirmed_failures,
        .trace = {.emit = tell, .context = node},
        .alarm = {.emit = hear, .context = node},
    };
}

void world_start(struct world *world, uint32_t id)
{
    struct world_node *node = &world->nodes[id];
    node->incarnation++;
    node->kv = kv_memory_interface(node->store);
    struct cn_options options;
    node_options(node, &options);
    options.folders = kv_memory_folders(node->store, &options.folders_count);
    enum err err = cn_core_new(&options, id, world->now_us, &node->kv, &node->core);
    INVARIANT(err == ERR_OK);
    node->halted = ERR_OK;
    node->map_version = 0;
    node->verify_token = 0;
}

struct world *world_new(uint32_t nodes, uint32_t chains)
{
    struct world *world = mem_calloc(1, sizeof *world);
    world->now_us = 1000000;
    world->chains = chains;
    world->bucket_state = WIRE_BUCKET_ACTIVE;
    world->lease_us = 1000000;
    world->features = FEATURES_KNOWN;
    world->session = 1;
    text_init(&world->story);
    text_init(&world->alarms);
    prng_init(&world->prng, 7);
    for (uint32_t id = 1; id <= WORLD_NODES; id++)
        list_init(&world->nodes[id].works);
    for (uint32_t id = 1; id <= nodes; id++) {
        world->nodes[id].id = id;
        world->nodes[id].world = world;
        world->nodes[id].store = kv_memory_new(CN_FAMILY_COUNT);
        world_start(world, id);
    }
    return world;
}

static void drop_late(struct world_node *node)
{
    LIST_FOREACH_SAFE (link, &node->works)
        cn_work_free(CONTAINER_OF(link, struct cn_work, link));
    list_init(&node->works);
    folder_driver_release(&node->folders);
    for (uint32_t i = 0; i < node->tokens_count; i++) {
        kv_batch_free(node->late[i]);
        node->late[i] = NULL;
    }
}

void world_free(struct world *world)
{
    for (uint32_t id = 1; id <= WORLD_NODES; id++) {
        cn_core_free(world->nodes[id].core);
        drop_late(&world->nodes[id]);
        kv_memory_free(world->nodes[id].store);
    }
    world_lose_messages(world);
    world_forget_replies(world);
    free(world->queue);
    free(world->replies);
    text_release(&world->story);
    text_release(&world->alarms);
    mem_free(world);
}

void world_lose_messages(struct world *world)
{
    for (size_t i = 0; i < world->queue_count; i++)
        wire_message_release(&world->queue[i].message);
    world->queue_count = 0;
}

void world_forget_replies(struct world *world)
{
    for (size_t i = 0; i < world->replies_count; i++)
        wire_message_release(&world->replies[i].message);
    world->replies_count = 0;
}

/* ---- effects ---- */

static void keep_reply(struct world *world, uint64_t conn, const struct wire_message *message)
{
    if (world->replies_count == world->replies_capacity) {
        world->replies_capacity = world->replies_capacity * 2 + 16;
        world->replies =
            mem_realloc(world->replies, world->replies_capacity * sizeof *world->replies);
    }
    struct world_reply *reply = &world->replies[world->replies_count++];
    reply->conn = conn;
    wire_message_copy(message, &reply->message);
}

static void enqueue(struct world *world, const struct world_node *node, uint32_t to,
                    const struct wire_message *message)
{
    if (world->queue_count == world->queue_capacity) {
        world->queue_capacity = world->queue_capacity * 2 + 16;
        world->queue = mem_realloc(world->queue, world->queue_capacity * sizeof *world->queue);
    }
    struct world_message *entry = &world->queue[world->queue_count++];
    entry->from = node->id;
    entry->incarnation = node->incarnation;
    entry->to = to;
    wire_message_copy(message, &entry->message);
}

static void show_store(struct world_node *node, uint32_t at)
{
    if (node->late[at] == NULL)
        return;
    enum err err = kv_memory_apply(node->store, node->late[at]);
    INVARIANT(err == ERR_OK);
    kv_batch_free(node->late[at]);
    node->late[at] = NULL;
}

static void store(struct world_node *node, struct cn_effect *effect)
{
    INVARIANT(node->tokens_count < WORLD_STORES);
    node->late[node->tokens_count] = effect->batch;
    effect->batch = NULL;
    if (!node->are_stores_late)
        show_store(node, node->tokens_count);
    node->tokens[node->tokens_count] = effect->token;
    node->is_sync[node->tokens_count++] = effect->sync;
}

static void take_report(struct world *world, struct world_node *node,
                        const struct wire_chain_report *report)
{
    if (report->chain >= WORLD_CHAINS)
        return; /* a test has sent that chain to the node directly */
    node->flags[report->chain] = report->flags;
    node->twins[report->chain] = report->twin;
    struct world_row *row = &world->rows[report->chain];
    if (report->epoch != row->epoch || row->epoch == 0)
        return;
    if ((report->flags & WIRE_REPORT_SYNCED) != 0 && node->id == world_tail(world, report->chain))
        row->is_synced = true;
    if ((report->flags & WIRE_REPORT_DRAINED) != 0 && node->id == world_head(world, report->chain))
        row->is_drained = true;
    if ((report->flags & WIRE_REPORT_HALTED) != 0)
        row->is_halted = true;
    if (node->id == world_tail(world, report->chain))
        row->is_damaged = (report->flags & WIRE_REPORT_DAMAGED) != 0;
}

static void heartbeat(struct world *world, struct world_node *node,
                      const struct wire_heartbeat *beat)
{
    if (node->is_beat_lost)
        return;
    node->map_version = beat->map_version;
    node->says_full = beat->is_full;
    node->unrecorded_loss = beat->unrecorded_loss;
    node->old_copies = beat->old_copies;
    node->vacancies = beat->vacancies_count;
    for (uint32_t i = 0; i < beat->chains_count; i++)
        take_report(world, node, &beat->chains[i]);
    if (beat->links_count > 0) {
        node->links_reported += beat->links_count;
        node->link_reported_peer = beat->links[0].peer;
    }
    if (world->on_beat != NULL && world->on_beat(world, node->id, beat, world->on_beat_context))
        return;
    if (beat->wants_time && world->running_ms > world->time_ms)
        world->time_ms = world->running_ms;
    struct wire_retired orders[WIRE_ORDERS_MAX];
    struct wire_message reply = {.type = WIRE_BEAT_REPLY};
    reply.u.beat_reply = (struct wire_beat_reply){
        .beat = beat->beat,
        .incarnation = beat->incarnation,
        .lease = !world->are_leases_off,
        .lease_ms = world->lease_us / 1000,
        .lease_map_version = world->version,
        .features = world->features,
        .time_ms = world->time_ms,
        .clock_ms = world->clock_ms,
        .running_ms = world->running_ms,
        .repair_rate = world->repair_rate,
        .challenge = world->challenge,
        .coding_rate = world->coding_rate,
        .rescued_version = world->rescued_version,
        .old_chain = beat->old_chain,
        .old_epoch = world->gives_up_old ? beat->old_epoch : 0,
        .orders = orders,
        .orders_count = world_order_slots(world, node->id, orders),
    };
    for (uint32_t i = 0; i < beat->given_up_count && !world->are_orders_off; i++)
        orders[reply.u.beat_reply.orders_count++] = beat->given_up[i];
    if (!world->are_leases_off)
        node->lease_until_us = world->now_us + world->lease_us;
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_MASTER, .message = &reply};
    world_event(world, node->id, &event);
}

static void run_effects(struct world *world, struct world_node *node, struct cn_effects *effects)
{
    for (uint32_t i = 0; i < effects->count; i++) {
        struct cn_effect *effect = &effects->items[i];
        switch (effect->kind) {
        case CN_EFFECT_SEND_NODE:
            if (effect->message.type == WIRE_SYNC_ITEMS)
                node->syncs_sent++;
            enqueue(world, node, effect->node, &effect->message);
            break;
        case CN_EFFECT_SEND_MASTER:
            if (effect->message.type == WIRE_HEARTBEAT) {
                struct wire_message copy; /* the reply steps the core that owns the original */
                wire_message_copy(&effect->message, &copy);
                heartbeat(world, node, &copy.u.heartbeat);
                wire_message_release(&copy);
            }
            break;
        case CN_EFFECT_REPLY:
            keep_reply(world, effect->conn, &effect->message);
            break;
        case CN_EFFECT_STORE:
            store(node, effect);
            break;
        case CN_EFFECT_PEER:
            node->peers_told++;
            break;
        case CN_EFFECT_VERIFY:
            node->verify_chain = effect->chain;
            node->verify_token = effect->token;
            node->verify_depth = effect->depth;
            break;
        case CN_EFFECT_WORK:
            list_append(&node->works, &effect->work->link);
            effect->work = NULL;
            break;
        case CN_EFFECT_FOLDER:
            world_take_folder(node, effect);
            break;
        case CN_EFFECT_LEAVE_BEHIND:
            node->left_behind++;
            break;
        case CN_EFFECT_HALT:
            node->halted = effect->err;
            break;
        }
    }
}

void world_event(struct world *world, uint32_t id, struct cn_event *event)
{
    struct world_node *node = &world->nodes[id];
    if (node->core == NULL || node->is_paused)
        return;
    event->now_us = world->now_us;
    event->wall_ms = world->now_us / 1000;
    struct cn_effects effects;
    cn_effects_init(&effects);
    if (event->kind == CN_EVENT_RECEIVE_CLIENT && event->message->type == WIRE_GET &&
        !world->are_reads_cached)
        world_step_with_misses(node->core, node->store, &node->kv, event, &effects);
    else
        cn_core_step(node->core, event, &effects);
    if (world->judged_every == 0 || world->steps++ % world->judged_every == 0)
        cn_core_check(node->core);
    if (event->kind != CN_EVENT_FLUSH)
        node->is_flush_due = true;
    /* A heartbeat's reply steps the core again: messages point into its memory, so copies first. */
    struct cn_effects later;
    cn_effects_init(&later);
    for (uint32_t i = 0; i < effects.count; i++) {
        if (effects.items[i].kind != CN_EFFECT_SEND_MASTER)
            continue;
        struct cn_effect effect = effects.items[i];
        wire_message_copy(&effects.items[i].message, &effect.message);
        effects.items[i].message.type = WIRE_NONE;
        later.items = mem_realloc(later.items, (later.count + 1u) * sizeof *later.items);
        later.items[later.count++] = effect;
    }
    run_effects(world, node, &effects);
    cn_effects_release(&effects);
    run_effects(world, node, &later);
    cn_effects_release(&later);
}

static void flush_node(struct world *world, uint32_t id)
{
    if (world->nodes[id].is_paused)
        return;
    struct cn_event event = {.kind = CN_EVENT_FLUSH};
    world->nodes[id].is_flush_due = false;
    world_event(world, id, &event);
}

void world_flush(struct world *world)
{
    for (uint32_t id = 1; id <= WORLD_NODES; id++)
        if (world->nodes[id].is_flush_due)
            flush_node(world, id);
}

/* A whole walk, at once. */
static void verify(struct world *world, struct world_node *node, uint32_t chain, uint64_t token,
                   enum cn_depth depth)
{
    struct cn_verifier *verifier = cn_verifier_new(&node->kv, &world_cluster, chain, depth);
    struct cn_event event = {.kind = CN_EVENT_VERIFIED, .chain = chain, .token = token};
    bool is_done = false;
    while (event.err == ERR_OK && !is_done)
        event.err = cn_verifier_step(verifier, 100, &is_done);
    event.verified = event.err == ERR_OK ? cn_verifier_result(verifier) : NULL;
    if (token != 0)
        node->verify_token = 0;
    world_event(world, node->id, &event);
    cn_verifier_free(verifier);
}

void world_scrub(struct world *world, uint32_t node, uint32_t chain)
{
    verify(world, &world->nodes[node], chain, 0, CN_DEPTH_ALL);
}

void world_verify_now(struct world *world, uint32_t id)
{
    struct world_node *node = &world->nodes[id];
    PRE(node->verify_token != 0);
    verify(world, node, node->verify_chain, node->verify_token, node->verify_depth);
}

void world_complete_store(struct world *world, uint32_t id)
{
    struct world_node *node = &world->nodes[id];
    if (node->core == NULL || node->is_paused)
        return;
    if (node->tokens_count == 0) {
        if (node->verify_token != 0 && !node->is_verifier_held)
            verify(world, node, node->verify_chain, node->verify_token, node->verify_depth);
        return;
    }
    bool was_late = node->late[0] != NULL;
    show_store(node, 0);
    if (node->is_sync[0] && was_late)
        kv_memory_sync(node->store);
    else if (node->is_sync[0])
        kv_memory_sync_oldest(node->store,
                              kv_memory_unsynced(node->store) - (node->tokens_count - 1));
    struct cn_event event = {
        .kind = CN_EVENT_STORED, .token = node->tokens[0], .disk_wait_us = node->disk_wait_us};
    node->tokens_count--;
    for (uint32_t i = 0; i < node->tokens_count; i++) {
        node->tokens[i] = node->tokens[i + 1];
        node->is_sync[i] = node->is_sync[i + 1];
        node->late[i] = node->late[i + 1];
    }
    node->late[node->tokens_count] = NULL;
    world_event(world, id, &event);
}

static bool may_move(struct world *world, const struct world_message *entry)
{
    if (entry->to <= WORLD_NODES && world->is_link_cut[entry->from][entry->to])
        return false;
    if (world->loss_in != 0 && prng_once_in(&world->prng, world->loss_in))
        return false;
    return world->filter == NULL || world->filter(world, entry, world->filter_context);
}

static void deliver(struct world *world, const struct world_message *entry)
{
    struct wire_message message = entry->message;
    if (world->are_resyncs_full && message.type == WIRE_SYNC_ACK &&
        message.u.sync_ack.reason == WIRE_RESYNC_RETURNED)
        message.u.sync_ack.reason = WIRE_RESYNC_TOO_OLD;
    const struct wire_sync_items *items = &message.u.sync_items;
    if (message.type == WIRE_SYNC_ITEMS && items->last && items->chain < WORLD_CHAINS)
        world->nodes[entry->to].copied_lsn[items->chain] = items->as_of.lsn;
    struct cn_event event = {
        .kind = CN_EVENT_RECEIVE_NODE,
        .node = entry->from,
        .incarnation = entry->incarnation,
        .message = &message,
    };
    world->delivered++;
    world_event(world, entry->to, &event);
}

/* The next message whose receiver takes events now. */
bool world_step_message(struct world *world)
{
    size_t at = 0;
    if (world->is_shuffled && world->queue_count > 1)
        at = (size_t)prng_below(&world->prng, world->queue_count > 8 ? 8 : world->queue_count);
    while (at < world->queue_count && world->queue[at].to <= WORLD_NODES &&
           world->nodes[world->queue[at].to].is_paused)
        at++;
    if (at >= world->queue_count)
        return false;
    struct world_message entry = world->queue[at];
    bool is_twice = world->is_shuffled && prng_once_in(&world->prng, 20);
    if (!is_twice) {
        memmove(&world->queue[at], &world->queue[at + 1],
                (world->queue_count - at - 1) * sizeof entry);
        world->queue_count--;
    }
    if (may_move(world, &entry))
        deliver(world, &entry);
    if (!is_twice)
        wire_message_release(&entry.message);
    return true;
}

static bool complete_stores(struct world *world)
{
    bool has_moved = false;
    for (uint32_t id = 1; id <= WORLD_NODES; id++) {
        struct world_node *node = &world->nodes[id];
        if (node->core == NULL || node->are_stores_held || node->is_paused)
            continue;
        has_moved = has_moved || node->tokens_count > 0 ||
                    (node->verify_token != 0 && !node->is_verifier_held);
        world_complete_store(world, id);
    }
    return has_moved;
}

/* A joiner that has left before it had applied the entries up to the end of its resync. It can lack
 * the chunks of an object that one of those entries deletes, because the source had purged them. */
static bool is_abandoned_joiner(const struct world_node *node, uint32_t chain)
{
    struct cn_chain_view view;
    return cn_core_view(node->core, chain, &view) && view.role == CN_ROLE_NONE &&
           view.applied.lsn < node->copied_lsn[chain];
}

void world_check_sums(struct world *world)
{
    for (uint32_t id = 1; id <= WORLD_NODES && !world->are_disks_broken; id++) {
        struct world_node *node = &world->nodes[id];
        if (node->core == NULL || node->tokens_count > 0 ||
            kv_memory_changes(node->store) == node->changes_judged)
            continue;
        struct text fault;
        text_init(&fault);
        for (uint32_t chain = 0; chain < world->chains; chain++) {
            if (is_abandoned_joiner(node, chain) ||
                content_check(&node->kv, &world_cluster, chain, &fault))
                continue;
            (void)fputs(text_cstr(&world->story), stderr);
            text_append(&fault, " (chain %u on node %u)", chain, id);
            contract_fail("content sum", text_cstr(&fault), __FILE__, __LINE__);
        }
        text_release(&fault);
        node->changes_judged = kv_memory_changes(node->store);
    }
}

void world_run(struct world *world)
{
    for (unsigned round = 0; round < 100000; round++) {
        bool has_moved = false;
        size_t count = world->queue_count;
        for (size_t i = 0; i < count; i++)
            has_moved = world_step_message(world) || has_moved;
        world_flush(world);
        has_moved = complete_stores(world) || has_moved;
        has_moved = world_run_works(world) || has_moved;
        world_flush(world);
        if (!has_moved && !world_step_message(world)) {
            world_check_sums(world);
            return;
        }
    }
    IMPOSSIBLE("the world does not come to rest");
}

void world_advance(struct world *world, uint64_t us)
{
    uint64_t end = world->now_us + us;
    while (world->now_us < end) {
        world->now_us += end - world->now_us > 10000 ? 10000 : end - world->now_us;
        for (uint32_t id = 1; id <= WORLD_NODES; id++) {
            struct world_node *node = &world->nodes[id];
            if (node->core == NULL || cn_core_deadline_us(node->core) > world->now_us)
                continue;
            struct cn_event event = {.kind = CN_EVENT_TICK};
            world_event(world, id, &event);
        }
        world_run(world);
    }
}

size_t world_count_messages(const struct world *world, enum wire_type type)
{
    size_t count = 0;
    for (size_t i = 0; i < world->queue_count; i++)
        count += world->queue[i].message.type == type ? 1u : 0u;
    return count;
}

void world_crash(struct world *world, uint32_t id, size_t keep)
{
    struct world_node *node = &world->nodes[id];
    cn_core_free(node->core);
    node->core = NULL;
    LIST_FOREACH_SAFE (link, &node->works) {
        struct cn_work *work = CONTAINER_OF(link, struct cn_work, link);
        if (work->kind != CN_WORK_SCAN)
            continue;
        list_remove(link);
        cn_work_free(work);
    }
    drop_late(node);
    node->tokens_count = 0;
    node->is_paused = false;
    size_t unsynced = kv_memory_unsynced(node->store);
    kv_memory_crash(node->store, keep < unsynced ? keep : unsynced);
}

void world_restart(struct world *world, uint32_t id)
{
    world_start(world, id);
    world_push(world, id);
}

/* ---- the scripted master ---- */

void world_row(struct world *world, uint32_t chain, const uint32_t *members, uint32_t count,
               uint32_t joiner)
{
    struct world_row *row = &world->rows[chain];
    row->epoch++;
    row->version = ++world->version;
    row->members_count = count;
    row->is_synced = false;
    row->is_drained = false;
    for (uint32_t i = 0; i < count; i++)
        row->members[i] = (struct wire_member){.node = members[i],
                                               .incarnation = world->nodes[members[i]].incarnation};
    row->joiner = (struct wire_member){0};
    if (joiner != 0)
        row->joiner =
            (struct wire_member){.node = joiner, .incarnation = world->nodes[joiner].incarnation};
}

static void fill_row(const struct world *world, uint32_t chain, struct wire_row *wire)
{
    const struct world_row *row = &world->rows[chain];
    *wire = (struct wire_row){
        .chain = chain,
        .epoch = row->epoch,
        .version = row->version,
        .members = row->members,
        .members_count = row->members_count,
        .joiner = row->joiner,
        .frozen = row->frozen,
        .any_replica = world->any_replica,
        .write_floor = row->write_floor,
        .splits = row->splits,
        .restarts = row->restarts,
        .restarts_count = row->restarts_count,
        .replicas = 3,
        .serving = row->members,
        .serving_count = row->members_count,
    };
}

void world_push(struct world *world, uint32_t id)
{
    if (world->nodes[id].is_deaf)
        return;
    struct wire_row rows[WORLD_CHAINS];
    uint32_t rows_count = 0;
    for (uint32_t chain = 0; chain < world->chains; chain++)
        if (world->rows[chain].epoch != 0)
            fill_row(world, chain, &rows[rows_count++]);
    struct wire_node_info nodes[WORLD_NODES + WORLD_SILENT_NODES_MAX];
    uint32_t nodes_count = 0;
    for (uint32_t i = 1; i <= WORLD_NODES; i++)
        if (world->nodes[i].id != 0)
            nodes[nodes_count++] = (struct wire_node_info){
                .node = i,
                .incarnation = world->nodes[i].incarnation,
                .disk = {.bytes = {(uint8_t)i}},
                .address = slice_of_text("127.0.0.1:1"),
                .state = world->tells_deaths && world->nodes[i].core == NULL ? WIRE_NODE_DOWN
                                                                             : WIRE_NODE_ALIVE,
            };
    for (uint32_t i = 1; i <= world->silent_nodes; i++)
        nodes[nodes_count++] = (struct wire_node_info){.node = WORLD_NODES + i,
                                                       .incarnation = 1,
                                                       .address = slice_of_text("127.0.0.1:1"),
                                                       .state = WIRE_NODE_ALIVE};
    struct wire_bucket_info bucket = {
        .bucket = WORLD_BUCKET,
        .name = slice_of_text("bucket"),
        .state = world->bucket_state,
        .versioning = world->versioning,
        .object_lock = world->object_lock,
        .retention = world->retention,
        .retention_days = world->retention != 0 ? 1 : 0,
        .history = world->history,
        .coding = world->coding,
    };
    const struct wire_bucket_info buckets[] = {bucket, world->second_bucket};
    struct wire_message message = {.type = WIRE_CONFIG};
    message.u.config = (struct wire_config){
        .version = world->version,
        .cluster = world_cluster,
        .chain_count = world->chains,
        .chains_founded = world->chains_founded,
        .chains_wanted = world->chains_wanted,
        .blocked_keys = world->blocked_keys,
        .replicas = 3,
        .rows = rows,
        .rows_count = rows_count,
        .nodes = nodes,
        .nodes_count = nodes_count,
        .buckets = buckets,
        .buckets_count = world->second_bucket.bucket != 0 ? 2 : 1,
        .first_ids = world->first_ids,
        .deletions = world->deletions,
        .deletions_count = world->deletions_count,
        .deletions_floor = world->deletions_floor,
        .groups = world->groups,
        .groups_count = world->groups_count,
        .snapshots = world->snapshots,
        .snapshots_count = world->snapshots_count,
        .snapshot_gaps = &world->snapshot_gap,
        .snapshot_gaps_count = world->snapshot_gap.before != 0 ? 1 : 0,
    };
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_MASTER, .message = &message};
    world_event(world, id, &event);
}

void world_push_all(struct world *world)
{
    for (uint32_t id = 1; id <= WORLD_NODES; id++)
        if (world->nodes[id].core != NULL)
            world_push(world, id);
}

/* Members as digits, head first: "123". */
void world_row_push(struct world *world, uint32_t chain, const char *members, uint32_t joiner)
{
    uint32_t ids[BOUND_CHAIN_MEMBERS];
    uint32_t count = 0;
    while (members[count] != '\0') {
        ids[count] = (uint32_t)(members[count] - '0');
        count++;
    }
    world_row(world, chain, ids, count, joiner);
    world_push_all(world);
}

void world_decided(struct world *world, uint32_t chain, uint32_t node)
{
    struct wire_message message = {.type = WIRE_DECIDED};
    fill_row(world, chain, &message.u.decided.row);
    struct wire_member members[BOUND_CHAIN_MEMBERS];
    uint32_t count = 0;
    for (uint32_t i = 0; i < world->rows[chain].members_count; i++)
        if (world->rows[chain].members[i].node != node)
            members[count++] = world->rows[chain].members[i];
    message.u.decided.row.members = members;
    message.u.decided.row.members_count = count;
    message.u.decided.row.epoch++;
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_MASTER, .message = &message};
    world_event(world, node, &event);
}

uint32_t world_head(const struct world *world, uint32_t chain)
{
    return world->rows[chain].members[0].node;
}

uint32_t world_tail(const struct world *world, uint32_t chain)
{
    return world->rows[chain].members[world->rows[chain].members_count - 1].node;
}

void world_advance_backlogged(struct world *world, uint32_t node, uint64_t us)
{
    enum { STEP_US = 100000 };
    const struct cn_link link = {UINT64_MAX, UINT64_MAX, 0};
    for (uint64_t passed_us = 0; passed_us < us; passed_us += STEP_US) {
        for (uint32_t peer = 1; peer <= WORLD_NODES; peer++)
            world_event(world, node,
                        &(struct cn_event){.kind = CN_EVENT_LINK, .node = peer, .link = &link});
        world_advance(world, STEP_US);
    }
}
