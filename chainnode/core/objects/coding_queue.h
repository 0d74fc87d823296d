/* Makes the QUEUED records for a value (R97): one, unless the value has very many parts. */
#ifndef CATENA_CHAINNODE_CORE_OBJECTS_CODING_QUEUE_H
#define CATENA_CHAINNODE_CORE_OBJECTS_CODING_QUEUE_H

#include "chainnode/core/format/coding_record.h"
#include "chainnode/core/objects/structs.h"

/* An iterator over the records. It points into the key and the manifest that it was made from. */
struct cn_queueing {
    uint64_t bucket;
    struct slice key;
    uint64_t written_ms;
    uint64_t object_bytes;
    uint64_t skipped_bytes;        /* chunks within so many further bytes were queued earlier */
    struct wire_part single;       /* comes first, unless it has no chunks */
    struct wire_manifest manifest; /* the parts that are left */
};

struct cn_queueing cn_queueing_of_value(const struct cn_core *core, uint64_t bucket,
                                        struct slice key, const struct cn_value *value,
                                        struct slice payload, uint64_t mtime_ms);
/* For a PUT that is about to be ordered. False: it has nothing new to code. */
bool cn_queueing_of_put(const struct cn_core *core, const struct cn_admission *admission,
                        struct cn_queueing *ret_queueing);
/* The value of the next record, which the caller owns; NULL after the last one. */
struct buf *cn_queueing_next(struct cn_queueing *queueing, uint32_t chain, struct cn_key *ret_key);

/* Records from this time on were written by a clock that was far ahead, and count as due. */
uint64_t cn_queued_horizon_ms(const struct cn_core *core, uint64_t bucket);
/* How long until the record is due; 0: it is. */
uint64_t cn_queued_wait_ms(const struct cn_core *core, const struct cn_queued *queued);

#endif
