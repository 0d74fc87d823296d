#include "chainnode/core/write/quota_again.h"

#include "chainnode/core/write/structs.h"

/* What was deleted before the update came is with the masters by then; and the longest wait. */
enum { TOLD_WITHIN_US = 15000, MOST_US = 300000 };

static void wait_free(struct cn_core *core, struct cn_quota_wait *wait)
{
    list_remove(&wait->node);
    CN_QUOTAS(core)->waits_count--;
    wire_message_release(&wait->message);
    mem_free(wait);
}

static bool is_over(struct cn_core *core, struct cn_quota_wait *wait)
{
    uint64_t waited_us = core->now_us - wait->since_us;
    if (wait->beat == 0 && waited_us >= TOLD_WITHIN_US) {
        wait->beat = core->beat + 1;
        core->is_beat_wanted = true;
    }
    return waited_us >= MOST_US || (wait->beat != 0 && CN_QUOTAS(core)->replied >= wait->beat);
}

void cn_quota_waits_tick(struct cn_core *core, cn_client_receiver *receive)
{
    LIST_FOREACH_SAFE (node, &CN_QUOTAS(core)->waits) {
        struct cn_quota_wait *wait = CONTAINER_OF(node, struct cn_quota_wait, node);
        if (!is_over(core, wait))
            continue;
        const struct cn_event event = {.kind = CN_EVENT_RECEIVE_CLIENT,
                                       .now_us = core->now_us,
                                       .conn = wait->conn,
                                       .message = &wait->message};
        CN_QUOTAS(core)->is_answer_due = true;
        receive(core, &event);
        CN_QUOTAS(core)->is_answer_due = false;
        wait_free(core, wait);
        if (core->is_dead)
            return;
    }
}

uint64_t cn_quota_waits_due_us(const struct cn_core *core)
{
    uint64_t due_us = UINT64_MAX;
    LIST_FOREACH (node, &CN_QUOTAS(core)->waits) {
        const struct cn_quota_wait *wait = CONTAINER_OF(node, struct cn_quota_wait, node);
        uint64_t at_us = wait->since_us + (wait->beat == 0 ? TOLD_WITHIN_US : MOST_US);
        if (at_us < due_us)
            due_us = at_us;
    }
    return due_us;
}

void cn_quota_waits_forget_conn(struct cn_core *core, uint64_t conn)
{
    LIST_FOREACH_SAFE (node, &CN_QUOTAS(core)->waits) {
        struct cn_quota_wait *wait = CONTAINER_OF(node, struct cn_quota_wait, node);
        if (wait->conn == conn)
            wait_free(core, wait);
    }
}

void cn_quota_waits_free(struct cn_core *core)
{
    LIST_FOREACH_SAFE (node, &CN_QUOTAS(core)->waits)
        wait_free(core, CONTAINER_OF(node, struct cn_quota_wait, node));
}
