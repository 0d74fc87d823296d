/* The levels of SST files whose manifest is lost. Only for this folder.
 *
 * A get takes the first record that it finds, so each file has to lie above those with older
 * versions of its keys. Sequence numbers alone do not tell: a compaction mixes old and new ones in
 * a file. Where they leave it open, the two files are read up to a key that both have. */
#ifndef CATENA_BASE_STORE_KV_LEVELS_H
#define CATENA_BASE_STORE_KV_LEVELS_H

#include "base/store/recover/kv_manifest.h"

/* Sets the level of each table, and in level 0 the sequence numbers, by which RocksDB sorts it.
 * Errors as kv_file_read. */
enum err kv_levels_assign(const char *directory, struct kv_listed_table *tables, size_t count);

#endif
