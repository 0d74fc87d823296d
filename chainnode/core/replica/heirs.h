/* After a split, a copy of the parent has *leftovers*: the records of the keys that it gave away,
 * until its head has deleted them (R50). A copy that has missed the split has all of them. The
 * chains that have those keys now are its *heirs*. If an heir is restarted, the leftovers may be
 * the last copy of what it has lost (R62). This file only judges; rescue/leftovers.c sets them
 * aside. */
#ifndef CATENA_CHAINNODE_CORE_HEIRS_H
#define CATENA_CHAINNODE_CORE_HEIRS_H

#include "chainnode/core/replica/structs.h"

/* The copy may have all keys that the chain had after this many splits. Without a lineage record
 * it is only known which keys are gone (R50). */
uint32_t cn_copy_splits(const struct cn_core *core, const struct cn_chain *copy);
bool cn_may_have_leftovers(const struct cn_core *core, const struct cn_chain *copy);
/* The first heir with a number of at least `from`; NULL: the map has none. */
struct cn_chain *cn_heir_next(const struct cn_core *core, const struct cn_chain *copy,
                              uint32_t from);
/* The copy does not serve, and may be from before the split that gave the heir its keys. */
bool cn_has_missed_split(const struct cn_core *core, const struct cn_chain *copy,
                         const struct cn_chain *heir);
/* The copy has missed that split, and this process has copied the heir's keys out of it, except any
 * that an operator has given up. Since then no resync, deletion or job has changed the heir. */
bool cn_has_share_of(const struct cn_core *core, const struct cn_chain *heir,
                     const struct cn_chain *copy);
/* NULL: the key is the copy's own, or the map lacks its chain. */
struct cn_chain *cn_heir_of_key(const struct cn_core *core, const struct cn_chain *copy,
                                uint64_t bucket, struct slice key);
bool cn_row_has_restart(const struct cn_row *row, const struct wire_restart *restart);
/* The heir's restarts that may have come after the split, as one; all zero if there is none. */
struct wire_restart cn_heir_restart(const struct cn_core *core, const struct cn_chain *copy,
                                    const struct cn_chain *heir);

/* Changes with every restart of an heir. */
uint64_t cn_heirs_restarts(const struct cn_core *core, const struct cn_chain *copy);
/* The next restarted heir whose lost keys the copy has not been searched for; NULL: none. */
struct cn_chain *cn_heir_to_search_for(const struct cn_core *core, const struct cn_chain *copy);
/* Once a copy is flagged as incomplete, it may look as if it had missed a restart in which it took
 * part. Whoever flags it for a deletion or a resync asks the first function before, and passes a
 * true answer on with the second. That holds until an heir is restarted or the resync begins. */
bool cn_heirs_are_searched(const struct cn_core *core, const struct cn_chain *copy);
void cn_heirs_note_searched(const struct cn_core *core, struct cn_chain *copy);

#endif
