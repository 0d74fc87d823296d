#include "config_master/core/leader/features.h"

#include "base/features.h"
#include "base/text.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"

enum { FOUNDING_US = 60000000 };

/* A node's newest process, 0 as long as it has not been heard. */
static uint32_t shown_by_node(const struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    return live != NULL && live->incarnation == node->incarnation ? live->features : FEATURES_NONE;
}

/* The level that everybody knows; `waits` (may be NULL) gets a word about each who holds it back.
 */
uint32_t cm_features_level_of_all(const struct cm_core *core, struct text *waits)
{
    uint32_t level = core->masters_count == 0 ? FEATURES_NONE : FEATURES_KNOWN;
    for (uint32_t i = 0; i < core->masters_count; i++) {
        const struct wire_master_info *master = &core->masters[i];
        if (master->features < FEATURES_KNOWN && waits != NULL)
            text_append(waits, "%smaster %u%s", waits->length > 0 ? ", " : "", master->master,
                        master->reachable ? "" : " (not reachable)");
        level = master->features < level ? master->features : level;
    }
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        uint32_t shown = shown_by_node(core, node);
        if (shown < FEATURES_KNOWN && waits != NULL)
            text_append(waits, "%snode %u%s", waits->length > 0 ? ", " : "", node->id,
                        cm_is_alive(core, node->id) ? "" : " (down)");
        level = shown < level ? shown : level;
    }
    return level;
}

void cm_features_reset(struct cm_core *core)
{
    core->features_since_us = 0;
    core->features_proposal = 0;
    core->founded_us = 0;
}

static uint64_t due_us(const struct cm_core *core)
{
    bool is_founding =
        core->founded_us != 0 && core->features_since_us < core->founded_us + FOUNDING_US;
    return core->features_since_us + (is_founding ? 0 : core->options.features_settle_us);
}

static void propose(struct cm_core *core, uint32_t level)
{
    struct cm_item item = {.kind = CM_ITEM_FEATURES};
    item.u.features.level = level;
    core->features_proposal = cm_propose_item(core, &item);
}

void cm_features_enable_now(struct cm_core *core)
{
    uint32_t level = cm_features_level_of_all(core, NULL);
    if (level > core->state->features)
        propose(core, level);
}

void cm_features_tick(struct cm_core *core)
{
    if (core->state->features >= FEATURES_KNOWN || core->state->chain_count == 0)
        return;
    uint32_t level = cm_features_level_of_all(core, NULL);
    if (level <= core->state->features) {
        core->features_since_us = 0;
        return;
    }
    if (core->features_since_us == 0)
        core->features_since_us = core->now_us;
    if (core->features_proposal == 0 && core->now_us >= due_us(core))
        propose(core, level);
}

void cm_features_proposed(struct cm_core *core, uint64_t id)
{
    if (core->features_proposal == id)
        core->features_proposal = 0;
}

void cm_features_print(const struct cm_core *core, struct text *text)
{
    if (core->state->features >= FEATURES_KNOWN || !core->is_leader)
        return;
    struct text waits;
    text_init(&waits);
    uint32_t level = cm_features_level_of_all(core, &waits);
    if (core->state->chain_count == 0)
        text_append(text, "level %u is enabled when the chains are created", FEATURES_KNOWN);
    else if (level > core->state->features && core->features_since_us != 0)
        text_append(text,
                    "every server supports level %u: it is enabled in %llu s; until then each can "
                    "be rolled back to the previous release",
                    level,
                    (unsigned long long)(due_us(core) <= core->now_us
                                             ? 0
                                             : (due_us(core) - core->now_us) / 1000000));
    else
        text_append(text, "level %u waits for %.300s", FEATURES_KNOWN, text_cstr(&waits));
    text_release(&waits);
}
