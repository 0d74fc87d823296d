#include "tests/scenario/listing/cluster.h"

#include "base/contract.h"
#include "base/features.h"
#include "base/hash.h"
#include "base/text.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/work.h"
#include "placement/placement.h"
#include "tests/lib/kv_memory.h"
#include "tests/lib/wire_header.h"
#include "wire/codec/codec.h"

enum { BUCKET = 1, EPOCH = 1, MAP_VERSION = 1, START_US = 1000000 };
enum { HEARTBEAT_US = 100000, LEASE_MS = 1000 };

static const struct uuid cluster_id = {.bytes = {1, 2, 3}};

struct node {
    struct kv_memory *store;
    struct cn_core *core;
    struct wire_member member;
};

/* An event that a core will get. Cores are never stepped while their effects are in use. */
struct delivery {
    uint32_t node; /* 0: the client */
    struct cn_event for_node;
    struct cl_event for_client;
    struct cn_work *work;        /* owned or NULL: it is run, and then its end is the event */
    struct wire_message message; /* WIRE_NONE: the event has none */
};

struct cluster {
    uint64_t now_us;
    struct node *nodes; /* by id, from 1 */
    uint32_t nodes_count;
    uint32_t chains_count;
    uint64_t *updates; /* per chain: the last sequence number */
    struct wire_bucket_info bucket;
    struct cl_core *client;
    struct delivery *queue;
    size_t queue_count;
    size_t queue_capacity;
    uint64_t operations;
    uint64_t operations_done;
    struct cluster_page page;
};

/* ---- the network ---- */

/* Returns the size of the message on the wire. */
static size_t enqueue(struct cluster *cluster, struct delivery delivery,
                      const struct wire_message *message)
{
    size_t bytes = 0;
    if (message != NULL) {
        struct buf *header = NULL;
        enum err err = wire_encode_buf(message, &header);
        INVARIANT(err == ERR_OK);
        err = wire_decode(buf_slice(header), header, &delivery.message);
        INVARIANT(err == ERR_OK);
        bytes = header->length;
        buf_unref(header);
    }
    if (cluster->queue_count == cluster->queue_capacity) {
        cluster->queue_capacity = cluster->queue_capacity * 2 + 16;
        cluster->queue =
            mem_realloc(cluster->queue, cluster->queue_capacity * sizeof *cluster->queue);
    }
    cluster->queue[cluster->queue_count++] = delivery;
    return bytes;
}

static size_t to_node(struct cluster *cluster, uint32_t node, enum cn_event_kind kind,
                      const struct wire_message *message)
{
    struct delivery delivery = {.node = node, .for_node = {.kind = kind, .conn = 1}};
    return enqueue(cluster, delivery, message);
}

static size_t to_client(struct cluster *cluster, uint32_t from, enum cl_event_kind kind,
                        const struct wire_message *message)
{
    struct cl_event event = {.kind = kind, .peer = from, .features = FEATURES_KNOWN};
    return enqueue(cluster, (struct delivery){.for_client = event}, message);
}

/* ---- the master ---- */

static uint32_t node_of(const struct cluster *cluster, uint32_t chain)
{
    return chain % cluster->nodes_count + 1;
}

static struct wire_row config_of_chain(const struct cluster *cluster, uint32_t chain)
{
    const struct wire_member *member = &cluster->nodes[node_of(cluster, chain)].member;
    return (struct wire_row){.chain = chain,
                             .epoch = EPOCH,
                             .version = MAP_VERSION,
                             .members = member,
                             .members_count = 1,
                             .serving = member,
                             .serving_count = 1,
                             .replicas = 1};
}

/* One page of the map: the node and its chains. A node gets only its own page, or the memory of
 * the test would grow with nodes times chains. The client (`request` is not 0) gets all pages. */
