#include "client/core/ops/op_changes.h"

#include "client/core/outcome/finish.h"
#include "client/core/outcome/retry.h"
#include "client/core/state/map.h"

bool changes_are_scattered(const struct cl_core *core, const struct op *op)
{
    uint32_t tail = cl_map_tail(&core->map, op->chain);
    for (uint32_t i = 0; i < op->in.cursors_count; i++)
        if (cl_map_tail(&core->map, op->cursors[i].chain) != tail)
            return true;
    /* Asked under the newer map, a chain would move the cursor past changes of its other half. */
    return core->map.chain_count > op->in.chain_count;
}

bool changes_have_rows(const struct cl_core *core, const struct op *op)
{
    for (uint32_t i = 0; i < op->in.cursors_count; i++) {
        uint32_t chain = op->cursors[i].chain;
        if (map_row(core, chain) == NULL || !map_has_halves(core, chain))
            return false;
    }
    return core->map.chain_count == op->in.chain_count;
}

void changes_fill(const struct cl_core *core, struct op *op, struct wire_message *message)
{
    for (uint32_t i = 0; i < op->in.cursors_count; i++)
        op->cursors[i].epoch = core->map.rows[op->cursors[i].chain].epoch;
    message->type = WIRE_CHANGES;
    message->u.changes = (struct wire_changes){
        .map_version = op_map_version(core, op),
        .bucket = op->bucket_id,
        .history = op->in.history,
        .prefix = op->in.key,
        .cursors = op->cursors,
        .cursors_count = op->in.cursors_count,
        .chain_count = op->in.chain_count,
        .limit = op->in.limit,
        .wait_ms = op_wait_ms(core, op),
    };
}

static bool is_sound(const struct op *op, const struct wire_changed *changed)
{
    if (changed->cursors_count != op->in.cursors_count)
        return false;
    bool has_moved = false;
    for (uint32_t i = 0; i < changed->cursors_count; i++) {
        const struct wire_cursor *asked = &op->cursors[i];
        const struct wire_cursor *told = &changed->cursors[i];
        if (told->chain != asked->chain || told->next == 0 || told->next < asked->next)
            return false;
        has_moved = has_moved || told->next > asked->next;
    }
    for (uint32_t i = 0; i < changed->items_count; i++)
        if (!slice_starts_with(changed->items[i].key, op->in.key))
            return false;
    return has_moved || (changed->items_count == 0 && !changed->truncated);
}

/* R19: that a former tail has no more changes says nothing. */
static bool is_stale(const struct cl_core *core, const struct wire_changed *changed)
{
    for (uint32_t i = 0; i < changed->cursors_count; i++)
        if (changed->cursors[i].epoch < core->map.rows[changed->cursors[i].chain].seen_epoch)
            return true;
    return false;
}

void changes_receive(struct cl_core *core, struct request *request,
                     const struct wire_changed *changed)
{
    if (!is_sound(request->op, changed)) {
        core->stats.nonsense++;
        retry_refused(core, request, ERR_INTERNAL, slice_of_text("changes that were not asked for"),
                      false);
    } else if (is_stale(core, changed)) {
        core->stats.stale_reads++;
        retry_refused(core, request, ERR_WRONG_EPOCH, slice_of_text("an answer of an older epoch"),
                      false);
    } else {
        struct cl_result result = {.err = ERR_OK, .changed = changed};
        op_end(core, request->op, &result, NULL);
    }
}
