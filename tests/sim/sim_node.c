/* The driver of a chain node: chainnode/core over simulated parts. The worker only; its supervisor
 * is sim_supervisor.c. Links: to other nodes by their id, to masters by SIM_MASTER_LINK + id. */
#include <string.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/features.h"
#include "base/hash.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/fragment_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/read/fragment_answer.h"
#include "tests/sim/check/check_joiners.h"
#include "tests/sim/check/check_torn.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/deletion/losses.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/fault_reads.h"
#include "tests/sim/fault/faults.h"
#include "tests/sim/hosts.h"
#include "tests/sim/network.h"
#include "tests/sim/sim.h"
#include "tests/sim/sim_chunks.h"
#include "tests/sim/sim_folders.h"
#include "tests/sim/sim_leader.h"
#include "tests/sim/workers.h"

enum { WALK_US_MAX = 50000 };

/* A walk that the core has asked for, or that of a scrub: first its batches are stored, then the
 * rows are kept as they are, and some time later they were counted. */
struct walk {
    uint32_t chain;
    uint64_t token; /* 0: there is none, or it is a scrub's */
    enum cn_depth depth;
    uint64_t after; /* token of the last batch before it */
    struct kv_memory *rows;
    uint64_t due_us;
};

struct sim_node {
    struct sim_process *process;
    struct sim_disk *disk;
    struct fault_reader reader;
    struct kv kv;
    struct uuid disk_uuid;
    struct uuid boot_uuid;
    uint64_t incarnation; /* in the identity file: survives */
    uint32_t identity;    /* the id in it */
    bool is_full;
    bool wants_space;  /* the core has to be told */
    bool expects_halt; /* its disk was told to fail */
    bool disk_is_lost;
    bool has_met_corruption; /* the last process stopped at a corrupt record */
    uint64_t failed_reads;   /* before this step: who cannot read what it has to may halt */
    uint32_t steps;
    struct cn_core *core;
    struct cn_effects effects;
    uint64_t store_token; /* of the last batch that was handed over, and that was stored */
    uint64_t stored_token;
    struct walk walk;
    struct walk scrub;
    bool must_scrub_fragments; /* when the chains are scrubbed */
    struct workers workers;
    struct sim_folders folders;
    struct wire_message answer;               /* to the last sim_node_request */
    struct map accepted;                      /* conn -> struct accepted */
    uint64_t links_due_us;                    /* when the core is told of its links again */
    uint64_t return_paths[SIM_NODES_MAX + 1]; /* as in chainnode/io/load/peers.h */
    struct sim_leader masters;
};

struct accepted {
    enum wire_role role;
    uint32_t id;
    uint64_t incarnation;
};

struct map_teller {
    struct sim_process *process;
    uint32_t link;
};

static void tell_page(void *context, const struct wire_message *page)
{
    const struct map_teller *teller = context;
    (void)process_link_send(teller->process, teller->link, page);
}

/* To a master that is being restored (R47). It asks again if this fails. */
static void tell_map(struct sim_node *node, uint32_t link)
{
    struct map_teller teller = {node->process, link};
    if (cn_core_tell_map(&node->kv, &node->process->world->cluster, tell_page, &teller) != ERR_OK)
        world_trace(node->process->world, "%s cannot tell its map", node->process->name);
}

/* ---- effects ---- */

static uint64_t count_failed_reads(struct sim_node *node)
{
    const struct kv_memory *store = disk_store(node->disk);
    bool counts_damage = node->process->world->options.corrupt_records;
    return kv_memory_cuts_met(store) + fault_reads_sector_count(node->process) +
           (counts_damage ? kv_memory_damage_met(store) : 0);
}

static void take_snapshot(struct sim_node *node, struct walk *walk)
{
    walk->rows = kv_memory_clone(disk_store(node->disk));
    walk->due_us = node->process->local_us + world_draw(node->process->world, 0, WALK_US_MAX);
}

static void begin_walk(struct sim_node *node)
{
    struct walk *walk = &node->walk;
    if (walk->token != 0 && walk->rows == NULL && node->stored_token >= walk->after)
        take_snapshot(node, walk);
}

