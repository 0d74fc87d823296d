/* The masters' map on this node's disk: what new masters are founded from when the old ones are
 * lost (R47, D37). The core itself never acts on it: a node that starts waits for masters.
 *
 * Rows of family META; a complete map replaces all of m/b, m/c and m/n, in one batch.
 *     m/b + bucket u64  state, created, name
 *     m/c + chain u32   the newest active row that this node knows
 *     m/d + version u64, kind u8, id u64  a deletion record (deletions.h)
 *     m/e               the first ids that only such a record deletes
 *     m/w               the highest version that an older map has replaced (R104)
 *     m/f               the highest founding number of masters that it was told
 *     m/g + id u64      a coding group (group_map.h)
 *     m/i               version of a map, and the id of its leader term (R152)
 *     m/n + node u32    incarnation, disk, address, zone, weight
 *     m/p + id u64      a snapshot (snapshot_catalog.h)
 *     m/q + before u64  a range of snapshot ids that the masters cannot know (R91)
 *     m/s               feature level, log index, incarnation, the masters' summary (D56)
 *     m/t               version of the trust settings, tls-only, revoked certificates
 *     m/v               version of the map, chains, replicas */
#ifndef CATENA_CHAINNODE_CORE_STORED_MAP_H
#define CATENA_CHAINNODE_CORE_STORED_MAP_H

#include "chainnode/core/types/cn_internal.h"

/* What belongs to the next batch of the store. */
struct kv_batch *cn_stored_map_batch(struct cn_core *core);
void cn_stored_map_begin(struct cn_core *core); /* a complete map follows */
void cn_stored_map_row(struct cn_core *core, const struct cn_chain *chain);
void cn_stored_map_node(struct cn_core *core, const struct wire_node_info *info);
void cn_stored_map_bucket(struct cn_core *core, const struct wire_bucket_info *info);
void cn_stored_map_end(struct cn_core *core, const struct wire_config *config);
/* Stores the level and the summary of the reply, if they have changed. */
void cn_stored_map_summary(struct cn_core *core, const struct wire_beat_reply *reply);

/* The epoch of the newest restart in the chain's stored row, or 0. False: no row can be read. */
bool cn_stored_map_restart(const struct cn_core *core, uint32_t chain, uint64_t *ret_epoch);

/* When it has to be written if no other batch takes it along; UINT64_MAX: it need not. */
uint64_t cn_stored_map_due_us(const struct cn_core *core);
/* The batch with this version is stored. */
void cn_stored_map_synced(struct cn_core *core, uint64_t version);
/* The version for heartbeats. It covers no change of snapshots that is not on the disk yet. */
uint64_t cn_stored_map_reported(const struct cn_core *core);

/* R47. True: whoever says this was founded before the masters that this node obeys. */
bool cn_is_of_former_masters(const struct cn_core *core, uint64_t founding);
/* New masters: nothing that the old ones granted counts any more. */
void cn_obey_new_masters(struct cn_core *core, uint64_t founding);

/* As cn_core_tell_map. If the record of the version is lost, the others are told as version 0. */
enum err cn_stored_map_tell_remains(const struct kv *kv,
                                    void (*tell)(void *context, const struct wire_message *page),
                                    void *context);

/* At the start. */
enum err cn_stored_map_load(struct cn_core *core);

#endif
