/* Repair of corrupt chunks in place (R59).
 *
 * A chunk never changes, its name is never used for other bytes, and it carries its writer's
 * checksum. So an intact copy is right wherever it lies, and fetching it needs no epoch and no
 * lease. A serving replica works through its list (bad_chunks.h):
 *
 *     QUEUED --reads intact, or was deleted--> off the list
 *        | --has no record--> ABSENT --a verification confirms it--> QUEUED
 *        v
 *     FETCHING --a node has it--> stored, off the list
 *        | no running node has it
 *        v
 *      LOST --the map has changed, or a pause is over--> QUEUED */
#ifndef CATENA_CHAINNODE_CORE_CHUNK_REPAIR_H
#define CATENA_CHAINNODE_CORE_CHUNK_REPAIR_H

#include "chainnode/core/types/cn_internal.h"

/* CN_EVENT_CHUNK_CORRUPT */
void cn_recv_chunk_corrupt(struct cn_core *core, const struct cn_event *event);
void cn_recv_chunk_fetch(struct cn_core *core, const struct cn_event *event);
void cn_recv_chunk_fetched(struct cn_core *core, const struct cn_event *event);

void cn_chunk_repair_tick(struct cn_core *core);
uint64_t cn_chunk_repair_due_us(const struct cn_core *core);
/* Whether a fetched chunk, or a change of the list, waits for a batch. */
bool cn_chunk_repair_has_writes(const struct cn_core *core);
void cn_chunk_repair_write(struct cn_core *core, struct cn_job_batch *out);

#endif