static void send_map_page(struct cluster *cluster, uint32_t node, uint64_t request)
{
    struct wire_row *rows =
        mem_calloc(cluster->chains_count / cluster->nodes_count + 1, sizeof *rows);
    uint32_t rows_count = 0;
    for (uint32_t chain = node - 1; chain < cluster->chains_count; chain += cluster->nodes_count)
        rows[rows_count++] = config_of_chain(cluster, chain);
    struct wire_node_info info = {.node = node,
                                  .incarnation = 1,
                                  .address = slice_of_text("127.0.0.1:1"),
                                  .state = WIRE_NODE_ALIVE};
    struct wire_message message = {.type = WIRE_CONFIG};
    message.u.config = (struct wire_config){
        .request = request,
        .version = MAP_VERSION,
        .cluster = cluster_id,
        .chain_count = cluster->chains_count,
        .replicas = 1,
        .rows = rows,
        .rows_count = rows_count,
        .nodes = &info,
        .nodes_count = 1,
        .buckets = &cluster->bucket,
        .buckets_count = request == 0 || node == 1 ? 1 : 0,
        .page = request == 0 ? 0 : node - 1,
        .more = request != 0 && node < cluster->nodes_count,
    };
    if (request == 0)
        (void)to_node(cluster, node, CN_EVENT_RECEIVE_MASTER, &message);
    else
        (void)to_client(cluster, CL_PEER_MASTER, CL_EVENT_RECEIVE, &message);
    mem_free(rows);
}

static void answer_heartbeat(struct cluster *cluster, uint32_t node,
                             const struct wire_heartbeat *heartbeat)
{
    struct wire_message reply = {.type = WIRE_BEAT_REPLY};
    reply.u.beat_reply = (struct wire_beat_reply){
        .beat = heartbeat->beat,
        .incarnation = heartbeat->incarnation,
        .lease = true,
        .lease_ms = LEASE_MS,
        .lease_map_version = MAP_VERSION,
        .features = FEATURES_KNOWN,
    };
    (void)to_node(cluster, node, CN_EVENT_RECEIVE_MASTER, &reply);
}

/* ---- the nodes ---- */

static void run_node_effect(struct cluster *cluster, uint32_t node, struct cn_effect *effect)
{
    const struct wire_message *message = &effect->message;
    if (effect->kind == CN_EFFECT_STORE) {
        enum err err = kv_memory_apply(cluster->nodes[node].store, effect->batch);
        INVARIANT(err == ERR_OK);
        kv_memory_sync(cluster->nodes[node].store);
        struct cn_event stored = {.kind = CN_EVENT_STORED, .token = effect->token};
        (void)enqueue(cluster, (struct delivery){.node = node, .for_node = stored}, NULL);
    } else if (effect->kind == CN_EFFECT_WORK) {
        (void)enqueue(cluster, (struct delivery){.node = node, .work = effect->work}, NULL);
        effect->work = NULL;
    } else if (effect->kind == CN_EFFECT_SEND_MASTER && message->type == WIRE_HEARTBEAT) {
        answer_heartbeat(cluster, node, &message->u.heartbeat);
    } else if (effect->kind == CN_EFFECT_REPLY && message->type == WIRE_LISTED) {
        cluster->page.cost.entries_sent += message->u.listed.items_count;
        cluster->page.cost.bytes += to_client(cluster, node, CL_EVENT_RECEIVE, message);
    } else if (effect->kind == CN_EFFECT_REPLY && message->type == WIRE_REFUSED) {
        contract_fail("refused", err_name((enum err)message->u.refused.err), __FILE__, __LINE__);
    } else if (effect->kind == CN_EFFECT_REPLY) {
        INVARIANT(message->type == WIRE_UPDATED && message->u.updated.outcome == ERR_OK);
        cluster->operations_done++;
    }
    INVARIANT(effect->kind != CN_EFFECT_HALT);
}

