/* Inventories let a full resync compare values without reading them (R45).
 *
 * Before it reads objects or chunks, the source asks the joining replica for the fingerprints of
 * its next records: a hash of the key, and of the length and checksum that the store keeps for the
 * value. A record with a listed fingerprint is packed as a *stub* (sync_rows.h), and the joining
 * replica keeps its own. An inventory may be outdated, so the joining replica checks each stub. */
#ifndef CATENA_CHAINNODE_CORE_RESYNC_SYNC_INVENTORY_H
#define CATENA_CHAINNODE_CORE_RESYNC_SYNC_INVENTORY_H

#include "chainnode/core/types/cn_internal.h"

/* ---- at the joining replica ---- */

/* Whether its values of this family count as intact without being read. */
bool cn_inventory_covers(const struct cn_core *core, const struct cn_chain *chain, unsigned family);
/* Answers a valid request. The inventory covers the keys below *ret_end. */
struct buf *cn_inventory_make(const struct cn_core *core, const struct cn_chain *chain,
                              const struct wire_sync_items *request, struct cn_key *ret_end);
/* Whether the stub stands for the scan's current record. */
bool cn_stub_matches(const struct cn_core *core, struct slice stub, const struct kv_scan *scan);

/* ---- at the source ---- */

/* Whether [from, to) may be packed now. If not, an inventory has been requested. */
bool cn_inventory_is_ready(struct cn_core *core, struct cn_chain *chain, unsigned family,
                           struct slice from, struct slice to);
/* Repeats a request that has no answer yet. */
void cn_inventory_ask_again(struct cn_core *core, struct cn_chain *chain);
/* Takes every SYNC_ACK of the running resync. */
void cn_inventory_heard(struct cn_chain *chain, const struct wire_message *message);

/* ---- at both ---- */

/* As cn_sync_pack, with stubs for the records that the joining replica has. */
enum err cn_inventory_pack(struct cn_core *core, struct cn_chain *chain, unsigned family,
                           struct slice from, struct slice to, uint64_t until_us,
                           struct buf **ret_rows, struct cn_key *ret_next);

#endif
