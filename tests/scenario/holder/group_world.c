#include "tests/scenario/holder/group_world.h"

#include "base/contract.h"
#include "base/features.h"
#include "base/hash.h"

enum { GROUP_ID = 2 };

struct group_world group;

static struct cn_work *encode(unsigned stripe)
{
    struct cn_work *work = mem_calloc(1, sizeof *work);
    work->kind = CN_WORK_ENCODE;
    work->stub.shape = (struct erasure_shape){2, 2};
    work->stub.stripe = (struct wire_stripe){
        .group = GROUP_ID, .upload = {1, 1}, .attempt = {1, stripe / GROUP_RUN}, .index = stripe};
    uint8_t record[8 + GROUP_CHUNK_BYTES];
    for (size_t i = 0; i < sizeof record; i++)
        record[i] = (uint8_t)((i * i % 251) + stripe);
    bytes_put_u64(record, checksum_bytes(slice_of(record + 8, GROUP_CHUNK_BYTES)));
    uint8_t key[CN_CHUNK_KEY_BYTES];
    cn_chunk_key(0, work->stub.stripe.upload, stripe, key);
    struct kv_memory *store = kv_memory_new(CN_FAMILY_COUNT);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_CHUNKS, slice_of(key, sizeof key),
                 slice_of(record, sizeof record), NULL);
    (void)kv_memory_apply(store, batch);
    struct kv kv = kv_memory_interface(store);
    cn_work_run(work, &kv);
    INVARIANT(work->err == ERR_OK);
    kv_batch_free(batch);
    kv_memory_free(store);
    return work;
}

static struct buf *fragment_of(unsigned stripe, uint8_t slot)
{
    const struct cn_work *work = group.stripes[stripe];
    return work->fragments[wire_fragment_number(&work->stub.stripe, GROUP_WIDTH, slot)];
}

/* ---- the chain ---- */

void group_send(uint32_t node, const struct wire_message *message)
{
    struct cn_event event = {
        .kind = CN_EVENT_RECEIVE_NODE, .node = GROUP_HEAD, .incarnation = 1, .message = message};
    world_event(group.world, node, &event);
}

/* Like the real chain, it finds an attempt by the index of one of its chunks. */
static void answer_fate(uint32_t node, const struct wire_fate_ask *ask)
{
    uint32_t attempt = ask->stripe.index / GROUP_RUN;
    bool is_known = ask->stripe.index < GROUP_STRIPES && ask->stripe.attempt.lsn == attempt;
    const struct wire_message answer = {
        .type = WIRE_FATE,
        .u.fate = {.request = ask->request,
                   .stripe = ask->stripe,
                   .fate = is_known ? group.fates[attempt] : WIRE_FATE_DEAD}};
    group.losses_reported += ask->is_lost;
    uint64_t bit = UINT64_C(1) << (ask->stripe.index % GROUP_STRIPES);
    group.listed_stripes = ask->is_lost ? group.listed_stripes | bit : group.listed_stripes & ~bit;
    if (answer.u.fate.fate != GROUP_NO_ANSWER)
        group_send(node, &answer);
}

static bool on_message(struct world *world, const struct world_message *entry, void *context)
{
    (void)world;
    (void)context;
    const struct wire_message *message = &entry->message;
    PRE(message->type < ARRAY_COUNT(group.sent));
    group.sent[message->type]++;
    if (message->type == WIRE_FRAGMENT_GET)
        group.asked_nodes |= 1U << entry->to;
    wire_message_release(&group.last[message->type]);
    wire_message_copy(message, &group.last[message->type]);
    if (message->type == WIRE_FRAGMENT_GET && entry->to == GROUP_HEAD)
        return true; /* its core answers, like that of any node without fragments */
    if (message->type == WIRE_FATE_ASK)
        answer_fate(entry->from, &message->u.fate_ask);
    if (message->type == WIRE_FRAGMENT_DONE)
        group.done = message->u.fragment_done.err;
    if (message->type == WIRE_FRAGMENT_LISTED)
        group.names_listed += (unsigned)buf_slice(message->payload).length / WIRE_STRIPE_NAME_BYTES;
    return entry->to < GROUP_HEAD && !group.is_lost[message->type][entry->to];
}

static uint32_t call(uint8_t slot, const struct wire_message *message)
{
    wire_message_release(&group.last[message->type]);
    wire_message_copy(message, &group.last[message->type]);
    group.done = GROUP_NO_ANSWER;
    group_send(group.slots[slot].node, message);
    world_run(group.world);
    return group.done;
}

uint32_t group_put(unsigned stripe, uint8_t slot, uint64_t epoch)
{
    const struct wire_stub *stub = &group.stripes[stripe]->stub;
    uint8_t encoded[WIRE_STUB_BYTES_MAX];
    const struct wire_message put = {.type = WIRE_FRAGMENT_PUT,
                                     .u.fragment_put = {.stripe = stub->stripe,
                                                        .slot = slot,
                                                        .epoch = epoch,
                                                        .stub = wire_stub_encode(stub, encoded)},
                                     .payload = fragment_of(stripe, slot)};
    return call(slot, &put);
}

uint32_t group_delete(unsigned stripe, uint8_t slot, uint64_t epoch)
{
    const struct wire_message order = {
        .type = WIRE_FRAGMENT_DELETE,
        .u.fragment_delete = {
            .stripe = group.stripes[stripe]->stub.stripe, .slot = slot, .epoch = epoch}};
    group.fates[stripe / GROUP_RUN] = WIRE_FATE_DEAD;
    return call(slot, &order);
}

