#include "tests/unit/client/coded/holders.h"

#include <string.h>

#include "base/prng.h"

static const struct wire_chunk_id chunk_id = {.upload.low = 9, .index = 2};

void holders_encode(struct holders *h, uint8_t data, uint8_t parity)
{
    const uint8_t *known[BOUND_FRAGMENTS] = {0};
    uint8_t *wanted[BOUND_FRAGMENTS] = {0};
    h->stub.shape = (struct erasure_shape){data, parity};
    h->stub.stripe.attempt.lsn++;
    uint32_t size = wire_fragment_bytes(&h->stub);
    memset(h->fragments, 0, sizeof h->fragments);
    for (uint32_t i = 0; i < h->stub.size; i++)
        h->fragments[i / size][i % size] = h->chunk[i];
    for (unsigned i = 0; i < erasure_width(h->stub.shape); i++) {
        known[i] = i < data ? h->fragments[i] : NULL;
        wanted[i] = i < data ? NULL : h->fragments[i];
        h->slots[i] = (struct wire_slot_holder){.node = FIRST_HOLDER + i, .is_complete = true};
    }
    erasure_compute(h->stub.shape, known, wanted, size);
    for (unsigned i = 0; i < erasure_width(h->stub.shape); i++)
        h->stub.checksums[i] = checksum_bytes(slice_of(h->fragments[i], size));
    wire_stub_seal(&h->stub);
}

static struct wire_node_info info_of(const struct holders *h, uint32_t node)
{
    return (struct wire_node_info){
        .node = node,
        .incarnation = 1,
        .address = slice_of_text("holder:1"),
        .state = h->nodes[node] == SILENT ? WIRE_NODE_DOWN : WIRE_NODE_ALIVE,
    };
}

void holders_send_map(struct holders *h)
{
    struct wire_node_info nodes[NEW_NODE - FIRST_HOLDER];
    for (uint32_t i = 0; i < ARRAY_COUNT(nodes); i++)
        nodes[i] = info_of(h, FIRST_HOLDER + i);
    const struct cl_map *map = cl_core_map(h->bench->core);
    const struct bench_sent *watch = expect_sent(h->bench, WIRE_WATCH);
    while (watch->message.u.watch.have_version != map->version)
        watch = expect_sent(h->bench, WIRE_WATCH);
    struct wire_message message = {.type = WIRE_CONFIG,
                                   .u.config = {.request = watch->message.u.watch.request,
                                                .from_version = map->version,
                                                .version = map->version + 1,
                                                .cluster = map->cluster,
                                                .chain_count = BENCH_CHAINS,
                                                .nodes = nodes,
                                                .nodes_count = ARRAY_COUNT(nodes)}};
    bench_receive(h->bench, watch->peer, &message);
}

struct holders *holders_new(uint8_t data, uint8_t parity, uint32_t size)
{
    struct holders *h = mem_calloc(1, sizeof *h);
    struct prng prng;
    prng_init(&prng, size);
    for (uint32_t i = 0; i < size; i++)
        h->chunk[i] = (uint8_t)prng_next(&prng);
    h->stub = (struct wire_stub){
        .stripe = {.group = 1, .upload = chunk_id.upload, .index = chunk_id.index},
        .size = size,
        .checksum = checksum_bytes(slice_of(h->chunk, size)),
    };
    holders_encode(h, data, parity);
    h->bench = bench_new();
    h->bench->nodes_stay_down = true; /* until connect_nodes() */
    holders_send_map(h);
    return h;
}

void holders_free(struct holders *h)
{
    bench_free(h->bench);
    mem_free(h);
}

struct wire_coded_chunk holders_coded(struct holders *h)
{
    return (struct wire_coded_chunk){.stub = wire_stub_encode(&h->stub, h->encoded),
                                     .holders = h->slots,
                                     .holders_count = erasure_width(h->stub.shape)};
}

struct wire_slot_holder *slot_of(struct holders *h, unsigned number)
{
    return &h->slots[wire_fragment_slot(&h->stub.stripe, erasure_width(h->stub.shape), number)];
}

void holder_becomes(struct holders *h, unsigned number, enum behaviour behaviour)
{
    h->nodes[slot_of(h, number)->node] = behaviour;
}

/* ---- the servers ---- */

static void connect_nodes(struct holders *h)
{
    for (uint32_t node = 1; node < NODES_END; node++)
        (h->nodes[node] == AWAY ? bench_down : bench_up)(h->bench, node);
}

static void send_chunk(struct holders *h, const struct bench_sent *sent, struct wire_chunk chunk,
                       struct slice bytes)
{
    struct wire_message message = {
        .type = WIRE_CHUNK, .u.chunk = chunk, .payload = buf_copy(bytes)};
    message.u.chunk.request = wire_message_request(&sent->message);
    message.u.chunk.index = chunk_id.index;
    for (size_t i = 0; h->nodes[sent->peer] == FLIPS_BITS && i < bytes.length; i++)
        message.payload->data[i] ^= 1;
    if (h->nodes[sent->peer] == TRUNCATES)
        message.payload->length--;
    h->bytes_sent += bytes.length;
    bench_receive(h->bench, sent->peer, &message);
    buf_unref(message.payload);
}

