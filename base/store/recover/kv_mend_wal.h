/* The WAL of an assembly: RocksDB's own, and the journal. Each ends its replay at the first record
 * that it cannot read, so a damaged one is written again with all its intact records. Only for this
 * folder. */
#ifndef CATENA_BASE_STORE_KV_MEND_WAL_H
#define CATENA_BASE_STORE_KV_MEND_WAL_H

#include "base/store/recover/kv_assembly.h"

/* After the tables. Errors as kv_recover_open. */
enum err kv_mend_wal(struct kv_assembly *assembly);
/* Links the segments of one store's journal into another store. */
enum err kv_share_journal(const char *from, const char *to, enum kv_link link);
/* Whether the store has a segment of a journal. */
bool kv_has_journal_files(const char *directory);

#endif
