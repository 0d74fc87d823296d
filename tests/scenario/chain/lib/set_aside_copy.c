#include "tests/scenario/chain/lib/set_aside_copy.h"

#include "chainnode/core/format/disk_chains.h"

enum { SETTLE_US = 1000000 };

/* Of the nodes 1 and 2. */
static void restart_from_the_other(uint32_t member)
{
    uint32_t other = 3 - member;
    world_crash(world, member, SIZE_MAX);
    world_restart(world, other);
    world_advance(world, SETTLE_US);
    struct world_row *row = &world->rows[0];
    row->restarts[row->restarts_count++] = (struct wire_restart){
        .epoch = row->epoch + 1, .position = world_view(world, other, 0).applied};
    reconfigure(other == 1 ? "1" : "2");
}

void aside_lose_objects(void)
{
    world->tells_deaths = true;
    expect(world_put(world, 0, "kept", "kept"), ERR_OK);
    world_advance(world, SETTLE_US);
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    expect(world_put(world, 0, "lost-a", "a"), ERR_OK);
    expect(world_put(world, 0, "lost-b", "b"), ERR_OK);
    world_stage(world, 0, "lost-large", ASIDE_UPLOAD, 0, "chunk");
    world_stage(world, 0, "lost-large", ASIDE_UPLOAD, 1, "rest");
    world_run(world);
    expect(world_publish(world, 0, "lost-large", ASIDE_UPLOAD, 2, 5, 9), ERR_OK);
    world_advance(world, SETTLE_US);
    restart_from_the_other(1);
}

void aside_lose_objects_again(void)
{
    expect(world_put(world, 0, "other", "other"), ERR_OK);
    world_advance(world, SETTLE_US);
    restart_from_the_other(2);
    world_advance(world, SETTLE_US);
    restart_from_the_other(1);
}

struct wire_copy aside_return(void)
{
    world_restart(world, 1);
    world_advance(world, SETTLE_US);
    struct wire_copy copy = aside_listed();
    ck_assert_int_eq(copy.state, WIRE_COPY_SET_ASIDE);
    ck_assert_uint_eq(copy.objects, ASIDE_OBJECTS);
    return copy;
}

uint64_t aside_ask(struct wire_rescue request)
{
    request.request = ++world->next_request;
    world_client(world, 1, 1, &(struct wire_message){.type = WIRE_RESCUE, .u.rescue = request});
    if (request.step == WIRE_RESCUE_DISCARD)
        world_await_reply(world, request.request, 200000);
    return request.request;
}

struct wire_rescue aside_order(struct wire_copy copy, enum wire_rescue_step step)
{
    return (struct wire_rescue){.step = (uint8_t)step,
                                .number = copy.number,
                                .chain = copy.chain,
                                .restart_epoch = copy.restart.epoch};
}

struct wire_copy aside_listed(void)
{
    const struct wire_message *reply =
        world_reply(world, aside_ask((struct wire_rescue){.number = CN_SET_ASIDE_FIRST}));
    ck_assert_int_eq(reply->type, WIRE_RESCUED);
    return reply->u.rescued.copies_count == 0 ? (struct wire_copy){0} : reply->u.rescued.copies[0];
}

struct cn_key aside_key(struct wire_copy copy, unsigned family, unsigned index)
{
    struct cn_key from = cn_key_chain(copy.number);
    struct cn_key to = cn_key_chain(copy.number + 1);
    struct kv_scan records =
        kv_scan_begin(&world->nodes[1].kv, family, cn_key_slice(&from), cn_key_slice(&to));
    for (unsigned i = 0; i <= index; i++)
        ck_assert(kv_scan_next(&records));
    struct cn_key key = {.length = records.key.length};
    memcpy(key.bytes, records.key.data, key.length);
    ck_assert_int_eq(kv_scan_end(&records), ERR_OK);
    return key;
}
