/* The value of a transaction record (spaces.h). */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_TXN_RECORD_H
#define CATENA_CHAINNODE_CORE_FORMAT_TXN_RECORD_H

#include "chainnode/core/types/txn.h"

struct buf *cn_txn_record_encode(const struct cn_txn_record *record);
/* The slices of the result point into `value`; release its arrays. False: it is malformed. */
bool cn_txn_record_decode(struct slice key, struct slice value, struct cn_txn_record *ret_record);
void cn_txn_record_release(struct cn_txn_record *record);

#endif
