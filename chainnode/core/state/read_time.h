/* How long resyncs and background jobs may read the store at a time (D269). They read on the event
 * loop, and a count of records does not bound that: on a hard disk, each may cost a seek. */
#ifndef CATENA_CHAINNODE_CORE_STATE_READ_TIME_H
#define CATENA_CHAINNODE_CORE_STATE_READ_TIME_H

#include "base/generic/u64.h"
#include "chainnode/core/types/cn_internal.h"

enum { CN_READ_US = 20000, CN_READ_REST_US_MAX = 1000000 };

/* Until when reads that begin now may go on; 0: without end. */
static inline uint64_t cn_read_until_us(const struct cn_core *core)
{
    return core->options.clock_us == NULL ? 0 : core->options.clock_us() + CN_READ_US;
}

/* Ask only after some progress, because the first read alone may take that long. */
static inline bool cn_read_is_late(const struct cn_core *core, uint64_t until_us)
{
    return until_us != 0 && core->options.clock_us() >= until_us;
}

/* How long the reads have taken so far; 0 without a clock. */
static inline uint64_t cn_read_took_us(const struct cn_core *core, uint64_t until_us)
{
    return until_us == 0 ? 0 : core->options.clock_us() - (until_us - CN_READ_US);
}

/* When a job that was late goes on: it leaves the clients as much time as it has taken. */
static inline uint64_t cn_read_resume_us(const struct cn_core *core, uint64_t until_us)
{
    uint64_t took_us = cn_read_took_us(core, until_us);
    return core->now_us + took_us + u64_min(took_us, CN_READ_REST_US_MAX);
}

#endif
