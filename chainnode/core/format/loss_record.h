/* The loss record of a chain, and the payload of the LOSS entry that changes it (R144).
 *
 * The record is an inline object in a hidden space, so it is summed, resynced and split like any
 * other. Its keys leave out the number of the chain. It is:
 *
 *     u8 format; for each loss: the missing sum, u8 tainted, when it was declared and given up,
 *     the epoch of that restart, and four lists, each after a u32 count: ranges, names, epochs and
 *     changes
 *
 * The payload is a sum by which the replica checksum is lowered, a u32 length and the new record,
 * and then records: u8 family, the key after a u16 length, the value after a u32 length. An empty
 * value deletes the record. */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_LOSS_RECORD_H
#define CATENA_CHAINNODE_CORE_FORMAT_LOSS_RECORD_H

#include "base/kv.h"
#include "chainnode/core/types/soundness.h"

/* Bytes of records that one entry can carry beside the largest loss record. */
enum { CN_LOSS_RECORDS_BYTES_MAX = BOUND_FRAME_PAYLOAD_BYTES - BOUND_INLINE_BYTES - 28 };

struct cn_key cn_key_losses(uint32_t chain);
/* Decodes the object's value. False: it is malformed. Release *ret_losses in either case. */
bool cn_losses_decode(uint32_t chain, struct slice value, struct cn_losses *ret_losses);
void cn_losses_copy(uint32_t chain, const struct cn_losses *losses, struct cn_losses *ret_copy);
/* Appends a loss that is all zero. */
struct cn_loss *cn_losses_add(struct cn_losses *losses);
void cn_losses_remove(struct cn_losses *losses, uint32_t index);
void cn_losses_release(struct cn_losses *losses);

size_t cn_loss_item_bytes(const struct kv_op *op);
/* `records` is NULL, or has puts and deletions of at most CN_LOSS_RECORDS_BYTES_MAX. If the losses
 * do not fit one inline value, they are made less precise: names and logs go, then ranges merge. */
struct buf *cn_loss_entry_encode(struct cn_losses *losses, const struct content_sum *written_off,
                                 const struct kv_batch *records);

struct cn_loss_entry {
    struct content_sum written_off;
    struct slice record;
    struct slice rest; /* the records that cn_loss_entry_next has not returned */
};

/* The slices point into the payload. False: it is malformed. */
bool cn_loss_entry_decode(struct slice payload, struct cn_loss_entry *ret_entry);
/* False at the end, and at a malformed record. */
bool cn_loss_entry_next(struct cn_loss_entry *entry, uint32_t chain, unsigned *ret_family,
                        struct cn_key *ret_key, struct slice *ret_value);

#endif
