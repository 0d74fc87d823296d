/* What a snapshot shows of one key (R90). Everything comes from the store: the entries before the
 * cut are settled, and a later one moves a record to the kept ones in a single batch. */
#ifndef CATENA_CHAINNODE_CORE_READ_SNAPSHOT_READ_H
#define CATENA_CHAINNODE_CORE_READ_SNAPSHOT_READ_H

#include "chainnode/core/chunks/structs.h"

/* Errors are for the client, and cn_snapshot_error_text explains them. */
enum err cn_snapshot_find(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                          uint64_t snapshot, uint64_t map_version, struct origin *ret_cut);
/* NULL: the error's usual text will do. */
const char *cn_snapshot_error_text(enum err err);

/* The object or version that `get` asks for, and the key of its record. If the value is wanted and
 * corrupt, the state lacks it. Errors are those of the store, or ERR_NOT_FOUND if a lost record
 * could change the answer (R140). Release the state in any case. */
enum err cn_snapshot_get(struct cn_core *core, const struct cn_chain *chain,
                         const struct wire_get *get, struct origin cut,
                         struct cn_object_state *ret_state, struct cn_key *ret_key);

#endif
