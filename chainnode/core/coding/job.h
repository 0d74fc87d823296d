/* The background job that codes chunks (jobs.h). It does not exist until coding is used. */
#ifndef CATENA_CHAINNODE_CORE_CODING_JOB_H
#define CATENA_CHAINNODE_CORE_CODING_JOB_H

#include "chainnode/core/coding/structs.h"

static inline uint64_t cn_coding_due_us(const struct cn_core *core)
{
    return CN_CODING(core)->due_us;
}

void cn_coding_work(struct cn_core *core);

static inline void cn_coding_step(struct cn_core *core)
{
    if (core->coder != NULL)
        cn_coding_work(core);
}

/* A cluster map has been installed. */
void cn_coding_follow_map(struct cn_core *core);
void cn_recv_fragment_done(struct cn_core *core, const struct wire_fragment_done *done);
/* Drops the work on the chain. The next head finds what is left in the records. */
void cn_coding_end_epoch(struct cn_core *core, struct cn_chain *chain);
/* After all chains have been freed. */
void cn_coding_free(struct cn_core *core);

#endif
