/* Preserved copies of a store (R62): numbered folders beside it, made of hard links.
 *
 *   PARENT/preserved/N/store    the store as it was: links to its SST files and to the segments of
 *                               its value log, and copies of the files that are still written to
 *   PARENT/preserved/N.part     a folder that is being made or removed
 *   PARENT/preserved/N.reader   the scratch directory of a reader; so is N.scrub
 *
 * If the value log is on another disk, the links to its segments are in its own directory, under
 * "preserved", and a relative symbolic link leads there. So they move with the value log.
 *
 * N may be an operator's symbolic link to a copy of the folder on another disk (D248). That pins
 * nothing, and a removal takes only the link.
 *
 * A linked file never changes, because nothing truncates or reuses a file that has another name.
 * What only a folder keeps on the disk is *pinned*: collecting or compacting it would free nothing.
 *
 * `directory` is the store's. Any thread may call, but one at a time for each number. */
#ifndef CATENA_BASE_STORE_KV_PRESERVED_H
#define CATENA_BASE_STORE_KV_PRESERVED_H

#include <limits.h>

#include "base/store/recover/kv_recover.h"

#define KV_PRESERVED "preserved"
#define KV_PRESERVED_PART ".part"
#define KV_PRESERVED_READER ".reader"
#define KV_PRESERVED_SCRUB ".scrub"

/* Of the folder, with a suffix that may be empty. */
const char *kv_preserved_path(const char *directory, uint32_t number, const char *suffix,
                              char path[PATH_MAX]);

/* Fills N.part with all that was written so far; writes wait meanwhile. It needs no record to be
 * readable, and a block that cannot be read is damage in the copy too. Without hard links it copies
 * the files. ERR_EXISTS: there is a folder N. ERR_NO_SPACE, or any other error of the disk:
 * ret_text names the file, the store can be used as before, and the caller removes the part. */
enum err kv_preserved_begin(struct kv_store *store, uint32_t number, char *ret_text,
                            size_t text_size);
/* Renames N.part to N, durably. After an error the caller removes the folder. */
enum err kv_preserved_finish(struct kv_store *store, uint32_t number);
/* Removes the folder and its part; fine if there is none. After an error the folder may be there.
 */
enum err kv_preserved_remove(const char *directory, uint32_t number);
/* Looks which segments are pinned. After opening a store that has folders, and after a removal. */
void kv_preserved_note_links(struct kv_store *store);

/* The numbers of the folders, in no order. The caller frees them, also after an error. */
enum err kv_preserved_list(const char *directory, uint64_t **ret_numbers, size_t *ret_count);
/* Before the store is opened: removes the parts and scratch directories that a crash has left. */
void kv_preserved_clean(const char *directory);
/* What the removal of all folders would free. It looks at each of their files. */
uint64_t kv_preserved_pinned_bytes(struct kv_store *store);

/* kv_recover_open of a folder, with little memory and few descriptors. `options` are the store's.
 * `use` is KV_PRESERVED_READER or KV_PRESERVED_SCRUB; a folder has at most one reader of each. */
enum err kv_preserved_open(struct kv_store *store, const struct kv_store_options *options,
                           uint32_t number, const char *use, struct kv_recover **ret_reader,
                           char *ret_text, size_t text_size);
/* Makes the next reads of the folder's files come from the device. */
void kv_preserved_drop_cache(const char *directory, uint32_t number);

#endif