static void answer_as_replica(struct holders *h, const struct bench_sent *sent)
{
    const struct wire_node_info address = info_of(h, NEW_NODE);
    struct wire_coded_chunk coded = holders_coded(h);
    coded.nodes = &address;
    coded.nodes_count = sent->message.u.chunk_get.wants_addresses ? 1 : 0;
    ck_assert(sent->message.u.chunk_get.knows_stubs);
    if (h->nodes[sent->peer] == FLIPS_BITS)
        h->encoded[WIRE_STUB_FIXED_BYTES] ^= 1;
    h->stubs_sent += h->chain == STUB;
    if (h->chain == STUB)
        send_chunk(h, sent, (struct wire_chunk){.coded = &coded, .coded_count = 1},
                   slice_of(NULL, 0));
    else if (h->chain == PLAIN_CHUNK)
        send_chunk(h, sent, (struct wire_chunk){.checksum = h->stub.checksum},
                   slice_of(h->chunk, h->stub.size));
    else
        answer_refused(h->bench, sent, ERR_UPLOAD_GONE, NULL);
}

static enum err refusal_of(const struct holders *h, uint32_t node,
                           const struct wire_fragment_get *get)
{
    const struct wire_slot_holder *slot = &h->slots[get->slot];
    if (h->nodes[node] == MISSING || h->chain != STUB ||
        !wire_stripe_equal(&get->stripe, &h->stub.stripe) ||
        (node != slot->node && node != slot->outgoing))
        return ERR_UPLOAD_GONE;
    if (h->nodes[node] == BUSY)
        return ERR_BUSY;
    return h->nodes[node] == REPORTS_CORRUPT ? ERR_CORRUPT : ERR_OK;
}

static void answer_as_holder(struct holders *h, const struct bench_sent *sent)
{
    const struct wire_fragment_get *get = &sent->message.u.fragment_get;
    enum err err = refusal_of(h, sent->peer, get);
    if (err != ERR_OK) {
        answer_refused(h->bench, sent, err, NULL);
        return;
    }
    unsigned slot = get->slot + (h->nodes[sent->peer] == SENDS_NEIGHBOUR ? 1u : 0u);
    unsigned number = wire_fragment_number(&get->stripe, erasure_width(h->stub.shape), slot);
    struct slice bytes = slice_of(h->fragments[number], wire_fragment_bytes(&h->stub));
    struct wire_chunk chunk = {.checksum = h->stub.checksums[number]};
    uint8_t memory[WIRE_BLOCK_TABLE_BYTES_MAX];
    struct wire_block_table table;
    if (get->length != 0)
        chunk.block_table = wire_block_table_build(chunk_id, bytes, chunk.checksum, BLOCK, memory);
    if (wire_block_table_decode(chunk.block_table, chunk.checksum, &table)) {
        struct wire_chunk_range blocks =
            wire_blocks_covering(&table, (struct wire_chunk_range){get->offset, get->length});
        bytes = slice_of(bytes.data + blocks.offset, blocks.length);
    }
    send_chunk(h, sent, chunk, bytes);
}

void holders_answer(struct holders *h, struct bench_sent *sent)
{
    sent->is_taken = true;
    if (sent->message.type == WIRE_CHUNK_GET)
        answer_as_replica(h, sent);
    else if (sent->message.type == WIRE_FRAGMENT_GET)
        answer_as_holder(h, sent);
}

void holders_serve(struct holders *h)
{
    uint32_t next = 0;
    uint32_t dials;
    do {
        dials = h->bench->peer_effects;
        connect_nodes(h);
        for (; next < h->bench->sent_count; next++) {
            struct bench_sent *sent = &h->bench->sent[next];
            if (!sent->is_taken && sent->peer < NODES_END && h->nodes[sent->peer] != SILENT)
                holders_answer(h, sent);
        }
    } while (dials != h->bench->peer_effects);
}

/* ---- the reader ---- */

void read_submit(struct holders *h, struct cl_submit submit)
{
    submit.kind = CL_OP_CHUNK;
    submit.op = ++h->op;
    submit.upload = chunk_id.upload;
    submit.index = chunk_id.index;
    submit.size = h->stub.size;
    h->range = submit.range.length != 0 ? submit.range : (struct wire_chunk_range){0, h->stub.size};
    h->stubs_sent = 0;
    h->bytes_sent = 0;
    h->began_us = h->bench->now_us;
    bench_submit(h->bench, submit);
    connect_nodes(h);
}

const struct bench_done *read_finish(struct holders *h, enum err err)
{
    struct bench *b = h->bench;
    for (holders_serve(h); b->done_count < h->op; holders_serve(h))
        bench_advance(b, cl_core_deadline_us(b->core) - b->now_us);
    const struct bench_done *done = expect_done(b, h->op, err);
    if (err == ERR_OK) {
        uint64_t end = done->result.offset + done->payload->length;
        ck_assert(done->result.offset <= h->range.offset);
        ck_assert(end >= h->range.offset + h->range.length && end <= h->stub.size);
        ck_assert(slice_equal(buf_slice(done->payload),
                              slice_of(h->chunk + done->result.offset, done->result.size)));
    }
    return done;
}

uint64_t read_range(struct holders *h, uint32_t offset, uint32_t length)
{
    read_submit(h, (struct cl_submit){.range = {offset, length}});
    (void)read_finish(h, ERR_OK);
    return h->bench->now_us - h->began_us;
}
