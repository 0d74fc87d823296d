/* The answer to a CHUNK_GET. It needs no state of the core, so drivers call this on any thread.
 *
 * A driver tries cn_answer_blocks first. Only cn_answer_chunk decides that a chunk is missing or
 * corrupt, so a ranged read reports corruption exactly as any other read does (R67). */
#ifndef CATENA_CHAINNODE_CORE_CHUNK_ANSWER_H
#define CATENA_CHAINNODE_CORE_CHUNK_ANSWER_H

#include "base/kv.h"
#include "wire/chunk_blocks.h"
#include "wire/messages.h"

/* Reads unverified bytes of a record in CHUNKS: `length` of them, or fewer at its end. The caller
 * owns the result. NULL: not possible, for whatever reason. */
typedef struct buf *cn_read_part(void *context, struct slice key, uint32_t offset, uint32_t length);

/* Not to be copied: the message points into the table. */
struct cn_chunk_answer {
    struct wire_message message; /* after a success, the caller owns its payload */
    uint8_t table[WIRE_BLOCK_TABLE_BYTES_MAX];
};

/* Answers with the verified blocks that cover the request's range. False: the request has no range,
 * the chunk has no table, or something cannot be read or verified. */
bool cn_answer_blocks(cn_read_part *read_part, void *context, const struct wire_chunk_get *get,
                      struct cn_chunk_answer *ret_answer);
/* Answers with the whole, verified chunk. ERR_UPLOAD_GONE, ERR_CORRUPT, or an error of the store.
 * ERR_UNSUPPORTED: the chunk is coded, and the driver passes the request to the core (R103). */
enum err cn_answer_chunk(const struct kv *kv, const struct wire_chunk_get *get,
                         struct cn_chunk_answer *ret_answer);

#endif
