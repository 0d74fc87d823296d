#include "chainnode/core/resync/sync_inventory.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/integrity/sync_state.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/read_time.h"

enum {
    INVENTORY_RECORDS = 4096, /* scanned for one inventory */
    STUBBED_BYTES_MIN = 128,  /* shorter values are in their records anyway */
    FINGERPRINT_BYTES = 8,
    ROW_HEADER_BYTES = 8,
};

static bool has_values(unsigned family)
{
    return family == CN_FAMILY_OBJECTS || family == CN_FAMILY_CHUNKS;
}

static uint64_t fingerprint(const struct cn_core *core, const struct kv_scan *scan)
{
    uint8_t value[16];
    bytes_put_u64(value, kv_scan_length(scan));
    bytes_put_u64(value + 8, kv_scan_checksum(scan));
    return hash_bytes(slice_of(value, sizeof value), hash_bytes(scan->key, core->content_seed));
}

/* ---- at the joining replica ---- */

/* Corrupt chunks are known by name (R59); corrupt values of objects are not. `again_us` is set
 * after a full resync whose result was wrong. */
bool cn_inventory_covers(const struct cn_core *core, const struct cn_chain *chain, unsigned family)
{
    if (!has_values(family) || !cn_catch_up_is_on(core) || chain->target.again_us != 0)
        return false;
    return !chain->trust.is_damaged ||
           (family == CN_FAMILY_CHUNKS && !CN_BAD_CHUNKS(chain)->is_overflowed &&
            !core->options.has_lost_values);
}

static bool is_bad_chunk(const struct cn_chain *chain, unsigned family, struct slice key)
{
    struct cn_chunk_name name;
    return family == CN_FAMILY_CHUNKS && cn_chunk_name_of(key, &name) &&
           cn_bad_find(chain, name.upload, name.index) != NULL && !PLANTED(R45_BAD_CHUNK_KEPT);
}

struct buf *cn_inventory_make(const struct cn_core *core, const struct cn_chain *chain,
                              const struct wire_sync_items *request, struct cn_key *ret_end)
{
    *ret_end = cn_key_chain(chain->id + 1);
    if (!cn_inventory_covers(core, chain, request->family))
        return NULL;
    struct buf *all = buf_new((size_t)INVENTORY_RECORDS * FINGERPRINT_BYTES);
    size_t used = 0;
    struct kv_scan scan = kv_scan_heads(&core->kv, request->family, request->from, request->to);
    for (uint32_t count = 0; kv_scan_next(&scan) && scan.key.length <= CN_KEY_BYTES_MAX; count++) {
        if (count == INVENTORY_RECORDS) {
            cn_key_set(ret_end, scan.key);
            break;
        }
        if (kv_scan_length(&scan) < STUBBED_BYTES_MIN ||
            is_bad_chunk(chain, request->family, scan.key))
            continue;
        bytes_put_u64(all->data + used, fingerprint(core, &scan));
        used += FINGERPRINT_BYTES;
    }
    kv_scan_abandon(&scan); /* what is not listed is sent */
    struct buf *list = buf_view(all, 0, used);
    buf_unref(all);
    return list;
}

bool cn_stub_matches(const struct cn_core *core, struct slice stub, const struct kv_scan *scan)
{
    return bytes_get_u64(stub.data) == fingerprint(core, scan);
}

/* ---- at the source ---- */

static void ask(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_inventory *inventory = chain->source.inventory;
    struct cn_key end = cn_key_chain(chain->id + 1);
    inventory->asked_us = core->now_us;
    cn_send_node(core, chain->row.joiner.node, WIRE_SYNC_ITEMS)->u.sync_items =
        (struct wire_sync_items){
            .chain = chain->id,
            .epoch = chain->epoch,
            .source_incarnation = core->options.incarnation,
            .target_incarnation = chain->row.joiner.incarnation,
            .sync = chain->source.sync,
            .number = inventory->number,
            .form = WIRE_SYNC_INVENTORY,
            .family = (uint8_t)inventory->family,
            .from = cn_arena_keep(core, cn_key_slice(&inventory->from)),
            .to = cn_arena_keep(core, cn_key_slice(&end)),
        };
}

