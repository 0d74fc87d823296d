/* The holders of one coding group under puts, deletions, moves, power losses, corruption and
 * altered messages. Once the faults end, each holder has exactly the live stripes. */
#include "tests/fuzz/fuzz.h"
#include "tests/scenario/holder/group_world.h"

enum { EVENTS_MAX = 60, FIRST_STRIPES = 12 };

/* A stub with a valid digest and any fields: what is accepted is written the same. */
static void check_stub(struct fuzz_input *input)
{
    uint8_t bytes[WIRE_STUB_BYTES_MAX];
    uint8_t again[WIRE_STUB_BYTES_MAX];
    struct wire_stub stub = {.size = (uint32_t)fuzz_number(input, 32)};
    stub.shape.data = (uint8_t)fuzz_below(input, BOUND_FRAGMENTS + 1);
    stub.shape.parity = (uint8_t)fuzz_below(input, BOUND_FRAGMENTS + 1 - stub.shape.data);
    wire_stub_seal(&stub);
    struct slice encoded = wire_stub_encode(&stub, bytes);
    if (wire_stub_parse(encoded, &stub))
        PRE(wire_fragment_bytes(&stub) > 0 && slice_equal(encoded, wire_stub_encode(&stub, again)));
    (void)cn_fragment_is_intact(slice_of(input->data, input->length), NULL);
}

/* Repeats a message to any node, from any node, perhaps with one byte of its payload changed.
 * Lists are repeated only from outside the group: a holder is trusted to list what it has. */
static void replay(struct fuzz_input *input, uint32_t to)
{
    unsigned type =
        WIRE_FRAGMENT_PUT + fuzz_below(input, WIRE_FRAGMENT_LISTED + 1 - WIRE_FRAGMENT_PUT);
    struct wire_message message = group.last[type];
    if (message.type == WIRE_NONE)
        return;
    message.payload = buf_copy(buf_slice(message.payload));
    if (message.payload->length > 0) {
        size_t at = fuzz_u8(input) % message.payload->length;
        message.payload->data[at] ^= (uint8_t)fuzz_below(input, 3);
        message.payload->length -= fuzz_below(input, 4) == 0;
    }
    uint32_t from = type == WIRE_FRAGMENT_LISTED ? GROUP_HEAD : 1 + fuzz_below(input, WORLD_NODES);
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_NODE, .node = from, .message = &message};
    world_event(group.world, to, &event);
    buf_unref(message.payload);
}

static void code(unsigned first)
{
    bool is_stored = true;
    for (unsigned i = 0; i < GROUP_RUN * GROUP_WIDTH; i++) {
        uint8_t slot = (uint8_t)(i % GROUP_WIDTH);
        is_stored &= group_put(first + (i / GROUP_WIDTH), slot, group.info.epoch) == ERR_OK;
    }
    group.fates[first / GROUP_RUN] = is_stored ? WIRE_FATE_LIVE : WIRE_FATE_DEAD;
}

/* Slot 0 goes back and forth between node 1 and the spare. */
static void move(void)
{
    const struct wire_group_slot *slot = &group.slots[0];
    const struct wire_slot_report *report = &group.reports[slot->node];
    if (slot->is_complete)
        group_assign(0, slot->node == 1 ? GROUP_SPARE : 1);
    else if (report->is_complete && report->epoch == group.info.epoch)
        group_complete(0);
}

static void one_event(struct fuzz_input *input)
{
    struct world_node *node = &group.world->nodes[1 + fuzz_below(input, GROUP_SPARE)];
    unsigned stripe = fuzz_below(input, GROUP_STRIPES);
    switch (fuzz_below(input, 12)) {
    case 0:
        if (group.fates[stripe / GROUP_RUN] == WIRE_FATE_PENDING)
            code(stripe - (stripe % GROUP_RUN));
        break;
    case 1:
        for (unsigned slot = 0; slot < GROUP_WIDTH; slot++)
            (void)group_delete(stripe, (uint8_t)slot, group.info.epoch);
        break;
    case 2:
        move();
        break;
    case 3:
        group_stop(node->id);
        group_start(node->id);
        break;
    case 4:
        group_corrupt(stripe, 1);
        break;
    case 5:
        group_lose(stripe, 1);
        break;
    case 6:
        node->are_stores_held = stripe % 4 == 0;
        node->are_works_held = stripe % 4 == 1;
        node->is_deaf = stripe % 4 == 2;
        break;
    case 7:
        replay(input, node->id);
        break;
    case 8:
        world_event(group.world, node->id, &(struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
        break;
    default:
        world_advance(group.world, stripe * UINT64_C(10000));
        break;
    }
    world_run(group.world);
}

static void scrub(uint32_t id)
{
    const struct kv *kv = &group.world->nodes[id].kv;
    for (struct cn_fragment_name name = {0}; cn_fragment_next(kv, &name, &name) == ERR_OK;) {
        struct wire_stub stub;
        struct buf *bytes = NULL;
        if (cn_fragment_read(kv, &name, &stub, &bytes) != ERR_OK)
            world_event(group.world, id,
                        &(struct cn_event){.kind = CN_EVENT_FRAGMENT_CORRUPT, .fragment = &name});
        buf_unref(bytes);
    }
    world_event(group.world, id, &(struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
}

static void heal_and_check(void)
{
    for (uint32_t id = 1; id <= GROUP_SPARE; id++) {
        struct world_node *node = &group.world->nodes[id];
        node->are_stores_held = node->are_works_held = node->is_deaf = false;
    }
    group_push();
    unsigned live = 0;
    for (unsigned first = 0; first < GROUP_STRIPES; first += GROUP_RUN) {
        uint8_t fate = group.fates[first / GROUP_RUN];
        live += fate == WIRE_FATE_LIVE ? GROUP_RUN : 0;
        for (unsigned slot = 0; fate == WIRE_FATE_DEAD && slot < GROUP_WIDTH; slot++)
            (void)group_delete(first, (uint8_t)slot, group.info.epoch);
    }
    group_wait(3);
    scrub(group.slots[1].node);
    group_wait(10); /* an audit that missed an answer is repeated ten seconds after its end */
    for (unsigned slot = 0; slot < GROUP_WIDTH; slot++) {
        uint32_t id = group.slots[slot].node;
        struct cn_fragment_counts counts = group_counts(id);
        PRE(group_intact(id, (uint8_t)slot) == live);
        PRE(counts.stored == live && group.reports[id].is_complete);
        PRE(counts.lacking + counts.unconfirmed + counts.audits == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_input input = fuzz_input_of(data, size);
    check_stub(&input);
    group_begin(FIRST_STRIPES);
    for (unsigned stripe = FIRST_STRIPES; stripe < GROUP_STRIPES; stripe++)
        group.fates[stripe / GROUP_RUN] = WIRE_FATE_PENDING;
    group.world->is_shuffled = true;
    for (unsigned i = 0; i < EVENTS_MAX && input.length > 0; i++)
        one_event(&input);
    heal_and_check();
    group_end();
    return 0;
}
