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
/* The same if memory has it; otherwise false, and the store has the newest count. */
bool cn_counts_peek(const struct cn_chain *chain, uint64_t bucket, struct cn_count_row *ret_row);
/* As cn_counts_get, for any thread. `id` is that of the chain's counts. */
enum err cn_counts_read(const struct kv *kv, uint32_t chain, uint64_t id, uint64_t bucket,
                        struct cn_count_row *ret_row);

/* A question to the store that another thread answers: what is a bucket's count, and if it is zero,
 * are there really no records? */
struct cn_count_probe {
    uint64_t id; /* 0: there is no question */
    enum cn_probe_result {
        CN_PROBE_UNANSWERED,
        CN_PROBE_COUNT_READ,
        CN_PROBE_ZERO_CONFIRMED,
        CN_PROBE_ZERO_REFUTED,
    } result;
    struct cn_count_row row;
};

/* Whether memory proves that the chain has no record of the bucket, as of apply_emitted. False
 * proves nothing; if the store may prove it, *ret_probe gets an id. Only if the chain has counts.
 */
bool cn_counts_prove_empty(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                           struct cn_count_probe *ret_probe);
/* Keeps the probe's answer in memory, unless the count has changed since the question. If a zero
 * was refuted, the chain loses its counts. */
void cn_counts_learn(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                     const struct cn_count_probe *probe);

#endif