/* The pause doubles, so that a slow disk is not buried in requests. */
void cn_inventory_ask_again(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_inventory *inventory = chain->source.inventory;
    if (inventory == NULL || !inventory->is_asked ||
        core->now_us - inventory->asked_us < core->options.idle_us << inventory->repeats)
        return;
    if (inventory->repeats < 3)
        inventory->repeats++;
    ask(core, chain);
}

/* A range of objects has a sum, so it should not end early only because the inventory does. */
bool cn_inventory_is_ready(struct cn_core *core, struct cn_chain *chain, unsigned family,
                           struct slice from, struct slice to)
{
    struct cn_inventory *inventory = chain->source.inventory;
    if (inventory == NULL || !has_values(family))
        return true;
    if (inventory->is_asked)
        return false;
    struct slice end = cn_key_slice(&inventory->end);
    int order = slice_compare(from, cn_key_slice(&inventory->from));
    bool reaches =
        family == CN_FAMILY_OBJECTS ? slice_compare(to, end) <= 0 : slice_compare(from, end) < 0;
    if (inventory->family == family && (order == 0 || (order > 0 && reaches)))
        return true;
    inventory->number++;
    inventory->is_asked = true;
    inventory->repeats = 0;
    inventory->family = family;
    cn_key_set(&inventory->from, from);
    ask(core, chain);
    return false;
}

void cn_inventory_heard(struct cn_chain *chain, const struct wire_message *message)
{
    const struct wire_sync_ack *ack = &message->u.sync_ack;
    if (ack->has_inventory && chain->source.inventory == NULL)
        chain->source.inventory = mem_calloc(1, sizeof(struct cn_inventory));
    struct cn_inventory *inventory = chain->source.inventory;
    if (inventory == NULL || !inventory->is_asked || ack->inventory != inventory->number ||
        ack->inventory_end.length > CN_KEY_BYTES_MAX ||
        slice_compare(ack->inventory_end, cn_key_slice(&inventory->from)) <= 0)
        return;
    inventory->is_asked = false;
    cn_key_set(&inventory->end, ack->inventory_end);
    map_release(&inventory->fingerprints);
    struct slice list = buf_slice(message->payload);
    for (size_t at = 0; at + FINGERPRINT_BYTES <= list.length; at += FINGERPRINT_BYTES)
        (void)map_put(&inventory->fingerprints, bytes_get_u64(list.data + at), inventory);
}

/* ---- packing ---- */

struct packer {
    struct cn_core *core;
    struct cn_chain *chain;
    const struct cn_inventory *inventory; /* NULL: this is the joining replica */
    unsigned family;
    uint64_t until_us;
    struct kv_scan scan;
    struct buf *rows;
    size_t used;
};

static bool has_room(const struct packer *packer, size_t value_length)
{
    return packer->used + ROW_HEADER_BYTES + packer->scan.key.length + value_length <=
           (packer->used == 0 ? BOUND_FRAME_PAYLOAD_BYTES : CN_SYNC_RANGE_BYTES);
}

/* This and the next three return ERR_BUSY if the message is full. */
static enum err add_row(struct packer *packer, struct slice value, bool is_stub)
{
    if (!has_room(packer, value.length))
        return ERR_BUSY;
    packer->used +=
        cn_sync_put(packer->rows->data + packer->used, packer->scan.key, value, is_stub);
    return ERR_OK;
}

static enum err add_stub(struct packer *packer, uint64_t print)
{
    struct cn_row_facts facts = {0};
    struct content_sum sum;
    if (cn_is_summed(packer->family) &&
        !cn_row_sum(0, packer->family, packer->scan.key, packer->scan.value, &facts, &sum))
        return ERR_CORRUPT;
    uint8_t stub[CN_STUB_BYTES];
    cn_stub_encode(print, &facts, stub);
    return add_row(packer, slice_of(stub, sizeof stub), true);
}

