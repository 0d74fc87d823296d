/* A master's store, kept twice in its directory: store/ and store.copy/ (R139, D159).
 *
 * A write is reported only when every store that exists has synced it, so either one alone has
 * every vote and log entry that the master has spoken of. A store that misses a write is first
 * moved out of the way. Each write also puts a stamp: the number of writes so far, and the checksum
 * of all records. Older releases know only store/, and ignore the stamp.
 *
 * A damaged store is renamed to NAME.damaged, and written again from the records in memory.
 * One thread at a time. */
#ifndef CATENA_CONFIG_MASTER_IO_STORE_PAIR_H
#define CATENA_CONFIG_MASTER_IO_STORE_PAIR_H

#include "base/daemon/small_file.h"
#include "base/kv.h"

struct store_pair;

/* Creates both stores if neither exists. `identity` is where the directory's identity was found,
 * which tells whether an older release may have written to store/ alone: so open the pair before
 * that file is replaced. ERR_CORRUPT: no store is known to be complete, and none was removed. Other
 * errors as kv_store_open. */
enum err store_pair_open(const char *directory, enum small_file_source identity,
                         struct store_pair **ret_pair, char *ret_text, size_t text_size);
/* NULL is allowed. Not after a failed write. */
void store_pair_close(struct store_pair *pair);
/* Valid until the next write or verification. */
struct kv store_pair_interface(struct store_pair *pair);

/* As kv_store_write_many with `sync`. A store that turns out to be corrupt is written again. */
enum err store_pair_write(struct store_pair *pair, const struct kv_batch *const *batches,
                          size_t count, char *ret_text, size_t text_size);
/* Reads both stores from the device as a start would, and writes a damaged one again.
 * *ret_is_intact: both are complete now. An error counts as a failed write. */
enum err store_pair_verify(struct store_pair *pair, bool *ret_is_intact);
/* How often a damaged store was written again, by store_pair_open too. */
uint32_t store_pair_repairs(const struct store_pair *pair);

#endif
