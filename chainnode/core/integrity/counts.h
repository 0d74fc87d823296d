/* How many objects each bucket has in the rows of a chain here (R46). It follows the applied
 * entries and is read by gets, so it shows when a walk has not seen all: a store may take damage
 * for the end of its rows. */
#ifndef CATENA_CHAINNODE_CORE_COUNTS_H
#define CATENA_CHAINNODE_CORE_COUNTS_H

#include "chainnode/core/types/cn_internal.h"

/* Before the row is added to the content sum, or taken from it. bytes: of an object's value, or of
 * a part. */
void cn_counts_row(struct cn_core *core, struct cn_chain *chain, unsigned family, struct slice key,
                   uint64_t bytes, bool is_there);
/* Gives a replica without counts those of a scan: bucket -> struct cn_amount, as of apply_emitted.
 * They are stored with the next batch. */
void cn_counts_adopt(struct cn_core *core, struct cn_chain *chain, const struct map *amounts);
/* What has changed since the last batch. An error: a row cannot be read, and all are lost. */
enum err cn_counts_write(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch);
void cn_counts_delete(uint32_t chain, struct kv_batch *batch);
/* No batch of the chain is under way: the rows say the same. */
void cn_counts_forget(struct cn_chain *chain);
/* The rows are those of another copy: `id` is what its sum names, or 0. */
void cn_counts_drop(struct cn_chain *chain, uint64_t id);
/* A row of them cannot be read: the chain has none until it has counted again. */
void cn_counts_lose(struct cn_core *core, struct cn_chain *chain);
/* As the store shows it now; all zero: no objects. Only if the chain has counts. */
enum err cn_counts_get(const struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                       struct cn_count_row *ret_row);
/* The same with what is in batches under way: as of apply_emitted. */
enum err cn_counts_newest(const struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                          struct cn_count_row *ret_row);
/* Whether the chain is known to have no record of the bucket, as of apply_emitted. False proves
 * nothing. Only if the chain has counts. The first call for a bucket may read its count and open
 * one scan; later ones answer from memory. If that scan contradicts the count, the chain loses its
 * counts. An error: the count cannot be read. */
enum err cn_counts_prove_empty(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                               bool *ret_is_empty);

#endif
