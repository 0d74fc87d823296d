/* Reads that wait for inherited updates (R15), and their end (R16). */
#ifndef CATENA_CHAINNODE_CORE_READ_WAIT_H
#define CATENA_CHAINNODE_CORE_READ_WAIT_H

#include "chainnode/core/replica/structs.h"

/* OK if this node may answer any strong read of the chain at that epoch now (R14): the tail. */
enum err cn_read_authority(const struct cn_core *core, const struct cn_chain *chain,
                           uint64_t epoch);
/* The same for a read of one key. A member that is not the tail may only if the key is clean (R17).
 */
enum err cn_get_authority(const struct cn_core *core, const struct cn_chain *chain, uint64_t epoch);
/* REFUSED, with the row if the client has an older or a newer one. */
void cn_read_refuse(struct cn_core *core, uint64_t conn, uint64_t request, enum err err,
                    const struct cn_chain *chain);
/* Answered or refused: it waits no longer. */
void cn_read_unpark(struct cn_core *core, struct cn_read *read);
void cn_reads_refuse(struct cn_core *core, struct cn_chain *chain, enum err err);
void cn_reads_forget_conn(struct cn_core *core, uint64_t conn);

#endif
