#include "client/core/outcome/retry.h"

#include "base/planted.h"
#include "base/refusal_words.h"
#include "base/text.h"
#include "client/core/outcome/bucket_delete.h"
#include "client/core/outcome/chunk_search.h"
#include "client/core/outcome/finish.h"
#include "client/core/outcome/group_outcome.h"
#include "client/core/routing/bucket.h"
#include "client/core/routing/reader.h"
#include "client/core/send/request.h"
#include "client/core/send/session.h"
#include "client/core/state/backoff.h"
#include "client/core/state/peer.h"
#include "client/core/state/scan.h"
#include "client/core/state/upload.h"

/* Given only before admission, so the copy will never run. WRONG_EPOCH and its like may also be the
 * word of a deposed head on an update that it had admitted and that its successor commits. */
static bool retry_is_surely_refused(enum err err)
{
    switch ((unsigned)err) {
    case ERR_INVALID:
    case ERR_NO_BUCKET:
    case ERR_BUCKET_EXISTS:
    case ERR_BUCKET_NOT_EMPTY:
    case ERR_BUCKET_DELETING:
    case ERR_TOO_LARGE:
    case ERR_BAD_UTF8:
    case ERR_NO_SPACE:
    case ERR_QUOTA:
    case ERR_NO_LEADER:
    case ERR_NOT_READY:
    case ERR_BUSY:
    case ERR_WRITE_FLOOR:
    case ERR_SESSION_EXPIRED:
    case ERR_UPLOAD_GONE:
    case ERR_UPLOAD_ORDER:
    case ERR_NO_PART:
    case ERR_CORRUPT:
    case ERR_WRONG_CLUSTER:
    case ERR_WRONG_VERSION:
    case ERR_UNSUPPORTED:
    case ERR_ACCESS:
    case ERR_EXISTS:
    case ERR_NOT_FOUND:
    case ERR_PROTECTED:
    case ERR_HELD:
    case ERR_FENCED:
        return true;
    default:
        return false;
    }
}

enum verdict { VERDICT_RETRY, VERDICT_REDIRECT, VERDICT_END, VERDICT_BUCKET, VERDICT_SESSION };

static enum verdict judge(const struct op *op, enum err err, bool has_newer_row)
{
    switch ((unsigned)err) {
    case ERR_WRONG_EPOCH:
    case ERR_WRONG_ROLE:
        return has_newer_row ? VERDICT_REDIRECT : VERDICT_RETRY;
    case ERR_NOT_LEADER:
    case ERR_NO_LEADER:
    case ERR_NO_LEASE:
    case ERR_NOT_READY:
    case ERR_BUSY:
    case ERR_WRITE_FLOOR:
    case ERR_BUCKET_DELETING:
    case ERR_TIMEOUT:
    case ERR_UNREACHABLE:
    case ERR_CANCELLED:
    case ERR_OUTCOME_UNKNOWN: /* of that copy: the same number finds out */
    case ERR_IO:
    case ERR_DISK_LOST:
    case ERR_INTERNAL:
        return VERDICT_RETRY;
    case ERR_NO_BUCKET:
        return op_asks_leader(op) || op->in.kind == CL_OP_CHANGES || op->in.is_probe
                   ? VERDICT_END
                   : VERDICT_BUCKET;
    case ERR_SESSION_EXPIRED:
        return op_has_session(op) ? VERDICT_SESSION : VERDICT_END;
    case ERR_UPLOAD_ORDER:
    case ERR_UPLOAD_GONE:
        /* A chunk before this one was refused and is on its way again; if that is the first one,
         * the head has not heard of the upload yet. Answers come in the order of the requests, so
         * once the chunks before are staged either of these is final. */
        if (op->is_behind_gap)
            return VERDICT_RETRY;
        return op->upload != NULL && upload_chunk_before(op) != NULL ? VERDICT_RETRY : VERDICT_END;
    default:
        return VERDICT_END;
    }
}

/* `unsettled` would be too coarse for the masters: it counts every NOT_LEADER of a follower. A
 * copy with that answer was never proposed, or is settled once a new leader serves. */
bool retry_is_in_doubt(const struct op *op, const struct request *refused)
{
    if (!op_changes_masters(op))
        return op_has_session(op) && op->unsettled > 0;
    LIST_FOREACH (node, &op->requests) {
        if (CONTAINER_OF(node, struct request, by_op) != refused)
            return true;
    }
    return op->has_lost_copy;
}

