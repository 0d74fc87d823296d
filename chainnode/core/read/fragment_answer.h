/* The answer to a client's FRAGMENT_GET. It needs no state of the core, so drivers call this on any
 * thread. */
#ifndef CATENA_CHAINNODE_CORE_READ_FRAGMENT_ANSWER_H
#define CATENA_CHAINNODE_CORE_READ_FRAGMENT_ANSWER_H

#include "chainnode/core/read/chunk_answer.h"

/* Answers with the verified blocks that cover the request's range, or else with the whole, verified
 * fragment. The driver refuses the request with any error. After ERR_CORRUPT and ERR_IO it also
 * steps CN_EVENT_FRAGMENT_CORRUPT. */
enum err cn_answer_fragment(const struct kv *kv, cn_read_part *read_part, void *context,
                            const struct wire_fragment_get *get,
                            struct cn_chunk_answer *ret_answer);

#endif
