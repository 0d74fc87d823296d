/* One put or get of 1 KiB, from a client's core through frames and the cores of three nodes, again
 * and again in one thread: the same instructions in every run. tests/cost/instructions counts them.
 *
 *     operation put 64        after 32 that warm up
 *
 * The functions that are counted are those of the product; the world around them (memory stores,
 * a scripted master) is not. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bounds.h"
#include "base/hash.h"
#include "tests/scenario/chain/lib/chain_world.h"
#include "tests/unit/client/core_bench.h"
#include "wire/transport/frame.h"

enum { VALUE_BYTES = 1024, WARM_UP = 32, KEYS = 16, OPERATIONS_MAX = 1000 };

/* One direction of all connections: what is sent is read again. */
struct line {
    struct frame_writer writer;
    struct frame_reader reader;
};

struct trip {
    struct world *world;
    struct bench *client;
    struct line line;
    struct buf *value;
    uint64_t op;
};

static void line_pass(struct line *line, const struct wire_message *message,
                      struct wire_message *ret_arrived)
{
    struct frame_part from[FRAME_PARTS_MAX];
    struct frame_part to[2];
    size_t bytes;
    ck_assert_int_eq(frame_writer_add(&line->writer, message, BOUND_FRAME_PAYLOAD_BYTES), ERR_OK);
    ck_assert_uint_eq(frame_writer_parts(&line->writer, from), 1);
    (void)frame_reader_space(&line->reader, to);
    ck_assert_uint_le(from[0].length, to[0].length);
    memcpy(to[0].data, from[0].data, from[0].length);
    frame_reader_received(&line->reader, from[0].length);
    frame_writer_sent(&line->writer, from[0].length);
    ck_assert_int_eq(frame_reader_next(&line->reader, ret_arrived, &bytes), ERR_OK);
}

/* Between nodes: the world delivers its own copy. */
static bool on_forwarded(struct world *world, const struct world_message *entry, void *context)
{
    struct trip *trip = context;
    struct wire_message arrived;
    (void)world;
    line_pass(&trip->line, &entry->message, &arrived);
    wire_message_release(&arrived);
    return true;
}

/* The client's map is that of the world: one chain of three. */
static void send_map(struct trip *trip)
{
    struct bench_sent *watch = expect_sent(trip->client, WIRE_WATCH);
    const struct world_row *chain = &trip->world->rows[0];
    const struct wire_row row = {
        .epoch = chain->epoch,
        .version = chain->version,
        .members = chain->members,
        .members_count = chain->members_count,
        .replicas = 3,
    };
    const struct wire_bucket_info bucket = {
        .bucket = WORLD_BUCKET, .name = slice_of_text("bucket"), .state = WIRE_BUCKET_ACTIVE};
    struct wire_node_info nodes[3] = {0};
    for (uint32_t i = 0; i < 3; i++) {
        nodes[i].node = i + 1;
        nodes[i].incarnation = trip->world->nodes[i + 1].incarnation;
        nodes[i].address = slice_of_text("10.0.1.1:1");
    }
    struct wire_message message = {.type = WIRE_CONFIG};
    message.u.config = (struct wire_config){
        .request = watch->message.u.watch.request,
        .version = trip->world->version,
        .cluster = {.bytes = {1, 2, 3}},
        .chain_count = 1,
        .replicas = 3,
        .rows = &row,
        .rows_count = 1,
        .nodes = nodes,
        .nodes_count = 3,
        .buckets = &bucket,
        .buckets_count = 1,
    };
    bench_receive(trip->client, watch->peer, &message);
}

