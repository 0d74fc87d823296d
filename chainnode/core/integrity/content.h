/* The content sum of a chain here, entry by entry (R38). */
#ifndef CATENA_CHAINNODE_CORE_CONTENT_H
#define CATENA_CHAINNODE_CORE_CONTENT_H

#include "chainnode/core/types/cn_internal.h"

/* A row of a summed family is there from now on, or is not any more. */
void cn_content_row(struct cn_core *core, struct cn_chain *chain, unsigned family,
                    const struct cn_key *key, const struct cn_row_facts *row, bool is_there);
/* False: the row is of another time, before its range is copied here. */
bool cn_content_has(const struct cn_chain *chain, unsigned family, struct slice key);
/* Known, and of this position alone: members that applied the same have the same. */
bool cn_content_is_comparable(const struct cn_chain *chain);
/* Of packed rows; false: one cannot be decoded. */
bool cn_content_of_range(const struct cn_core *core, unsigned family, struct slice rows,
                         struct content_sum *ret_sum);
/* A range was copied: its rows are counted from now on. */
void cn_content_copied(struct cn_core *core, struct cn_chain *chain,
                       const struct cn_sync_message *range);
void cn_content_begin(struct cn_core *core, struct cn_chain *chain); /* no rows */
enum err cn_content_load(struct cn_core *core, struct cn_chain *chain,
                         const struct cn_state_row *state);
void cn_content_write(const struct cn_core *core, const struct cn_chain *chain,
                      const struct cn_state_row *state, struct kv_batch *batch);

#endif
