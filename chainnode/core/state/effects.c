#include "chainnode/core/state/effects.h"

#include "base/generic/array.h"

enum { ARENA_BLOCK_BYTES = 65536 };

struct cn_arena {
    struct cn_arena *next;
    size_t used;
    size_t size;
    uint8_t bytes[] __attribute__((aligned(16)));
};

void *cn_arena_alloc(struct cn_core *core, size_t bytes)
{
    bytes = (bytes + 15u) & ~(size_t)15u;
    struct cn_arena *arena = core->arena;
    if (arena == NULL || arena->size - arena->used < bytes) {
        size_t size = bytes > ARENA_BLOCK_BYTES ? bytes : ARENA_BLOCK_BYTES;
        arena = mem_alloc(sizeof *arena + size);
        arena->size = size;
        arena->used = 0;
        arena->next = core->arena;
        core->arena = arena;
    }
    void *memory = arena->bytes + arena->used;
    arena->used += bytes;
    return memory;
}

struct slice cn_arena_keep(struct cn_core *core, struct slice bytes)
{
    uint8_t *copy = cn_arena_alloc(core, bytes.length);
    if (bytes.length > 0)
        memcpy(copy, bytes.data, bytes.length);
    return slice_of(copy, bytes.length);
}

const char *cn_arena_text(struct cn_core *core, const char *text)
{
    return (const char *)cn_arena_keep(core, slice_of(text, strlen(text) + 1)).data;
}

/* Keeps one block of the usual size, so that a busy core does not allocate in every step. */
void cn_arena_reset(struct cn_core *core)
{
    struct cn_arena *kept = NULL;
    while (core->arena != NULL) {
        struct cn_arena *next = core->arena->next;
        if (kept == NULL && core->arena->size == ARENA_BLOCK_BYTES) {
            kept = core->arena;
            kept->next = NULL;
            kept->used = 0;
        } else {
            mem_free(core->arena);
        }
        core->arena = next;
    }
    core->arena = kept;
}

void cn_arena_release(struct cn_core *core)
{
    cn_arena_reset(core);
    mem_free(core->arena);
    core->arena = NULL;
}

void cn_effects_init(struct cn_effects *effects)
{
    *effects = (struct cn_effects){0};
}

void cn_effects_truncate(struct cn_effects *effects, uint32_t count)
{
    for (uint32_t i = count; i < effects->count; i++) {
        wire_message_release(&effects->items[i].message);
        kv_batch_free(effects->items[i].batch);
        if (effects->items[i].work != NULL)
            cn_work_free(effects->items[i].work);
    }
    effects->count = count;
}

void cn_effects_clear(struct cn_effects *effects)
{
    cn_effects_truncate(effects, 0);
}

void cn_effects_release(struct cn_effects *effects)
{
    cn_effects_clear(effects);
    mem_free(effects->items);
    cn_effects_init(effects);
}

struct cn_effect *cn_effect_add(struct cn_core *core, enum cn_effect_kind kind)
{
    struct cn_effects *effects = core->effects;
    effects->items =
        array_grow(effects->items, effects->count, &effects->capacity, sizeof *effects->items);
    struct cn_effect *effect = &effects->items[effects->count++];
    *effect = (struct cn_effect){.kind = kind};
    return effect;
}

struct wire_message *cn_send_node(struct cn_core *core, uint32_t node, enum wire_type type)
{
    struct cn_effect *effect = cn_effect_add(core, CN_EFFECT_SEND_NODE);
    effect->node = node;
    effect->message.type = type;
    return &effect->message;
}

struct wire_message *cn_send_master(struct cn_core *core, enum wire_type type)
{
    struct cn_effect *effect = cn_effect_add(core, CN_EFFECT_SEND_MASTER);
    effect->message.type = type;
    return &effect->message;
}

struct wire_message *cn_reply(struct cn_core *core, uint64_t conn, enum wire_type type)
{
    struct cn_effect *effect = cn_effect_add(core, CN_EFFECT_REPLY);
    effect->conn = conn;
    effect->message.type = type;
    return &effect->message;
}

struct cn_work *cn_work_submit(struct cn_core *core, enum cn_work_kind kind,
                               void (*done)(struct cn_core *core, const struct cn_work *work))
{
    struct cn_work *work = mem_calloc(1, sizeof *work);
    work->kind = kind;
    work->done = done;
    cn_effect_add(core, CN_EFFECT_WORK)->work = work;
    return work;
}

void cn_halt(struct cn_core *core, enum err err, const char *text)
{
    TRACE(&core->options.trace, "halts: %s: %s", err_name(err), text);
    struct cn_effect *effect = cn_effect_add(core, CN_EFFECT_HALT);
    effect->err = err;
    effect->text = cn_arena_text(core, text);
    core->is_dead = true;
}

void cn_alarm(const struct cn_core *core, const struct cn_chain *chain, const char *kind,
              const char *what)
{
    const struct trace *sinks[] = {&core->options.trace, &core->options.alarm};
    for (unsigned i = 0; i < ARRAY_COUNT(sinks); i++)
        TRACE(sinks[i], "chain %u epoch %llu: %s: %s", chain->id, (unsigned long long)chain->epoch,
              kind, what);
}

bool cn_try_is_void(struct cn_core *core)
{
    if (core->has_missed == NULL)
        return false;
    if (*core->has_missed)
        return true;
    core->kv = core->whole_kv;
    core->has_missed = NULL;
    return false;
}

void cn_disk_failed(struct cn_core *core, enum err err)
{
    if (core->is_dead || cn_try_is_void(core))
        return;
    if (err == ERR_SHORTAGE) {
        cn_halt(core, err, err_text(err));
    } else if (err == ERR_CORRUPT) {
        cn_halt(core, ERR_DISK_LOST,
                "a record on disk cannot be read: start the node again on the same directory, and "
                "other nodes repair it. Check the disk");
        struct cn_effect *halt = &core->effects->items[core->effects->count - 1];
        halt->is_corrupt = true;
        halt->chain = core->updated_chain;
    } else if (err == ERR_ACCESS || core->read_failure == ERR_ACCESS) {
        cn_halt(core, ERR_DISK_LOST,
                "the node may not read its files: correct their owner and permissions, and start "
                "it again");
    } else {
        cn_halt(core, ERR_DISK_LOST,
                "the disk cannot be read: check the device, and start the node again. If you "
                "replace the disk, keep it until catena status --check passes");
    }
}
