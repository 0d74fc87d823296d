#include "client/core/state/effects.h"

void cl_effects_init(struct cl_effects *effects)
{
    *effects = (struct cl_effects){0};
}

void cl_effects_clear(struct cl_effects *effects)
{
    for (uint32_t i = 0; i < effects->count; i++)
        buf_unref(effects->items[i].message.payload);
    effects->count = 0;
}

void cl_effects_release(struct cl_effects *effects)
{
    cl_effects_clear(effects);
    mem_free(effects->items);
    cl_effects_init(effects);
}

struct cl_effect *effect_push(struct cl_core *core, enum cl_effect_kind kind)
{
    struct cl_effects *effects = core->effects;
    if (effects->count == effects->capacity) {
        effects->capacity = effects->capacity == 0 ? 16 : effects->capacity * 2;
        effects->items = mem_realloc(effects->items, effects->capacity * sizeof *effects->items);
    }
    struct cl_effect *effect = &effects->items[effects->count++];
    *effect = (struct cl_effect){.kind = kind};
    return effect;
}

void timer_note(struct cl_core *core, uint64_t at_us)
{
    if (at_us < core->deadline_us)
        core->deadline_us = at_us;
}