static void step_node(struct cluster *cluster, uint32_t id, struct cn_event event,
                      struct cn_work *work)
{
    const struct node *node = &cluster->nodes[id];
    uint64_t scans = kv_memory_scans(node->store);
    uint64_t lookups = kv_memory_gets(node->store);
    uint64_t seeks = kv_memory_seeks(node->store);
    if (work != NULL) {
        struct kv kv = kv_memory_interface(node->store);
        cn_work_run(work, &kv);
        event = (struct cn_event){.kind = CN_EVENT_WORKED, .work = work};
    }
    struct cn_effects effects;
    cn_effects_init(&effects);
    event.now_us = cluster->now_us;
    cn_core_step(node->core, &event, &effects);
    cluster->page.cost.scans += kv_memory_scans(node->store) - scans;
    cluster->page.cost.seeks += kv_memory_seeks(node->store) - seeks;
    cluster->page.cost.lookups += kv_memory_gets(node->store) - lookups;
    for (uint32_t i = 0; i < effects.count; i++)
        run_node_effect(cluster, id, &effects.items[i]);
    cn_effects_release(&effects);
    cn_work_free(work);
}

static void start_node(struct cluster *cluster, uint32_t id)
{
    struct node *node = &cluster->nodes[id];
    node->member = (struct wire_member){.node = id, .incarnation = 1};
    node->store = kv_memory_new(CN_FAMILY_COUNT);
    struct kv kv = kv_memory_interface(node->store);
    struct cn_options options = {
        .node = id,
        .incarnation = 1,
        .cluster = cluster_id,
        .disk = {.bytes = {(uint8_t)id, (uint8_t)(id >> 8)}},
        .address = slice_of_text("127.0.0.1:1"),
        .zone = slice_of_text("z"),
        .weight = 1,
        .heartbeat_us = HEARTBEAT_US,
        .idle_us = 100000,
        .neighbour_us = 400000,
        .upload_idle_us = 10000000,
        .purge_grace_us = 2000000,
    };
    enum err err = cn_core_new(&options, id, cluster->now_us, &kv, &node->core);
    INVARIANT(err == ERR_OK);
    send_map_page(cluster, id, 0);
}

/* ---- the client ---- */

static void keep_page(struct cluster *cluster, const struct cl_result *result)
{
    if (result->err != ERR_OK)
        contract_fail("listing", result->text, __FILE__, __LINE__);
    struct cluster_page *page = &cluster->page;
    page->count = result->items_count;
    page->is_truncated = result->truncated;
    for (uint32_t i = 0; i < page->count; i++) {
        const struct wire_list_item *item = &result->items[i];
        text_format(page->keys[i], sizeof page->keys[i], "%.*s", (int)item->key.length,
                    (const char *)item->key.data);
        page->ids[i] = item->multi;
    }
    cluster->operations_done++;
}

static void run_client_effect(struct cluster *cluster, const struct cl_effect *effect)
{
    const struct wire_message *message = &effect->message;
    if (effect->kind == CL_EFFECT_PEER) {
        (void)to_client(cluster, effect->peer, CL_EVENT_PEER_UP, NULL);
    } else if (effect->kind == CL_EFFECT_DONE) {
        keep_page(cluster, &effect->result);
    } else if (message->type == WIRE_LIST) {
        struct cluster_cost *cost = &cluster->page.cost;
        cost->requests++;
        cost->entries_asked += message->u.list.limit;
        cost->bytes += to_node(cluster, effect->peer, CN_EVENT_RECEIVE_CLIENT, message);
    } else if (message->type == WIRE_WATCH && !cl_core_map(cluster->client)->is_installed) {
        for (uint32_t node = 1; node <= cluster->nodes_count; node++)
            send_map_page(cluster, node, message->u.watch.request);
    }
}

static void step_client(struct cluster *cluster, struct cl_event event)
{
    struct cl_effects effects;
    cl_effects_init(&effects);
    event.now_us = cluster->now_us;
    cl_core_step(cluster->client, &event, &effects);
    for (uint32_t i = 0; i < effects.count; i++)
        run_client_effect(cluster, &effects.items[i]);
    cl_effects_release(&effects);
}

/* ---- the whole ---- */

