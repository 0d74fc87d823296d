/* The life of an operation: submitted, woken, timed, ended. */
#include "client/core/internal.h"

bool op_is_update(const struct op *op)
{
    return op->in.kind == CL_OP_PUT || op->in.kind == CL_OP_DELETE || op->in.kind == CL_OP_STAGE ||
           op->in.kind == CL_OP_ABORT || op->in.kind == CL_OP_LOCK;
}

/* STAGE and ABORT are idempotent by (upload, index) and carry none (D4). Nor does a RENEW,
 * which may wait, and would hold up the window of all other updates of its chain. */
bool op_has_session(const struct op *op)
{
    return op->in.kind == CL_OP_PUT || op->in.kind == CL_OP_DELETE ||
           (op->in.kind == CL_OP_LOCK && op->in.lock_step != WIRE_LOCK_RENEW);
}

bool op_is_keyed(const struct op *op)
{
    return op_is_update(op) || op_is_read(op);
}

/* Answered by the tail alone (R13, R19). */
bool op_is_read(const struct op *op)
{
    return op->in.kind == CL_OP_GET || op->in.kind == CL_OP_STAT || op->in.kind == CL_OP_PARTS_LIST;
}

/* The oldest map with which a server knows the bucket as this operation does. */
uint64_t op_map_version(const struct cl_core *core, const struct op *op)
{
    return op->bucket_version > core->map.version ? op->bucket_version : core->map.version;
}

/* Parts, completing, and what drops or lists an upload: UPLOAD_GONE is about that one. */
bool op_names_multi(const struct op *op)
{
    return !id128_is_none(op->in.multi);
}

uint32_t op_wait_ms(const struct cl_core *core, const struct op *op)
{
    if (op->in.wait_ms == 0)
        return 0;
    uint32_t most_ms = op->in.wait_ms < BOUND_POLL_MS ? op->in.wait_ms : BOUND_POLL_MS;
    uint64_t passed_ms = (core->now_us - op->submitted_us) / 1000u;
    return passed_ms < most_ms ? most_ms - (uint32_t)passed_ms : 0;
}

bool op_asks_list(const struct op *op)
{
    return op->in.kind == CL_OP_LIST || op->phase == PHASE_LOOK;
}

bool op_asks_leader(const struct op *op)
{
    return op->in.kind == CL_OP_ADMIN || op->in.kind == CL_OP_BUCKET_CREATE ||
           (op->in.kind == CL_OP_BUCKET_DELETE && op->phase != PHASE_LOOK);
}

static bool admin_changes_nothing(uint32_t admin_op)
{
    return admin_op == WIRE_ADMIN_STATUS || admin_op == WIRE_ADMIN_BUCKET_GET ||
           admin_op == WIRE_ADMIN_BUCKET_LIST || admin_op == WIRE_ADMIN_SESSION_OPEN ||
           admin_op == WIRE_ADMIN_KEY_LIST || admin_op == WIRE_ADMIN_BUCKET_CONFIG_GET ||
           admin_op == WIRE_ADMIN_QUOTA_LIST || admin_op == WIRE_ADMIN_CERTIFICATE_LIST ||
           admin_op == WIRE_ADMIN_BACKUP;
}

/* May it have happened although we do not know? */
static bool may_have_happened(const struct op *op)
{
    if (op->unsettled == 0)
        return false;
    if (op->in.kind == CL_OP_ADMIN)
        return !admin_changes_nothing(op->in.admin_op);
    if (op->in.kind == CL_OP_BUCKET_DELETE)
        return op->phase == PHASE_FINISH;
    return op_has_session(op) || op->in.kind == CL_OP_BUCKET_CREATE;
}

static struct slice keep(char **cursor, struct slice from)
{
    struct slice kept = slice_of(*cursor, from.length);
    if (from.length > 0)
        memcpy(*cursor, from.data, from.length);
    *cursor += from.length;
    return kept;
}

/* The bucket is the one that the cursors are of, whichever has its name by now. */
static void keep_cursors(struct op *op)
{
    size_t bytes = op->in.cursors_count * sizeof *op->cursors;
    op->cursors = memcpy(mem_alloc(bytes), op->in.cursors, bytes);
    op->in.cursors = op->cursors;
    op->bucket_id = op->in.bucket_id;
    op->bucket_version = op->in.history;
    op->chain = op->cursors[0].chain;
    op->is_routed = true;
}

