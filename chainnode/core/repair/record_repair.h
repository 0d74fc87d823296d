/* Repair of lost records on a replica that no verified replica can replace (R60), and of the open
 * losses of a chain (R144).
 *
 * In one round the replica asks every running node for its records in some ranges, and takes those
 * that are known to be current (record_offers.h). What only this replica lacks, it stores by
 * itself. What the chain has lost, its head restores by entries (write/lost_ranges.h).
 *
 * A corrupt block of a table cannot be overwritten. The replica reports that it is *restorable*,
 * the driver rewrites the store without that block, and the repair runs after the restart. A node
 * repairs one chain at a time. */
#ifndef CATENA_CHAINNODE_CORE_RECORD_REPAIR_H
#define CATENA_CHAINNODE_CORE_RECORD_REPAIR_H

#include "chainnode/core/repair/record_offers.h"

void cn_recv_records_fetched(struct cn_core *core, const struct cn_event *event);

void cn_record_repair_tick(struct cn_core *core);
uint64_t cn_record_repair_due_us(const struct cn_core *core);
/* R60. Called before the last replica applies an inherited entry. True: the entry needs a corrupt
 * block, which may become readable or be dropped. The chain is paused, and asks again later. */
bool cn_must_wait_for_block(struct cn_core *core, struct cn_chain *chain,
                            const struct cn_update *update);
/* Whether records wait to be stored in this chain. It applies no entry meanwhile. */
bool cn_record_repair_holds(const struct cn_core *core, const struct cn_chain *chain);
bool cn_record_repair_has_writes(const struct cn_core *core);
void cn_record_repair_write(struct cn_core *core, struct cn_job_batch *out);
void cn_record_repair_free(struct cn_core *core);

/* The records that a round has found for an open loss of this chain, or NULL; *ret_loss is the
 * index of that loss. The caller takes them from the end, and frees the repair after the last. */
struct cn_offers *cn_record_repair_fill(const struct cn_core *core, const struct cn_chain *chain,
                                        uint32_t *ret_loss);
/* Whether this replica is the head, and `chain->losses` shows every entry that was ordered. */
bool cn_losses_are_settled(const struct cn_chain *chain);

#endif
