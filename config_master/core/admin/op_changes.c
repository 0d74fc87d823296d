#include "config_master/core/admin/op_changes.h"

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "config_master/core/admin/op_key_list.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"

enum { PAGE_BYTES = 524288 };

_Static_assert(WIRE_BUCKET_CHANGE_HEAD_BYTES + BOUND_BUCKET_CONFIG_BYTES <= PAGE_BYTES,
               "every page makes progress");

struct table {
    const struct cm_change_log *log;
    uint32_t count; /* of its entries */
    uint32_t after; /* the first entry after the name in the request */
    struct slice (*name_at)(const struct cm_state *state, uint32_t position);
    /* What that entry takes in the payload, also if it does not exist. */
    size_t (*size_of)(const struct cm_state *state, struct slice name);
};

struct page {
    struct slice names[BOUND_ROWS_PER_MESSAGE]; /* they point into the state */
    uint32_t count;
    size_t bytes;
};

/* False: the page is full. */
static bool page_add(struct page *page, const struct cm_state *state, const struct table *table,
                     struct slice name)
{
    size_t size = table->size_of(state, name);
    if (page->count == BOUND_ROWS_PER_MESSAGE || page->bytes + size > PAGE_BYTES)
        return false;
    page->names[page->count++] = name;
    page->bytes += size;
    return true;
}

/* Chooses the entries, and answers with room for them in the payload. */
static struct wire_message *answer(struct cm_core *core, struct cm_request *request,
                                   const struct table *table, struct page *page)
{
    const struct cm_state *state = core->state;
    const struct cm_change_log *log = table->log;
    const struct cm_change_position since = {.index = request->a, .stamp = request->b};
    struct wire_message *message = cm_request_answer(core, request);
    struct wire_admin_reply *reply = &message->u.admin_reply;
    uint32_t next = 0;
    page->count = 0;
    page->bytes = 0;
    reply->is_listing = !cm_change_log_find(log, since, &next);
    if (reply->is_listing) {
        uint32_t at = table->after;
        while (at < table->count && page_add(page, state, table, table->name_at(state, at)))
            at++;
        reply->truncated = at < table->count;
        next = log->count;
    } else {
        while (next < log->count &&
               (log->items[next].name == NULL ||
                page_add(page, state, table, slice_of_text(log->items[next].name))))
            next++;
        reply->truncated = next < log->count;
    }
    reply->change_index = cm_change_log_position(log, next).index;
    reply->change_stamp = cm_change_log_position(log, next).stamp;
    if (page->bytes > 0)
        message->payload = buf_new(page->bytes);
    return message;
}

/* ---- access keys ---- */

static struct slice key_name_at(const struct cm_state *state, uint32_t position)
{
    return cm_key_id(&state->keys[position]);
}

static void key_read(const struct cm_state *state, struct slice id,
                     struct wire_access_key *ret_record)
{
    const struct cm_key *key = cm_state_key(state, id);
    if (key == NULL)
        *ret_record = (struct wire_access_key){.id = id};
    else
        cm_key_read(key, ret_record);
}

static size_t key_size_of(const struct cm_state *state, struct slice id)
{
    struct wire_access_key record;
    key_read(state, id, &record);
    return wire_access_key_size(&record);
}

void cm_op_key_changes_ready(struct cm_core *core, struct cm_request *request)
{
    const struct cm_state *state = core->state;
    if (cm_refuse_paused_keys(core, request))
        return;
    const struct table table = {.log = &state->key_log,
                                .count = state->key_count,
                                .after = cm_state_key_after(state, cm_request_name(request)),
                                .name_at = key_name_at,
                                .size_of = key_size_of};
    struct page page;
    struct wire_message *message = answer(core, request, &table, &page);
    message->u.admin_reply.value = state->keys_version;
    if (page.count == 0)
        return;
    buf_keep_secret(message->payload);
    uint8_t *out = message->payload->data;
    for (uint32_t i = 0; i < page.count; i++) {
        struct wire_access_key record;
        key_read(state, page.names[i], &record);
        out = wire_access_key_put(&record, out);
    }
    INVARIANT(out == message->payload->data + page.bytes);
}

/* ---- buckets ---- */

static struct slice bucket_name_at(const struct cm_state *state, uint32_t position)
{
    return slice_of_text(state->buckets[position]->name);
}

static size_t bucket_size_of(const struct cm_state *state, struct slice name)
{
    const struct cm_bucket *bucket = cm_state_bucket(state, name);
    return WIRE_BUCKET_CHANGE_HEAD_BYTES + (bucket == NULL ? 0 : bucket->config_length);
}

static uint8_t *bucket_put(const struct cm_state *state, struct slice name,
                           struct wire_bucket_info *info, uint8_t *out)
{
    const struct cm_bucket *bucket = cm_state_bucket(state, name);
    uint32_t length = bucket == NULL ? 0 : bucket->config_length;
    if (bucket == NULL)
        *info = (struct wire_bucket_info){.name = name, .state = WIRE_BUCKET_GONE};
    else
        cm_bucket_to_wire(bucket, info);
    bytes_put_u64(out, bucket == NULL ? 0 : bucket->config_version);
    bytes_put_u32(out + sizeof(uint64_t), length);
    if (length > 0)
        memcpy(out + WIRE_BUCKET_CHANGE_HEAD_BYTES, bucket->config, length);
    return out + WIRE_BUCKET_CHANGE_HEAD_BYTES + length;
}

void cm_op_bucket_changes_ready(struct cm_core *core, struct cm_request *request)
{
    const struct cm_state *state = core->state;
    const struct table table = {.log = &state->bucket_log,
                                .count = state->bucket_count,
                                .after = cm_state_bucket_after(state, cm_request_name(request)),
                                .name_at = bucket_name_at,
                                .size_of = bucket_size_of};
    struct page page;
    struct wire_message *message = answer(core, request, &table, &page);
    if (page.count == 0)
        return;
    struct wire_bucket_info *infos = cm_message_alloc(message, page.count * sizeof *infos);
    uint8_t *out = message->payload->data;
    for (uint32_t i = 0; i < page.count; i++)
        out = bucket_put(state, page.names[i], &infos[i], out);
    INVARIANT(out == message->payload->data + page.bytes);
    message->u.admin_reply.buckets = infos;
    message->u.admin_reply.buckets_count = page.count;
}