static struct op *op_new(struct cl_core *core, const struct cl_submit *submit)
{
    struct op *op = mem_calloc(1, sizeof *op);
    op->in = *submit;
    op->memory = mem_alloc(submit->bucket.length + submit->key.length + submit->meta.length +
                           submit->start_after.length + submit->delimiter.length +
                           submit->text.length + submit->lock.length);
    char *cursor = op->memory;
    op->in.bucket = keep(&cursor, submit->bucket);
    op->in.key = keep(&cursor, submit->key);
    op->in.meta = keep(&cursor, submit->meta);
    op->in.start_after = keep(&cursor, submit->start_after);
    op->in.delimiter = keep(&cursor, submit->delimiter);
    op->in.text = keep(&cursor, submit->text);
    op->in.lock = keep(&cursor, submit->lock);
    op->in.payload = buf_ref(submit->payload);
    op->submitted_us = core->now_us;
    op->next_us = CL_NEVER;
    op->chain = submit->chain;
    op->is_routed = submit->kind == CL_OP_CHUNK;
    if (submit->kind == CL_OP_CHANGES && submit->cursors_count > 0)
        keep_cursors(op);
    op->nonce = prng_next(&core->prng);
    if (submit->kind == CL_OP_BUCKET_DELETE)
        op->phase = PHASE_MARK;
    list_init(&op->node);
    list_init(&op->ready);
    list_init(&op->requests);
    list_init(&op->lane_node);
    list_init(&op->upload_node);
    list_init(&op->window_node);
    op->patience_us = submit->deadline_us > core->now_us ? submit->deadline_us - core->now_us : 0;
    list_append(&core->ops, &op->node);
    core->ops_count++;
    timer_note(core, submit->deadline_us);
    op->state = OP_WAIT_BACKOFF;
    op_wake(core, op);
    return op;
}

void op_submit(struct cl_core *core, const struct cl_submit *submit)
{
    PRE(submit->op != 0 && map_get(&core->ops_by_number, submit->op) == NULL);
    const char *why = "";
    enum err err = submit_check(submit, &why);
    bool is_full = core->ops_count >= core->options.ops_max && submit->kind != CL_OP_TIMER;
    struct op *op = op_new(core, submit);
    (void)map_put(&core->ops_by_number, submit->op, op);
    if (err != ERR_OK) {
        op_note_reason(op, err, "%s", why);
        op_fail(core, op, err);
        return;
    }
    if (is_full) {
        op_fail(core, op, ERR_BUSY);
        return;
    }
    if (submit->kind == CL_OP_STAGE)
        upload_enter(core, op);
}

struct op *op_start_internal(struct cl_core *core, enum op_internal internal,
                             const struct cl_submit *submit)
{
    struct op *op = op_new(core, submit);
    op->internal = internal;
    return op;
}

void op_wake(struct cl_core *core, struct op *op)
{
    if (op->state == OP_READY || op->state == OP_ENDED)
        return;
    op->state = OP_READY;
    op->next_us = CL_NEVER;
    list_remove(&op->window_node);
    list_append(&core->ready, &op->ready);
}

void op_wait(struct op *op, enum op_state state)
{
    list_remove(&op->ready);
    list_remove(&op->window_node);
    op->state = state;
    op->next_us = CL_NEVER;
}

void op_run_ready(struct cl_core *core)
{
    while (!list_is_empty(&core->ready) || window_wake(core)) {
        struct op *op = CONTAINER_OF(core->ready.next, struct op, ready);
        list_remove(&op->ready);
        /* Whatever op_advance does leaves another state behind. */
        op->state = OP_WAIT_BACKOFF;
        op_advance(core, op);
        if (op->state != OP_READY && op->state != OP_ENDED) {
            timer_note(core, op->next_us);
            timer_note(core, op->in.deadline_us);
            ask_if_alone(core, op);
        }
    }
}

static bool waits_for_server(const struct op *op)
{
    return op->state == OP_WAIT_PEER || op->state == OP_WAIT_BUCKET || op->state == OP_WAIT_SESSION;
}

static void reach_deadline(struct cl_core *core, struct op *op)
{
    enum err err = ERR_TIMEOUT;
    if (op->in.kind == CL_OP_TIMER)
        err = ERR_OK;
    else if (may_have_happened(op))
        err = ERR_OUTCOME_UNKNOWN;
    else if (op->attempts == 0 && (waits_for_server(op) || !core->map.is_installed))
        err = ERR_UNREACHABLE;
    else if (op->in.kind == CL_OP_CHUNK && op->state == OP_WAIT_PEER)
        err = ERR_UNREACHABLE; /* whoever can be reached could not help */
    else if (op->last_err == ERR_BUSY)
        err = ERR_BUSY;
    if (op->in.kind == CL_OP_BUCKET_DELETE && bucket_delete_give_up(core, op))
        op_advance(core, op); /* sends the REVERT; nobody waits for its answer */
    if (op->phase == PHASE_REVERT)
        err = op->verdict;
    op_fail(core, op, err);
}

static void tick_op(struct cl_core *core, struct op *op)
{
    if (core->now_us >= op->in.deadline_us && !window_excuses(core, op)) {
        reach_deadline(core, op);
        return;
    }
    if (core->now_us < op->next_us)
        return;
    switch (op->state) {
    case OP_WAIT_BACKOFF:
        backoff_end(core, op);
        break;
    case OP_WAIT_ANSWER:
        op->next_us = window_copy_us(core, op);
        if (op->next_us <= core->now_us)
            retry_timed_out(core, op);
        break;
    case OP_WAIT_MAP:
        if (op->in.kind == CL_OP_MAP)
            advance_map_overdue(core, op);
        else
            op_fail(core, op, ERR_NOT_READY);
        break;
    case OP_READY:
    case OP_WAIT_BUCKET:
    case OP_WAIT_SESSION:
    case OP_WAIT_LANE:
    case OP_WAIT_ORDER:
    case OP_WAIT_WINDOW:
    case OP_WAIT_PEER:
    case OP_WAIT_CHAINS:
    case OP_WAIT_TIME:
    case OP_ENDED:
        break;
    }
}

