/* Chunks that nobody names any more, when an entry is applied: they go after a grace (purge.h). */
#ifndef CATENA_CHAINNODE_CORE_RELEASE_H
#define CATENA_CHAINNODE_CORE_RELEASE_H

#include "chainnode/core/types/cn_internal.h"

void cn_give_away_upload(struct cn_core *core, const struct cn_update *update, struct id128 id,
                         struct kv_batch *batch);
/* All chunks of a value that is not there any more. */
void cn_give_away_value(struct cn_core *core, const struct cn_update *update,
                        const struct cn_object_state *value, struct kv_batch *batch);
/* Chunks belong to one value of one key, and move on only with all of them: to other metadata, or
 * to the value that an append makes (R58). True: the newer one names all chunks of the older. */
bool cn_is_same_value(const struct cn_object_state *a, const struct cn_object_state *b);
/* R25: at a joiner a row may have been copied that is newer than the entry. Such a row stays. */
bool cn_may_be_newer(const struct cn_chain *chain, const struct cn_update *update);
/* What the content sum and the counts take in of an object's or a version's row. */
struct cn_row_facts cn_facts_of(const struct cn_object_state *state);

#endif