static void end_refused(struct cl_core *core, struct op *op, enum err err)
{
    if (op->in.kind == CL_OP_CHANGES && err == ERR_NO_BUCKET)
        err = ERR_HISTORY_GONE;
    op->is_refused = true;
    /* An earlier copy may have been admitted all the same. */
    op_fail(core, op, retry_is_in_doubt(op, NULL) ? ERR_OUTCOME_UNKNOWN : err);
}

/* A node does not know the bucket. The leader knows better: the bucket may be gone, or be another
 * one of that name, in which case another chain is responsible. */
static void check_bucket(struct cl_core *core, struct op *op)
{
    if (op_has_session(op) && op->unsettled > 0) {
        op_fail(core, op, ERR_OUTCOME_UNKNOWN);
        return;
    }
    if (++op->checks > CL_NO_BUCKET_CHECKS) {
        op_fail(core, op, ERR_NO_BUCKET);
        return;
    }
    const struct bucket *bucket = bucket_find(core, op->in.bucket);
    if (bucket != NULL && bucket->id == op->bucket_id && bucket->snapshot_id == op->snapshot_id)
        bucket_remove(core, op->in.bucket, UINT64_MAX);
    session_leave(core, op);
    op->is_routed = false;
    if (op_asks_list(op)) { /* nothing of the old bucket may get into the answer */
        request_free_all(core, op);
        scan_release(op);
        op->bucket_id = 0;
    }
    backoff_begin(core, op, true);
}

/* Exactly this copy could have run and it was refused: the update starts over in a new session. If
 * other copies are about, nobody can tell any more (R11). */
static void renew_session(struct cl_core *core, struct op *op)
{
    session_expired(core, op->lane);
    if (op->unsettled > 0) {
        op_fail(core, op, ERR_OUTCOME_UNKNOWN);
        return;
    }
    session_leave(core, op);
    backoff_begin(core, op, false);
}

static bool has_copy(const struct op *op, uint32_t part)
{
    LIST_FOREACH (node, &op->requests) {
        const struct request *request = CONTAINER_OF(node, struct request, by_op);
        if (request->part == part && !request->is_overdue)
            return true;
    }
    return false;
}

/* Those who wait for a bucket's id or a session learn why the masters give none. */
static void tell_waiters(struct cl_core *core, const char *reason)
{
    LIST_FOREACH (node, &core->ops) {
        struct op *op = CONTAINER_OF(node, struct op, node);
        if (op->state == OP_WAIT_BUCKET || op->state == OP_WAIT_SESSION)
            op_note_reason(op, ERR_NO_LEADER, "%s", reason);
    }
}

/* For two of the reasons, a refusal has no field but the node's words. */
static struct cl_reason reason_of_refusal(enum err err, struct slice words)
{
    struct cl_reason reason = {0};
    if (err == ERR_WRITE_FLOOR) {
        reason.kind = CL_REASON_WRITE_FLOOR;
    } else if (err == ERR_INVALID && slice_starts_with(words, slice_of_text(BLOCKED_KEY_TEXT))) {
        reason.kind = CL_REASON_KEY_BLOCKED;
    } else if (err == ERR_NO_SPACE && slice_starts_with(words, slice_of_text(FULL_DISK_TEXT))) {
        reason.kind = CL_REASON_DISK_FULL;
        for (size_t i = sizeof FULL_DISK_TEXT - 1; i < words.length && words.data[i] != ' '; i++)
            reason.node = 10 * reason.node + (uint32_t)(words.data[i] - '0');
    }
    return reason;
}

static void note_refusal(struct cl_core *core, const struct request *request, enum err err,
                         struct slice text)
{
    char name[BOUND_ADDRESS_BYTES + 64];
    struct text line;
    text_init(&line);
    text_append(&line, "%s answered %s", peer_describe(core, request->peer->id, name, sizeof name),
                err_name(err));
    bool has_words = text.length > 0 && !slice_equal(text, slice_of_text(err_text(err)));
    if (has_words) {
        text_append(&line, ": ");
        text_append_escaped(&line, text);
    } else if (err == ERR_NO_LEASE) {
        text_append(&line, ": it has not heard from a majority of the masters (see catena status)");
    }
    op_note_reason(request->op, err, "%s", text_cstr(&line));
    request->op->reason = reason_of_refusal(err, text);
    request->op->has_words = has_words;
    if (err == ERR_NOT_READY && has_words &&
        (request->op->internal == OP_INTERNAL_BUCKET ||
         request->op->internal == OP_INTERNAL_SESSION))
        tell_waiters(core, text_cstr(&line));
    text_release(&line);
}

