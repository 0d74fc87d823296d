/* Repair of lost records on a replica that no verified replica can replace (R60).
 *
 * The replica asks every node for its records in the gaps, and takes them only if they restore its
 * content sum (record_match.h). Records that are merely absent are then stored in place. A corrupt
 * block of a table cannot be overwritten: the replica reports that it is *restorable*, the driver
 * rewrites the store without that block, and the repair runs again after the restart. So nothing is
 * dropped before its replacement is known to exist. A node repairs one chain at a time. */
#ifndef CATENA_CHAINNODE_CORE_RECORD_REPAIR_H
#define CATENA_CHAINNODE_CORE_RECORD_REPAIR_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_records_fetched(struct cn_core *core, const struct cn_event *event);

void cn_record_repair_tick(struct cn_core *core);
uint64_t cn_record_repair_due_us(const struct cn_core *core);
/* Whether records wait to be stored in this chain. It applies no entry meanwhile. */
bool cn_record_repair_holds(const struct cn_core *core, const struct cn_chain *chain);
bool cn_record_repair_has_writes(const struct cn_core *core);
void cn_record_repair_write(struct cn_core *core, struct cn_job_batch *out);
void cn_record_repair_free(struct cn_core *core);

#endif
