/* What a row is in the content sum (R38), and the rows of the family META that keep the sum and the
 * objects of each bucket (R46). */
#ifndef CATENA_CHAINNODE_CORE_ROWS_SUM_H
#define CATENA_CHAINNODE_CORE_ROWS_SUM_H

#include "base/planted.h"
#include "chainnode/core/types/cn_rows.h"

struct cn_key cn_key_sum(uint32_t chain);
bool cn_sum_row_decode(struct slice value, struct cn_sum_row *ret_row);
void cn_sum_row_put(struct kv_batch *batch, uint32_t chain, const struct cn_sum_row *row);
/* NOT_FOUND: there is none for this state. */
enum err cn_sum_row_get(const struct kv *kv, uint32_t chain, const struct cn_state_row *state,
                        struct cn_sum_row *ret_row);
struct cn_key cn_key_count(uint32_t chain, uint64_t bucket);
bool cn_count_row_decode(struct slice value, struct cn_count_row *ret_row);
void cn_count_row_put(struct kv_batch *batch, uint32_t chain, uint64_t bucket,
                      const struct cn_count_row *row);
/* Families whose rows follow from the applied position alone. */
bool cn_is_summed(unsigned family);
/* The part of one row, and what it follows from; false: it cannot be decoded. */
bool cn_row_sum(uint64_t seed, unsigned family, struct slice key, struct slice value,
                struct cn_row_facts *ret_row, struct content_sum *ret_sum);

/* What the content sum takes as the checksum of an object's record. It changes when a kept record
 * gives its value away, or a repair could bring back a second owner from a stale replica (R177). */
static inline uint64_t cn_summed_checksum(uint64_t checksum, uint8_t marks)
{
    return (marks & CN_KEPT_GIVEN) != 0 && !PLANTED(R177_SUM_UNCHANGED) ? ~checksum : checksum;
}

#endif
