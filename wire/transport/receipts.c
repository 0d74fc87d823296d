#include "wire/transport/receipts.h"

bool receipts_are_due(struct receipts *receipts, uint64_t received_bytes, uint64_t now_us)
{
    if (received_bytes < receipts->told_bytes + RECEIPTS_EVERY_BYTES ||
        now_us < receipts->told_us + RECEIPTS_EVERY_US)
        return false;
    receipts->told_bytes = received_bytes;
    receipts->told_us = now_us;
    return true;
}

void receipts_note_read(struct receipts *receipts, bool is_inside_frame, uint64_t now_us)
{
    if (receipts->streak_us == 0)
        receipts->streak_us = now_us;
    if (now_us >= receipts->streak_us + RECEIPTS_BEHIND_US)
        receipts->backlog_us = now_us;
    if (!is_inside_frame)
        receipts->streak_us = 0;
}

bool receipts_take(struct receipts *receipts, uint64_t confirmed_bytes, uint64_t queued_bytes,
                   uint64_t now_us)
{
    if (confirmed_bytes <= receipts->confirmed_bytes)
        return false;
    receipts->confirmed_bytes = confirmed_bytes;
    if (confirmed_bytes >= receipts->sample_bytes) {
        receipts->sample_bytes = queued_bytes;
        receipts->sample_us = now_us;
        return false;
    }
    if (now_us < receipts->sample_us + RECEIPTS_BEHIND_US)
        return false;
    receipts->behind_us = now_us;
    return true;
}