static void run_effect(struct sim_node *node, struct cn_effect *effect)
{
    struct sim_process *process = node->process;
    char address[SIM_ADDRESS_BYTES];
    switch (effect->kind) {
    case CN_EFFECT_SEND_NODE:
        if (kill_point(process, SIM_SENDS, &effect->message, SIM_BEFORE))
            return;
        if (!cn_may_overtake(effect->message.type) ||
            !process_reply(process, node->return_paths[effect->node], &effect->message))
            (void)process_link_send(process, effect->node, &effect->message);
        (void)kill_point(process, SIM_SENDS, &effect->message, SIM_AFTER);
        return;
    case CN_EFFECT_SEND_MASTER:
        if (kill_point(process, SIM_SENDS, &effect->message, SIM_BEFORE))
            return;
        sim_leader_send(&node->masters, &effect->message);
        (void)kill_point(process, SIM_SENDS, &effect->message, SIM_AFTER);
        return;
    case CN_EFFECT_FOLDER:
        sim_folders_take(&node->folders, process, effect);
        return;
    case CN_EFFECT_REPLY:
        if (effect->conn == UINT64_MAX) {
            wire_message_release(&node->answer);
            wire_message_copy(&effect->message, &node->answer);
        }
        if (kill_point(process, SIM_SENDS, &effect->message, SIM_BEFORE))
            return;
        (void)process_reply(process, effect->conn, &effect->message);
        (void)kill_point(process, SIM_SENDS, &effect->message, SIM_AFTER);
        return;
    case CN_EFFECT_STORE:
        if (kill_point(process, SIM_STORES, NULL, SIM_BEFORE))
            return;
        node->store_token = effect->token;
        disk_write(node->disk, effect->token, effect->batch, effect->sync);
        effect->batch = NULL;
        (void)kill_point(process, SIM_STORES, NULL, SIM_AFTER);
        return;
    case CN_EFFECT_PEER:
        PRE(effect->address.length < sizeof address);
        if (effect->address.length == 0) {
            process_unlink(process, effect->node);
            return;
        }
        memcpy(address, effect->address.data, effect->address.length);
        address[effect->address.length] = '\0';
        process_link(process, effect->node, address);
        return;
    case CN_EFFECT_VERIFY:
        PRE(node->walk.token == 0);
        node->walk = (struct walk){.chain = effect->chain,
                                   .token = effect->token,
                                   .depth = effect->depth,
                                   .after = node->store_token};
        begin_walk(node);
        return;
    case CN_EFFECT_WORK:
        workers_submit(&node->workers, effect->work);
        effect->work = NULL;
        return;
    case CN_EFFECT_LEAVE_BEHIND:
        if (count_failed_reads(node) == node->failed_reads) {
            world_fail(process->world, "%s leaves rows of chain %u behind that it can read",
                       process->name, effect->chain);
            return;
        }
        /* A new start, again and again, until the fault is over: then the rows are readable. */
        excuse_use(EXCUSE_STOP_TO_REBUILD);
        world_trace(process->world, "%s cannot read its rows of chain %u", process->name,
                    effect->chain);
        process_doom(process, false);
        return;
    case CN_EFFECT_HALT:
        if (node->expects_halt ||
            ((effect->err == ERR_DISK_LOST || effect->err == ERR_SHORTAGE) && !effect->is_corrupt &&
             fault_reads_take_failure(process)) ||
            fault_accept_late_removal(process, effect->text) ||
            (effect->is_corrupt && process->world->options.corrupt_records &&
             excused(EXCUSE_STOP_AT_CORRUPT_RECORD,
                     corruption_is_on(process->world, process->id))) ||
            (effect->err == ERR_DISK_LOST &&
             excused(EXCUSE_STOP_AT_UNREADABLE, count_failed_reads(node) > node->failed_reads))) {
            node->has_met_corruption = effect->is_corrupt;
            world_trace(process->world, "%s halts: %s", process->name, effect->text);
            process_doom(process, false);
            return;
        }
        world_fail(process->world, "%s halts: %s", process->name,
                   effect->text != NULL ? effect->text : err_text(effect->err));
        return;
    }
    IMPOSSIBLE("unknown effect of the node");
}