/* R85: a TXN step never gets another number or bucket. Its transaction starts over instead. */
static void end_txn_step(struct cl_core *core, struct op *step, enum err err, enum verdict verdict)
{
    if (verdict == VERDICT_SESSION && PLANTED(R85_COMMIT_RENUMBERED)) {
        renew_session(core, step);
    } else if (verdict == VERDICT_SESSION) {
        session_expired(core, step->lane);
        op_fail(core, step, err);
    } else if (!group_abort_refused(core, step, err)) {
        op_fail(core, step, err);
    }
}

static void act_on_verdict(struct cl_core *core, struct op *op, enum err err, bool has_newer_row)
{
    enum verdict verdict = judge(op, err, has_newer_row);
    if (op->in.kind == CL_OP_TXN_STEP && verdict != VERDICT_RETRY && verdict != VERDICT_REDIRECT) {
        end_txn_step(core, op, err, verdict);
        return;
    }
    switch (verdict) {
    case VERDICT_RETRY:
        backoff_begin(core, op, err != ERR_NOT_LEADER);
        break;
    case VERDICT_REDIRECT:
        op->failures = 0;
        if (op->in.kind == CL_OP_STAGE)
            upload_hold_later_stages(op);
        op_wake(core, op);
        break;
    case VERDICT_END:
        end_refused(core, op, err);
        break;
    case VERDICT_BUCKET:
        check_bucket(core, op);
        break;
    case VERDICT_SESSION:
        renew_session(core, op);
        break;
    }
}

void retry_refused(struct cl_core *core, struct request *request, enum err err, struct slice text,
                   bool has_newer_row)
{
    struct op *op = request->op;
    bool was_newest = request == op_newest_request(op);
    uint64_t epoch = request->epoch;
    uint32_t part = request->part;
    uint32_t node = request->peer->id;
    note_refusal(core, request, err, text);
    if (retry_is_surely_refused(err) && op->unsettled > 0)
        op->unsettled--;
    if (err == ERR_OUTCOME_UNKNOWN)
        op->has_lost_copy = true;
    request_free(core, request);
    enum err absence = op->in.kind == CL_OP_PARTS_LIST ? ERR_UPLOAD_GONE : ERR_NO_KEY;
    if (op_is_read(op) && err == absence) {
        if (epoch >= core->map.rows[op->chain].seen_epoch || PLANTED(R19_OLDER_ANSWER)) {
            op_fail(core, op, absence);
            return;
        }
        core->stats.stale_reads++; /* R19: an absence of an older epoch says nothing */
        err = ERR_WRONG_EPOCH;
    }
    if (op_asks_list(op)) {
        if (has_copy(op, part) && judge(op, err, has_newer_row) == VERDICT_RETRY)
            return;
        request_free_part(core, op, part);
        scan_reopen(op, part);
        if (op->state == OP_WAIT_ANSWER || judge(op, err, has_newer_row) != VERDICT_RETRY)
            act_on_verdict(core, op, err, has_newer_row);
        return;
    }
    /* Else a late word about an old copy, while a newer one is under way or about to be sent. */
    bool is_awaited = was_newest && op->state == OP_WAIT_ANSWER;
    if (op->in.kind == CL_OP_CHUNK) {
        chunk_refused(core, op, node, err, is_awaited); /* even a late word says what is there */
        return;
    }
    if (!is_awaited)
        return;
    if (reader_failed(core, op, err)) {
        op_wake(core, op);
        return;
    }
    if (op->in.kind == CL_OP_BUCKET_DELETE && err == ERR_NOT_READY)
        bucket_delete_void(core, op);
    else
        act_on_verdict(core, op, err, has_newer_row);
}

void retry_lost(struct cl_core *core, struct request *request, enum err err)
{
    struct op *op = request->op;
    bool was_newest = request == op_newest_request(op);
    uint32_t part = request->part;
    char name[BOUND_ADDRESS_BYTES + 64];
    op_note_reason(op, err, "the connection to %s was lost: %s",
                   peer_describe(core, request->peer->id, name, sizeof name),
                   request->peer->down_text);
    request_free(core, request);
    if (PLANTED(R11_LOST_COPY_REFUSED))
        op->unsettled--;
    else
        op->has_lost_copy = true;
    if (op_asks_list(op))
        scan_reopen(op, part);
    else if (!was_newest)
        return;
    if (op->state != OP_WAIT_ANSWER)
        return;
    (void)reader_failed(core, op, err);
    backoff_begin(core, op, false);
}
