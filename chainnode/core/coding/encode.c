#include "chainnode/core/coding/encode.h"

#include "chainnode/core/chunks/release.h"
#include "chainnode/core/coding/run.h"
#include "chainnode/core/format/work.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/state/effects.h"

enum { PUT_TRIES = 8, PUT_WAIT_US_MAX = 4000000 };

bool cn_encode_begin(struct cn_core *core, struct cn_coding_task *task, uint32_t end)
{
    struct cn_chain *chain = task->chain;
    const struct wire_group *group =
        cn_group_pick(core, task->policy.k, task->policy.m, prng_next(&core->prng));
    if (group == NULL)
        return false;
    for (uint32_t slot = 0; slot < group->slots_count; slot++)
        cn_donor_connect(core, group->slots[slot].node);
    task->group_epoch = group->epoch;
    task->attempt = (struct cn_attempt){
        .upload = task->span.upload,
        .first = task->span.first,
        .end = end,
        .begun = {chain->epoch, chain->applied.lsn + 1},
        .group = group->id,
        .shape = {group->k, group->m},
        .bucket = task->queued.bucket,
        .bytes = (uint32_t)cn_span_bytes(&task->span, end),
        .owner = task->queued.owner,
    };
    cn_attempt_trace(core, chain, &task->attempt, "begins");
    cn_attempt_order(core, chain, CN_CODING_BEGUN, &task->attempt, &(struct cn_coding_value){0});
    size_t stub_bytes = WIRE_STUB_FIXED_BYTES + (sizeof(uint64_t) * group->slots_count);
    cn_run_begin(task, CN_TASK_CODING, buf_new(stub_bytes * (end - task->span.first)));
    return true;
}

/* NULL: its attempt has ended. */
static struct cn_task_stripe *find_stripe(const struct cn_core *core, uint64_t request,
                                          struct cn_coding_task **ret_task)
{
    LIST_FOREACH (link, &core->coder->tasks) {
        *ret_task = CONTAINER_OF(link, struct cn_coding_task, link);
        for (unsigned i = 0; i < CN_TASK_STRIPES_MAX; i++)
            if (request != 0 && (*ret_task)->stripes[i].request.number == request)
                return &(*ret_task)->stripes[i];
    }
    return NULL;
}

static void encoded(struct cn_core *core, const struct cn_work *work)
{
    struct cn_coding_task *task = NULL;
    struct cn_task_stripe *stripe = find_stripe(core, work->token, &task);
    core->coder->encodings--;
    if (stripe == NULL)
        return;
    if (work->err == ERR_CORRUPT)
        (void)cn_bad_add(core, task->chain, task->attempt.upload, stripe->index);
    if (work->err == ERR_INTERNAL)
        cn_alarm(core, task->chain, "DAMAGED",
                 "new fragments did not decode to their chunk, which stays replicated; check the "
                 "memory of this host");
    if (work->err != ERR_OK) {
        task->err = work->err == ERR_BUSY ? ERR_NOT_READY : work->err;
        return;
    }
    stripe->stub = work->stub;
    stripe->request.awaited = (1U << erasure_width(work->stub.shape)) - 1;
    for (unsigned i = 0; i < BOUND_FRAGMENTS; i++)
        stripe->fragments[i] = buf_ref(work->fragments[i]);
}

static void submit(struct cn_core *core, const struct cn_coding_task *task,
                   const struct cn_task_stripe *stripe)
{
    struct cn_work *work = cn_work_submit(core, CN_WORK_ENCODE, encoded);
    work->chain = task->chain->id;
    work->token = stripe->request.number;
    work->stub.stripe = cn_attempt_stripe(&task->attempt, stripe->index);
    work->stub.shape = task->attempt.shape;
    core->coder->encodings++;
}

