#include "client/core/outcome/bucket_delete.h"

#include "base/contract.h"
#include "client/core/outcome/finish.h"
#include "client/core/routing/bucket.h"
#include "client/core/send/request.h"
#include "client/core/state/backoff.h"
#include "client/core/state/scan.h"

static void begin_phase(struct cl_core *core, struct op *op, enum op_phase phase)
{
    request_free_all(core, op);
    scan_release(op);
    op->phase = phase;
    op->nonce = prng_next(&core->prng);
    op->has_lost_copy = false;
    op->unsettled = 0;
    op->failures = 0;
    op_wake(core, op);
}

void bucket_delete_answered(struct cl_core *core, struct op *op,
                            const struct wire_admin_reply *reply)
{
    struct cl_result result = {.err = ERR_OK};
    switch (op->phase) {
    case PHASE_MARK:
        bucket_remove(core, op->in.bucket, UINT64_MAX);
        op->bucket_id = reply->value;
        op->bucket_version = reply->version;
        begin_phase(core, op, PHASE_LOOK);
        break;
    case PHASE_FINISH:
        bucket_remove(core, op->in.bucket, UINT64_MAX);
        op_end(core, op, &result, NULL);
        break;
    case PHASE_REVERT:
        op_fail(core, op, op->verdict);
        break;
    case PHASE_LOOK:
    case PHASE_ONLY:
        IMPOSSIBLE("no master is asked in this phase");
    }
}

void bucket_delete_listed(struct cl_core *core, struct op *op, bool is_empty)
{
    op->verdict = is_empty ? ERR_OK : ERR_BUCKET_NOT_EMPTY;
    begin_phase(core, op, is_empty ? PHASE_FINISH : PHASE_REVERT);
}

void bucket_delete_void(struct cl_core *core, struct op *op)
{
    if (op->phase == PHASE_REVERT) { /* reverted already */
        op_fail(core, op, op->verdict);
        return;
    }
    begin_phase(core, op, PHASE_MARK);
    backoff_begin(core, op, true);
}

/* Without this the bucket would stay marked until somebody deletes it again. */
bool bucket_delete_give_up(struct cl_core *core, struct op *op)
{
    bool may_be_marked = op->phase == PHASE_LOOK || (op->phase == PHASE_MARK && op->unsettled > 0);
    if (!may_be_marked)
        return false;
    request_free_all(core, op);
    op->phase = PHASE_REVERT;
    op->verdict = ERR_TIMEOUT;
    op->nonce = prng_next(&core->prng);
    op->unsettled = 0;
    return true;
}