static void trip_init(struct trip *trip)
{
    trip->world = world_new(3, 1);
    trip->world->are_disks_broken = true; /* nobody judges the sums after each step */
    trip->world->are_reads_cached = true;
    trip->world->judged_every = UINT32_MAX;
    trip->world->filter = on_forwarded;
    trip->world->filter_context = trip;
    frame_writer_init(&trip->line.writer);
    frame_reader_init(&trip->line.reader, BOUND_FRAME_HEADER_BYTES, BOUND_FRAME_PAYLOAD_BYTES);
    world_row_push(trip->world, 0, "123", 0);
    world_run(trip->world);
    world_advance(trip->world, 200000);
    trip->client = bench_new_bare();
    bench_tick(trip->client);
    bench_up(trip->client, bench_master(0));
    bench_up(trip->client, bench_master(1));
    send_map(trip);
    trip->value = buf_new(VALUE_BYTES);
    for (size_t i = 0; i < VALUE_BYTES; i++)
        trip->value->data[i] = (uint8_t)(i * 7);
}

static void trip_release(struct trip *trip)
{
    buf_unref(trip->value);
    bench_free(trip->client);
    frame_writer_release(&trip->line.writer);
    frame_reader_release(&trip->line.reader);
    world_free(trip->world);
}

static void run(struct trip *trip, enum cl_op_kind kind)
{
    char key[32];
    struct wire_message arrived;
    uint64_t op = ++trip->op;
    text_format(key, sizeof key, "photos/2026/%04u", (unsigned)(op % KEYS));
    struct cl_submit submit = {
        .kind = kind, .op = op, .bucket = slice_of_text("bucket"), .key = slice_of_text(key)};
    if (kind == CL_OP_PUT) {
        submit.payload = trip->value;
        submit.size = VALUE_BYTES;
        submit.checksum = checksum_bytes(buf_slice(trip->value));
    }
    bench_submit(trip->client, submit);
    struct bench_sent *sent = expect_sent(trip->client, kind == CL_OP_PUT ? WIRE_PUT : WIRE_GET);
    line_pass(&trip->line, &sent->message, &arrived);
    world_client(trip->world, sent->peer, 1, &arrived);
    world_run(trip->world);
    const struct wire_message *reply =
        world_reply(trip->world, wire_message_request(&sent->message));
    ck_assert_ptr_nonnull(reply);
    line_pass(&trip->line, reply, &arrived);
    bench_receive(trip->client, sent->peer, &arrived);
    wire_message_release(&arrived);
    const struct bench_done *done = expect_done(trip->client, op, ERR_OK);
    if (kind == CL_OP_GET)
        ck_assert_uint_eq(buf_slice(done->payload).length, VALUE_BYTES);
    world_forget_replies(trip->world);
}

void measured(struct trip *trip, enum cl_op_kind kind, unsigned long count);

/* The tool counts what runs in here. */
__attribute__((noinline)) void measured(struct trip *trip, enum cl_op_kind kind,
                                        unsigned long count)
{
    for (unsigned long i = 0; i < count; i++)
        run(trip, kind);
}

static enum cl_op_kind kind_wanted;
static unsigned long count_wanted;

START_TEST(operations_succeed)
{
    struct trip trip = {0};
    trip_init(&trip);
    for (unsigned i = 0; i < WARM_UP; i++)
        run(&trip, CL_OP_PUT);
    for (unsigned i = 0; kind_wanted == CL_OP_GET && i < WARM_UP; i++)
        run(&trip, CL_OP_GET);
    measured(&trip, kind_wanted, count_wanted);
    trip_release(&trip);
}
END_TEST

int main(int argc, char **argv)
{
    count_wanted = argc == 3 ? strtoul(argv[2], NULL, 10) : 0;
    bool is_get = argc == 3 && strcmp(argv[1], "get") == 0;
    if (count_wanted == 0 || count_wanted > OPERATIONS_MAX ||
        (!is_get && strcmp(argv[1], "put") != 0)) {
        (void)fprintf(stderr, "usage: cost_operation put|get COUNT (at most %d)\n", OPERATIONS_MAX);
        return 2;
    }
    kind_wanted = is_get ? CL_OP_GET : CL_OP_PUT;
    const TTest *const tests[] = {operations_succeed};
    return bench_run("cost", tests, 1);
}
