#include "chainnode/core/coding/run.h"

#include "chainnode/core/fragment/fetch.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/state/link.h"

enum {
    CLIENTS_ACTIVE_US = 200000, /* after a request, the node counts as serving clients this long */
    PAUSE_FACTOR = 5, /* it then pauses this many times as long as a full chunk has taken */
    PAUSE_US_MAX = 500000,
    SLOW_STRIPE_US = 100000,
    LOADED_PAUSE_US_MAX = 5000000, /* while links are full (R118) */
    BURST_US = 100000,             /* with a set rate, this much unused time can be made up for */
};

static bool yields_to_clients(const struct cn_core *core)
{
    return core->groups.coding_rate == 0 &&
           (core->now_us < core->client_us + CLIENTS_ACTIVE_US || cn_links_are_contended(core));
}

/* Clients of a slow link pause for longer than CLIENTS_ACTIVE_US, and one full window of stripes
 * would then block that link for many seconds. */
static bool sends_one_stripe(const struct cn_core *core)
{
    const struct cn_coder *coder = core->coder;
    bool is_known_fast = coder->put_latency_us != 0 && coder->put_latency_us < SLOW_STRIPE_US;
    return yields_to_clients(core) ||
           (core->groups.coding_rate == 0 && cn_has_had_clients(core) && !is_known_fast);
}

static uint64_t stripe_bytes(const struct cn_coding_task *task)
{
    return task->attempt.bytes / (task->attempt.end - task->attempt.first);
}

static bool take_allowance(struct cn_core *core, uint64_t bytes)
{
    struct cn_coder *coder = core->coder;
    if (coder->rate != core->groups.coding_rate) {
        coder->rate = core->groups.coding_rate;
        coder->resume_us = 0;
    }
    if (core->now_us < coder->resume_us) {
        cn_coder_wake(core, coder->resume_us);
        return false;
    }
    if (coder->encodings >= CN_CODING_TASKS_MAX * CN_TASK_STRIPES_MAX ||
        (sends_one_stripe(core) && coder->flying_bytes >= BOUND_CHUNK_BYTES / 2))
        return false;
    if (coder->resume_us + BURST_US < core->now_us)
        coder->resume_us = core->now_us - BURST_US;
    if (coder->rate != 0)
        coder->resume_us += bytes * 1000000 / coder->rate;
    coder->flying_bytes += bytes;
    return true;
}

void cn_run_begin(struct cn_coding_task *task, enum cn_task_phase phase, struct buf *stubs)
{
    task->phase = phase;
    task->stubs = stubs;
    task->next = task->attempt.first;
    task->left = task->attempt.end - task->attempt.first;
    task->err = ERR_OK;
    task->wait_lsn = task->chain->applied.lsn;
}

struct cn_task_stripe *cn_run_next_stripe(struct cn_core *core, struct cn_coding_task *task)
{
    struct cn_task_stripe *stripe = task->stripes;
    while (stripe < task->stripes + CN_TASK_STRIPES_MAX && stripe->request.number != 0)
        stripe++;
    if (stripe == task->stripes + CN_TASK_STRIPES_MAX || task->next == task->attempt.end ||
        !take_allowance(core, stripe_bytes(task)))
        return NULL;
    stripe->request.number = cn_request_new(core);
    stripe->index = task->next++;
    stripe->begun_us = core->now_us;
    return stripe;
}

static void release_stripe(struct cn_core *core, const struct cn_coding_task *task,
                           struct cn_task_stripe *stripe)
{
    for (unsigned i = 0; i < BOUND_FRAGMENTS; i++)
        buf_unref(stripe->fragments[i]);
    cn_stripe_fetch_free(stripe->fetch);
    *stripe = (struct cn_task_stripe){0};
    core->coder->flying_bytes -= stripe_bytes(task);
}

void cn_run_stripe_done(struct cn_core *core, struct cn_coding_task *task,
                        struct cn_task_stripe *stripe)
{
    struct cn_coder *coder = core->coder;
    if (yields_to_clients(core)) {
        uint64_t pause_us = PAUSE_FACTOR * (core->now_us - stripe->begun_us) * coder->flying_bytes /
                            BOUND_CHUNK_BYTES;
        uint64_t most_us = cn_is_loaded(core) ? LOADED_PAUSE_US_MAX : PAUSE_US_MAX;
        uint64_t resume_us = core->now_us + (pause_us < most_us ? pause_us : most_us);
        coder->resume_us = resume_us > coder->resume_us ? resume_us : coder->resume_us;
    }
    release_stripe(core, task, stripe);
    task->left--;
    coder->position++;
    cn_coder_wake(core, core->now_us); /* another task may have waited for the throttle */
}

void cn_run_end(struct cn_core *core, struct cn_coding_task *task)
{
    for (unsigned i = 0; i < CN_TASK_STRIPES_MAX; i++)
        if (task->stripes[i].request.number != 0)
            release_stripe(core, task, &task->stripes[i]);
    buf_unref(task->stubs);
    task->stubs = NULL;
    task->phase = CN_TASK_PLANNING;
    task->wait_lsn = task->chain->applied.lsn;
}
