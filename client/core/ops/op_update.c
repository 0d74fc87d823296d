#include "client/core/ops/op_update.h"

#include "base/contract.h"
#include "base/planted.h"
#include "client/core/outcome/finish.h"
#include "client/core/outcome/retry.h"
#include "client/core/send/request.h"
#include "client/core/send/session.h"
#include "client/core/state/map.h"
#include "client/core/state/peer.h"
#include "client/core/state/upload.h"
#include "wire/version_id.h"

/* Other metadata for one version. */
static bool is_amendment(const struct op *op)
{
    return op->in.step == WIRE_PUT_RESTAMP && !origin_is_none(op->in.id);
}

static void fill_put(struct cl_core *core, const struct op *op, uint64_t epoch,
                     struct wire_put *put)
{
    /* The id of a version takes the place of the multipart upload's. */
    bool has_id = !origin_is_none(op->in.id);
    *put = (struct wire_put){
        OP_ADDRESS(core, op, epoch),
        .session = op->lane->session,
        .session_owner = core->session_secret,
        .seq = op->seq,
        .seq_floor = session_floor(op),
        .condition = (uint8_t)op->in.condition,
        .match = op->in.match,
        .size = op->in.size,
        .checksum = op->in.checksum,
        .meta = op->in.meta,
        .upload = op->in.upload,
        .chunk_count = op->in.chunk_count,
        .chunk_bytes = op->in.chunk_bytes,
        .step = (uint8_t)(is_amendment(op) ? WIRE_PUT_AMEND : op->in.step),
        .multi = has_id ? (struct id128){op->in.id.epoch, op->in.id.lsn} : op->in.multi,
        .part = op->in.part,
        .keep_mtime = op->in.keep_mtime,
        .token = op->in.token,
        .protection = op->in.protection,
        .retain_ms = op->in.retain_ms,
        .bypass = op->in.bypass && op->in.step == WIRE_PUT_PROTECT,
        .lock = op->in.lock,
        .fence = op->in.fence,
        .cause = op->in.cause,
        .source_id = op->in.source_id,
        .mtime_ms = op->in.mtime_ms,
        .is_null = op->in.is_null,
    };
}

struct id128 update_version_condition(const struct cl_submit *in)
{
    bool has_match = in->condition == WIRE_CONDITION_MATCH;
    return (struct id128){.high = has_match ? in->match.epoch : 0,
                          .low = (has_match ? in->match.lsn : 0) |
                                 (in->if_older ? WIRE_IF_OLDER_BIT : 0)};
}

static void fill_delete(struct cl_core *core, const struct op *op, uint64_t epoch,
                        struct wire_delete *delete)
{
    bool is_that = !origin_is_none(op->in.id); /* older nodes refuse the condition */
    *delete = (struct wire_delete){
        OP_ADDRESS(core, op, epoch),
        .session = op->lane->session,
        .session_owner = core->session_secret,
        .seq = op->seq,
        .seq_floor = session_floor(op),
        .condition = (uint8_t)(is_that ? WIRE_CONDITION_THAT : op->in.condition),
        .match = is_that ? op->in.id : op->in.match,
        .multi = is_that ? update_version_condition(&op->in) : op->in.multi,
        .bypass = op->in.bypass && is_that,
        .lock = op->in.lock,
        .fence = op->in.fence,
        .cause = op->in.cause,
        .source_id = op->in.source_id,
        .mtime_ms = op->in.mtime_ms,
        .is_null = op->in.is_null,
    };
}

static void fill_stage(struct cl_core *core, const struct op *op, uint64_t epoch,
                       struct wire_stage *stage)
{
    *stage = (struct wire_stage){
        OP_ADDRESS(core, op, epoch),
        .upload = op->in.upload,
        .index = op->in.index,
        .checksum = op->in.checksum,
    };
}

static void fill_abort(struct cl_core *core, const struct op *op, uint64_t epoch,
                       struct wire_abort *abort)
{
    *abort = (struct wire_abort){
        OP_ADDRESS(core, op, epoch),
        .upload = op->in.upload,
    };
}

static void fill_lock(struct cl_core *core, const struct op *op, uint64_t epoch,
                      struct wire_lock *lock)
{
    *lock = (struct wire_lock){
        OP_ADDRESS(core, op, epoch),
        .step = (uint8_t)op->in.lock_step,
        .owner = op->in.owner,
    };
    if (op_has_session(op)) {
        lock->session = op->lane->session;
        lock->session_owner = core->session_secret;
        lock->seq = op->seq;
        lock->seq_floor = session_floor(op);
    }
    switch (op->in.lock_step) {
    case WIRE_LOCK_CLAIM:
        lock->flags = op->in.claim_flags;
        lock->ttl_ms = op->in.ttl_ms;
        lock->note = op->in.text;
        break;
    case WIRE_LOCK_RENEW:
        lock->wait_ms = op_wait_ms(core, op);
        break;
    case WIRE_LOCK_RELEASE:
        break;
    case WIRE_LOCK_FENCE:
    case WIRE_LOCK_UNFENCE:
        lock->token = op->in.fence;
        lock->chain_count = core->map.chain_count;
        break;
    }
}

