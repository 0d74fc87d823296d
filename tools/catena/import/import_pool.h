/* The threads that import keys, each with its own connection to the source. One thread calls these
 * functions; they show the progress while they wait. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_POOL_H
#define CATENA_TOOLS_CATENA_IMPORT_POOL_H

#include "tools/catena/import/import.h"

struct import_pool;

/* NULL: no thread could be started. */
struct import_pool *import_pool_start(struct import_bucket *bucket);
/* Takes over one history. Waits while the queue is full. */
void import_pool_add(struct import_pool *pool, struct import_history *history);
/* Waits for all keys. */
void import_pool_drain(struct import_pool *pool);
/* The same, and frees the pool. */
void import_pool_finish(struct import_pool *pool);

#endif