void cn_encode_confirmed(struct cn_core *core, const struct wire_fragment_done *done)
{
    struct cn_coding_task *task = NULL;
    struct cn_task_stripe *stripe = find_stripe(core, done->request, &task);
    if (stripe == NULL || stripe->request.awaited == 0 || done->epoch != task->group_epoch ||
        !wire_stripe_equal(&done->stripe, &stripe->stub.stripe))
        return;
    if (done->err == ERR_NO_SPACE || done->err == ERR_WRONG_EPOCH)
        task->err = (enum err)done->err;
    if (done->err != ERR_OK)
        return;
    stripe->request.awaited &= ~(1U << done->slot);
    if (stripe->request.awaited != 0 && !PLANTED(R98_RELEASED_EARLY))
        return;
    uint8_t buffer[WIRE_STUB_BYTES_MAX];
    struct slice stub = wire_stub_encode(&stripe->stub, buffer);
    size_t offset = stub.length * (stripe->index - task->attempt.first);
    INVARIANT(offset + stub.length <= task->stubs->length);
    memcpy(task->stubs->data + offset, stub.data, stub.length);
    struct cn_coder *coder = core->coder;
    coder->put_latency_us = ((7 * coder->put_latency_us) + core->now_us - stripe->begun_us) / 8;
    cn_run_stripe_done(core, task, stripe);
}

/* False: a holder has not answered in time. */
static bool send_fragments(struct cn_core *core, const struct wire_group *group,
                           struct cn_task_stripe *stripe)
{
    if (stripe->request.awaited == 0)
        return true;
    /* If the holders' disks are saturated, all answers are slow, and copies would only add load. */
    uint64_t least_us = 2 * core->coder->put_latency_us;
    enum err err = cn_holder_request_poll(core, group, &stripe->request, PUT_TRIES,
                                          least_us < PUT_WAIT_US_MAX ? least_us : PUT_WAIT_US_MAX);
    for (uint32_t slot = 0; err == ERR_OK && slot < group->slots_count; slot++)
        if ((stripe->request.awaited & 1U << slot) != 0)
            cn_send_fragment(core, stripe->request.number, group, (uint8_t)slot, &stripe->stub,
                             stripe->fragments);
    return err != ERR_TIMEOUT;
}

/* An upload that is not released here is released after the BEGUN record, which is settled. So no
 * replica has purged it (R99). */
static enum err complete(struct cn_core *core, struct cn_coding_task *task)
{
    struct cn_chain *chain = task->chain;
    const struct cn_chunk_name first = {chain->id, task->attempt.upload, task->attempt.first};
    struct wire_stub stub;
    if (cn_may_be_released(core, chain->id, first.upload) ||
        cn_chunk_form_of(&core->kv, first, &stub) == CN_CHUNK_ABSENT)
        return ERR_UPLOAD_GONE;
    const struct cn_coding_value value = {.key = task->value.key, .items = buf_slice(task->stubs)};
    cn_attempt_trace(core, chain, &task->attempt, "is coded");
    cn_attempt_order(core, chain, CN_CODING_CODED, &task->attempt, &value);
    cn_attempt_order(core, chain, CN_CODING_BEGUN, &task->attempt, NULL);
    return ERR_OK;
}

enum err cn_encode_step(struct cn_core *core, struct cn_coding_task *task)
{
    const struct wire_group *group = cn_group(core, task->attempt.group);
    if (group == NULL || group->epoch != task->group_epoch || !cn_group_is_writable(core, group))
        return ERR_WRONG_EPOCH;
    if (task->err != ERR_OK)
        return task->err;
    for (unsigned i = 0; i < CN_TASK_STRIPES_MAX; i++)
        if (!send_fragments(core, group, &task->stripes[i]))
            return ERR_TIMEOUT;
    const struct cn_task_stripe *stripe;
    while ((stripe = cn_run_next_stripe(core, task)) != NULL)
        submit(core, task, stripe);
    return task->left == 0 && cn_coder_may_order(core, task->chain) ? complete(core, task)
                                                                    : ERR_BUSY;
}
