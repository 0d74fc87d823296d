/* Checks one part of a transaction as the plain request would be checked, and orders nothing (R77).
 */
#ifndef CATENA_CHAINNODE_CORE_TRANSACTION_CHECK_PART_H
#define CATENA_CHAINNODE_CORE_TRANSACTION_CHECK_PART_H

#include "chainnode/core/objects/structs.h"

/* `request` is the admission of the whole TXN, and `payload` this part's share. If the part passes,
 * it is appended to the parts of `record`. If it fails, `request` gets the outcome to be ordered.
 * False: the request was refused, or it waits for news of a quota. */
bool cn_txn_check_part(struct cn_core *core, struct cn_admission *request,
                       const struct wire_txn_part *part, struct buf *payload,
                       struct cn_txn_record *record);

#endif
