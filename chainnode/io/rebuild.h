/* A node whose store has a table with a corrupt block, and how it gets rid of it.
 *
 * RocksDB neither reads past such a block nor drops it, and sooner or later it writes nothing more.
 * So such tables are replaced (base/store/rebuild/kv_rebuild.h) by every record of them that can be
 * read. All other files stay where they are. A replica that has lost records this way is marked:
 * - as incomplete, if other nodes serve its chain. A resync then sends what it lacks, and until
 * then it still has intact pieces for the repairs of others;
 * - with its gaps (chainnode/core/format/gaps.h), if it serves and other nodes are known to have
 * the records in them (R60).
 *
 * That needs a start of the process: it leaves with an order in its directory, and begins again
 * by itself (main.c). */
#ifndef CATENA_CHAINNODE_IO_REBUILD_H
#define CATENA_CHAINNODE_IO_REBUILD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

enum { REBUILD_CHAINS_MAX = 64 };

struct rebuild_chain {
    uint32_t chain;
    bool is_kept; /* the replica stays complete but for its gaps; false: it needs a resync */
};

/* At the next start the store is rewritten, and these chains may lose their corrupt records.
 * Without any, the attempt finds out which chains have some. */
enum err rebuild_order(const char *directory, const struct rebuild_chain *chains, uint32_t count);

struct rebuild_result {
    bool is_done; /* there was an order, and the store is a new one */
    bool has_failed;
    bool lacked_space;                   /* that is why it failed */
    uint32_t unread[REBUILD_CHAINS_MAX]; /* not in the order, and damaged too: it failed for them */
    uint32_t unread_count;
};

/* Before the store is opened. Whatever goes wrong, the old store is there: the node goes on with
 * it; ret_text says why. An error: it is not, because a new one stands half in its place. */
enum err rebuild_run(const char *directory, uint64_t cache_bytes, uint64_t write_buffer_bytes,
                     struct rebuild_result *ret_result, char *ret_text, size_t text_size);

#endif
