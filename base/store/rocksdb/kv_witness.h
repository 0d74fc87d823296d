/* How far RocksDB's write-ahead log was on stable storage, in a file beside it.
 *
 * RocksDB ends the replay at the first record that it cannot read, and says nothing: it cannot tell
 * rot from a tail that a power cut tore. Its stricter modes refuse such tails too, and then one
 * power cut could keep all masters down. With this file the two differ.
 *
 *   offset  bytes  integers are big-endian
 *        0      8  RocksDB's sequence number after a sync
 *        8      8  XXH3 of that
 *
 * It is written after each sync and never synced itself: whatever survives of it is true. A file
 * that is missing or torn says nothing. Older releases ignore it, and their writes keep it true. */
#ifndef CATENA_BASE_STORE_KV_WITNESS_H
#define CATENA_BASE_STORE_KV_WITNESS_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* Before anything is written; `found` is RocksDB's sequence number after its recovery. ERR_CORRUPT:
 * more than that was on stable storage. In any case *ret_fd is the caller's to close, or -1 if the
 * file cannot be opened. */
enum err kv_witness_open(const char *directory, uint64_t found, int *ret_fd, char *ret_text,
                         size_t text_size);
/* What the file says, without changing anything; 0 if it says nothing. */
uint64_t kv_witness_read(const char *directory);
/* Everything up to this sequence number is on stable storage. */
void kv_witness_record(int fd, uint64_t sequence);

/* A manifest that has lost records at its end looks like one of a flush that a crash has cut off.
 * So an extended attribute of the file says how many of its bytes were on stable storage. Whatever
 * survives of it is true; a file system without such attributes says nothing. */

/* Syncs the current manifest and records its length, as far as that works. */
void kv_witness_record_manifest(const char *directory);
/* The recorded length of this file; 0 if it says nothing. */
uint64_t kv_witness_read_manifest(const char *path);

#endif
