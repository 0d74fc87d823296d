/* How the node's families are laid out in RocksDB, and how much memory they may take. */
#ifndef CATENA_CHAINNODE_IO_FAMILIES_H
#define CATENA_CHAINNODE_IO_FAMILIES_H

#include <stddef.h>
#include <stdint.h>

#include "base/store/kv_store.h"
#include "chainnode/core/cn_core.h"

enum { FAMILIES_PATH_BYTES = 4096 };

enum { FAMILIES_EXTERNAL_BYTES_MIN = 16384 }; /* A smaller chunk stays out of the value log. */

struct families {
    struct kv_store_options options; /* points to what follows */
    struct kv_store_family families[CN_FAMILY_COUNT];
    char path[FAMILIES_PATH_BYTES];
};

void families_layout(const char *directory, uint64_t cache_bytes, uint64_t write_buffer_bytes,
                     struct families *ret_families);
/* At a start, once `directory` is locked and before anything is written to it: loads the quotas
 * that earlier starts have found, and on a full disk releases half of the store's ballast file.
 * `values_dir` may be empty. */
void families_make_space(const char *directory, const char *values_dir);
/* Releases all of it, for a recovery or after a start that lacked space. */
void families_make_all_space(const char *directory);
/* file_write for a small file that a repair needs. On a full disk it gets space from the ballast
 * of the store in `directory`. */
enum err families_write_file(const char *directory, const char *path, struct slice contents);
/* Opens (and on the first start makes) the store in `directory`. cache_bytes: blocks, indexes and
 * filters of all families; write_buffer_bytes: rows in memory, all families and both of RocksDB's
 * buffers of each. Errors as kv_store_open. */
enum err families_open(const char *directory, uint64_t cache_bytes, uint64_t write_buffer_bytes,
                       struct kv_store **ret_store, char *ret_text, size_t text_size);

#endif
