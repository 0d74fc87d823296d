/* The background jobs of a node, in one table (jobs.c).
 *
 * A background job is work that no request waits for and that is done in small steps: counting,
 * repairing, splitting, deleting. The table says for each job when it runs, what it adds to a
 * batch, whether it pauses a chain, and how it shows progress. The step, the batch, the deadline
 * and the heartbeat ask the table and name no job. A resync is driven by its chain's messages, and
 * only its progress is reported here; the scrub belongs to the driver. */
#ifndef CATENA_CHAINNODE_CORE_JOBS_H
#define CATENA_CHAINNODE_CORE_JOBS_H

#include "chainnode/core/reports/structs.h"

/* Where in a batch a job writes: before or after the entries that the chains apply in it. */
enum cn_batch_part { CN_BEFORE_CHAINS, CN_AFTER_CHAINS };

void cn_jobs_tick(struct cn_core *core);
/* Call it on each FLUSH, before the batch is built. */
void cn_jobs_step(struct cn_core *core);
/* When a job has work next. While no batch can be started, jobs that only write do not count. */
uint64_t cn_jobs_due_us(const struct cn_core *core);
bool cn_jobs_have_writes(const struct cn_core *core);
/* Notes that the batch of `store` has writes of the chain. `sync_number` is the range of a resync
 * that is among them, or 0. */
void cn_store_add_chain(struct cn_store *store, struct cn_chain *chain, uint64_t sync_number);
/* Adds what is due to `batch`, and notes in `store` the chains it concerns and a needed sync. */
void cn_jobs_write(struct cn_core *core, enum cn_batch_part part, struct cn_store *store,
                   struct kv_batch *batch);
/* Whether a job needs the chain's records to stay as they are: the chain then applies no entry. */
bool cn_jobs_pause(const struct cn_core *core, const struct cn_chain *chain);
/* Fills `jobs` of the heartbeat with the position of each running job, so that the leading master
 * can tell a slow job from a stuck one (D59). The memory lasts until the next step. */
void cn_jobs_report(struct cn_core *core, struct wire_heartbeat *beat);

#endif
