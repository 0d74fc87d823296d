#include "tests/scenario/chain/lib/fixture.h"

#include <stdlib.h>

#include "base/hash.h"
#include "tests/lib/chunk_census.h"

struct world *world;

static void begin(void)
{
    world = world_new(4, 1);
    reconfigure("12");
}

static void end(void)
{
    world_free(world);
}

int fixture_run(const char *name, const TTest *const *tests, size_t count, void (*set_up)(void))
{
    Suite *suite = suite_create(name);
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 120);
    tcase_add_checked_fixture(all, begin, end);
    tcase_add_checked_fixture(all, set_up, NULL);
    for (size_t i = 0; i < count; i++)
        tcase_add_test(all, tests[i]);
    suite_add_tcase(suite, all);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

void push_map(void)
{
    world->version++;
    world_push_all(world);
    world_advance(world, 200000);
}

void reconfigure(const char *members)
{
    world_row_push(world, 0, members, 0);
    world_advance(world, 200000);
}

static bool loses_acceptance(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ACK || message->message.u.sync_ack.sync == 0;
}

static uint64_t slow_clock(void)
{
    static uint64_t now_us;
    return now_us += SLOW_READ_US;
}

void slow_down_head(void)
{
    world->clock_us = slow_clock;
    world_crash(world, 1, SIZE_MAX);
    world_start(world, 1);
    world->clock_us = NULL;
    reconfigure("12");
}

void begin_to_join(void)
{
    world->filter = loses_acceptance;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
}

void end_joining(void)
{
    world_run(world);
    world->filter = NULL;
    world_advance(world, 900000);
    ck_assert(world->rows[0].is_synced);
    reconfigure("123");
    assert_whole();
}

void assert_whole(void)
{
    struct text fault;
    text_init(&fault);
    world_run(world);
    for (uint32_t chain = 0; chain < world->chains; chain++) {
        for (uint32_t i = 0; i < world->rows[chain].members_count; i++) {
            uint32_t node = world->rows[chain].members[i].node;
            bool is_whole = chunk_census(&world->nodes[node].kv, chain, &fault);
            ck_assert_msg(is_whole, "node %u: %s", node, text_cstr(&fault));
            ck_assert(world_same_rows(world, chain, world_head(world, chain), node));
        }
    }
    ck_assert_str_eq(text_cstr(&world->alarms), "");
    text_release(&fault);
}

uint64_t send_put(const char *key, struct slice value, struct wire_put put)
{
    put.key = slice_of_text(key);
    if (id128_is_none(put.upload)) {
        put.size = value.length;
        put.checksum = checksum_bytes(value);
    }
    return world_send_put(world, world_chain_of(world, key), put,
                          value.length == 0 ? NULL : buf_copy(value));
}

uint64_t send_delete(const char *key, struct wire_delete request)
{
    request.request = ++world->next_request;
    request.chain = world_chain_of(world, key);
    request.epoch = world->rows[request.chain].epoch;
    request.map_version = world->version;
    request.session = world->session;
    request.seq = ++world->seq[request.chain];
    request.bucket = WORLD_BUCKET;
    request.key = slice_of_text(key);
    struct wire_message message = {.type = WIRE_DELETE, .u.delete = request};
    world_client(world, world_head(world, request.chain), 1, &message);
    return request.request;
}

uint64_t send_get(const char *key, struct wire_get get)
{
    get.request = ++world->next_request;
    get.chain = world_chain_of(world, key);
    get.epoch = world->rows[get.chain].epoch;
    get.map_version = world->version;
    get.bucket = WORLD_BUCKET;
    get.key = slice_of_text(key);
    get.want_value = true;
    struct wire_message message = {.type = WIRE_GET, .u.get = get};
    world_client(world, world_tail(world, get.chain), 1, &message);
    return get.request;
}

struct origin expect(uint64_t request, enum err outcome)
{
    const struct wire_updated *answer = &expect_reply(request, WIRE_UPDATED)->u.updated;
    uint32_t told = answer->exactly != 0 ? answer->exactly : answer->outcome;
    ck_assert_str_eq(err_name((enum err)told), err_name(outcome));
    return answer->current;
}

const struct wire_message *expect_reply(uint64_t request, enum wire_type type)
{
    world_run(world);
    const struct wire_message *reply = world_reply(world, request);
    ck_assert_ptr_nonnull(reply);
    if (reply->type == WIRE_REFUSED)
        ck_abort_msg("refused: %s", err_name((enum err)reply->u.refused.err));
    ck_assert_int_eq(reply->type, type);
    return reply;
}
