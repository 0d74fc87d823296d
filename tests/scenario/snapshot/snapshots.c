#include "tests/scenario/snapshot/snapshots.h"

#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/types/spaces.h"
#include "wire/version_id.h"

enum { SHOWN_BYTES = 16 };

struct heard heard[WORLD_NODES + 1];
static struct wire_map_snapshot listed[BOUND_BUCKET_SNAPSHOTS];

static bool hear(struct world *of, uint32_t node, const struct wire_heartbeat *beat, void *context)
{
    (void)of;
    (void)context;
    struct heard *last = &heard[node];
    *last =
        (struct heard){.stored_map = beat->stored_map, .losses_count = beat->snapshot_losses_count};
    if (beat->snapshot_losses_count > 0)
        last->loss = beat->snapshot_losses[0];
    if (beat->cuts_count > 0)
        last->cut = beat->cuts[0];
    if (beat->unknown_snapshots_count > 0) {
        last->offer = beat->unknown_snapshots[0];
        memcpy(last->name, last->offer.name.data, last->offer.name.length);
        last->offer.name = slice_of(last->name, last->offer.name.length);
    }
    return false;
}

void snapshots_set_up(void)
{
    memset(heard, 0, sizeof heard);
    world->on_beat = hear;
    world->snapshots = listed;
    for (uint32_t node = 1; node <= WORLD_NODES && world->nodes[node].id != 0; node++)
        kv_memory_set_heads(world->nodes[node].store, CN_FAMILY_OBJECTS, cn_object_head_bytes);
}

static void remove_listed(uint64_t id)
{
    for (uint32_t i = 0; i < world->snapshots_count; i++)
        if (listed[i].id == id)
            listed[i] = listed[--world->snapshots_count];
}

void set_snapshot(uint64_t id, enum wire_snapshot_state state)
{
    remove_listed(id);
    listed[world->snapshots_count++] = (struct wire_map_snapshot){.id = id,
                                                                  .bucket = WORLD_BUCKET,
                                                                  .state = (uint8_t)state,
                                                                  .name = slice_of_text("daily"),
                                                                  .locked_until_ms = id};
    world->version++;
    world_push_all(world);
}

void unlist_snapshot(uint64_t id)
{
    remove_listed(id);
    world->version++;
    world_push_all(world);
}

uint64_t begin_snapshot(void)
{
    set_snapshot(world->version + 1, WIRE_SNAPSHOT_HOLDING);
    return world->version;
}

bool is_cut(uint64_t id)
{
    for (uint32_t chain = 0; chain < world->chains; chain++) {
        struct wire_cut_report report = heard[world_head(world, chain)].cut;
        if (report.snapshot != id || report.map_version < world->rows[chain].version)
            return false;
    }
    return true;
}

uint64_t take_snapshot(void)
{
    uint64_t id = begin_snapshot();
    for (unsigned i = 0; i < 100 && !is_cut(id); i++) {
        world_advance(world, 10000);
        for (uint32_t node = 1; node <= WORLD_NODES && !is_cut(id); node++)
            world_complete_store(world, node); /* a disk that is held is only slow */
    }
    ck_assert(is_cut(id));
    set_snapshot(id, WIRE_SNAPSHOT_READY);
    return id;
}

void delete_snapshot(uint64_t id)
{
    unlist_snapshot(id);
    world_advance(world, 3000000);
}

void put(const char *key, const char *value)
{
    expect(send_put(key, slice_of_text(value), (struct wire_put){0}), ERR_OK);
}

uint64_t send_chunked(const char *key, const char *value, struct wire_put request)
{
    request.upload.low = world->next_request + 1000;
    request.size = request.chunk_bytes = (uint32_t)strlen(value);
    request.chunk_count = 1;
    world_stage(world, world_chain_of(world, key), key, request.upload.low, 0, value);
    return send_put(key, slice_of(NULL, 0), request);
}

void put_chunked(const char *key, const char *value)
{
    expect(send_chunked(key, value, (struct wire_put){0}), ERR_OK);
}

uint64_t send_restore(const char *key, uint64_t snapshot)
{
    return send_put(key, slice_of(NULL, 0),
                    (struct wire_put){.step = WIRE_PUT_RESTORE, .multi.low = snapshot});
}

uint64_t send_list(struct wire_list list)
{
    list.chain_count = world->chains;
    uint64_t request = world_list_by(world, world_tail(world, 0), list);
    world_run(world);
    for (unsigned i = 0; i < 100 && world_reply(world, request) == NULL; i++)
        world_advance(world, 1000);
    return request;
}

