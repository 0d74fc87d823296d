#include "tools/gateway/http/pace.h"

void gw_pace_begin(struct gw_pace *pace, uint64_t now_us)
{
    *pace = (struct gw_pace){.begun_us = now_us};
}

void gw_pace_leave(struct gw_pace *pace, uint64_t now_us)
{
    pace->left_us = now_us;
}

void gw_pace_return(struct gw_pace *pace, uint64_t now_us)
{
    if (pace->left_us != 0)
        pace->ours_us += now_us - pace->left_us;
    pace->left_us = 0;
}

bool gw_pace_is_trickle(const struct gw_pace *pace, uint64_t now_us, uint64_t bytes)
{
    uint64_t own_us = now_us - pace->begun_us - pace->ours_us;
    return own_us > GW_PACE_GRACE_US && bytes < own_us / 1000000 * GW_PACE_BYTES_PER_SECOND;
}

/* The steps of a receiver's window vary. With Linux's default buffer, a reader at the minimum rate
 * pauses for 56 s and then for 128 s, which is longer than the default idle timeout. */
uint64_t gw_pace_idle_us(uint32_t idle_seconds, uint32_t pause_seconds)
{
    uint64_t more = 2 * (uint64_t)pause_seconds;
    return (idle_seconds + (more < idle_seconds ? more : idle_seconds)) * 1000000;
}

/* A receiver opens its TCP window in steps, so a steady reader shows as pauses and bursts. A burst
 * pays for the next pause, but only for one like the last: a fast client that stops has no credit.
 */
void gw_stall_sample(struct gw_stall *stall, uint64_t now_us, uint64_t bytes)
{
    uint64_t paid = bytes / GW_STALL_BYTES_PER_SECOND;
    if (paid > 0) {
        uint64_t usual = 2 * (uint64_t)stall->quiet;
        uint32_t earned = (uint32_t)(paid < usual ? paid : usual);
        uint32_t left = stall->excused > 0 ? stall->excused - 1 : 0;
        stall->since_us = 0;
        stall->excused = earned > left ? earned : left;
    } else if (stall->excused > 0) {
        stall->excused--;
    } else if (stall->since_us == 0) {
        stall->since_us = now_us;
    }
    stall->quiet = bytes == 0 ? stall->quiet + 1 : 0;
}
