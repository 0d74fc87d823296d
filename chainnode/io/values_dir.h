/* The option --values-dir: the value log on another disk than the records (D81).
 *
 *   DIR/store/values       a symbolic link to VALUES/values, so the store need not know
 *   VALUES/values/owner    whose values these are: the node, its disk UUID, and a count of starts
 *   DIR/values-dir         the same text; it says that the option is in use
 *
 * A store deletes the segments that its records do not point to. So it must never open the values
 * of another node, or of a newer copy of itself. Nothing here deletes or copies a segment. */
#ifndef CATENA_CHAINNODE_IO_VALUES_DIR_H
#define CATENA_CHAINNODE_IO_VALUES_DIR_H

#include "base/daemon/identity.h"

/* After identity_start and any rebuild, before the store is opened. `values_dir` is the option, or
 * "". *ret_lock is NULL or the caller's to free, also after an error; ret_text then says what to
 * do. */
enum err values_dir_open(const struct identity *identity, const char *values_dir,
                         struct directory_lock **ret_lock, char *ret_text, size_t text_size);

#endif