void op_tick(struct cl_core *core)
{
    LIST_FOREACH_SAFE (node, &core->ops) {
        struct op *op = CONTAINER_OF(node, struct op, node);
        tick_op(core, op);
        if (op->state != OP_ENDED) {
            timer_note(core, op->next_us);
            timer_note(core, op->in.deadline_us);
        }
    }
}

void op_cancel(struct cl_core *core, uint64_t number)
{
    struct op *op = map_get(&core->ops_by_number, number);
    if (op != NULL)
        op_fail(core, op, may_have_happened(op) ? ERR_OUTCOME_UNKNOWN : ERR_CANCELLED);
}

void op_note_reason(struct op *op, enum err err, const char *format, ...)
{
    struct text text;
    text_init(&text);
    va_list arguments;
    va_start(arguments, format);
    text_append_v(&text, format, arguments);
    va_end(arguments);
    text_format(op->last_reason, sizeof op->last_reason, "%s", text_cstr(&text));
    op->last_err = err;
    op->has_words = true;
    text_release(&text);
}

/* Out of every list but the grave, which keeps its memory until the effects were executed. */
static void detach(struct cl_core *core, struct op *op)
{
    request_free_all(core, op);
    list_remove(&op->ready);
    list_remove(&op->window_node);
    list_remove(&op->node);
    core->ops_count--;
    op->state = OP_ENDED;
    session_leave(core, op);
    upload_leave(core, op);
    if (op->steps_open > 0)
        fence_abandon(core, op);
    if (op->internal == OP_NOT_INTERNAL)
        (void)map_remove(&core->ops_by_number, op->in.op);
    list_append(&core->grave, &op->node);
}

static void report_done(struct cl_core *core, struct op *op, const struct cl_result *result,
                        struct buf *payload)
{
    struct cl_effect *effect = effect_push(core, CL_EFFECT_DONE);
    effect->op = op->in.op;
    effect->result = *result;
    effect->result.chain = op->chain;
    effect->result.text = "";
    effect->message.payload = buf_ref(payload);
    if (result->err != ERR_OK) {
        op->text = mem_alloc(CL_TEXT_BYTES);
        explain(core, op, result, op->text, CL_TEXT_BYTES);
        effect->result.text = op->text;
    }
    TRACE(&core->options.trace, "done op=%llu kind=%d err=%s attempts=%u",
          (unsigned long long)op->in.op, (int)op->in.kind, err_name(result->err), op->attempts);
}

static void end_one(struct cl_core *core, struct op *op, const struct cl_result *result,
                    struct buf *payload)
{
    PRE(op->state != OP_ENDED);
    detach(core, op);
    if (result->err == ERR_OK && op->in.kind != CL_OP_TIMER)
        backoff_earn(core);
    switch (op->internal) {
    case OP_NOT_INTERNAL:
        report_done(core, op, result, payload);
        break;
    case OP_INTERNAL_SESSION:
        session_opened(core, result->err, result->admin);
        break;
    case OP_INTERNAL_FENCE:
        fence_step_ended(core, op, result->err);
        break;
    case OP_INTERNAL_BUCKET: /* may end others: see op_end() */
        break;
    }
}

/* None of them is a look-up itself, so this goes no deeper. */
static void end_bucket_waiters(struct cl_core *core, const struct op *lookup, enum err err)
{
    const struct cl_result result = {.err = err};
    LIST_FOREACH_SAFE (node, &core->ops) {
        struct op *op = CONTAINER_OF(node, struct op, node);
        if (bucket_is_awaited(op, lookup))
            end_one(core, op, &result, NULL);
    }
}

void op_end(struct cl_core *core, struct op *op, const struct cl_result *result,
            struct buf *payload)
{
    end_one(core, op, result, payload);
    if (op->internal == OP_INTERNAL_BUCKET &&
        !bucket_answered(core, op, result->err, result->admin))
        end_bucket_waiters(core, op, result->err);
}

void op_fail(struct cl_core *core, struct op *op, enum err err)
{
    struct cl_result result = {.err = err};
    op_end(core, op, &result, NULL);
}

static void op_free(struct op *op)
{
    list_remove(&op->node);
    scan_release(op);
    buf_unref(op->in.payload);
    mem_free(op->memory);
    mem_free(op->cursors);
    mem_free(op->text);
    mem_free(op);
}

void op_bury(struct cl_core *core)
{
    while (!list_is_empty(&core->grave))
        op_free(CONTAINER_OF(core->grave.next, struct op, node));
}

void op_release_all(struct cl_core *core)
{
    while (!list_is_empty(&core->ops))
        detach(core, CONTAINER_OF(core->ops.next, struct op, node));
    op_bury(core);
}
