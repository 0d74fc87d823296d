#include "tests/scenario/losses/losses.h"

#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"

enum { OPERATOR = 7 };

const char *key_of(unsigned object)
{
    static char key[16];
    return text_format(key, sizeof key, "key-%02u", object);
}

struct cn_key record_key(unsigned object)
{
    return cn_key_object(0, WORLD_BUCKET, slice_of_text(key_of(object)));
}

uint32_t damage_flags(uint32_t node)
{
    return world->nodes[node].flags[0] & DAMAGE_FLAGS;
}

void settle(void)
{
    world_advance(world, 5000000);
}

void join(uint32_t node, const char *members)
{
    char before[WORLD_NODES + 1];
    text_format(before, sizeof before, "%.*s", (int)strlen(members) - 1, members);
    world_row_push(world, 0, before, node);
    for (unsigned i = 0; i < 500 && !world->rows[0].is_synced; i++)
        world_advance(world, 10000);
    ck_assert_msg(world->rows[0].is_synced, "not resynced: %s", text_cstr(&world->alarms));
    reconfigure(members);
    ck_assert(world_same_rows(world, 0, world_head(world, 0), node));
}

void losses_set_up(void)
{
    world->tells_deaths = true;
    world->second_bucket =
        (struct wire_bucket_info){.bucket = OTHER_BUCKET, .name = slice_of_text("other")};
    join(3, "123");
    for (unsigned i = 0; i < OBJECTS; i++)
        expect(world_put(world, 0, key_of(i), "first"), ERR_OK);
    world_advance(world, 300000);
    world->are_disks_broken = true;
}

void stop_node(uint32_t node)
{
    world_crash(world, node, SIZE_MAX);
}

void return_node(uint32_t node)
{
    world_restart(world, node);
    push_map();
}

void lose_block(uint32_t node, struct cn_key from, struct cn_key to)
{
    struct cn_key key = cn_key_gaps(0);
    struct cn_gaps gaps = {0};
    bool is_tainted = false;
    struct kv_batch *batch = kv_batch_new();
    struct buf *record;
    stop_node(node);
    ck_assert_int_eq(kv_get(&world->nodes[node].kv, CN_FAMILY_META, cn_key_slice(&key), &record),
                     ERR_OK);
    ck_assert(record == NULL || cn_gaps_decode(buf_slice(record), &gaps, &is_tainted));
    buf_unref(record);
    cn_gaps_add(&gaps, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to), true);
    record = cn_gaps_encode(&gaps, is_tainted);
    kv_batch_delete_range(batch, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), buf_slice(record), NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[node].store, batch), ERR_OK);
    kv_memory_sync(world->nodes[node].store);
    kv_batch_free(batch);
    buf_unref(record);
    cn_gaps_release(&gaps);
    world_restart(world, node);
}

void lose_objects(unsigned first, unsigned end)
{
    lose_block(1, record_key(first), record_key(end));
    reconfigure("1");
    settle();
}

void assert_get(unsigned object, const char *value)
{
    assert_value(world, world_get(world, 0, key_of(object)), value);
}

void assert_get_fails(unsigned object, enum err err)
{
    assert_refused(world, world_get(world, 0, key_of(object)), err);
}

static enum err result_of(uint64_t request)
{
    world_run(world);
    const struct wire_message *reply = world_reply(world, request);
    ck_assert_ptr_nonnull(reply);
    return reply->type == WIRE_REFUSED ? (enum err)reply->u.refused.err : ERR_OK;
}

enum err list_result(struct wire_list list)
{
    return result_of(world_list_by(world, world_tail(world, 0), list));
}

void record_loss(void)
{
    static struct wire_deletion records[64];
    uint64_t id = world->nodes[world_head(world, 0)].unrecorded_loss;
    if (id == 0)
        return;
    ck_assert(world->deletions_count == 0 || world->deletions == records);
    ck_assert_uint_lt(world->deletions_count, ARRAY_COUNT(records));
    if (world->first_ids.index == 0) /* absence from the map still deletes */
        world->first_ids = (struct wire_first_ids){UINT64_MAX, UINT64_MAX};
    records[world->deletions_count++] = (struct wire_deletion){
        .kind = WIRE_DELETED_RECORDS, .id = id, .version = world->version + 1};
    world->deletions = records;
    push_map();
}

enum err give_up(void)
{
    enum err err = ERR_BUSY;
    for (unsigned i = 0; i < 100 && err == ERR_BUSY; i++) {
        struct wire_message message = {.type = WIRE_RESCUE};
        message.u.rescue =
            (struct wire_rescue){.request = ++world->next_request, .step = WIRE_RESCUE_GIVE_UP};
        world_client(world, world_head(world, 0), OPERATOR, &message);
        err = result_of(message.u.rescue.request);
        world_advance(world, 100000);
        record_loss();
    }
    return err;
}

const struct wire_damage_listed *list_damage(uint32_t node)
{
    struct wire_message message = {.type = WIRE_DAMAGE_LIST};
    message.u.damage_list =
        (struct wire_damage_list){.request = ++world->next_request, .wants_names = true};
    world_client(world, node, OPERATOR, &message);
    return &expect_reply(message.u.damage_list.request, WIRE_DAMAGE_LISTED)->u.damage_listed;
}
