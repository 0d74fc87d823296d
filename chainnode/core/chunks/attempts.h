/* Looks up the stored coding records of an upload (format/coding_record.h). */
#ifndef CATENA_CHAINNODE_CORE_CHUNKS_ATTEMPTS_H
#define CATENA_CHAINNODE_CORE_CHUNKS_ATTEMPTS_H

#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/coding_record.h"

struct cn_attempt_record {
    struct cn_attempt attempt;
    struct cn_coding_value value;
    struct buf *backing; /* owned; `value` points into it */
};

/* The upload's records of one kind whose runs end after the chunk. */
struct kv_scan cn_attempts_scan(const struct kv *kv, enum cn_coding_kind kind,
                                struct cn_chunk_name from);
/* As kv_scan_next. A key that is not an attempt's ends the scan with ERR_CORRUPT. */
bool cn_attempts_next(struct kv_scan *scan, struct cn_attempt *ret_attempt);
/* The first of those records. ERR_NOT_FOUND: there is none. The caller releases `backing`, which is
 * NULL after an error. */
enum err cn_attempt_find(const struct kv *kv, enum cn_coding_kind kind, struct cn_chunk_name from,
                         struct cn_attempt_record *ret_record);

/* Whether the upload has a CODED record whose run ends after the chunk. Also true if the store
 * cannot read that record or may hide it, so only this shows that there is none (R97). */
bool cn_may_have_coded_run(const struct kv *kv, struct cn_chunk_name name);
/* The same for a BEGUN or CODED record of the stripe's attempt (R100). */
bool cn_attempt_may_have_record(const struct kv *kv, uint32_t chain,
                                const struct wire_stripe *stripe);

/* These three are also true if a record cannot be read. */
bool cn_has_decoded_since(const struct kv *kv, uint32_t chain, struct origin position);
bool cn_upload_has_attempts(const struct kv *kv, uint32_t chain, struct id128 upload);
bool cn_references_are_coded(const struct kv *kv, uint32_t chain, struct cn_references references);

/* What the chunks themselves say about the attempt of a stripe, by point reads of all that its run
 * can have. ERR_OK: a stub names it. ERR_NOT_FOUND: none does. ERR_CORRUPT: one might. */
enum err cn_stubs_name_attempt(const struct kv *kv, uint32_t chain,
                               const struct wire_stripe *stripe);

/* Whether the chain has replaced the chunks of the run. Until it has, the run is queued. */
bool cn_attempt_took_effect(const struct kv *kv, uint32_t chain, const struct wire_stripe *stripe);

/* A copy of the stub that belongs in the chunk's place (R101); NULL if that is not certain. */
struct buf *cn_current_stub(const struct kv *kv, struct cn_chunk_name name,
                            struct wire_stub *ret_stub);

#endif
