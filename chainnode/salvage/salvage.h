/* Finds the objects in the stores of stopped nodes, without masters (D161, D162).
 *
 * Pure: it reads through base/kv.h and writes nothing. A read that fails, for whatever reason,
 * counts as damage and never as absence. It holds the catalog, the logs of one chain's replicas and
 * one chunk in memory. */
#ifndef CATENA_CHAINNODE_SALVAGE_SALVAGE_H
#define CATENA_CHAINNODE_SALVAGE_SALVAGE_H

#include "chainnode/salvage/value.h"

struct salvage_visitor {
    void *context;
    bool wants_versions;
    bool wants_snapshots;
    /* value.h reads its bytes. False ends the salvage. */
    bool (*object)(void *context, struct salvage_object *object);
    /* The key may have been changed in a way that no store shows. */
    void (*doubt)(void *context, const char *bucket, struct slice key, const char *reason);
    /* The key had a record, which no store has. `snapshot` is NULL, or one that may show it. */
    void (*lost)(void *context, const char *bucket, const char *snapshot, struct slice key);
    void (*gap)(void *context, const struct salvage_gap *gap);
};

/* `id` is zero if it is not known. The stores outlive the cluster. */
void salvage_cluster_open(struct salvage_cluster *cluster, const struct uuid *id,
                          const struct salvage_store *stores, size_t count);
void salvage_cluster_close(struct salvage_cluster *cluster);
/* The number of chains from elsewhere. It counts only if no store has a map. */
void salvage_cluster_expect(struct salvage_cluster *cluster, uint32_t chain_count);

/* Visits all that belongs to one chain, of cluster->chain_count. False: the visitor has ended it.
 */
bool salvage_chain(struct salvage_cluster *cluster, uint32_t chain,
                   const struct salvage_visitor *visitor);
/* Reports the gaps that belong to no chain. */
void salvage_cluster_gaps(const struct salvage_cluster *cluster,
                          const struct salvage_visitor *visitor);

#endif
