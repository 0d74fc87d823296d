/* Replacing a store that has a corrupt table: RocksDB neither compacts over such a table nor gives
 * it up, and sooner or later it writes nothing more.
 *
 * The new store is a clone (kv_clone.h) without the corrupt tables. In their key ranges it lacks
 * records, and shows some that they had replaced or deleted. Copying a range from the old store
 * writes just these differences, so the space needed is about the size of the corrupt tables.
 *
 * While no process has the store open. The old one is only read. Large values stay where they are:
 * the log of values moves to the new store, and what no row names any more is collected there.
 *
 *   kv_rebuild_begin -> kv_rebuild_copy* or kv_rebuild_erase for EVERY key -> kv_rebuild_finish
 *   kv_rebuild_swap, now and after a crash: the first three are done again unless they were whole
 */
#ifndef CATENA_BASE_STORE_KV_REBUILD_H
#define CATENA_BASE_STORE_KV_REBUILD_H

#include "base/kv_gap.h"
#include "base/store/kv_store.h"

struct kv_rebuild;

/* Reads all tables. Options and errors are those of kv_store_open; the families must outlive the
 * rebuild. */
enum err kv_rebuild_begin(const struct kv_store_options *options, struct kv_rebuild **ret_rebuild,
                          char *ret_text, size_t text_size);
/* The old rows; in families with external values they are not what was put. */
struct kv kv_rebuild_source(struct kv_rebuild *rebuild);
/* Copies the rows of [from, to); empty slices are no bounds. ERR_CORRUPT: some cannot be read; the
 * rebuilding may go on with others. Else errors as for writing. */
enum err kv_rebuild_copy(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                         struct slice to, char *ret_text, size_t text_size);
/* The same from *next on. After ERR_CORRUPT, *next is the first key that was not copied. */
enum err kv_rebuild_copy_from(struct kv_rebuild *rebuild, unsigned family, struct kv_gap_key *next,
                              struct slice to, char *ret_text, size_t text_size);
/* The new store has no rows in [from, to). Errors as for writing. */
enum err kv_rebuild_erase(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                          struct slice to, char *ret_text, size_t text_size);
/* For a range that no walk can pass: keeps the records that the old store returns by key, and
 * erases the others. A corrupt block may span any number of intact records of other tables. */
enum err kv_rebuild_copy_gap(struct kv_rebuild *rebuild, unsigned family, struct slice from,
                             struct slice to, char *ret_text, size_t text_size);
/* Writes a batch of puts into the new store, in families without external values. */
enum err kv_rebuild_write(struct kv_rebuild *rebuild, const struct kv_batch *batch, char *ret_text,
                          size_t text_size);
/* What was copied is whole and on stable storage after ERR_OK. Frees it in any case. */
enum err kv_rebuild_finish(struct kv_rebuild *rebuild, char *ret_text, size_t text_size);
/* Drops what was copied; the old store is as it was. NULL is allowed. */
void kv_rebuild_abandon(struct kv_rebuild *rebuild);

/* Whether the text of an error of kv_store_open names a corrupt table. */
bool kv_rebuild_may_help(const char *error_text);

/* Is there a new store that is whole and has not taken the old one's place yet? */
bool kv_rebuild_is_whole(const char *directory);
/* Puts it there. May be done again after any crash. */
enum err kv_rebuild_swap(const char *directory, char *ret_text, size_t text_size);

#endif