/* ---- the masters ---- */

static bool on_beat(struct world *world, uint32_t node, const struct wire_heartbeat *beat,
                    void *context)
{
    (void)world;
    (void)context;
    if (beat->coding_count > 0)
        group.reports[node] =
            beat->coding->slots_count > 0 ? beat->coding->slots[0] : (struct wire_slot_report){0};
    return false;
}

void group_push(void)
{
    group.info.is_whole = true;
    for (unsigned i = 0; i < GROUP_WIDTH; i++)
        group.info.is_whole &= group.slots[i].is_complete;
    group.world->version++;
    world_push_all(group.world);
    world_run(group.world);
}

void group_assign(uint8_t slot, uint32_t node)
{
    struct wire_group_slot *own = &group.slots[slot];
    if (own->is_complete && own->node != node) {
        own->outgoing = own->node;
        own->outgoing_disk = own->disk;
        own->is_outgoing_complete = true;
    }
    own->node = node;
    own->disk = (struct uuid){{(uint8_t)node}};
    own->since = ++group.info.epoch;
    own->is_complete = false;
    group.reports[node].is_complete = false;
    group_push();
}

void group_complete(uint8_t slot)
{
    group.slots[slot].is_complete = true;
    group.slots[slot].outgoing = 0;
    group.slots[slot].is_outgoing_complete = false;
    group_push();
}

void group_stop(uint32_t node)
{
    world_crash(group.world, node, 0);
    group_push();
}

void group_start(uint32_t node)
{
    world_start(group.world, node);
    group_push();
}

void group_wait(unsigned seconds)
{
    world_advance(group.world, seconds * UINT64_C(1000000));
}

void group_begin(unsigned stripes)
{
    group_begin_at_level(stripes, FEATURES_KNOWN);
}

void group_begin_at_level(unsigned stripes, uint32_t level)
{
    memset(&group, 0, sizeof group);
    group.info = (struct wire_group){.id = GROUP_ID,
                                     .epoch = 1,
                                     .k = 2,
                                     .m = 2,
                                     .slots = group.slots,
                                     .slots_count = GROUP_WIDTH};
    for (uint32_t node = 1; node <= GROUP_WIDTH; node++)
        group.slots[node - 1] = (struct wire_group_slot){
            .node = node, .disk = {{(uint8_t)node}}, .since = 1, .is_complete = true};
    memset(group.fates, WIRE_FATE_LIVE, sizeof group.fates);
    for (unsigned i = 0; i < GROUP_STRIPES; i++)
        group.stripes[i] = encode(i);
    struct world *world = group.world = world_new(WORLD_NODES, 1);
    world->features = level;
    world->groups = &group.info;
    world->groups_count = 1;
    world->tells_deaths = world->are_disks_broken = true;
    world->filter = on_message;
    world->on_beat = on_beat;
    for (uint32_t node = 1; node <= WORLD_NODES; node++)
        world->nodes[node].are_stores_late = node % 2 == 1;
    world_row(world, 0, &(uint32_t){GROUP_HEAD}, 1, 0);
    group_push();
    for (unsigned i = 0; i < stripes * GROUP_WIDTH; i++)
        (void)group_put(i / GROUP_WIDTH, (uint8_t)(i % GROUP_WIDTH), 1);
    group_wait(2);
    memset(group.sent, 0, sizeof group.sent);
}

void group_end(void)
{
    world_free(group.world);
    for (unsigned i = 0; i < GROUP_STRIPES; i++)
        cn_work_free(group.stripes[i]);
    for (size_t i = 0; i < ARRAY_COUNT(group.last); i++)
        wire_message_release(&group.last[i]);
}

/* ---- disks ---- */

unsigned group_intact(uint32_t node, uint8_t slot)
{
    struct kv kv = kv_memory_interface(group.world->nodes[node].store);
    unsigned count = 0;
    for (unsigned i = 0; i < GROUP_STRIPES; i++) {
        const struct cn_fragment_name name = {group.stripes[i]->stub.stripe, slot};
        struct wire_stub stub;
        struct buf *bytes = NULL;
        (void)cn_fragment_read(&kv, &name, &stub, &bytes);
        count += slice_equal(buf_slice(bytes), buf_slice(fragment_of(i, slot)));
        buf_unref(bytes);
    }
    return count;
}

struct cn_fragment_counts group_counts(uint32_t node)
{
    struct cn_fragment_counts counts;
    cn_core_fragments(group.world->nodes[node].core, &counts);
    return counts;
}

void group_corrupt(unsigned stripe, uint8_t slot)
{
    const struct cn_fragment_name name = {group.stripes[stripe]->stub.stripe, slot};
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    uint32_t node = group.slots[slot].node;
    (void)kv_memory_corrupt(group.world->nodes[node].store, CN_FAMILY_CHUNKS,
                            cn_fragment_key_slice(&key), (size_t)stripe * 100);
    struct cn_event event = {.kind = CN_EVENT_FRAGMENT_CORRUPT, .fragment = &name};
    world_event(group.world, node, &event);
}

void group_lose(unsigned stripe, uint8_t slot)
{
    const struct cn_fragment_name name = {group.stripes[stripe]->stub.stripe, slot};
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    (void)kv_memory_lose(group.world->nodes[group.slots[slot].node].store, CN_FAMILY_CHUNKS,
                         cn_fragment_key_slice(&key));
}
