/* Finding entries in memory by key, by upload, by (session, seq), by multipart upload, by token, by
 * version and by history: maps from a hash to the newest entry, each entry linking the older ones
 * of the same hash. */
#ifndef CATENA_CHAINNODE_CORE_INDEX_H
#define CATENA_CHAINNODE_CORE_INDEX_H

#include "chainnode/core/types/cn_internal.h"

void cn_index_add(struct cn_core *core, struct cn_entry *entry);
void cn_index_remove(struct cn_core *core, struct cn_entry *entry);
/* Newest entry with lsn <= limit that changes what the key shows, or NULL: PUT, DELETE, UNCOVER. */
struct cn_entry *cn_index_key(const struct cn_core *core, const struct cn_chain *chain,
                              uint64_t bucket, struct slice key, uint64_t limit);
/* Newest STAGE, ABORT, PART or publishing PUT of the upload with lsn <= limit, or NULL. */
struct cn_entry *cn_index_upload(const struct cn_core *core, const struct cn_chain *chain,
                                 struct id128 id, uint64_t limit);
struct cn_entry *cn_index_stage(const struct cn_core *core, const struct cn_chain *chain,
                                struct id128 id, uint32_t index);
struct cn_entry *cn_index_session(const struct cn_core *core, const struct cn_chain *chain,
                                  uint64_t session, uint64_t seq);
/* Newest OPEN, PART, CLOSE or completing PUT of the multipart upload with
 * lsn <= limit, or NULL; and the one before. */
struct cn_entry *cn_index_multi(const struct cn_core *core, const struct cn_chain *chain,
                                const struct cn_multi_name *name, uint64_t limit);
struct cn_entry *cn_index_multi_before(const struct cn_entry *entry);
/* Newest remembered entry with the token and key of `update`, or NULL. */
struct cn_entry *cn_index_token(const struct cn_core *core, const struct cn_chain *chain,
                                const struct cn_update *update);

/* Newest entry with lsn <= limit that makes, changes or removes this version of the key, or NULL.
 * id: WIRE_ID_NULL or the version's (D47). */
struct cn_entry *cn_index_version(const struct cn_core *core, const struct cn_chain *chain,
                                  uint64_t bucket, struct slice key, struct origin id,
                                  uint64_t limit);
/* The entry before it that changes what the key shows, or NULL. */
struct cn_entry *cn_index_key_before(const struct cn_entry *entry);
/* Whether a restore of the key (R177) with lsn <= limit is not stored yet. It moves references
 * against the order in which the key's records are read. */
bool cn_index_has_takeover(const struct cn_core *core, const struct cn_chain *chain,
                           uint64_t bucket, struct slice key, uint64_t limit);
/* Newest entry with lsn <= limit that changes the history of the bucket, or NULL; and the one
 * before. */
struct cn_entry *cn_index_history(const struct cn_core *core, const struct cn_chain *chain,
                                  uint64_t bucket, uint64_t limit);
struct cn_entry *cn_index_history_before(const struct cn_entry *entry);

#endif
