#include "wire/transport/flow.h"

bool flow_received(struct flow *flow, uint64_t received_bytes, uint64_t now_us)
{
    if (received_bytes < flow->told_bytes + FLOW_RECEIPT_BYTES ||
        now_us < flow->told_us + FLOW_RECEIPT_US)
        return false;
    flow->told_bytes = received_bytes;
    flow->told_us = now_us;
    return true;
}

void flow_read(struct flow *flow, bool is_inside_frame, uint64_t now_us)
{
    if (flow->streak_us == 0)
        flow->streak_us = now_us;
    if (now_us >= flow->streak_us + FLOW_BEHIND_US)
        flow->backlog_us = now_us;
    if (!is_inside_frame)
        flow->streak_us = 0;
}

bool flow_confirmed(struct flow *flow, uint64_t confirmed_bytes, uint64_t queued_bytes,
                    uint64_t now_us)
{
    if (confirmed_bytes <= flow->confirmed_bytes)
        return false;
    flow->confirmed_bytes = confirmed_bytes;
    if (confirmed_bytes >= flow->sample_bytes) {
        flow->sample_bytes = queued_bytes;
        flow->sample_us = now_us;
        return false;
    }
    if (now_us < flow->sample_us + FLOW_BEHIND_US)
        return false;
    flow->behind_us = now_us;
    return true;
}
