/* A second store that shares its files with the first, by hard links. Only for base/store and its
 * tests.
 *
 * RocksDB never changes an SST file, and a store that is opened writes to none of the log files or
 * journal segments that it finds. So whatever is done to the clone leaves the original as it was,
 * and the clone takes only the space of its manifest. On a file system without hard links the files
 * are copied. The value log is not part of a clone. */
#ifndef CATENA_BASE_STORE_KV_CLONE_H
#define CATENA_BASE_STORE_KV_CLONE_H

#include <stdint.h>

#include "base/err.h"

/* Nobody may be writing to `from`, and `to` does not exist. After an error the caller removes it.
 * Errors as of err_of_errno. */
enum err kv_clone_make(const char *from, const char *to);

/* Takes an SST file out of a clone that is not open. Its records are gone, and those that it had
 * replaced or deleted come back. `family_id` is RocksDB's number of the column family. */
enum err kv_clone_drop_table(const char *directory, uint32_t family_id, int level, uint64_t number);

#endif
