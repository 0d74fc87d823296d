/* The backups of the masters that `catena server` keeps in each data directory (D97):
 *
 *     DIR/master.backup                       the latest
 *     DIR/backups/master-YYYY-MM-DD.backup    the first of each day, in UTC
 *     DIR/backups/before-restore-N.backup     the latest, when an older one was restored
 *
 * A directory that cannot be written does not hold up the others, and keeps its older backups. */
#ifndef CATENA_TOOLS_CATENA_SERVER_BACKUPS_H
#define CATENA_TOOLS_CATENA_SERVER_BACKUPS_H

#include "client/include/catena.h"
#include "tools/catena/server/volumes.h"

/* Fetches a backup and stores it. False: the masters sent none. *ret_is_stored: every directory is
 * up to date; the others are logged. */
bool backups_take(struct catena_client *client, const struct volumes *volumes, bool *ret_is_stored);
/* Saves each directory's latest backup if it is newer than the file `restored`, because the next
 * backup overwrites it with the older state. Logs failures. */
void backups_before_restore(const struct volumes *volumes, const char *restored);
/* The same before a rebuild, whose first backup lacks the keys and policies. */
void backups_before_rebuild(const struct volumes *volumes);

#endif
