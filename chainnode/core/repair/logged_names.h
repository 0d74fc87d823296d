/* The keys of lost ranges that the value log still knows (D164).
 *
 * A value in the log carries the key of its record. Once that record is gone, the collector may
 * drop the value. So a node searches its log as soon as it has an open loss, on another thread, and
 * keeps what it finds in META under "n/":
 *
 *     u8 format, u8 has more, u64 digest of the ranges; for each key, in order: u16 length, key
 *
 * The log also has values that were deleted before the loss, and nothing tells them apart. */
#ifndef CATENA_CHAINNODE_CORE_REPAIR_LOGGED_NAMES_H
#define CATENA_CHAINNODE_CORE_REPAIR_LOGGED_NAMES_H

#include "chainnode/core/types/cn_internal.h"

uint64_t cn_logged_names_due_us(const struct cn_core *core);
void cn_logged_names_tick(struct cn_core *core);
void cn_logged_names_free(struct cn_core *core);

/* The keys of the last search, for cn_logged_names_next. Their losses may have ended since. They
 * are valid until the end of the step. Starts a search if one is due. */
struct slice cn_logged_names(struct cn_core *core, bool *ret_is_searching, bool *ret_has_more);
/* Takes the first key off `keys`. False at the end. */
bool cn_logged_names_next(struct slice *keys, struct slice *ret_key);

#endif