static enum err add_corrupt(struct packer *packer)
{
    struct cn_chunk_name name;
    struct buf *head = cn_sync_placeholder(packer->core, packer->family, packer->scan.key);
    if (head != NULL) {
        enum err err = add_row(packer, buf_slice(head), false);
        buf_unref(head);
        return err;
    }
    if (packer->family != CN_FAMILY_CHUNKS || !cn_chunk_name_of(packer->scan.key, &name))
        return ERR_CORRUPT;
    if (packer->inventory != NULL)
        (void)cn_bad_add(packer->core, packer->chain, name.upload, name.index);
    return add_row(packer, cn_chunk_placeholder(), false);
}

static enum err add_record(struct packer *packer)
{
    const struct kv_scan *scan = &packer->scan;
    if (packer->family == CN_FAMILY_CHUNKS &&
        cn_bad_awaits_stub(packer->core, packer->chain, scan->key))
        return add_corrupt(packer);
    size_t length = kv_scan_length(scan);
    if (length >= STUBBED_BYTES_MIN) {
        uint64_t print = fingerprint(packer->core, scan);
        if (packer->inventory == NULL || map_get(&packer->inventory->fingerprints, print) != NULL)
            return add_stub(packer, print);
    }
    if (!has_room(packer, length))
        return ERR_BUSY;
    struct buf *whole = NULL;
    if (length > scan->value.length) {
        enum err err = kv_get(scan->kv, packer->family, scan->key, &whole);
        if (whole == NULL) /* without an error: a chunk that has just been purged */
            return err == ERR_CORRUPT ? add_corrupt(packer) : err;
    }
    struct slice value = whole != NULL ? buf_slice(whole) : scan->value;
    bool is_corrupt = packer->family == CN_FAMILY_CHUNKS && !cn_chunk_is_intact(value);
    enum err err = is_corrupt ? add_corrupt(packer) : add_row(packer, value, false);
    buf_unref(whole);
    return err;
}

/* A range may end before a record that cannot be read, but never skips it. */
static enum err add_records(struct packer *packer, struct cn_key *ret_next)
{
    struct kv_scan *scan = &packer->scan;
    enum err err = ERR_OK;
    while (err == ERR_OK) {
        bool is_read = kv_scan_next(scan);
        if (!is_read && !kv_iterator_pass_damaged(scan->kv, scan->iterator, &scan->key))
            return ERR_OK;
        if (scan->key.length > CN_KEY_BYTES_MAX)
            return ERR_CORRUPT;
        if (packer->used > 0 && cn_read_is_late(packer->core, packer->until_us))
            err = ERR_BUSY;
        else
            err = is_read ? add_record(packer) : add_corrupt(packer);
    }
    if (err != ERR_BUSY && err != ERR_CORRUPT)
        return err;
    cn_key_set(ret_next, scan->key);
    return packer->used > 0 ? ERR_OK : ERR_CORRUPT;
}

enum err cn_inventory_pack(struct cn_core *core, struct cn_chain *chain, unsigned family,
                           struct slice from, struct slice to, uint64_t until_us,
                           struct buf **ret_rows, struct cn_key *ret_next)
{
    const struct cn_inventory *inventory = chain->source.inventory;
    bool has_stubs = chain->role == CN_ROLE_JOINER ? cn_inventory_covers(core, chain, family)
                                                   : inventory != NULL && has_values(family);
    if (!has_stubs)
        return cn_sync_pack(core, family, from, to, until_us, ret_rows, ret_next);
    bool ends_early = inventory != NULL && slice_compare(cn_key_slice(&inventory->end), to) < 0;
    struct packer packer = {
        .core = core,
        .chain = chain,
        .inventory = inventory,
        .family = family,
        .until_us = until_us,
        .scan =
            kv_scan_heads(&core->kv, family, from, ends_early ? cn_key_slice(&inventory->end) : to),
        .rows = buf_new(BOUND_FRAME_PAYLOAD_BYTES),
    };
    ret_next->length = 0;
    packer.scan.err = add_records(&packer, ret_next);
    enum err err = kv_scan_end(&packer.scan);
    if (err == ERR_OK && ends_early && ret_next->length == 0)
        *ret_next = inventory->end;
    if (err == ERR_OK)
        *ret_rows = buf_copy(slice_of(packer.rows->data, packer.used));
    buf_unref(packer.rows);
    return err;
}