static void show_bytes(struct text *out, struct slice bytes)
{
    text_append_escaped(
        out, slice_of(bytes.data, bytes.length < SHOWN_BYTES ? bytes.length : SHOWN_BYTES));
}

static void show_chunks(struct text *out, uint32_t chain, struct id128 upload, uint32_t count)
{
    for (struct cn_chunk_name name = {chain, upload, 0}; name.index < count; name.index++) {
        struct buf *bytes;
        uint64_t checksum;
        enum err err = cn_chunk_read_bytes(&world->nodes[world_tail(world, chain)].kv, name, &bytes,
                                           &checksum);
        ck_assert_msg(err == ERR_OK, "a chunk is missing after: %s", text_cstr(out));
        show_bytes(out, buf_slice(bytes));
        buf_unref(bytes);
    }
}

static void show_value(struct text *out, const struct wire_message *reply)
{
    const struct wire_object *object = &reply->u.object;
    if (object->part_count == 0) {
        show_chunks(out, object->chain, object->upload, object->chunk_count);
        show_bytes(out, buf_slice(reply->payload));
        return;
    }
    struct wire_manifest manifest = wire_manifest_of(buf_slice(reply->payload));
    struct wire_part part;
    while (wire_manifest_next(&manifest, &part) == ERR_OK) {
        show_chunks(out, object->chain, part.upload, part.chunk_count);
        show_bytes(out, part.tail);
    }
}

static void show_item(struct text *out, const struct wire_list *list,
                      const struct wire_list_item *item)
{
    char key[BOUND_KEY_BYTES + 1] = {0};
    memcpy(key, item->key.data, item->key.length);
    text_append(out, "%s%.16s", out->length == 0 ? "" : " ", key);
    if (origin_is_none(item->version)) /* a common prefix */
        return;
    struct wire_get get = {
        .snapshot = list->snapshot, .knows_appended = true, .knows_sealed = true};
    if (list->versions)
        get.id = (item->version_kind & WIRE_VERSION_NULL) != 0 ? WIRE_ID_NULL
                                                               : wire_id_turned_back(item->multi);
    const struct wire_message *reply = expect_reply(send_get(key, get), WIRE_OBJECT);
    const struct wire_object *object = &reply->u.object;
    ck_assert(origin_compare(object->version, item->version) == 0 && object->size == item->size);
    text_append(out, "=");
    show_value(out, reply);
    if (!list->want_meta)
        return;
    text_append(out, ",%u,%llu,%llu,%llu,", item->version_kind, (unsigned long long)object->id.lsn,
                (unsigned long long)object->version.lsn, (unsigned long long)object->mtime_ms);
    show_bytes(out, object->meta);
}

const char *show_by(struct wire_list list)
{
    static struct text out;
    struct wire_message page = {0};
    text_release(&out);
    text_init(&out);
    do {
        const struct wire_message *reply = expect_reply(send_list(list), WIRE_LISTED);
        wire_message_release(&page);
        wire_message_copy(reply, &page);
        ck_assert(page.u.listed.items_count > 0 || !page.u.listed.truncated);
        for (uint32_t i = 0; i < page.u.listed.items_count; i++) {
            show_item(&out, &list, &page.u.listed.items[i]);
            list.start_after = page.u.listed.items[i].key;
            list.after_id = page.u.listed.items[i].multi;
        }
    } while (page.u.listed.truncated);
    wire_message_release(&page);
    return text_cstr(&out);
}

const char *show(uint64_t snapshot)
{
    return show_by((struct wire_list){.snapshot = snapshot});
}

static struct kv_scan scan_kept(uint32_t node, uint32_t chain)
{
    struct cn_key from = cn_key_object(chain, cn_kept_bucket(0), slice_of(NULL, 0));
    struct cn_key to = cn_key_chain(chain + 1);
    return kv_scan_heads(&world->nodes[node].kv, CN_FAMILY_OBJECTS, cn_key_slice(&from),
                         cn_key_slice(&to));
}

size_t count_kept(uint32_t node)
{
    size_t count = 0;
    for (uint32_t chain = 0; chain < world->chains; chain++) {
        struct kv_scan records = scan_kept(node, chain);
        while (kv_scan_next(&records))
            count++;
        ck_assert_int_eq(kv_scan_end(&records), ERR_OK);
    }
    return count;
}

struct cn_key first_kept(uint32_t node)
{
    struct kv_scan records = scan_kept(node, 0);
    ck_assert(kv_scan_next(&records));
    struct cn_key key = {.length = records.key.length};
    memcpy(key.bytes, records.key.data, key.length);
    ck_assert_int_eq(kv_scan_end(&records), ERR_OK);
    return key;
}
