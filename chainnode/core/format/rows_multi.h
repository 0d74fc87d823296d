/* Rows of the family MULTI (D18): a multipart upload, and behind it its parts by number.
 *
 * Key: chain, bucket, the object's key with every byte one higher, a zero byte, id [, number u32].
 * So uploads sort by (key, id), and one range holds an upload with its parts. Keys are UTF-8 and
 * may contain a zero byte but never 0xff, hence the shift: nothing of a key sorts below its end. */
#ifndef CATENA_CHAINNODE_CORE_ROWS_MULTI_H
#define CATENA_CHAINNODE_CORE_ROWS_MULTI_H

#include "chainnode/core/types/cn_rows.h"

/* Where the uploads of names >= name begin. */
struct cn_key cn_key_multi_name(uint32_t chain, uint64_t bucket, struct slice name);
struct cn_key cn_key_multi(uint32_t chain, uint64_t bucket, struct slice name, struct id128 id);
/* Number 0: before all parts; UINT32_MAX: after the upload and all its parts. */
struct cn_key cn_key_part(uint32_t chain, uint64_t bucket, struct slice name, struct id128 id,
                          uint32_t number);
bool cn_multi_key_decode(struct slice key, struct cn_multi_key *ret_key);
bool cn_multi_row_decode(struct slice value, struct cn_multi_row *ret_row);
void cn_multi_row_put(struct kv_batch *batch, const struct cn_entry *entry);
/* The metadata points into value. */
bool cn_part_row_decode(struct slice value, struct cn_part *ret_part);
struct cn_part cn_part_of(const struct cn_update *update);
void cn_part_row_put(struct kv_batch *batch, const struct cn_entry *entry);

#endif
