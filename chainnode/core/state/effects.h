/* The effects of a step, and the memory that emitted messages point at until the next step. */
#ifndef CATENA_CHAINNODE_CORE_EFFECTS_H
#define CATENA_CHAINNODE_CORE_EFFECTS_H

#include "chainnode/core/format/work.h"
#include "chainnode/core/types/cn_internal.h"

void *cn_arena_alloc(struct cn_core *core, size_t bytes);
struct slice cn_arena_keep(struct cn_core *core, struct slice bytes); /* a copy */
const char *cn_arena_text(struct cn_core *core, const char *text);    /* a copy */
void cn_arena_reset(struct cn_core *core);
void cn_arena_release(struct cn_core *core);
struct cn_effect *cn_effect_add(struct cn_core *core, enum cn_effect_kind kind);
/* Discards all effects but the first `count`. */
void cn_effects_truncate(struct cn_effects *effects, uint32_t count);
struct wire_message *cn_send_node(struct cn_core *core, uint32_t node, enum wire_type type);
struct wire_message *cn_send_master(struct cn_core *core, enum wire_type type);
struct wire_message *cn_reply(struct cn_core *core, uint64_t conn, enum wire_type type);
/* The caller fills in the work's input during this step. */
struct cn_work *cn_work_submit(struct cn_core *core, enum cn_work_kind kind,
                               void (*done)(struct cn_core *core, const struct cn_work *work));
void cn_halt(struct cn_core *core, enum err err, const char *text);
/* A person must hear of it, whether anybody listens to the trace or not. */
void cn_alarm(const struct cn_core *core, const struct cn_chain *chain, const char *kind,
              const char *what);
/* R124: call it before acting on the result of a read with more than a reply. True: a GET is being
 * tried and has missed, so the result means nothing. Otherwise the step reads the store itself from
 * here on, and can no longer be discarded. */
bool cn_try_is_void(struct cn_core *core);
/* The store failed to read: the disk is lost (case 40). */
void cn_disk_failed(struct cn_core *core, enum err err);

/* For a read that the node cannot do without. True if it succeeded; else as cn_disk_failed. */
static inline bool cn_check_read(struct cn_core *core, enum err err)
{
    if (err != ERR_OK)
        cn_disk_failed(core, err);
    return err == ERR_OK;
}

#endif
