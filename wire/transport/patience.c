#include "wire/transport/patience.h"

/* How long ago it was, and never in the future. */
static uint64_t since(uint64_t *then_us, uint64_t now_us)
{
    if (*then_us > now_us)
        *then_us = now_us;
    return now_us - *then_us;
}

static enum patience_verdict judge_open(struct patience *patience, uint64_t now_us)
{
    uint64_t unheard_us = since(&patience->heard_us, now_us);
    uint64_t unsaid_us = since(&patience->spoke_us, now_us);
    if (patience->is_sending && unsaid_us >= PATIENCE_STUCK_US)
        return PATIENCE_STUCK;
    if (patience->peer_quiet_ms == 0)
        return PATIENCE_WAITS;
    /* Whoever promises more than we do is given as much time as we need ourselves. */
    uint64_t quiet_ms = patience->peer_quiet_ms < PATIENCE_QUIET_MS ? (uint64_t)PATIENCE_QUIET_MS
                                                                    : patience->peer_quiet_ms;
    if (patience->is_listening && unheard_us >= quiet_ms * PATIENCE_PROMISES * 1000)
        return PATIENCE_SILENT;
    bool must_speak = unsaid_us >= (patience->is_eager ? PATIENCE_LOOK_US / 2
                                                       : (uint64_t)PATIENCE_QUIET_MS * 1000);
    return must_speak && !patience->is_sending ? PATIENCE_SPEAKS : PATIENCE_WAITS;
}

enum patience_verdict patience_judge(struct patience *patience, uint64_t now_us)
{
    bool is_late = since(&patience->since_us, now_us) >= patience->limit_us;
    switch (patience->phase) {
    case PATIENCE_HELLO:
        return is_late ? PATIENCE_NO_HELLO : PATIENCE_WAITS;
    case PATIENCE_LINGER:
        return is_late ? PATIENCE_LINGERED : PATIENCE_WAITS;
    case PATIENCE_OPEN:
        break;
    }
    return judge_open(patience, now_us);
}

uint64_t patience_lost_us(uint64_t due_us, uint64_t now_us)
{
    uint64_t late_us = since(&due_us, now_us);
    return late_us > PATIENCE_LOOK_US ? late_us - PATIENCE_LOOK_US : 0;
}

enum attempts_verdict attempts_judge(struct attempts *attempts, uint64_t now_us,
                                     uint64_t *ret_next_us)
{
    if (attempts->failed == attempts->count)
        return ATTEMPTS_FAILED;
    uint64_t passed_us = since(&attempts->since_us, now_us);
    if (passed_us >= attempts->limit_us)
        return ATTEMPTS_LATE;
    uint64_t until_us = attempts->since_us + attempts->limit_us;
    *ret_next_us = until_us;
    if (attempts->started == attempts->count)
        return ATTEMPTS_WAIT;
    bool is_next_due = since(&attempts->started_us, now_us) >= PATIENCE_NEXT_US;
    if (attempts->started == attempts->failed || is_next_due)
        return ATTEMPTS_START;
    if (attempts->started_us + PATIENCE_NEXT_US < until_us)
        *ret_next_us = attempts->started_us + PATIENCE_NEXT_US;
    return ATTEMPTS_WAIT;
}