static void step(struct sim_node *node, struct cn_event *event)
{
    struct world *world = node->process->world;
    bool is_stored = event->kind == CN_EVENT_STORED;
    enum sim_way way = is_stored ? SIM_STORED : SIM_RECEIVES;
    bool is_named = is_stored || event->message != NULL;
    if (world->failed || node->process->doomed)
        return;
    if (is_named && kill_point(node->process, way, event->message, SIM_BEFORE))
        return;
    event->now_us = node->process->local_us;
    event->wall_ms = process_wall_ms(node->process);
    node->failed_reads = count_failed_reads(node) - node->workers.fatal_reads;
    uint64_t met = fault_second_sectors_met(node->process, disk_store(node->disk));
    cn_core_step(node->core, event, &node->effects);
    fault_second_stall(node->process, disk_store(node->disk), met);
    if (world->options.check && node->steps++ % world->options.check_every == 0)
        cn_core_check(node->core);
    stripes_observe(node->process, &node->effects);
    for (uint32_t i = 0; i < node->effects.count && !node->process->doomed; i++)
        run_effect(node, &node->effects.items[i]);
    cn_effects_clear(&node->effects);
    if (event->kind == CN_EVENT_FLUSH && world->options.check)
        agreement_node(node->process);
    if (is_named && !node->process->doomed)
        (void)kill_point(node->process, way, event->message, SIM_AFTER);
}

/* False: it is not due. */
static bool end_walk(struct sim_node *node, struct walk *running)
{
    struct walk walk = *running;
    if (walk.rows == NULL || walk.due_us > node->process->local_us)
        return false;
    *running = (struct walk){0};
    struct fault_reader reader;
    struct kv kv = fault_reader_init(&reader, node->process, walk.rows);
    struct cn_verifier *verifier =
        cn_verifier_new(&kv, &node->process->world->cluster, walk.chain, walk.depth);
    struct cn_event event = {.kind = CN_EVENT_VERIFIED, .chain = walk.chain, .token = walk.token};
    bool is_done = false;
    uint64_t met = fault_second_sectors_met(node->process, walk.rows);
    while (event.err == ERR_OK && !is_done)
        event.err = cn_verifier_step(verifier, 100, &is_done);
    fault_second_stall(node->process, walk.rows, met);
    event.verified = event.err == ERR_OK ? cn_verifier_result(verifier) : NULL;
    step(node, &event);
    cn_verifier_free(verifier);
    kv_memory_free(walk.rows);
    return true;
}

