/* Rows of the families META, OBJECTS, UPLOADS, SESSIONS and PURGE. The first byte of every value is
 * its format; decoders are bounded and refuse what they do not know. */
#ifndef CATENA_CHAINNODE_CORE_ROWS_CODEC_H
#define CATENA_CHAINNODE_CORE_ROWS_CODEC_H

#include "chainnode/core/types/cn_rows.h"

/* In META: the kind's letter, '/' and the chain. */
struct cn_key cn_key_meta(uint8_t kind, uint32_t chain);
/* In the stored map (replica/stored_map.h): "m/", the kind's letter and the id. */
struct cn_key cn_key_map(uint8_t kind, uint64_t id);
struct cn_key cn_key_state(uint32_t chain);
struct cn_key cn_key_chain(uint32_t chain);
struct cn_key cn_key_object(uint32_t chain, uint64_t bucket, struct slice key);
struct cn_key cn_key_upload(uint32_t chain, struct id128 id);
struct cn_key cn_key_chunk(uint32_t chain, struct id128 id, uint32_t index);
struct cn_key cn_key_session(uint32_t chain, uint64_t session);
struct cn_key cn_key_outcome(uint32_t chain, uint64_t session, uint64_t seq);
struct cn_key cn_key_pending(uint32_t chain, uint64_t lsn);
/* All records that the chain has in the family. */
struct kv_scan cn_scan_chain(const struct kv *kv, unsigned family, uint32_t chain);
/* The heads of the chain's object records under one bucket number, which is below UINT64_MAX. */
struct kv_scan cn_scan_bucket(const struct kv *kv, uint32_t chain, uint64_t bucket);
/* As a session floor: each head takes the sessions that were issued before it for expired (R137).
 */
#define CN_SESSION_FLOOR_ALL UINT64_MAX
bool cn_state_row_decode(struct slice value, struct cn_state_row *ret_row);
/* NOT_FOUND: the store has nothing of the chain. */
enum err cn_state_row_get(const struct kv *kv, uint32_t chain, struct cn_state_row *ret_row);
void cn_state_row_put(struct kv_batch *batch, uint32_t chain, const struct cn_state_row *row);
/* The store may keep an inline value of at least this size outside of the object's record (D79). */
enum { CN_OUTSIDE_BYTES_MIN = 512 };
/* From this size on, writing a value only once is worth a second sync before the acknowledgement.
 */
enum { CN_WRITE_ONCE_BYTES_MIN = 32 << 10 };
/* Also decodes the head of a record (base/kv.h). */
bool cn_object_row_decode(struct slice value, struct cn_object_row *ret_row);
/* The `length` bytes that were decoded end before the object's inline value. */
bool cn_object_row_lacks_value(const struct cn_object_row *row, size_t length);
/* The kv_head_bytes_fn of OBJECTS. Manifests, locks and change feeds stay whole. */
size_t cn_object_head_bytes(struct slice key, struct slice start, size_t length);
/* As kv_get_head, in OBJECTS. */
enum err cn_object_head_get(const struct kv *kv, struct slice key, struct buf **ret_head);
void cn_object_row_put(struct kv_batch *batch, const struct cn_entry *entry);
/* In the form of an object with neither a time nor metadata (spaces.h). */
void cn_inline_row_put(struct kv_batch *batch, const struct cn_key *key,
                       const struct cn_row_facts *facts, struct buf *payload);
/* In buckets with versions, for imported objects and for snapshots; the payload is the inline value
 * or the manifest. */
void cn_version_row_put(struct kv_batch *batch, const struct cn_key *key,
                        const struct cn_object_row *row, struct buf *payload);
bool cn_upload_row_decode(struct slice value, struct cn_upload_row *ret_row);
void cn_upload_row_put(struct kv_batch *batch, const struct cn_entry *entry);
bool cn_session_row_decode(struct slice value, struct cn_session_state *ret_row);
void cn_session_row_put(struct kv_batch *batch, uint32_t chain, uint64_t session,
                        const struct cn_session_state *row);
/* Sessions and idempotency keys (rows_token.h) remember an outcome in the same form. */
enum { CN_OUTCOME_BYTES = 1 + 4 + 16 + 16 };
void cn_outcome_row_encode(const struct cn_update *update, uint8_t value[CN_OUTCOME_BYTES]);
bool cn_outcome_row_decode(struct slice value, struct cn_outcome_row *ret_row);
void cn_outcome_row_put(struct kv_batch *batch, const struct cn_entry *entry, bool is_new);
bool cn_purge_key(struct slice key, struct id128 *ret_id);
bool cn_purge_row_decode(struct slice value, uint64_t *ret_lsn);
void cn_purge_row_put(struct kv_batch *batch, uint32_t chain, struct id128 id, uint64_t lsn);

#endif