void update_fill(struct cl_core *core, struct op *op, const struct cl_row *row,
                 struct wire_message *message)
{
    switch (op->in.kind) {
    case CL_OP_PUT:
        message->type = WIRE_PUT;
        fill_put(core, op, row->epoch, &message->u.put);
        message->payload = buf_ref(op->in.payload);
        break;
    case CL_OP_DELETE:
        message->type = WIRE_DELETE;
        fill_delete(core, op, row->epoch, &message->u.delete);
        break;
    case CL_OP_STAGE:
        message->type = WIRE_STAGE;
        fill_stage(core, op, row->epoch, &message->u.stage);
        message->payload = buf_ref(op->in.payload);
        break;
    case CL_OP_ABORT:
        message->type = WIRE_ABORT;
        fill_abort(core, op, row->epoch, &message->u.abort);
        break;
    case CL_OP_LOCK:
        message->type = WIRE_LOCK;
        fill_lock(core, op, row->epoch, &message->u.lock);
        break;
    case CL_OP_GET:
    case CL_OP_STAT:
    case CL_OP_CHUNK:
    case CL_OP_FRAGMENT:
    case CL_OP_LIST:
    case CL_OP_PARTS_LIST:
    case CL_OP_BUCKET_CREATE:
    case CL_OP_BUCKET_DELETE:
    case CL_OP_ADMIN:
    case CL_OP_MAP:
    case CL_OP_FENCE:
    case CL_OP_CHANGES:
    case CL_OP_TIMER:
    case CL_OP_HOLD:
    case CL_OP_TRANSACTION:
    case CL_OP_MULTI_GET:
    case CL_OP_TXN_STEP:
        IMPOSSIBLE("not an update");
    }
}

enum err update_outcome(const struct wire_updated *updated)
{
    bool is_exact = updated->exactly != ERR_OK && err_is_valid(updated->exactly);
    uint32_t number = is_exact ? updated->exactly : updated->outcome;
    return err_is_valid(number) ? (enum err)number : ERR_PROTOCOL;
}

void update_take_protection(struct cl_result *result)
{
    if (result->err != ERR_PROTECTED)
        return;
    result->protection = (uint8_t)(result->current.epoch & WIRE_PROTECT_KEPT);
    result->retain_ms = result->current.lsn;
}

void update_describe_value(const struct cl_submit *put, struct cl_result *result)
{
    if (put->step == WIRE_PUT_VALUE || put->step == WIRE_PUT_PART) {
        result->size = put->size;
        result->checksum = put->checksum;
    } else if (put->step == WIRE_PUT_COMPLETE && result->err == ERR_OK) {
        result->part_count = put->part;
        result->multi = put->multi;
    }
}

/* What `current` means depends on the question and the outcome (wire/messages.h). */
static void take_current(const struct op *op, struct origin current, struct cl_result *result)
{
    update_take_protection(result);
    if (result->err != ERR_OK)
        return;
    if (op->in.kind == CL_OP_LOCK) {
        result->token = current;
    } else if (op->in.kind == CL_OP_PUT && op->in.step == WIRE_PUT_APPEND) {
        result->offset = current.lsn;
        result->size = current.lsn + op->in.size;
    } else {
        result->id = current;
    }
}

/* R181: the head has logged that chunks were missing. That is the outcome of every copy with this
 * number, so none of them has an effect, and the commit begins again with another. */
static void commit_again(struct cl_core *core, struct op *op)
{
    request_free_all(core, op);
    if (!PLANTED(R181_NUMBER_KEPT))
        session_leave(core, op);
    op->unsettled = 0;
    op->upload->phase = COMMIT_WAITS;
    op_wake(core, op);
}

/* R57: a chain restart can put a holder's claim back in the queue. The head renews it all the same,
 * because a renewal does not carry the token. */
static bool has_lost_token(const struct op *op, struct origin token)
{
    return op->in.kind == CL_OP_LOCK && op->in.lock_step == WIRE_LOCK_RENEW &&
           !origin_is_none(op->in.fence) && origin_compare(op->in.fence, token) != 0;
}

void update_receive(struct cl_core *core, struct request *request,
                    const struct wire_updated *updated)
{
    struct op *op = request->op;
    enum err outcome = update_outcome(updated);
    map_note_epoch(core, updated->chain, updated->epoch);
    /* Whether it came too early, or too late, retry.c knows from the chunks before it. */
    bool lacks_chunks = outcome == ERR_UPLOAD_ORDER || outcome == ERR_UPLOAD_GONE;
    bool is_early = lacks_chunks && op->in.kind == CL_OP_STAGE;
    if (outcome == ERR_SESSION_EXPIRED || outcome == ERR_OUTCOME_UNKNOWN || is_early) {
        retry_refused(core, request, outcome, slice_of(NULL, 0), false);
        return;
    }
    if (lacks_chunks && op->upload != NULL && op->upload->phase == COMMIT_EARLY &&
        !PLANTED(R181_EARLY_OUTCOME_FINAL)) {
        commit_again(core, op);
        return;
    }
    if (outcome == ERR_OK && has_lost_token(op, updated->current))
        outcome = ERR_FENCED;
    struct cl_result result = {
        .err = outcome,
        .version = updated->version,
        .current = updated->current,
        .replicas_durable = updated->replicas_durable,
    };
    take_current(op, updated->current, &result);
    if (op->in.kind == CL_OP_PUT)
        update_describe_value(&op->in, &result);
    if (op->in.kind == CL_OP_STAGE) {
        const struct flow *flow = &request->peer->windows[WINDOW_CHUNKS_OUT].flow;
        result.round_trip_us = flow_round_trip_us(flow);
        result.round_bytes = flow_round_bytes(flow);
    }
    op_end(core, op, &result, NULL);
}
