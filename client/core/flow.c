#include "client/core/flow.h"

void flow_init(struct flow *flow, uint64_t most_bytes)
{
    *flow = (struct flow){
        .most_bytes = most_bytes,
        .usual_us = FLOW_USUAL_US,
        .window_bytes = most_bytes < FLOW_FIRST_BYTES ? most_bytes : FLOW_FIRST_BYTES,
        .shortest_us = UINT64_MAX,
        .next_shortest_us = UINT64_MAX,
    };
}

bool flow_has_room(const struct flow *flow, uint64_t used, uint64_t bytes)
{
    return used <= (flow->is_overloaded ? 0 : bytes) || used + bytes <= flow->window_bytes;
}

static void learn(struct flow *flow, uint64_t now_us, uint64_t took_us)
{
    if (took_us < flow->shortest_us)
        flow->shortest_us = took_us;
    if (took_us < flow->next_shortest_us)
        flow->next_shortest_us = took_us;
    if (now_us - flow->next_since_us < FLOW_MEMORY_US)
        return;
    flow->shortest_us = flow->next_shortest_us;
    flow->next_shortest_us = UINT64_MAX;
    flow->next_since_us = now_us;
}

static void resize(struct flow *flow, uint64_t bytes)
{
    if (bytes < FLOW_LEAST_BYTES)
        bytes = FLOW_LEAST_BYTES;
    flow->window_bytes = bytes < flow->most_bytes ? bytes : flow->most_bytes;
}

static void shrink(struct flow *flow, uint64_t now_us, uint64_t sent_us, uint64_t by_bytes)
{
    if (sent_us < flow->shrunk_us)
        return; /* it left before the window shrank: that is not too large yet */
    resize(flow, flow->window_bytes - by_bytes);
    flow->shrunk_us = now_us;
}

void flow_answered(struct flow *flow, uint64_t now_us, uint64_t sent_us, uint64_t bytes,
                   bool is_full)
{
    uint64_t took_us = now_us - sent_us;
    learn(flow, now_us, took_us);
    flow->is_overloaded = took_us > FLOW_LONGEST_US;
    if (flow->is_overloaded)
        shrink(flow, now_us, sent_us, flow->window_bytes / 2);
    else if (took_us > flow->usual_us && took_us > 2 * flow->shortest_us)
        shrink(flow, now_us, sent_us, flow->window_bytes / 4);
    else if (is_full) /* another step when a whole window was answered in time */
        resize(flow, flow->window_bytes + bytes * FLOW_STEP_BYTES / flow->window_bytes);
}

void flow_refused(struct flow *flow, uint64_t now_us, uint64_t sent_us)
{
    shrink(flow, now_us, sent_us, flow->window_bytes / 2);
}
