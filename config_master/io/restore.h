/* --restore and --rebuild: the first start of a master that replaces lost ones
 * (docs/guides/backup.md). The decisions are those of config_master/core/restore/restore.h; this is
 * its network. */
#ifndef CATENA_CONFIG_MASTER_IO_RESTORE_H
#define CATENA_CONFIG_MASTER_IO_RESTORE_H

#include <stdatomic.h>

#include "base/backup.h"
#include "base/daemon/identity.h"
#include "config_master/io/settings.h"

/* Reads and checks the backup of --restore. *ret_file owns what *ret_backup points to. Errors with
 * a sentence in ret_text. */
enum err restore_read(const struct master_settings *settings, struct buf **ret_file,
                      struct backup *ret_backup, char *ret_text, size_t text_size);

/* Listens at the master's address until all nodes have told what they know and obey this master.
 * Then the founding state (a new reference) and its index. Waits as long as a node is missing; ends
 * with ERR_CANCELLED when asked to stop. Before it succeeds the directory may be used again.
 * With --rebuild, `backup` has only the cluster, and the state of the former master if any. */
enum err restore_run(const struct master_settings *settings, const struct identity *identity,
                     const struct backup *backup, const atomic_bool *stop_asked,
                     struct buf **ret_state, uint64_t *ret_index, char *ret_text, size_t text_size);

#endif
