#include "chainnode/core/holder/slots.h"

#include "base/features.h"
#include "base/generic/owning_map.h"
#include "base/generic/u64.h"

/* The record of a sum: format u8, k u8, m u8, count u64, bytes u64, digests u64. A doubted sum
 * differs only in the format, so older releases take it for lost. */
enum { FORMAT = 1, FORMAT_DOUBTED = 2 };
enum { AT_COUNT = 3, AT_BYTES = 11, AT_DIGESTS = 19, SUM_BYTES = 27 };

struct cn_holder *cn_holder(struct cn_core *core)
{
    if (core->holder != NULL)
        return core->holder;
    struct cn_holder *holder = mem_calloc(1, sizeof *holder);
    list_init(&holder->slots);
    list_init(&holder->queued);
    list_init(&holder->writing);
    list_init(&holder->tasks);
    holder->due_us = UINT64_MAX;
    core->holder = holder;
    return holder;
}

void cn_holder_wake(struct cn_core *core, uint64_t due_us)
{
    struct cn_holder *holder = cn_holder(core);
    holder->due_us = u64_min(holder->due_us, due_us);
}

bool cn_holder_is_due(struct cn_core *core, uint64_t due_us)
{
    if (due_us > core->now_us)
        cn_holder_wake(core, due_us);
    return due_us <= core->now_us;
}

/* ---- the table ---- */

struct cn_slot *cn_slot_find(const struct cn_core *core, uint64_t group, uint8_t number)
{
    const struct cn_holder *holder = core->holder;
    return holder == NULL || number >= BOUND_FRAGMENTS ? NULL
                                                       : map_get(&holder->by_group[number], group);
}

struct cn_slot *cn_slot_make(struct cn_core *core, uint64_t group, uint8_t number)
{
    PRE(number < BOUND_FRAGMENTS);
    struct cn_slot *slot = cn_slot_find(core, group, number);
    if (slot != NULL)
        return slot;
    slot = mem_alloc(sizeof *slot);
    *slot = (struct cn_slot){.name = {.stripe.group = group, .slot = number},
                             .unconfirmed = {.space = CN_UNCONFIRMED, .scope = CN_SCOPE_ATTEMPT},
                             .wanted = {.space = CN_WANTED, .scope = CN_SCOPE_STRIPE}};
    list_append(&cn_holder(core)->slots, &slot->link);
    (void)map_put(&cn_holder(core)->by_group[number], group, slot);
    return slot;
}

void cn_slot_free(struct cn_core *core, struct cn_slot *slot)
{
    PRE(slot->audit == NULL && slot->changes == 0 && slot->rebuilds == 0);
    (void)map_remove(&cn_holder(core)->by_group[slot->name.slot], slot->name.stripe.group);
    list_remove(&slot->link);
    map_free_values(&slot->lost_history);
    mem_free(slot);
}

void cn_slot_log(const struct cn_core *core, const struct cn_slot *slot, const char *what)
{
    const struct cn_options *options = &core->options;
    TRACE(&options->trace, "group %llu slot %u: %s, %llu fragments",
          (unsigned long long)slot->name.stripe.group, slot->name.slot, what,
          (unsigned long long)slot->sum.count);
    if (options->on_slot.call != NULL)
        options->on_slot.call(options->on_slot.context, slot->name.stripe.group, slot->name.slot,
                              what, slot->sum.bytes);
}

/* ---- sums ---- */

void cn_slot_sum_add(struct cn_slot_sum *sum, struct slice key, size_t bytes, int sign)
{
    sum->digests ^= cn_fragment_name_of(key).stripe.digest;
    sum->count = sign > 0 ? sum->count + 1 : u64_excess(sum->count, 1);
    sum->bytes = sign > 0 ? sum->bytes + bytes : u64_excess(sum->bytes, bytes);
    if (sum->count == 0)
        sum->bytes = 0; /* the size of a corrupt record is not known */
}

void cn_slot_sum_put(const struct cn_core *core, struct kv_batch *batch, const struct cn_slot *slot)
{
    bool is_doubted = slot->is_sum_doubted && core->stored_level >= FEATURES_RETIRED;
    uint8_t value[SUM_BYTES] = {is_doubted ? FORMAT_DOUBTED : FORMAT, slot->shape.data,
                                slot->shape.parity};
    bytes_put_u64(value + AT_COUNT, slot->sum.count);
    bytes_put_u64(value + AT_BYTES, slot->sum.bytes);
    bytes_put_u64(value + AT_DIGESTS, slot->sum.digests);
    struct cn_fragment_key key = cn_fragment_key(CN_SLOT_SUMS, &slot->name, CN_SCOPE_SLOT);
    kv_batch_put(batch, CN_FAMILY_META, cn_fragment_key_slice(&key), slice_of(value, sizeof value),
                 NULL);
}

