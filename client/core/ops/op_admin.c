#include "client/core/ops/op_admin.h"

#include "base/text.h"
#include "client/core/outcome/bucket_delete.h"
#include "client/core/outcome/finish.h"
#include "client/core/outcome/retry.h"
#include "client/core/routing/bucket.h"
#include "client/core/routing/route.h"
#include "client/core/send/request.h"
#include "client/core/state/backoff.h"
#include "client/core/state/peer.h"

enum { STATUS_TRIES = 3, STATUS_LEADER_WAIT_US = 3000000 };

static uint32_t admin_op_of(const struct op *op)
{
    if (op->in.kind == CL_OP_BUCKET_CREATE)
        return WIRE_ADMIN_BUCKET_CREATE;
    return op->in.kind == CL_OP_BUCKET_DELETE ? WIRE_ADMIN_BUCKET_DELETE : op->in.admin_op;
}

/* BUCKET_DELETE: a = 0 marks, 1 finishes, 2 reverts (R37). */
static uint64_t first_argument_of(const struct op *op)
{
    if (op->in.kind != CL_OP_BUCKET_DELETE)
        return op->in.a;
    return op->phase == PHASE_MARK ? 0 : (op->phase == PHASE_FINISH ? 1 : 2);
}

void admin_fill(const struct op *op, struct wire_message *message)
{
    message->type = WIRE_ADMIN;
    message->u.admin = (struct wire_admin){
        .op = admin_op_of(op),
        .a = first_argument_of(op),
        .b = op->in.kind == CL_OP_BUCKET_DELETE ? 1 : op->in.b, /* versions are looked for too */
        .name = op->in.bucket,
        .text = op->in.text,
        .nonce = op->nonce,
        .wall_ms = op->in.wall_ms,
    };
    if (op->in.kind == CL_OP_ADMIN)
        message->payload = buf_ref(op->in.payload);
}

/* An answer to STATUS names all masters. */
static struct slice leader_address(const struct wire_admin_reply *reply)
{
    for (uint32_t i = 0; i < reply->masters_count; i++)
        if (reply->masters[i].master == reply->leader)
            return reply->masters[i].address;
    return slice_of(NULL, 0);
}

/* Only the leader knows who can be reached, what moves and what is wrong. So STATUS waits while
 * the connection to the leader is being made, for at most a quarter of its time. If that connection
 * fails, a follower's answer is the result. */
static bool asks_leader_too(struct cl_core *core, struct op *op,
                            const struct wire_admin_reply *reply)
{
    uint64_t waited_us = core->now_us - op->submitted_us;
    bool has_time = waited_us < STATUS_LEADER_WAIT_US &&
                    waited_us < (op->in.deadline_us - op->submitted_us) / 4;
    return reply->leader != 0 && reply->value != reply->leader && core->leader != NULL &&
           !core->leader->has_failed && (op->tries++ < STATUS_TRIES || has_time);
}

static void bucket_created(struct cl_core *core, struct op *op,
                           const struct wire_admin_reply *reply)
{
    bucket_put(core, op->in.bucket, reply->value, reply->version);
}

/* The masters refuse such a request in a complete sentence. */
static bool is_explained_refusal(const struct op *op, enum err err)
{
    uint32_t admin_op = admin_op_of(op);
    if (admin_op == WIRE_ADMIN_BUCKET_GET)
        return err == ERR_NO_BUCKET && snapshot_is_named(op->in.bucket);
    if (admin_op == WIRE_ADMIN_NODE_DRAIN || admin_op == WIRE_ADMIN_NODE_MAINTENANCE)
        return err == ERR_INVALID;
    if (admin_op == WIRE_ADMIN_HISTORY_DISCARD)
        return err == ERR_NOT_FOUND || err == ERR_CONDITION;
    if (admin_op == WIRE_ADMIN_BUCKET_CODING_SET || admin_op == WIRE_ADMIN_BUCKET_CODING_GET)
        return err == ERR_INVALID || err == ERR_CONDITION || err == ERR_NO_SPACE;
    return admin_op >= WIRE_ADMIN_SNAPSHOT_CREATE && admin_op <= WIRE_ADMIN_SCHEDULE_DELETE &&
           (err == ERR_NO_BUCKET || err == ERR_NO_KEY || err == ERR_EXISTS || err == ERR_INVALID ||
            err == ERR_TOO_LARGE || err == ERR_PROTECTED || err == ERR_CONDITION);
}

/* The masters keep this outcome by the nonce, so it holds for every copy. */
static bool is_called_off(const struct op *op, enum err err)
{
    return op->in.admin_op == WIRE_ADMIN_SNAPSHOT_CREATE && err == ERR_CONDITION;
}

static void end_explained(struct cl_core *core, struct op *op, enum err err, struct slice words)
{
    struct text text;
    text_init(&text);
    text_append_escaped(&text, words);
    op_note_reason(op, err, "%s", text_cstr(&text));
    text_release(&text);
    op->is_explained = true;
    op_fail(core, op, is_called_off(op, err) ? ERR_TIMEOUT : err);
}

void admin_receive(struct cl_core *core, struct request *request,
                   const struct wire_message *message)
{
    const struct wire_admin_reply *reply = &message->u.admin_reply;
    struct op *op = request->op;
    enum err err = err_is_valid(reply->err) ? (enum err)reply->err : ERR_PROTOCOL;
    bool is_status = op->in.kind == CL_OP_ADMIN && op->in.admin_op == WIRE_ADMIN_STATUS;
    if (err == ERR_NOT_LEADER || err == ERR_NO_LEADER || is_status)
        route_note_leader(core, request->peer, err == ERR_OK && reply->value == reply->leader,
                          reply->leader, leader_address(reply));
    else
        core->leader = request->peer;
    if (is_status && err == ERR_OK && asks_leader_too(core, op, reply)) {
        request_free(core, request);
        if (peer_want(core, core->leader) && op->tries <= STATUS_TRIES)
            op_wake(core, op);
        else
            backoff_begin(core, op, false);
        return;
    }
    if (op->in.kind == CL_OP_BUCKET_DELETE && op->phase == PHASE_FINISH && err == ERR_NO_BUCKET &&
        op->unsettled > 1)
        err = ERR_OK; /* an earlier copy finished it */
    if (is_explained_refusal(op, err) &&
        (is_called_off(op, err) || !retry_is_in_doubt(op, request))) {
        end_explained(core, op, err, reply->text);
        return;
    }
    if (err != ERR_OK) {
        retry_refused(core, request, err, reply->text, false);
        return;
    }
    if (reply->version > core->wanted_version)
        core->wanted_version = reply->version;
    if (op->in.kind == CL_OP_BUCKET_DELETE) {
        request_free(core, request);
        bucket_delete_answered(core, op, reply);
        return;
    }
    if (op->in.kind == CL_OP_BUCKET_CREATE)
        bucket_created(core, op, reply);
    struct cl_result result = {.err = ERR_OK, .admin = reply};
    op_end(core, op, &result, message->payload);
}
