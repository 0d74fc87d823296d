/* The clients of the chain world. */
#include "base/hash.h"
#include "tests/scenario/chain/lib/chain_world.h"

void world_client(struct world *world, uint32_t node, uint64_t conn, struct wire_message *message)
{
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_CLIENT, .conn = conn, .message = message};
    world_event(world, node, &event);
    wire_message_release(message);
}

static struct buf *payload_of(const char *value)
{
    return value[0] == '\0' ? NULL : buf_copy(slice_of_text(value));
}

uint64_t world_put_at(struct world *world, uint32_t node, uint32_t chain, uint64_t session,
                      uint64_t seq, const char *key, const char *value, uint8_t condition,
                      struct origin match)
{
    struct wire_message message = {.type = WIRE_PUT, .payload = payload_of(value)};
    message.u.put = (struct wire_put){
        .request = ++world->next_request,
        .chain = chain,
        .epoch = world->rows[chain].epoch,
        .map_version = world->version,
        .session = session,
        .seq = seq,
        .seq_floor = seq > 100 ? seq - 100 : 0,
        .bucket = WORLD_BUCKET,
        .key = slice_of_text(key),
        .condition = condition,
        .match = match,
        .size = strlen(value),
        .checksum = checksum_bytes(slice_of_text(value)),
        .meta = slice_of_text("m"),
    };
    world_client(world, node, 1, &message);
    return world->next_request;
}

uint64_t world_put(struct world *world, uint32_t chain, const char *key, const char *value)
{
    return world_put_at(world, world_head(world, chain), chain, world->session, ++world->seq[chain],
                        key, value, WIRE_CONDITION_NONE, (struct origin){0});
}

uint64_t world_get_at(struct world *world, uint32_t node, uint32_t chain, const char *key)
{
    struct wire_message message = {.type = WIRE_GET};
    message.u.get = (struct wire_get){
        .request = ++world->next_request,
        .chain = chain,
        .epoch = world->rows[chain].epoch,
        .map_version = world->version,
        .bucket = WORLD_BUCKET,
        .key = slice_of_text(key),
        .want_value = true,
    };
    world_client(world, node, 1, &message);
    return world->next_request;
}

uint64_t world_get(struct world *world, uint32_t chain, const char *key)
{
    return world_get_at(world, world_tail(world, chain), chain, key);
}

uint64_t world_stage(struct world *world, uint32_t chain, const char *key, uint64_t upload,
                     uint32_t index, const char *bytes)
{
    struct wire_message message = {.type = WIRE_STAGE, .payload = payload_of(bytes)};
    message.u.stage = (struct wire_stage){
        .request = ++world->next_request,
        .chain = chain,
        .epoch = world->rows[chain].epoch,
        .map_version = world->version,
        .bucket = WORLD_BUCKET,
        .key = slice_of_text(key),
        .upload.low = upload,
        .index = index,
        .checksum = checksum_bytes(slice_of_text(bytes)),
    };
    world_client(world, world_head(world, chain), 1, &message);
    return world->next_request;
}

uint64_t world_abort(struct world *world, uint32_t chain, const char *key, uint64_t upload)
{
    struct wire_message message = {.type = WIRE_ABORT};
    message.u.abort = (struct wire_abort){
        .request = ++world->next_request,
        .chain = chain,
        .epoch = world->rows[chain].epoch,
        .map_version = world->version,
        .bucket = WORLD_BUCKET,
        .key = slice_of_text(key),
        .upload.low = upload,
    };
    world_client(world, world_head(world, chain), 1, &message);
    return world->next_request;
}

void world_await_reply(struct world *world, uint64_t request, uint64_t us)
{
    for (uint64_t waited = 0; waited < us && world_reply(world, request) == NULL; waited += 1000)
        world_advance(world, 1000);
}

const struct wire_message *world_reply(const struct world *world, uint64_t request)
{
    for (size_t i = 0; i < world->replies_count; i++)
        if (wire_message_request(&world->replies[i].message) == request)
            return &world->replies[i].message;
    return NULL;
}