/* Delivers events in order until there are none. Every operation has to be done by then. */
static void run(struct cluster *cluster)
{
    for (size_t i = 0; i < cluster->queue_count; i++) {
        struct delivery delivery = cluster->queue[i];
        if (delivery.message.type != WIRE_NONE)
            delivery.for_node.message = delivery.for_client.message = &delivery.message;
        if (delivery.node == 0) {
            step_client(cluster, delivery.for_client);
        } else {
            step_node(cluster, delivery.node, delivery.for_node, delivery.work);
            step_node(cluster, delivery.node, (struct cn_event){.kind = CN_EVENT_FLUSH}, NULL);
        }
        wire_message_release(&delivery.message);
    }
    cluster->queue_count = 0;
    cl_core_check(cluster->client);
    INVARIANT(cluster->operations_done == cluster->operations);
}

struct cluster *cluster_new(uint32_t nodes, uint32_t chains, enum wire_versioning versioning)
{
    PRE(nodes > 0 && nodes <= BOUND_NODES && chains >= nodes);
    struct cluster *cluster = mem_calloc(1, sizeof *cluster);
    cluster->now_us = START_US;
    cluster->nodes = mem_calloc(nodes + 1, sizeof *cluster->nodes);
    cluster->nodes_count = nodes;
    cluster->chains_count = chains;
    cluster->updates = mem_calloc(chains, sizeof *cluster->updates);
    cluster->bucket = (struct wire_bucket_info){.bucket = BUCKET,
                                                .name = slice_of_text("bucket"),
                                                .state = WIRE_BUCKET_ACTIVE,
                                                .version = MAP_VERSION,
                                                .versioning = (uint8_t)versioning};
    struct slice master = slice_of_text("127.0.0.1:2");
    struct cl_options options = {.masters = &master, .masters_count = 1};
    cluster->client = cl_core_new(&options, 1, cluster->now_us);
    (void)to_client(cluster, 0, CL_EVENT_TICK, NULL);
    for (uint32_t id = 1; id <= nodes; id++)
        start_node(cluster, id);
    run(cluster);
    cluster->now_us += HEARTBEAT_US; /* the next heartbeat brings each node its lease */
    for (uint32_t id = 1; id <= nodes; id++)
        (void)to_node(cluster, id, CN_EVENT_TICK, NULL);
    run(cluster);
    INVARIANT(cl_core_map(cluster->client)->is_installed);
    return cluster;
}

void cluster_free(struct cluster *cluster)
{
    for (uint32_t id = 1; id <= cluster->nodes_count; id++) {
        cn_core_free(cluster->nodes[id].core);
        kv_memory_free(cluster->nodes[id].store);
    }
    cl_core_free(cluster->client);
    mem_free(cluster->nodes);
    mem_free(cluster->updates);
    mem_free(cluster->queue);
    mem_free(cluster);
}

static void update(struct cluster *cluster, const char *key, struct wire_put put)
{
    put.request = ++cluster->operations;
    put.bucket = BUCKET;
    put.key = slice_of_text(key);
    put.chain = pl_hash(BUCKET, put.key, cluster->chains_count);
    put.epoch = EPOCH;
    put.map_version = MAP_VERSION;
    put.session = 1;
    put.seq = ++cluster->updates[put.chain];
    put.seq_floor = put.seq - 1;
    struct wire_message message = {.type = WIRE_PUT, .u.put = put};
    (void)to_node(cluster, node_of(cluster, put.chain), CN_EVENT_RECEIVE_CLIENT, &message);
    run(cluster);
}

void cluster_put(struct cluster *cluster, const char *key)
{
    update(cluster, key, (struct wire_put){.checksum = checksum_bytes(slice_of_text(""))});
}

void cluster_open_upload(struct cluster *cluster, const char *key)
{
    struct id128 upload = {.low = cluster->operations + 1};
    update(cluster, key, (struct wire_put){.step = WIRE_PUT_OPEN, .multi = upload});
}

const struct cluster_page *cluster_list(struct cluster *cluster, struct cl_submit list)
{
    list.kind = CL_OP_LIST;
    list.op = ++cluster->operations;
    list.bucket = cluster->bucket.name;
    list.deadline_us = cluster->now_us + 30000000;
    cluster->page.cost = (struct cluster_cost){0};
    step_client(cluster, (struct cl_event){.kind = CL_EVENT_SUBMIT, .submit = &list});
    run(cluster);
    return &cluster->page;
}
