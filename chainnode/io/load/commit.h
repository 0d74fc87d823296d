/* One synced write of the node's store, on the writer's thread. On a slow disk it stays open while
 * chunks arrive, and the disk writes the earlier ones meanwhile (D226). */
#ifndef CATENA_CHAINNODE_IO_LOAD_COMMIT_H
#define CATENA_CHAINNODE_IO_LOAD_COMMIT_H

#include "base/err.h"
#include "base/kv.h"
#include "chainnode/io/load/commit_cost.h"

struct node;

/* Writes the writer's current group, which is `batches`, updates `cost` and the node's disk wait,
 * and loads the values that the batches want. It takes the batches that it adds to the group off
 * the node's `batches_waiting`. Errors are those of kv_store_write_many. */
enum err commit_write(struct node *node, struct commit_cost *cost,
                      const struct kv_batch *const *batches, size_t count, char *ret_text,
                      size_t text_size);

#endif
