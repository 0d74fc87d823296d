/* The cursors that a tail gives to watchers (R158).
 *
 * A chain that an operator restarts uses the numbers of its lost changes again. So a cursor has a
 * *stamp* beside the number: an epoch that no entry exceeded which its reader can have seen when
 * the cursor last moved. Clients of every release treat the two as one number that never falls.
 * Below feature level 10 a cursor is the bare number. */
#ifndef CATENA_CHAINNODE_CORE_READ_FEED_CURSOR_H
#define CATENA_CHAINNODE_CORE_READ_FEED_CURSOR_H

#include "chainnode/core/objects/history.h"

/* The number of the first change that is wanted. */
uint64_t cn_cursor_number(uint64_t cursor);
/* ERR_HISTORY_GONE: the feed lacks that change, or a restart may have lost something that the
 * cursor's reader has seen. Other errors are those of the store. `cursor` is not 0. */
enum err cn_cursor_check(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                         const struct cn_ledger *ledger, uint64_t cursor);
/* What becomes of a cursor that has passed the check, or of 0, when the change `number` is next. */
uint64_t cn_cursor_move(const struct cn_core *core, const struct cn_chain *chain, uint64_t cursor,
                        uint64_t number);

#endif
