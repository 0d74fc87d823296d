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

void upload_follow(struct cl_core *core, struct op *op)
{
    struct upload *upload = map_get(&core->uploads, upload_key(op));
    if (upload == NULL || upload->commit != NULL)
        return;
    upload->commit = op;
    upload->phase = COMMIT_FOLLOWS;
    op->upload = upload;
}

struct op *upload_chunk_before(const struct op *op)
{
    const struct upload *upload = op->upload;
    struct list_node *before =
        op == upload->commit ? upload->ops.previous : op->upload_node.previous;
    return before == &upload->ops ? NULL : CONTAINER_OF(before, struct op, upload_node);
}

static struct op *stage_after(const struct op *op)
{
    if (op->upload_node.next == &op->upload->ops)
        return NULL;
    return CONTAINER_OF(op->upload_node.next, struct op, upload_node);
}

static void release_next(struct cl_core *core, const struct op *stage)
{
    struct op *next = stage_after(stage);
    if (next == NULL)
        next = stage->upload->commit;
    if (next != NULL && next->state == OP_WAIT_ORDER)
        op_wake(core, next);
}

static void tell_commit(struct cl_core *core, struct op *commit, const struct op *stage,
                        enum err err)
{
    /* An earlier request with the same token may have filled the quota or a disk: the commit finds
     * out. The chunks behind a refused one fail for the gap. */
    bool may_lack_room = err == ERR_QUOTA || err == ERR_NO_SPACE || err == ERR_UPLOAD_GONE ||
                         err == ERR_UPLOAD_ORDER;
    bool goes_on = err == ERR_OK || (may_lack_room && !id128_is_none(commit->in.token));
    if (commit->verdict != ERR_OK)
        return;
    if (goes_on) { /* its own time begins when the last chunk ends */
        if (commit->in.deadline_us < core->now_us + commit->patience_us)
            commit->in.deadline_us = core->now_us + commit->patience_us;
        return;
    }
    commit->verdict = err;
    op_note_reason(commit, stage->last_err, "%s", text_cstr(&stage->last_reason));
    commit->reason = stage->reason;
    if (commit->state == OP_WAIT_ORDER)
        op_wake(core, commit);
}

void upload_leave(struct cl_core *core, struct op *op, enum err err)
{
    struct upload *upload = op->upload;
    if (upload == NULL)
        return;
    if (op == upload->commit) {
        upload->commit = NULL;
    } else {
        if (upload->commit != NULL)
            tell_commit(core, upload->commit, op, err);
        release_next(core, op);
        list_remove(&op->upload_node);
    }
    op->upload = NULL;
    if (list_is_empty(&upload->ops) && upload->commit == NULL) {
        (void)map_remove(&core->uploads, upload->key);
        mem_free(upload);
    }
}

bool upload_may_send(const struct op *op, uint32_t target)
{
    const struct op *before = upload_chunk_before(op);
    if (before == NULL || op->verdict != ERR_OK)
        return true;
    return before->state == OP_WAIT_ANSWER && before->target == target && !before->is_behind_gap &&
           (op != op->upload->commit || op->upload->phase != COMMIT_WAITS);
}

void upload_wait_in_order(struct op *op)
{
    op_wait(op, OP_WAIT_ORDER);
    op->has_waited = op != op->upload->commit;
}

/* Go back: the head refuses a gap, so what follows a failed chunk is sent after it, in order. */
void upload_hold_later_stages(struct op *op)
{
    if (op->upload == NULL)
        return;
    for (struct op *later = stage_after(op); later != NULL; later = stage_after(later)) {
        upload_wait_in_order(later);
        later->is_behind_gap = true;
    }
}

void upload_sent(struct cl_core *core, struct op *op)
{
    if (op != op->upload->commit)
        release_next(core, op);
    else if (upload_chunk_before(op) != NULL)
        op->upload->phase = COMMIT_EARLY;
}
