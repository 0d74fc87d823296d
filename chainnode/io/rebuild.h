/* A node whose store is damaged, and how it gets one that works (R135).
 *
 * The store is replaced by everything that can be read of it (base/store/rebuild/kv_rebuild.h), and
 * each replica is marked by what it has lost (recovery/replicas.h). That happens at a start: if the
 * store cannot be opened or loaded, or on an order.
 *
 * RocksDB neither reads past a corrupt block nor drops it, and sooner or later it writes nothing
 * more. So a node that meets one leaves with an order in its directory, and begins again by itself
 * (main.c). */
#ifndef CATENA_CHAINNODE_IO_REBUILD_H
#define CATENA_CHAINNODE_IO_REBUILD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/uuid.h"
#include "chainnode/io/recovery/types.h"

/* At the next start the store is rewritten, and these chains may lose their corrupt records.
 * Without any, the attempt finds out which chains have some. */
enum err rebuild_order(const char *directory, const struct rebuild_chain *chains, uint32_t count);

/* Whether a rebuild would keep the states of the replicas if an SST file has lost them (R136). */
bool rebuild_keeps_states(const char *directory);

enum rebuild_cause {
    REBUILD_IF_DUE, /* there is an order, or the manifest is damaged */
    /* The same, or if records are lost that no repair brings back: the core has stopped lately at a
     * record that it could not read, and would do so again. */
    REBUILD_IF_STUCK,
    REBUILD_ANYWAY, /* the store is of no use as it is, so no loss is a reason to keep it */
};

struct rebuild_options {
    const char *directory; /* the node's */
    struct uuid cluster;
    uint64_t cache_bytes;
    uint64_t write_buffer_bytes;
    enum rebuild_cause cause;
};

/* Before the store is opened. If an order or a probe fails, the node goes on with the old store;
 * ret_text says why. After an error the store must not be opened: its manifest is or may be
 * damaged, or a new store is about to take its place. */
enum err rebuild_run(const struct rebuild_options *options, struct rebuild_result *ret_result,
                     char *ret_text, size_t text_size);
/* Logs the result; `failure` is the text of rebuild_run. */
void rebuild_log(const char *directory, const struct rebuild_result *result, const char *failure);

#endif
