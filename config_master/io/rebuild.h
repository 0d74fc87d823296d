/* --rebuild: what it does to the master's directory (docs/guides/backup.md, "Rebuild the masters").
 * The rest of a rebuild is a restore (restore.h).
 *
 *     DIR/rebuilt             the option has been carried out, and every start since has had it
 *     DIR/before-rebuild-N/   all that DIR held before; never removed */
#ifndef CATENA_CONFIG_MASTER_IO_REBUILD_H
#define CATENA_CONFIG_MASTER_IO_REBUILD_H

#include "base/daemon/identity.h"
#include "config_master/io/settings.h"

/* True if --rebuild is given, and is not left over from an earlier rebuild. Call it once for each
 * start, with the directory locked. */
bool rebuild_is_ordered(const struct master_settings *settings);

/* The state of the master that the directory holds: a new reference, or NULL if it holds none.
 * ERR_CORRUPT, or another error of the store, with a sentence in ret_text. */
enum err rebuild_read_former(const struct master_settings *settings,
                             const struct identity *identity, struct buf **ret_state,
                             char *ret_text, size_t text_size);

/* Moves that master's files into a new folder of the directory. The store must be closed. */
enum err rebuild_set_aside(const struct master_settings *settings, char *ret_text,
                           size_t text_size);
/* After the new store is founded. */
enum err rebuild_note_done(const struct master_settings *settings);

#endif
