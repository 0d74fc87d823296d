#include "client/core/state/upload.h"

#include "base/contract.h"

static uint64_t upload_key(const struct op *op)
{
    return op->in.upload.high ^ (op->in.upload.low * 0x9e3779b97f4a7c15u);
}

void upload_enter(struct cl_core *core, struct op *op)
{
    uint64_t key = upload_key(op);
    struct upload *upload = map_get(&core->uploads, key);
    if (upload == NULL) {
        upload = mem_calloc(1, sizeof *upload);
        upload->key = key;
        upload->id = op->in.upload;
        list_init(&upload->ops);
        (void)map_put(&core->uploads, key, upload);
    }
    struct list_node *last = list_last(&upload->ops);
    PRE(last == NULL || CONTAINER_OF(last, struct op, upload_node)->in.index < op->in.index);
    op->upload = upload;
    list_append(&upload->ops, &op->upload_node);
}

static struct op *stage_before(const struct op *op)
{
    if (op->upload_node.previous == &op->upload->ops)
        return NULL;
    return CONTAINER_OF(op->upload_node.previous, struct op, upload_node);
}

static struct op *stage_after(const struct op *op)
{
    if (op->upload_node.next == &op->upload->ops)
        return NULL;
    return CONTAINER_OF(op->upload_node.next, struct op, upload_node);
}

void upload_leave(struct cl_core *core, struct op *op)
{
    struct upload *upload = op->upload;
    if (upload == NULL)
        return;
    upload_release_next_stage(core, op);
    list_remove(&op->upload_node);
    op->upload = NULL;
    if (list_is_empty(&upload->ops)) {
        (void)map_remove(&core->uploads, upload->key);
        mem_free(upload);
    }
}

bool upload_may_stage(const struct op *op, uint32_t target)
{
    const struct op *before = stage_before(op);
    return before == NULL ||
           (before->state == OP_WAIT_ANSWER && before->target == target && !before->is_behind_gap);
}

/* Go back: the head refuses a gap, so what follows a failed chunk is sent after it, in order. */
void upload_hold_later_stages(struct op *op)
{
    if (op->upload == NULL)
        return;
    for (struct op *later = stage_after(op); later != NULL; later = stage_after(later)) {
        op_wait(later, OP_WAIT_ORDER);
        later->is_behind_gap = true;
    }
}

void upload_release_next_stage(struct cl_core *core, struct op *op)
{
    struct op *next = stage_after(op);
    if (next != NULL && next->state == OP_WAIT_ORDER)
        op_wake(core, next);
}
