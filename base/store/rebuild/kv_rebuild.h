/* Replacing a damaged store by what the tolerant reader (recover/kv_recover.h) makes of it.
 *
 * The new store shares the intact files of the old one by hard links, so it needs about the space
 * of the damaged ones. The old one is only read, and no process has it open. Large values stay
 * where they are: the value log moves to the new store, and what no record names any more is
 * collected there. The damaged files are kept beside the store, in a directory of its name and
 * ".damaged".
 *
 *   kv_rebuild_begin -> the owner acts on the losses -> kv_rebuild_finish
 *   kv_rebuild_swap, now and after a crash: the steps before are done again unless they were whole
 */
#ifndef CATENA_BASE_STORE_KV_REBUILD_H
#define CATENA_BASE_STORE_KV_REBUILD_H

#include "base/store/kv_store.h"
#include "base/store/recover/kv_losses.h"

#define KV_REBUILD_DAMAGED_SUFFIX ".damaged"

struct kv_rebuild;

/* Before a store is opened. True: its manifest is damaged or cut short. RocksDB may take that for a
 * torn write, open an older state, and delete the newer SST files. A torn end does not count if the
 * journal covers it, or if the store was never written to. After an error that is not known. */
enum err kv_rebuild_is_due(const char *directory, bool *ret_is_due, char *ret_text,
                           size_t text_size);

/* Whether the store has a usable copy of its vital records (kv_store_family). It may be open. */
bool kv_rebuild_can_restore_vital(const char *directory);

/* Reads all SST files, and restores the vital records that they have lost. Options and errors are
 * those of kv_recover_open. */
enum err kv_rebuild_begin(const struct kv_store_options *options, struct kv_rebuild **ret_rebuild,
                          char *ret_text, size_t text_size);
const struct kv_losses *kv_rebuild_losses(const struct kv_rebuild *rebuild);
/* The new store. Its records are as they lie there: in families with external values they are not
 * what was put. */
struct kv kv_rebuild_interface(struct kv_rebuild *rebuild);
/* The head (base/kv.h) of such a record of a family without external_min_bytes. */
struct slice kv_rebuild_head(const struct kv_rebuild *rebuild, unsigned family,
                             struct slice record);

/* In the functions below an empty slice is no bound, and errors are as for writing. */

/* Whether [from, to) has a record that a lost one may have replaced or deleted. */
enum err kv_rebuild_has_outdated(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                                 struct slice to, bool *ret_has_some);
/* Deletes these records. */
enum err kv_rebuild_erase_outdated(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                                   struct slice to, char *ret_text, size_t text_size);
/* Deletes all records of [from, to). */
enum err kv_rebuild_erase(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                          struct slice to, char *ret_text, size_t text_size);
/* Writes a batch into the new store, in families without external values. */
enum err kv_rebuild_write(struct kv_rebuild *rebuild, const struct kv_batch *batch, char *ret_text,
                          size_t text_size);
/* The new store is whole and on stable storage after ERR_OK. It may be whole after an error too,
 * and then the old one must not be written again. Frees the rebuild in any case. */
enum err kv_rebuild_finish(struct kv_rebuild *rebuild, char *ret_text, size_t text_size);
/* Drops the new store; the old one is as it was. NULL is allowed. */
void kv_rebuild_abandon(struct kv_rebuild *rebuild);

/* Is there a new store that is whole and has not taken the old one's place yet? */
bool kv_rebuild_is_whole(const char *directory);
/* Puts it there. May be done again after any crash. */
enum err kv_rebuild_swap(const char *directory, char *ret_text, size_t text_size);

#endif