static void scrub_fragments(struct sim_node *node)
{
    struct cn_fragment_name name = {0};
    while (cn_fragment_next(&node->kv, &name, &name) == ERR_OK) {
        struct wire_stub stub;
        struct buf *bytes = NULL;
        if (cn_fragment_read(&node->kv, &name, &stub, &bytes) == ERR_CORRUPT)
            step(node, &(struct cn_event){.kind = CN_EVENT_FRAGMENT_CORRUPT, .fragment = &name});
        buf_unref(bytes);
    }
    step(node, &(struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
}

/* Goes on with the first chain from that one on that the node knows. */
static void scrub_from(struct sim_node *node, uint32_t chain)
{
    struct cn_chain_view view;
    while (chain < SIM_CHAINS_MAX && !cn_core_view(node->core, chain, &view))
        chain++;
    if (chain == SIM_CHAINS_MAX)
        return;
    node->scrub = (struct walk){.chain = chain, .depth = CN_DEPTH_ALL};
    take_snapshot(node, &node->scrub);
}

/* ---- life ---- */

static void tell_space(struct sim_node *node)
{
    struct cn_event space = {.kind = CN_EVENT_SPACE,
                             .space_total = 1ull << 40,
                             .space_free = node->is_full ? 1ull << 20 : 1ull << 39,
                             .is_full = node->is_full,
                             .spare = node->identity % 3 == 0 ? WIRE_SPARE_NONE : WIRE_SPARE_SOME};
    step(node, &space);
}

static void note_alarm(void *process, const char *line)
{
    torn_note_alarm(NULL, line);
    losses_judge_alarm(process, line);
}

/* Slow reads begin and end with the other faults. */
static bool is_slow_once_in(uint64_t of)
{
    return faults.world != NULL && !faults.is_over && world_once_in(faults.world, of);
}

/* D269: now and then a read takes so long that its message or round has to end. */
static uint64_t clock_of_slow_reads(void)
{
    static uint64_t now_us;
    return now_us += is_slow_once_in(40) ? 20000 : 0;
}

static bool is_read_ahead(void *context, uint64_t stream, unsigned family, struct slice from,
                          struct slice to, struct slice end)
{
    (void)context, (void)stream, (void)family, (void)from, (void)to, (void)end;
    return !is_slow_once_in(4);
}

static bool has_values(void *context, uint64_t stream, struct kv_batch *wanted)
{
    (void)context, (void)stream;
    kv_batch_free(wanted);
    return wanted == NULL && !is_slow_once_in(4);
}

static void node_start(struct sim_process *process)
{
    struct sim_node *node = process->self;
    struct world *world = process->world;
    map_init(&node->accepted);
    cn_effects_init(&node->effects);
    sim_leader_start(&node->masters, process);
    node->expects_halt = false;
    node->links_due_us = 0;
    memset(node->return_paths, 0, sizeof node->return_paths);
    node->core = NULL;
    if (node->identity != process->id) {
        world_trace(world, "%s does not start: its disk is that of node %u", process->name,
                    node->identity);
        process_doom(process, false);
        return;
    }
    node->incarnation++;
    process->hello = (struct wire_hello){
        .wire_version = WIRE_VERSION,
        .cluster = world->cluster,
        .role = WIRE_ROLE_NODE,
        .id = process->id,
        .incarnation = node->incarnation,
        .disk = node->disk_uuid,
        .software = slice_of_text("sim"),
        .features = FEATURES_KNOWN,
    };
    struct cn_options options = {
        .node = process->id,
        .incarnation = node->incarnation,
        .cluster = world->cluster,
        .disk = node->disk_uuid,
        .boot = node->boot_uuid,
        .address = slice_of_text(process->address),
        .weight = 100,
        .pid = process->id,
        .heartbeat_us = SIM_HEARTBEAT_US,
        .idle_us = 100000,
        .neighbour_us = 400000,
        .upload_idle_us = 3000000,
        .purge_grace_us = 1000000,
        .pending_bytes_max = BOUND_NODE_PENDING_BYTES,
        .sessions_max = world->options.sessions_max,
        /* The last change has to be dropped well before replicas are compared. */
        .history_keep_ms = world->options.short_history ? 2000 : 0,
        .history_bytes_max = world->options.short_history ? 3000 : 0,
        .block_bytes = 64, /* chunks have some hundred bytes here */
        .key_log_bytes_max = world->options.seed % 4 == 0 ? 4000 : 0, /* so that logs overflow */
        .run_chunks = (uint32_t)(world->options.seed / 2 % 4),
        .stripes_listed_max = world->options.seed % 2 == 0 ? 5 : 0,
        .scan_work = world->options.seed % 3 == 0 ? 0 : 20, /* so that scans take several slices */
        .has_met_corruption = node->has_met_corruption,
        .trace = process->trace,
        .alarm = {.emit = note_alarm, .context = process},
        .on_resync = {.call = joiners_note_resync, .context = process},
    };
    if (world->options.seed % 37 >= 33) {
        options.clock_us = clock_of_slow_reads;
        options.read_ahead.is_ready = is_read_ahead;
        options.read_ahead.has_values = has_values;
    }
    node->has_met_corruption = false;
    options.folders = kv_memory_folders(disk_store(node->disk), &options.folders_count);
    node->kv = fault_reader_init(&node->reader, process, disk_store(node->disk));
    enum err err = cn_core_new(&options, world_draw(world, 0, UINT64_MAX), process->local_us,
                               &node->kv, &node->core);
    if (err != ERR_OK && fault_reads_take_failure(process)) {
        process_doom(process, false);
        return;
    }
    if (err != ERR_OK) {
        world_fail(world, "%s does not start: %s", process->name, err_name(err));
        return;
    }
    for (uint32_t id = 1; id <= world->options.masters; id++)
        process_link(process, SIM_MASTER_LINK + id, process_find(world, SIM_MASTER, id)->address);
    tell_space(node);
}

static void wipe(struct sim_node *node)
{
    stripes_note_disk_loss(node->process);
    losses_note_disk(node->process);
    disk_wipe(node->disk);
    archive_note_disk_loss();
    node->disk_uuid = world_uuid(node->process->world);
}

static void node_stop(struct sim_process *process)
{
    struct sim_node *node = process->self;
    cn_effects_release(&node->effects);
    cn_core_free(node->core);
    node->core = NULL;
    sim_leader_stop(&node->masters);
    size_t cursor = 0;
    struct accepted *accepted;
    while ((accepted = map_next(&node->accepted, &cursor, NULL)) != NULL)
        mem_free(accepted);
    map_release(&node->accepted);
    kv_memory_free(node->walk.rows);
    kv_memory_free(node->scrub.rows);
    node->walk = node->scrub = (struct walk){0};
    node->must_scrub_fragments = false;
    workers_clear(&node->workers);
    sim_folders_stop(&node->folders, process);
    node->store_token = node->stored_token = 0;
    disk_crash(node->disk);
    if (node->disk_is_lost) {
        wipe(node);
        node->disk_is_lost = false;
    }
    if (process->host_is_down)
        node->boot_uuid = world_uuid(process->world);
    struct sim_process *supervisor = process_find(process->world, SIM_SUPERVISOR, process->id);
    if (supervisor != NULL && supervisor->is_up)
        sim_supervisor_mourn(supervisor, &process->hello);
}

/* ---- items ---- */

static void on_accepted_message(struct sim_node *node, struct sim_item *item)
{
    const struct accepted *accepted = map_get(&node->accepted, item->conn);
    if (accepted == NULL)
        return;
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_CLIENT,
                             .conn = item->conn,
                             .node = accepted->id,
                             .incarnation = accepted->incarnation,
                             .message = &item->message};
    if (accepted->role == WIRE_ROLE_NODE)
        event.kind = CN_EVENT_RECEIVE_NODE;
    if (item->message.type == WIRE_FRAGMENT_GET && accepted->role == WIRE_ROLE_CLIENT)
        sim_serve_fragment(node->process, &node->kv, item->conn, &item->message.u.fragment_get);
    else if (item->message.type != WIRE_CHUNK_GET ||
             !sim_serve_chunk(node->process, &node->kv, item->conn, &item->message.u.chunk_get))
        step(node, &event);
}

static void on_link(struct sim_node *node, struct sim_item *item)
{
    struct cn_event event = {.node = item->link, .refused = item->refused};
    if (item->link > SIM_MASTER_LINK) {
        if (!sim_leader_hear(&node->masters, item))
            return;
        event = (struct cn_event){.kind = CN_EVENT_RECEIVE_MASTER, .message = &item->message};
    } else if (item->kind == SIM_ITEM_MESSAGE) {
        if (!cn_may_overtake(item->message.type))
            return; /* a refusal */
        event.kind = CN_EVENT_RECEIVE_NODE;
        event.incarnation = item->hello.incarnation;
        event.message = &item->message;
    } else {
        event.kind = item->kind == SIM_ITEM_UP ? CN_EVENT_NODE_UP : CN_EVENT_NODE_DOWN;
    }
    step(node, &event);
    if (event.message != NULL && event.message->type == WIRE_BEAT_REPLY &&
        event.message->u.beat_reply.want_map && !node->process->doomed)
        tell_map(node, item->link);
}

static void node_item(struct sim_process *process, struct sim_item *item)
{
    struct sim_node *node = process->self;
    struct cn_event event = {0};
    switch (item->kind) {
    case SIM_ITEM_ACCEPTED: {
        struct accepted *accepted = mem_calloc(1, sizeof *accepted);
        accepted->role = (enum wire_role)item->hello.role;
        accepted->id = item->hello.id;
        accepted->incarnation = item->hello.incarnation;
        (void)map_put(&node->accepted, item->conn, accepted);
        return;
    }
    case SIM_ITEM_CLOSED: {
        struct accepted *accepted = map_remove(&node->accepted, item->conn);
        if (accepted != NULL && accepted->role == WIRE_ROLE_CLIENT) {
            event.kind = CN_EVENT_CLIENT_GONE;
            event.conn = item->conn;
            step(node, &event);
        }
        mem_free(accepted);
        return;
    }
    case SIM_ITEM_UP:
    case SIM_ITEM_DOWN:
        on_link(node, item);
        return;
    case SIM_ITEM_MESSAGE:
        if (item->conn != 0)
            on_accepted_message(node, item);
        else
            on_link(node, item);
        return;
    case SIM_ITEM_STORED:
        event.kind = CN_EVENT_STORED;
        event.token = item->token;
        event.err = item->err;
        event.disk_wait_us = disk_wait_us(node->disk);
        node->expects_halt = node->expects_halt || item->err != ERR_OK;
        node->disk_is_lost = item->err != ERR_OK && item->err != ERR_NO_SPACE;
        step(node, &event);
        node->stored_token = item->token;
        begin_walk(node);
        return;
    case SIM_ITEM_REFUSED:
        return;
    }
}

static void tell_links(struct sim_node *node)
{
    struct cn_link links[SIM_NODES_MAX + 1];
    node->links_due_us = node->process->local_us + SIM_HEARTBEAT_US / 2;
    bandwidth_signs(node->process, links, node->return_paths);
    for (uint32_t id = 0; id <= node->process->world->options.nodes; id++)
        cn_core_step(node->core,
                     &(struct cn_event){.kind = CN_EVENT_LINK,
                                        .now_us = node->process->local_us,
                                        .node = id,
                                        .link = &links[id]},
                     &node->effects);
}

static void node_end(struct sim_process *process)
{
    struct sim_node *node = process->self;
    if (node->wants_space) {
        node->wants_space = false;
        tell_space(node);
    }
    (void)end_walk(node, &node->walk);
    uint32_t scrubbed = node->scrub.chain;
    if (end_walk(node, &node->scrub))
        scrub_from(node, scrubbed + 1);
    if (node->must_scrub_fragments && node->scrub.rows == NULL) {
        node->must_scrub_fragments = false;
        scrub_fragments(node);
    }
    for (struct cn_work *work; (work = workers_poll(&node->workers, &node->kv)) != NULL;) {
        step(node, &(struct cn_event){.kind = CN_EVENT_WORKED, .work = work});
        cn_work_free(work);
    }
    for (struct cn_event done;
         !process->doomed && sim_folders_poll(&node->folders, process, &done);)
        step(node, &done);
    if (process->local_us >= node->links_due_us)
        tell_links(node);
    struct cn_event tick = {.kind = CN_EVENT_TICK};
    if (cn_core_deadline_us(node->core) <= process->local_us)
        step(node, &tick);
    struct cn_event flush = {.kind = CN_EVENT_FLUSH};
    step(node, &flush);
}

static uint64_t node_deadline_us(const struct sim_process *process)
{
    const struct sim_node *node = process->self;
    uint64_t deadline = cn_core_deadline_us(node->core);
    uint64_t work_us = workers_deadline_us(&node->workers);
    if (work_us < deadline)
        deadline = work_us;
    if (sim_folders_deadline_us(&node->folders) < deadline)
        deadline = sim_folders_deadline_us(&node->folders);
    if (node->scrub.rows != NULL && node->scrub.due_us < deadline)
        deadline = node->scrub.due_us;
    return node->walk.rows != NULL && node->walk.due_us < deadline ? node->walk.due_us : deadline;
}

static void node_destroy(struct sim_process *process)
{
    struct sim_node *node = process->self;
    disk_free(node->disk);
    wire_message_release(&node->answer);
    mem_free(node);
}

static const struct sim_process_ops node_ops = {
    node_start, node_stop, node_item, node_end, node_deadline_us, node_destroy,
};

struct sim_process *sim_node_new(struct world *world, uint32_t id)
{
    struct sim_node *node = mem_calloc(1, sizeof *node);
    node->process = process_new(world, SIM_NODE, id, &node_ops, node);
    hosts_place(node->process);
    node->disk = disk_new(node->process, CN_FAMILY_COUNT);
    kv_memory_set_heads(disk_store(node->disk), CN_FAMILY_OBJECTS, cn_object_head_bytes);
    node->disk_uuid = world_uuid(world);
    node->boot_uuid = world_uuid(world);
    node->identity = id;
    workers_init(&node->workers, node->process);
    return node->process;
}

struct sim_disk *sim_node_disk(const struct sim_process *process)
{
    return ((const struct sim_node *)process->self)->disk;
}

struct kv_memory *sim_node_store(struct world *world, uint32_t id)
{
    return disk_store(sim_node_disk(process_find(world, SIM_NODE, id)));
}

uint32_t sim_node_identity(const struct sim_process *process)
{
    return ((const struct sim_node *)process->self)->identity;
}

bool sim_node_has_disk(const struct sim_process *process, const struct uuid *disk)
{
    const struct sim_node *node = process->self;
    return uuid_equal(&node->disk_uuid, disk) && !disk_has_failed(node->disk);
}

void sim_node_lose_disk(struct sim_process *process)
{
    struct sim_node *node = process->self;
    PRE(!process->is_up);
    wipe(node);
}

void sim_node_swap_disks(struct sim_process *a, struct sim_process *b)
{
    struct sim_node *left = a->self;
    struct sim_node *right = b->self;
    PRE(!a->is_up && !b->is_up);
    disk_swap(left->disk, right->disk);
    const struct sim_node before = *left;
    left->disk_uuid = right->disk_uuid;
    left->incarnation = right->incarnation;
    left->identity = right->identity;
    right->disk_uuid = before.disk_uuid;
    right->incarnation = before.incarnation;
    right->identity = before.identity;
}

void sim_node_fail_disk(struct sim_process *process, enum err err)
{
    struct sim_node *node = process->self;
    disk_fail_next(node->disk, err);
}

void sim_node_set_full(struct sim_process *process, bool is_full)
{
    struct sim_node *node = process->self;
    node->is_full = is_full;
    node->wants_space = true;
    process_wake(process, 1);
}

bool sim_node_is_full(const struct sim_process *process)
{
    return ((const struct sim_node *)process->self)->is_full;
}

void sim_node_scrub(struct sim_process *process)
{
    struct sim_node *node = process->self;
    if (node->core == NULL)
        return;
    world_trace(process->world, "%s: scrub", process->name);
    kv_memory_free(node->scrub.rows);
    node->scrub = (struct walk){0};
    scrub_from(node, 0);
    node->must_scrub_fragments = true;
    process_wake(process, 1);
}

void sim_node_step(struct sim_process *process, struct cn_event *event)
{
    step(process->self, event);
}

const struct wire_message *sim_node_request(struct sim_process *process,
                                            const struct wire_message *message)
{
    struct sim_node *node = process->self;
    wire_message_release(&node->answer);
    node->answer = (struct wire_message){0};
    step(node, &(struct cn_event){
                   .kind = CN_EVENT_RECEIVE_CLIENT, .conn = UINT64_MAX, .message = message});
    process_wake(process, 1);
    return &node->answer;
}

bool sim_node_is_scrubbing(const struct sim_process *process)
{
    const struct sim_node *node = process->self;
    struct cn_fragment_counts counts = {0};
    if (node->core != NULL)
        cn_core_fragments(node->core, &counts);
    return node->scrub.rows != NULL || node->must_scrub_fragments || counts.unsaved > 0;
}

const struct cn_core *sim_node_core(const struct sim_process *process)
{
    return ((const struct sim_node *)process->self)->core;
}
