/* Quotas for a transaction as a whole (R171). Before a COMMIT runs, its home asks the participants
 * what their prepared parts add. Nothing of this is stored: a repeated COMMIT asks again. */
#ifndef CATENA_CHAINNODE_CORE_TRANSACTION_WEIGH_H
#define CATENA_CHAINNODE_CORE_TRANSACTION_WEIGH_H

#include "chainnode/core/objects/structs.h"

/* ---- at the home ---- */

/* NULL: the request needs no answers. Otherwise the caller frees the result with mem_free(). */
struct cn_weighing *cn_weighing_new(const struct cn_core *core, const struct wire_txn *txn);
/* True if the COMMIT may run. Otherwise the participants are asked, or asked again. */
bool cn_weighing_advance(struct cn_core *core, const struct cn_chain *home,
                         const struct wire_txn *txn, struct cn_weighing *weighing);
void cn_weighing_take(struct cn_weighing *weighing, const struct wire_resolve *answer);
/* Whether a participant of the running COMMIT has answered that it is not prepared. */
bool cn_weigh_is_unprepared(const struct cn_core *core);
/* As cn_quota_admits(), for the record's parts and all others of the running COMMIT. */
bool cn_weigh_admits(struct cn_core *core, const struct cn_chain *home,
                     const struct cn_admission *admission, const struct cn_txn_record *record);

/* ---- at a participant ---- */

/* `prepared`: the transaction of that name, or NULL. */
void cn_weigh_answer(struct cn_core *core, const struct cn_chain *chain,
                     const struct cn_txn_name *name, const struct cn_txn *prepared, uint32_t home);

#endif