static void load_record(struct cn_slot *slot, uint32_t space, struct slice value)
{
    slot->unconfirmed.count += space == CN_UNCONFIRMED;
    slot->wanted.count += space == CN_WANTED;
    if (space != CN_SLOT_SUMS || value.length != SUM_BYTES ||
        (value.data[0] != FORMAT && value.data[0] != FORMAT_DOUBTED))
        return;
    slot->is_sum_doubted = value.data[0] == FORMAT_DOUBTED;
    slot->shape = (struct erasure_shape){value.data[1], value.data[2]};
    slot->sum = (struct cn_slot_sum){.count = bytes_get_u64(value.data + AT_COUNT),
                                     .bytes = bytes_get_u64(value.data + AT_BYTES),
                                     .digests = bytes_get_u64(value.data + AT_DIGESTS)};
}

static enum err end_load_scan(struct kv_scan *scan)
{
    enum err err = kv_scan_end(scan);
    return err == ERR_CORRUPT ? ERR_OK : err;
}

/* A slot that has lost its sum must not look empty. */
static enum err find_uncounted(struct cn_core *core)
{
    const struct cn_fragment_key start = {0};
    struct kv_scan scan = cn_slot_scan(core, NULL, CN_SCOPE_ALL, start);
    while (cn_slot_scan_next(&scan)) {
        struct cn_fragment_name name = cn_fragment_name_of(scan.key);
        struct cn_slot *slot =
            name.slot < BOUND_FRAGMENTS ? cn_slot_make(core, name.stripe.group, name.slot) : NULL;
        if (slot != NULL && slot->sum.count == 0)
            cn_slot_sum_add(&slot->sum, scan.key, kv_scan_length(&scan), 1);
        struct cn_fragment_key end = cn_fragment_key_end(CN_FRAGMENTS, &name, CN_SCOPE_SLOT);
        kv_scan_seek(&scan, cn_fragment_key_slice(&end));
    }
    return end_load_scan(&scan);
}

enum err cn_slots_load(struct cn_core *core)
{
    struct kv_scan scan =
        kv_scan_begin(&core->kv, CN_FAMILY_META, slice_of_text("f/"), slice_of_text("f0"));
    while (kv_scan_next(&scan)) {
        struct cn_fragment_name name = cn_fragment_name_of(scan.key);
        if (scan.key.length >= CN_SCOPE_SLOT && name.slot < BOUND_FRAGMENTS)
            load_record(cn_slot_make(core, name.stripe.group, name.slot),
                        bytes_get_u32(scan.key.data), scan.value);
    }
    enum err err = end_load_scan(&scan);
    return err == ERR_OK ? find_uncounted(core) : err;
}

/* ---- scans ---- */

struct kv_scan cn_slot_scan(const struct cn_core *core, const struct cn_fragment_name *name,
                            enum cn_fragment_scope scope, struct cn_fragment_key after)
{
    struct cn_fragment_key to = cn_fragment_key_end(CN_FRAGMENTS, name, scope);
    if (after.length == 0)
        after = cn_fragment_key(CN_FRAGMENTS, name, scope);
    else
        after.bytes[after.length++] = 0;
    return kv_scan_heads(&core->kv, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&after),
                         cn_fragment_key_slice(&to));
}

bool cn_slot_scan_next(struct kv_scan *scan)
{
    do {
        if (kv_scan_next(scan))
            continue;
        if (!kv_iterator_pass_damaged(scan->kv, scan->iterator, &scan->key))
            return false;
        scan->value = slice_of(NULL, 0);
    } while (!cn_is_fragment_key(scan->key));
    return true;
}

enum err cn_slot_scan_end(struct cn_core *core, struct kv_scan *scan)
{
    enum err err = kv_scan_end(scan);
    cn_holder(core)->index_failures += err == ERR_CORRUPT;
    return err;
}

uint32_t cn_stripes_per_page(const struct cn_core *core)
{
    uint32_t limit = core->options.stripes_listed_max;
    return limit == 0 || limit > WIRE_STRIPES_LISTED_MAX ? WIRE_STRIPES_LISTED_MAX : limit;
}
