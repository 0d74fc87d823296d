#include "base/store/memtable/kv_held.h"

#include "base/contract.h"
#include "base/hash.h"

enum { BLOCK_BYTES_FIRST = 4096, BLOCK_BYTES_KEPT = 1 << 20, SLOTS_FIRST = 64 };

struct entry {
    uint32_t key_length;
    uint32_t value_length;
    uint32_t value_room;
    uint8_t family;
    bool is_deleted;
    bool is_only_here; /* RocksDB has no row of the key */
    uint8_t bytes[];   /* key, value */
};

struct slot {
    uint32_t hash;
    uint32_t place; /* of the entry in the block, in units of its alignment, plus 1; 0: free */
};

struct kv_held {
    uint8_t *block;
    size_t used;
    size_t capacity;
    struct slot *slots; /* open addressing; at most half are taken, and none is given back */
    size_t slot_count;  /* a power of two */
    size_t taken;
};

enum { UNIT = _Alignof(struct entry) };

static void begin(struct kv_held *held)
{
    *held = (struct kv_held){
        .block = mem_alloc(BLOCK_BYTES_FIRST),
        .capacity = BLOCK_BYTES_FIRST,
        .slots = mem_calloc(SLOTS_FIRST, sizeof(struct slot)),
        .slot_count = SLOTS_FIRST,
    };
}

static void end(struct kv_held *held)
{
    mem_free(held->block);
    mem_free(held->slots);
}

struct kv_held *kv_held_new(void)
{
    struct kv_held *held = mem_alloc(sizeof *held);
    begin(held);
    return held;
}

void kv_held_free(struct kv_held *held)
{
    end(held);
    mem_free(held);
}

void kv_held_clear(struct kv_held *held)
{
    if (held->capacity > BLOCK_BYTES_KEPT) { /* one batch has deleted a long range */
        end(held);
        begin(held);
    }
    memset(held->slots, 0, held->slot_count * sizeof *held->slots);
    held->used = held->taken = 0;
}

size_t kv_held_bytes(const struct kv_held *held)
{
    return held->used;
}

/* ---- finding ---- */

static struct entry *entry_at(const struct kv_held *held, size_t offset)
{
    return (struct entry *)(void *)(held->block + offset);
}

static struct entry *entry_of(const struct kv_held *held, const struct slot *slot)
{
    return slot->place == 0 ? NULL : entry_at(held, (size_t)(slot->place - 1) * UNIT);
}

static struct slice key_of(const struct entry *entry)
{
    return slice_of(entry->bytes, entry->key_length);
}

static struct slice value_of(const struct entry *entry)
{
    return slice_of(entry->bytes + entry->key_length, entry->value_length);
}

static uint32_t hash_of(unsigned family, struct slice key)
{
    return (uint32_t)hash_bytes(key, family);
}

/* The key's slot, or the free one that it would take. */
static struct slot *find(const struct kv_held *held, uint32_t hash, unsigned family,
                         struct slice key)
{
    for (size_t i = hash;; i++) {
        struct slot *slot = &held->slots[i & (held->slot_count - 1)];
        const struct entry *entry = entry_of(held, slot);
        if (entry == NULL ||
            (slot->hash == hash && entry->family == family && slice_equal(key_of(entry), key)))
            return slot;
    }
}

bool kv_held_get(const struct kv_held *held, unsigned family, struct slice key,
                 struct buf **ret_value)
{
    const struct entry *entry = entry_of(held, find(held, hash_of(family, key), family, key));
    *ret_value = entry == NULL || entry->is_deleted ? NULL : buf_copy(value_of(entry));
    return entry != NULL;
}

/* ---- changing ---- */

static void double_slots(struct kv_held *held)
{
    size_t count = 2 * held->slot_count;
    struct slot *slots = mem_calloc(count, sizeof *slots);
    for (size_t i = 0; i < held->slot_count; i++) {
        if (held->slots[i].place == 0)
            continue;
        size_t to = held->slots[i].hash & (count - 1);
        while (slots[to].place != 0)
            to = (to + 1) & (count - 1);
        slots[to] = held->slots[i];
    }
    mem_free(held->slots);
    held->slots = slots;
    held->slot_count = count;
}

