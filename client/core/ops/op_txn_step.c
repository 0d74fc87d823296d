#include "client/core/ops/op_txn_step.h"

#include "base/planted.h"
#include "client/core/ops/op_update.h"
#include "client/core/outcome/finish.h"
#include "client/core/outcome/retry.h"
#include "client/core/send/session.h"
#include "client/core/state/group.h"
#include "client/core/state/map.h"
#include "wire/transaction.h"

/* The arrays of a step's message, in one block. All copies of the message share them. */
struct txn_body {
    struct wire_txn_key *others; /* they follow the parts */
    uint32_t others_count;
    uint32_t parts_count;
    struct wire_txn_part parts[];
};

static bool is_decision(const struct op *step)
{
    return step->in.txn_step == WIRE_TXN_COMMIT || step->in.txn_step == WIRE_TXN_ABORT;
}

bool txn_step_may_send(struct cl_core *core, struct op *step)
{
    const struct group *group = step->group;
    bool is_early =
        group->phase == GROUP_NUMBERING || (group->phase == GROUP_PREPARING && is_decision(step));
    if (group->op == NULL || !is_early)
        return true;
    op_wait(step, OP_WAIT_CHAINS);
    op_wake(core, group->op);
    return false;
}

static void fill_put(const struct cl_submit *in, struct wire_txn_part *part)
{
    part->action = in->step == WIRE_PUT_COMPLETE ? WIRE_ACTION_COMPLETE : WIRE_ACTION_PUT;
    part->payload_bytes = (uint32_t)buf_slice(in->payload).length;
    part->size = in->size;
    part->checksum = in->checksum;
    part->meta = in->meta;
    part->upload = in->upload;
    part->chunk_count = in->chunk_count;
    part->chunk_bytes = in->chunk_bytes;
    part->multi = in->multi;
    part->part = in->part;
    part->protection = in->protection;
    part->retain_ms = in->retain_ms;
    part->mtime_ms = in->mtime_ms;
}

static void fill_delete(const struct cl_submit *in, struct wire_txn_part *part)
{
    part->action = WIRE_ACTION_DELETE;
    if (origin_is_none(in->id))
        return;
    part->condition = WIRE_CONDITION_THAT;
    part->match = in->id;
    part->multi = update_version_condition(in);
    part->bypass = in->bypass;
}

static struct wire_txn_part part_of(const struct member *member)
{
    const struct cl_submit *in = &member->in;
    struct wire_txn_part part = {
        .action = WIRE_ACTION_CHECK,
        .bucket = member->bucket_id,
        .key = in->key,
        .condition = (uint8_t)in->condition,
        .match = in->match,
        .lock = in->lock,
        .fence = in->fence,
        .cause = in->cause,
    };
    if (in->kind == CL_OP_PUT)
        fill_put(in, &part);
    else if (in->kind == CL_OP_DELETE)
        fill_delete(in, &part);
    return part;
}

static struct wire_txn_key key_of(const struct member *member)
{
    return (struct wire_txn_key){
        .bucket = member->bucket_id, .key = member->in.key, .epoch = member->epoch};
}

static struct buf *join_payloads(const struct group *group, const struct txn_body *body,
                                 const uint32_t *indexes)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < body->parts_count; i++)
        bytes += body->parts[i].payload_bytes;
    if (bytes == 0)
        return NULL;
    struct buf *joined = buf_new(bytes);
    joined->length = 0;
    for (uint32_t i = 0; i < body->parts_count; i++) {
        uint32_t length = body->parts[i].payload_bytes;
        if (length > 0)
            memcpy(joined->data + joined->length, group->members[indexes[i]].in.payload->data,
                   length);
        joined->length += length;
    }
    return joined;
}

static void build_body(struct op *step)
{
    const struct group *group = step->group;
    uint32_t indexes[BOUND_TRANSACTION_KEYS];
    uint32_t count = group_share(group, step->in.index, indexes);
    uint32_t others = is_decision(step) && group->has_participants ? group->count - count : 0;
    struct txn_body *body =
        mem_alloc(sizeof *body + count * sizeof *body->parts + others * sizeof *body->others);
    body->parts_count = count;
    for (uint32_t i = 0; i < count; i++)
        body->parts[i] = part_of(&group->members[indexes[i]]);
    body->others = (struct wire_txn_key *)&body->parts[count];
    body->others_count = 0;
    for (uint32_t i = 0; body->others_count < others; i++)
        if (group->members[i].leader != group->home)
            body->others[body->others_count++] = key_of(&group->members[i]);
    step->body = body;
    step->in.payload = join_payloads(group, body, indexes);
}

void txn_step_fill(struct cl_core *core, struct op *step, const struct cl_row *row,
                   struct wire_message *message)
{
    struct group *group = step->group;
    struct wire_txn *txn = &message->u.txn;
    if (step->body == NULL)
        build_body(step);
    message->type = WIRE_TXN;
    *txn = (struct wire_txn){
        .chain = step->chain,
        .epoch = row->epoch,
        .map_version = op_map_version(core, step),
        .step = step->in.txn_step,
        .id = group->id,
        .begun_ms = group_begun_ms(core, group),
        .takes_time = !PLANTED(R172_CLOCK_KEPT),
        .home = key_of(&group->members[group->home]),
        .commit_seq = group->commit_seq,
        .others = step->body->others,
        .others_count = step->body->others_count,
    };
    if (op_has_session(step)) {
        txn->session = step->lane->session;
        txn->session_owner = core->session_secret;
        txn->seq = step->seq;
        txn->seq_floor = session_floor(step);
    }
    if (is_decision(step)) {
        txn->token = group->token;
        txn->digest = group->digest;
    }
    if (txn->step != WIRE_TXN_ABORT && txn->step != WIRE_TXN_UNRESERVE) {
        txn->parts = step->body->parts;
        txn->parts_count = step->body->parts_count;
        message->payload = buf_ref(step->in.payload);
    }
}

static struct cl_result result_of(enum err outcome, const struct wire_updated *updated)
{
    struct cl_result result = {.err = outcome, .replicas_durable = updated->replicas_durable};
    if (outcome != ERR_OK) {
        result.current = wire_txn_found(updated->current);
    } else if (origin_compare(updated->current, WIRE_TXN_NO_VERSION) != 0) {
        result.version = updated->version;
        result.id = updated->current;
    }
    update_take_protection(&result);
    return result;
}

void txn_step_receive(struct cl_core *core, struct request *request,
                      const struct wire_updated *updated)
{
    struct op *step = request->op;
    const struct cl_result result = result_of(update_outcome(updated), updated);
    map_note_epoch(core, updated->chain, updated->epoch);
    member_of(step)->blamed_part = wire_txn_failed_part(updated->current);
    if (result.err == ERR_SESSION_EXPIRED) {
        retry_refused(core, request, result.err, (struct slice){0}, false);
        return;
    }
    if (result.err == ERR_OUTCOME_UNKNOWN) {
        op_note_reason(step, result.err, "chain %u was restarted from a stale replica",
                       step->chain);
    } else if (is_decision(step)) {
        step->group->is_decided = true;
        step->group->decision = result;
    }
    op_end(core, step, &result, NULL);
}
