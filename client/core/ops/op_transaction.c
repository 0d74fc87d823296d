#include "client/core/ops/op_transaction.h"

#include "base/planted.h"
#include "client/core/ops/op_update.h"
#include "client/core/outcome/finish.h"
#include "client/core/outcome/group_outcome.h"
#include "client/core/outcome/retry.h"
#include "client/core/routing/group_route.h"
#include "client/core/send/session.h"
#include "client/core/state/backoff.h"
#include "placement/placement.h"
#include "wire/transaction.h"

static void begin_attempt(struct cl_core *core, struct group *group)
{
    /* Ids break ties between equal ages (R82). With a smaller one, an attempt aborts what its
     * predecessor has left prepared, instead of waiting for a timer to do so. */
    if (group->rounds++ > 0)
        group->id.high--;
    else if (id128_is_none(group->id))
        group->id = group_new_id(core);
    group->phase = GROUP_NUMBERING;
    group->failure.err = ERR_OK;
    group->culprit = GROUP_NO_MEMBER;
    group->has_participants = false;
    group->is_decided = false;
}

/* Nothing of the attempt has been sent. */
static void drop_attempt(struct cl_core *core, struct group *group)
{
    for (uint32_t i = 0; i < group->count; i++)
        if (group->members[i].step != NULL)
            op_fail(core, group->members[i].step, ERR_CANCELLED);
    group->phase = GROUP_IDLE;
}

/* True if every chain's step has its number. They take them in the order of the chains: otherwise
 * two lanes could fill up with transactions that each wait for room in the other. */
static bool take_numbers(struct cl_core *core, struct group *group)
{
    const struct member *next = NULL;
    for (uint32_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        if (member->step != NULL && member->step->seq == 0)
            return false;
        if (member->leader == i && member->step == NULL &&
            (next == NULL || member->chain < next->chain))
            next = member;
    }
    if (next != NULL)
        group_start_message(core, group, next->leader,
                            next->leader == group->home ? WIRE_TXN_COMMIT : WIRE_TXN_PREPARE);
    return next == NULL;
}

/* R85: a participant has the home spend the COMMIT's number in the session of the PREPARE. */
static bool has_one_session(const struct group *group)
{
    uint64_t session = group->members[group->home].step->lane->session;
    for (uint32_t i = 0; i < group->count; i++)
        if (group->members[i].step != NULL && group->members[i].step->lane->session != session)
            return PLANTED(R85_SESSIONS_MIXED);
    return true;
}

/* A step gets into this state only while its head is connected (R173). */
static bool are_heads_reached(const struct group *group)
{
    for (uint32_t i = 0; i < group->count; i++)
        if (group->members[i].step != NULL && group->members[i].step->state != OP_WAIT_CHAINS)
            return false;
    return true;
}

static void leave_old_sessions(struct cl_core *core, const struct group *group)
{
    for (uint32_t i = 0; i < group->count; i++) {
        const struct op *step = group->members[i].step;
        if (step != NULL && step->lane->session != core->session)
            session_expired(core, step->lane);
    }
}

static void prepare(struct cl_core *core, struct group *group)
{
    group->phase = GROUP_PREPARING;
    group->commit_seq = group->members[group->home].step->seq;
    group->has_participants = group->steps_open > 1;
    for (uint32_t i = 0; i < group->count; i++) {
        struct member *member = &group->members[i];
        member->epoch = core->map.rows[member->chain].epoch;
        if (member->step != NULL && i != group->home)
            op_wake(core, member->step);
    }
}

static void advance_numbering(struct cl_core *core, struct group *group)
{
    if (group->chain_count != core->map.chain_count) {
        drop_attempt(core, group);
        return;
    }
    if (!take_numbers(core, group) || !are_heads_reached(group))
        return;
    if (has_one_session(group)) {
        prepare(core, group);
    } else {
        leave_old_sessions(core, group);
        drop_attempt(core, group);
    }
}

static void decide(struct cl_core *core, struct group *group)
{
    struct op *home = group->members[group->home].step;
    bool has_failed = group->failure.err != ERR_OK && !PLANTED(R85_COMMIT_WITHOUT_PREPARE);
    if (has_failed || group->op->in.only_asks)
        home->in.txn_step = WIRE_TXN_ABORT;
    group->phase = GROUP_DECIDING;
    op_wake(core, home);
}