static size_t entry_bytes(size_t key_length, size_t value_room)
{
    return (sizeof(struct entry) + key_length + value_room + UNIT - 1) / UNIT * UNIT;
}

/* The block may move. */
static struct entry *append(struct kv_held *held, struct slot *slot, unsigned family,
                            struct slice key, size_t value_room)
{
    size_t bytes = entry_bytes(key.length, value_room);
    PRE(bytes < UINT32_MAX && held->used / UNIT < UINT32_MAX);
    if (held->used + bytes > held->capacity) {
        while (held->used + bytes > held->capacity)
            held->capacity *= 2;
        held->block = mem_realloc(held->block, held->capacity);
    }
    struct entry *entry = entry_at(held, held->used);
    entry->key_length = (uint32_t)key.length;
    entry->value_room = (uint32_t)value_room;
    entry->family = (uint8_t)family;
    if (key.length > 0)
        memcpy(entry->bytes, key.data, key.length);
    slot->place = (uint32_t)(held->used / UNIT + 1);
    held->used += bytes;
    return entry;
}

static struct entry *set(struct kv_held *held, unsigned family, struct slice key,
                         struct slice value, bool is_new)
{
    if (held->taken >= held->slot_count / 2)
        double_slots(held);
    uint32_t hash = hash_of(family, key);
    struct slot *slot = find(held, hash, family, key);
    struct entry *entry = entry_of(held, slot);
    /* A row that was deleted here is new to the caller, and may be in RocksDB all the same. */
    bool is_only_here = entry == NULL ? is_new : entry->is_only_here;
    if (entry == NULL)
        held->taken++;
    else if (entry->value_room < value.length)
        entry->is_deleted = entry->is_only_here = true; /* lists pass it */
    if (entry == NULL || entry->value_room < value.length)
        entry = append(held, slot, family, key, value.length);
    slot->hash = hash;
    entry->is_only_here = is_only_here;
    entry->value_length = (uint32_t)value.length;
    if (value.length > 0)
        memcpy(entry->bytes + key.length, value.data, value.length);
    return entry;
}

void kv_held_put(struct kv_held *held, unsigned family, struct slice key, struct slice value,
                 bool is_new)
{
    set(held, family, key, value, is_new)->is_deleted = false;
}

void kv_held_delete(struct kv_held *held, unsigned family, struct slice key)
{
    set(held, family, key, slice_of(NULL, 0), false)->is_deleted = true;
}

/* ---- lists ---- */

/* The next entry that RocksDB has to hear of, or NULL; *offset begins at 0. */
static const struct entry *next(const struct kv_held *held, size_t *offset)
{
    while (*offset < held->used) {
        const struct entry *entry = entry_at(held, *offset);
        *offset += entry_bytes(entry->key_length, entry->value_room);
        if (!entry->is_deleted || !entry->is_only_here)
            return entry;
    }
    return NULL;
}

static void add(struct kv_rows_list *list, const struct entry *entry)
{
    struct kv_row *row = kv_row_new(entry->family, key_of(entry), value_of(entry), NULL);
    row->is_deleted = entry->is_deleted;
    kv_rows_list_add(list, row);
}

void kv_held_list(const struct kv_held *held, unsigned family, struct slice from, struct slice to,
                  struct kv_rows_list *list)
{
    size_t offset = 0;
    for (const struct entry *entry; (entry = next(held, &offset)) != NULL;)
        if (entry->family == family && slice_compare(key_of(entry), from) >= 0 &&
            (to.length == 0 || slice_compare(key_of(entry), to) < 0))
            add(list, entry);
}

void kv_held_list_all(const struct kv_held *held, struct kv_rows_list *list)
{
    size_t offset = 0;
    for (const struct entry *entry; (entry = next(held, &offset)) != NULL;)
        add(list, entry);
}
