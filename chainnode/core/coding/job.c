#include "chainnode/core/coding/job.h"

#include "chainnode/core/coding/cleanup.h"
#include "chainnode/core/coding/encode.h"
#include "chainnode/core/coding/pass.h"
#include "chainnode/core/coding/stripe_check.h"
#include "chainnode/core/coding/task.h"
#include "chainnode/core/repair/lost_stripes.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/state/state.h"

enum { PAUSE_US = 10000 }; /* after a step that has used up its time */

static uint64_t newest_policy(const struct cn_core *core)
{
    uint64_t version = 0;
    size_t cursor = 0;
    const struct cn_bucket *bucket;
    while ((bucket = map_next(&core->buckets, &cursor, NULL)) != NULL)
        version = bucket->coding.version > version ? bucket->coding.version : version;
    return version;
}

void cn_coding_follow_map(struct cn_core *core)
{
    struct cn_coding *coding = CN_CODING(core);
    bool lacks_coder = core->coder == NULL && !list_is_empty(&core->held_purges);
    if (coding->changes == core->groups.changes && !lacks_coder)
        return;
    coding->changes = core->groups.changes;
    uint64_t version = newest_policy(core);
    if (core->coder == NULL) {
        if (version == 0 && core->groups.by_id.count == 0 && !core->groups.has_seen_coding &&
            list_is_empty(&core->held_purges))
            return;
        core->coder = mem_calloc(1, sizeof *core->coder);
        list_init(&core->coder->heads);
        list_init(&core->coder->tasks);
    }
    core->coder->policy_version = version;
    core->coder->round_us = core->now_us;
    LIST_FOREACH (link, &core->coder->heads) { /* what has failed may work now */
        struct cn_coding_head *head = CONTAINER_OF(link, struct cn_coding_head, link);
        head->queue.again_us = head->cleanup.again_us = head->figures.stale_us = 0;
    }
}

static void add_new_heads(struct cn_core *core)
{
    LIST_FOREACH (link, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(link, struct cn_chain, active);
        if (chain->coding.head != NULL || !cn_is_head(chain))
            continue;
        chain->coding.head = mem_calloc(1, sizeof *chain->coding.head);
        chain->coding.head->chain = chain;
        list_append(&core->coder->heads, &chain->coding.head->link);
    }
}

void cn_coding_end_epoch(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_coding_head *head = chain->coding.head;
    if (head != NULL) {
        cn_task_free(core, head->task);
        cn_queue_turns_reset(&head->turns);
        cn_deletions_cancel(core, head);
        list_remove(&head->link);
        mem_free(head->figures.counts);
        mem_free(head);
    }
    chain->coding = (struct cn_chain_coding){.has_unqueued = chain->coding.has_unqueued};
}

/* A chain that has done something goes to the end of the line. True: its reads were late. */
static bool take_turns(struct cn_core *core, uint64_t until_us)
{
    struct cn_coder *coder = core->coder;
    const struct list_node *last = list_last(&coder->heads);
    LIST_FOREACH_SAFE (link, &coder->heads) {
        struct cn_coding_head *head = CONTAINER_OF(link, struct cn_coding_head, link);
        unsigned work = coder->work;
        cn_task_find(core, head);
        cn_cleanup_records(core, head);
        cn_pass_step(core, head);
        if (coder->work != work) {
            list_remove(link);
            list_append(&coder->heads, link);
            if (cn_read_is_late(core, until_us))
                return true;
        }
        if (link == last)
            break;
    }
    return false;
}

static void run_round(struct cn_core *core)
{
    struct cn_coder *coder = core->coder;
    add_new_heads(core);
    coder->work = 0;
    uint64_t until_us = cn_read_until_us(core);
    bool is_late = cn_cleanup_purges(core, until_us);
    bool has_more = coder->work >= CN_CODING_ROUND_WORK;
    coder->work = 0;
    is_late = take_turns(core, until_us) || is_late;
    has_more = has_more || coder->work >= CN_CODING_ROUND_WORK ||
               coder->deletions_count == CN_DELETIONS_MAX;
    coder->round_us = is_late ? cn_read_resume_us(core, until_us)
                              : core->now_us + (has_more ? PAUSE_US : core->options.idle_us);
}

void cn_coding_work(struct cn_core *core)
{
    struct cn_coder *coder = core->coder;
    CN_CODING(core)->due_us = UINT64_MAX;
    coder->work = 0;
    LIST_FOREACH_SAFE (link, &coder->tasks)
        cn_task_step(core, CONTAINER_OF(link, struct cn_coding_task, link));
    if (coder->work >= CN_CODING_ROUND_WORK)
        cn_coder_wake(core, core->now_us + PAUSE_US);
    if (coder->round_us <= core->now_us)
        run_round(core);
    cn_deletions_step(core);
    cn_stripe_check_step(core);
    cn_coder_wake(core, coder->round_us);
}

void cn_recv_fragment_done(struct cn_core *core, const struct wire_fragment_done *done)
{
    if (core->coder == NULL || done->slot >= BOUND_FRAGMENTS)
        core->dropped++;
    else if (done->is_deletion)
        cn_deletion_confirmed(core, done);
    else if (done->request == core->coder->check.request.number)
        cn_stripe_check_receive(core, done);
    else
        cn_encode_confirmed(core, done);
}

void cn_coding_free(struct cn_core *core)
{
    cn_lost_stripes_free(core);
    mem_free(core->coder);
}