static void end_committed(struct cl_core *core, struct op *op)
{
    struct group *group = op->group;
    struct cl_result result = group->decision;
    result.is_repetition = result.err == ERR_EXISTS;
    result.err = ERR_OK;
    result.current = (struct origin){0};
    group->results[group->home].result = result;
    for (uint32_t i = 0; i < group->count; i++) {
        struct cl_result *each = &group->results[i].result;
        const struct cl_submit *in = &group->members[i].in;
        if (in->kind == CL_OP_PUT && !result.is_repetition)
            update_describe_value(in, each);
    }
    op_end(core, op, &result, NULL);
}

/* The heads order conflicting transactions (R82), so the first retry needs no delay. */
static void try_again(struct cl_core *core, struct op *op)
{
    op->group->phase = GROUP_IDLE;
    if (op->group->failure.err == ERR_CANCELLED)
        op_note_reason(op, ERR_BUSY, "%u attempts were aborted", op->group->rounds);
    if (op->group->rounds == 1)
        op_wake(core, op);
    else
        backoff_begin(core, op, false);
}

static bool has_committed(const struct group *group)
{
    return group->is_decided &&
           (group->decision.err == ERR_OK ||
            (group->decision.err == ERR_EXISTS && !PLANTED(R86_REPETITION_FAILS)));
}

/* R86. Older clients send no digest, and older clusters store none: then the token alone counts. */
static bool is_token_reused(const struct group *group)
{
    uint64_t stored = wire_txn_digest(group->decision.current);
    return group->is_decided && group->decision.err == ERR_EXISTS && stored != 0 &&
           group->digest != 0 && stored != group->digest && !PLANTED(R86_DIGEST_IGNORED);
}

/* R192. A twin is another run under the same idempotency key. This attempt prepares in one chain
 * and waits for the twin in another. The twin wounds it, so the home spends its number. Then the
 * twin commits, which fails the PREPARE that has waited. The ABORT gets the outcome from before. */
static bool may_have_missed_twin(const struct group *group)
{
    return !id128_is_none(group->token) && group->has_participants && group->is_decided &&
           group->decision.err == ERR_CANCELLED && !PLANTED(R192_TWIN_MISSED);
}

/* Nobody else knows this ABORT's number. Unless the key is found, the attempt's failure stands. */
static void ask_home(struct cl_core *core, struct group *group)
{
    struct member *home = &group->members[group->home];
    /* A split moves only the steps that exist. */
    home->chain =
        pl_chain(home->bucket_id, home->in.key, core->map.chains_founded, core->map.chain_count);
    group->has_participants = false;
    group->is_decided = false;
    group_start_message(core, group, group->home, WIRE_TXN_ABORT);
}

static void conclude(struct cl_core *core, struct op *op)
{
    struct group *group = op->group;
    if (is_token_reused(group)) {
        group->culprit = GROUP_NO_MEMBER;
        op_note_reason(op, ERR_INVALID,
                       "a transaction with other operations or keys has used this idempotency key; "
                       "give each transaction its own");
        op->is_explained = true;
        op_fail(core, op, ERR_INVALID);
    } else if (has_committed(group)) {
        end_committed(core, op);
    } else if (group_is_in_doubt(group) && !PLANTED(R85_RETRIED_IN_DOUBT)) {
        op_fail(core, op, ERR_OUTCOME_UNKNOWN);
    } else if (op->in.only_asks && group->is_decided) {
        op_fail(core, op, ERR_OK);
    } else if (group_failure_is_transient(group->failure.err)) {
        try_again(core, op);
    } else if (group->failure.err == ERR_NO_BUCKET && ++op->checks <= CL_NO_BUCKET_CHECKS) {
        group_forget_buckets(core, group);
        try_again(core, op);
    } else if (may_have_missed_twin(group)) {
        ask_home(core, group);
    } else {
        op_end(core, op, &group->failure, NULL);
    }
}

void transaction_advance(struct cl_core *core, struct op *op)
{
    struct group *group = op->group;
    op_wait(op, OP_WAIT_CHAINS);
    if (group->phase == GROUP_IDLE && group_route(core, op))
        begin_attempt(core, group);
    if (group->phase == GROUP_NUMBERING)
        advance_numbering(core, group);
    if (group->phase == GROUP_PREPARING && group->steps_open == 1)
        decide(core, group);
    if (group->phase == GROUP_DECIDING && group->steps_open == 0)
        conclude(core, op);
}
